import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connector } from '../connect/debezium';
import { Postgres } from '../connect/postgres';
import { type Config, Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import type { Report } from '../report';
import { freshTopic, type Suite } from '../suite';
import { buildBroker, type RegistryUnderTest, withRegistry } from './registry';

/** PostgreSQL, Debezium, Apicurio's converters and a sink that decodes again, through changes of the table. */
export const debeziumAvroSuite: Suite = {
  name: 'debezium-avro',
  programs: ['java', 'mvn', 'pg_virtualenv', 'psql'],
  timeoutMs: 600_000,
  broker: null,
  async prepare() {
    await buildBroker();
    await fetchJars('connect');
    await fetchJars('apicurio-v2');
  },
  run: ({ report }) => withRegistry((registry) => run(registry, report)),
};

const MOVED_WITHIN_MS = 120_000;

export function converters(url: string, name: string, options: Config): Config {
  const settings = Object.entries({ url: `${url}/apis/registry/v2`, 'auto-register': 'true', ...options });
  return Object.fromEntries(
    ['key', 'value'].flatMap((side) => [
      [`${side}.converter`, `io.apicurio.registry.utils.converter.${name}`],
      ...settings.map(([key, value]) => [`${side}.converter.apicurio.registry.${key}`, value]),
    ]),
  );
}

/** Each has a connector and a sink of its own. */
const PIPELINES: readonly (readonly [name: string, converter: string, options: Config])[] = [
  // As Debezium's documentation configures it: the id is in a header.
  ['headers', 'AvroConverter', { 'find-latest': 'true' }],
  // Confluent's frame.
  ['framed', 'AvroConverter', { 'as-confluent': 'true', 'headers.enabled': 'false', 'use-id': 'contentId' }],
  ['json', 'ExtJsonConverter', {}],
];

async function run(registry: RegistryUnderTest, report: Report): Promise<void> {
  const worker = new Worker(registry.bootstrap, freshTopic('debezium'), ['apicurio-v2']);
  const database = await Postgres.start();
  const folder = mkdtempSync(join(tmpdir(), 'compat-debezium-'));
  /** The new rows that a pipeline's sink has decoded. */
  const rows = async (name: string, count: number): Promise<readonly string[]> => {
    const file = join(folder, name);
    const read = () => [
      ...(existsSync(file) ? readFileSync(file, 'utf8') : '').matchAll(/after=Struct\{(.*?)\}/g),
    ];
    const deadlineMs = performance.now() + MOVED_WITHIN_MS;
    while (read().length < count) {
      assert.ok(performance.now() < deadlineMs, `${read().length} of ${count} rows arrived`);
      // These throw with the stack trace of a failed task.
      for (const each of [name, `${name}-sink`]) await worker.untilRunning(each);
      // The sink's file is polled.
      await delay(200);
    }
    return read().map(([, row]) => row!);
  };
  try {
    await database.run(`CREATE TABLE people (id int PRIMARY KEY, name text, balance numeric(8, 2));
      CREATE PUBLICATION dbz_publication FOR TABLE people;
      INSERT INTO people VALUES (1, 'Ada', 12.50);`);
    await worker.start();
    const expected = ['id=1,name=Ada,balance=12.50'];

    for (const [name, converter, options] of PIPELINES) {
      await report.case(`${name}: the snapshot is encoded and decoded`, async () => {
        const config = converters(registry.url, converter, options);
        const source = {
          ...connector(name, database),
          'slot.name': name,
          'schema.name.adjustment.mode': 'avro',
        };
        await worker.connect(name, { ...source, ...config });
        const sink = {
          'connector.class': 'FileStreamSink',
          file: join(folder, name),
          topics: `${name}.public.people`,
        };
        await worker.connect(`${name}-sink`, { ...sink, ...config });
        assert.deepEqual(await rows(name, 1), expected);
      });
    }

    await database.run(`ALTER TABLE people ADD COLUMN email text;
      INSERT INTO people VALUES (2, 'Grace', 0.05, 'grace@example.com');`);
    await database.run(`ALTER TABLE people DROP COLUMN balance;
      INSERT INTO people VALUES (3, 'Barbara', 'barbara@example.com');`);
    expected.push(
      'id=2,name=Grace,balance=0.05,email=grace@example.com',
      'id=3,name=Barbara,email=barbara@example.com',
    );
    for (const [name] of PIPELINES) {
      await report.case(
        `${name}: an added and a dropped column are new versions of the subject`,
        async () => {
          assert.deepEqual(await rows(name, 3), expected);
          assert.deepEqual(await registry.get(`/subjects/${name}.public.people-value/versions`), [1, 2, 3]);
          assert.deepEqual(await registry.get(`/subjects/${name}.public.people-key/versions`), [1]);
        },
      );
    }

    await report.case("Confluent's API serves the same schemas", async () => {
      const schema = await registry.get('/subjects/framed.public.people-value/versions/2/schema');
      assert.match(JSON.stringify(schema), /"name":"balance".*"name":"email"/);
    });
  } finally {
    await worker.dispose();
    await database.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
