/**
 * Limits the time that handlers take in one turn of the event loop, so that disk completions, heartbeats and new requests
 * are served in between. Connections that find the budget spent wait in a fair queue: the one whose request would end
 * first if all ran at equal speed goes first, so a small client does not wait for the heavy ones, however many they are.
 */
import type { TurnHost } from '../host/turn-queue';

/** For costly requests, most of whose work comes after their handlers: the records are stored, and sent to consumers. */
export const TURN_US_MIN = 250;
/** For pipelined light requests, which gain more from sharing a journal write. */
export const PIPELINED_US_MIN = 1500;
/** It grows so that this many of them fit, as if two producers had five requests in flight each. */
const PIPELINED_COUNT = 10;
export const PIPELINED_US_MAX = 4000;
/** The most that all connections share. */
export const TURN_US_MAX = 10_000;
/** When other work makes the turns long, as in a failover, the budget grows to a share of what exceeds the usual. */
const OTHER_WORK_SHARE = 0.25;
const USUAL_OTHER_WORK_US = 4000;
/**
 * The budget grows by up to this beyond `TURN_US_MAX`, but not for fetches: their responses are what makes the turns long, and
 * a consumer sends one at a time. Heartbeats, commits and records keep arriving, and would pile up until they time out.
 */
export const EXTRA_US_MAX = 30_000;
/** What a request costs at least, including the work outside its handler. */
const REQUEST_US_MIN = 10;
/**
 * After a request this cheap, a connection may start one more in each turn, up to `TURN_US_MAX` for all. Shorter turns for
 * many light clients would only make their journal writes smaller.
 */
const LIGHT_US_MAX = 200;
/** A request this small causes little later work. It may take longer, as it does while its code is not optimized yet. */
const SMALL_SIZE_BYTES_MAX = 2048;
/** The same for a Produce, whose batches may need decompressing. Such requests extend a turn only to `PIPELINED_US_MAX`. */
const SMALL_PRODUCE_SIZE_BYTES_MAX = 32 << 10;
const SMALL_LIGHT_US_MAX = 1000;
/**
 * A handler's time includes any pause of the process: garbage collection, compilation, or a wait for a core. A connection
 * that paid for such a pause would wait until all others had used as much, which takes light ones seconds. So a request is
 * charged at most a multiple of its connection's recent charges, or what its size explains.
 */
const CHARGE_GROWTH_MAX = 2;
const CHARGE_DECAY = 0.8;
const EXPLAINED_US_PER_BYTE = 0.1;
/**
 * Beside hundreds of busy connections, an equal share is too little for a consumer that commits 1,000 partitions, and its
 * requests would time out. So at intervals the connection that has waited longest starts a request out of turn.
 */
const OVERDUE_MS = 1000;
const OVERDUE_INTERVAL_MS = 100;
/** The next request is expected to cost as much as recent ones, up to this: a heartbeat may follow a large commit. */
const EXPECTED_US_MAX = 2000;
/** Enough to pass busy connections. With more, all long polls would pass the producers. */
const IDLE_CREDIT_US_MAX = 500;

/** A connection. Only the budget writes its fields. */
export interface TurnTaker {
  /** The virtual time at which its requests so far would have ended if all waiting connections ran at equal speed. */
  virtualUs: number;
  /** The same for the time beyond `TURN_US_MAX`, which is shared separately. It starts as 0. */
  extraUs: number;
  /** The turn of its last request if that was light, else Infinity. It starts as -1. */
  lightTurn: number;
  /** Until when its next request may start in a later turn, if the last one was light. It starts as `TURN_US_MAX`. */
  lightUntilUs: number;
  /** The highest of its charges, each reduced by `CHARGE_DECAY` for every later request. It starts as 0. */
  recentUs: number;
  awaitsTurn: boolean;
  /** While it awaits its turn: the virtual time at which its next request is expected to end. */
  dueUs: number;
  /** While it awaits its turn: when a check for overdue connections first saw it, or Infinity. */
  waitingSinceMs: number;
  /** Its next request is a Fetch or ShareFetch. */
  readonly isFetching: boolean;
  /** Starts its waiting requests. Must not throw. */
  begin(): void;
}

