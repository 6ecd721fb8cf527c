import { Cluster } from '../../../../src/client/cluster';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { RegistrySchemas } from '../../../../src/client/registry/registry-schemas';
import { findTopicFraming, type SchemaLookup } from '../../../../src/client/registry/topic-framing';
import { Broker } from '../../../../src/embedded';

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
