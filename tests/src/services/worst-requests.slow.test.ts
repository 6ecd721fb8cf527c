/**
 * Sends each route of the HTTP ports its worst bodies, and lets each reading route meet the worst stored records, several
 * requests at once, on a heap of 128 MiB. `WORST_REQUESTS=all` tries every part of each body, and records at each
 * limit, with more clients.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompressionCode } from '../../../protocol/batch';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { type ProducedRecord, Producer } from '../../../src/client/produce/producer';
import { frame } from '../../../src/schema/framing';
import { routes as adminRoutes } from '../../../src/services/admin/router';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process';
import { type Reply, RouteClient } from './support/route-client';
import {
  CONSOLE,
  createInstance,
  INSTANCE,
  type Request,
  type Sample,
  SCHEMA,
  samples,
} from './support/route-samples';

const IS_LONG = process.env.WORST_REQUESTS === 'all';
/** One request may use 15% of the heap, so six that are not admitted in turn exceed what the broker leaves free. */
const CLIENTS = IS_LONG ? 6 : 3;
const MB = 1_000_000;
jest.setTimeout(300_000);

const directory = mkdtempSync(join(tmpdir(), 'pyralog-worst-'));
let broker: BrokerProcess;
let client: RouteClient;
let cluster: Cluster;
const schemaIds: Record<string, number> = {};

const send = (request: Request): Promise<Reply> =>
  client.send(null, request).catch((error) => {
    throw new Error(`${request.route}: ${error.message}\n${broker.describe()}`);
  });
const atOnce = (request: Request, count = CLIENTS): Promise<Reply[]> =>
  Promise.all(Array.from({ length: count }, () => send(request)));
const createTopic = (topic: string) =>
  send({ route: `${CONSOLE}topic/create`, body: { topic, partitions: 1 } });

/** A request may be refused, but not with an internal error, and the broker must live. */
async function survives(request: Request, count = CLIENTS): Promise<Reply[]> {
  const replies = await atOnce(request, count);
  const failures = replies.filter(
    ({ status, text }) => status >= 500 && !/retry later|try again|bytes decompressed/.test(text),
  );
  expect(failures.map(({ text }) => `${request.route}: ${text.slice(0, 300)}`)).toEqual([]);
  return replies;
}

const avroRecord = (...fields: [string, unknown][]): string =>
  JSON.stringify({ type: 'record', name: 'R', fields: fields.map(([name, type]) => ({ name, type })) });

