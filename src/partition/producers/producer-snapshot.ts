/**
 * Producer state on disk, and the payload of a producer-expiry entry. Big-endian; version in front, CRC-32C
 * of everything before it at the end. Newer versions are refused.
 */
import { crc32c, readInt64, writeInt64 } from '../../../protocol/batch';
import {
  type AbortedTransaction,
  type Chunk,
  type ChunkChecksum,
  checksumOfChunks,
  ListEncoder,
} from '../../../storage';
import type { ProducerEntry, RememberedBatch } from './producer-entry';

export interface ProducerSnapshot<Entries> {
  readonly startOffset: number;
  readonly entries: Entries;
  readonly aborted: readonly AbortedTransaction[];
}

/** The bytes are not a valid producer state: they are corrupt, or were written by a newer version. */
export class SnapshotFormatError extends Error {
  override readonly name = 'SnapshotFormatError';
  readonly code = 'SNAPSHOT_FORMAT';
}

const VERSION = 1;
const EXPIRY_VERSION = 1;
/** Version, start of the log, number of producers, number of aborted transactions. */
const HEADER_SIZE_BYTES = 2 + 8 + 4 + 4;
const ENTRY_SIZE_BYTES = 8 + 2 + 4 + 8 + 8 + 1;
const BATCH_SIZE_BYTES = 4 + 4 + 8 + 8 + 8;
const ABORTED_SIZE_BYTES = 4 * 8;
const CRC_SIZE_BYTES = 4;

/** The output of `writeEntry` for `count` producers, with one byte for each character. */
type Pages = readonly { readonly count: number; readonly latin1: string }[];

/** Its chunks have 8 KiB. */
export const newAbortedEncoder = (): ListEncoder<AbortedTransaction> => new ListEncoder(256, encodeAborted);

/** Producers and aborted transactions that have not changed are the same chunks as in the previous snapshot. */
export function encodeSnapshot(
  snapshot: ProducerSnapshot<Pages>,
  abortedEncoder: ListEncoder<AbortedTransaction> | null = null,
  checksums: ChunkChecksum | null = null,
): Chunk[] {
  const { entries: pages, aborted } = snapshot;
  const count = pages.reduce((sum, page) => sum + page.count, 0);
  const header = Buffer.alloc(HEADER_SIZE_BYTES);
  header.writeUInt16BE(VERSION, 0);
  writeInt64(header, 2, snapshot.startOffset);
  header.writeUInt32BE(count, 10);
  header.writeUInt32BE(aborted.length, 14);
  const runs = abortedEncoder?.encode(aborted) ?? { chunks: [], rest: aborted };
  const chunks = [header, ...pages, ...runs.chunks, encodeAborted(runs.rest)];
  const checksum = Buffer.alloc(CRC_SIZE_BYTES);
  checksum.writeUInt32BE(checksums?.of(chunks) ?? checksumOfChunks(chunks));
  chunks.push(checksum);
  return chunks;
}

function encodeAborted(aborted: readonly AbortedTransaction[]): Buffer {
  const bytes = Buffer.alloc(aborted.length * ABORTED_SIZE_BYTES);
  let at = 0;
  for (const transaction of aborted) {
    writeInt64(bytes, at, transaction.producerId);
    writeInt64(bytes, at + 8, transaction.firstOffset);
    writeInt64(bytes, at + 16, transaction.lastOffset);
    writeInt64(bytes, at + 24, transaction.lastStableOffset);
    at += ABORTED_SIZE_BYTES;
  }
  return bytes;
}

/** Returns the end of the entry. */
export function writeEntry(bytes: Buffer, start: number, entry: ProducerEntry): number {
  writeInt64(bytes, start, entry.producerId);
  bytes.writeInt16BE(entry.producerEpoch, start + 8);
  bytes.writeInt32BE(entry.coordinatorEpoch, start + 10);
  writeInt64(bytes, start + 14, entry.lastTimestamp);
  writeInt64(bytes, start + 22, entry.transactionFirstOffset);
  bytes.writeUInt8(entry.batches.length, start + 30);
  let at = start + ENTRY_SIZE_BYTES;
  for (const batch of entry.batches) {
    bytes.writeInt32BE(batch.baseSequence, at);
    bytes.writeInt32BE(batch.lastSequence, at + 4);
    writeInt64(bytes, at + 8, batch.firstOffset);
    writeInt64(bytes, at + 16, batch.lastOffset);
    writeInt64(bytes, at + 24, batch.timestamp);
    at += BATCH_SIZE_BYTES;
  }
  return at;
}

