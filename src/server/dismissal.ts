/**
 * How a stopping broker parts from its old producers. KafkaJS loses records if a request fails before any broker has it, so
 * a connection ends only when no call can be about to use it. See docs/internals/decisions/0039-old-producers.md.
 */
import type { OldProducer, OldProducers } from '../handlers/handler';
import { SILENCE_MS } from '../handlers/producer-habits';
import type { MonotonicClock } from '../host/host';
import type { Connection } from './connection';

/** The durations below are counted in checks, so that time in which this process did not run does not count. */
const CHECK_MS = 5;
/** Even a busy client has sent its next request by then, unless it waits for another broker. */
const QUIET_MS = 150;
/** A client that is not quiet after this time does not await its sends, or writes only to this broker. */
const LONG_QUIET_UNTIL_MS = 200;
/** From then on a short gap is enough, because a request that crosses the end of the stream risks only a duplicate. */
const GAP_MS = 10;
/** It ends before the retry of a request that has crossed the end of the stream, which would repeat every held request. */
const HOLD_MS = 300;
/** Replaces `SILENCE_MS` if the client's last request has come during the dismissal: it then waits for another broker, or has left. */
export const BLOCKED_MS = 700;
const LONG_HOLD_MS = SILENCE_MS + 200;
/** Time for the calls that the long hold has queued, because a retry would repeat those that have no response yet. */
const BACKLOG_MS = 500;
/** Time for a client to close its side, after which no more requests are expected. */
const CLOSING_MS = 500;

/** By the clock. With a usual handover, the stop ends within the 10 s after which container runtimes kill a process. */
export const DISMISSAL_MS_MAX = 7_000;
/** By the clock. A transaction that is still writing to this broker then gets an error, and can be aborted and repeated. */
export const TRANSACTION_MS_MAX = 4_000;
/** By the clock. A producer that may still be in a call then is fenced, so that it cannot commit what the call has left. */
const FENCE_MS = 6_000;
/** The pause before the other brokers are asked about a transactional producer again. */
const ASK_AGAIN_MS = 250;

type Others = Pick<OldProducers, 'fence' | 'holdElsewhere' | 'isTransactingElsewhere'>;

class Dismissal {
  readonly #connection: Connection;
  readonly #producer: OldProducer;
  readonly #others: Others;
  readonly #startMs: number;
  #isEnded = false;
  #isToldToLeave = false;
  #awaitsOthers = false;
  #askAgainMs = 0;
  #lastActiveMs: number;
  /** Since the last activity, or since the end of the stream. */
  #quietMs: number;
  readonly #whenNoticed: (() => void)[] = [];

  constructor(connection: Connection, others: Others, startMs: number) {
    this.#connection = connection;
    this.#producer = connection.info.oldProducer!;
    this.#others = others;
    this.#startMs = startMs;
    this.#lastActiveMs = connection.lastActiveMs;
    this.#quietMs = this.#producer.habits.mayWait ? startMs - connection.lastActiveMs : 0;
    this.#producer.dismiss = (done) => {
      if (!this.#isUnused) return done();
      this.#whenNoticed.push(done);
      this.#end();
    };
  }

  get isOver(): boolean {
    return this.#producer.forwarder.isIdle && this.#isNoticed && !this.#awaitsOthers;
  }

