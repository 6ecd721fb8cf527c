/**
 * The ids of the most recently deleted topics. They prove to a broker that a log is obsolete: that the image
 * lacks a topic proves nothing, because the metadata may have been lost or rolled back.
 */

/** A broker that was down during more deletions sets the logs of the earliest ones aside. */
const IDS_MAX = 10_000;

export class DeletedTopics implements Iterable<string> {
  /** Oldest deletion first. */
  readonly #ids = new Set<string>();

  has(topicId: string): boolean {
    return this.#ids.has(topicId);
  }

  add(topicId: string): void {
    this.#ids.add(topicId);
    if (this.#ids.size > IDS_MAX) this.#ids.delete(this.#ids.values().next().value!);
  }

  /** The topic exists: its deletion was never committed, or the log is being replayed. */
  forget(topicId: string): void {
    this.#ids.delete(topicId);
  }

  [Symbol.iterator](): Iterator<string> {
    return this.#ids.values();
  }
}
