/** Finds and checks the requested batches in the bytes of a data file. */
import {
  baseOffsetOf,
  HEADER_SIZE_BYTES,
  isCrcValid,
  leaderEpochOf,
  magicOf,
  nextOffsetOf,
  sizeBytesOf,
} from '../../protocol/batch';
import type { BatchRows } from './batch-rows';

export interface WalkRequest {
  /** Not before the offset of the first byte. */
  readonly offset: number;
  /** Only batches that end here or before are returned. */
  readonly endOffset: number;
  readonly sizeBytesMax: number;
  readonly atLeastOne: boolean;
  /** The checksums of these bytes were verified before. */
  readonly isChecked: boolean;
  /** The segment was compacted, so there may be gaps between batches. */
  readonly hasHoles: boolean;
  /** The rows of unchecked batches in a compacted segment, else null. */
  readonly rows: BatchRows | null;
  /** The expected leader epoch, which no checksum covers; undefined if unknown. */
  leaderEpochAt(offset: number): number | undefined;
}

export interface WalkResult {
  /** Range of the requested batches. */
  from: number;
  to: number;
  /** Offset after the last of these batches. */
  nextOffset: number;
  /** If the buffer ends inside the first batch: number of bytes needed from `from` on. Else 0. */
  neededSizeBytes: number;
  /** What is wrong with the batch at `damagedAt`, or null. The batches before it are undamaged. */
  damage: string | null;
  damagedAt: number;
}

/**
 * @param sizeBytes  Number of bytes to read in `bytes`.
 * @param expectedOffset  Base offset of the first batch, or a lower one in a compacted segment.
 */
export function walkBatches(
  bytes: Buffer,
  sizeBytes: number,
  expectedOffset: number,
  request: WalkRequest,
): WalkResult {
  const result: WalkResult = {
    from: 0,
    to: 0,
    nextOffset: expectedOffset,
    neededSizeBytes: 0,
    damage: null,
    damagedAt: 0,
  };
  let at = 0;
  let isFirst = true;
  while (at < sizeBytes) {
    if (sizeBytes - at < HEADER_SIZE_BYTES) {
      if (isFirst) result.neededSizeBytes = HEADER_SIZE_BYTES;
      break;
    }
    const damage =
      headerDamage(bytes, at, result.nextOffset, request.hasHoles) ??
      request.rows?.damageOf(bytes, at) ??
      null;
    if (damage !== null) return damaged(result, at, damage);
    const size = sizeBytesOf(bytes, at);
    const next = nextOffsetOf(bytes, at);
    if (next > request.endOffset) {
      // `endOffset` never lies inside a batch, so a batch across it is damaged.
      const isAcross = isFirst && !request.isChecked && baseOffsetOf(bytes, at) < request.endOffset;
      if (!isAcross) break;
      if (at + size <= sizeBytes)
        return isCrcValid(bytes, at) ? result : damaged(result, at, 'the batch fails its checksum');
      result.from = result.to = at;
      result.neededSizeBytes = size;
      break;
    }
    const isWanted = next > request.offset;
    if (isWanted && isFirst) {
      result.from = result.to = at;
      if (size > request.sizeBytesMax && !request.atLeastOne) break;
    } else if (isWanted && at + size - result.from > request.sizeBytesMax) break;
    if (at + size > sizeBytes) {
      if (isFirst) {
        result.from = result.to = at;
        result.neededSizeBytes = size;
      }
      break;
    }
    if (isWanted) {
      if (!request.isChecked) {
        if (!isCrcValid(bytes, at)) return damaged(result, at, 'the batch fails its checksum');
        const leaderEpoch = request.leaderEpochAt(baseOffsetOf(bytes, at));
        if (leaderEpoch !== undefined && leaderEpoch !== leaderEpochOf(bytes, at))
          return damaged(result, at, 'the batch has the wrong leader epoch');
      }
      isFirst = false;
      result.to = at + size;
    }
    result.nextOffset = next;
    at += size;
    if (isFirst) result.from = result.to = at;
  }
  return result;
}

/** Returns what is wrong with the batch of an entry, or null. */
export function batchDamage(
  bytes: Buffer,
  at: number,
  length: number,
  baseOffset: number,
  term: number,
): string | null {
  if (length < HEADER_SIZE_BYTES || sizeBytesOf(bytes, at) !== length)
    return 'the batch has the wrong length';
  if (magicOf(bytes, at) !== 2) return 'no batch with magic 2 at this position';
  if (baseOffsetOf(bytes, at) !== baseOffset) return 'the batch has the wrong base offset';
  if (leaderEpochOf(bytes, at) !== term) return 'the batch has the wrong leader epoch';
  return isCrcValid(bytes, at) ? null : 'the batch fails its checksum';
}

function damaged(result: WalkResult, at: number, damage: string): WalkResult {
  result.damage = damage;
  result.damagedAt = at;
  return result;
}

function headerDamage(bytes: Buffer, at: number, expectedOffset: number, hasHoles: boolean): string | null {
  if (magicOf(bytes, at) !== 2) return 'no batch with magic 2 at this position';
  if (sizeBytesOf(bytes, at) < HEADER_SIZE_BYTES) return 'the batch has an impossible length';
  const baseOffset = baseOffsetOf(bytes, at);
  if (baseOffset < expectedOffset) return 'the batch begins below the one before it';
  return baseOffset === expectedOffset || hasHoles ? null : 'the batch does not follow the one before it';
}
