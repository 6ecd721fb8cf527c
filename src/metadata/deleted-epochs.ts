/**
 * The highest leader epochs of deleted topics, by name. A topic with the name of a deleted one begins above
 * it: clients remember epochs by name, and some never accept a lower one.
 */

/** Above this limit, the epochs of the earliest deleted topics are merged into one that applies to all names. */
const NAMES_MAX = 1_000;
/**
 * Assumed for a deletion without an epoch: one written by an earlier release, or of a topic without a known
 * leader.
 */
const ELECTIONS_UNKNOWN = 1_000;
/** Leaves room for a billion elections below the end of int32. */
const EPOCH_MAX = 2 ** 30;

export interface DeletedEpoch {
  readonly name: string;
  readonly leaderEpoch: number;
}

export class DeletedEpochs {
  /** Oldest deletion first. */
  readonly #byName = new Map<string, number>();
  /** Applies to every name that is not in the map. */
  #others = 0;
  readonly #namesMax: number;

  constructor(namesMax = NAMES_MAX) {
    this.#namesMax = namesMax;
  }

  /** The first leader of a new topic with this name has a higher epoch. */
  of(name: string): number {
    return this.#byName.get(name) ?? this.#others;
  }

  /** The highest epoch of any name. */
  get highest(): number {
    return Math.max(this.#others, ...this.#byName.values());
  }

  /** @param leaderEpoch  -1: not known. */
  deleted(name: string, leaderEpoch: number): void {
    const before = this.of(name);
    const highest = leaderEpoch < 0 ? before + ELECTIONS_UNKNOWN : Math.max(before, leaderEpoch);
    this.#byName.delete(name);
    this.#byName.set(name, Math.min(highest, EPOCH_MAX));
    if (this.#byName.size <= this.#namesMax) return;
    for (const [oldest, epoch] of this.#byName) {
      this.#byName.delete(oldest);
      this.#others = Math.max(this.#others, epoch);
      return;
    }
  }

  clear(): void {
    this.#byName.clear();
    this.#others = 0;
  }

  /** Oldest first; the name '' stands for all that are not listed. */
  entries(): readonly DeletedEpoch[] {
    const listed = [...this.#byName].map(([name, leaderEpoch]) => ({ name, leaderEpoch }));
    return this.#others === 0 ? listed : [{ name: '', leaderEpoch: this.#others }, ...listed];
  }

  /** Replaces the contents with a result of `entries`. */
  restore(entries: readonly DeletedEpoch[]): void {
    this.clear();
    for (const { name, leaderEpoch } of entries) {
      if (name === '') this.#others = leaderEpoch;
      else this.#byName.set(name, leaderEpoch);
    }
  }
}
