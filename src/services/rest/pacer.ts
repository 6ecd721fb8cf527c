/** Lets a loop over many records give way to the broker's other work. */
import { nextTurn } from '../../http/next-turn';

const SLICE_MS = 3;

/** Continues one paused loop in each turn of the event loop, so that a turn does not grow with the number of requests. */
export class Turns {
  readonly #paused: (() => void)[] = [];

  next(): Promise<void> {
    return new Promise((resolve) => this.#paused.push(resolve) === 1 && nextTurn().then(this.#resume));
  }

  readonly #resume = (): void => {
    this.#paused.shift()!();
    if (this.#paused.length > 0) setImmediate(this.#resume);
  };
}

export class Pacer {
  #dueMs = performance.now() + SLICE_MS;

  constructor(private readonly turns: Turns) {}

  get isDue(): boolean {
    return performance.now() >= this.#dueMs;
  }

  async pause(): Promise<void> {
    await this.turns.next();
    this.#dueMs = performance.now() + SLICE_MS;
  }
}