  get #isNoticed(): boolean {
    return this.#connection.isClosed || (this.#isEnded && this.#quietMs >= CLOSING_MS);
  }

  get #isUnused(): boolean {
    const { isClosed, isEmpty, unsentSizeBytes } = this.#connection;
    return !this.#isEnded && !isClosed && isEmpty && unsentSizeBytes === 0;
  }

  /** @param elapsedMs  Counted in checks. */
  check(elapsedMs: number, nowMs: number): void {
    const { isClosed, isEmpty, lastActiveMs, unsentSizeBytes } = this.#connection;
    const { habits, throttledUntilMs } = this.#producer;
    this.#quietMs = isEmpty && lastActiveMs === this.#lastActiveMs ? this.#quietMs + CHECK_MS : 0;
    this.#lastActiveMs = lastActiveMs;
    if (this.#isNoticed) this.#release();
    if (this.#isEnded || isClosed || this.#awaitsOthers) return;
    if (habits.transactionalProducer !== null) return this.#checkTransactional(nowMs);
    // A client that was held begins its next call now.
    if (elapsedMs === LONG_HOLD_MS) this.#quietMs = 0;
    if (elapsedMs >= (habits.mayWait ? LONG_HOLD_MS + BACKLOG_MS : HOLD_MS)) this.#tellToLeave();
    if (throttledUntilMs > 0 && nowMs < throttledUntilMs + QUIET_MS) {
      // The silence of a throttled client proves nothing.
      this.#quietMs = Math.min(this.#quietMs, QUIET_MS);
      return;
    }
    if (unsentSizeBytes === 0 && this.#quietMs >= this.#neededQuietMs(elapsedMs)) this.#end();
  }

  #neededQuietMs(elapsedMs: number): number {
    const { habits, requestedMs } = this.#producer;
    if (!habits.expectsResponses) return 0;
    if (habits.mayWait) return requestedMs >= this.#startMs ? BLOCKED_MS : SILENCE_MS;
    return elapsedMs < LONG_QUIET_UNTIL_MS ? QUIET_MS : GAP_MS;
  }

  close(): void {
    this.#producer.dismiss = null;
    this.#release();
  }

  /** Normally the end of its transaction comes first, and calls `dismiss`. */
  #checkTransactional(nowMs: number): void {
    const passedMs = nowMs - this.#startMs;
    if (passedMs >= TRANSACTION_MS_MAX) this.#tellToLeave();
    const isLate = passedMs >= FENCE_MS;
    if (passedMs < this.#askAgainMs || !(isLate || this.#isSilentAt(nowMs))) return;
    this.#askAgainMs = passedMs + ASK_AGAIN_MS;
    this.#awaitsOthers = true;
    void this.#partUnlessBusy(isLate, nowMs).then(() => {
      this.#awaitsOthers = false;
    });
  }

  #isSilentAt(nowMs: number): boolean {
    const sinceMs = Math.max(this.#connection.lastActiveMs, this.#producer.throttledUntilMs);
    return this.#isUnused && nowMs - sinceMs >= SILENCE_MS;
  }

  async #partUnlessBusy(isLate: boolean, nowMs: number): Promise<void> {
    const isSilent = (): boolean => this.#isSilentAt(nowMs);
    const isIdle = isSilent() && !(await this.#others.isTransactingElsewhere(this.#producer)) && isSilent();
    if (this.#isEnded) return;
    if (isIdle) this.#end();
    else if (isLate && this.#producer.habits.transactionalProducer !== null) {
      await this.#others.fence(this.#producer);
      if (this.#isUnused) this.#end();
    }
  }

  #tellToLeave(): void {
    if (!this.#isToldToLeave) this.#producer.mustLeave = true;
    this.#isToldToLeave = true;
  }

  #end(): void {
    this.#isEnded = true;
    this.#quietMs = 0;
    // An error could not reach the client any more.
    this.#producer.mustLeave = false;
    this.#connection.endWriting();
  }

  #release(): void {
    for (const done of this.#whenNoticed.splice(0)) done();
  }
}

/** Call it when the listeners are closed. The connections that are still open afterwards are left to the caller. */
export async function dismissOldProducers(
  connections: readonly Connection[],
  oldProducers: Others,
  clock: MonotonicClock,
): Promise<void> {
  const startMs = clock.nowMs();
  const dismissals = connections.map((connection) => new Dismissal(connection, oldProducers, startMs));
  oldProducers.holdElsewhere('all');
  // The leaders still apply their quotas to what is forwarded.
  for (const connection of connections) connection.endThrottling();
  for (let elapsedMs = 0; clock.nowMs() < startMs + DISMISSAL_MS_MAX; elapsedMs += CHECK_MS) {
    if (elapsedMs === HOLD_MS) oldProducers.holdElsewhere('waiting');
    if (elapsedMs === LONG_HOLD_MS) oldProducers.holdElsewhere('none');
    for (const dismissal of dismissals) dismissal.check(elapsedMs, clock.nowMs());
    if (dismissals.every(({ isOver }) => isOver)) break;
    await new Promise<void>((resolve) => clock.after(CHECK_MS, resolve));
  }
  for (const dismissal of dismissals) dismissal.close();
  oldProducers.holdElsewhere('none');
}
