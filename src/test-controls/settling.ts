/** Waits until the brokers have done the work that a control has caused. */
import type { RunningBroker } from '../broker/broker';
import type { Host } from '../host/host';
import { isRunning } from './common/control-client';
import { TestControlError } from './common/errors';
import type { ControlledDisk } from './disk-controls';
import type { MovedTime } from './moved-time';

/** After this many idle event loop turns, all follow-up work is considered done. */
const STILL_TURNS = 3;
/** While time advances, yield to clients after this many timers. */
const TIMERS_PER_TURN = 200;
/** Clients may keep a broker busy forever, so time advances anyway after this long. */
const BUSY_MS_MAX = 100;
/** Timeout for pending disk operations or a compaction to complete. */
const QUIET_MS_MAX = 10_000;

export interface SettlingContext {
  readonly disks: ReadonlyMap<number, ControlledDisk>;
  host(): Host;
  brokers(): readonly RunningBroker[];
}

export class Settling {
  #turnsPlanned = 0;

  constructor(private readonly context: SettlingContext) {}

  /** The `endOfTurn` of a host, with its pending calls counted as work. */
  endOfTurn(real: Host): Host['endOfTurn'] {
    return (run) => {
      this.#turnsPlanned++;
      real.endOfTurn(() => {
        this.#turnsPlanned--;
        run();
      });
    };
  }

  /** Runs the timers that are due by `untilMs` in order, each with its follow-up work. */
  async advance(clock: MovedTime, untilMs: number): Promise<void> {
    clock.moving();
    try {
      if (this.context.brokers().some(awaitsConfirmation)) await this.confirmed();
      await this.still();
      for (let count = 1; ; count++) {
        clock.skipIdleChecks(untilMs);
        if (!clock.runNext(untilMs)) break;
        await null;
        if (this.#isBusy || count % TIMERS_PER_TURN === 0) await this.still();
      }
      clock.moveTo(untilMs);
      await this.#compacted();
      await this.still();
    } finally {
      clock.moved();
    }
  }

  /** After the test has blocked the thread, brokers delete nothing until they have heard from each other again. */
  confirmed(): Promise<void> {
    return this.#while(awaitsConfirmation);
  }

  /** Compaction pauses in real time between its steps, in which the broker seems idle. */
  #compacted(): Promise<void> {
    return this.#while(({ upkeep }) => upkeep.isCompacting);
  }

  async #while(isWaiting: (broker: RunningBroker) => boolean): Promise<void> {
    const { monotonic } = this.context.host();
    const latestMs = monotonic.nowMs() + QUIET_MS_MAX;
    while (this.context.brokers().some(isWaiting) && monotonic.nowMs() < latestMs)
      await new Promise<void>((resolve) => monotonic.after(2, resolve));
  }

  async still(): Promise<void> {
    const { monotonic } = this.context.host();
    const latestMs = monotonic.nowMs() + BUSY_MS_MAX;
    for (let stillTurns = 0; stillTurns < STILL_TURNS && monotonic.nowMs() < latestMs;) {
      await this.#turn();
      stillTurns = this.#isBusy ? 0 : stillTurns + 1;
    }
  }

  get #isBusy(): boolean {
    return (
      this.#turnsPlanned > 0 ||
      [...this.context.disks.values()].some(({ runningCount }) => runningCount > 0) ||
      this.context.brokers().some(({ upkeep }) => upkeep.isResting)
    );
  }

  /** With write caching, earlier client writes may not be on disk yet. */
  async flushed(): Promise<void> {
    const latestMs = this.context.host().monotonic.nowMs() + BUSY_MS_MAX;
    const isDone = (): boolean =>
      this.context
        .brokers()
        .filter(isRunning)
        .map(({ upkeep }) => upkeep.flush())
        .every(Boolean);
    while (!isDone() && this.context.host().monotonic.nowMs() < latestMs) await this.#turn();
  }

  async quiet(disks: readonly ControlledDisk[]): Promise<void> {
    const latestMs = this.context.host().monotonic.nowMs() + QUIET_MS_MAX;
    while (disks.some(({ runningCount }) => runningCount > 0)) {
      if (this.context.host().monotonic.nowMs() > latestMs)
        throw new TestControlError(`disk operations did not complete within ${QUIET_MS_MAX / 1000} s`);
      await this.#turn();
    }
  }

  #turn(): Promise<void> {
    return new Promise((next) => this.context.host().endOfTurn(next));
  }
}

const awaitsConfirmation = (broker: RunningBroker): boolean =>
  broker.upkeep.awaitsConfirmation && isRunning(broker);
