/** The properties of a formatter or a line reader, which remember which of them were read. */
export class Properties {
  readonly #values: ReadonlyMap<string, string>;
  readonly #unread: Set<string>;
  readonly #invalid: string[] = [];

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values;
    this.#unread = new Set(values.keys());
  }

  text(key: string): string | undefined {
    this.#unread.delete(key);
    return this.#values.get(key);
  }

  /** As in Kafka, every value but `true` is false. */
  isTrue(key: string, byDefault = false): boolean {
    const value = this.text(key)?.trim().toLowerCase() ?? String(byDefault);
    if (value !== 'true' && value !== 'false')
      this.#invalid.push(`${key}=${value} is neither true nor false, and counts as false`);
    return value === 'true';
  }

  /** To be called when `user` has read all that it applies. */
  warnings(user: string): readonly string[] {
    const unread = [...this.#unread].join(', ');
    return [
      ...this.#invalid,
      ...(unread === '' ? [] : [`${user} does not apply these properties: ${unread}`]),
    ];
  }
}
