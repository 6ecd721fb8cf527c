/** Builds log directories in Kafka's layout. `npm run compat -- moving` checks those of real Kafka. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { encodeGroupRecord, encodeMetadataRecord, encodeTransactionRecord } from '../../../../../protocol';
import { type BatchShape, buildBatch, buildEndMarker } from '../../../../../protocol/batch';
import { uuidToBase64 } from '../../../../../src/metadata/topic-id';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';

/** By path in the directory. */
export type Files = Record<string, Buffer | string>;

export const CLUSTER_ID = 'a2Fma2EtY2x1c3Rlci0wMQ';
const timestamp = Date.now();

export function writeFiles(directory: string, files: Readonly<Files>): string {
  for (const [path, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), contents);
  }
  return directory;
}

/** Each record has its offset as key and value. */
export function batch(offsets: readonly number[], shape: BatchShape = {}): Buffer {
  const baseOffset = offsets[0]!;
  const records = offsets.map((offset) => {
    const key = Buffer.from(String(offset));
    return { timestamp, key, value: key, offsetDelta: offset - baseOffset };
  });
  return buildBatch({ baseOffset, leaderEpoch: 0, records, ...shape });
}

export const inTransaction = (producerId: number): BatchShape => ({
  producerId,
  producerEpoch: 0,
  baseSequence: 0,
  isTransactional: true,
});

export const marker = (baseOffset: number, producerId: number, isCommit: boolean): Buffer =>
  buildEndMarker({
    baseOffset,
    producerId,
    isCommit,
    producerEpoch: 0,
    coordinatorEpoch: 9,
    timestampMs: timestamp,
  });

export function recordBatch(
  baseOffset: number,
  records: readonly (Buffer | { readonly key: Buffer; readonly value: Buffer | null })[],
  shape: BatchShape = {},
): Buffer {
  const all = records.map((each) => ({
    timestamp,
    ...(Buffer.isBuffer(each) ? { key: null, value: each } : each),
  }));
  return buildBatch({ baseOffset, leaderEpoch: 1, records: all, ...shape });
}

export const topicIdOf = (name: string): string =>
  `${Buffer.from(name.slice(-4).padEnd(4)).toString('hex')}-0000-4000-8000-${String(name.length).padStart(12, '0')}`;

/** @param segments  Their batches, by base offset. */
export function partition(topic: string, index: number, segments: Record<number, readonly Buffer[]>): Files {
  const folder = `${topic}-${index}`;
  const files: Files = {
    [`${folder}/partition.metadata`]: `version: 0\ntopic_id: ${uuidToBase64(topicIdOf(topic))}`,
  };
  for (const [offset, batches] of Object.entries(segments))
    files[`${folder}/${segmentName(Number(offset))}`] = Buffer.concat(batches);
  return files;
}

export const checkpoint = (...lines: readonly string[]): string =>
  `${['0', lines.length, ...lines].join('\n')}\n`;

/** A topic with one partition, whose first replica leads. */
export function topicRecords(
  name: string,
  configs: Record<string, string> = {},
  replicas = [1],
  isr = replicas,
) {
  const topicId = topicIdOf(name);
  const assignment = { topicId, partitionId: 0, replicas, isr, removingReplicas: [], addingReplicas: [] };
  return [
    encodeMetadataRecord('TopicRecord', { name, topicId }),
    ...Object.entries(configs).map(([key, value]) =>
      encodeMetadataRecord('ConfigRecord', { resourceType: 2, resourceName: name, name: key, value }),
    ),
    encodeMetadataRecord('PartitionRecord', { ...assignment, leader: isr[0]!, leaderEpoch: 7 }, 0),
  ];
}

export const kraftNode = (records: readonly Buffer[], nodeId = 1): Files => ({
  'meta.properties': `version=1\nnode.id=${nodeId}\ncluster.id=${CLUSTER_ID}\n`,
  [`__cluster_metadata-0/${segmentName(0)}`]: recordBatch(0, records),
});

export const zooKeeperNode = (nodeId: number): Files => ({
  'meta.properties': `version=0\nbroker.id=${nodeId}\ncluster.id=${CLUSTER_ID}\n`,
});

export const controlBatch = (offset: number, type: number, value: Buffer): Buffer =>
  recordBatch(offset, [{ key: Buffer.from([0, 0, 0, type]), value }], { isControl: true });

/** The voters of a dynamic quorum. */
export function votersBatch(offset: number, ...ids: readonly number[]): Buffer {
  // Id, directory, no endpoints, and the versions of KRaft.
  const voter = (id: number): number[] => [0, 0, 0, id, ...Buffer.alloc(16), 1, 0, 0, 0, 1, 0, 0];
  return controlBatch(offset, 6, Buffer.from([0, 0, ids.length + 1, ...ids.flatMap(voter), 0]));
}

