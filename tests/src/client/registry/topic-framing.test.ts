import { ErrorCode } from '../../../../protocol';
import { Cluster } from '../../../../src/client/cluster';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { RegistrySchemas } from '../../../../src/client/registry/registry-schemas';
import {
  findConnectEnvelope,
  findTopicFraming,
  type SchemaLookup,
} from '../../../../src/client/registry/topic-framing';
import { Broker } from '../../../../src/embedded';
import { loadFormat } from '../../../../src/schema/formats';
import { LoadedSchema } from '../../../../src/schema/loaded-schema';
import { closeLogs, type Log, record, serveLogs } from '../scripted-logs';

const [SHORT, LONG] = ['000000000102', '00000000000000000102'];
const times = (count: number, hex: string | null): (string | null)[] => Array(count).fill(hex);

/** The values of each partition, in hex. Later partitions have later timestamps. */
const CASES: readonly [topic: string, partitions: (string | null)[][], framing: string | null][] = [
  ['empty', [[]], null],
  ['text-and-unknown-ids', [['61', '000000000902']], null],
  ['bytes-that-begin-like-a-prefix', [[`${LONG}ffff`]], null],
  ['one-stray-record', [[SHORT, LONG, LONG, LONG, SHORT]], 'apicurio'],
  ['a-tie', [[LONG, SHORT]], 'apicurio'],
  ['another-serializer-since', [times(40, SHORT), times(8, LONG)], 'apicurio'],
  ['mostly-empty-partitions', [[], [], [], [], [], [LONG]], 'apicurio'],
  [
    'the-four-longest-partitions',
    [[SHORT], ...Array(4).fill([null, LONG]), ...Array(6).fill([SHORT])],
    'apicurio',
  ],
  ['some-tombstones', [[...times(40, SHORT), ...times(8, LONG), ...times(20, null)]], 'apicurio'],
  ['many-tombstones', [[LONG, ...times(1_100, null)]], 'apicurio'],
];

let broker: Broker;
let cluster: Cluster;
let schemas: SchemaLookup;

beforeAll(async () => {
  const nowMs = Date.now();
  const topics = CASES.flatMap(([topic, partitions]) => [
    { topic, partitions: partitions.length },
    ...partitions.flatMap((values, partition) =>
      values.map((hex) => ({
        topic,
        partition,
        timestamp: nowMs + partition,
        key: 'k',
        value: hex === null ? null : Buffer.from(hex, 'hex'),
      })),
    ),
  ]);
  broker = await Broker.start({
    registry: true,
    seed: [{ id: 1, subject: 'numbers', schema: '"int"' }, ...topics],
  });
  cluster = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port: broker.port }],
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const client = new RegistryClient({
    urls: [new URL(broker.registryUrl!)],
    authorization: null,
    tls: null,
    timeoutMs: 30_000,
  });
  const registry = new RegistrySchemas(client, 1e6);
  schemas = {
    subjectsOf: async (name) => (await client.versionsWith(name, 'numbers')).map(({ subject }) => subject),
    load: (name) => registry.byId(name as number),
  };
});
afterAll(() => {
  cluster.destroy();
  return broker.stop();
});

test.each([...CASES, ['missing', [], null]])('the framing of the topic %s', async (topic, _, framing) => {
  expect(await findTopicFraming({ cluster, schemas, topic, side: 'value' })).toEqual(
    framing && expect.objectContaining({ framing }),
  );
  expect(await findTopicFraming({ cluster, schemas, topic, side: 'key' })).toBeNull();
});

test('a schema that the registry denies is skipped, and a failure of the registry is reported', async () => {
  const find = (errorCode: number) =>
    findTopicFraming({
      cluster,
      topic: 'a-tie',
      side: 'value',
      schemas: { ...schemas, subjectsOf: () => Promise.reject({ errorCode }) },
    });
  expect(await find(40301)).toMatchObject({ framing: 'confluent' });
  await expect(find(50001)).rejects.toEqual({ errorCode: 50001 });
});

afterEach(closeLogs);

