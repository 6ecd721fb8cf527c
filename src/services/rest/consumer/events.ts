/** Server-sent events. */
import { partitionKey } from '../../../client/admin/offsets';
import type { PartitionOffset } from '../../../client/consume/assignment';
import type { ApiResponse } from '../../../http/api';
import { restErrorOf } from '../errors';
import type { Page } from './page';

export const EVENT_STREAM = 'text/event-stream';
/** An idle stream gets a comment this often, so that proxies keep it open and a dead client is noticed. */
export const KEEP_ALIVE_MS = 10_000;
/** With more partitions an id is long, so only the last event of each page has one. */
const PARTITIONS_FOR_ALL_IDS_MAX = 16;

/**
 * An event's id has the positions that follow its record in all partitions, so that a stream can resume from it.
 *
 * @param from  Where the page began.
 */
export function eventsOf(
  from: readonly PartitionOffset[],
  { positions, records }: Page,
  idOf: (positions: Iterable<PartitionOffset>) => string,
): string {
  const running = new Map(from.map((position) => [partitionKey(position), position]));
  const events = records.map(({ json, offset, partition, topic }, index) => {
    if (index === records.length - 1) return `id: ${idOf(positions)}\ndata: ${json}\n\n`;
    if (from.length > PARTITIONS_FOR_ALL_IDS_MAX) return `data: ${json}\n\n`;
    running.set(partitionKey({ topic, partition }), { topic, partition, offset: offset + 1 });
    return `id: ${idOf(running.values())}\ndata: ${json}\n\n`;
  });
  return events.join('');
}

/**
 * A failure becomes a final event of the type `error`.
 *
 * @param next  Returns the next events; empty if there were none for a while.
 */
export function eventStream(signal: AbortSignal, first: string, next: () => Promise<string>): ApiResponse {
  // Taken out of a list, so that the first page does not stay in memory for as long as the stream lasts.
  const pending = [first];
  async function* events(): AsyncGenerator<string> {
    try {
      yield pending.pop() || ':\n\n';
      while (!signal.aborted) yield (await next()) || ':\n\n';
    } catch (error) {
      yield `event: error\ndata: ${JSON.stringify(restErrorOf(error))}\n\n`;
    }
  }
  // The last header keeps nginx from buffering the stream.
  const headers = { 'content-type': EVENT_STREAM, 'cache-control': 'no-store', 'x-accel-buffering': 'no' };
  return { status: 200, headers, body: events() };
}
