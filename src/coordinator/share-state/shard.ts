/** The states of one partition of `__share_group_state`. */
import type { ShareStateRecord } from '../../../protocol';
import { decodeShareStateRecord, encodeShareStateRecord } from '../../../protocol';
import type { Machine, MachineRecord } from '../../replicated/machine';
import { Multimap } from '../multimap';
import { addBatch, combined, cutBefore } from './batches';
import { checkEpochs } from './transitions';
import { DeliveryState, NO_START, type SharePartitionId, type StateBatch, type StateCalls } from './types';

export interface KeptState {
  readonly place: SharePartitionId;
  readonly snapshotEpoch: number;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  /** Highest epoch of a leader that has read or changed the state. Earlier leaders are fenced. */
  readonly newestLeaderEpoch: number;
  readonly startOffset: number;
  /** -1: unknown, because there is no start offset yet. */
  readonly deliveryCompleteCount: number;
  readonly batches: readonly StateBatch[];
  readonly createdMs: number;
  /** When the last snapshot was written. */
  readonly writtenMs: number;
  /** Offset of the latest snapshot. Earlier records of this state are obsolete. */
  readonly snapshotOffset: number;
  /** Number of updates since the latest snapshot. */
  readonly updateCount: number;
}

type Mutable<State> = { -readonly [Key in keyof State]: State[Key] };
type OwnState = Omit<Mutable<KeptState>, 'batches'> & { readonly batches: StateBatch[] };

export const keyOf = ({ groupId, partition, topicId }: SharePartitionId): string =>
  `${topicId}/${partition}/${groupId}`;

export const BATCH_BYTES = 80;

/** An estimate of the memory of a state without its batches. The group id is in the state and in its key. */
export const stateBytes = ({ groupId }: SharePartitionId): number => 800 + 4 * groupId.length;

const bytesOf = (state: KeptState | undefined): number =>
  state === undefined ? 0 : stateBytes(state.place) + BATCH_BYTES * state.batches.length;

/** A snapshot that only repeats an idle state keeps the time of creation. */
const isChanged = (state: KeptState | undefined): boolean =>
  state !== undefined && state.createdMs === state.writtenMs;

export class ShareStateShard implements Machine {
  readonly prunesItsLog = true;
  readonly #states = new Map<string, OwnState>();
  readonly #keysByTopicId = new Multimap();
  #changedCount = 0;
  #sizeBytes = 0;

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get(sharePartition: SharePartitionId): KeptState | undefined {
    return this.#states.get(keyOf(sharePartition));
  }

  /** Whether the latest snapshot of every state only repeats an earlier one. */
  get isResting(): boolean {
    return this.#changedCount === 0;
  }

  *ofTopics(topicIds: Iterable<string>): Generator<KeptState> {
    for (const topicId of topicIds)
      for (const key of this.#keysByTopicId.get(topicId)) yield this.#states.get(key)!;
  }

  /** In the order of their latest snapshots. */
  all(): Iterable<KeptState> {
    return this.#states.values();
  }

  reset(): void {
    this.#states.clear();
    this.#keysByTopicId.clear();
    this.#changedCount = 0;
    this.#sizeBytes = 0;
  }

  /** An operation has at most one record for each share partition. */
  check(records: readonly MachineRecord[]): string | null {
    for (const { key, value } of records) {
      const record = decodeShareStateRecord(key!, value)!;
      const broken = checkEpochs(this.get(record.key), record);
      if (broken !== null) return `for share partition ${JSON.stringify(keyOf(record.key))}, ${broken}`;
    }
    return null;
  }

  replay({ key, value }: MachineRecord, offset: number): void {
    const record = key === null ? null : decodeShareStateRecord(key, value);
    if (record === null) return;
    const before = this.get(record.key);
    this.#sizeBytes -= bytesOf(before);
    this.#apply(record, offset);
    const after = this.get(record.key);
    this.#sizeBytes += bytesOf(after);
    this.#changedCount += Number(isChanged(after)) - Number(isChanged(before));
  }

  #remove(key: string, topicId: string): void {
    this.#states.delete(key);
    this.#keysByTopicId.delete(topicId, key);
  }

