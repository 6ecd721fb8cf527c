/** Reads the segment files of one partition in Kafka's layout. Indexes are ignored, and nothing is changed. */
import { type FileHandle, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  baseOffsetOf,
  batchEnd,
  batchPositions,
  HEADER_SIZE_BYTES,
  isCrcValid,
  LOG_OVERHEAD_BYTES,
  lastOffsetDeltaOf,
  magicOf,
  nextOffsetOf,
  sizeBytesOf,
} from '../../../protocol/batch';
import { open } from '../../host/node/held-files';
import { KafkaDirectoryError } from './errors';

export interface SegmentFile {
  readonly path: string;
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

export interface BatchChunk {
  /** Whole batches with valid checksums and ascending offsets. Lent until the next chunk is requested. */
  readonly batches: Buffer;
  readonly startsSegment: boolean;
}

export interface ReadOptions {
  /** Accepts an unfinished write at the end of the log, and reports it. Without this it counts as damage. */
  readonly onTornTail?: ((message: string) => void) | undefined;
  readonly chunkSizeBytes?: number | undefined;
  /** Records below it are deleted, so their batches may be damaged or have an old format. */
  readonly startOffset?: number | undefined;
}

const SEGMENT = /^(\d{20})\.log(\.swap)?$/;
const CLEANED = /^(\d{20})\..*\.cleaned$/;
const CHUNK_SIZE_BYTES = 1 << 20;
/** Bounds the memory that a damaged length can claim. Kafka's default limit for a whole request is 100 MiB. */
const BATCH_SIZE_BYTES_MAX = 128 << 20;
/** Kafka's indexes store offsets relative to the segment as int32. */
export const SEGMENT_OFFSETS_MAX = 0x7fff_ffff;
const OFFSET_MAX = 2 ** 52;
const MAGIC_AT = 16;

export const segmentName = (baseOffset: number): string => `${String(baseOffset).padStart(20, '0')}.log`;

/** The segments that Kafka would load, by offset. An interrupted compaction is resolved as Kafka resolves it. */
export async function listSegments(folder: string): Promise<readonly SegmentFile[]> {
  const names = (await readdir(folder)).sort();
  const cleanedFrom = Number(names.map((name) => CLEANED.exec(name)?.[1]).find(Boolean) ?? Infinity);
  let segments: SegmentFile[] = [];
  const swaps: SegmentFile[] = [];
  for (const name of names) {
    const [, offset, swap] = SEGMENT.exec(name) ?? [];
    if (offset === undefined) continue;
    const path = join(folder, name);
    const segment = { path, baseOffset: Number(offset), sizeBytes: (await stat(path)).size };
    if (segment.baseOffset > OFFSET_MAX)
      throw new KafkaDirectoryError(`${name} begins above the largest supported offset, ${OFFSET_MAX}`);
    if (swap === undefined) segments.push(segment);
    // While a `.cleaned` file exists, the swap of that range has not begun.
    else if (segment.baseOffset < cleanedFrom) swaps.push(segment);
  }
  for (const swap of swaps) {
    const endOffset = Math.max(await endOffsetOf([swap]), swap.baseOffset + 1);
    segments = segments.filter(({ baseOffset }) => baseOffset < swap.baseOffset || baseOffset >= endOffset);
  }
  return [...segments, ...swaps].sort((left, right) => left.baseOffset - right.baseOffset);
}

/** Reads the last segment only. */
export async function endOffsetOf(segments: readonly SegmentFile[], options?: ReadOptions): Promise<number> {
  let endOffset = segments.at(-1)?.baseOffset ?? 0;
  for await (const { batches } of readBatches(segments.slice(-1), options))
    for (const at of batchPositions(batches)) endOffset = nextOffsetOf(batches, at);
  return Math.max(endOffset, options?.startOffset ?? 0);
}

/** @throws KafkaDirectoryError, and errors of the file system */
export async function* readBatches(
  segments: readonly SegmentFile[],
  { chunkSizeBytes = CHUNK_SIZE_BYTES, onTornTail, startOffset = 0 }: ReadOptions = {},
): AsyncGenerator<BatchChunk> {
  const buffers: Buffer[] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const [number, segment] of segments.entries()) {
    if (segment.sizeBytes === 0) continue;
    const next = segments[number + 1];
    const file = await open(segment.path, 'r');
    const reader = new SegmentReader(file, segment, next?.baseOffset ?? OFFSET_MAX, buffers, chunkSizeBytes);
    try {
      yield* reader.chunks(startOffset, next === undefined ? onTornTail : undefined);
    } finally {
      await reader.close();
    }
  }
}

