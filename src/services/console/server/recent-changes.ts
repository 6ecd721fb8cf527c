/** Keeps a change from being made twice when the browser repeats its request. */
import { ConsoleError } from './errors';

/** The repetition follows at once, so few ids are needed. */
const IDS_MAX = 1000;
const ID_LENGTH_MAX = 64;

export class RecentChanges {
  readonly #ids = new Set<string>();

  /** @throws ConsoleError  if a request with this id has been admitted before. */
  admit(header: string | string[] | undefined): void {
    if (typeof header !== 'string') return;
    const id = header.slice(0, ID_LENGTH_MAX);
    if (this.#ids.has(id))
      throw new ConsoleError('unavailable', 'The connection broke after the broker had received the request');
    if (this.#ids.add(id).size > IDS_MAX) this.#ids.delete(this.#ids.values().next().value!);
  }
}
