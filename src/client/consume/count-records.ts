/** Counts the records that a consumer receives. Offsets also count markers, aborted records and those that compaction has removed. */
import { ErrorCode } from '../../../protocol';
import { type LogRange, partitionName } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { ResponseError } from '../errors';
import { Reader, type ReaderOptions, ReadLimitError } from './reader';

const LIMITS = { batchSizeBytesMax: 32 * 1024 * 1024, headersMax: 100_000, pollRecordsMax: 1_000 };
const WINDOW_OFFSETS_MAX = 100_000;

/**
 * Yields the offsets of the records in the range.
 *
 * @throws ResponseError, also if an open transaction or a missing leader hides the rest. BrokerConnectionError
 */
export async function* recordOffsets(
  cluster: Cluster,
  { startOffset, ...range }: LogRange,
  isolation: ReaderOptions['isolation'] = 'read_committed',
): AsyncGenerator<number> {
  const position = { ...range, offset: startOffset };
  const reader = new Reader(cluster, [position], { isolation, waitMs: 0, limits: LIMITS });
  const failure = (reason: string) =>
    new ResponseError(ErrorCode.INVALID_REQUEST, partitionName(range), `cannot count records: ${reason}`);
  // A poll without progress may only have used up the previous response.
  for (let idlePolls = 0; !reader.isAtEnd;) {
    if (idlePolls === 3)
      throw reader.outage ?? failure(`a transaction is still open at offset ${position.offset}`);
    const before = position.offset;
    const records = await reader.poll().catch((error: unknown) => {
      throw error instanceof ReadLimitError ? failure(error.message) : error;
    });
    for (const { offset } of records) yield offset;
    idlePolls = position.offset === before ? idlePolls + 1 : 0;
  }
}

export interface Shifted {
  readonly offset: number;
  /** Fewer than were wanted if the log ends or begins before. */
  readonly count: number;
}

/** Moves past `by` committed records, or back over them if it is negative. @throws as `recordOffsets` */
export async function shiftByRecords(
  cluster: Cluster,
  log: LogRange,
  from: number,
  by: number,
): Promise<Shifted> {
  const offset = Math.max(log.startOffset, Math.min(from, log.endOffset));
  let count = 0;
  if (by === 0) return { offset, count };
  if (by > 0) {
    for await (const passed of recordOffsets(cluster, { ...log, startOffset: offset }))
      if (++count === by) return { offset: passed + 1, count };
    return { offset: log.endOffset, count };
  }
  for (let endOffset = offset, size = -2 * by; endOffset > log.startOffset; size *= 2) {
    const startOffset = Math.max(log.startOffset, endOffset - Math.min(size, WINDOW_OFFSETS_MAX));
    const offsets: number[] = [];
    for await (const one of recordOffsets(cluster, { ...log, startOffset, endOffset })) offsets.push(one);
    if (count + offsets.length >= -by) return { offset: offsets.at(by + count)!, count: -by };
    count += offsets.length;
    endOffset = startOffset;
  }
  return { offset: log.startOffset, count };
}