/** The checksum does not cover the format version, so it reveals a batch in which only that byte is damaged. */
const hasCurrentFormat = (bytes: Buffer, at: number, end: number): boolean =>
  end - at >= HEADER_SIZE_BYTES && end <= bytes.length && isCrcValid(bytes, at);

class SegmentReader {
  readonly #file: FileHandle;
  readonly #segment: SegmentFile;
  /** Where the next segment begins. */
  readonly #offsetLimit: number;
  /** One is lent to the caller while the other is filled. */
  readonly #buffers: Buffer[];
  readonly #chunkSizeBytes: number;
  #reading: Promise<Buffer> | null = null;
  #nextOffset: number;

  constructor(
    file: FileHandle,
    segment: SegmentFile,
    offsetLimit: number,
    buffers: Buffer[],
    chunkSizeBytes: number,
  ) {
    this.#file = file;
    this.#segment = segment;
    this.#offsetLimit = offsetLimit;
    this.#buffers = buffers;
    this.#chunkSizeBytes = Math.max(chunkSizeBytes, HEADER_SIZE_BYTES);
    this.#nextOffset = segment.baseOffset;
  }

  async *chunks(startOffset: number, onTornTail: ReadOptions['onTornTail']): AsyncGenerator<BatchChunk> {
    const { sizeBytes } = this.#segment;
    const first = startOffset > this.#segment.baseOffset ? await this.#skipDeleted(startOffset) : 0;
    this.#readAhead(first, this.#chunkSizeBytes);
    for (let position = first; position < sizeBytes;) {
      const bytes = await this.#reading!;
      let end = 0;
      for (let next = batchEnd(bytes, 0); next > 0; next = batchEnd(bytes, end)) end = next;
      if (end === 0) {
        const problem = this.#headerProblem(bytes, position);
        if (problem !== null) return await this.#stopAt(position, problem, onTornTail);
        this.#readAhead(position, sizeBytesOf(bytes, 0));
        continue;
      }
      if (position + end < sizeBytes) this.#readAhead(position + end, this.#chunkSizeBytes);
      const validEnd = this.#check(bytes.subarray(0, end), position);
      if (validEnd > 0) yield { batches: bytes.subarray(0, validEnd), startsSegment: position === first };
      position += validEnd;
      if (validEnd < end) return await this.#stopAt(position, 'fails its checksum', onTornTail);
    }
  }

  async close(): Promise<void> {
    await this.#reading?.catch(() => {});
    await this.#file.close();
  }

