/** Runs callbacks after the current callback of the event loop, with as few of Node's ticks as possible. */
export class AfterCalls {
  #queue: (() => void)[] = [];
  /** The queue is about to be drained. */
  #isDue = false;

  /** Like `process.nextTick`, with one tick for all callbacks: a journal write completes requests of many connections. */
  readonly add = (callback: () => void): void => {
    this.#queue.push(callback);
    if (this.#isDue) return;
    this.#isDue = true;
    process.nextTick(this.run);
  };

  /** Runs a callback of the event loop, and then those that it has added. They need no tick. */
  readonly run = (first?: () => void): void => {
    const queue = this.#queue;
    let next = 0;
    this.#isDue = true;
    try {
      first?.();
      while (next < queue.length) queue[next++]!();
    } finally {
      // After an exception that the process survives, the others still run.
      this.#isDue = next < queue.length;
      if (next > 0) this.#queue = queue.slice(next);
      if (this.#isDue) process.nextTick(this.run);
    }
  };
}