/** A sequential reader with bounds checks. */
class Reader {
  at = 0;

  constructor(
    readonly bytes: Buffer,
    private readonly end: number,
  ) {}

  /** Position of the next `sizeBytes` bytes. */
  take(sizeBytes: number): number {
    const at = this.at;
    if (sizeBytes > this.end - at) throw new SnapshotFormatError('producer state is cut off');
    this.at = at + sizeBytes;
    return at;
  }
}

/** The entries are a view of `bytes`. @throws SnapshotFormatError */
export function decodeSnapshot(bytes: Buffer): ProducerSnapshot<Buffer> {
  const end = bytes.length - CRC_SIZE_BYTES;
  if (end < HEADER_SIZE_BYTES) throw new SnapshotFormatError('producer state is cut off');
  const version = bytes.readUInt16BE(0);
  if (version !== VERSION) {
    throw new SnapshotFormatError(`producer state has version ${version}, this release reads ${VERSION}`);
  }
  if (bytes.readUInt32BE(end) !== crc32c(bytes, 0, end)) {
    throw new SnapshotFormatError('the checksum of the producer state does not match');
  }
  const reader = new Reader(bytes, end);
  reader.take(HEADER_SIZE_BYTES);
  for (let left = bytes.readUInt32BE(10); left > 0; left--) {
    const at = reader.take(ENTRY_SIZE_BYTES);
    reader.take(entryEnd(bytes, at) - reader.at);
  }
  const entries = bytes.subarray(HEADER_SIZE_BYTES, reader.at);
  const aborted: AbortedTransaction[] = [];
  for (let left = bytes.readUInt32BE(14); left > 0; left--) {
    const at = reader.take(ABORTED_SIZE_BYTES);
    aborted.push({
      producerId: readInt64(bytes, at),
      firstOffset: readInt64(bytes, at + 8),
      lastOffset: readInt64(bytes, at + 16),
      lastStableOffset: readInt64(bytes, at + 24),
    });
  }
  if (reader.at !== end) throw new SnapshotFormatError('unexpected bytes after the producer state');
  return { startOffset: readInt64(bytes, 2), entries, aborted };
}

export const entryIdAt = (bytes: Buffer, at: number): number => readInt64(bytes, at);

export const entryEnd = (bytes: Buffer, at: number): number =>
  at + ENTRY_SIZE_BYTES + bytes[at + 30]! * BATCH_SIZE_BYTES;

/** The lowest cutoff at which the producer expires; infinite while it has an open transaction. */
export const expiryTimestampAt = (bytes: Buffer, at: number): number =>
  readInt64(bytes, at + 22) >= 0 ? Number.POSITIVE_INFINITY : readInt64(bytes, at + 14);

export function readEntry(bytes: Buffer, at: number): ProducerEntry {
  const batches: RememberedBatch[] = [];
  const end = entryEnd(bytes, at);
  for (let batchAt = at + ENTRY_SIZE_BYTES; batchAt < end; batchAt += BATCH_SIZE_BYTES) {
    batches.push({
      baseSequence: bytes.readInt32BE(batchAt),
      lastSequence: bytes.readInt32BE(batchAt + 4),
      firstOffset: readInt64(bytes, batchAt + 8),
      lastOffset: readInt64(bytes, batchAt + 16),
      timestamp: readInt64(bytes, batchAt + 24),
    });
  }
  return {
    producerId: readInt64(bytes, at),
    producerEpoch: bytes.readInt16BE(at + 8),
    coordinatorEpoch: bytes.readInt32BE(at + 10),
    lastTimestamp: readInt64(bytes, at + 14),
    transactionFirstOffset: readInt64(bytes, at + 22),
    batches,
  };
}

/**
 * Payload of a `producerExpiry` entry. The leader sets the cutoff, so that all replicas expire the same
 * producers.
 */
export function encodeProducerExpiry(cutoffMs: number): Buffer {
  const bytes = Buffer.alloc(10);
  bytes.writeUInt16BE(EXPIRY_VERSION, 0);
  writeInt64(bytes, 2, cutoffMs);
  return bytes;
}

/** @returns The cutoff, Unix milliseconds. @throws SnapshotFormatError */
export function decodeProducerExpiry(bytes: Buffer): number {
  if (bytes.length !== 10 || bytes.readUInt16BE(0) !== EXPIRY_VERSION) {
    throw new SnapshotFormatError('a producer expiry of another version');
  }
  return readInt64(bytes, 2);
}
