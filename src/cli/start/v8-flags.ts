/**
 * Owns the flags of V8 that a running broker changes. They belong to the process: its brokers share one such object, and an
 * embedded broker has none.
 */

interface Flag {
  reset(): void;
  restore(): void;
}

export class V8Flags {
  readonly #flags: Flag[] = [];

  /**
   * Returns the function that changes a flag from now on.
   *
   * @param standard  The value with which V8 starts.
   * @param current  The value that it has now.
   */
  add<Value>(
    apply: (value: Value) => void,
    standard: NoInfer<Value>,
    current: NoInfer<Value> = standard,
  ): (value: Value) => void {
    this.#flags.push({
      reset: () => void (current === standard || apply(standard)),
      restore: () => void (current === standard || apply(current)),
    });
    return (value) => {
      if (value === current) return;
      current = value;
      apply(value);
    };
  }

  /** V8 accepts a code cache only under the flags with which it was written, and the next start has the defaults. */
  withDefaults(run: () => void): void {
    for (const flag of this.#flags) flag.reset();
    run();
    for (const flag of this.#flags) flag.restore();
  }
}
