// The stores that an import leaves, and its limits.
import { encodeMetadataRecord as encode } from '../../../../../protocol';
import { buildBatch } from '../../../../../protocol/batch';
import { defaultBrokerConfig } from '../../../../../src/config/broker-config';
import { walked, withDirectory } from '../../../../../src/data-dir/directory';
import { importedStore, ZOOKEEPER_IMPORT } from '../../../../../src/data-dir/location';
import { METADATA_TOPIC_ID } from '../../../../../src/metadata/topic-names';
import { StoredCluster } from '../../../../../src/migration/kafka-dir/export/stored-cluster';
import { planFirstStart } from '../../../../../src/migration/kafka-dir/import/first-start';
import { importKafka } from '../../../../../src/migration/kafka-dir/import/import';
import { EntryKind, readClusterId } from '../../../../../storage';
import { unixTest } from '../../../../support/platform';
import { outcomeOf, setFreeSpace, watchSyncs } from '../support/file-system';
import {
  batch,
  CLUSTER_ID,
  checkpoint,
  type Files,
  inTransaction,
  kraftNode,
  marker,
  partition,
  recordBatch,
  topicIdOf,
  topicRecords,
  transactionState,
  zooKeeperNode,
} from '../support/kafka-files';
import { create, warn, warnings } from '../support/work';

const reporter = { warn, progress() {} };
const t = topicRecords('t');
const log = (...batches: Buffer[]): Files => partition('t', 0, { 0: batches });

const inspect = (directory: string) =>
  withDirectory(directory, async (opened) => {
    const { inspection, names } = opened;
    const { disk, identity, logs } = inspection;
    const kinds: EntryKind[] = [];
    for (const one of logs.filter(({ key }) => key.topicId === topicIdOf('t'))) {
      for await (const items of walked(inspection, one))
        for (const item of items) if (item.kind !== 'damage') kinds.push(item.entry.kind);
    }
    const isVoter = logs.some(({ key }) => key.topicId === METADATA_TOPIC_ID);
    return {
      identity,
      isVoter,
      kinds,
      clusterId: await new Promise((done) => readClusterId(disk, identity!, done)),
      terms: Object.fromEntries(logs.map(({ hardState, key }) => [names.get(key.topicId), hardState.term])),
      nextProducerId: isVoter ? (await new StoredCluster([opened]).metadata()).nextProducerId : null,
    };
  });

async function imported(...parts: Files[]) {
  const directory = create(...parts);
  await importKafka({ directories: [directory] }, reporter);
  return inspect(directory);
}

test.each<[string, Files[], object]>([
  [
    'a term above the epochs of the batches',
    [log(batch([0], { leaderEpoch: 20 }))],
    { terms: { t: 21 }, nextProducerId: 0, identity: { clusterId: CLUSTER_ID } },
  ],
  [
    'the largest term and producer id',
    [
      log(batch([0], { producerId: 2 ** 52 - 1, producerEpoch: 0, baseSequence: 0 })),
      { 't-0/leader-epoch-checkpoint': checkpoint(`${2 ** 30 - 1} 0`) },
    ],
    { terms: { t: 2 ** 30 }, nextProducerId: 2 ** 52 },
  ],
  [
    'a coordinator epoch above all markers, and a producer id above all transactions',
    [
      kraftNode([...t, ...topicRecords('__transaction_state')]),
      log(batch([0], inTransaction(1)), marker(1, 1, true)),
      partition('__transaction_state', 0, { 0: [recordBatch(0, [transactionState('id', 40, 0)])] }),
    ],
    { terms: { t: 8, __transaction_state: 10 }, nextProducerId: 41 },
  ],
])('an import stores %s', async (_title, parts, expected) => {
  expect(await imported(kraftNode(t), ...parts)).toMatchObject(expected);
  expect(warnings).toEqual([]);
});

test.each([
  [23, false],
  [25, true],
])('a producer that was idle for %i hours expires: %s', async (hours, expires) => {
  const records = [{ timestamp: Date.now() - hours * 3_600_000, key: null, value: null }];
  const { kinds } = await imported(
    kraftNode(t),
    log(buildBatch({ baseOffset: 0, producerId: 1, producerEpoch: 0, baseSequence: 0, records })),
  );
  expect(kinds.includes(EntryKind.producerExpiry)).toBe(expires);
});

test('all nodes join the cluster, and only the controllers get the metadata log', async () => {
  const quorum = { '__cluster_metadata-0/quorum-state': '{"voterId":2}' };
  const directories = [create(kraftNode(t), quorum, log(batch([0]))), create(kraftNode(t, 2), quorum)];
  await importKafka({ directories }, reporter);
  expect(await Promise.all(directories.map(inspect))).toMatchObject([
    { identity: { nodeId: 1, clusterId: '' }, clusterId: CLUSTER_ID, isVoter: false },
    { identity: { nodeId: 2, clusterId: '' }, clusterId: CLUSTER_ID, isVoter: true },
  ]);
});

test.each([
  [0, /^accepted$/],
  [1, /^the copy needs 8.4 MB/],
])('two nodes on a volume that lacks %i bytes give %s', async (lacking, expected) => {
  // Two stores, and one segment with records.
  setFreeSpace(2 * (4 << 20) + (12 << 10) + 70 - lacking);
  const directories = [
    create(kraftNode(t), partition('t', 0, { 0: [batch([0])], 1: [] })),
    create(kraftNode(t, 2)),
  ];
  expect(await outcomeOf(importKafka({ directories }, reporter))).toMatch(expected);
});

test.each([
  [{ code: 'ENOSPC' }, /^failed\. The volume is full/],
  [{ cause: { code: 'ENOSPC' } }, /^failed\. The volume is full/],
  [{ code: 'EIO', cause: { code: 'EIO' } }, /^failed$/],
  [{}, /^failed$/],
])('the error %j during the copy is reported as %s', async (fields, message) => {
  const progress = (): void => {
    throw Object.assign(new Error('failed'), fields);
  };
  await expect(importKafka({ directories: [create(zooKeeperNode(1))] }, { warn, progress })).rejects.toThrow(
    message,
  );
});

unixTest('the mark of an import from ZooKeeper is durable before the commit', async () => {
  const directory = create(zooKeeperNode(1));
  const syncs = watchSyncs(`${importedStore(directory)}.unfinished`);
  await importKafka({ directories: [directory] }, reporter);
  expect(syncs.at(-1)).toContain(ZOOKEEPER_IMPORT);
});

test.each<[Record<string, string>, string]>([
  [{ 'cluster.id': 'mine' }, 'mine'],
  [
    { 'process.roles': 'broker,controller', 'controller.quorum.bootstrap.servers': 'kafka.invalid:1' },
    CLUSTER_ID,
  ],
])('a first start with %j stores its node id and the cluster id %s', async (settings, clusterId) => {
  const directory = create(kraftNode([encode('ProducerIdsRecord', { brokerId: 1, nextProducerId: 7 })]));
  const run = await planFirstStart(directory, defaultBrokerConfig({ 'node.id': '4', ...settings }), reporter);
  expect(await run()).toBe('Imported 0 topics with 0 partitions (0 B).');
  expect(await inspect(directory)).toMatchObject({ identity: { nodeId: 4 }, clusterId, nextProducerId: 7 });
});
