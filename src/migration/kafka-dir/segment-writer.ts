/** Writes the segment files of one partition in Kafka's layout. Kafka builds the indexes when it loads them. */

import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { baseOffsetOf, nextOffsetOf, sizeBytesOf } from '../../../protocol/batch';
import { DIRECTORY_MODE } from '../../base/file-modes';
import { syncDirectory } from '../../data-dir/files';
import { SEGMENT_OFFSETS_MAX, segmentName } from './segments';

const SEGMENT_SIZE_BYTES_MAX = 1 << 30;

export class SegmentWriter {
  readonly #folder: string;
  readonly #startOffset: number;
  #file: FileHandle | null = null;
  #baseOffset = 0;
  #sizeBytes = 0;
  /** -1 before the first batch. */
  #nextOffset = -1;

  /** @param startOffset  May lie inside the first batch, or in a gap before it. */
  constructor(folder: string, startOffset: number) {
    this.#folder = folder;
    this.#startOffset = startOffset;
  }

  /** @param batches  Whole batches with ascending offsets, perhaps with gaps. */
  async add(batches: Buffer, startsSegment = false): Promise<void> {
    let from = 0;
    for (let at = 0; at < batches.length; at += sizeBytesOf(batches, at)) {
      const baseOffset = baseOffsetOf(batches, at);
      const nextOffset = nextOffsetOf(batches, at);
      if (this.#file === null) await this.#roll(Math.min(this.#startOffset, baseOffset));
      const isFull =
        (startsSegment && at === 0) || this.#sizeBytes + sizeBytesOf(batches, at) > SEGMENT_SIZE_BYTES_MAX;
      if ((isFull && this.#sizeBytes > 0) || nextOffset - 1 - this.#baseOffset > SEGMENT_OFFSETS_MAX) {
        await this.#file!.appendFile(batches.subarray(from, at));
        await this.#roll(baseOffset);
        from = at;
      }
      this.#sizeBytes += sizeBytesOf(batches, at);
      this.#nextOffset = nextOffset;
    }
    await this.#file?.appendFile(batches.subarray(from));
  }

  /** The files are durable when this resolves. An empty last segment keeps an end offset beyond the last batch. */
  async finish(endOffset: number): Promise<void> {
    if (this.#file === null) await this.#roll(this.#startOffset);
    if (endOffset > Math.max(this.#nextOffset, this.#baseOffset)) await this.#roll(endOffset);
    await this.#file!.sync();
    await this.close();
    await syncDirectory(this.#folder);
  }

  /** Releases the open file after an error. Does nothing after `finish`. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  async #roll(baseOffset: number): Promise<void> {
    if (this.#file === null) await mkdir(this.#folder, { recursive: true, mode: DIRECTORY_MODE });
    else await this.#file.sync();
    await this.close();
    this.#file = await open(join(this.#folder, segmentName(baseOffset)), 'ax');
    this.#baseOffset = baseOffset;
    this.#sizeBytes = 0;
  }
}
