/**
 * The file that holds the large chunks of consecutive manifests. It only grows, and only in the process that created
 * it. Each record is a uint32 size, a uint32 CRC-32C and the chunk.
 */
import { crc32c } from '../../protocol/batch';
import type { Disk, DiskError, DiskFile, Done } from '../disk/disk';
import { DamagedStoreError } from '../errors';
import { type ChunkWriter, copyChunk, sizeOfChunk } from '../format/chunks';
import type { Chunk } from '../types';
import type { ChunkRange, SplitLogs } from './manifest';

const HEADER_SIZE_BYTES = 8;
/** This much is copied and checksummed in one turn of the event loop. */
const WRITE_SIZE_BYTES = 1 << 20;

export const chunkFilePath = (number: number): string => `manifest-chunks-${number}`;
export const isChunkFile = (name: string): boolean => /^manifest-chunks-\d+$/.test(name);

const recordSizeOf = (chunk: Chunk): number => HEADER_SIZE_BYTES + sizeOfChunk(chunk);
/** A record of another file or position fails its checksum. */
const seedOf = (fileNumber: number, position: number): number =>
  (Math.imul(fileNumber, 0x9e37_79b1) ^ position) >>> 0;

export class ChunkFile {
  /** The sequence of the first manifest that refers to the file. */
  readonly number: number;
  readonly #disk: Disk;
  /** Only durable records are listed. */
  readonly #positions = new WeakMap<Chunk, number>();
  #sizeBytes = 0;

  constructor(disk: Disk, number: number) {
    this.#disk = disk;
    this.number = number;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Durably appends the chunks that the file lacks. After an error the call may be repeated. */
  add({ shared }: ChunkWriter, done: Done): void {
    const missing = new Set<Chunk>();
    for (const { chunk } of shared) if (!this.#positions.has(chunk)) missing.add(chunk);
    if (missing.size === 0) return done(null);
    const disk = this.#disk;
    // A torn write must not touch a block that the current manifest needs.
    const start = Math.ceil(this.#sizeBytes / disk.alignmentBytes) * disk.alignmentBytes;
    const ended = (error: DiskError | null): void => {
      if (error !== null) return done(error);
      this.#sizeBytes = start;
      for (const chunk of missing) {
        this.#positions.set(chunk, this.#sizeBytes);
        this.#sizeBytes += recordSizeOf(chunk);
      }
      done(null);
    };
    disk.open(
      chunkFilePath(this.number),
      { create: start === 0 ? 'if-missing' : 'never' },
      (openError, file) => {
        if (openError !== null) return done(openError);
        this.#writeAndSync(file, [...missing], start, (error) =>
          file.close(() => (error === null && start === 0 ? disk.syncDirectory('', ended) : ended(error))),
        );
      },
    );
  }

  /** Where the chunks are, once they have been added. Neighbouring records share one range. */
  rangesOf({ shared }: ChunkWriter): ChunkRange[] {
    const ranges: { at: number; position: number; sizeBytes: number }[] = [];
    for (const { at, chunk } of shared) {
      const position = this.#positions.get(chunk)!;
      const sizeBytes = recordSizeOf(chunk);
      const last = ranges.at(-1);
      if (last?.at === at && last.position + last.sizeBytes === position) last.sizeBytes += sizeBytes;
      else ranges.push({ at, position, sizeBytes });
    }
    return ranges;
  }

  #writeAndSync(file: DiskFile, chunks: readonly Chunk[], position: number, done: Done): void {
    if (chunks.length === 0) return file.sync(done);
    let count = 0;
    let sizeBytes = 0;
    while (count < chunks.length && sizeBytes < WRITE_SIZE_BYTES) sizeBytes += recordSizeOf(chunks[count++]!);
    const bytes = Buffer.allocUnsafe(sizeBytes);
    let at = 0;
    for (const chunk of chunks.slice(0, count)) {
      const from = at + HEADER_SIZE_BYTES;
      const end = copyChunk(chunk, bytes, from);
      bytes.writeUInt32LE(end - from, at);
      bytes.writeUInt32LE(crc32c(bytes, from, end, seedOf(this.number, position + at)), at + 4);
      at = end;
    }
    file.write(position, [bytes], (error) => {
      if (error !== null) return done(error);
      this.#writeAndSync(file, chunks.slice(count), position + sizeBytes, done);
    });
  }
}

/** Reads the logs section of a manifest, with all chunks in their places. Errors: DamagedStoreError, DiskError. */
export function readSplitLogs(
  disk: Disk,
  { fields, fileNumber, ranges }: SplitLogs,
  done: (error: Error | null, logs: Buffer) => void,
): void {
  const path = chunkFilePath(fileNumber);
  const logs = Buffer.allocUnsafe(ranges.reduce((sum, { sizeBytes }) => sum + sizeBytes, fields.length));
  let end = 0;
  /** Checks the records that were read to `end`, and removes their headers. */
  const unpack = (records: Buffer, position: number): Error | null => {
    for (let at = 0, next = 0; at < records.length; at = next) {
      const from = at + HEADER_SIZE_BYTES;
      next = from > records.length ? from : from + records.readUInt32LE(at);
      const isValid =
        next > from &&
        next <= records.length &&
        crc32c(records, from, next, seedOf(fileNumber, position + at)) === records.readUInt32LE(at + 4);
      if (!isValid) return new DamagedStoreError(path, position + at, 'a chunk fails its checksum');
      end += records.copy(logs, end, from, next);
    }
    return null;
  };
  disk.open(path, { create: 'never' }, (openError, file) => {
    if (openError?.code === 'ENOENT')
      return done(new DamagedStoreError(path, 0, 'the file is missing'), logs);
    if (openError !== null) return done(openError, logs);
    const finish = (error: Error | null): void => file.close(() => done(error, logs.subarray(0, end)));
    const readRange = (number: number): void => {
      const range = ranges[number];
      end += fields.copy(logs, end, ranges[number - 1]?.at ?? 0, range?.at ?? fields.length);
      if (range === undefined) return finish(null);
      const records = logs.subarray(end, end + range.sizeBytes);
      file.read(range.position, records, (error, count) => {
        if (error !== null) return finish(error);
        if (count < records.length)
          return finish(new DamagedStoreError(path, range.position + count, 'the file ends'));
        const damage = unpack(records, range.position);
        if (damage === null) readRange(number + 1);
        else finish(damage);
      });
    };
    readRange(0);
  });
}