const SCHEMAS = {
  orders: { schema: SCHEMA },
  file: { schema: avroRecord(['name', 'string'], ['content', 'bytes']) },
  list: { schema: `{"type":"array","items":${avroRecord(['n'.repeat(1_000), 'boolean'])}}` },
  proto: {
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; message M { string text = 1; repeated N items = 2; } message N { bool ${'n'.repeat(900)} = 1; }`,
  },
  any: { schemaType: 'JSON', schema: '{}' },
};

beforeAll(async () => {
  const ports = ['--port', '--admin-port', '--registry-port', '--rest-port'].flatMap((flag) => [flag, '0']);
  broker = await startBrokerProcess({
    command: [process.execPath, '--max-old-space-size=128', 'dist/pyralog.js', 'start'],
    args: [...ports, '--host', '127.0.0.1', '--data-dir', directory, '--test-controls'],
  });
  const portOf = async (title: string) =>
    Number((await broker.waitForLog(new RegExp(`${title} on \\S+:(\\d+),`)))[1]);
  client = new RouteClient({
    admin: await broker.adminPort(),
    registry: await portOf('Schema registry'),
    rest: await portOf('HTTP API'),
  });
  cluster = new Cluster({ bootstrap: parseBootstrap(broker.address)!, clientId: 'test', timeoutMs: 60_000 });
  const { brokers, clusterId } = await cluster.describe([]);
  Object.assign(client.params, { cluster_id: clusterId, broker_id: brokers[0]!.id });
  for (const [name, body] of Object.entries(SCHEMAS))
    schemaIds[name] = JSON.parse(
      (await send({ route: `registry POST /subjects/${name}-value/versions`, body })).text,
    ).id;
});

afterEach(async () => {
  expect((await send({ route: 'admin GET /livez' })).status).toBe(200);
});

afterAll(async () => {
  client.close();
  cluster.destroy();
  await broker.kill();
  rmSync(directory, { recursive: true });
});

const repeated = (text: string, sizeBytes: number): string =>
  text.repeat(Math.max(0, Math.floor(sizeBytes / text.length)));
const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(value >> 7)];
const bytesOf = (...parts: (string | number[] | Buffer)[]): Buffer =>
  Buffer.concat(parts.map((part) => Buffer.from(part as string)));
const framed = (name: string, ...parts: Parameters<typeof bytesOf>): Buffer =>
  frame(schemaIds[name]!, name === 'proto' ? [0] : null, bytesOf(...parts));
/** One character outside Latin-1 doubles a string's memory, and JSON needs six characters for each of the others. */
const escapes = (sizeBytes: number): string => `Ł${repeated('\x01', sizeBytes - 2)}`;
const objects = (sizeBytes: number): string => `[${repeated('{},', sizeBytes)}{}]`;
const both = (bytes: Buffer) => [{ key: bytes, value: bytes }];

/** The format in which the HTTP API reads them, and the records of a batch with about this size. */
const STORED: Record<string, [string, (sizeBytes: number) => Partial<ProducedRecord>[]]> = {
  'control characters': ['string', (size) => both(bytesOf(escapes(size / 2)))],
  'JSON objects': ['json', (size) => [{ value: bytesOf(objects(size)) }]],
  'JSON objects with a schema': ['jsonschema', (size) => [{ value: framed('any', objects(size)) }]],
  'Avro bytes': [
    'avro',
    (size) => [{ value: framed('file', [4], 'Ł', varint(2 * size), Buffer.alloc(size)) }],
  ],
  'long Avro field names': ['avro', (size) => both(framed('list', varint(size), Buffer.alloc(size / 2 + 1)))],
  'a Protobuf string': [
    'protobuf',
    (size) => [{ value: framed('proto', [10], varint(size), escapes(size)) }],
  ],
  'long Protobuf field names': [
    'protobuf',
    (size) => [{ value: framed('proto', repeated('\x12\x02\x08\x01', size)) }],
  ],
  'a long header name': ['binary', (size) => [{ headers: [{ key: escapes(size), value: null }] }]],
  'empty headers': [
    'binary',
    (size) =>
      Array(Math.min(Math.ceil(size / 20_000), 50)).fill({
        headers: Array(10_000).fill({ key: '', value: bytesOf() }),
      }),
  ],
  'many rows': ['string', (size) => Array(Math.ceil(size / 6_000)).fill(both(bytesOf(escapes(3_000)))[0])],
};

/** For the kinds whose worst case, or whose cost, is at another size than that of the rest. */
const SHORT_FORM_BYTES: Readonly<Record<string, number>> = {
  'Avro bytes': 12 * MB,
  'JSON objects with a schema': 30_000,
  'long Avro field names': 0.3 * MB,
  'long Protobuf field names': 50_000,
  'empty headers': 60_000,
  'many rows': 0.3 * MB,
};

async function store(topic: string, records: readonly Partial<ProducedRecord>[]): Promise<void> {
  await createTopic(topic);
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.gzip,
    partition: 0,
    allowAutoTopicCreation: false,
  });
  await producer.start();
  await producer.write(
    records.map((record) => ({ timestamp: Date.now(), key: null, value: null, ...record })),
  );
}

const readers = samples.filter(
  ({ requires, reveals }) => String(requires) === 'READ TOPIC' && reveals === undefined,
);

/** Just below the limits on this heap: for a downloaded record, for a key or value as JSON, and for a decompressed batch. */
const [DOWNLOAD_BYTES, TEXT_BYTES, BATCH_BYTES] = [1.2 * MB, 2.4 * MB, 6.5 * MB];

/**
 * The worst record is the largest one that passes a limit, so each kind has the sizes at which it or its JSON does. The
 * records of a batch above its limit are never seen, so one kind stands for all.
 */
const LONG_FORM_BYTES: Readonly<Record<string, readonly number[]>> = {
  'control characters': [TEXT_BYTES / 6, DOWNLOAD_BYTES, 2 * TEXT_BYTES, BATCH_BYTES],
  'JSON objects': [0.14 * MB, MB, TEXT_BYTES],
  'JSON objects with a schema': [0.14 * MB, TEXT_BYTES],
  'Avro bytes': [TEXT_BYTES / 6, TEXT_BYTES, BATCH_BYTES, 15 * MB],
  'long Avro field names': [1_400, 4_000, TEXT_BYTES],
  'a Protobuf string': [TEXT_BYTES / 6, TEXT_BYTES],
  'long Protobuf field names': [10_000, TEXT_BYTES],
  'a long header name': [TEXT_BYTES / 6, DOWNLOAD_BYTES, BATCH_BYTES],
  'empty headers': [MB],
  'many rows': [BATCH_BYTES],
};
const storedCases = Object.keys(STORED).flatMap((kind) =>
  (IS_LONG ? LONG_FORM_BYTES[kind]! : [SHORT_FORM_BYTES[kind] ?? TEXT_BYTES]).map((sizeBytes) => ({
    kind,
    sizeBytes,
  })),
);

test.each(storedCases)('reading $kind of $sizeBytes bytes', async ({ kind, sizeBytes }) => {
  const [format, recordsOf] = STORED[kind]!;
  const topic = `${kind.replaceAll(' ', '-')}-${sizeBytes}`;
  await store(topic, recordsOf(sizeBytes));
  for (const reader of readers) {
    const sample: Sample = JSON.parse(JSON.stringify(reader).replace(/orders|:topic/g, topic));
    const extended = ({ body, route }: Request, fields: object): Request => ({
      route,
      body: { ...(body as object), ...fields },
    });
    for (const step of sample.after ?? [])
      await send(
        step.route === createInstance.route && format !== 'string' ? extended(step, { format }) : step,
      );
    if (sample.route === `${CONSOLE}tail`) {
      const page = await send({ route: `${CONSOLE}records`, body: { topic, limit: 1 } });
      await survives(
        extended(sample, { cursor: JSON.parse(page.text).tailCursor.replace(/\d+,\d+\]\]/, '0,0]]') }),
      );
    } else if (sample.route.startsWith(CONSOLE))
      await survives(extended(sample, { limit: 500, query: '-absent' }));
    else await survives({ ...sample, query: `format=${format}&include=headers&timeout=1` });
    if (sample.after) await send({ route: `rest DELETE ${INSTANCE}` });
  }
});

test('many clients write and read records of a megabyte at once, and none is refused', async () => {
  await createTopic('large');
  const value = Buffer.alloc(MB, 'record').toString('base64');
  const headers = { 'content-type': 'application/vnd.kafka.binary.v2+json' };
  const written = await atOnce(
    { route: 'rest POST /topics/large', headers, body: { records: [{ value }] } },
    16,
  );
  expect(new Set(written.map(({ text }) => JSON.parse(text).offsets[0].offset)).size).toBe(16);
  const replies = await Promise.all([
    atOnce({ route: 'rest GET /topics/large/records', query: 'timeout=30000' }, IS_LONG ? 96 : 24),
    atOnce({ route: `${CONSOLE}record`, body: { topic: 'large', partition: 0, offset: 0 } }),
  ]);
  expect(replies.flat().filter(({ text }) => !text.includes(value))).toEqual([]);
});

const HOLE = '"<hole>"';

/** The JSON of the value with a hole in the place of each of its parts in turn, and what was there. */
function* holesIn(value: unknown): Generator<[template: unknown, original: unknown]> {
  yield [JSON.parse(HOLE), value];
  if (typeof value !== 'object' || value === null) return;
  for (const [name, member] of Object.entries(value)) {
    for (const [template, original] of holesIn(member))
      yield [Object.assign(Array.isArray(value) ? [] : {}, value, { [name]: template }), original];
  }
}

/** JSON in which one piece is repeated. */
type Filler = readonly [start: string, piece: string, end: string];

const OBJECTS: Filler = ['[', '{},', '{}]'];
const TEXT: Filler = ['"Ł', 'a', '"'];

/** JSON that is as costly as possible, and where it can, valid in the place of the original. */
function fillersFor(original: unknown): Filler[] {
  if (Array.isArray(original)) {
    const element = JSON.stringify(original[0] ?? 'a');
    return [OBJECTS, ['[', `${element},`, `${element}]`]];
  }
  if (typeof original === 'object') return [OBJECTS];
  if (typeof original !== 'string') return [];
  if (!/^[[{]/.test(original)) return [OBJECTS, TEXT];
  return [
    OBJECTS,
    TEXT,
    ['"{\\"value\\":[', '{},', '{}]}"'],
    ['"', JSON.stringify(original).slice(1, -1), '"'],
  ];
}

const withBodies: Pick<Sample, keyof Request | 'after' | 'writes'>[] = [
  ...samples.filter(({ body }) => body !== undefined),
  ...adminRoutes
    .filter(({ bodySizeBytesMax }) => bodySizeBytesMax !== null)
    .map(({ path }) => ({ route: `admin POST ${path.replace('*command', 'fault')}`, body: { topic: 'x' } })),
  { route: `${CONSOLE}login`, body: { user: 'x', password: 'x' } },
  { route: `${CONSOLE}records`, body: { topic: 'orders', cursor: '[1,[]]', partitions: [0] } },
  { route: `${CONSOLE}produce`, body: { topic: 'orders', headers: [{ name: 'a' }] } },
  {
    route: 'rest POST /topics/orders',
    headers: { 'content-type': 'application/vnd.kafka.binary.v2+json' },
    body: { records: [{ headers: [{ name: 'a', value: '' }] }] },
  },
];

const LIMIT = /limit of (\d+) bytes/;
const TOO_LARGE = /limit|exceed|too (?:large|long|many)|at most|(?:more|larger|longer) than/i;
const OVERSIZED = Buffer.from(`{"a":"${repeated('a', 6 * MB)}"}`);

/** A body with fewer pieces than this costs nothing. */
const PIECES_MIN = 200;

/** The part of a reply that names the limit which the body has exceeded, or null. */
function limitIn({ status, text }: Reply): string | null {
  const at = text.search(TOO_LARGE);
  if (at >= 0) return text.slice(at, at + 80);
  return status === 413 ? '' : null;
}

/** The number of pieces to try after this reply: just below the limit that it names, or else half. 0 if the body has passed. */
function fewerPieces(count: number, reply: Reply): number {
  const limit = limitIn(reply);
  if (limit === null) return 0;
  const named = Number(/\d+/.exec(limit)?.[0]);
  return Math.floor(named < count ? 0.99 * named : count / 2);
}

test.each(withBodies)('the bodies of $route', async (sample) => {
  await createTopic('orders');
  for (const step of sample.after ?? []) await send(step);
  const { text } = await send({ ...sample, body: OVERSIZED });
  // A route that names no limit does not read its body.
  const limit = Number(LIMIT.exec(text)?.[1] ?? 100_000) - 500;
  const holes = [...holesIn(sample.body)].filter(
    (_, at, all) => IS_LONG || at === 0 || at === all.length - 1,
  );
  const outcomes = new Set<string>();
  for (const [template, original] of holes) {
    for (const [start, piece, end] of fillersFor(original).slice(
      IS_LONG || original === sample.body ? 0 : 1,
    )) {
      const requestOf = (count: number): Request => ({
        ...sample,
        body: Buffer.from(JSON.stringify(template).replace(HOLE, start + piece.repeat(count) + end)),
      });
      let count = Math.floor((limit - end.length) / piece.length);
      if (!IS_LONG) {
        await survives(requestOf(0.9 * count));
        continue;
      }
      // One client finds the largest body that passes each limit. All clients send it, unless it stores nothing
      // and the same filler has had the same outcome before.
      while (count >= PIECES_MIN) {
        const request = requestOf(count);
        const [reply] = (await survives(request, 1)) as [Reply];
        const outcome = `${start}${piece} ${reply.status} ${limitIn(reply) ?? reply.text.slice(0, 200)}`;
        const isStored = sample.writes && reply.status < 400 && limitIn(reply) === null;
        if (isStored || !outcomes.has(outcome)) await survives(request);
        outcomes.add(outcome);
        count = fewerPieces(count, reply);
      }
    }
  }
  await send({ route: `rest DELETE ${INSTANCE}` });
});

test('afterwards all memory is free again, and nothing has failed', async () => {
  const route = 'admin POST /test/time';
  const limit = Number(LIMIT.exec((await send({ route, body: OVERSIZED })).text)![1]);
  expect((await send({ route, body: Buffer.alloc(limit, ' ') })).status).toBe(200);
  const metrics = await send({ route: 'admin GET /metrics' });
  expect(metrics.text).toContain('pyralog_memory_table_used_bytes{table="requests"} 0\n');
  expect(broker.log().match(/(?:A request to|The handler of) .* failed.*/g)).toBeNull();
});
