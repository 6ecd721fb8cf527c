/**
 * Judges the reading of some bytes: it throws refusals only, ends soon, and allocates in proportion. A
 * refused frame may cost three times its size and a constant; an accepted one also the size of its value.
 * Allocation is the growth of V8's heap and of memory outside it, to the byte.
 */
import { getHeapStatistics } from 'node:v8';
import { DecodeError } from '../../protocol';
import { controlMs } from '../support/control-time';
import type { Kind, Read, Reading } from './corpus';
import { readerSizeBytesMax, UNPACKED_SIZE_BYTES_MAX } from './readers';

export interface Assessment {
  /** Why the bytes were refused; null: they were accepted. */
  readonly refusal: string | null;
  /** null: no bug. */
  readonly problem: string | null;
  readonly allocatedSizeBytes: number;
  readonly elapsedMs: number;
}

/** The error with its stack, and the values of a body that is small enough to be built before the check. */
const ALLOCATED_SIZE_BYTES_BASE = 64 * 1024;
const ALLOCATED_PER_BYTE_MAX = 3;
/** Four bytes may be a frame: an object until it is handled, and one more for the comparison. */
const ALLOCATED_PER_STREAM_BYTE_MAX = 100;
/** Objects, strings and numbers take a few times the size of their encoding. */
const ALLOCATED_PER_VALUE_BYTE_MAX = 4;
/**
 * A known tag may be repeated. Only the last value is kept, but the earlier ones
 * were built too, at worst as UUIDs.
 */
const ALLOCATED_PER_REPLACED_BYTE_MAX = 30;
/** In multiples of `controlMs()`. */
const TIME_RATIO_MAX: Readonly<Record<Kind, number>> = {
  request: 20,
  response: 20,
  record: 20,
  stream: 40,
  batch: 100,
};
/** Decompression fills a growing buffer, and a batch may be rewritten. */
const BATCH_SIZE_BYTES_BASE = 8 * UNPACKED_SIZE_BYTES_MAX;
/** Compilation and garbage collections inflate single measurements: the smallest of several counts. */
const REPEATS_MAX = 8;

interface Attempt {
  readonly reading: Reading | null;
  readonly error: unknown;
  readonly allocatedSizeBytes: number;
  readonly elapsedMs: number;
}

export function check(kind: Kind, read: Read, bytes: Buffer, chance: number): Assessment {
  let attempt = attemptOf(read, bytes, chance);
  let { allocatedSizeBytes, elapsedMs } = attempt;
  const elapsedMsMax = TIME_RATIO_MAX[kind] * controlMs();
  let allowed = allowedSizeBytes(kind, bytes, null);
  if (allocatedSizeBytes > allowed) allowed = allowedSizeBytes(kind, bytes, attempt.reading);
  for (let i = 0; i < REPEATS_MAX && (allocatedSizeBytes > allowed || elapsedMs > elapsedMsMax); i += 1) {
    attempt = attemptOf(read, bytes, chance);
    // Negative: a garbage collection happened meanwhile.
    if (attempt.allocatedSizeBytes >= -OVERHEAD_SIZE_BYTES) {
      allocatedSizeBytes = Math.min(allocatedSizeBytes, attempt.allocatedSizeBytes);
    }
    elapsedMs = Math.min(elapsedMs, attempt.elapsedMs);
  }
  const { reading, error } = attempt;
  const refusal = error instanceof DecodeError ? error.message : null;
  const checked = (problem: string | null) => ({ refusal, problem, allocatedSizeBytes, elapsedMs });
  if (reading === null && refusal === null) return checked(`threw ${describe(error)}`);
  if (allocatedSizeBytes > allowed) {
    return checked(`allocated ${allocatedSizeBytes} bytes for ${bytes.length}, ${allowed} are allowed`);
  }
  if (elapsedMs > elapsedMsMax)
    return checked(`took ${elapsedMs.toFixed(1)} ms, ${elapsedMsMax.toFixed(1)} are allowed`);
  try {
    reading?.again?.();
  } catch (caught) {
    return checked(`does not come back: ${describe(caught)}`);
  }
  return checked(null);
}

/** The allocation of `heapSize` itself. */
const OVERHEAD_SIZE_BYTES = ((): number => {
  let least = Number.POSITIVE_INFINITY;
  for (let i = 0; i < 1000; i += 1) {
    const before = heapSize();
    const growth = heapSize() - before;
    if (growth >= 0 && growth < least) least = growth;
  }
  return least;
})();

function heapSize(): number {
  const { used_heap_size: inside, external_memory: outside } = getHeapStatistics();
  return inside + outside;
}

function attemptOf(read: Read, bytes: Buffer, chance: number): Attempt {
  let reading: Reading | null = null;
  let error: unknown = null;
  const startUsage = process.cpuUsage();
  const startMs = performance.now();
  const before = heapSize();
  try {
    reading = read(bytes, chance);
  } catch (caught) {
    error = caught;
  }
  const after = heapSize();
  const wallMs = performance.now() - startMs;
  // The clock counts the turns of other programs, and the processor time those of other threads.
  const { system, user } = process.cpuUsage(startUsage);
  const elapsedMs = Math.min(wallMs, (system + user) / 1000);
  return { reading, error, allocatedSizeBytes: after - before - OVERHEAD_SIZE_BYTES, elapsedMs };
}

function allowedSizeBytes(kind: Kind, bytes: Buffer, reading: Reading | null): number {
  const perByte = kind === 'stream' ? ALLOCATED_PER_STREAM_BYTE_MAX : ALLOCATED_PER_BYTE_MAX;
  const refused = baseSizeBytes(kind, bytes) + perByte * bytes.length;
  if (reading === null) return refused;
  const ofValue = ALLOCATED_PER_VALUE_BYTE_MAX * valueSizeBytes(reading.value);
  return refused + Math.max(ofValue, ALLOCATED_PER_REPLACED_BYTE_MAX * bytes.length);
}

function baseSizeBytes(kind: Kind, bytes: Buffer): number {
  if (kind === 'batch') return BATCH_SIZE_BYTES_BASE;
  return ALLOCATED_SIZE_BYTES_BASE + (kind === 'stream' ? readerSizeBytesMax(bytes.length) : 0);
}

const SLOT_BYTES = 8;
const HEADER_BYTES = 24;
const VIEW_BYTES = 100;
/** A UUID string is built from five pieces. */
const UUID_BYTES = 160;
const UUID_LENGTH = 36;

/** Approximate size of a value on the heap of a 64-bit V8. */
export function valueSizeBytes(value: unknown): number {
  switch (typeof value) {
    case 'string':
      if (value.length === UUID_LENGTH) return UUID_BYTES;
      return value.length === 0 ? 0 : HEADER_BYTES + 2 * value.length;
    case 'bigint':
      return HEADER_BYTES;
    case 'number':
      return SLOT_BYTES;
    case 'object': {
      if (value === null) return 0;
      if (value instanceof Uint8Array) return VIEW_BYTES;
      let sum = HEADER_BYTES;
      const parts = Array.isArray(value) ? value : Object.values(value);
      for (const part of parts) sum += SLOT_BYTES + valueSizeBytes(part);
      return sum;
    }
    default:
      return 0;
  }
}

function describe(error: unknown): string {
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}
