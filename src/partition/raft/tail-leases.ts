import { abandonAll, type Lease } from '../../base/lease';
import type { LeasedEntry } from '../../cluster/types';

/** Owns the memory of the entries that a leader keeps in Raft's tail, from where it may send them at any time. */
export class TailLeases {
  /** Oldest first. */
  readonly #indexes: number[] = [];
  readonly #leases: Lease[] = [];

  get isEmpty(): boolean {
    return this.#leases.length === 0;
  }

  retain(entries: readonly LeasedEntry[]): void {
    for (const { index, lease } of entries) {
      if (lease == null) continue;
      lease.retain();
      this.#indexes.push(index);
      this.#leases.push(lease);
    }
  }

  /** The entries below `index` have left the tail, and the links have got every message that contains them. */
  releaseBelow(index: number): void {
    let count = 0;
    while (count < this.#indexes.length && this.#indexes[count]! < index) this.#leases[count++]!.release();
    if (count === 0) return;
    this.#indexes.splice(0, count);
    this.#leases.splice(0, count);
  }

  abandon(): void {
    abandonAll(this.#leases);
  }
}
