/** Server-sent events. */
import type { ApiResponse } from '../../../http/api';
import { restErrorOf } from '../errors';

export const EVENT_STREAM = 'text/event-stream';
/** An idle stream gets a comment this often, so that proxies keep it open and a dead client is noticed. */
export const KEEP_ALIVE_MS = 10_000;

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
