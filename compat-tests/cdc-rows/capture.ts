/** Runs the SQL of the matrix on one database after the other, while a Connect worker captures it through all pipelines. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import { SeededRandom } from '../../tests/sim/random';
import { parseRow, type Row } from '../../tests/support/table-values';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { type Config, Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import type { Report } from '../report';
import type { Dialect } from './columns';
import { documentPipelines, documentWorkload } from './documents';
import { MongoDb } from './mongodb';
import { MySql } from './mysql';
import { PIPELINES, settingsOf, topicOf } from './pipelines';
import { tablesOf, Workload } from './workload';

export const DATABASES = ['postgres', 'mariadb', 'mysql', 'mongodb'] as const;
export type Database = (typeof DATABASES)[number];

/** The results of `SELECT *` by table, with the rows of both shards under `shard`. */
export type Selected = Partial<Record<Database, Record<string, Row[]>>>;

interface Source {
  run(statements: string): Promise<string>;
  select(table: string): Promise<Row[]>;
  settings(name: string): Config;
}

interface Setting {
  readonly worker: Worker;
  readonly registry: string;
  readonly seed: number;
}

const BINLOG_CONNECTORS = {
  mariadb: 'io.debezium.connector.mariadb.MariaDbConnector',
  mysql: 'io.debezium.connector.mysql.MySqlConnector',
} as const;
const WAIT = { timeoutMs: 600_000, intervalMs: 500 };
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

const postgresSource = (database: Postgres): Source => ({
  run: (statements) => database.run(statements),
  select: async (table) =>
    linesOf(await database.run(`SET timezone = UTC; SELECT to_jsonb(t) FROM (SELECT * FROM ${table}) t`)).map(
      parseRow,
    ),
  settings: (name) => ({
    ...Object.fromEntries(
      Object.entries(connector(name, database)).filter(([key]) => !/converter|^table\./.test(key)),
    ),
    'slot.name': name,
  }),
});

const mySqlSource = (database: MySql, connectorClass: string, bootstrap: string): Source => ({
  run: (statements) => database.run(statements),
  async select(table) {
    const [names, ...rows] = linesOf(await database.run(`SELECT * FROM ${table}`)).map((line) =>
      line.split('\t'),
    );
    // The client prints a binary NULL like an empty value, so the workload writes no empty ones.
    const read = (cell: string) =>
      cell === 'NULL' || cell === '0x'
        ? null
        : cell.replace(/\\(.)/g, (_, letter) => ESCAPES[letter] ?? letter);
    return rows.map((cells) => Object.fromEntries(cells.map((cell, at) => [names![at], read(cell)])));
  },
  settings: (name) => ({
    'connector.class': connectorClass,
    'database.hostname': '127.0.0.1',
    'database.port': String(database.port),
    'database.user': 'root',
    'database.server.id': String(100 + PIPELINES.findIndex((pipeline) => pipeline.name === name)),
    'database.include.list': 'test',
    'include.schema.changes': 'false',
    'schema.history.internal.kafka.bootstrap.servers': bootstrap,
    'schema.history.internal.kafka.topic': `${name}-history`,
  }),
});

export async function capture(
  bootstrap: string,
  registry: string,
  seed: number,
  databases: readonly Database[],
  report: Report,
): Promise<Selected> {
  // The schemas of two shards alternate under one subject.
  await fetch(`${registry}/config`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: '{"compatibility":"NONE"}',
  });
  const selected: Selected = {};
  for (const database of databases) {
    const suites =
      database === 'mongodb' ? ['connect-mongodb', 'apicurio-v2'] : ['connect', 'apicurio-v2', 'cdc-rows'];
    for (const suite of suites) await fetchJars(suite);
    const worker = new Worker(bootstrap, `connect-${database}`, suites.slice(1), suites[0]);
    const setting = { worker, registry, seed };
    try {
      await worker.start();
      if (database === 'postgres') selected.postgres = await capturePostgres(setting, report);
      else if (database === 'mongodb') selected.mongodb = await captureMongoDb(setting);
      else selected[database] = await captureMySql(database, setting);
    } finally {
      await worker.dispose();
    }
  }
  return selected;
}

async function capturePostgres(setting: Setting, report: Report) {
  const database = await Postgres.start();
  const source = postgresSource(database);
  try {
    await database.run(`CREATE EXTENSION hstore; CREATE TYPE mood AS ENUM ('sad', 'glad');
      CREATE PUBLICATION dbz_publication FOR ALL TABLES`);
    const selected = await captureTables('postgres', source, setting);
    await snapshotAgain(source, setting);
    await report.case('TRUNCATE stops a connector whose topic is compacted', () =>
      truncateCompacted(source, setting),
    );
    return selected;
  } finally {
    await setting.worker.stop();
    await database.stop();
  }
}

