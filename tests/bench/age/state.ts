/** Ages a broker. Live state is what it must keep; history is what later records have made obsolete. */
import { type BatchShape, buildBatch } from '../../../protocol/batch/record-build';
import { cleanerSettingsOf } from '../../../src/partition/upkeep/cleaning';
import { elapseUntil } from '../../support/memory-client';
import { initProducer, WIDE_TOPIC } from '../scaling/cases';
import { times } from '../scaling/target';
import type { Subject } from './subject';

/** Has the segments, epochs, producers and aborted transactions. Most measured requests name it. */
export const AGED_TOPIC = WIDE_TOPIC;
/** Has one segment with many batches. The stored groups read it. */
export const LONG_TOPIC = 'long';
export const COMPACTED_TOPIC = 'compacted';
const SEGMENT_MS = 3_600_000;
const FIRST_PRODUCER_ID = 1_000_000;
/** Even the young broker has enough commits for a compaction, and enough batches for a search of its rows. */
const HISTORY_BYTES_MIN = 300_000;
const BATCHES_MIN = 500;

export const batchAt = (timestamp: number, shape: BatchShape = {}): Buffer =>
  buildBatch({ records: [{ timestamp, key: Buffer.from('k'), value: Buffer.from('v') }], ...shape });

export const produce = (name: string, records: Buffer, transactionalId: string | null = null) => ({
  transactionalId,
  acks: -1,
  timeoutMs: 600_000,
  topicData: [{ name, partitionData: [{ index: 0, records }] }],
});

export const commit = (groupId: string, name: string) => ({
  groupId,
  memberId: '',
  topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }],
});

export const shareOffsets = (groupId: string, topicName: string) => ({
  groupId,
  topics: [{ topicName, partitions: [{ partitionIndex: 0, startOffset: 0 }] }],
});

export function createTopics(
  subject: Subject,
  names: readonly string[],
  settings: Record<string, string> = {},
): Promise<void> {
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
  const topics = names.map((name) => ({
    name,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs,
  }));
  return subject.succeed('CreateTopics', 7, [{ topics, timeoutMs: 60_000 }]);
}

export async function registerSchema(subject: Subject, name: string): Promise<void> {
  const schema = JSON.stringify({ type: 'string', doc: name });
  const content = { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null } as const;
  const result = await subject.until(
    subject.registry.write({
      kind: 'register',
      subject: name,
      content,
      id: null,
      version: null,
      isImport: false,
      basis: null,
    }),
  );
  if (result.kind !== 'registered') throw new Error(`A registration failed: ${JSON.stringify(result)}`);
}

/** A compaction of nothing, which waits for a checkpoint first. */
export async function checkpoint(subject: Subject): Promise<void> {
  const request = {
    firstDirtyOffset: 0,
    endOffset: 0,
    nowMs: 0,
    deleteRetentionMs: 0,
    aborted: [],
    lastOfProducers: new Map(),
    isStateNew: true,
    segmentSizeBytesMax: 1,
    limits: cleanerSettingsOf(subject.broker.services.config).limits,
  };
  const error = await subject.until(
    new Promise((done) => subject.replica(LONG_TOPIC).log.compact(request, done)),
  );
  if (error !== null) throw error;
}

export async function createFixedState(subject: Subject): Promise<void> {
  const retention = { 'retention.ms': String(2 ** 50) };
  await createTopics(subject, [AGED_TOPIC], { ...retention, 'segment.ms': String(SEGMENT_MS) });
  await createTopics(subject, [LONG_TOPIC, 't0'], retention);
  await createTopics(subject, [COMPACTED_TOPIC], { 'cleanup.policy': 'compact' });
  await subject.succeed('OffsetCommit', 8, [commit(AGED_TOPIC, AGED_TOPIC)]);
  await subject.succeed('InitProducerId', 4, [initProducer(AGED_TOPIC)]);
}

