/** The subscribers of one topic, ordered by load, to choose the next receiver and donor of a partition. */
export class Loads {
  /** Members, the least loaded first; their loads change while this is in use. */
  readonly #members: number[];
  readonly #loadOf: (member: number) => number;
  /** Members below this index have had their turn at `#lowest`. */
  #lowEnd = 0;
  #lowNext = 0;
  #lowest: number;
  /** Members from `#highStart` up to `#highEnd` have the load `#highest`. */
  #highStart: number;
  #highEnd: number;
  #highNext: number;
  #highest: number;

  constructor(members: readonly number[], loadOf: (member: number) => number) {
    this.#loadOf = loadOf;
    this.#members = [...members].sort((one, other) => loadOf(one) - loadOf(other) || one - other);
    const { length } = this.#members;
    this.#lowest = this.#loadAt(0) - 1;
    this.#highest = this.#loadAt(length - 1) + 1;
    this.#highStart = length;
    this.#highEnd = length;
    this.#highNext = length - 1;
  }

  /** Difference in partition count between the most and the least loaded member. */
  get difference(): number {
    return this.#loadAt(this.#members.length - 1) - this.#loadAt(0);
  }

  /** Would moving a partition from the last donor to the last receiver fail to improve the balance? */
  get isEven(): boolean {
    return this.#highest - this.#lowest <= 1;
  }

  /** The next member to get a partition: all with the lowest load take turns, then those with the next. */
  nextTaker(): number {
    if (this.#lowNext >= this.#lowEnd) {
      this.#lowest++;
      while (this.#lowEnd < this.#members.length && this.#loadAt(this.#lowEnd) === this.#lowest)
        this.#lowEnd++;
      this.#lowNext = 0;
    }
    return this.#members[this.#lowNext++]!;
  }

  /**
   * The next member to give a partition away, from the highest load down; null if none is left.
   *
   * @param hasAny  A member without a partition of this topic is not asked again.
   */
  nextGiver(hasAny: (member: number) => boolean): number | null {
    for (;;) {
      if (this.#highNext < this.#highStart) this.#lowerHighest();
      if (this.#highNext < 0) return null;
      const at = this.#highNext--;
      const member = this.#members[at]!;
      if (hasAny(member)) return member;
      this.#highEnd--;
      this.#members[at] = this.#members[this.#highEnd]!;
      this.#members[this.#highEnd] = member;
    }
  }

  #lowerHighest(): void {
    const isNoneLeft = this.#highEnd <= this.#highStart && this.#highStart > 0;
    this.#highest = isNoneLeft ? this.#loadAt(this.#highStart - 1) : this.#highest - 1;
    while (this.#highStart > 0 && this.#loadAt(this.#highStart - 1) === this.#highest) this.#highStart--;
    this.#highNext = this.#highEnd - 1;
  }

  #loadAt(at: number): number {
    return this.#loadOf(this.#members[at]!);
  }
}
