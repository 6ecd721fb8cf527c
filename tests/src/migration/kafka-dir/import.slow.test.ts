// Import and export, observed through a broker that starts on the result.
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { encodeMetadataRecord, ProduceRequest, ProduceResponse } from '../../../../protocol';
import { buildBatch, recordsOf } from '../../../../protocol/batch';
import { describeAcls } from '../../../../src/client/admin/acls';
import { committedOffsets } from '../../../../src/client/admin/groups';
import { endOffsets, startOffsets } from '../../../../src/client/admin/offsets';
import { describeTopicConfig } from '../../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { Reader } from '../../../../src/client/consume/reader';
import { withDirectory } from '../../../../src/data-dir/directory';
import { IMPORT_FOLDER, importedStore } from '../../../../src/data-dir/location';
import { verifyReport } from '../../../../src/data-dir/verify';
import { Broker, type BrokerOptions } from '../../../../src/embedded';
import { uuidToBase64 } from '../../../../src/metadata/topic-id';
import { exportKafka, importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { KraftMetadata } from '../../../../src/migration/kafka-dir/kraft-metadata';
import { readLogDirectory } from '../../../../src/migration/kafka-dir/log-directory';
import { segmentName } from '../../../../src/migration/kafka-dir/segments';
import {
  batch,
  CLUSTER_ID,
  checkpoint,
  committed,
  type Files,
  kraftNode,
  partition,
  recordBatch,
  sampleBroker,
  topicIdOf,
  topicRecords,
  writeFiles,
  zooKeeperNode,
} from './support/kafka-files';

const work = mkdtempSync(join(tmpdir(), 'pyralog-import-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));
jest.setTimeout(60_000);

let lines: string[] = [];
beforeEach(() => {
  lines = [];
});
const reporter = { warn: (message: string) => void lines.push(message), progress: () => {} };
const create = (name: string, files: Files): string => writeFiles(join(work, name), files);

async function onBroker<T>(
  directory: string,
  use: (cluster: Cluster, broker: Broker) => Promise<T>,
  options: BrokerOptions = {},
): Promise<T> {
  const broker = await Broker.start({
    storage: { directory },
    log: ({ message }) => void lines.push(message),
    ...options,
    config: {
      'authorizer.class.name': 'none',
      'journal.file.bytes': 1 << 20,
      'cluster.silence.limit.ms': 3_000,
      ...options.config,
    },
  });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  try {
    return await use(cluster, broker);
  } finally {
    await cluster.close();
    await broker.stop();
  }
}

/** `START..END: all offsets / committed offsets` of partition 0. */
async function contents(cluster: Cluster, topic: string): Promise<string> {
  const name = { topic, partition: 0 };
  const [offset] = (await startOffsets(cluster, [name])).values();
  const [endOffset] = (await endOffsets(cluster, [name])).values();
  const lists: string[] = [];
  for (const isolation of ['read_uncommitted', 'read_committed'] as const) {
    const reader = new Reader(cluster, [{ ...name, offset: offset!, endOffset: endOffset! }], {
      isolation,
      waitMs: 10,
    });
    const offsets: number[] = [];
    while (!reader.isAtEnd) offsets.push(...(await reader.poll()).map((record) => record.offset));
    lists.push(offsets.join(' '));
  }
  return `${offset}..${endOffset}: ${lists.join(' / ')}`;
}

async function stateOf(cluster: Cluster): Promise<Record<string, unknown>> {
  const state: Record<string, unknown> = {};
  for (const { name } of (await cluster.describe(null)).topics)
    if (!name.startsWith('__')) state[name] = await contents(cluster, name);
  const offsets = await committedOffsets(cluster, 'g');
  return { ...state, g: offsets.map(({ offset, topic }) => `${topic} ${offset}`).sort() };
}

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};

const SAMPLE = {
  plain: '10..13: 10 11 12 / 10 11 12',
  compacted: '0..30: 1 13 15 22 / 1 13 15 22',
  empty: '40..40:  / ',
  // Committed, aborted, open, decided, hanging, and no transaction.
  txn: '0..11: 0 1 4 5 6 7 / 0 5 7',
  g: ['compacted 30', 'empty 40', 'plain 11', 'txn 5'],
};

const filesIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.startsWith(IMPORT_FOLDER) && statSync(join(directory, name)).isFile())
    .map((name) => `${name} ${readFileSync(join(directory, name), 'hex')}`);

test("the first start imports Kafka's data, later ones keep it, and an export has the same", async () => {
  const directory = create('first', sampleBroker());
  const before = filesIn(directory);
  // What a killed import leaves.
  writeFiles(`${importedStore(directory)}.unfinished`, { identity: 'torn', 'logs/x/1.data': '' });
  await onBroker(
    directory,
    async (cluster, broker) => {
      expect(broker.clusterId).toBe(CLUSTER_ID);
      expect(await stateOf(cluster)).toEqual(SAMPLE);
      const { id, partitions } = await cluster.topic('plain');
      expect(id).toBe(uuidToBase64(topicIdOf('plain')));
      // Above Kafka's epoch, and above those that an earlier import of the same files has issued.
      expect(partitions[0]!.leaderEpoch).toBeGreaterThan(1_000_000);
      expect(await describeTopicConfig(cluster, 'compacted')).toContainEqual(
        expect.objectContaining({ key: 'cleanup.policy', value: 'compact' }),
      );
      expect((await describeAcls(cluster, [{}])).map(({ principal }) => principal)).toEqual(['User:1']);
      // Its marker must pass the coordinator epoch that Kafka has left in the partition.
      const producer = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).producer(
        {
          transactionalId: 'open',
          createPartitioner: () => () => 0,
        },
      );
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'txn', messages: [{ value: 'new' }] });
      await transaction.commit();
      await producer.disconnect();
    },
    { config: AUTHORIZER },
  );
  const log = lines.join('\n');
  expect(log).toContain('Skipping the setting confluent.tier.enable of topic plain');
  expect(log).toContain('Group g had committed offset 99 of compacted-0, which ends at 30');
  expect(log).toMatch(
    /Imported 4 topics with 4 partitions .*, 1 group, 1 ACL, 1 SCRAM credential, 1 quota\./,
  );
  expect(filesIn(directory)).toEqual(before);
  expect((await withDirectory(directory, verifyReport)).isWhole).toBe(true);

  const after = { ...SAMPLE, txn: '0..13: 0 1 4 5 6 7 11 / 0 5 7 11' };
  expect(await onBroker(directory, stateOf)).toEqual(after);
  const exported = await exportKafka({ directories: [directory], to: join(work, 'exported') }, reporter);
  expect(exported.summary).toContain('1 group, 1 ACL, 1 SCRAM credential, 1 quota');
  // Record 9 was deleted, and must not return if Kafka loses its checkpoint.
  const first = readFileSync(join(work, 'exported', 'plain-0', segmentName(9)));
  expect([...recordsOf(first)].map(({ offset }) => offset)).toEqual([10, 11]);
  const again = await importKafka(
    { directories: [join(work, 'exported')], dataDirectory: join(work, 'again') },
    reporter,
  );
  expect(again.summary).toContain('1 group, 1 ACL, 1 SCRAM credential, 1 quota');
  expect(await onBroker(join(work, 'again'), stateOf)).toEqual(after);
  await expect(
    exportKafka({ directories: [directory], to: join(work, 'exported') }, reporter),
  ).rejects.toThrow('is not empty');
  for (const dataDirectory of [undefined, join(work, 'outdated')]) {
    await expect(importKafka({ directories: [directory], dataDirectory }, reporter)).rejects.toThrow(
      'is already imported',
    );
  }
  for (const to of [directory, join(directory, 'inside')])
    await expect(exportKafka({ directories: [directory], to }, reporter)).rejects.toThrow('cannot go there');

  appendFileSync(join(directory, 'plain-0', segmentName(12)), batch([13]));
  await expect(onBroker(directory, stateOf)).rejects.toThrow(
    /Kafka has written to plain-0 in .* since Pyralog imported it/,
  );
});