/** Adds the items [from, to) of each kind. */
export async function addLiveState(subject: Subject, from: number, to: number): Promise<void> {
  const each = <T>(make: (number: number) => T): T[] => times(to - from, (at) => make(from + at));
  const aged = subject.replica(AGED_TOPIC);
  aged.log.roll();
  await subject.succeed(
    'Produce',
    11,
    each((number) => produce(AGED_TOPIC, batchAt(2 * SEGMENT_MS * (number + 1)))),
  );
  for (let number = from; number < to; number++) {
    const epoch = aged.leaderEpoch + 1;
    aged.meetTerm(epoch);
    await elapseUntil(subject.world, () => aged.isReady && aged.leaderEpoch > epoch);
    await registerSchema(subject, `subject-${number}`);
  }
  const nowMs = subject.machine.brokerTime.nowMs();
  // Transactions overlap only with their neighbours.
  for (let first = from; first < to; first += 10) {
    const producers = times(10, (at) => ({ producerId: FIRST_PRODUCER_ID + first + at, producerEpoch: 0 }));
    const batches = producers.map((producer) =>
      batchAt(nowMs, { ...producer, baseSequence: 0, isTransactional: true }),
    );
    await subject.succeed(
      'Produce',
      11,
      batches.map((batch) => produce(AGED_TOPIC, batch, 'aborted')),
    );
    const topics = [{ name: AGED_TOPIC, partitionIndexes: [0] }];
    const markers = producers.map((producer) => ({
      ...producer,
      transactionResult: false,
      coordinatorEpoch: 0,
      topics,
    }));
    await subject.succeed('WriteTxnMarkers', 1, [{ markers }]);
  }
  await subject.succeed(
    'InitProducerId',
    4,
    each((number) => initProducer(`id-${number}`)),
  );
  await subject.succeed(
    'OffsetCommit',
    8,
    each((number) => commit(`group-${number}`, LONG_TOPIC)),
  );
  await subject.succeed(
    'AlterShareGroupOffsets',
    0,
    each((number) => shareOffsets(`share-${number}`, LONG_TOPIC)),
  );
  const counts = [
    aged.log.segments.length,
    aged.log.epochs.length,
    aged.producers.abortedBetween(0, aged.endOffset).length,
  ];
  if (counts.some((count) => count < to)) throw new Error(`Too few segments, epochs or aborts: ${counts}`);
}

/** Adds the items [from, to) of each kind. Batches count as history, because a start need not read them. */
export async function addHistory(subject: Subject, from: number, to: number): Promise<void> {
  const count = to - from;
  const youngCount = from === 0 ? to : from;
  const longId = 'x'.repeat(HISTORY_BYTES_MIN / youngCount);
  const batchesPerItem = Math.max(5, Math.ceil(BATCHES_MIN / youngCount));
  await subject.succeed(
    'Produce',
    11,
    times(batchesPerItem * count, (at) => produce(LONG_TOPIC, batchAt(batchesPerItem * from + at))),
  );
  await subject.succeed(
    'OffsetCommit',
    8,
    times(count, () => commit(longId, LONG_TOPIC)),
  );
  await subject.succeed(
    'InitProducerId',
    4,
    times(count, () => initProducer(longId)),
  );
  await subject.succeed(
    'AlterShareGroupOffsets',
    0,
    times(count, () => shareOffsets('shares', AGED_TOPIC)),
  );
  for (let first = from; first < to; first += 10) {
    const topicNames = times(10, (at) => `deleted-${first + at}`);
    await createTopics(subject, topicNames);
    await subject.succeed('DeleteTopics', 5, [{ topicNames, timeoutMs: 60_000 }]);
  }
}

/** Runs the tasks that remove history. */
export async function cleanUp(subject: Subject): Promise<void> {
  for (const task of ['compaction', 'compaction', 'compaction', 'share snapshots', 'share pruning'] as const)
    await subject.runTask(task);
  await checkpoint(subject);
}
