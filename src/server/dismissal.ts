/**
 * How a stopping broker parts from its old producers. KafkaJS is safe if it finds the connection closed before a `send()`,
 * so each connection is closed while it is quiet. See docs/internals/decisions/0039-old-producers.md.
 */
import type { OldProducers } from '../handlers/handler';
import type { MonotonicClock } from '../host/host';
import type { Connection } from './connection';

/** The durations below are counted in checks, so that time in which this process did not run does not count. */
const CHECK_MS = 5;
/** Even a busy client has sent its next request by then, unless it waits for another broker. */
const QUIET_MS = 150;
/** A client that is not quiet after this time does not await its sends, or writes only to this broker. */
const LONG_QUIET_UNTIL_MS = 300;
/** From then on a short gap is enough, if a request that crosses the end of the stream risks only a duplicate. */
const GAP_MS = 10;
const HOLD_MS = 500;
/** Time for a client to close its side, after which no more requests are expected. */
const CLOSING_MS = 500;

/** By the clock. With a usual handover, the stop ends within the 10 s after which container runtimes kill a process. */
export const DISMISSAL_MS_MAX = 7_000;

class Dismissal {
  isEnded = false;
  #lastActiveMs = -1;
  /** Since the last activity, or since the end of the stream. */
  #quietMs = 0;

  constructor(readonly connection: Connection) {}

  get isOver(): boolean {
    const { info, isClosed } = this.connection;
    return info.oldProducer!.forwarder.isIdle && (isClosed || (this.isEnded && this.#quietMs >= CLOSING_MS));
  }

  check(elapsedMs: number, nowMs: number): void {
    const { info, isClosed, isEmpty, lastActiveMs, unsentSizeBytes } = this.connection;
    this.#quietMs = isEmpty && lastActiveMs === this.#lastActiveMs ? this.#quietMs + CHECK_MS : 0;
    this.#lastActiveMs = lastActiveMs;
    if (this.isEnded || isClosed || unsentSizeBytes > 0) return;
    const { expectsResponses, mayQueue, throttledUntilMs } = info.oldProducer!;
    if (throttledUntilMs > 0 && nowMs < throttledUntilMs + QUIET_MS) return;
    if (expectsResponses && this.#quietMs < (mayQueue || elapsedMs < LONG_QUIET_UNTIL_MS ? QUIET_MS : GAP_MS))
      return;
    this.isEnded = true;
    this.#quietMs = 0;
    this.connection.endWriting();
  }
}

/** Call it when the listeners are closed. The connections that are still open afterwards are left to the caller. */
export async function dismissOldProducers(
  connections: readonly Connection[],
  oldProducers: Pick<OldProducers, 'holdElsewhere'>,
  clock: MonotonicClock,
): Promise<void> {
  const deadlineMs = clock.nowMs() + DISMISSAL_MS_MAX;
  const dismissals = connections.map((connection) => new Dismissal(connection));
  oldProducers.holdElsewhere(true);
  // The leaders still apply their quotas to what is forwarded.
  for (const connection of connections) connection.endThrottling();
  for (let elapsedMs = 0; clock.nowMs() < deadlineMs; elapsedMs += CHECK_MS) {
    for (const dismissal of dismissals) dismissal.check(elapsedMs, clock.nowMs());
    if (dismissals.every(({ isOver }) => isOver)) break;
    if (elapsedMs === HOLD_MS) {
      oldProducers.holdElsewhere(false);
      for (const { connection, isEnded } of dismissals) connection.info.oldProducer!.mustLeave = !isEnded;
    }
    await new Promise<void>((resolve) => clock.after(CHECK_MS, resolve));
  }
  oldProducers.holdElsewhere(false);
}
