/** A map that drops its least recently used entries when their weights exceed a limit. */
export class BoundedCache<Key, Value> {
  readonly #entries = new Map<Key, { readonly value: Value; readonly weight: number; isUsed: boolean }>();
  #weight = 0;

  constructor(private readonly weightMax: number) {}

  get(key: Key): Value | undefined {
    const entry = this.#entries.get(key);
    if (entry !== undefined) entry.isUsed = true;
    return entry?.value;
  }

  set(key: Key, value: Value, weight: number): void {
    this.#weight += weight - (this.#entries.get(key)?.weight ?? 0);
    this.#entries.set(key, { value, weight, isUsed: true });
    // Second chance: a read only sets a flag, so that it costs no more than a look-up.
    for (const [oldKey, old] of this.#entries) {
      if (this.#weight <= this.weightMax) break;
      this.#entries.delete(oldKey);
      if (old.isUsed) this.#entries.set(oldKey, { ...old, isUsed: false });
      else this.#weight -= old.weight;
    }
  }
}
