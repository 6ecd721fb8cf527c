import { excerpt } from './types';

/**
 * A value that does not match its type. It is thrown without a stack, because a union tries its branches in turn, and
 * collects its path on the way up, so that valid payloads pay nothing for it.
 */
export class Mismatch {
  /** Innermost first: field names and map keys, and array indexes. */
  readonly path: (string | number)[] = [];

  constructor(readonly reason: string) {}

  /** For instance `field items[2].price: the payload ends too early`. */
  describe(): string {
    const steps = this.path.toReversed().map((step, at) => {
      if (typeof step === 'number') return `[${step}]`;
      return /^\w{1,100}$/.test(step)
        ? `${at === 0 ? '' : '.'}${step}`
        : `[${JSON.stringify(excerpt(step))}]`;
    });
    return steps.length === 0 ? this.reason : `field ${steps.join('')}: ${this.reason}`;
  }
}

/** Adds a step to the path of a `Mismatch`, and returns any error for rethrowing. */
export function within(error: unknown, step: string | number): unknown {
  if (error instanceof Mismatch) error.path.push(step);
  return error;
}
