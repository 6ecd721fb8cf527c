/**
 * How a stopping broker parts from its old producers. KafkaJS is safe if it finds the connection closed before a `send()`,
 * so each connection is closed while it is quiet. See docs/internals/decisions/0039-old-producers.md.
 */
import type { OldProducers } from '../handlers/handler';
import type { MonotonicClock } from '../host/host';
import type { Connection } from './connection';

const CHECK_MS = 5;
/** Even a busy client has sent its next request by then, unless it waits for another broker. */
const QUIET_MS = 150;
/** A client that is not quiet after this time does not await its sends, or writes only to this broker. */
const PATIENCE_MS = 300;
/** From then on a short gap is enough, if a request that crosses the end of the stream risks only a duplicate. */
const GAP_MS = 10;
const HOLD_MS = 500;
/** Time for a client to close its side, after which no more requests are expected. */
const CLOSING_MS = 500;
export const DISMISSAL_MS_MAX = 4_000;

/** Call it when the listeners are closed. The connections that are still open afterwards are left to the caller. */
export async function dismissOldProducers(
  connections: readonly Connection[],
  oldProducers: Pick<OldProducers, 'holdElsewhere'>,
  clock: MonotonicClock,
): Promise<void> {
  const startMs = clock.nowMs();
  const endedMs = new Map<Connection, number>();
  const mayEnd = ({ info, isEmpty, lastActiveMs, unsentSizeBytes }: Connection, nowMs: number): boolean => {
    const { expectsResponses, mayQueue } = info.oldProducer!;
    if (unsentSizeBytes > 0) return false;
    const quietMs = mayQueue || nowMs - startMs < PATIENCE_MS ? QUIET_MS : GAP_MS;
    return !expectsResponses || (isEmpty && nowMs - lastActiveMs >= quietMs);
  };
  const hasLeft = (connection: Connection, nowMs: number): boolean => {
    if (!connection.info.oldProducer!.forwarder.isIdle) return false;
    const closingMs = nowMs - (endedMs.get(connection) ?? nowMs);
    return connection.isClosed || (connection.isEmpty && closingMs >= CLOSING_MS);
  };
  const endQuietUntil = async (untilMs: number): Promise<void> => {
    for (let nowMs = clock.nowMs(); nowMs < untilMs; nowMs = clock.nowMs()) {
      for (const connection of connections) {
        if (connection.isClosed || endedMs.has(connection) || !mayEnd(connection, nowMs)) continue;
        endedMs.set(connection, nowMs);
        connection.endWriting();
      }
      if (connections.every((connection) => hasLeft(connection, nowMs))) return;
      await new Promise<void>((resolve) => clock.after(CHECK_MS, resolve));
    }
  };
  oldProducers.holdElsewhere(true);
  await endQuietUntil(startMs + HOLD_MS);
  oldProducers.holdElsewhere(false);
  for (const connection of connections) connection.info.oldProducer!.mustLeave = !endedMs.has(connection);
  await endQuietUntil(startMs + DISMISSAL_MS_MAX);
}
