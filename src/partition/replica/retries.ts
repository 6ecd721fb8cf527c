/**
 * Decides whether a batch is a retry of a stored batch that begins with the same sequence. Kafka assumes so, but KafkaJS
 * takes its sequence back after any error and gives it to whichever records it sends next. Nothing is remembered for this
 * purpose: the stored batch is read again, so only a batch with a used sequence pays.
 */
import {
  baseOffsetOf,
  compareRecords,
  haveSameRecordBytes,
  isLogAppendTime,
  type RecordComparison,
  type Step,
  sizeBytesOf,
} from '../../../protocol/batch';
import { OffsetOutOfRangeError, type ReadResult } from '../../../storage';
import type { Host } from '../../host/host';
import type { PartitionLog } from '../log/partition-log';
import type { BatchInfo, RememberedBatch } from '../producers/producer-entry';
import { resultOf, runSteps } from '../steps';

export interface PossibleRetry {
  readonly log: PartitionLog;
  /** Borrowed until the check is done. */
  readonly batch: Buffer;
  readonly info: BatchInfo;
  readonly original: RememberedBatch;
  /** Once this is false, the log may be truncated, so it must not be read. */
  readonly isStillLeader: () => boolean;
}

/** Whether a stored batch belongs to an aborted transaction. */
export function isAborted(log: PartitionLog, producerId: number, firstOffset: number): boolean {
  return log.producers
    .abortedBetween(firstOffset, firstOffset + 1)
    .some((one) => one.producerId === producerId);
}

/** A copy of the stored batch; null if it is gone, or larger than `sizeBytesMax`. @throws The errors of a read. */
function* storedBatch(retry: PossibleRetry, sizeBytesMax: number | null): Generator<Step, Buffer | null> {
  const { log, original } = retry;
  const { firstOffset, lastOffset } = original;
  if (!retry.isStillLeader() || lastOffset < log.startOffset) return null;
  if (firstOffset >= log.stored.endOffset) {
    const { bytes } = log.acks.byOffset(firstOffset)!;
    return bytes.length > (sizeBytesMax ?? bytes.length) ? null : Buffer.from(bytes);
  }
  const request = {
    offset: lastOffset,
    endOffset: lastOffset + 1,
    sizeBytesMax: sizeBytesMax ?? 0,
    atLeastOne: sizeBytesMax === null,
  };
  let result: ReadResult;
  try {
    result = yield* resultOf<ReadResult>((done) => log.stored.read(request, done));
  } catch (error) {
    if (error instanceof OffsetOutOfRangeError) return null;
    throw error;
  }
  const [bytes] = result.buffers;
  const isFound = bytes !== undefined && baseOffsetOf(bytes, 0) === firstOffset;
  const copy = isFound ? Buffer.from(bytes.subarray(0, sizeBytesOf(bytes, 0))) : null;
  result.release();
  return copy;
}

function isRetry({ batch, info, log, original }: PossibleRetry, comparison: RecordComparison): boolean {
  if (comparison === 'different') return false;
  // A time that the broker has set says nothing about the client. Neither do the times of batches that are cut differently.
  if (isLogAppendTime(batch, 0) || info.lastSequence !== original.lastSequence) return true;
  // Records have left the log. Clients that never reuse a sequence keep their timestamps in a retry.
  if (comparison === 'undecided') return info.maxTimestamp === original.timestamp;
  // After an abort, an application sends the same records again. A delayed request must not revive them, though.
  return info.maxTimestamp <= original.timestamp || !isAborted(log, info.producerId, original.firstOffset);
}

/** The checks of all partitions of a broker. */
export class RetryChecks {
  readonly #host: Pick<Host, 'codecs' | 'endOfTurn'>;
  /**
   * A full comparison can take far more memory than its request, so only one runs at a time. These wait for it; null
   * while none runs.
   */
  #waiting: (() => void)[] | null = null;

  constructor(host: Pick<Host, 'codecs' | 'endOfTurn'>) {
    this.#host = host;
  }

  /** `done` gets whether the batch is a retry, or why the records could not be read. It may be called synchronously. */
  check(retry: PossibleRetry, done: (result: boolean | Error) => void): void {
    runSteps(this.#host, this.#check(retry), done);
  }

  *#check(retry: PossibleRetry): Generator<Step, boolean | Error> {
    try {
      const stored = yield* storedBatch(retry, retry.batch.length);
      const isIdentical = stored !== null && haveSameRecordBytes(retry.batch, stored);
      return isRetry(retry, isIdentical ? 'same' : yield* this.#compareFully(retry));
    } catch (error) {
      return error as Error;
    }
  }

  *#compareFully(retry: PossibleRetry): Generator<Step, RecordComparison> {
    if (this.#waiting === null) this.#waiting = [];
    else yield (resume) => void this.#waiting!.push(resume);
    try {
      const stored = yield* storedBatch(retry, null);
      return stored === null ? 'undecided' : yield* compareRecords(retry.batch, stored, this.#host.codecs);
    } finally {
      const next = this.#waiting!.shift();
      if (next === undefined) this.#waiting = null;
      else next();
    }
  }
}
