/** Runs tasks one at a time, taking turns between clients, so that one client's backlog does not delay the others. */
export class FairQueue {
  readonly #waitingMax: number;
  readonly #waitingPerClientMax: number;
  /** In the order of their next turn. */
  readonly #waiting = new Map<string, (() => void)[]>();
  #waitingCount = 0;
  #isRunning = false;

  constructor(waitingMax: number, waitingPerClientMax: number) {
    this.#waitingMax = waitingMax;
    this.#waitingPerClientMax = waitingPerClientMax;
  }

  /** null, without running the task, if a limit is reached. */
  async run<T>(client: string, task: () => Promise<T>): Promise<T | null> {
    if (this.#isRunning) {
      const own = this.#waiting.get(client) ?? [];
      if (this.#waitingCount >= this.#waitingMax || own.length >= this.#waitingPerClientMax) return null;
      this.#waiting.set(client, own);
      this.#waitingCount++;
      await new Promise<void>((resolve) => own.push(resolve));
    }
    this.#isRunning = true;
    try {
      return await task();
    } finally {
      this.#startNext();
    }
  }

  #startNext(): void {
    const [next] = this.#waiting;
    this.#isRunning = next !== undefined;
    if (next === undefined) return;
    const [client, own] = next;
    const start = own.shift()!;
    this.#waitingCount--;
    this.#waiting.delete(client);
    if (own.length > 0) this.#waiting.set(client, own);
    start();
  }
}