const without = (files: Files, prefix: string): Files =>
  Object.fromEntries(Object.entries(files).filter(([path]) => !path.startsWith(prefix)));

test.each<[string, Files]>([
  [
    'plain-0: the batch at position 0 of',
    { ...sampleBroker(), [`plain-0/${segmentName(6)}`]: batch([6]).fill(0, 64) },
  ],
  [
    'Kafka had synced it up to offset 14',
    { ...sampleBroker(), 'recovery-point-offset-checkpoint': checkpoint('plain 0 14') },
  ],
  [
    'log-start-offset-checkpoint is damaged',
    { ...sampleBroker(), 'log-start-offset-checkpoint': '0\n2\nplain 0 10\n' },
  ],
  ['there is no complete copy of plain-0', without(sampleBroker(), 'plain-0')],
  [
    'belongs to a deleted topic of the same name',
    { ...sampleBroker(), 'plain-0/partition.metadata': `version: 0\ntopic_id: ${CLUSTER_ID}` },
  ],
  ['The in-sync replicas are on broker 2', sampleBroker(topicRecords('other', {}, [1, 2], [2]))],
  [
    'also has broker 2',
    { ...sampleBroker(topicRecords('both', {}, [1, 2])), ...partition('both', 0, { 0: [] }) },
  ],
  [
    'tiered storage is not supported',
    sampleBroker(topicRecords('tiered', { 'remote.storage.enable': 'true' })),
  ],
  [
    'is above the limit',
    sampleBroker([encodeMetadataRecord('ProducerIdsRecord', { brokerId: 1, nextProducerId: 2n ** 60n })]),
  ],
  ['record type 99 is unknown', sampleBroker([Buffer.from([1, 99, 0, 0])])],
  ['has no records in __cluster_metadata-0', without(sampleBroker(), '__cluster_metadata-0')],
  ['orders-0 is on another broker', { ...zooKeeperNode(1), ...partition('orders', 1, { 0: [] }) }],
  [
    'group g has an offset of orders-1, which is on another broker',
    {
      ...zooKeeperNode(1),
      ...partition('orders', 0, { 0: [] }),
      ...partition('__consumer_offsets', 0, { 0: [recordBatch(0, [committed('g', 'orders', 0, 1)])] }),
    },
  ],
])('a start is refused and changes nothing: %s', async (reason, files) => {
  const directory = writeFiles(mkdtempSync(join(work, 'bad-')), files);
  const before = [readdirSync(directory), filesIn(directory)];
  await expect(onBroker(directory, stateOf)).rejects.toThrow(reason);
  expect([readdirSync(directory), filesIn(directory)]).toEqual(before);
});

