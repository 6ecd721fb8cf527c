/**
 * Registries spell one key in several ways, and compaction treats each spelling as a key of its own. Deleting needs
 * a tombstone for every spelling that has a value in the log, or the value returns when tombstones expire.
 */
export class KeySpellings {
  /** By our own spelling: the other spellings that have a value. */
  readonly #foreign = new Map<string, Set<string>>();
  /** By our own spelling: the spellings that still have a value although their key is deleted. */
  readonly #leftovers = new Map<string, Set<string>>();

  /** @param isApplied  false if the value was ignored. */
  noteValue(key: string, spelling: string, isApplied: boolean): void {
    if (isApplied) this.#leftovers.delete(key);
    if (spelling !== key) this.#foreign.set(key, (this.#foreign.get(key) ?? new Set()).add(spelling));
  }

  /** @param wasLive  The key had a value until now. */
  noteTombstone(key: string, spelling: string, wasLive: boolean): void {
    if (wasLive) this.noteRemoval(key);
    for (const map of [this.#foreign, this.#leftovers]) {
      const spellings = map.get(key);
      if (spellings?.delete(spelling) && spellings.size === 0) map.delete(key);
    }
  }

  /** The key was deleted without a tombstone of its own. */
  noteRemoval(key: string): void {
    this.#leftovers.set(key, new Set(this.of(key)));
  }

  /** Our own spelling comes first. */
  of(key: string): readonly string[] {
    return [key, ...(this.#foreign.get(key) ?? [])];
  }

  *leftovers(): Iterable<string> {
    for (const spellings of this.#leftovers.values()) yield* spellings;
  }
}
