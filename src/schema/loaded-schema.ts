/** A stored schema, ready for payloads. One that is too costly for the event loop is used on a thread instead. */
import { Budget, INLINE_STEPS } from './budget';
import { LimitError } from './errors';
import type {
  MessageSelector,
  ParsedSchema,
  PayloadCodec,
  SchemaFormat,
  SchemaSource,
  SchemaType,
} from './format';

/** All that the event loop can spare, because each payload of a costlier schema needs a trip to the thread. */
export const PARSE_STEPS_MAX = 120_000;
/** Roughly what a parsed schema occupies for each step that parsing took. */
export const PARSED_BYTES_PER_STEP = 3;

export const isOverBudget = (error: unknown): boolean =>
  error instanceof LimitError && error.limit === 'budget';

export class LoadedSchema {
  /** Spent on parsing, and roughly proportional to the memory of the result. */
  readonly steps: number = 0;
  /** Above the constructor's `stepsMax` if the schema needs the thread. */
  readonly triedSteps: number;
  #parsed: ParsedSchema | null = null;
  /** Weak, because no cache counts its memory. */
  #parsedOnDemand: WeakRef<ParsedSchema> | null | undefined;

  /** @throws SchemaError, LimitError */
  constructor(
    readonly type: SchemaType,
    readonly source: SchemaSource,
    private readonly format: SchemaFormat,
    stepsMax = PARSE_STEPS_MAX,
  ) {
    const budget = new Budget(stepsMax);
    try {
      this.#parsed = format.parse(source, { isNew: false, budget });
      this.steps = stepsMax - budget.remaining;
    } catch (error) {
      if (!isOverBudget(error)) throw error;
    }
    this.triedSteps = stepsMax - budget.remaining;
  }

  /** As `codec`, for a caller that has no thread and accepts a longer stall instead. null: that is not enough. */
  codecWithoutThread(message: MessageSelector, budget: Budget): PayloadCodec | null {
    const codec = this.codec(message, budget);
    if (codec !== null || this.#parsedOnDemand === null) return codec;
    try {
      const options = { isNew: false, budget: new Budget(2 * INLINE_STEPS) };
      const parsed = this.#parsedOnDemand?.deref() ?? this.format.parse(this.source, options);
      this.#parsedOnDemand = new WeakRef(parsed);
      return parsed.codec(message, budget);
    } catch (error) {
      if (!isOverBudget(error)) throw error;
      this.#parsedOnDemand = null;
      return null;
    }
  }

  /** null: the schema needs the thread. @throws PayloadError, LimitError */
  codec(message: MessageSelector, budget = new Budget(INLINE_STEPS)): PayloadCodec | null {
    try {
      return this.#parsed?.codec(message, budget) ?? null;
    } catch (error) {
      if (!isOverBudget(error)) throw error;
      this.#parsed = null;
      return null;
    }
  }
}
