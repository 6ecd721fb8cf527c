/** Loads formats and stored schemas on the event loop of a server, in steps that are short also for cold code. */
import { COLD_STEPS } from '../budget';
import type { SchemaFormat, SchemaSource, SchemaType } from '../format';
import { LoadedSchema, PARSE_STEPS_MAX } from '../loaded-schema';
import { loadFormat, type NextTurn } from './index';

/** An attempt to parse may take this share of the steps of all earlier ones, on top of `COLD_STEPS`. */
const WARM_SHARE = 1 / 6;

export class SchemaLoader {
  readonly #formats = new Map<SchemaType, Promise<SchemaFormat>>();
  /** Steps of parsing so far, by format. V8 optimizes the code that has run for long. */
  readonly #spentSteps = new Map<SchemaType, number>();

  constructor(readonly nextTurn: NextTurn) {}

  /** @throws SchemaError */
  format(type: SchemaType): Promise<SchemaFormat> {
    const known = this.#formats.get(type);
    if (known !== undefined) return known;
    const loading = loadFormat(type, this.nextTurn);
    this.#formats.set(type, loading);
    // The type may be unknown, or its bundle unreadable for a moment.
    loading.catch(() => this.#formats.delete(type));
    return loading;
  }

  /**
   * While the parser is cold, a large schema takes several attempts, each in its own turn and with a larger budget.
   * The result does not depend on their number.
   *
   * @throws SchemaError, LimitError
   */
  async load(type: SchemaType, source: SchemaSource): Promise<LoadedSchema> {
    const format = await this.format(type);
    for (;;) {
      const spentSteps = this.#spentSteps.get(type) ?? 0;
      const stepsMax = Math.min(COLD_STEPS + Math.floor(WARM_SHARE * spentSteps), PARSE_STEPS_MAX);
      const loaded = new LoadedSchema(type, source, format, stepsMax);
      this.#spentSteps.set(type, spentSteps + Math.min(loaded.triedSteps, stepsMax));
      if (loaded.triedSteps > COLD_STEPS / 4) await this.nextTurn();
      if (loaded.triedSteps <= stepsMax || loaded.triedSteps > PARSE_STEPS_MAX) return loaded;
    }
  }
}