  /** Returns a position before which all records are deleted. It reads only the fields that all formats share. */
  async #skipDeleted(startOffset: number): Promise<number> {
    const { sizeBytes } = this.#segment;
    let first = 0;
    let offsetMin = this.#nextOffset;
    for (let position = 0; position + MAGIC_AT < sizeBytes;) {
      this.#readAhead(position, this.#chunkSizeBytes);
      const bytes = await this.#reading!;
      let at = 0;
      while (at + MAGIC_AT < bytes.length) {
        const offset = baseOffsetOf(bytes, at);
        const end = at + sizeBytesOf(bytes, at);
        const isWhole = end > at + LOG_OVERHEAD_BYTES && position + end <= sizeBytes;
        if (!isWhole || offset < offsetMin || offset > startOffset) return first;
        // The old formats have the offset of their last record there, and the current one that of its first.
        const isDeleted = offset < startOffset && magicOf(bytes, at) < 2 && !hasCurrentFormat(bytes, at, end);
        first = position + (isDeleted ? end : at);
        this.#nextOffset = offset;
        offsetMin = offset + 1;
        at = end;
      }
      position += at;
    }
    return first;
  }

  #readAhead(position: number, wantedSizeBytes: number): void {
    const sizeBytes = Math.min(wantedSizeBytes, this.#segment.sizeBytes - position);
    const buffers = this.#buffers.reverse();
    if (buffers[0]!.length < sizeBytes) buffers[0] = Buffer.allocUnsafeSlow(sizeBytes);
    this.#reading = this.#read(position, buffers[0]!.subarray(0, sizeBytes));
    // The error is thrown where the bytes are awaited.
    this.#reading.catch(() => {});
  }

  async #read(position: number, into: Buffer): Promise<Buffer> {
    for (let at = 0; at < into.length;) {
      const { bytesRead } = await this.#file.read(into, at, into.length - at, position + at);
      if (bytesRead === 0)
        throw new KafkaDirectoryError(`${basename(this.#segment.path)} was truncated while it was read`);
      at += bytesRead;
    }
    return into;
  }

  /** Why `bytes` do not begin with a whole batch; null if the batch is only larger than the chunk. */
  #headerProblem(bytes: Buffer, position: number): string | null {
    if (bytes.length <= MAGIC_AT) return 'is incomplete';
    const sizeBytes = sizeBytesOf(bytes, 0);
    const magic = magicOf(bytes, 0);
    const fits = sizeBytes <= this.#segment.sizeBytes - position;
    const offset = baseOffsetOf(bytes, 0);
    const isPlausible = fits && sizeBytes > MAGIC_AT && offset >= this.#nextOffset && offset < OFFSET_MAX;
    if (magic !== 2 && isPlausible) {
      const why =
        magic === 0 || magic === 1
          ? 'from before Kafka 0.11; only version 2 is supported. Delete those records in Kafka, or wait for their retention'
          : 'which is unknown';
      throw this.#damage(position, `has record format version ${magic}, ${why}`);
    }
    if (!fits) return 'is incomplete';
    if (magic !== 2 || sizeBytes < HEADER_SIZE_BYTES) return 'has an invalid header';
    if (sizeBytes > BATCH_SIZE_BYTES_MAX)
      throw this.#damage(position, `has ${sizeBytes} bytes; the limit is ${BATCH_SIZE_BYTES_MAX}`);
    return null;
  }

  /** Returns the end of the batches with a valid checksum. */
  #check(batches: Buffer, position: number): number {
    for (let at = 0; at < batches.length; at += sizeBytesOf(batches, at)) {
      if (!isCrcValid(batches, at)) return at;
      // The checksum does not cover the base offset.
      const baseOffset = baseOffsetOf(batches, at);
      const nextOffset = nextOffsetOf(batches, at);
      const isInRange =
        baseOffset >= this.#nextOffset &&
        lastOffsetDeltaOf(batches, at) >= 0 &&
        nextOffset <= this.#offsetLimit &&
        nextOffset - 1 - this.#segment.baseOffset <= SEGMENT_OFFSETS_MAX;
      if (!isInRange)
        throw this.#damage(position + at, `has the impossible offsets ${baseOffset} to ${nextOffset - 1}`);
      this.#nextOffset = nextOffset;
    }
    return batches.length;
  }

  async #stopAt(position: number, problem: string, onTornTail: ReadOptions['onTornTail']): Promise<void> {
    if (onTornTail === undefined) throw this.#damage(position, problem);
    const { path, sizeBytes } = this.#segment;
    let isPreallocated = true;
    for (let from = position; from < sizeBytes; from += CHUNK_SIZE_BYTES) {
      const length = Math.min(CHUNK_SIZE_BYTES + HEADER_SIZE_BYTES, sizeBytes - from);
      const bytes = await this.#read(from, Buffer.allocUnsafe(length));
      isPreallocated &&= bytes.equals(Buffer.alloc(length));
      if (this.#hasLaterBatch(bytes, from, position))
        throw this.#damage(position, `${problem}, and more batches follow it`);
    }
    if (isPreallocated) return;
    onTornTail(
      `the last ${sizeBytes - position} bytes of ${basename(path)} are an unfinished write, so the log ends at offset ${this.#nextOffset}`,
    );
  }

  /** Whether `bytes`, which begin at `from`, have a header that could continue the log after `position`. */
  #hasLaterBatch(bytes: Buffer, from: number, position: number): boolean {
    const last = bytes.length - HEADER_SIZE_BYTES;
    for (let at = bytes.indexOf(2, MAGIC_AT) - MAGIC_AT; at >= 0 && at <= last;) {
      const offset = baseOffsetOf(bytes, at);
      const sizeBytes = sizeBytesOf(bytes, at);
      const isPlausible =
        from + at > position &&
        offset > this.#nextOffset &&
        offset - this.#segment.baseOffset <= SEGMENT_OFFSETS_MAX &&
        sizeBytes >= HEADER_SIZE_BYTES &&
        from + at + sizeBytes <= this.#segment.sizeBytes;
      if (isPlausible && (at + sizeBytes > bytes.length || isCrcValid(bytes, at))) return true;
      at = bytes.indexOf(2, at + MAGIC_AT + 1) - MAGIC_AT;
    }
    return false;
  }

  #damage(position: number, problem: string): KafkaDirectoryError {
    const where = `position ${position} of ${basename(this.#segment.path)} (offset ${this.#nextOffset})`;
    return new KafkaDirectoryError(`the batch at ${where} ${problem}`);
  }
}
