/** Together they bound the memory of a connection to some 20 KB. */
const TOPICS_MAX = 64;
const NAME_LENGTH_MAX = 249;

/**
 * Caches one client's allowed topics for one version of the ACLs, since producers and consumers request the
 * same topics repeatedly.
 */
export class AllowedTopics {
  #edition = -1;
  /** By name, with a bit for each operation. */
  #operations: Map<string, number> | null = null;

  has(edition: number, operation: number, name: string): boolean {
    return edition === this.#edition && ((this.#operations?.get(name) ?? 0) & (1 << operation)) !== 0;
  }

  add(edition: number, operation: number, name: string): void {
    if (this.#operations === null || edition !== this.#edition) this.#operations = new Map();
    this.#edition = edition;
    if (this.#operations.size >= TOPICS_MAX || name.length > NAME_LENGTH_MAX) return;
    this.#operations.set(name, (this.#operations.get(name) ?? 0) | (1 << operation));
  }
}
