/** Sets of strings by key. Most keys have one value, which is stored without a set to save memory. */
export class Multimap {
  readonly #values = new Map<string, string | Set<string>>();

  get(key: string): Iterable<string> {
    const values = this.#values.get(key);
    return typeof values === 'string' ? [values] : (values ?? []);
  }

  add(key: string, value: string): void {
    const values = this.#values.get(key);
    if (values === undefined) this.#values.set(key, value);
    else if (typeof values !== 'string') values.add(value);
    else if (values !== value) this.#values.set(key, new Set([values, value]));
  }

  delete(key: string, value: string): void {
    const values = this.#values.get(key);
    const wasLast = typeof values === 'object' ? values.delete(value) && values.size === 0 : values === value;
    if (wasLast) this.#values.delete(key);
  }

  clear(): void {
    this.#values.clear();
  }
}
