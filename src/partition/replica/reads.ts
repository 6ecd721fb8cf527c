/** Reads of one partition: fetches, offsets by time, ends of epochs. They change nothing. */
import { ErrorCode } from '../../../protocol';
import {
  batchEnd,
  buildBatch,
  firstRecordAtOrAfter,
  leaderEpochOf,
  nextOffsetOf,
  recordOfMaxTimestamp,
  setLeaderEpoch,
} from '../../../protocol/batch';
import { epochAfter, epochAtOffset, type StoredLog } from '../../../storage';
import type { TopicConfig } from '../../config/topic-config';
import { storageErrorCode } from '../errors';
import type { ProducerState } from '../producers/producer-state';
import type { RaftMembership } from '../raft/membership';
import type {
  AbortedTransaction,
  FetchOutcome,
  FetchRequest,
  Isolation,
  OffsetOutcome,
  Partition,
} from '../types';
import { inOrderOfAppearance } from './aborted-order';
import { lastFiller, withoutFillers } from './fillers';

/** The part of the partition that reads use. */
export interface ReadSide extends Partition {
  readonly log: StoredLog;
  readonly producers: ProducerState;
  readonly config: TopicConfig;
  /** The log is corrupt: only the data before the corruption can be read. */
  readonly isQuarantined: boolean;
  readonly membership: Pick<RaftMembership, 'confirmLeadership' | 'mayBeDeposed'>;
}

export const Timestamp = {
  latest: -1,
  earliest: -2,
  max: -3,
  earliestLocal: -4,
  latestTiered: -5,
  earliestPendingUpload: -6,
} as const;

const NO_BUFFERS: readonly Buffer[] = [];
const NO_ABORTED: readonly AbortedTransaction[] = [];
const keep = () => {};
/** How often one fetch reads on after it has found only fillers. Reads from memory recurse. */
const SKIPS_MAX = 16;

/** Exclusive end of what a reader with `isolation` may see. */
export function readableEnd(side: ReadSide, isolation: Isolation): number {
  return isolation === 'read_committed' ? side.lastStableOffset : side.highWatermark;
}

function refusedFetch(side: ReadSide, errorCode: ErrorCode): FetchOutcome {
  side.traffic.failedFetchRequests++;
  return {
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    abortedTransactions: null,
    divergingEpoch: null,
    buffers: NO_BUFFERS,
    sizeBytes: 0,
    release: keep,
  };
}

function emptyFetch(
  side: ReadSide,
  isolation: Isolation,
  diverging: FetchOutcome['divergingEpoch'],
): FetchOutcome {
  return {
    errorCode: ErrorCode.NONE,
    highWatermark: side.highWatermark,
    lastStableOffset: side.lastStableOffset,
    logStartOffset: side.startOffset,
    abortedTransactions: isolation === 'read_committed' ? NO_ABORTED : null,
    divergingEpoch: diverging,
    buffers: NO_BUFFERS,
    sizeBytes: 0,
    release: keep,
  };
}

/** See `Partition.fetch`. */
export function fetchBatches(
  side: ReadSide,
  request: FetchRequest,
  done: (outcome: FetchOutcome) => void,
): void {
  const { membership } = side;
  if (request.offset <= side.endOffset || !membership.mayBeDeposed) return readBatches(side, request, done);
  // The consumer may have this position from a successor, and would give it up on OFFSET_OUT_OF_RANGE.
  membership.confirmLeadership((isConfirmed) =>
    isConfirmed
      ? readBatches(side, request, done)
      : done(refusedFetch(side, ErrorCode.NOT_LEADER_OR_FOLLOWER)),
  );
}

