/** Looks in a log for the records of a write whose outcome is unknown. */
import { ErrorCode } from '../../../protocol';
import { baseOffsetOf, batchPositions, headerOf } from '../../../protocol/batch';
import { logRanges } from '../admin/offsets';
import { describeProducers } from '../admin/transactions';
import { type Cluster, pause } from '../cluster';
import { ResponseError } from '../errors';
import { type Doubt, SEQUENCES, type Stored } from '../produce/doubts';
import { fetchPartition } from './fetch-batches';

const FETCH_OPTIONS = { isCommittedOnly: false, waitMs: 0, sizeBytesMax: 1024 * 1024 } as const;
const THROTTLED_PAUSE_MS = 100;

/**
 * Needs the Read permission.
 *
 * @param beforeFetch  May reject, to end a long search.
 * @throws ResponseError, BrokerConnectionError
 */
export async function findStored(
  cluster: Cluster,
  topic: string,
  doubt: Doubt,
  beforeFetch?: () => Promise<void>,
): Promise<Stored> {
  const { partition, positions, producerId, sequence } = doubt;
  const { endOffset, startOffset } = (await logRanges(cluster, [{ topic, partition }]))[0]!;
  const about = `Topic ${topic}, partition ${partition}`;
  const total = positions.count;
  const batches: Stored['batches'][number][] = [];
  let [count, offset] = [0, Math.max(doubt.offset, startOffset)];
  const uncertain = (reason: string): Stored => ({ count, batches, uncertainty: `${about}: ${reason}` });
  /** Negative for a sequence before the doubt. */
  const indexOf = (own: number): number => ((own - sequence + 1.5 * SEQUENCES) % SEQUENCES) - SEQUENCES / 2;
  if (endOffset < doubt.offset) return uncertain('its log is shorter than when the records were sent');
  // Whether retention or compaction has removed a batch since the producer's last one.
  let hasHole = offset > doubt.offset;
  while (offset < endOffset && count < total) {
    await beforeFetch?.();
    const fetched = await cluster.retryingOn(
      topic,
      async ({ partitions }) =>
        fetchPartition(
          await cluster.broker(partitions[partition]!.leaderId),
          { topic, partition, offset },
          FETCH_OPTIONS,
        ),
      [partition],
    );
    if (fetched === 'throttled') {
      await pause(THROTTLED_PAUSE_MS);
      continue;
    }
    if (fetched.errorCode !== ErrorCode.NONE)
      throw new ResponseError(fetched.errorCode, about, 'its log changed while it was read');
    const before = offset;
    for (const at of batchPositions(fetched.records)) {
      const header = headerOf(fetched.records, at);
      const [baseOffset, span] = [baseOffsetOf(fetched.records, at), header.lastOffsetDelta + 1];
      hasHole ||= baseOffset > offset;
      offset = baseOffset + span;
      if (header.producerId !== producerId || count === total) continue;
      const index = indexOf(header.baseSequence);
      const mayFollowRemoved = hasHole;
      hasHole = false;
      if (index < 0) continue;
      // A broker accepts any sequence once a producer has expired, which one with old timestamps does at any moment.
      if (index > count && !mayFollowRemoved)
        return uncertain('the broker has stored later records without some of those in doubt');
      count = Math.min(total, index + span);
      if (index < total) batches.push({ baseOffset, count: span });
    }
    // Compaction has removed the end of the log.
    if (offset === before) break;
  }
  if (count < total && (hasHole || offset < endOffset)) {
    // The broker remembers the last committed sequence of a producer for a while after its records are gone.
    const states = await describeProducers(cluster, [{ topic, partition }]);
    const lastSequence = states.find((state) => state.producerId === producerId)?.lastSequence ?? -1;
    if (lastSequence < 0) return uncertain('records have been deleted since the earlier attempt');
    count = Math.min(total, Math.max(count, indexOf(lastSequence) + 1));
  }
  return { count, batches, uncertainty: null };
}
