/** A partition's state for one producer, and the rules for that producer's next batch (KIP-98, KIP-890). */
import {
  AppendErrorCode,
  baseOffsetOf,
  baseSequenceOf,
  isControl,
  isTransactional,
  lastOffsetDeltaOf,
  lastSequenceOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  readEndMarker,
} from '../../../protocol/batch';

/** As in Kafka: an idempotent producer has at most five requests in flight. */
export const REMEMBERED_BATCHES_MAX = 5;
const SEQUENCE_MAX = 0x7fff_ffff;
const EPOCH_MAX = 0x7fff;

export interface MarkerInfo {
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
  /** 2 and above: the marker carries an epoch of its own (KIP-890). */
  readonly transactionVersion: number;
}

/** The producer-related fields of a batch. */
export interface BatchInfo {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** -1 in batches written by coordinators, which have no sequence to check. */
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly maxTimestamp: number;
  readonly isTransactional: boolean;
  readonly marker: MarkerInfo | null;
}

/** Null for a batch without a producer. Offsets are the ones assigned in the batch. */
export function infoOf(batch: Buffer, at: number, transactionVersion = 0): BatchInfo | null {
  const producerId = producerIdOf(batch, at);
  if (producerId < 0) return null;
  const firstOffset = baseOffsetOf(batch, at);
  const marker = readEndMarker(batch, at);
  // Compaction removed the marker's record: the whole transaction is gone from the log.
  if (marker === null && isControl(batch, at)) return null;
  return {
    producerId,
    producerEpoch: producerEpochOf(batch, at),
    baseSequence: baseSequenceOf(batch, at),
    lastSequence: lastSequenceOf(batch, at),
    firstOffset,
    lastOffset: firstOffset + lastOffsetDeltaOf(batch, at),
    maxTimestamp: maxTimestampOf(batch, at),
    isTransactional: isTransactional(batch, at),
    marker: marker === null ? null : { transactionVersion, ...marker },
  };
}

export interface RememberedBatch {
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly timestamp: number;
}

export interface ProducerEntry {
  readonly producerId: number;
  /** -1 for an unknown producer. */
  producerEpoch: number;
  /** Epoch of the coordinator that wrote the last marker; -1 for none. */
  coordinatorEpoch: number;
  lastTimestamp: number;
  /** First offset of the open transaction; -1 for none. */
  transactionFirstOffset: number;
  /** The last batches of the current epoch, oldest first, at most five. */
  batches: RememberedBatch[];
}

export function newEntry(producerId: number): ProducerEntry {
  return {
    producerId,
    producerEpoch: -1,
    coordinatorEpoch: -1,
    lastTimestamp: -1,
    transactionFirstOffset: -1,
    batches: [],
  };
}

export const copyEntry = (entry: ProducerEntry): ProducerEntry => ({
  ...entry,
  batches: entry.batches.slice(),
});

export type ProducerResult =
  | { readonly kind: 'append' }
  /** The batch is already in the log: succeed with these offsets. `timestamp` is that batch's largest. */
  | {
      readonly kind: 'duplicate';
      readonly firstOffset: number;
      readonly lastOffset: number;
      readonly timestamp: number;
    }
  | { readonly kind: 'refused'; readonly errorCode: AppendErrorCode; readonly errorMessage: string };

const APPEND: ProducerResult = { kind: 'append' };

function refused(errorCode: AppendErrorCode, errorMessage: string): ProducerResult {
  return { kind: 'refused', errorCode, errorMessage };
}

/**
 * A marker with its own epoch follows all batches of its transaction. It may arrive twice, because a
 * coordinator that got no response retries; the duplicate ends nothing.
 */
function isOldMarker(entry: ProducerEntry, { producerEpoch }: BatchInfo, marker: MarkerInfo): boolean {
  if (marker.transactionVersion < 2 || producerEpoch !== entry.producerEpoch) {
    return producerEpoch < entry.producerEpoch;
  }
  return entry.transactionFirstOffset >= 0 && producerEpoch !== EPOCH_MAX;
}

