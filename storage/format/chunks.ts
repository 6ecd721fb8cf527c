/** Large state is a list of immutable chunks, so that a checkpoint recognizes by identity what it has written before. */
import { crc32c } from '../../protocol/batch';
import type { Chunk } from '../types';
import { FieldWriter } from './fields';

/** A reference to a smaller chunk would save too little. */
const SHARED_SIZE_BYTES_MIN = 256;
const CHECKSUM_SIZE_BYTES = 64 << 10;

export const sizeOfChunk = (chunk: Chunk): number => ('latin1' in chunk ? chunk.latin1.length : chunk.length);

export const sizeOfChunks = (chunks: readonly Chunk[]): number =>
  chunks.reduce((sum, chunk) => sum + sizeOfChunk(chunk), 0);

/** Returns the position after the copy. */
export const copyChunk = (chunk: Chunk, target: Buffer, at: number): number =>
  at + ('latin1' in chunk ? target.write(chunk.latin1, at, 'latin1') : chunk.copy(target, at));

export function joinChunks(chunks: readonly Chunk[]): Buffer {
  const bytes = Buffer.allocUnsafe(sizeOfChunks(chunks));
  let at = 0;
  for (const chunk of chunks) at = copyChunk(chunk, bytes, at);
  return bytes;
}

/** The CRC-32C of the joined chunks. `memory` is overwritten, and saves an allocation. */
export function checksumOfChunks(chunks: readonly Chunk[], memory?: Buffer): number {
  // Each call of the checksum function has a fixed cost, so it gets many chunks at once.
  let scratch = memory ?? Buffer.allocUnsafe(Math.min(sizeOfChunks(chunks), CHECKSUM_SIZE_BYTES));
  let checksum = 0;
  let end = 0;
  for (const chunk of chunks) {
    const sizeBytes = sizeOfChunk(chunk);
    if (end + sizeBytes > scratch.length) {
      checksum = crc32c(scratch, 0, end, checksum);
      end = 0;
      if (sizeBytes > scratch.length) scratch = Buffer.allocUnsafe(sizeBytes);
    }
    end = copyChunk(chunk, scratch, end);
  }
  return crc32c(scratch, 0, end, checksum);
}

/** Writes fields, and notes where large chunks belong among them without copying those. */
export class ChunkWriter extends FieldWriter {
  /** Each belongs before the byte `at` of `view()`. */
  readonly shared: { readonly at: number; readonly chunk: Chunk }[] = [];
  sharedSizeBytes = 0;

  chunk(chunk: Chunk): void {
    const sizeBytes = sizeOfChunk(chunk);
    if (sizeBytes < SHARED_SIZE_BYTES_MIN) return this.raw('latin1' in chunk ? joinChunks([chunk]) : chunk);
    this.shared.push({ at: this.sizeBytes, chunk });
    this.sharedSizeBytes += sizeBytes;
  }

  /** Appends everything that `other` has written. */
  append(other: ChunkWriter): void {
    for (const { at, chunk } of other.shared) this.shared.push({ at: this.sizeBytes + at, chunk });
    this.sharedSizeBytes += other.sharedSizeBytes;
    this.raw(other.view());
  }

  /** The fields with all chunks in their places. */
  joined(): Buffer {
    const fields = this.view();
    if (this.shared.length === 0) return fields;
    const chunks: Chunk[] = [];
    let from = 0;
    for (const { at, chunk } of this.shared) {
      chunks.push(fields.subarray(from, at), chunk);
      from = at;
    }
    chunks.push(fields.subarray(from));
    return joinChunks(chunks);
  }
}

/**
 * Encodes a list in runs of items, and returns the same chunk for a run as long as it has the same items. Items must
 * not change. They may be removed anywhere, but added only at the end.
 */
export class ListEncoder<Item extends object> {
  /** By their first item. */
  readonly #runs = new WeakMap<
    Item,
    { readonly count: number; readonly last: Item; readonly bytes: Buffer }
  >();
  readonly #runLength: number;
  readonly #encode: (items: readonly Item[]) => Buffer;

  constructor(runLength: number, encode: (items: readonly Item[]) => Buffer) {
    this.#runLength = runLength;
    this.#encode = encode;
  }

  /** `rest` are the items after the last run. They include the last item, which therefore may still change. */
  encode(items: readonly Item[]): { readonly chunks: Buffer[]; readonly rest: readonly Item[] } {
    const chunks: Buffer[] = [];
    let at = 0;
    while (at + this.#runLength < items.length) {
      let run = this.#runs.get(items[at]!);
      if (run === undefined || items[at + run.count - 1] !== run.last) {
        let count = 1;
        while (count < this.#runLength && !this.#runs.has(items[at + count]!)) count++;
        run = { count, last: items[at + count - 1]!, bytes: this.#encode(items.slice(at, at + count)) };
        this.#runs.set(items[at]!, run);
      }
      chunks.push(run.bytes);
      at += run.count;
    }
    return { chunks, rest: items.slice(at) };
  }
}