function readBatches(
  side: ReadSide,
  request: FetchRequest,
  done: (outcome: FetchOutcome) => void,
  skipCount = 0,
): void {
  const { offset, isolation } = request;
  const { currentLeaderEpoch, readsFollowers } = request;
  const fenced =
    readsFollowers === true ? side.checkReplica(currentLeaderEpoch) : side.checkLeader(currentLeaderEpoch);
  if (fenced !== ErrorCode.NONE) {
    done(refusedFetch(side, fenced));
    return;
  }
  if (offset < side.startOffset) {
    done(refusedFetch(side, ErrorCode.OFFSET_OUT_OF_RANGE));
    return;
  }
  if (request.lastFetchedEpoch >= 0) {
    const known = side.endOffsetForEpoch(request.lastFetchedEpoch);
    if (known.epoch < 0) {
      done(refusedFetch(side, ErrorCode.OFFSET_OUT_OF_RANGE));
      return;
    }
    if (known.epoch < request.lastFetchedEpoch || known.endOffset < offset) {
      done(emptyFetch(side, isolation, known));
      return;
    }
  }
  const damageOffset = side.log.quarantine?.offset ?? Number.POSITIVE_INFINITY;
  if (offset >= damageOffset) {
    done(refusedFetch(side, ErrorCode.KAFKA_STORAGE_ERROR));
    return;
  }
  if (offset > side.endOffset) {
    done(refusedFetch(side, ErrorCode.OFFSET_OUT_OF_RANGE));
    return;
  }
  const endOffset = Math.min(readableEnd(side, isolation), damageOffset);
  if (offset >= endOffset || (request.sizeBytesMax <= 0 && !request.atLeastOne)) {
    done(emptyFetch(side, isolation, null));
    return;
  }

  const { sizeBytesMax, atLeastOne, admitsBatch } = request;
  // The bounds must not be newer than the bytes, so they are taken before the read.
  const { highWatermark, lastStableOffset, startOffset } = side;
  const { rewriteCount } = side.log;
  side.log.read({ offset, endOffset, sizeBytesMax, atLeastOne, admitsBatch }, (error, result) => {
    if (error !== null) return done(refusedFetch(side, storageErrorCode(error)));
    // The partition forgets an aborted transaction when its records leave the log, but this read may still have them.
    const isOutdated = offset < side.startOffset || side.log.rewriteCount !== rewriteCount;
    if (isOutdated && isolation === 'read_committed') {
      result.release();
      return readBatches(side, request, done, skipCount);
    }
    let buffers = withoutFillers(result.buffers);
    if (buffers.length === 0 && result.sizeBytes > 0) {
      const { batch, nextOffset } = lastFiller(result.buffers);
      if (nextOffset < endOffset && skipCount < SKIPS_MAX) {
        result.release();
        return readBatches(
          side,
          { ...request, offset: nextOffset, lastFetchedEpoch: -1 },
          done,
          skipCount + 1,
        );
      }
      // Without it, a consumer would not advance.
      buffers = [batch];
    }
    done({
      errorCode: ErrorCode.NONE,
      highWatermark,
      lastStableOffset,
      logStartOffset: startOffset,
      abortedTransactions: isolation === 'read_committed' ? abortedIn(side, offset, buffers) : null,
      divergingEpoch: null,
      buffers,
      sizeBytes:
        buffers === result.buffers ? result.sizeBytes : buffers.reduce((sum, { length }) => sum + length, 0),
      release: () => result.release(),
    });
  });
}

/** Reads from `offset` instead, as if compaction had removed the records before it. */
export function fetchAfterGap(
  side: ReadSide,
  request: FetchRequest,
  offset: number,
  done: (outcome: FetchOutcome) => void,
): void {
  readBatches(side, { ...request, offset, lastFetchedEpoch: -1 }, (outcome) => {
    if (outcome.errorCode !== ErrorCode.NONE || outcome.sizeBytes > 0) return done(outcome);
    // Without a filler, the consumer would keep its position and its lag.
    const filler = buildBatch({ baseOffset: offset - 1, lastOffsetDelta: 0, records: [] });
    setLeaderEpoch(filler, 0, side.leaderEpoch);
    done({ ...outcome, buffers: [filler], sizeBytes: filler.length });
  });
}

/** Aborted transactions that overlap the batches that were read. */
function abortedIn(
  side: ReadSide,
  offset: number,
  buffers: readonly Buffer[],
): readonly AbortedTransaction[] {
  const last = buffers[buffers.length - 1];
  if (last === undefined || !side.producers.hasAbortedFrom(offset)) return NO_ABORTED;
  let endOffset = offset;
  for (let at = 0, next = batchEnd(last, 0); next > 0; at = next, next = batchEnd(last, at)) {
    endOffset = nextOffsetOf(last, at);
  }
  return inOrderOfAppearance(side.producers.abortedBetween(offset, endOffset), buffers);
}

/**
 * See `Partition.endOffsetForEpoch`. An epoch without records is skipped, as in Kafka: no client can have a
 * record of it. Epochs begin at 1, so 0 comes from clients that do not know the epoch of their position.
 * Nothing that they have read was lost, and the response makes none of them rewind.
 */
export function endOffsetForEpoch(
  side: Pick<ReadSide, 'endOffset' | 'leaderEpoch' | 'startOffset'> & {
    readonly log: Pick<StoredLog, 'epochs'>;
  },
  epoch: number,
): { epoch: number; endOffset: number } {
  const undefinedEnd = { epoch: -1, endOffset: -1 };
  if (epoch < 0) return undefinedEnd;
  if (epoch === 0 || epoch === side.leaderEpoch) return { epoch, endOffset: side.endOffset };
  if (epoch > side.leaderEpoch) return undefinedEnd;
  const { epochs } = side.log;
  const nextStart = epochAfter(epochs, epoch)?.startOffset ?? side.endOffset;
  const endOffset = Math.min(Math.max(nextStart, side.startOffset), side.endOffset);
  const lastWithRecords = endOffset > side.startOffset ? epochAtOffset(epochs, endOffset - 1) : undefined;
  // For an epoch older than the whole log, Kafka returns the requested epoch and the start of the log.
  return { epoch: lastWithRecords ?? epoch, endOffset };
}

