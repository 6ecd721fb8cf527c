/** Finds the record at which a group stands in a partition. */
import { BUDGET_BYTES, MISSES_MAX, PARTITION_BUDGET_BYTES } from '../../../client/status/unread';
import { Operation } from '../../../security/authorizer/actions';
import { type Context, seesTopic } from './context';
import { unlessExpected } from './errors';
import type { Range } from './ranges';
import { Meter, scan } from './scan';
import type { StoredRecord } from './stored-record';

/** For one view, with the budget that `group describe` has. */
export class FirstUnread {
  readonly #meter = new Meter();
  #lookUps = 0;
  #misses = 0;

  constructor(
    private readonly context: Context,
    private readonly lookUpsMax = Number.POSITIVE_INFINITY,
  ) {}

  get isExhausted(): boolean {
    return (
      this.#lookUps >= this.lookUpsMax || this.#misses >= MISSES_MAX || this.#meter.bytes >= BUDGET_BYTES
    );
  }

  /** `none`: the range has only markers and aborted records. null: unknown, as without Read on the topic. */
  async find(unread: Range): Promise<StoredRecord | 'none' | null> {
    if (this.isExhausted || !seesTopic(this.context, unread.topic, Operation.read)) return null;
    this.#lookUps++;
    const range = { ...unread };
    const bytesMax = this.#meter.bytes + PARTITION_BUDGET_BYTES;
    const options = {
      isBackward: false,
      showHidden: false,
      expected: 1,
      isExhausted: () => this.#meter.bytes > bytesMax,
    };
    const next = await scan(this.context, range, options, this.#meter).next().catch(unlessExpected);
    if (next?.done && range.startOffset >= range.endOffset) return 'none';
    this.#misses++;
    return next?.value ?? null;
  }
}

/** null for a record without a timestamp. */
export const ageOf = (timestampMs: number, { nowMs }: Context): number | null =>
  timestampMs < 0 ? null : Math.max(0, nowMs - timestampMs);
