import { appendFileSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeMetadataRecord } from '../../../../../protocol';
import { defaultBrokerConfig } from '../../../../../src/config/broker-config';
import { emptyImage } from '../../../../../src/metadata/image';
import type { TopicImage } from '../../../../../src/metadata/types';
import { kraftRecords } from '../../../../../src/migration/kafka-dir/export/kraft-records';
import { type ImportPlan, planImport } from '../../../../../src/migration/kafka-dir/import/plan';
import { checkSource } from '../../../../../src/migration/kafka-dir/paths';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import {
  batch,
  checkpoint,
  controlBatch,
  type Files,
  kraftNode,
  partition,
  recordBatch,
  snapshot,
  topicIdOf,
  topicRecords,
  votersBatch,
  writeFiles,
  zooKeeperNode,
} from '../support/kafka-files';

const work = mkdtempSync(join(tmpdir(), 'pyralog-plan-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));

const create = (files: Files): string => writeFiles(mkdtempSync(join(work, 'node-')), files);

/** The warnings, and then a description of the plan or the error. */
async function planned(
  nodes: readonly (Files | string)[],
  describe: (plan: ImportPlan) => unknown,
  isMerged = true,
): Promise<string> {
  const lines: string[] = [];
  const result = await planImport({
    directories: nodes.map((node) => (typeof node === 'string' ? node : create(node))),
    merged: isMerged ? { nodeId: null } : null,
    config: defaultBrokerConfig(),
    random: { bytes: (count: number) => Buffer.alloc(count, 7) } as never,
    warn: (message) => lines.push(message),
  }).then(
    (plan) => `plan: ${describe(plan)}.`,
    (error: Error) => `error: ${error.message}`,
  );
  return [...lines, result].join('\n');
}

const topicNames = ({ topics }: ImportPlan): string[] => topics.map(({ name }) => name);
const folders = (...names: string[]): Files =>
  Object.assign({}, ...names.map((name) => partition(name, 0, { 0: [] })));
const metadataLog = (offset: number, records: readonly Buffer[], leaderEpoch = 1): Files => ({
  [`__cluster_metadata-0/${segmentName(offset)}`]: recordBatch(offset, records, { leaderEpoch }),
});
const identity = (nodeId = 1): Files => ({ 'meta.properties': kraftNode([], nodeId)['meta.properties']! });
const migration = (state: number): Buffer => Buffer.from([1, 21, 0, state, 0]);
const [a, b, c] = [topicRecords('a'), topicRecords('b'), topicRecords('c')];

test.each<[string, readonly Files[], string]>([
  ['a snapshot without a log', [{ ...identity(), ...snapshot(10, 1, a), ...folders('a') }], 'plan: a.'],
  [
    'the newest snapshot, and only the records after it',
    [
      {
        ...identity(),
        ...snapshot(4, 1, c),
        ...snapshot(10, 1, a),
        ...metadataLog(8, [...c, ...b]),
        ...folders('a', 'b'),
      },
    ],
    'plan: a,b.',
  ],
  [
    'a gap after the snapshot',
    [{ ...identity(), ...snapshot(10, 1, a), ...metadataLog(12, b) }],
    'offsets 10 to 11 are missing',
  ],
  [
    'a trimmed log without a snapshot',
    [{ ...identity(), ...metadataLog(12, b) }],
    'offsets 0 to 11 are missing',
  ],
  [
    'a snapshot that ends after its voters',
    [{ ...identity(), ...snapshot(10, 1, [], [controlBatch(1, 5, Buffer.alloc(5))], false) }],
    'is incomplete',
  ],
  [
    'a snapshot of a later epoch than a longer log',
    [
      { ...identity(2), ...metadataLog(0, [...a, ...b, ...c]) },
      { ...identity(), ...snapshot(4, 2, a), ...folders('a') },
    ],
    'plan: a.',
  ],
  [
    'a finished migration, whose broker has the meta.properties of ZooKeeper',
    [{ ...kraftNode([migration(1), ...a, migration(3)]), ...zooKeeperNode(1), ...folders('a', 'stray') }],
    'plan: a.',
  ],
  [
    'a migration that is under way',
    [kraftNode([migration(2), ...a, migration(1)], 9), { ...zooKeeperNode(1), ...folders('a') }],
    'finish the migration first',
  ],
  [
    'a damaged checkpoint that Kafka does not need',
    [{ ...kraftNode(a), ...folders('a'), 'recovery-point-offset-checkpoint': Buffer.alloc(9) }],
    'Importing without it\nplan: a.',
  ],
])('reads the metadata of %s', async (_name, nodes, expected) => {
  expect(await planned(nodes, topicNames)).toContain(expected);
});

test('the voters of a dynamic quorum are those of its last VotersRecord', async () => {
  const node = {
    ...identity(),
    ...snapshot(10, 1, a, [votersBatch(1, 7, 8, 9)]),
    [`__cluster_metadata-0/${segmentName(10)}`]: votersBatch(10, 9),
    ...folders('a'),
  };
  const voterIds = ({ nodes }: ImportPlan): number[] =>
    nodes.filter(({ isVoter }) => isVoter).map(({ nodeId }) => nodeId);
  expect(await planned([node], voterIds, false)).toContain('the cluster also has node 9.');
  expect(await planned([node, identity(9)], voterIds, false)).toBe('plan: 9.');
});

const replica = (nodeId: number, count: number, more: Files = {}): Files => ({
  ...kraftNode(topicRecords('t', {}, [1, 2, 3], [1, 2]), nodeId),
  ...partition('t', 0, { 0: Array.from({ length: count }, (_, offset) => batch([offset])) }),
  't-0/leader-epoch-checkpoint': checkpoint('0 0'),
  ...more,
});
const closedAt = (offset: number): Files => ({
  '.kafka_cleanshutdown': '',
  'recovery-point-offset-checkpoint': checkpoint(`t 0 ${offset}`),
});
const epochs = (...lines: string[]): Files => ({ 't-0/leader-epoch-checkpoint': checkpoint(...lines) });

test.each<[string, readonly Files[], string]>([
  ['the leader that has shut down cleanly', [replica(2, 3), replica(1, 2, closedAt(2))], 'plan: 1.'],
  ['a follower with records that the leader lost in a crash', [replica(1, 2), replica(2, 3)], 'plan: 2.'],
  [
    'that follower, also if the leader has begun an epoch without records',
    [replica(1, 2, epochs('0 0', '7 2')), replica(2, 3, closedAt(3))],
    'plan: 2.',
  ],
  [
    'the leader, if the follower has diverged',
    [replica(2, 3), replica(1, 2, epochs('0 0', '7 1'))],
    'plan: 1.',
  ],
  [
    'the replica that knows of deleted records',
    [replica(2, 3), replica(1, 3, { 'log-start-offset-checkpoint': checkpoint('t 0 2') })],
    'plan: 1.',
  ],
  ['no replica that is out of sync', [replica(3, 9), replica(2, 3)], 'plan: 2.'],
  ['nothing without an in-sync replica', [replica(3, 9)], 'The in-sync replicas are on broker 1, 2'],
])('a partition comes from %s', async (_name, nodes, expected) => {
  expect(await planned(nodes, ({ topics }) => topics[0]!.partitions[0]!.source.nodeId)).toContain(expected);
});

test.each<[string, Record<number, string>, string]>([
  ['keeps a setting on which they agree', { 1: '5', 2: '5' }, 'plan: 1 log.retention.ms=5.'],
  ['is refused if they differ in retention', { 1: '5' }, 'the brokers differ in log.retention.ms'],
  ['skips the setting of a removed broker', { 4: '5' }, 'of broker 4, which has no partitions\nplan: .'],
])('a merge of brokers %s', async (_name, values, expected) => {
  const records = Object.entries(values).map(([resourceName, value]) =>
    encodeMetadataRecord('ConfigRecord', { resourceType: 4, resourceName, name: 'log.retention.ms', value }),
  );
  const node = { ...kraftNode([...topicRecords('t', {}, [1, 2]), ...records]), ...folders('t') };
  const settings = (plan: ImportPlan): string[] =>
    plan.records.flatMap((one) =>
      one.kind === 'resource-config' ? `${one.resourceName} ${one.name}=${one.value}` : [],
    );
  expect(await planned([node], settings)).toContain(expected);
});

const keyed = (topic: string, key: string | null, value = '{}'): Files =>
  partition(topic, 0, {
    0: [
      recordBatch(0, [
        key === null ? Buffer.from(value) : { key: Buffer.from(key), value: Buffer.from(value) },
      ]),
    ],
  });
const worker = (topic: string): Files => keyed(topic, 'session-key', '{"algorithm":"HmacSHA256"}');
const cleaned = { 'cleaner-offset-checkpoint': checkpoint('t 0 0') };

test.each<[string, Files, string]>([
  ['a topic that the cleaner lists', { ...cleaned, ...keyed('t', 'k') }, 't'],
  ['none that has since received a record without a key', { ...cleaned, ...keyed('t', null) }, ''],
  [
    'none that only resembles those of Connect',
    { ...keyed('task-status', 'task-17'), ...folders('offsets') },
    '',
  ],
  [
    "Connect's topics, by their records",
    {
      ...worker('x'),
      ...keyed('y', 'status-task-a-0', '{"worker_id":"w"}'),
      ...keyed('z-offsets', '["a",{}]'),
    },
    'x,y,z-offsets',
  ],
  [
    "Connect's empty topics, by their names",
    { ...worker('my_configs'), ...folders('my_statuses', 'order-status', 'other-offsets') },
    'my_configs,my_statuses,other-offsets',
  ],
])('with ZooKeeper, the compacted topics are %s', async (_name, files, expected) => {
  const compacted = ({ topics }: ImportPlan): string[] =>
    topics.filter(({ configs }) => configs.get('cleanup.policy') === 'compact').map(({ name }) => name);
  expect(await planned([{ ...zooKeeperNode(1), ...files }], compacted)).toContain(`plan: ${expected}.`);
});

test('a Kafka whose lock is not visible is detected by its writes, and a stale lock is ignored', async () => {
  const directory = create({ ...kraftNode(a), ...folders('a'), '.lock': '' });
  const segment = join(directory, '__cluster_metadata-0', segmentName(0));
  appendFileSync(segment, '\0');
  const writer = setInterval(() => appendFileSync(segment, '\0'), 10);
  const whileWritten = await planned([directory], topicNames).finally(() => clearInterval(writer));
  expect(whileWritten).toBe(`error: Kafka is running on ${directory}: stop it first`);
  utimesSync(segment, 0, 0);
  expect(await planned([directory], topicNames)).toBe('plan: a.');
});

test('a topic of a mirror loses that mark, in an export and in an import', async () => {
  const configs = { 'mirror.name': 'old', 'retention.ms': '5' };
  const topic = {
    name: 't',
    id: topicIdOf('t'),
    configs: new Map(Object.entries(configs)),
  } as unknown as TopicImage;
  const exported = {
    image: emptyImage(''),
    nextProducerId: 0,
    nodeId: 1,
    topics: [{ topic, leaderEpochs: [1] }],
    defaults: new Map(),
  };
  expect(kraftRecords(exported, () => {}).join()).toMatch(/^(?!.*mirror).*retention\.ms/s);
  const node = { ...kraftNode(topicRecords('t', configs)), ...folders('t') };
  expect(await planned([node], ({ topics }) => [...topics[0]!.configs])).toBe('plan: retention.ms,5.');
});

test.each<['import' | 'export', string, string]>([
  ['import', 'a,b', 'a,b does not exist. Separate directories with spaces'],
  ['import', 'k/1/meta.properties', 'k/1/meta.properties is a file; name a directory'],
  ['import', 'k', 'Did you mean: pyralog import k/1 k/2/data'],
  ['import', 'own', "It has Pyralog's data"],
  ['export', 'k/1', "k/1 is not a data directory of Pyralog. It has Kafka's data"],
])('%s explains the wrong path %s', async (command, path, expected) => {
  const root = create({ 'k/1/meta.properties': '', 'k/2/data/meta.properties': '', 'own/identity': '' });
  const error = await checkSource(command, join(root, path)).catch((caught) => caught);
  expect(error.message.replaceAll(join(root, '/'), '').replaceAll('\\', '/')).toContain(expected);
});