test('with ZooKeeper, the longest replica is kept for ever, and only known topics are compacted', async () => {
  const keyed = (key: string): Buffer =>
    recordBatch(0, [{ key: Buffer.from(key), value: Buffer.from('{"algorithm":"x"}') }]);
  const first = create('zk-1', { ...zooKeeperNode(1), ...partition('orders', 0, { 0: [batch([0])] }) });
  const second = create('zk-2', {
    ...zooKeeperNode(2),
    'cleaner-offset-checkpoint': checkpoint('cleaned 0 1'),
    'replication-offset-checkpoint': checkpoint('orders 0 3'),
    ...partition('__consumer_offsets', 0, { 0: [recordBatch(0, [committed('g', 'elsewhere', 0)])] }),
    ...partition('orders', 0, { 0: [batch([0]), batch([1]), batch([2]).subarray(0, 30)] }),
    ...partition('cleaned', 0, { 0: [batch([0])] }),
    ...partition('workers', 0, { 0: [keyed('session-key')] }),
    ...partition('my-offsets', 0, { 0: [] }),
    ...partition('tasks', 0, { 0: [keyed('task-1')] }),
  });
  await importKafka({ directories: [first, second], dataDirectory: join(work, 'merged') }, reporter);
  expect(lines.join('\n')).toMatch(
    /Compacted: cleaned, my-offsets, workers\.\n.*orders-0: the last 30 bytes/,
  );
  expect(lines.join('\n')).toMatch(/committed records up to 3.*Skipping the group offsets of elsewhere/s);
  const config = { ...AUTHORIZER, 'allow.everyone.if.no.acl.found': 'true' };
  for (const directory of [second, join(work, 'merged')])
    await expect(
      onBroker(directory, stateOf, { config: { ...config, 'node.id': directory === second ? 2 : 1 } }),
    ).rejects.toThrow('would open every topic');
  await onBroker(join(work, 'merged'), async (cluster) => {
    expect(await contents(cluster, 'orders')).toBe('0..2: 0 1 / 0 1');
    expect(await describeTopicConfig(cluster, 'orders')).toContainEqual(
      expect.objectContaining({ key: 'retention.ms', value: '-1' }),
    );
  });
  // Only the first start is checked.
  expect(
    await onBroker(join(work, 'merged'), (cluster) => contents(cluster, 'orders'), { config }),
  ).toContain('0..2');
});

