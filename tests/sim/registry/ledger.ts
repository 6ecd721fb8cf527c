/** What clients have been told about schemas, and the guarantees that follow from it. */
import type { RegistryView } from '../../../src/services/registry/state/view';
import { check } from '../violation';

/** Each text is registered under one subject, and once. */
interface Entry {
  readonly text: string;
  readonly subject: string;
  readonly version: number;
  /** Ticks of the ledger. */
  readonly seenAt: number;
  erasedAt: number | null;
}

const CONTEXT = '.';
const nameOf = (text: string): string => text.slice(0, 24);

export class SchemaLedger {
  readonly #entries = new Map<number, Entry>();
  readonly #ids = new Map<string, number>();
  /** Texts whose permanent deletion has been requested. */
  readonly #doomed = new Set<string>();
  #ticks = 0;
  highestId = 0;

  /** @param prefix  Other subjects belong to clients that keep no ledger. */
  constructor(private readonly prefix = '') {}

  get count(): number {
    return this.#entries.size;
  }

  /** Orders the start of an operation after all results so far. */
  tick(): number {
    return ++this.#ticks;
  }

  /** A broker has given out this id, in a response to a write or a read. */
  saw(id: number, text: string, subject: string, version: number): void {
    const known = this.#entries.get(id);
    const describe = (one: Pick<Entry, 'subject' | 'text' | 'version'>): string =>
      `${nameOf(one.text)} as version ${one.version} of ${one.subject}`;
    if (known !== undefined) {
      const isSame = known.text === text && known.subject === subject && known.version === version;
      check(
        isSame,
        () =>
          `one schema for each id: ${id} is ${describe(known)}, and ${describe({ text, subject, version })}`,
      );
      return;
    }
    check(
      !this.#ids.has(text),
      () => `a write takes effect once: ${nameOf(text)} has ids ${this.#ids.get(text)} and ${id}`,
    );
    this.#ids.set(text, id);
    this.#entries.set(id, { text, subject, version, seenAt: this.tick(), erasedAt: null });
    this.highestId = Math.max(this.highestId, id);
  }

  willErase(text: string): void {
    this.#doomed.add(text);
  }

  erased(id: number): void {
    this.#entries.get(id)!.erasedAt = this.tick();
  }

  /** Everything that a broker could serve counts as given out. */
  observe(state: RegistryView): void {
    for (const subject of state.subjects())
      for (const { schema, version } of subject.startsWith(this.prefix) ? state.versions(subject) : [])
        this.saw(schema.id, schema.schema, subject, version);
  }

  /** `state` was read after a catch-up that started at tick `since`. */
  checkCurrent(state: RegistryView, since: number, who: string): void {
    this.observe(state);
    for (const [id, { erasedAt, seenAt, subject, text, version }] of this.#entries) {
      const isThere =
        state.version(subject, version)?.schema.id === id && state.schemaById(CONTEXT, id) !== null;
      if (seenAt < since && !this.#doomed.has(text))
        check(isThere, () => `schemas stay: ${who} lacks id ${id}, ${nameOf(text)}`);
      if (erasedAt !== null && erasedAt < since)
        check(
          state.schemaById(CONTEXT, id) === null,
          () => `deleted schemas stay deleted: ${who} has id ${id}`,
        );
    }
  }
}
