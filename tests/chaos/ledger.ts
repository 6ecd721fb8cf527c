import { Promises } from '../support/ledger';

export const VALUE_SIZE_BYTES = 100;

export interface CheckResult {
  readonly acknowledged: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly reordered: number;
}

/** Each batch is resent until it is acknowledged: all numbers below a mark must exist, once and in order. */
export class Ledger extends Promises {
  acknowledge(partition: number, count: number): void {
    this.acknowledged[partition]! += count;
  }

  /** The number in a value, which must belong to this partition. */
  numberOf(partition: number, value: Buffer | null): number {
    const number = this.numberIn(partition, value);
    if (value?.length === VALUE_SIZE_BYTES && !Number.isNaN(number)) return number;
    this.violate(`partition ${partition}: a record that nobody wrote there`);
    return -1;
  }

  /** @param found  By partition: the numbers in the log, in its order. */
  check(found: readonly (readonly number[])[]): CheckResult {
    let [lost, duplicated, reordered] = [0, 0, 0];
    for (const [partition, numbers] of found.entries()) {
      const seen = new Set<number>();
      let last = -1;
      for (const number of numbers) {
        if (seen.has(number)) duplicated++;
        else if (number < last) reordered++;
        seen.add(number);
        last = Math.max(last, number);
      }
      for (let number = 0; number < this.acknowledged[partition]!; number++) if (!seen.has(number)) lost++;
    }
    return { acknowledged: this.total, lost, duplicated, reordered };
  }
}
