/** Reduces a partition of `__consumer_offsets` to its current records, with its transactions resolved. */
import { decodeGroupRecord, zeroUuid } from '../../../protocol';
import {
  batchPositions,
  isControl,
  isTransactional,
  leaderEpochOf,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../../protocol/batch';
import type { CommittedOffset } from '../../coordinator/group/offset-records';
import { RECOVERY_TERM_GAP } from '../../partition/raft/recovered';
import { limitingEpoch } from '../../partition/raft/surviving-offsets';
import type { MachineRecord } from '../../replicated/machine';
import { KafkaDirectoryError } from './errors';
import type { BatchChunk } from './segments';

export interface GroupOffset {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly committed: Omit<CommittedOffset, 'recordOffset'>;
  /** The leader epoch of the batch in `__consumer_offsets`. */
  readonly batchEpoch: number;
  /** The leader epoch that the client has committed, which `committed` omits; -1 if none. */
  readonly consumedEpoch: number;
}

/**
 * The epoch of the batch for an offset, such that it is served as it was at the backup. The restore drops the epoch that
 * the client committed, and moves the coordinator above `highestEpoch`, so the batch alone must give the same limit.
 */
export function restoredEpochOf(
  { batchEpoch, committed, consumedEpoch }: GroupOffset,
  coordinatorEpoch: number,
  highestEpoch: number,
): number {
  const limit = limitingEpoch({ ...committed, leaderEpoch: consumedEpoch }, batchEpoch, coordinatorEpoch);
  // This is the inverse of `lastEpochBeforeJump`.
  return Math.max(batchEpoch, (limit === null ? highestEpoch : consumedEpoch) - RECOVERY_TERM_GAP / 2);
}

export interface GroupState {
  readonly offsets: readonly GroupOffset[];
  /** Groups, members and assignments, in the order of the log. */
  readonly others: readonly MachineRecord[];
  /** Records of types that this release does not know. */
  readonly unknownCount: number;
}

/** The newest record of a key; `state` is null for a tombstone. */
interface Latest<T> {
  readonly recordOffset: number;
  readonly state: T | null;
}

/** @param isCommitted  Decides the transactions that have no marker. */
export async function replayGroups(
  chunks: AsyncIterable<BatchChunk>,
  isCommitted: (producerId: number) => boolean,
): Promise<GroupState> {
  const offsets = new Map<string, Latest<GroupOffset>>();
  const others = new Map<string, MachineRecord>();
  const pending = new Map<number, Map<string, Latest<GroupOffset>>>();
  const unknown = new Set<string>();
  const end = (producerId: number, isCommit: boolean): void => {
    // The record that was written last wins, whatever the order in which transactions end.
    for (const [id, latest] of isCommit ? (pending.get(producerId) ?? []) : [])
      if (latest.recordOffset > (offsets.get(id)?.recordOffset ?? -1)) offsets.set(id, latest);
    pending.delete(producerId);
  };
  const replay = (batches: Buffer, at: number): void => {
    const producerId = producerIdOf(batches, at);
    if (isTransactional(batches, at) && !pending.has(producerId)) pending.set(producerId, new Map());
    const target = isTransactional(batches, at) ? pending.get(producerId)! : offsets;
    for (const { key, offset, value } of recordsOf(batches, at)) {
      if (key === null) continue;
      const record = decoded(key, value, offset);
      if (record?.name === 'OffsetCommit' || record?.name === 'LegacyOffsetCommit') {
        // Both types of key have the same body.
        target.set(key.toString('latin1', 2), {
          recordOffset: offset,
          state: offsetOf(record, leaderEpochOf(batches, at)),
        });
        continue;
      }
      const id = key.toString('latin1');
      others.delete(id);
      if (value === null) unknown.delete(id);
      else if (record === null) unknown.add(id);
      else others.set(id, { key: Buffer.from(key), value: Buffer.from(value) });
    }
  };
  for await (const { batches } of chunks) {
    for (const at of batchPositions(batches)) {
      const marker = readEndMarker(batches, at);
      if (marker !== null) end(producerIdOf(batches, at), marker.isCommit);
      else if (!isControl(batches, at)) replay(batches, at);
    }
  }
  for (const producerId of [...pending.keys()]) end(producerId, isCommitted(producerId));
  return {
    offsets: [...offsets.values()].flatMap(({ state }) => state ?? []),
    others: [...others.values()],
    unknownCount: unknown.size,
  };
}

type GroupRecord = NonNullable<ReturnType<typeof decodeGroupRecord>>;

function decoded(key: Buffer, value: Buffer | null, offset: number): GroupRecord | null {
  try {
    return decodeGroupRecord(key, value);
  } catch (error) {
    throw new KafkaDirectoryError(`the record at offset ${offset}: ${(error as Error).message}`);
  }
}

function offsetOf(
  record: Extract<GroupRecord, { name: `${string}OffsetCommit` }>,
  batchEpoch: number,
): GroupOffset | null {
  if (record.value === null) return null;
  const { commitTimestamp, metadata, offset } = record.value;
  const current = record.name === 'OffsetCommit' ? record.value : null;
  const committed = {
    offset,
    metadata,
    // A Java consumer stalls on an epoch that the partition has not reached.
    leaderEpoch: -1,
    commitTimestampMs: commitTimestamp,
    expireTimestampMs: current?.expireTimestamp ?? -1,
    topicId: current?.topicId ?? zeroUuid,
  };
  return { ...record.key, committed, batchEpoch, consumedEpoch: current?.leaderEpoch ?? -1 };
}
