/** How long schemas and payloads hold a broker's event loop. The broker runs in this process, beside a timer. */
import assert from 'node:assert/strict';
import { existsSync, openSync, readSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import type { Broker } from '../../src/embedded';
import { costlySchema } from '../support/costly-schema';

export interface Stall {
  /** Without the time for which the event loop's thread waited for a core. */
  readonly ownMs: number;
  readonly wallMs: number;
}
/** By step. */
export type Stalls = Record<string, Stall>;
/** The target begins with `/topics` for the HTTP API. */
type Step = readonly [
  name: string,
  target: string,
  body?: Buffer | undefined,
  format?: string | undefined,
  status?: number,
];

export const agent = new Agent({ keepAlive: true });

export function statusOf(url: string, body?: Buffer, contentType = 'application/json'): Promise<number> {
  const options = { agent, method: body ? 'POST' : 'GET', headers: { 'content-type': contentType } };
  return new Promise((resolve, reject) => {
    request(url, options, (response) => response.resume().on('end', () => resolve(response.statusCode!)))
      .on('error', reject)
      .end(body);
  });
}

export const bodyOf = (schema: string, schemaType = 'AVRO'): Buffer =>
  Buffer.from(JSON.stringify({ schema, schemaType }));

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

/** By the HTTP API's name of the format: the registry's name, and a schema with some optional fields. */
const FORMATS: Readonly<Record<string, readonly [string, (count: number) => string]>> = {
  avro: ['AVRO', (count) => costlySchema('R', count)],
  jsonschema: [
    'JSON',
    (count) => {
      const properties = Object.fromEntries(
        times(count, (at) => [`f${at}`, { type: 'string', maxLength: at }]),
      );
      return JSON.stringify({ type: 'object', properties, additionalProperties: false });
    },
  ],
  protobuf: [
    'PROTOBUF',
    (count) => `syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M {
      google.protobuf.Timestamp at = 1; ${times(count, (at) => `string f${at} = ${at + 2};`).join(' ')} }`,
  ],
};

/** Two versions of a schema, and a record that is encoded, validated and decoded with the first. */
function schemaSteps(format: string, count: number): Step[] {
  const [type, schemaOf] = FORMATS[format]!;
  const value = Object.fromEntries(format === 'avro' ? times(count, (at) => [`f${at}`, null]) : []);
  const records = Buffer.from(JSON.stringify({ value_schema_id: 1, records: [{ value }] }));
  const versions = '/subjects/checked-value/versions';
  return [
    ['first registration', versions, bodyOf(schemaOf(count), type)],
    ['next version', versions, bodyOf(schemaOf(count + 1), type)],
    ['first record', '/topics/checked', records, format],
    ['first read', `/topics/checked/records?format=${format}`],
  ];
}

/** What is sent, its format, and the body. */
function* largeRequests(): Generator<readonly [string, string, object]> {
  const one = (value: unknown, schema?: string) => ({ value_schema: schema, records: [{ value }] });
  yield [
    '50,000 records',
    'json',
    { records: times(50_000, (id) => ({ key: id, value: { id, note: 'é'.repeat(40) } })) },
  ];
  yield ['8 records of 700 KB', 'binary', { records: times(8, () => ({ value: 'AAAA'.repeat(240_000) })) }];
  const items = times(30_000, (id) => ({ id, sku: `s${id}` }));
  yield ['a record of 90,000 values', 'json', one(items)];
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'sku', type: 'string' },
  ];
  yield [
    'a record of 90,000 values',
    'avro',
    one(items, JSON.stringify({ type: 'array', items: { type: 'record', name: 'I', fields } })),
  ];
  const message =
    'syntax = "proto3"; message M { repeated I items = 1; } message I { int64 id = 1; string sku = 2; }';
  yield ['a record of 90,000 values', 'protobuf', one({ items }, message)];
  const properties = Object.fromEntries(times(10_000, (index) => [`p${index}`, { type: 'string' }]));
  yield ['a schema of 10,000 fields', 'jsonschema', one({ p1: 'a' }, JSON.stringify({ properties }))];
}

