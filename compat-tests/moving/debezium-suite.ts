import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import type { Suite } from '../suite';
import { type KafkaRelease, RealKafka, whilePyralogRuns } from './real-kafka';

export interface Move {
  readonly kafka: RealKafka;
  /** Kafka's log directory. */
  readonly directory: string;
  /** Runs the pipeline on Kafka, which must be running, and stops it. */
  before(): Promise<void>;
  /** Continues the pipeline on this broker. */
  after(bootstrap: string): Promise<void>;
}

const NAME = 'moving';
const WITHIN_MS = 900_000;

/** Debezium takes its snapshot on Kafka. After the move it must send only what has changed since. */
export const debeziumMoveSuite = (
  name: string,
  move: (steps: Move) => Promise<void>,
  release: KafkaRelease = { jars: 'java' },
): Suite => ({
  name,
  programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
  timeoutMs: WITHIN_MS,
  broker: null,
  async prepare() {
    await fetchJars(release.jars);
    await fetchJars('connect');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-moving-'));
    const directory = join(folder, 'data');
    const kafka = await RealKafka.create(release, folder, directory);
    await kafka.format();
    const database = await Postgres.start();
    const before = (): Promise<void> =>
      withWorker(kafka.bootstrap, async (worker) => {
        await database.run(`CREATE TABLE people (id int PRIMARY KEY); INSERT INTO people VALUES (1), (2);`);
        await worker.connect('people', connector(NAME, database));
        await changesUpTo(kafka.bootstrap, 'r 2');
        await database.run('INSERT INTO people VALUES (3)');
        await changesUpTo(kafka.bootstrap, 'c 3');
      });
    const after = async (bootstrap: string): Promise<void> => {
      await database.run('INSERT INTO people VALUES (4)');
      await withWorker(bootstrap, async () => {
        assert.deepEqual(await changesUpTo(bootstrap, 'c 4'), ['r 1', 'r 2', 'c 3', 'c 4']);
      });
    };
    try {
      const title = 'the connector continues without a new snapshot';
      await report.case(title, () => move({ kafka, directory, before, after }), WITHIN_MS);
    } finally {
      await database.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  },
});

export const debeziumImportSuite = (name: string, release: KafkaRelease): Suite =>
  debeziumMoveSuite(
    name,
    async (steps) => {
      await steps.kafka.whileRunning(steps.before);
      await whilePyralogRuns(steps.directory, ({ address }) => steps.after(address));
    },
    release,
  );

async function withWorker(bootstrap: string, use: (worker: Worker) => Promise<void>): Promise<void> {
  const worker = new Worker(bootstrap, NAME);
  try {
    await worker.start();
    await use(worker);
    await worker.stop();
  } finally {
    await worker.dispose();
  }
}

/** Operation and row id of the committed changes, once they include one of the same row as `last`. */
async function changesUpTo(bootstrap: string, last: string): Promise<readonly string[]> {
  const cluster = new Cluster({ bootstrap: parseBootstrap(bootstrap)!, clientId: NAME, timeoutMs: 30_000 });
  const position = { topic: `${NAME}.public.people`, partition: 0, offset: 0, endOffset: null };
  const reader = new Reader(cluster, [position], { isolation: 'read_committed', waitMs: 500 });
  const changes: string[] = [];
  const hasLast = async (): Promise<boolean> => {
    for (const { value } of await reader.poll()) {
      const { after, op } = JSON.parse(value!.toString());
      changes.push(`${op} ${after.id}`);
    }
    return changes.some((change) => change.slice(1) === last.slice(1));
  };
  await waitUntil(last, hasLast, { timeoutMs: 180_000, intervalMs: 200 }).finally(() => cluster.close());
  return changes;
}
