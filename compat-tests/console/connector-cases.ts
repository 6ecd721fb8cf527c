/** Connectors that are created, broken, repaired and deleted in the console, on a real worker with PostgreSQL. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { type Config, Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import { run, runOk } from '../process';
import { overrides, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case, Context } from './case';
import { Checklist, paste, shownCommand } from './paste';
import { fitsPhone } from './phone';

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

/** Returns the command that the console shows, and the editor's text. */
async function edit(tab: Tab, name: string, changes: Config): Promise<{ command: string; text: string }> {
  await tab.visit(`connectors/${name}`);
  await tab.sees('.header', name);
  await tab.click('Edit');
  const shown = JSON.parse(await tab.page.getByLabel(EDITOR).inputValue());
  const text = JSON.stringify({ ...shown, ...changes }, null, 2);
  await tab.fill(EDITOR, text);
  await tab.inspect(`connector-edit-${name}`);
  await tab.click('Save');
  return { command: await shownCommand(tab, `Saved the settings of ${name}`), text };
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

/** Each action is taken by its button, and then by the command that the console shows for it. */
async function checkControls(pipeline: Pipeline): Promise<void> {
  const { address, database, folder, tab } = pipeline;
  const checklist = new Checklist('connectors');
  const repeat = (command: string) => paste(checklist.tick(command), folder);
  const events = async (): Promise<string[]> =>
    (await paste(`pyralog consume ${TOPIC} -e -b ${address}`).catch(() => '')).match(/(?<="op":")\w/g) ?? [];
  const has = (expected: string) =>
    waitUntil(`the events ${expected}`, async () => (await events()).join('') === expected, {
      ...WAIT,
      state: events,
    });
  const press = async (button: string, message: string, state: string): Promise<string> => {
    await tab.click(button);
    const command = await shownCommand(tab, message);
    await tab.sees('.header', state);
    return command;
  };
  const settings = { name: 'shop', config: connector('shop', database) };
  await create(tab, settings);
  const creation = await shownCommand(tab, 'Created connector shop');
  await has('r');
  await tab.visit('connectors/shop');
  const pause = await press('Pause', 'will pause', 'PAUSED');
  await database.run(`INSERT INTO people VALUES (2, 'Grace')`);
  const resume = await press('Resume', 'will resume', 'RUNNING');
  await has('rc');
  for (const [command, state] of [
    [pause, 'PAUSED'],
    [resume, 'RUNNING'],
  ] as const) {
    await repeat(command);
    await tab.sees('.header', state);
  }
  await repeat(await press('Restart', 'will restart', 'RUNNING'));
  await database.run(`INSERT INTO people VALUES (3, 'Edsger')`);
  // A restart may repeat the changes since the last stored position.
  await waitUntil(
    'the third row',
    async () => (await paste(`pyralog consume ${TOPIC} -e -b ${address}`)).includes('Edsger'),
    WAIT,
  );

  await press('Pause', 'will pause', 'PAUSED');
  const before = (await events()).join('');
  await tab.click('Snapshot again');
  await tab.sees('dialog', 'The connector is paused, and this resumes it.');
  await tab.fill('Type its name to confirm', 'shop');
  const snapshot = await press('Snapshot again', 'new snapshot', 'RUNNING');
  await has(`${before}rrr`);
  await repeat(snapshot);
  await has(`${before}rrrrrr`);

  // The editor's text hides the password, which the command must keep as the button does.
  const { command, text } = await edit(tab, 'shop', { 'poll.interval.ms': '111' });
  const edited = await stored(pipeline, 'shop');
  await tab.page.reload();
  await edit(tab, 'shop', { 'poll.interval.ms': '222', 'max.batch.size': '100' });
  writeFileSync(join(folder, 'connector.json'), text);
  await repeat(command);
  assert.deepEqual(await stored(pipeline, 'shop'), edited);

  await fitsPhone(tab, '.header button', 40);
  await tab.inspect('phone-connector');
  await tab.click('Delete');
  await tab.fill('Type its name to confirm', 'shop');
  await tab.click('Delete');
  const deletion = await shownCommand(tab, 'Deleted connector shop');
  writeFileSync(join(folder, 'connector.json'), JSON.stringify(settings));
  await repeat(creation);
  await tab.sees(tab.rows('Connectors'), 'shop');
  await repeat(deletion);
  await tab.counts(tab.rows('Connectors'), 0);
  checklist.assertComplete();
}

async function startPipeline({ defer, open }: Context, sql: string): Promise<Pipeline & { worker: Worker }> {
  await fetchJars('connect');
  const port = await freePort();
  const connectUrl = `http://127.0.0.1:${port}`;
  const { address, url } = await startBroker([], overrides(`console.connect.url=${connectUrl}`));
  const [worker, database] = [new Worker(address, 'pipeline'), await Postgres.start()];
  defer(() => worker.dispose());
  defer(() => database.stop());
  await database.run(`CREATE TABLE people (id int PRIMARY KEY, name text);
      CREATE PUBLICATION dbz_publication FOR TABLE people;
      ${sql}`);
  await worker.start(port);
  return { tab: await open(url), address, connectUrl, database, folder: temporaryFolder(), worker };
}

export const connectorCases: readonly Case[] = [
  {
    name: 'Connect: pause, resume, restart and a new snapshot work by button and by command, and a refused connection changes nothing',
    isSlow: true,
    timeoutMs: 600_000,
    programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
    async run(context) {
      const pipeline = await startPipeline(context, `INSERT INTO people VALUES (1, 'Ada');`);
      await checkControls(pipeline);
      await pipeline.worker.kill();
      await create(pipeline.tab, { name: 'other', 'connector.class': 'FileStreamSink' });
      await pipeline.tab.sees(
        'dialog [role=alert]',
        /^(?!.*may have).*Cannot reach Connect.*Nothing was changed/,
      );
    },
  },
  {
    name: 'Connect: the editor keeps secrets, and broken sinks, dead letters and overdue heartbeats are shown',
    isSlow: true,
    // Heartbeats are overdue only after a minute.
    timeoutMs: 600_000,
    programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
    async run(context) {
      const pipeline = await startPipeline(
        context,
        `CREATE ROLE debezium LOGIN REPLICATION PASSWORD 'Tr1cky-pw';
          GRANT SELECT ON people TO debezium;
          INSERT INTO people VALUES (1, 'Ada'), (2, 'Grace');`,
      );
      for (const check of [checkEditor, checkSecrets, checkBrokenPipeline, checkRepair])
        await check(pipeline);
    },
  },
];
