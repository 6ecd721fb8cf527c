import type { Host } from './host';

export type TurnHost = Pick<Host, 'endOfTurn'> & { readonly monotonic: Pick<Host['monotonic'], 'nowMs'> };

/** Code that has not been optimized yet takes many times as long for the same work. */
const TURN_MS = 8;

/**
 * Spreads the steps of concurrent tasks over turns of the event loop. A limit for each task would not do: the steps of a
 * hundred partitions add up to one long turn.
 */
export class TurnQueue {
  readonly #host: TurnHost;
  readonly #costPerTurn: number;
  readonly #waiting: (() => void)[] = [];
  /** What the steps have taken since the queue last paused. */
  #cost = 0;
  #spentMs = 0;

  constructor(host: TurnHost, costPerTurn: number) {
    this.#host = host;
    this.#costPerTurn = costPerTurn;
  }

  get #hasRoom(): boolean {
    return this.#cost < this.#costPerTurn && this.#spentMs < TURN_MS;
  }

  /** Runs `step` at once if this turn has room, and otherwise after the steps that are already waiting. */
  run(cost: number, step: () => void): void {
    const measured = (): void => {
      const startMs = this.#host.monotonic.nowMs();
      this.#cost += cost;
      step();
      this.#spentMs += this.#host.monotonic.nowMs() - startMs;
    };
    if (this.#waiting.length === 0 && this.#hasRoom) measured();
    else if (this.#waiting.push(measured) === 1) this.#host.endOfTurn(this.#resume);
  }

  readonly #resume = (): void => {
    this.#cost = this.#spentMs = 0;
    // A step stays in the list while it runs, so that the steps that it adds wait behind it.
    for (; this.#waiting.length > 0 && this.#hasRoom; this.#waiting.shift()) this.#waiting[0]!();
    if (this.#waiting.length > 0) this.#host.endOfTurn(this.#resume);
  };
}
