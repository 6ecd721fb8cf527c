/** Collects the records of one write, and adds those that keep the log correct under compaction. */
import { contextOf } from './names';
import { maxIdRecord, printKey, type RecordKey, tombstone } from './records';
import type { RegistryState } from './state';
import type { SchemasRecord, SubjectVersion } from './types';

/** Repairs fill a batch only up to this size, half of a default batch. */
const SWEEP_SIZE_BYTES_MAX = 512 * 1024;
const RECORD_OVERHEAD_BYTES = 16;

export class RecordBatch {
  readonly #records: SchemasRecord[] = [];
  /** Contexts whose highest id may lose its last record. */
  readonly #shrinking = new Set<string>();

  constructor(private readonly state: RegistryState) {}

  put(record: SchemasRecord): void {
    this.#records.push(record);
  }

  remove(key: RecordKey): void {
    for (const spelling of this.state.spellings.of(printKey(key))) this.put(tombstone(spelling));
  }

  removeVersion({ subject, version }: SubjectVersion): void {
    this.#shrinking.add(contextOf(subject));
    this.remove({ keytype: 'SCHEMA', subject, version });
  }

  finish(): readonly SchemasRecord[] {
    if (this.#records.length === 0) return [];
    const head = [...this.#shrinking].map((context) => this.#maxIdRecord(context));
    let sizeBytes = [...head, ...this.#records].reduce((sum, record) => sum + sizeOf(record), 0);
    // These come first, because the write may use one of their keys again.
    for (const record of this.#repairs()) {
      sizeBytes += sizeOf(record);
      if (sizeBytes > SWEEP_SIZE_BYTES_MAX) break;
      head.push(record);
    }
    return [...head, ...this.#records];
  }

  /** What another registry's deletions left undone. The ids come first, since a tombstone may erase their last trace. */
  *#repairs(): Iterable<SchemasRecord> {
    for (const context of this.state.contextsWithUnrecordedId())
      if (!this.#shrinking.has(context)) yield this.#maxIdRecord(context);
    for (const spelling of this.state.spellings.leftovers()) yield tombstone(spelling);
  }

  #maxIdRecord(context: string): SchemasRecord {
    return maxIdRecord(context, this.state.maxId(context));
  }
}

export const sizeOf = ({ key, value }: SchemasRecord): number =>
  RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