function requestSteps(format: string, json: object): Step[] {
  const body = Buffer.from(JSON.stringify(json));
  return ['first ', ''].flatMap((turn): Step[] => [
    [`${turn}produce`, '/topics/large', body, format],
    [`${turn}read`, `/topics/large/records?format=${format}`],
  ]);
}

/** These compile the broker's code for Produce and Fetch, whatever the record is. They precede every other case. */
const FIRST_USE = 'the first requests to the HTTP API, without a schema';
const FIRST_STEPS: readonly Step[] = [
  ['Produce', '/topics/plain', Buffer.from('{"records":[{"value":1}]}'), 'json'],
  ['Fetch', '/topics/plain/records'],
];

export const STALL_CASES: Readonly<Record<string, () => Step[]>> = Object.fromEntries([
  [FIRST_USE, () => []],
  ...Object.keys(FORMATS).flatMap((format) =>
    [10, 500, 2_000, 10_000].map((count) => [
      `${format} with ${count} fields`,
      () => schemaSteps(format, count),
    ]),
  ),
  [
    'schemas that are too large',
    (): Step[] => [
      ['7 MB of fields', '/subjects/a/versions', bodyOf(costlySchema('R', 110_000)), undefined, 422],
      [
        '8 MB of text',
        '/subjects/a/versions',
        bodyOf(`{"type":"int","a":"${'é'.repeat(4e6)}"}`),
        undefined,
        422,
      ],
    ],
  ],
  ...Array.from(largeRequests(), ([what, format, json]) => [
    `HTTP API, ${format}, ${what}`,
    () => requestSteps(format, json),
  ]),
]);

const SCHEDSTAT = '/proc/thread-self/schedstat';
const schedstat = existsSync(SCHEDSTAT) ? openSync(SCHEDSTAT, 'r') : null;
const line = Buffer.alloc(64);

/** How long this thread has been runnable without a core; 0 outside Linux. */
const waitedMs = (): number =>
  schedstat === null
    ? 0
    : Number(line.toString('latin1', 0, readSync(schedstat, line, 0, line.length, 0)).split(' ')[1]) / 1e6;

/** A clock that stands still while other threads have the cores. It does count blocking calls and garbage collection. */
function ownTimeMs(): number {
  for (;;) {
    const [before, nowMs] = [waitedMs(), performance.now()];
    if (waitedMs() === before) return nowMs - before;
  }
}

/** The longest time between two runs of a timer during `work`. */
async function longestStall(work: () => Promise<unknown>): Promise<Stall> {
  const longest = { ownMs: 0, wallMs: 0 };
  let last = { ownMs: ownTimeMs(), wallMs: performance.now() };
  const tick = (): void => {
    const now = { ownMs: ownTimeMs(), wallMs: performance.now() };
    longest.ownMs = Math.max(longest.ownMs, now.ownMs - last.ownMs);
    longest.wallMs = Math.max(longest.wallMs, now.wallMs - last.wallMs);
    last = now;
  };
  const timer = setInterval(tick, 1);
  await work().finally(() => clearInterval(timer));
  tick();
  return longest;
}

/** Needs `--expose-gc`. */
export async function stallsOf(name: string): Promise<Stalls> {
  const steps = STALL_CASES[name]!();
  const built = require(join(process.cwd(), 'dist/index.js')) as { readonly Broker: typeof Broker };
  const seed = [
    { topic: 'checked', partitions: 1, configs: { 'value.schema.validation': 'payload' } },
    { topic: 'large', partitions: 8 },
    { topic: 'plain', partitions: 1 },
  ];
  const broker = await built.Broker.start({ registry: true, rest: true, seed });
  // Neither the start of the HTTP client nor the garbage of the bodies is the broker's work.
  await statusOf(broker.restUrl!);
  globalThis.gc!();
  const stalls: Stalls = {};
  for (const [step, target, body, format, status = 200] of [...FIRST_STEPS, ...steps]) {
    const url = (target.startsWith('/topics') ? broker.restUrl : broker.registryUrl) + target;
    const type = format && `application/vnd.kafka.${format}.v2+json`;
    stalls[step] = await longestStall(async () =>
      assert.equal(await statusOf(url, body, type), status, step),
    );
  }
  agent.destroy();
  if (name !== FIRST_USE) for (const [step] of FIRST_STEPS) delete stalls[step];
  await broker.stop();
  return stalls;
}