test('the nodes of a cluster get equal replicas, also after a kill between their commits', async () => {
  const records = topicRecords('orders', { 'cleanup.policy': 'compact' }, [0, 1, 2], [1, 2]);
  const directories = [[0], [0, 5, 6], [0, 5]].map((offsets, nodeId) =>
    create(`cluster/${nodeId}`, {
      ...kraftNode(records, nodeId),
      ...partition('orders', 0, { 0: offsets.map((offset) => batch([offset])) }),
    }),
  );
  await expect(importKafka({ directories: directories.slice(1) }, reporter)).rejects.toThrow(
    'also has node 0',
  );
  await importKafka({ directories }, reporter);
  const last = importedStore(directories[2]!);
  renameSync(last, `${last}.unfinished`);
  await importKafka({ directories }, reporter);
  expect(existsSync(last)).toBe(true);
  const read = (cluster: Cluster): Promise<string> => cluster.retrying(() => contents(cluster, 'orders'));
  expect(await onBroker(join(work, 'cluster'), read, { nodes: 3 })).toBe('0..7: 0 5 6 / 0 5 6');
  for (const directory of directories) {
    const { logs } = await withDirectory(directory, async ({ inspection }) => inspection);
    expect(logs.find(({ key }) => key.topicId === topicIdOf('orders'))?.endOffset).toBe(7);
  }
});

test.each<[RegExp, (path: string) => void]>([
  [/plain-0: \d+\.log was truncated while it was read/, (path) => truncateSync(path, 10)],
  [/has changed during the import/, (path) => appendFileSync(path, batch([13]))],
])('an import fails and leaves nothing if a segment changes meanwhile: %s', async (reason, change) => {
  const directory = writeFiles(mkdtempSync(join(work, 'changing-')), sampleBroker());
  const progress = (doneSizeBytes: number): void => {
    if (doneSizeBytes === 0) change(join(directory, 'plain-0', segmentName(12)));
  };
  await expect(importKafka({ directories: [directory] }, { ...reporter, progress })).rejects.toThrow(reason);
  expect(existsSync(join(directory, IMPORT_FOLDER))).toBe(false);
});

test('an import that does not fit on the volume is refused, and leaves nothing', async () => {
  const directory = create('large', sampleBroker());
  const { blocks, bsize } = statfsSync(directory);
  // A sparse file.
  truncateSync(join(directory, 'plain-0', segmentName(12)), blocks * bsize);
  await expect(importKafka({ directories: [directory] }, reporter)).rejects.toThrow(/the copy needs .* free/);
  expect(existsSync(join(directory, IMPORT_FOLDER))).toBe(false);
});