  /** As in Kafka, an update without a preceding snapshot is treated as a snapshot. */
  #apply(record: ShareStateRecord, offset: number): void {
    const place: SharePartitionId = record.key;
    const key = keyOf(place);
    const known = this.#states.get(key);
    if (record.value === null) {
      if (record.name === 'ShareSnapshot') this.#remove(key, place.topicId);
      return;
    }
    if (record.name === 'ShareUpdate' && known !== undefined) {
      const { deliveryCompleteCount, leaderEpoch, startOffset, stateBatches } = record.value;
      known.leaderEpoch = leaderEpoch;
      known.newestLeaderEpoch = Math.max(known.newestLeaderEpoch, leaderEpoch);
      if (startOffset !== NO_START) known.startOffset = Number(startOffset);
      known.deliveryCompleteCount = deliveryCompleteCount;
      known.updateCount++;
      for (const batch of stateBatches.map(batchOf)) addBatch(known.batches, batch);
      cutBefore(known.batches, known.startOffset);
      return;
    }
    const { leaderEpoch, snapshotEpoch } = record.value;
    const startOffset = Number(record.value.startOffset);
    const isSnapshot = record.name === 'ShareSnapshot';
    this.#remove(key, place.topicId);
    this.#keysByTopicId.add(place.topicId, key);
    this.#states.set(key, {
      place,
      snapshotEpoch,
      stateEpoch: isSnapshot ? record.value.stateEpoch : 0,
      leaderEpoch,
      newestLeaderEpoch: Math.max(leaderEpoch, known?.newestLeaderEpoch ?? leaderEpoch),
      startOffset,
      deliveryCompleteCount: record.value.deliveryCompleteCount,
      batches: combined(record.value.stateBatches.map(batchOf), startOffset),
      createdMs: isSnapshot ? Number(record.value.createTimestamp) : 0,
      writtenMs: isSnapshot ? Number(record.value.writeTimestamp) : 0,
      snapshotOffset: offset,
      updateCount: 0,
    });
  }
}

interface WrittenBatch {
  readonly firstOffset: number | bigint;
  readonly lastOffset: number | bigint;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

const batchOf = ({ deliveryCount, deliveryState, firstOffset, lastOffset }: WrittenBatch): StateBatch => ({
  firstOffset: Number(firstOffset),
  lastOffset: Number(lastOffset),
  deliveryState,
  deliveryCount,
});

type Snapshot = Omit<KeptState, 'newestLeaderEpoch' | 'snapshotOffset' | 'updateCount'>;

export function snapshotRecord(state: Snapshot): MachineRecord {
  return encodeShareStateRecord('ShareSnapshot', state.place, {
    snapshotEpoch: state.snapshotEpoch,
    stateEpoch: state.stateEpoch,
    leaderEpoch: state.leaderEpoch,
    startOffset: state.startOffset,
    deliveryCompleteCount: state.deliveryCompleteCount,
    createTimestamp: state.createdMs,
    writeTimestamp: state.writtenMs,
    stateBatches: [...state.batches],
  });
}

export const tombstone = (sharePartition: SharePartitionId): MachineRecord =>
  encodeShareStateRecord('ShareSnapshot', sharePartition, null);

/** The state without anything about the offsets from `endOffset` on. */
export function truncated(state: KeptState, endOffset: number): KeptState {
  if (state.startOffset === NO_START) return state;
  const batches = state.batches
    .filter(({ firstOffset }) => firstOffset < endOffset)
    .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) }));
  const deliveryCompleteCount = batches
    .filter(
      ({ deliveryState }) =>
        deliveryState === DeliveryState.acknowledged || deliveryState === DeliveryState.archived,
    )
    .reduce((count, { firstOffset, lastOffset }) => count + lastOffset - firstOffset + 1, 0);
  return { ...state, startOffset: Math.min(state.startOffset, endOffset), batches, deliveryCompleteCount };
}

/** The record for a state change: an update, or a snapshot after enough updates since the last one. */
export function changeRecord(
  state: KeptState,
  change: Omit<StateCalls['write']['asked'], 'stateEpoch'>,
  updatesMax: number,
  nowMs: number,
): MachineRecord {
  const { leaderEpoch } = change;
  const startOffset = Math.max(change.startOffset, state.startOffset);
  const deliveryCompleteCount = completeCount(state, change);
  if (state.updateCount < updatesMax) {
    return encodeShareStateRecord('ShareUpdate', state.place, {
      snapshotEpoch: state.snapshotEpoch,
      leaderEpoch,
      startOffset,
      deliveryCompleteCount,
      stateBatches: combined(change.batches, startOffset),
    });
  }
  return snapshotRecord({
    ...state,
    snapshotEpoch: state.snapshotEpoch + 1,
    leaderEpoch,
    startOffset,
    deliveryCompleteCount,
    batches: combined([...state.batches, ...change.batches], startOffset),
    createdMs: nowMs,
    writtenMs: nowMs,
  });
}

/** A leader's writes may be reordered. The start offset never decreases, and the count must correspond to it. */
function completeCount(
  state: KeptState,
  { deliveryCompleteCount, startOffset }: Omit<StateCalls['write']['asked'], 'stateEpoch'>,
): number {
  if (startOffset > state.startOffset) return deliveryCompleteCount;
  if (startOffset < state.startOffset) return state.deliveryCompleteCount;
  return Math.max(deliveryCompleteCount, state.deliveryCompleteCount);
}
