/**
 * The locations of some batches of a segment: slot, index, base offset and position. This is only a cache;
 * the row file has all of them. When it is full, every second point is removed and the spacing doubles.
 */
const POINTS_MAX = 1024;
const SPACING_BYTES = 65_536;
const SPACING_SLOTS = 128;
const COLUMNS = 5;

/**
 * Near the beginning of a segment no point is needed, and most segments are not longer than that.
 */
export const isNear = (slot: number, position: number): boolean =>
  slot < SPACING_SLOTS && position < SPACING_BYTES;

export interface Point {
  readonly slot: number;
  readonly index: number;
  readonly offset: number;
  readonly position: number;
  /** Largest timestamp of all batches before this point; Infinity when not known. */
  readonly maxTimestampBefore: number;
}

export class SparseIndex {
  #rows: number[] = [];
  #count = 0;
  #spacing = 1;

  get count(): number {
    return this.#count;
  }

  /** Whether a point is far enough behind the last one. */
  wants(slot: number, position: number): boolean {
    if (this.#count === 0) return true;
    const last = (this.#count - 1) * COLUMNS;
    const isFar =
      position - this.#rows[last + 3]! >= SPACING_BYTES * this.#spacing ||
      slot - this.#rows[last]! >= SPACING_SLOTS * this.#spacing;
    return isFar && slot > this.#rows[last]!;
  }

  /** Appends a point, unless it is too close to the last one. */
  add(slot: number, index: number, offset: number, position: number, maxTimestampBefore: number): void {
    if (!this.wants(slot, position)) return;
    if (this.#count === POINTS_MAX) this.#thin();
    const at = this.#count * COLUMNS;
    this.#rows[at] = slot;
    this.#rows[at + 1] = index;
    this.#rows[at + 2] = offset;
    this.#rows[at + 3] = position;
    this.#rows[at + 4] = maxTimestampBefore;
    this.#count++;
  }

  at(number: number): Point | null {
    if (number < 0 || number >= this.#count) return null;
    const at = number * COLUMNS;
    return {
      slot: this.#rows[at]!,
      index: this.#rows[at + 1]!,
      offset: this.#rows[at + 2]!,
      position: this.#rows[at + 3]!,
      maxTimestampBefore: this.#rows[at + 4]!,
    };
  }

  /** Number of the last point whose base offset is at most `offset`, or -1. */
  lastAtOffset(offset: number): number {
    return this.#last(2, offset);
  }

  /** Number of the last point whose index is at most `index`, or -1. */
  lastAtIndex(index: number): number {
    return this.#last(1, index);
  }

  /** Number of the last point before which every batch has a smaller timestamp, or -1. */
  lastBeforeTimestamp(timestamp: number): number {
    let found = -1;
    for (let number = 0; number < this.#count; number++) {
      if (this.#rows[number * COLUMNS + 4]! >= timestamp) break;
      found = number;
    }
    return found;
  }

  /** Removes the points from `slot` on. */
  truncate(slot: number): void {
    while (this.#count > 0 && this.#rows[(this.#count - 1) * COLUMNS]! >= slot) this.#count--;
  }

  #last(column: number, value: number): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#rows[middle * COLUMNS + column]! <= value) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  #thin(): void {
    for (let number = 1; number * 2 < this.#count; number++) {
      this.#rows.copyWithin(number * COLUMNS, number * 2 * COLUMNS, (number * 2 + 1) * COLUMNS);
    }
    this.#count = Math.ceil(this.#count / 2);
    this.#spacing *= 2;
  }
}
