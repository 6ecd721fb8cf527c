/** A broker and a client for the tests of admin requests and commands. */
import type { Argv } from 'yargs';
import yargs from 'yargs/yargs';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Broker } from '../../src/embedded';
import { authorizerSettings } from './secured-listener';

export interface AdminBroker {
  readonly broker: Broker;
  readonly cluster: Cluster;
  /** Runs a subcommand in this process. Returns its output, with `! ` before errors and `exit N` unless N is 0. */
  run(declare: (command: Argv) => Argv, line: string): Promise<string>;
}

/** Starts a broker with an authorizer before the tests of a file, and stops it after them. */
export function useAdminBroker(): AdminBroker {
  let broker: Broker;
  let cluster: Cluster;
  beforeAll(async () => {
    broker = await Broker.start({ config: authorizerSettings });
    const bootstrap = parseBootstrap(broker.bootstrapServers)!;
    cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 10_000 });
  });
  afterAll(async () => {
    await cluster.close();
    await broker.stop();
  });
  return {
    get broker() {
      return broker;
    },
    get cluster() {
      return cluster;
    },
    run: (declare, line) => runCommand(declare, [...line.split(' '), '-b', broker.bootstrapServers]),
  };
}

async function runCommand(declare: (command: Argv) => Argv, args: readonly string[]): Promise<string> {
  let text = '';
  const capture = (stream: NodeJS.WriteStream, prefix: string) =>
    jest.spyOn(stream, 'write').mockImplementation((chunk, written?: unknown) => {
      text += `${prefix}${chunk}`;
      if (typeof written === 'function') written();
      return true;
    });
  const spies = [capture(process.stdout, ''), capture(process.stderr, '! ')];
  try {
    await declare(yargs().strict().fail(false)).parseAsync(args);
    return process.exitCode ? `${text}exit ${process.exitCode}\n` : text;
  } finally {
    process.exitCode = 0;
    for (const spy of spies) spy.mockRestore();
  }
}