function checkMarker(entry: ProducerEntry, info: BatchInfo, marker: MarkerInfo): ProducerResult {
  const { producerId, producerEpoch } = info;
  if (isOldMarker(entry, info, marker)) {
    return refused(
      AppendErrorCode.INVALID_PRODUCER_EPOCH,
      `the marker of producer ${producerId} has epoch ${producerEpoch}, but the log has epoch ${entry.producerEpoch}`,
    );
  }
  if (marker.coordinatorEpoch < entry.coordinatorEpoch) {
    return refused(
      AppendErrorCode.TRANSACTION_COORDINATOR_FENCED,
      `the marker of producer ${producerId} comes from coordinator epoch ${marker.coordinatorEpoch}, ` +
        `but the log has epoch ${entry.coordinatorEpoch}`,
    );
  }
  return APPEND;
}

function outOfOrder(info: BatchInfo, reason: string): ProducerResult {
  return refused(
    AppendErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
    `producer ${info.producerId}, sequence ${info.baseSequence}: ${reason}`,
  );
}

function checkSequence(entry: ProducerEntry, info: BatchInfo): ProducerResult {
  const { baseSequence } = info;
  // The producer is unknown, perhaps because retention removed its records: any sequence is accepted.
  if (entry.producerEpoch < 0) return APPEND;
  if (info.producerEpoch !== entry.producerEpoch) {
    return baseSequence === 0 ? APPEND : outOfOrder(info, 'a new epoch begins with 0');
  }
  const last = entry.batches.at(-1)?.lastSequence ?? -1;
  const isNext = baseSequence === last + 1 || (baseSequence === 0 && last === SEQUENCE_MAX);
  return isNext ? APPEND : outOfOrder(info, `the last one was ${last}`);
}

/** Whether the producer may have written batches between its last one here and this one, which a restore removed. */
function followsRestore(entry: ProducerEntry, info: BatchInfo, restoredEndOffset: number): boolean {
  const last = entry.batches.at(-1);
  if (restoredEndOffset < 0 || (last !== undefined && last.lastOffset >= restoredEndOffset)) return false;
  return (
    info.producerEpoch > entry.producerEpoch || (last !== undefined && info.baseSequence > last.lastSequence)
  );
}

/**
 * Checks whether this batch may follow the state in `entry`.
 *
 * @param restoredEndOffset  Where the log ended when a test restored it; -1 if it was not restored.
 */
export function checkInfo(entry: ProducerEntry, info: BatchInfo, restoredEndOffset = -1): ProducerResult {
  if (info.marker !== null) return checkMarker(entry, info, info.marker);
  if (info.producerEpoch === entry.producerEpoch && info.baseSequence >= 0) {
    for (const { baseSequence, lastSequence, firstOffset, lastOffset, timestamp } of entry.batches) {
      if (baseSequence === info.baseSequence && lastSequence === info.lastSequence) {
        return { kind: 'duplicate', firstOffset, lastOffset, timestamp };
      }
    }
  }
  if (info.producerEpoch < entry.producerEpoch) {
    return refused(
      AppendErrorCode.INVALID_PRODUCER_EPOCH,
      `producer ${info.producerId} has epoch ${info.producerEpoch}, but the log has epoch ${entry.producerEpoch}`,
    );
  }
  if (info.baseSequence >= 0) {
    const result = checkSequence(entry, info);
    if (result !== APPEND && !followsRestore(entry, info, restoredEndOffset)) return result;
  }
  if (entry.transactionFirstOffset >= 0 && !info.isTransactional) {
    return refused(
      AppendErrorCode.INVALID_TXN_STATE,
      `producer ${info.producerId} has an open transaction and wrote outside of it`,
    );
  }
  return APPEND;
}

/** Updates `entry` with this batch. Batches in the log are not validated again. */
export function noteInfo(entry: ProducerEntry, info: BatchInfo): void {
  if (info.producerEpoch !== entry.producerEpoch) {
    entry.producerEpoch = info.producerEpoch;
    entry.batches = [];
  }
  entry.lastTimestamp = info.maxTimestamp;
  if (info.marker !== null) {
    entry.coordinatorEpoch = info.marker.coordinatorEpoch;
    entry.transactionFirstOffset = -1;
    return;
  }
  if (info.isTransactional && entry.transactionFirstOffset < 0) {
    entry.transactionFirstOffset = info.firstOffset;
  }
  if (info.baseSequence < 0) return;
  if (entry.batches.length === REMEMBERED_BATCHES_MAX) entry.batches.shift();
  entry.batches.push({
    baseSequence: info.baseSequence,
    lastSequence: info.lastSequence,
    firstOffset: info.firstOffset,
    lastOffset: info.lastOffset,
    timestamp: info.maxTimestamp,
  });
}