/** A snapshot of the metadata log. @param controls  The batches after its header, from offset 1 on. */
export function snapshot(
  endOffset: number,
  epoch: number,
  records: readonly Buffer[],
  controls: readonly Buffer[] = [],
  hasFooter = true,
): Files {
  const first = 1 + controls.length;
  const batches = [
    controlBatch(0, 3, Buffer.alloc(11)),
    ...controls,
    ...(records.length > 0 ? [recordBatch(first, records)] : []),
    ...(hasFooter ? [controlBatch(first + records.length, 4, Buffer.alloc(3))] : []),
  ];
  const name = `${String(endOffset).padStart(20, '0')}-${String(epoch).padStart(10, '0')}.checkpoint`;
  return { [`__cluster_metadata-0/${name}`]: Buffer.concat(batches) };
}

export const committed = (group: string, topic: string, offset: number | bigint, partition = 0) =>
  encodeGroupRecord(
    'OffsetCommit',
    { group, topic, partition },
    { offset, leaderEpoch: 7, metadata: 'note', commitTimestamp: timestamp },
  );

export const transactionState = (
  transactionalId: string,
  producerId: number,
  transactionStatus: number,
  more = {},
) =>
  encodeTransactionRecord(
    'TransactionLog',
    { transactionalId },
    {
      producerId,
      producerEpoch: 0,
      transactionTimeoutMs: 900_000,
      transactionStatus,
      transactionPartitions: ['txn', '__consumer_offsets'].map((topic) => ({ topic, partitionIds: [0] })),
      transactionLastUpdateTimestampMs: timestamp,
      transactionStartTimestampMs: timestamp,
      ...more,
    },
  );

export const acl = (number: number) =>
  encodeMetadataRecord('AccessControlEntryRecord', {
    id: topicIdOf(`acl${number}`),
    resourceType: 2,
    resourceName: 'plain',
    patternType: 3,
    principal: `User:${number}`,
    host: '*',
    operation: 3,
    permissionType: 3,
  });

const SCRAM_KEY = Buffer.alloc(32, 1);
const [BEGIN, ABORT] = [23, 25].map((type) => Buffer.from([1, type, 0, 0]));

/** One broker with a log start inside a batch, gaps, and transactions and group offsets in every state. */
export const sampleBroker = (moreRecords: readonly Buffer[] = []): Files => ({
  ...kraftNode([
    ...topicRecords('plain', { 'retention.ms': '-1', 'confluent.tier.enable': 'false' }),
    ...topicRecords('compacted', { 'cleanup.policy': 'compact' }),
    ...['txn', 'empty', 'deleted', '__consumer_offsets', '__transaction_state'].flatMap((name) =>
      topicRecords(name),
    ),
    encodeMetadataRecord('RemoveTopicRecord', { topicId: topicIdOf('deleted') }),
    BEGIN!,
    ...topicRecords('never'),
    ABORT!,
    acl(1),
    acl(2),
    encodeMetadataRecord('RemoveAccessControlEntryRecord', { id: topicIdOf('acl2') }),
    encodeMetadataRecord('UserScramCredentialRecord', {
      name: 'ada',
      mechanism: 1,
      salt: SCRAM_KEY,
      storedKey: SCRAM_KEY,
      serverKey: SCRAM_KEY,
      iterations: 5_000,
    }),
    encodeMetadataRecord('ClientQuotaRecord', {
      entity: [{ entityType: 'user', entityName: 'ada' }],
      key: 'producer_byte_rate',
      value: 1_000,
      remove: false,
    }),
    encodeMetadataRecord('ProducerIdsRecord', { brokerId: 1, nextProducerId: 5_000 }),
    ...moreRecords,
  ]),
  'log-start-offset-checkpoint': checkpoint('plain 0 10', 'empty 0 40'),
  'recovery-point-offset-checkpoint': checkpoint('plain 0 12'),
  'cleaner-offset-checkpoint': checkpoint('compacted 0 15'),
  ...partition('plain', 0, {
    6: [batch([6, 7, 8]), batch([9, 10, 11])],
    12: [batch([12], { leaderEpoch: 5 })],
  }),
  ...partition('compacted', 0, {
    0: [batch([1]), batch([13, 15], { compression: 1 })],
    20: [batch([22])],
    30: [],
  }),
  ...partition('empty', 0, { 40: [] }),
  ...partition('txn', 0, {
    0: [
      batch([0], inTransaction(1)),
      batch([1], inTransaction(2)),
      marker(2, 1, true),
      marker(3, 2, false),
      batch([4], inTransaction(3)),
      batch([5], inTransaction(4)),
      batch([6], inTransaction(5)),
      batch([7]),
    ],
  }),
  ...partition('__transaction_state', 0, {
    0: [recordBatch(0, [transactionState('open', 3, 1), transactionState('decided', 4, 2)])],
  }),
  ...partition('__consumer_offsets', 0, {
    0: [
      recordBatch(0, [
        committed('g', 'plain', 11),
        committed('g', 'compacted', 99),
        committed('g', 'deleted', 1),
      ]),
      recordBatch(3, [committed('g', 'plain', 12)], inTransaction(3)),
      recordBatch(4, [committed('g', 'txn', 5)], inTransaction(4)),
      recordBatch(5, [committed('g', 'empty', 2n ** 63n - 1n)]),
    ],
  }),
});
