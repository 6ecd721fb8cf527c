/** The console beside PostgreSQL, Kafka Connect and Debezium, with JSON and with Avro through Apicurio's converter. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { converters } from '../apicurio-v2/suite';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import { type ConsoleBroker, overrides, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case } from './case';
import { checkEdits, MEASURES } from './cdc-edits';

const PIPELINES = ['json', 'avro'];
const MOVED_WITHIN_MS = 120_000;

const pyralog = ({ address }: ConsoleBroker, ...args: string[]): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', ...args, '-b', address]);

/** The cells of each row as JSON, separated by `|`. */
async function rowsIn(database: Postgres): Promise<string[]> {
  const cells = ['id', 'name', 'balance', 'born'].map((name) => `coalesce(to_json(${name})::text, 'null')`);
  return (await database.run(`SELECT ${cells} FROM people ORDER BY id`)).trim().split('\n');
}

/** Avro's decimals are strings, so quotes around numbers do not count. */
const plain = (row: string): string => row.replace(/"(-?[\d.]+)"/g, '$1');

async function showsRows(tab: Tab, path: string, expected: readonly string[]): Promise<void> {
  await tab.visit(path);
  const shown = async (): Promise<string> => {
    await tab.click('Refresh');
    await tab.page.locator('.table.main, .empty').waitFor();
    return plain(
      (await tab.rows('Rows').allInnerTexts())
        .map((row) =>
          row
            .trim()
            .split(/\s*\t\s*/)
            .join('|'),
        )
        .join('\n'),
    );
  };
  const options = {
    timeoutMs: MOVED_WITHIN_MS,
    intervalMs: 300,
    state: async () => [await shown(), expected],
  };
  await waitUntil(`the rows of ${path}`, async () => (await shown()) === expected.join('\n'), options);
}

async function checkRows(
  tab: Tab,
  broker: ConsoleBroker,
  database: Postgres,
  registry: string,
): Promise<void> {
  const before = await rowsIn(database);
  for (const name of PIPELINES) await showsRows(tab, `topics/${name}.public.people/rows`, before);
  const at = new Date().toISOString();
  await database.run(`INSERT INTO people SELECT id, 'person ' || id, id / 8.0, NULL FROM generate_series(8, 14) id;
    UPDATE people SET balance = -0.05 WHERE id IN (1, 9);
    UPDATE people SET id = 20 WHERE id = 10;
    DELETE FROM people WHERE id IN (2, 11);`);
  const after = await rowsIn(database);
  for (const name of PIPELINES) {
    const topic = `${name}.public.people`;
    await showsRows(tab, `topics/${topic}/rows`, after);
    await tab.inspect(`rows-${name}`);
    await tab.enter('Look up a key', 'id=20');
    await tab.sees('footer', /^1 row/);
    await tab.sees(tab.rows('Rows'), 'person 10');
    await tab.inspect(`rows-${name}-key`);
    await showsRows(tab, `topics/${topic}/rows?at=@${at}`, before);
    const printed = await pyralog(broker, 'consume', topic, '--table', '--registry', registry);
    assert.equal(
      plain(printed.replace(/^\{"id":|\}$/gm, '').replace(/,"\w+":/g, '|')).trim(),
      after.join('\n'),
    );
    await tab.visit(`topics/${topic}?q=11.10 1991-12-23`);
    await tab.sees('footer', '1 found');
  }
}

async function checkConnectors(tab: Tab, database: Postgres): Promise<void> {
  await tab.visit('connectors/sink');
  await tab.click('Pause');
  await tab.sees('.header', 'PAUSED');
  await database.run(`INSERT INTO people VALUES (30, 'Edsger', 1, NULL)`);
  await tab.visit('connectors/json');
  await tab.sees(
    tab.rows('Tables'),
    /(?:^| )public\.people json\.public\.people [\d.< ]+ \d+ m?s .* connect-sink .* behind/,
  );
  await tab.sees('main', 'lsn', 'database.password hidden');
  assert.ok(!(await tab.page.content()).includes(database.address.password));
  await tab.inspect('connector');
  await tab.visit('connectors/sink');
  await tab.click('Resume');
  await tab.sees(tab.rows('Tables'), 'connect-sink up to date');
}

