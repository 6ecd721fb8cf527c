/**
 * Validates four kinds of records against their JSON Schemas, and prints MB per second of CPU time.
 *
 *   --against COMMIT   also measures that commit, in turns
 *   --only WORD        the kinds whose name contains it
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { runOk } from '../../compat-tests/process';
import { readOptions } from '../support/options';
import { folder, runProgram } from './brokers';
import { figure } from './figure';
import { inTurns, medianOf, ratioOf, type Side } from './turns';

type Library = typeof import('../../src/schema/budget') & typeof import('../../src/schema/json-schema');

const [RECORD_COUNT, ROUND_COUNT, TURN_US] = [200, 41, 15_000];

interface Kind {
  readonly schema: object;
  record(at: number): object;
}

const [STRING, INTEGER] = [{ type: 'string' }, { type: 'integer' }];
const object = (properties: object): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
  additionalProperties: false,
});
/** As Kafka Connect's converter describes an optional field. */
const nullable = (schema: object): object => ({ oneOf: [{ type: 'null' }, schema] });

const order = (at: number): object => ({
  id: 1_000_000 + at,
  placedAt: new Date(1.7e12 + 7919 * at).toISOString(),
  status: at % 2 === 0 ? 'OPEN' : 'PAID',
  customer: `Customer ${at}`,
  email: `customer${at}@example.com`,
  total: (1999 + 37 * at) / 100,
  isGift: false,
  items: [1, 2, 3].map((count) => ({ sku: `SKU-${at * 7919 + count}`, count })),
});
const orderFields = {
  id: INTEGER,
  placedAt: STRING,
  status: STRING,
  customer: STRING,
  email: { type: ['null', 'string'] },
  total: { type: 'number' },
  isGift: { type: 'boolean' },
  items: { type: 'array', items: object({ sku: STRING, count: INTEGER }) },
};

const kinds: Readonly<Record<string, Kind>> = {
  'orders, types only': { schema: object(orderFields), record: order },
  'orders with formats, patterns and bounds': {
    schema: object({
      ...orderFields,
      placedAt: { ...STRING, format: 'date-time' },
      status: { enum: ['OPEN', 'PAID'] },
      customer: { ...STRING, maxLength: 100 },
      email: { ...STRING, format: 'email' },
      total: { type: 'number', minimum: 0 },
      items: {
        type: 'array',
        items: object({ sku: { ...STRING, pattern: '^[A-Z]{3}-\\d+$' }, count: { ...INTEGER, minimum: 1 } }),
      },
    }),
    record: order,
  },
  'change events with references and unions': {
    schema: {
      ...object({
        before: nullable({ $ref: '#/definitions/row' }),
        after: nullable({ $ref: '#/definitions/row' }),
        source: object({
          connector: STRING,
          db: STRING,
          table: STRING,
          txId: nullable(INTEGER),
          lsn: nullable(INTEGER),
        }),
        op: STRING,
        ts_ms: nullable(INTEGER),
      }),
      definitions: {
        row: object({
          id: INTEGER,
          first_name: STRING,
          email: nullable(STRING),
          updated_at: nullable(INTEGER),
        }),
      },
    },
    record: (at) => ({
      before: null,
      after: {
        id: at,
        first_name: `Name ${at}`,
        email: `customer${at}@example.com`,
        updated_at: 1.7e12 + at,
      },
      source: { connector: 'postgresql', db: 'shop', table: 'customers', txId: 5000 + at, lsn: 4e9 + at },
      op: 'c',
      ts_ms: 1.7e12 + at,
    }),
  },
  'text with escapes and accents': {
    schema: object({ id: INTEGER, city: STRING, body: STRING }),
    record: (id) => ({
      id,
      city: 'Zürich',
      body: `The café's "order ${id}" left the depot on time.\n`.repeat(8),
    }),
  },
};

/** Bundles the source in `root`, so that both sides are compiled in the same way. */
function libraryOf(root: string, name: string): Library {
  const contents = "export * from './src/schema/budget'; export * from './src/schema/json-schema';";
  const outfile = join(folder, `${name}.cjs`);
  buildSync({
    stdin: { contents, resolveDir: root },
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20',
  });
  return require(outfile) as Library;
}

function sideOf(
  name: string,
  { Budget, COLD_STEPS, jsonSchemaFormat }: Library,
  { record, schema }: Kind,
): Side {
  const budget = new Budget(COLD_STEPS);
  const source = { text: JSON.stringify(schema), references: [] };
  const codec = jsonSchemaFormat.parse(source, { isNew: true, budget }).codec([], budget);
  const payloads = Array.from({ length: RECORD_COUNT }, (_, at) => Buffer.from(JSON.stringify(record(at))));
  const measure: Side['measure'] = async (isTrial) => {
    const before = process.cpuUsage();
    let [sizeBytes, usedUs] = [0, 0];
    while (usedUs < (isTrial ? 40 : 1) * TURN_US) {
      for (const payload of payloads) {
        assert.equal(codec.validate(payload, 0, payload.length, new Budget(COLD_STEPS)), null);
        sizeBytes += payload.length;
      }
      const { system, user } = process.cpuUsage(before);
      usedUs = system + user;
    }
    return { rate: sizeBytes / usedUs };
  };
  return { name, measure };
}

runProgram(async () => {
  const options = readOptions({ against: 'text', only: 'text' });
  const commit = options.against ?? '';
  const libraries = new Map([['present', libraryOf(process.cwd(), 'present')]]);
  if (commit !== '') {
    await runOk('git', ['archive', '--output', join(folder, 'source.tar'), commit, 'src', 'tsconfig.json']);
    await runOk('tar', ['-xf', 'source.tar'], { cwd: folder });
    libraries.set('other', libraryOf(folder, 'other'));
  }
  console.log(`| records | MB per CPU second | ${commit} | ratio |\n| --- | --: | --: | --: |`);
  for (const [title, kind] of Object.entries(kinds)) {
    if (!title.includes(options.only ?? '')) continue;
    const sides = [...libraries].map(([name, library]) => sideOf(name, library, kind));
    const { present, other } = await inTurns(ROUND_COUNT, sides, async () => {});
    const values = [medianOf(present, 'rate'), medianOf(other, 'rate'), ratioOf(present, other, 'rate')];
    console.log(
      `| ${title} | ${values.map((value) => (value === undefined ? '–' : figure(value))).join(' | ')} |`,
    );
  }
  return 0;
});
