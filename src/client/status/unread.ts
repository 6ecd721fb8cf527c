/**
 * The lag that Pyralog's own commands and pages show. Unlike Kafka's figure, it leaves out deleted records, is never
 * negative, and is 0 if nothing but transaction markers and aborted records is left.
 */
import { maxTimestampOf, nextOffsetOf, recordCountOf } from '../../../protocol/batch';
import { type LogRange, partitionKey, type TopicPartition } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { fetchClassified } from '../consume/fetch-batches';
import { BrokerConnectionError, ResponseError } from '../errors';

/** A share group acknowledges records out of order, so its offsets come with the lag that the broker has counted. */
type StoredOffset = TopicPartition & { readonly offset: number; readonly lag?: number | null };

interface FirstRecord {
  /** `open` if it belongs to an open transaction. */
  readonly kind: string;
}

/** The first record of a range; `none` if it has only markers and aborted records; null if that is unknown. */
type FindFirst<R> = (unread: LogRange) => Promise<R | 'none' | null>;

export interface Unread<R = FirstRecord> extends LogRange {
  /** null: the group has no offset in a log that has records. */
  lag: number | null;
  /** Says why the lag is not the distance to the end, or why it stays. */
  note: string | null;
  first: R | null;
}

/** What a group has not read in each log, by `partitionKey`. */
export async function measureLags<R extends FirstRecord>(
  logs: readonly LogRange[],
  offsets: readonly StoredOffset[],
  findFirst: FindFirst<R>,
): Promise<ReadonlyMap<string, Unread<R>>> {
  const stored = new Map(offsets.map((one) => [partitionKey(one), one]));
  const all = logs.map((log) => unreadIn<R>(log, stored.get(partitionKey(log))));
  // The look-ups have a budget, and the smallest lags are the likeliest to be only markers.
  for (const unread of all.filter(({ lag }) => lag).sort((left, right) => left.lag! - right.lag!)) {
    const { endOffset, partition, startOffset, topic } = unread;
    applyFirstRecord(unread, await findFirst({ topic, partition, startOffset, endOffset }));
  }
  return new Map(all.map((unread) => [partitionKey(unread), unread]));
}

/** The first step of `measureLags`, which needs no records. */
export const unreadIn = <R>(log: LogRange, stored: StoredOffset | undefined): Unread<R> => ({
  ...log,
  ...distanceIn(log, stored),
  first: null,
});

/** How much of a log without a committed offset may be unread; 0 for any other log. */
export const uncommittedIn = ({ endOffset, lag, startOffset }: Unread<unknown>): number =>
  lag === null ? endOffset - startOffset : 0;

/** The second step of `measureLags`. */
export function applyFirstRecord<R extends FirstRecord>(unread: Unread<R>, first: R | 'none' | null): void {
  if (first === 'none')
    Object.assign(unread, { lag: 0, note: 'Only transaction markers or aborted records are left' });
  else unread.first = first;
  if (unread.first?.kind === 'open') unread.note = 'The next record belongs to an open transaction';
}

function distanceIn({ endOffset, startOffset }: LogRange, stored: StoredOffset | undefined) {
  if (stored === undefined)
    return { startOffset, lag: startOffset === endOffset ? 0 : null, note: 'Nothing is committed yet' };
  if (stored.offset > endOffset)
    return { startOffset: endOffset, lag: 0, note: 'The committed offset is beyond the end' };
  const from = Math.max(stored.offset, startOffset);
  const note =
    stored.offset < from ? `The records below offset ${from} were deleted before the group read them` : null;
  return { startOffset: from, lag: stored.lag ?? endOffset - from, note };
}

/** For all look-ups of one group. Each response has at least one whole batch. */
export const BUDGET_BYTES = 32 * 1024 * 1024;
export const PARTITION_BUDGET_BYTES = 1024 * 1024;
/** After this many look-ups that did not lower a lag, the larger lags are taken as they are. */
export const MISSES_MAX = 200;
const FETCH_SIZE_BYTES = 4_096;

/** `timestamp` is the newest in the batch of the first record. */
type FirstBatch = FirstRecord & { readonly timestamp: number };

/** A `FindFirst` for one call of `measureLags`. It reads only the headers of batches, and needs Read on the topics. */
export function firstRecordFinder(cluster: Cluster): FindFirst<FirstBatch> {
  const deniedTopics = new Set<string>();
  let [bytesLeft, missesLeft] = [BUDGET_BYTES, MISSES_MAX];
  const find: FindFirst<FirstBatch> = async ({ endOffset, partition, startOffset, topic }) => {
    const { topics } = await cluster.describeOnce([topic]);
    const leaderId = topics.find(({ name }) => name === topic)?.partitions[partition]?.leaderId ?? -1;
    if (leaderId < 0) return null;
    const connection = await cluster.broker(leaderId);
    for (let offset = startOffset, readBytes = 0; readBytes <= PARTITION_BUDGET_BYTES;) {
      const data = await fetchClassified(
        connection,
        { topic, partition, offset },
        FETCH_SIZE_BYTES + readBytes,
      );
      if (data === 'throttled') bytesLeft = 0;
      if (data === 'throttled' || data.batches.length === 0) return null;
      readBytes += data.records.length;
      bytesLeft -= data.records.length;
      for (const { bytes, kind } of data.batches) {
        if ((kind === 'record' || kind === 'open') && recordCountOf(bytes, 0) > 0)
          return { kind, timestamp: maxTimestampOf(bytes, 0) };
        offset = nextOffsetOf(bytes, 0);
        if (offset >= endOffset) return 'none';
      }
    }
    return null;
  };
  return async (unread) => {
    if (bytesLeft <= 0 || missesLeft === 0 || deniedTopics.has(unread.topic)) return null;
    const first = await find(unread).catch((error: unknown) => {
      // Every further look-up might wait for the same timeout.
      if (error instanceof BrokerConnectionError) bytesLeft = 0;
      else if (!(error instanceof ResponseError)) throw error;
      else if (!error.isRetriable) deniedTopics.add(unread.topic);
      return null;
    });
    if (first !== 'none') missesLeft--;
    return first;
  };
}