describe('single records', () => {
  const hex = (text: string): Buffer => Buffer.from(text, 'hex');
  const ID: [string, Buffer] = ['apicurio.value.globalId', hex('0000000000000001')];
  const className = (name: string): [string, string] => ['apicurio.value.msgType', name];
  const IN_HEADER = { framing: 'apicurio-header' };
  const withClass = (name: string) => ({ ...IN_HEADER, javaClass: { name, recordName: 'R' } });

  /** Schema 1 is a record with a number, and schema 2 an array of those. */
  async function framingOf(log: Log, stepsMax?: number) {
    const format = await loadFormat('AVRO');
    const row = { type: 'record', name: 'R', fields: [{ name: 'a', type: 'int' }] };
    const loaded = [row, { type: 'array', items: row }].map(
      (type) => new LoadedSchema('AVRO', { text: JSON.stringify(type), references: [] }, format, stepsMax),
    );
    return findTopicFraming({
      cluster: (await serveLogs({ t: [log] })).cluster,
      topic: 't',
      side: 'value',
      schemas: { subjectsOf: async () => ['t-value'], load: async (id) => loaded[Number(id) - 1] ?? null },
    });
  }

  test.each<[string, Log, object | null]>([
    ['an unknown schema', [record(0, null, hex('000000000902'))], null],
    [
      'a damaged payload after a certain prefix',
      [record(0, null, hex(`${SHORT}ff`))],
      { framing: 'confluent' },
    ],
    ['a prefix beside a stale header', [record(0, null, hex(SHORT), ID)], { framing: 'confluent' }],
    [
      'a payload too long to check',
      [record(0, null, hex(`000000000000000002808004${'00'.repeat(32_769)}`))],
      { framing: 'apicurio' },
    ],
    ["Avro's JSON encoding", [record(0, null, '{}', ID, ['apicurio.value.encoding', 'JSON'])], IN_HEADER],
    [
      'two Java classes',
      [record(0, null, hex('02'), className('Old'), className('New'), ID)],
      withClass('New'),
    ],
    [
      'the longest class name',
      [record(0, null, hex('02'), ID, className('x'.repeat(1_000)))],
      withClass('x'.repeat(1_000)),
    ],
    ['a longer class name', [record(0, null, hex('02'), ID, className('x'.repeat(1_001)))], IN_HEADER],
    [
      'much text after it',
      [record(0, null, hex('02'), ID), ...Array(40).fill(record(0, null, 'text'))],
      IN_HEADER,
    ],
  ])('the framing of a record with %s', async (_, log, expected) => {
    expect(await framingOf(log)).toEqual(expected && { ...expected, timestamp: 0 });
  });

  test('a schema that is too costly to parse checks no payload and has no class', async () => {
    expect(await framingOf([record(0, null, hex(`${LONG}ff`), className('A'))], 0)).toEqual({
      framing: 'apicurio',
      timestamp: 0,
    });
  });
});

const envelope = (payload: string | null): string => JSON.stringify({ schema: null, payload });

test.each<[string, (string | null)[], string | null]>([
  ['no records', [], null],
  ['half of the records', [envelope('old'), envelope('new'), 'text', '{}'], 'new'],
  ['less than half of the records', [envelope('a'), '1', '{}'], null],
  ['a record before deletions', [envelope('a'), envelope(null), null, null], 'a'],
  ['a record before deeply nested JSON', [envelope('a'), '['.repeat(2_000)], 'a'],
])("Connect's envelope in %s", async (_, values, payload) => {
  const served = await serveLogs({ t: [values.map((value, at) => record(at, null, value))] });
  const found = await findConnectEnvelope({ cluster: served.cluster, topic: 't' }, 'value');
  expect(found && Object.fromEntries(found)).toEqual(payload && { schema: null, payload });
});

test('a topic that may not be read has neither a framing nor an envelope', async () => {
  const served = await serveLogs(
    { t: [[0]] },
    { errors: { 'Fetch t': ErrorCode.TOPIC_AUTHORIZATION_FAILED } },
  );
  const search = { cluster: served.cluster, topic: 't', side: 'value', schemas } as const;
  expect([await findTopicFraming(search), await findConnectEnvelope(search, 'value')]).toEqual([
    'denied',
    null,
  ]);
});
