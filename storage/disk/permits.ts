/** Limits how many tasks run at a time. The others start in the order of their arrival. */
export class Permits {
  #freeCount: number;
  readonly #waiting: (() => void)[] = [];

  constructor(count: number) {
    this.#freeCount = count;
  }

  take(run: () => void): void {
    if (this.#freeCount === 0) return void this.#waiting.push(run);
    this.#freeCount--;
    run();
  }

  readonly release = (): void => {
    const next = this.#waiting.shift();
    if (next === undefined) this.#freeCount++;
    else next();
  };
}