/** Sorts a queue whose next connection is last. */
type Order = (one: TurnTaker, other: TurnTaker) => number;
const byDueTime: Order = (one, other) => other.dueUs - one.dueUs;
const byExtraTime: Order = (one, other) => other.extraUs - one.extraUs;

const pipelinedUsOf = ({ recentUs }: TurnTaker): number =>
  Math.min(Math.max(PIPELINED_COUNT * recentUs, PIPELINED_US_MIN), PIPELINED_US_MAX);

/** Among equals, the new connection starts last. */
function enqueue(queue: TurnTaker[], taker: TurnTaker, order: Order): void {
  let low = 0;
  for (let high = queue.length; low < high;) {
    const middle = (low + high) >> 1;
    if (order(queue[middle]!, taker) < 0) low = middle + 1;
    else high = middle;
  }
  queue.splice(low, 0, taker);
}

export class TurnBudget {
  /** Advances by each waiting connection's equal share of the time spent. A new connection starts here. */
  virtualUs = 0;
  /** The virtual time at which the last request in the extra time started. */
  #extraUs = 0;
  #limitUs = TURN_US_MIN;
  #spentUs = 0;
  #turn = 0;
  #isRenewalPlanned = false;
  /** When the last turn began, if connections have been waiting since; else -1. */
  #renewedMs = -1;
  #nextOverdueMs = 0;
  /** It has just left the queue, and may start one request whatever the budget is. */
  #chosen: TurnTaker | null = null;
  /** The next one is last. */
  readonly #waiting: TurnTaker[] = [];

  /**
   * @param needsShortTurns  Large requests wait to be read. A socket with a small buffer delivers only a few KiB in each turn,
   *   so light requests must not make the turns longer then.
   */
  constructor(
    private readonly host: TurnHost,
    private readonly needsShortTurns = (): boolean => false,
  ) {}

