/** Follows "With your own tables" of the Debezium tutorial: each table fails without the advice, and works with it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ConsoleClient } from '../../tests/support/console-client';
import { waitUntil } from '../../tests/support/wait';
import { connector } from '../connect/debezium';
import type { Config } from '../connect/worker';
import type { Suite } from '../suite';
import { type Pipeline, WAIT, withPipeline } from './pipeline';
import { debeziumAvroSuite } from './suite';

interface Advice {
  /** The start of its row in the page. */
  readonly situation: string;
  readonly columns: string;
  /** By default the table's name. */
  readonly prefix?: string;
  /** What the connector fails with otherwise. */
  readonly failure?: RegExp;
  /** What the registered schema must have. */
  readonly schema?: RegExp;
  /** Returns the connector's settings. @param quoted  What the advice has in backticks. */
  follow(
    quoted: readonly string[],
    config: Config,
    pipeline: Pipeline,
    topic: string,
  ): Config | Promise<Config>;
}

const LARGE = 'id int PRIMARY KEY, body text';
const RAISED = '3000000';

const withSettings = (quoted: readonly string[], config: Config): Config => ({
  ...config,
  ...Object.fromEntries(quoted.map((setting) => setting.split('='))),
});

const ADVICE: Readonly<Record<string, Advice>> = {
  large: {
    situation: 'rows above 1 MB',
    columns: LARGE,
    follow: ([request, creation], config) => ({ ...config, [request!]: RAISED, [creation!]: RAISED }),
  },
  large_existing: {
    situation: 'rows above 1 MB',
    columns: LARGE,
    failure: /RecordTooLarge/,
    async follow([request, , own], config, { pyralog }, topic) {
      await pyralog(['topic', 'alter', topic, '--set', `${own}=${RAISED}`]);
      return { ...config, [request!]: RAISED };
    },
  },
  keyless: {
    situation: 'a table without a primary key',
    columns: 'id int',
    failure: /InvalidRecord/,
    async follow([creation, own], config, { pyralog }, topic) {
      await pyralog(['topic', 'alter', topic, '--set', own!]);
      return without([creation!], config);
    },
  },
  keyless_new: { situation: 'a table without a primary key', columns: 'id int', follow: without },
  dash: {
    situation: 'a dash in a name',
    columns: 'id int PRIMARY KEY',
    prefix: 'my-db',
    failure: /my-db/,
    follow: withSettings,
  },
  nan: {
    situation: 'a nullable `float8',
    columns: "id int PRIMARY KEY, ratio float8 DEFAULT 'NaN'",
    failure: /default/i,
    async follow([body], config, { registryUrl }, topic) {
      const headers = { 'content-type': 'application/json' };
      assert.ok(
        (await fetch(`${registryUrl}/config/${topic}-value`, { method: 'PUT', headers, body: body! })).ok,
      );
      return config;
    },
  },
  price: {
    situation: 'a `numeric` column',
    columns: 'id int PRIMARY KEY, price numeric(5, 2) DEFAULT 12.5',
    schema: /"name": ?"price",\s*"type": ?\[[^\]]*"string"/,
    follow: withSettings,
  },
};

function without([name]: readonly string[], config: Config): Config {
  return Object.fromEntries(Object.entries(config).filter(([key]) => key !== name));
}

/** The cells of the rows that are advice themselves. The others link to a page with tests of its own. */
function rowsOfPage(): readonly string[][] {
  const section = readFileSync('docs/start/debezium.md', 'utf8').split('## With your own tables')[1]!;
  return [...section.matchAll(/^\| (.*) \| (.*) \|$/gm)]
    .slice(2)
    .filter(([row]) => !row.includes(']('))
    .map((row) => row.slice(1));
}

/** The tutorial's connector, with the converters of its worker. */
function tutorialConfig({ database, registryUrl }: Pipeline): Config {
  const read = (name: string): string => readFileSync(`docs/examples/debezium/${name}`, 'utf8');
  const converters = read('worker.properties')
    .replace('http://localhost:8081', registryUrl)
    .match(/^\w+\.converter.*/gm)!;
  const address = Object.entries(connector('', database)).filter(([key]) => key.startsWith('database.'));
  return withSettings(converters, { ...JSON.parse(read('connector.json')), ...Object.fromEntries(address) });
}

async function check(pipeline: Pipeline, name: string, advice: Advice): Promise<void> {
  const { adminPort, database, pyralog, worker } = pipeline;
  const { columns, failure, prefix = name, schema, situation } = advice;
  const topic = `${prefix}.public.${name}`;
  await database.run(`CREATE TABLE ${name} (${columns}); INSERT INTO ${name} VALUES (1);`);
  if (columns === LARGE) await database.run(`UPDATE ${name} SET body = repeat('x', 1500000)`);
  const config = {
    ...tutorialConfig(pipeline),
    'topic.prefix': prefix,
    'slot.name': name,
    'table.include.list': `public.${name}`,
  };
  // A failed task is part of the test, and its status outlives a change of the settings for a moment.
  const configure = (settings: Config) =>
    worker.connect(name, settings).catch((error: Error) => assert.match(error.message, failure ?? /^$/));
  const trace = () => worker.untilRunning(name).then(() => null, String);
  if (failure !== undefined) {
    await configure(config);
    assert.match(await waitUntil('the task to fail', trace, WAIT), failure);
  }
  const [, text] = rowsOfPage().find(([first]) => first!.startsWith(situation))!;
  const quoted = [...text!.matchAll(/`(.*?)`/g)].map(([, code]) => code!);
  await configure(await advice.follow(quoted, config, pipeline, topic));
  if (failure !== undefined) await worker.restart(name);
  const client = new ConsoleClient(adminPort);
  const first = async () =>
    (await client.call('records', { topic })).records.find(({ kind }) => kind === 'record');
  const { value } = await waitUntil('the row', first, { ...WAIT, state: trace });
  assert.match(await pyralog(['consume', topic, '-e']), /"after":\{"id":1\b/);
  assert.equal(value!.framing, 'confluent');
  const latest = `${pipeline.registryUrl}/subjects/${topic}-value/versions/latest/schema`;
  if (schema !== undefined) assert.match(await (await fetch(latest)).text(), schema);
}

export const debeziumAdviceSuite: Suite = {
  ...debeziumAvroSuite,
  name: 'debezium-advice',
  expectedProblems: {
    'invalid-record': 'a table without a primary key feeds a compacted topic',
    'open-transaction': 'the connector of that table fails in the middle of a transaction',
    'schema-rejected': 'a name has a dash, and a default is NaN',
  },
  run: ({ report }) =>
    withPipeline(async (pipeline) => {
      await report.case('every row has a case', async () => {
        const isRun = (first: string) =>
          Object.values(ADVICE).some(({ situation }) => first.startsWith(situation));
        assert.deepEqual(
          rowsOfPage().filter(([first]) => !isRun(first!)),
          [],
        );
      });
      for (const [name, advice] of Object.entries(ADVICE))
        await report.case(name, () => check(pipeline, name, advice));
    }),
};