test("a start is refused when Kafka has written to another of the node's log.dirs since the import", async () => {
  const { 'meta.properties': identity, ...metadata } = kraftNode([
    ...topicRecords('a'),
    ...topicRecords('b'),
  ]);
  const directories = [metadata, {}].map((files, at) =>
    create(`disk-${at}`, {
      ...files,
      'meta.properties': identity!,
      ...partition('ab'[at]!, 0, { 0: [batch([0])] }),
    }),
  );
  await importKafka({ directories }, reporter);
  expect(await onBroker(directories[0]!, (cluster) => contents(cluster, 'b'))).toBe('0..1: 0 / 0');
  appendFileSync(join(directories[1]!, 'b-0', segmentName(0)), batch([1]));
  await expect(onBroker(directories[0]!, stateOf)).rejects.toThrow('Kafka has written to b-0');
});

test('an export passes on the retention that a start after an import has stated, and says so', async () => {
  const old = buildBatch({ leaderEpoch: 0, records: [{ timestamp: 1, key: null, value: null }] });
  const directory = create('old', {
    ...kraftNode([...topicRecords('old'), ...topicRecords('kept', { 'retention.ms': '-1' })]),
    ...partition('old', 0, { 0: [old] }),
    ...partition('kept', 0, { 0: [old] }),
  });
  await importKafka({ directories: [directory] }, reporter);
  const config = { 'log.retention.ms': -1 };
  await (await Broker.start({ storage: { directory }, config })).stop();
  await exportKafka({ directories: [directory], to: join(work, 'old-exported') }, reporter);
  expect(lines).toEqual([expect.stringMatching(/^The export sets log.retention.ms=-1 for all brokers/)]);
});

test.each([
  ['Kafka without a registry', null, false, false],
  ['Kafka with an empty registry', '', false, false],
  ['Kafka with a schema', '{"id":5}', false, true],
  ['an export', null, true, true],
])(
  'the import of %s skips schema ids only if clients may hold some',
  async (name, value, isExport, skips) => {
    const records = [
      {
        timestamp: Date.now(),
        key: Buffer.from('{"keytype":"NOOP"}'),
        value: value ? Buffer.from(value) : null,
      },
    ];
    const topic = value === null ? 'other' : '_schemas';
    const source = create(name, {
      ...kraftNode(topicRecords(topic, { 'cleanup.policy': 'compact' })),
      ...partition(topic, 0, { 0: [buildBatch({ leaderEpoch: 0, records })] }),
    });
    const directory = isExport ? `${source} exported` : source;
    await importKafka({ directories: [source] }, reporter);
    if (isExport) {
      await exportKafka({ directories: [source], to: directory }, reporter);
      await importKafka({ directories: [directory] }, reporter);
    }
    const register = async (_cluster: Cluster, { registryUrl }: Broker) => {
      const response = await fetch(`${registryUrl}/subjects/s/versions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ schema: '"int"' }),
      });
      return ((await response.json()) as { id: number }).id;
    };
    const id = await onBroker(directory, register, { registry: true });
    if (skips) expect(id).toBeGreaterThan(1_000_000);
    else expect(id).toBe(1);
  },
);

// As after a mirror or a clone, whose batches have the producer ids of their source.
test('Kafka hands out no producer id that an exported batch has', async () => {
  const [directory, to] = [join(work, 'foreign-ids'), join(work, 'foreign-ids-exported')];
  await onBroker(directory, async (cluster) => {
    for (const producerId of [7_000, 2 ** 53 - 1]) {
      const records = batch([0], { producerId, producerEpoch: 0, baseSequence: 0 });
      const { id } = await cluster.retrying(() => cluster.topic('t', true));
      const topicId = Buffer.from(id, 'base64url')
        .toString('hex')
        .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
      const { responses } = await (await cluster.any()).send(
        { request: ProduceRequest, response: ProduceResponse },
        {
          transactionalId: null,
          acks: -1,
          timeoutMs: 30_000,
          topicData: [{ name: 't', topicId, partitionData: [{ index: 0, records }] }],
        },
      );
      expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
    }
  });
  await exportKafka({ directories: [directory], to }, reporter);
  const { metadata } = await readLogDirectory(to);
  expect((await KraftMetadata.read(metadata!, reporter.warn)).nextProducerId).toBe(7_001);
});