function offsetOutcome(errorCode: ErrorCode, offset = -1, timestamp = -1, leaderEpoch = -1): OffsetOutcome {
  return { errorCode, offset, timestamp, leaderEpoch };
}

/** See `Partition.listOffset`. The handler checks which special timestamps the request version supports. */
export function listOffset(
  side: ReadSide,
  request: Parameters<Partition['listOffset']>[0],
  done: (outcome: OffsetOutcome) => void,
): void {
  const { currentLeaderEpoch, readsFollowers } = request;
  const fenced = readsFollowers
    ? side.checkReplica(currentLeaderEpoch)
    : side.checkLeader(currentLeaderEpoch);
  if (fenced !== ErrorCode.NONE) {
    done(offsetOutcome(fenced));
    return;
  }
  switch (request.timestamp) {
    case Timestamp.earliest:
    case Timestamp.earliestLocal:
      done(offsetOutcome(ErrorCode.NONE, side.startOffset, -1, epochAtStart(side)));
      return;
    case Timestamp.latestTiered:
    case Timestamp.earliestPendingUpload:
      done(offsetOutcome(ErrorCode.NONE));
      return;
    default:
  }
  if (!side.isReady && !readsFollowers) {
    done(offsetOutcome(ErrorCode.OFFSET_NOT_AVAILABLE));
    return;
  }
  const endOffset = readableEnd(side, request.isolation);
  if (request.timestamp === Timestamp.latest) {
    if (readsFollowers) done(offsetOutcome(ErrorCode.NONE, endOffset, -1, side.leaderEpoch));
    else latestOffset(side, request.isolation, done);
    return;
  }

  const isMax = request.timestamp === Timestamp.max;
  const { startOffset } = side;
  const { rewriteCount } = side.log;
  const found = (error: Error | null, batch: Buffer | null): void => {
    // The record that the search has found may be gone, and a later one may match.
    if (side.startOffset !== startOffset || side.log.rewriteCount !== rewriteCount)
      return listOffset(side, request, done);
    if (error !== null) return done(offsetOutcome(storageErrorCode(error)));
    if (batch === null) {
      return done(offsetOutcome(side.isQuarantined ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE));
    }
    const outcome = recordIn(side, batch, isMax ? null : request.timestamp, startOffset);
    // The records that match may be below the start of the log, or compaction may have removed them before a restore.
    if (!isMax && isNone(outcome)) {
      return side.log.batchByTimestamp(request.timestamp, nextOffsetOf(batch, 0), endOffset, found);
    }
    done(outcome);
  };
  if (isMax) side.log.batchOfMaxTimestamp(endOffset, found);
  else side.log.batchByTimestamp(request.timestamp, startOffset, endOffset, found);
}

function isNone({ errorCode, offset }: OffsetOutcome): boolean {
  return errorCode === ErrorCode.NONE && offset < 0;
}

function latestOffset(side: ReadSide, isolation: Isolation, done: (outcome: OffsetOutcome) => void): void {
  if (side.isQuarantined) {
    done(offsetOutcome(ErrorCode.KAFKA_STORAGE_ERROR));
    return;
  }
  side.membership.confirmLeadership((isConfirmed) => {
    if (!isConfirmed) return done(offsetOutcome(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    done(offsetOutcome(ErrorCode.NONE, readableEnd(side, isolation), -1, side.leaderEpoch));
  });
}

/**
 * The first record of a batch at or after `timestamp` and `startOffset`; null for `timestamp`: the first
 * record with the largest timestamp. An offset of -1 if there is none.
 */
function recordIn(
  side: ReadSide,
  batch: Buffer,
  timestamp: number | null,
  startOffset: number,
): OffsetOutcome {
  const limit = side.config.maxDecompressedSizeBytes;
  try {
    const record =
      timestamp === null
        ? recordOfMaxTimestamp(batch, 0, limit)
        : firstRecordAtOrAfter(batch, 0, timestamp, startOffset, limit);
    if (record === null) return offsetOutcome(ErrorCode.NONE);
    return offsetOutcome(ErrorCode.NONE, record.offset, record.timestamp, leaderEpochOf(batch, 0));
  } catch (error) {
    return offsetOutcome(storageErrorCode(error as Error));
  }
}

function epochAtStart(side: ReadSide): number {
  const { epochs } = side.log;
  return epochAtOffset(epochs, side.startOffset) ?? epochs[0]?.epoch ?? -1;
}