  /** Whether the connection may start a request in this turn. */
  admits(taker: TurnTaker): boolean {
    if (this.#spentUs < this.#limitUs || taker === this.#chosen) return true;
    if (this.needsShortTurns()) return false;
    const { lightTurn, virtualUs } = taker;
    // The longer turns of light connections must not come at the expense of one that has had less time.
    if (this.#waiting.length > 0 && virtualUs > this.#waiting.at(-1)!.virtualUs) return false;
    if (lightTurn === this.#turn) return this.#spentUs < pipelinedUsOf(taker);
    return lightTurn < this.#turn && this.#spentUs < taker.lightUntilUs;
  }

  /** A turn ends here only once it has had some work, so that a lone small request needs no callback. */
  spend(taker: TurnTaker, handlerUs: number, sizeBytes: number, isProduce = false): void {
    this.#chosen = null;
    const elapsedUs = Math.max(REQUEST_US_MIN, handlerUs);
    const plausibleUs = Math.max(
      LIGHT_US_MAX,
      CHARGE_GROWTH_MAX * taker.recentUs,
      EXPLAINED_US_PER_BYTE * sizeBytes,
    );
    const costUs = Math.min(elapsedUs, plausibleUs);
    taker.recentUs = Math.max(costUs, CHARGE_DECAY * taker.recentUs);
    taker.virtualUs = Math.max(taker.virtualUs, this.virtualUs) + costUs;
    this.virtualUs += costUs / (this.#waiting.length + 1);
    this.#spentUs += elapsedUs;
    const isLight = costUs <= (sizeBytes <= SMALL_SIZE_BYTES_MAX ? SMALL_LIGHT_US_MAX : LIGHT_US_MAX);
    const isSmallProduce =
      isProduce && sizeBytes <= SMALL_PRODUCE_SIZE_BYTES_MAX && costUs <= SMALL_LIGHT_US_MAX;
    taker.lightUntilUs = isLight ? TURN_US_MAX : PIPELINED_US_MAX;
    taker.lightTurn = isLight || isSmallProduce ? this.#turn : Number.POSITIVE_INFINITY;
    if (this.#isRenewalPlanned || this.#spentUs < TURN_US_MIN) return;
    this.#isRenewalPlanned = true;
    this.host.endOfTurn(this.#renew);
  }

  /** Calls `taker.begin` in a later turn. It must not be admitted now. May be repeated. */
  wait(taker: TurnTaker): void {
    if (taker.awaitsTurn) return;
    taker.awaitsTurn = true;
    taker.waitingSinceMs = Number.POSITIVE_INFINITY;
    const startUs = Math.max(taker.virtualUs, this.virtualUs - IDLE_CREDIT_US_MAX);
    taker.dueUs = startUs + Math.min(taker.recentUs, EXPECTED_US_MAX);
    enqueue(this.#waiting, taker, byDueTime);
  }

  readonly #renew = (): void => {
    const waiting = this.#waiting;
    const nowMs = waiting.length === 0 ? -1 : this.host.monotonic.nowMs();
    const otherUs = this.#renewedMs < 0 ? 0 : (nowMs - this.#renewedMs) * 1000 - this.#spentUs;
    const grownUs = (otherUs - USUAL_OTHER_WORK_US) * OTHER_WORK_SHARE;
    this.#limitUs = Math.min(Math.max(grownUs, TURN_US_MIN), TURN_US_MAX);
    this.#spentUs = 0;
    this.#turn++;
    this.#isRenewalPlanned = false;
    while (waiting.length > 0 && this.admits(waiting.at(-1)!)) this.#start(waiting.pop()!);
    if (grownUs > TURN_US_MAX) this.#startExceptFetches(Math.min(grownUs - TURN_US_MAX, EXTRA_US_MAX));
    if (waiting.length > 0 && nowMs >= this.#nextOverdueMs) this.#startOverdue(nowMs);
    this.#renewedMs = waiting.length === 0 ? -1 : nowMs;
  };

  #startExceptFetches(budgetUs: number): void {
    const endUs = this.#spentUs + budgetUs;
    const queue = this.#waiting.filter((taker) => !taker.isFetching).sort(byExtraTime);
    while (queue.length > 0 && this.#spentUs < endUs) {
      const next = queue.pop()!;
      this.#extraUs = Math.max(this.#extraUs, next.extraUs);
      this.#startOutOfTurn(next);
      // Its new debt is what the request was charged.
      next.extraUs = this.#extraUs + Math.max(0, next.virtualUs - this.virtualUs);
      if (next.awaitsTurn && !next.isFetching) enqueue(queue, next, byExtraTime);
    }
  }

  #startOverdue(nowMs: number): void {
    const waiting = this.#waiting;
    this.#nextOverdueMs = nowMs + OVERDUE_INTERVAL_MS;
    for (const taker of waiting) taker.waitingSinceMs = Math.min(taker.waitingSinceMs, nowMs);
    const oldest = waiting.reduce((one, other) => (other.waitingSinceMs < one.waitingSinceMs ? other : one));
    if (nowMs - oldest.waitingSinceMs < OVERDUE_MS) return;
    this.#startOutOfTurn(oldest);
  }

  /** Cancels the connection's debt, which would otherwise grow with each such start and delay its later requests. */
  #startOutOfTurn(taker: TurnTaker): void {
    this.#waiting.splice(this.#waiting.indexOf(taker), 1);
    taker.virtualUs = Math.min(taker.virtualUs, this.virtualUs);
    this.#start(taker);
  }

  #start(taker: TurnTaker): void {
    taker.awaitsTurn = false;
    this.#chosen = taker;
    taker.begin();
    this.#chosen = null;
  }
}
