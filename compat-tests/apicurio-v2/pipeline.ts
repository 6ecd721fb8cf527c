import { freePorts } from '../../tests/support/ports';
import { startBroker } from '../broker';
import { Postgres } from '../connect/postgres';
import { Worker } from '../connect/worker';
import { runOk } from '../process';

export interface Pipeline {
  readonly database: Postgres;
  readonly worker: Worker;
  readonly adminPort: number;
  readonly registryUrl: string;
  readonly restUrl: string;
  /** Runs a command against the broker and its registry. */
  pyralog(args: readonly string[], input?: string): Promise<string>;
}

export const WAIT = { timeoutMs: 120_000, intervalMs: 500 };

/** Runs `use` with PostgreSQL, a broker with all its services, and a worker that has Apicurio's converters. */
export async function withPipeline(use: (pipeline: Pipeline) => Promise<void>): Promise<void> {
  const ports = await freePorts(3);
  const broker = await startBroker(
    ['admin', 'registry', 'rest'].flatMap((name, at) => [`--${name}-port`, `${ports[at]}`]),
  );
  const [, registryUrl = '', restUrl = ''] = ports.map((port) => `http://127.0.0.1:${port}`);
  const pyralog = (args: readonly string[], input = ''): Promise<string> =>
    runOk(process.execPath, ['dist/pyralog.js', ...args, '-b', broker.bootstrap], {
      input,
      env: { PYRALOG_REGISTRY_URL: registryUrl },
    });
  const worker = new Worker(broker.bootstrap, 'pipeline', ['apicurio-v2']);
  let database: Postgres | undefined;
  try {
    database = await Postgres.start();
    await worker.start();
    await use({ database, worker, adminPort: ports[0]!, registryUrl, restUrl, pyralog });
  } finally {
    await worker.dispose();
    await database?.stop();
    await broker.stop();
  }
}
