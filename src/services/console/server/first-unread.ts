/** Finds the record at which a group stands in a partition. */
import { Operation } from '../../../security/authorizer/actions';
import { type Context, seesTopic } from './context';
import { unlessExpected } from './errors';
import type { Range } from './ranges';
import { Meter, scan } from './scan';
import type { StoredRecord } from './stored-record';

/** For one view. Each costs a request to a broker, which returns at least one whole batch. */
const LOOK_UPS_MAX = 200;
const VIEW_BUDGET_BYTES = 32 * 1024 * 1024;
const PARTITION_BUDGET_BYTES = 1024 * 1024;

export class FirstUnread {
  readonly #meter = new Meter();
  #lookUps = 0;

  constructor(private readonly context: Context) {}

  get isExhausted(): boolean {
    return this.#lookUps >= LOOK_UPS_MAX || this.#meter.bytes >= VIEW_BUDGET_BYTES;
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
    if (next === null) return null;
    return next.done !== true ? next.value : range.startOffset < range.endOffset ? null : 'none';
  }
}

/** null for a record without a timestamp. */
export const ageOf = (timestampMs: number, { nowMs }: Context): number | null =>
  timestampMs < 0 ? null : Math.max(0, nowMs - timestampMs);
