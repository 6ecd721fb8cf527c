/** Bounds the work that one schema or payload may cause. One step is about 50 ns of CPU time. */

import { printedLengthOf } from '../text/json-size';
import { LimitError } from './errors';

/** About 10 ms: what may run on the event loop. */
export const INLINE_STEPS = 200_000;
/** What fits into those 10 ms while the code is cold, as it is for work that is rare. */
export const COLD_STEPS = 30_000;
/** About 5 s: for a worker thread or the command line. */
export const BACKGROUND_STEPS = 100_000_000;
/** The nesting of types, references and payload values. */
export const DEPTH_MAX = 100;

export class Budget {
  #remaining: number;

  /** @param work  Names the work in the error, for instance `the compatibility check`. */
  constructor(
    readonly steps: number,
    private readonly work = 'the operation',
    /** For a payload that is decoded to JSON. */
    readonly textLengthMax = 128 * 1024 * 1024,
  ) {
    this.#remaining = steps;
  }

  get remaining(): number {
    return this.#remaining;
  }

  /** @throws LimitError */
  checkTextLength(length: number): void {
    if (length > this.textLengthMax)
      throw new LimitError(
        'size',
        `the payload as JSON exceeds the limit of ${this.textLengthMax} characters`,
      );
  }

  /** As `JSON.stringify`, but checks the length first: escapes can make it six times as long. @throws LimitError */
  quote(text: string): string {
    if (6 * text.length > this.textLengthMax) this.checkTextLength(printedLengthOf(text, this.textLengthMax));
    return JSON.stringify(text);
  }

  /** @throws LimitError */
  spend(steps: number): void {
    this.#remaining -= steps;
    if (this.#remaining < 0) this.#fail();
  }

  /** Apart from `spend`, so that V8 inlines that everywhere. */
  #fail(): never {
    throw new LimitError('budget', `${this.work} exceeds the limit of ${this.steps} steps of work`);
  }
}

/**
 * Enough to visit every part of the schema for every byte of the payload, up to `BACKGROUND_STEPS`. Work that grows
 * faster, such as backtracking, ends early.
 *
 * @param schemaSteps  What parsing the schema took.
 */
export const payloadBudget = (sizeBytes: number, schemaSteps = 0): Budget =>
  new Budget(Math.min(COLD_STEPS + (64 + schemaSteps) * (1 + sizeBytes), BACKGROUND_STEPS), 'the payload');

/** V8 hashes a longer string by its length alone. */
const HASHED_LENGTH_MAX = 16_383;

/** The steps for finding a key in a map or set. A very long one may be compared with every other key. */
export const lookUpSteps = (key: string, keyCount: number): number =>
  (key.length >> 9) * (key.length > HASHED_LENGTH_MAX ? 1 + keyCount : 1);

/** @param what  For instance `the schema`. @throws LimitError */
export function checkDepth(depth: number, what: string, depthMax = DEPTH_MAX): void {
  if (depth > depthMax)
    throw new LimitError('depth', `${what} is nested deeper than the limit of ${depthMax} levels`);
}