/** The edits have left the topic's first row with the values of the third. */
async function checkSnapshot(tab: Tab, database: Postgres): Promise<void> {
  const path = 'topics/json.public.measures/rows';
  await tab.visit(path);
  await tab.sees(tab.rows('Rows'), /^(?!.*2026-05-01).*1815-12-10/);
  await tab.visit('connectors/json');
  await tab.click('Snapshot again');
  await tab.sees('dialog', 'json.public.measures');
  await tab.fill('Type its name to confirm', 'json');
  await tab.inspect('snapshot-again');
  await tab.click('Snapshot again');
  await tab.page.getByText('json will take a new snapshot').waitFor({ timeout: MOVED_WITHIN_MS });
  await tab.click('Dismiss');
  await tab.visit(path);
  const isRestored = async (): Promise<boolean> => {
    await tab.click('Refresh');
    await tab.page.locator('.table.main').waitFor();
    return /1\.00\s+0\.5\s+"2026-05-01"/.test((await tab.rows('Rows').allInnerTexts()).join(' '));
  };
  await waitUntil('the first row of the new snapshot', isRestored, {
    timeoutMs: MOVED_WITHIN_MS,
    intervalMs: 500,
  });
  await showsRows(tab, 'topics/json.public.people/rows', await rowsIn(database));
}

async function checkFailure(tab: Tab, broker: ConsoleBroker, database: Postgres): Promise<void> {
  await database.run(`ALTER TABLE people ALTER COLUMN name SET NOT NULL`);
  await database.run(`INSERT INTO people VALUES (31, 'Tony', 1, NULL)`);
  await tab.visit('overview');
  await tab.sees('.problems', /Connector avro[\s\S]*has stopped: task 0 has failed: .*incompatible/);
  await tab.sees('.timeline', 'Rejected a schema for subject avro.public.people-value');
  await tab.inspect('overview-failure');
  await broker.process.waitForLog(
    /Rejected a schema for subject avro.public.people-value from .*: it breaks \w+/,
  );
  assert.match(
    await pyralog(broker, 'explain', '--connector', 'avro'),
    /task 0 has failed.*Rejected a schema/s,
  );
  await tab.visit('connectors');
  await tab.sees(
    tab.rows('Connectors'),
    'avro TASK FAILED source',
    'json RUNNING source',
    'sink RUNNING sink',
  );
  await tab.inspect('connectors');
  await tab.visit('connectors/avro');
  await tab.sees('main', 'Error of task 0', 'Caused by');
  await tab.inspect('connector-failure');

  await tab.visit('schemas/avro.public.people-value');
  await tab.click('Set compatibility');
  await tab.choose('Level', 'NONE');
  await tab.click('Save');
  await tab.sees('.header', 'NONE');
  await tab.visit('connectors/avro');
  await tab.click('Restart');
  await tab.sees('.toast', 'Connect will restart avro');
  await showsRows(tab, 'topics/avro.public.people/rows', await rowsIn(database));
}

export const cdcCases: readonly Case[] = [
  {
    name: 'Debezium: rows equal the table, edited events equal its own, and the overview says why a connector has stopped',
    isSlow: true,
    timeoutMs: 600_000,
    programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
    async run({ defer, open }) {
      for (const suite of ['connect', 'apicurio-v2']) await fetchJars(suite);
      const [restPort, registryPort] = await freePorts(2);
      const registry = `http://127.0.0.1:${registryPort}`;
      const settings = overrides(
        `registry.port=${registryPort}`,
        `console.connect.url=http://127.0.0.1:${restPort}`,
      );
      const broker = await startBroker([], settings);
      const [worker, database] = [
        new Worker(broker.address, 'pipeline', ['apicurio-v2']),
        await Postgres.start(),
      ];
      defer(() => worker.dispose());
      defer(() => database.stop());
      await database.run(`CREATE TABLE people (id int PRIMARY KEY, name text, balance numeric(8, 2), born date);
          ${MEASURES}
          CREATE PUBLICATION dbz_publication FOR TABLE people, measures;
          INSERT INTO people VALUES (1, 'Ada', 12.50, '1815-12-10'), (2, 'Zoë "Z"', 11.10, '1991-12-23');`);
      await worker.start(restPort);
      const source = (name: string) => ({
        ...connector(name, database),
        'slot.name': name,
        'table.include.list': 'public.people,public.measures',
      });
      const withSchemas = {
        'key.converter.schemas.enable': 'true',
        'value.converter.schemas.enable': 'true',
      };
      await worker.connect('json', { ...source('json'), ...withSchemas });
      await worker.connect('avro', { ...source('avro'), ...converters(registry, 'AvroConverter', {}) });
      const file = join(temporaryFolder(), 'sink');
      await worker.connect('sink', {
        'connector.class': 'FileStreamSink',
        file,
        topics: 'json.public.people',
      });
      const tab = await open(broker.url);
      await checkRows(tab, broker, database, registry);
      for (const name of PIPELINES) await checkEdits(tab, `${name}.public.measures`);
      await checkConnectors(tab, database);
      await checkSnapshot(tab, database);
      await checkFailure(tab, broker, database);
      await worker.kill();
      await tab.visit('connectors');
      await tab.sees(tab.rows('Connectors'), 'json LOST', 'has left its group');
    },
  },
];
