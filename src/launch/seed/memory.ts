/** Keeps the reading of seed files within the broker's memory. */
import { DEFAULT_MEMORY_PLAN } from '../../host/memory-plan';

/** An entry is copied several times between its file and the log. */
const BYTES_PER_ENTRY_BYTE = 32;
/** A parsed value takes up to 300 bytes and is parsed several times, and the start leaves its garbage uncollected for long. */
const BYTES_PER_ENTRY_VALUE = 8_192;
const KEPT_SHARE = 1 / 8;

/** For data that stays in memory for as long as the broker runs. */
class Allowance {
  #usedBytes = 0;

  constructor(readonly bytesMax: number) {}

  maybeTake(sizeBytes: number): boolean {
    if (this.#usedBytes + sizeBytes > this.bytesMax) return false;
    this.#usedBytes += sizeBytes;
    return true;
  }
}

export class SeedMemory {
  readonly entryLimits: { readonly sizeBytesMax: number; readonly valuesMax: number };
  /** For the content of pipes and small files. */
  readonly files: Allowance;
  /** For topics, partitions, offsets and schemas. */
  readonly definitions: Allowance;

  constructor(totalBytes = DEFAULT_MEMORY_PLAN.totalBytes) {
    this.entryLimits = {
      sizeBytesMax: Math.floor(totalBytes / BYTES_PER_ENTRY_BYTE),
      valuesMax: Math.floor(totalBytes / BYTES_PER_ENTRY_VALUE),
    };
    this.files = new Allowance(Math.floor(totalBytes * KEPT_SHARE));
    this.definitions = new Allowance(Math.floor(totalBytes * KEPT_SHARE));
  }
}
