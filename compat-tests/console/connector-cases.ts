/** Connectors that are created, broken, repaired and deleted in the console, on a real worker with PostgreSQL. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { type Config, Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import { run, runOk } from '../process';
import { overrides, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case } from './case';

const TOPIC = 'shop.public.people';
const EDITOR = 'Settings as JSON';
const WAIT = { timeoutMs: 180_000, intervalMs: 2_000 };

interface Pipeline {
  readonly tab: Tab;
  readonly address: string;
  readonly connectUrl: string;
  readonly database: Postgres;
  readonly folder: string;
}

async function explains({ address }: Pipeline, subject: string, expected: RegExp): Promise<void> {
  const state = () => runOk(process.execPath, ['dist/pyralog.js', 'explain', subject, '-b', address]);
  await waitUntil(`${expected}`, async () => expected.test(await state()), { ...WAIT, state });
}

const stored = async ({ connectUrl }: Pipeline, name: string) =>
  (await (await fetch(`${connectUrl}/connectors/${name}/config`)).json()) as Config;

async function create(tab: Tab, settings: object): Promise<void> {
  await tab.visit('connectors');
  await tab.click('Create connector');
  await tab.fill(EDITOR, JSON.stringify(settings, null, 2));
  await tab.click('Create');
}

async function edit(tab: Tab, name: string, changes: Config): Promise<void> {
  await tab.visit(`connectors/${name}`);
  await tab.sees('.header', name);
  await tab.click('Edit');
  const shown = JSON.parse(await tab.page.getByLabel(EDITOR).inputValue());
  await tab.fill(EDITOR, JSON.stringify({ ...shown, ...changes }, null, 2));
  await tab.inspect(`connector-edit-${name}`);
  await tab.click('Save');
  await tab.sees('.toast', `Saved the settings of ${name}`);
  await tab.click('Dismiss');
}

async function checkEditor(pipeline: Pipeline): Promise<void> {
  const { database, tab } = pipeline;
  const login = { 'database.user': 'debezium', 'database.password': 'Tr1cky-pw' };
  const config = { ...connector('shop', database), ...login, name: 'shop' };
  const rejects = async (changes: Config, picture: string, ...expected: (string | RegExp)[]) => {
    await create(tab, { ...config, ...changes });
    await tab.sees('dialog .notice', ...expected);
    await tab.sees('dialog', 'FileStreamSinkConnector');
    await tab.inspect(picture);
    await tab.discard();
  };
  await rejects(
    { 'connector.class': 'Missing' },
    'connector-unknown',
    /Failed to find any class.* PostgresConnector, /,
  );
  await rejects(
    { 'tasks.max': 'many', 'snapshot.mode': 'x' },
    'connector-invalid',
    'tasks.max: Invalid value many',
  );
  await rejects({ 'database.password': 'debezium' }, 'connector-login', /database\.hostname: [^[]+$/);
  await create(tab, { name: 'shop', config });
  await explains(pipeline, '--connector=shop', /source position/);
  await rejects({}, 'connector-exists', 'already exists');
  const changes = { 'heartbeat.interval.ms': '1000' };
  await edit(tab, 'shop', changes);
  assert.deepEqual(await stored(pipeline, 'shop'), { ...config, ...changes });
  await tab.sees('main', 'database.password hidden', 'database.user debezium', '__debezium-heartbeat.shop');
}

async function checkSecrets({ address, folder, tab }: Pipeline): Promise<void> {
  await tab.visit('search?q=Tr1cky');
  await tab.sees('main', 'No record matches');
  await tab.visit('search?q=Tr1cky&topics=pipeline-config');
  await tab.sees(tab.rows(), 'connector-shop');
  await tab.visit('search');
  await tab.sees('main', 'config and status topics');
  await tab.inspect('search-help');
  const clone = ['dist/pyralog.js', 'clone', '*', '--to', join(folder, 'clone'), '-b', address];
  const { stderr } = await run(process.execPath, clone);
  assert.deepEqual(stderr.match(/\S+(?= is the config topic)/g), ['pipeline-config']);
}

async function checkBrokenPipeline(pipeline: Pipeline): Promise<void> {
  const { database, folder, tab } = pipeline;
  const createSink = async (name: string, settings: object) => {
    const wrongConverter = { 'value.converter': 'org.apache.kafka.connect.converters.IntegerConverter' };
    await create(tab, {
      name,
      'connector.class': 'FileStreamSink',
      file: join(folder, name),
      ...wrongConverter,
      ...settings,
    });
    await tab.sees('.toast', `Created connector ${name}`);
    await tab.click('Dismiss');
  };
  await explains(pipeline, '--connector=shop', /^connector shop: RUNNING, 1 task$/m);
  // Debezium retries for ever, and Connect keeps reporting RUNNING.
  await database.run('ALTER ROLE debezium CONNECTION LIMIT 0');
  await database.run(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'debezium'`);
  await createSink('warehouse', { 'topics.regex': 'shop\\.public\\..*' });
  await createSink('archive', {
    topics: TOPIC,
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'rejected',
    'errors.deadletterqueue.topic.replication.factor': 1,
    'errors.deadletterqueue.context.headers.enable': true,
  });
  const causes = [
    /warehouse\b.* task 0 has failed: SerializationException/,
    /archive.* rejected has 2 records; the last error was SerializationException/,
    /no heartbeat for \d+ minute/,
  ];
  for (const subject of [`--topic=${TOPIC}`, '--connector=shop'])
    for (const cause of causes) await explains(pipeline, subject, cause);
  for (const [path, where] of [
    ['overview', '.problems'],
    ['connectors', '.table'],
    ['connectors/shop', '.notice'],
  ] as const) {
    await tab.visit(path);
    await tab.sees(where, ...causes);
    await tab.inspect(`broken-${path.replace('/', '-')}`);
  }
  await tab.sees(tab.rows('Tables'), 'archive DEGRADED', 'warehouse TASK FAILED');
}

async function checkRepair(pipeline: Pipeline): Promise<void> {
  const { database, folder, tab } = pipeline;
  await database.run('ALTER ROLE debezium CONNECTION LIMIT -1');
  await edit(tab, 'warehouse', { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' });
  const file = join(folder, 'warehouse');
  await waitUntil('the rows', () => existsSync(file) && readFileSync(file, 'utf8').includes('Grace'), WAIT);
  await tab.visit('connectors/archive');
  await tab.sees('.header', 'archive DEGRADED');
  await tab.click('Delete');
  await tab.fill('Type its name to confirm', 'archive');
  await tab.inspect('connector-delete');
  await tab.click('Delete');
  await tab.counts(tab.rows('Connectors'), 2);
  assert.equal((await stored(pipeline, 'archive')).error_code, 404);
  await explains(pipeline, '--connector=shop', /^connector shop: RUNNING, 1 task$/m);
  await tab.sees(tab.rows('Connectors'), 'shop RUNNING', 'warehouse RUNNING');
}

export const connectorCases: readonly Case[] = [
  {
    name: 'Connect: the editor keeps secrets, and broken sinks, dead letters and overdue heartbeats are shown',
    isSlow: true,
    // Heartbeats are overdue only after a minute.
    timeoutMs: 600_000,
    programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
    async run({ defer, open }) {
      await fetchJars('connect');
      const port = await freePort();
      const connectUrl = `http://127.0.0.1:${port}`;
      const { address, url } = await startBroker([], overrides(`console.connect.url=${connectUrl}`));
      const [worker, database] = [new Worker(address, 'pipeline'), await Postgres.start()];
      defer(() => worker.dispose());
      defer(() => database.stop());
      await database.run(`CREATE TABLE people (id int PRIMARY KEY, name text);
          CREATE ROLE debezium LOGIN REPLICATION PASSWORD 'Tr1cky-pw';
          GRANT SELECT ON people TO debezium;
          CREATE PUBLICATION dbz_publication FOR TABLE people;
          INSERT INTO people VALUES (1, 'Ada'), (2, 'Grace');`);
      await worker.start(port);
      const pipeline = { tab: await open(url), address, connectUrl, database, folder: temporaryFolder() };
      for (const check of [checkEditor, checkSecrets, checkBrokenPipeline, checkRepair])
        await check(pipeline);
    },
  },
];
