/**
 * When a primary key changes, PostgreSQL does not send the row's large values again, and only the records of the old
 * key have them. A first read of the topic finds those keys, and a second one keeps their last rows.
 */
import { inheritValues, sizeBytesOf, type Version, withChange } from './table-versions';

const ID_BYTES = 100;

export class KeyChanges {
  readonly #oldKeys = new Map<string, readonly Version[]>();
  /** By `Version.keyChange`; null if that names several changes. */
  readonly #oldRows = new Map<string, Version | null>();
  #sizeBytes = 0;

  /** @param sizeBytesMax  Beyond it, rows keep their placeholders. */
  constructor(private readonly sizeBytesMax: number) {}

  addOldKey(id: string): void {
    if (this.#oldKeys.has(id) || this.#sizeBytes > this.sizeBytesMax / 2) return;
    this.#oldKeys.set(id, []);
    this.#sizeBytes += ID_BYTES + 2 * id.length;
  }

  isOldKey(id: string): boolean {
    return this.#oldKeys.has(id);
  }

  /** Takes the changes of the second read. */
  follow(id: string, change: Version): void {
    const versions = this.#oldKeys.get(id);
    if (versions === undefined) return;
    const { keyChange, partition, row, table } = change;
    const old = versions.find((version) => version.partition === partition && version.table === table);
    if (
      row === null &&
      keyChange !== undefined &&
      old?.row &&
      this.#oldRows.get(keyChange)?.row !== old.row
    ) {
      this.#oldRows.set(keyChange, this.#oldRows.has(keyChange) ? null : old);
      this.#sizeBytes += sizeBytesOf(keyChange, [old]);
    }
    const next = withChange(versions, { ...change });
    this.#oldKeys.set(id, next);
    this.#sizeBytes += sizeBytesOf(id, next) - sizeBytesOf(id, versions);
    if (this.#sizeBytes <= this.sizeBytesMax) return;
    // A later record could have contradicted any of the rows.
    this.#oldKeys.clear();
    this.#oldRows.clear();
  }

  /** Replaces placeholders with the values that the row had under its earlier keys. */
  complete(version: Version): void {
    const visited = new Set<Version>();
    let old = this.#oldRows.get(version.keyChange ?? '');
    for (
      ;
      old && version.hasPlaceholders && !visited.has(old);
      old = this.#oldRows.get(old.keyChange ?? '')
    ) {
      visited.add(old);
      inheritValues(version, old);
    }
  }
}
