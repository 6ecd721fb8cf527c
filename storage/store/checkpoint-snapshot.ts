/**
 * A point-in-time snapshot of all logs for a manifest. Encoding ten thousand logs takes a tenth of a second,
 * so they are encoded in slices. A log that is about to change before its turn is encoded first.
 */
import { ChunkWriter } from '../format/chunks';
import type { Log } from '../log/log';
import { encodeExtras, encodeLog } from './manifest';

/** Most logs need less. */
const LOG_SIZE_BYTES = 256;
/** A byte of a large chunk is at most checksummed, which costs about this much less than encoding one. */
const CHUNK_DISCOUNT = 32;

export class CheckpointSnapshot {
  readonly #logs: readonly Log[];
  /** Null when the snapshot is not wanted any more. */
  #fields: ChunkWriter | null;
  readonly #extras = new ChunkWriter();
  /** All logs before this position are encoded. */
  #next = 0;

  constructor(logs: readonly Log[]) {
    this.#logs = logs;
    this.#fields = new ChunkWriter(LOG_SIZE_BYTES * (logs.length + 1));
    this.#fields.uint32(logs.length);
    for (const log of logs) log.checkpoint.snapshot = this;
  }

  get isWhole(): boolean {
    return this.#next === this.#logs.length;
  }

  /** The logs section of a manifest. Valid only when the snapshot is complete. */
  get fields(): ChunkWriter {
    return this.#fields!;
  }

  /**
   * Encodes the next logs until they reach `sizeBytes` or a little more.
   *
   * @param prepare  Called with each log before it is encoded. It may save a state, but must change nothing
   *   else.
   */
  takeSome(sizeBytes: number, prepare: (log: Log) => void): void {
    if (this.isWhole) return;
    const fields = this.#fields!;
    const takenBytes = (): number => fields.sizeBytes + fields.sharedSizeBytes / CHUNK_DISCOUNT;
    const endBytes = takenBytes() + sizeBytes;
    for (; !this.isWhole && takenBytes() < endBytes; this.#next++) {
      const log = this.#logs[this.#next]!;
      if (log.checkpoint.snapshot !== this) continue;
      prepare(log);
      this.take(log);
    }
    if (this.isWhole) fields.append(this.#extras);
  }

  /** Encodes a log that is not in the snapshot yet. */
  take(log: Log): void {
    log.checkpoint.snapshot = null;
    if (this.#fields === null) return;
    log.checkpoint.captured(log.savedState?.index ?? 0);
    encodeLog(this.#fields, log);
    encodeExtras(this.#extras, log);
  }

  drop(): void {
    this.#fields = null;
  }
}