async function captureMySql(dialect: keyof typeof BINLOG_CONNECTORS, setting: Setting) {
  const database = await MySql.start(dialect);
  try {
    return await captureTables(
      dialect,
      mySqlSource(database, BINLOG_CONNECTORS[dialect], setting.worker.bootstrap),
      setting,
    );
  } finally {
    await setting.worker.stop();
    await database.stop();
  }
}

async function captureMongoDb({ registry, seed, worker }: Setting) {
  const database = await MongoDb.start();
  const { changes, inserts } = documentWorkload(new SeededRandom(seed));
  try {
    await database.run(inserts);
    for (const { name, settings } of documentPipelines(registry)) {
      await worker.connect(name, { ...settings, 'mongodb.connection.string': database.url });
      await untilWritten(worker, name, `${name}.test.people`);
    }
    const results = await database.run([
      ...changes,
      { insert: 'finished', documents: [{}] },
      { find: 'people', batchSize: 1_000 },
    ]);
    for (const { name } of documentPipelines(registry))
      await untilWritten(worker, name, `${name}.test.finished`);
    return { people: JSON.parse(results.at(-1)!).cursor.firstBatch as Row[] };
  } finally {
    await worker.stop();
    await database.stop();
  }
}

async function captureTables(dialect: Dialect, source: Source, { registry, seed, worker }: Setting) {
  const [random, tables] = [new SeededRandom(seed), tablesOf(dialect)];
  const pipelines = PIPELINES.filter((pipeline) => pipeline.dialect === dialect);
  const workloads = tables.map((table) => new Workload(dialect, table, random.split()));
  for (const workload of workloads) await source.run(workload.create());
  await source.run('CREATE TABLE finished (id int PRIMARY KEY)');
  for (const pipeline of pipelines)
    await worker.connect(pipeline.name, {
      ...source.settings(pipeline.name),
      ...settingsOf(pipeline, registry),
    });
  for (const pipeline of pipelines) await untilWritten(worker, pipeline.name, topicOf(pipeline, 'types'));
  for (const workload of workloads) await source.run(workload.change());
  await source.run('INSERT INTO finished VALUES (1)');
  for (const pipeline of pipelines) await untilWritten(worker, pipeline.name, topicOf(pipeline, 'finished'));
  const selected: Record<string, Row[]> = {};
  for (const { name } of tables) {
    const merged = name.replace(/_\d$/, '');
    selected[merged] = [...(selected[merged] ?? []), ...(await source.select(name))];
  }
  return selected;
}

/** Resolves when the topic has a committed record, and rejects if the connector fails before that. */
async function untilWritten(worker: Worker, name: string, topic: string): Promise<void> {
  const admin = new Kafka({ brokers: [worker.bootstrap], logLevel: logLevel.NOTHING }).admin();
  const isWritten = async (): Promise<boolean> =>
    (await admin.listTopics()).includes(topic) &&
    (await admin.fetchTopicOffsets(topic)).some(({ high }) => Number(high) > 1);
  const check = () => worker.untilRunning(name).then(isWritten, (error: Error) => error);
  const outcome = await waitUntil<boolean | Error>(`a record in ${topic}`, check, WAIT).finally(() =>
    admin.disconnect(),
  );
  if (outcome instanceof Error) throw outcome;
}

/** Adds a new snapshot of the altered table to the topic of the first pipeline. */
async function snapshotAgain(source: Source, { registry, worker }: Setting): Promise<void> {
  await worker.connect('again', {
    ...source.settings('again'),
    ...settingsOf(PIPELINES[0]!, registry),
    'table.include.list': 'public.altered,public.finished',
    'transforms.route.regex': '.*finished',
    'transforms.route.replacement': 'finished-again',
    // Connectors with the same topic prefix would wait for each other's JMX names.
    'custom.metric.tags': 'run=again',
  });
  await untilWritten(worker, 'again', 'finished-again');
}

async function truncateCompacted(source: Source, { registry, worker }: Setting): Promise<void> {
  const pipeline = { ...PIPELINES[0]!, name: 'compacted' };
  await worker.connect(pipeline.name, {
    ...source.settings(pipeline.name),
    ...settingsOf(pipeline, registry),
    'table.include.list': 'public.finished',
    'topic.creation.default.cleanup.policy': 'compact',
  });
  await untilWritten(worker, pipeline.name, topicOf(pipeline, 'finished'));
  await source.run('TRUNCATE finished');
  const failure = () => worker.untilRunning(pipeline.name).then(() => null, String);
  assert.match(await waitUntil('the failure', failure, WAIT), /InvalidRecordException/);
}
