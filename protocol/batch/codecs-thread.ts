/** The program of the thread that codecs-node.ts starts. It works on one batch at a time. */
import { parentPort } from 'node:worker_threads';
import { HEADER_SIZE_BYTES } from './batch';
import type { ProducedBatch } from './codecs';
import { type CompressionCode, compress, decompress } from './compression/compression';
import { CompressionError, type CompressionErrorCode } from './compression/error';
import { garbageLimiter } from './garbage';
import { validateBatch } from './validate';
import type { BatchResult } from './verdict';

/** The memory of `bytes` is transferred to the thread, and the result's memory back, without a copy. */
export type CodecTask =
  | {
      readonly kind: 'compress' | 'decompress';
      readonly code: CompressionCode;
      /** The level of `compress`, the largest allowed size of `decompress`. */
      readonly bound: number | null;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'validate'; readonly bytes: Uint8Array; readonly batch: Omit<ProducedBatch, 'records'> };

export interface CodecResponse {
  /** A valid batch that was rebuilt, or else only its header: validation changes nothing after it. */
  readonly bytes: Uint8Array | null;
  readonly failure: { readonly code: CompressionErrorCode | null; readonly message: string } | null;
  readonly result: BatchResult | null;
}

/** Smaller buffers may share their memory with others. Such memory cannot be moved and is copied. */
const MOVED_SIZE_BYTES_MIN = 64 << 10;
const NOTHING = Buffer.alloc(0);

const movable = (bytes: Buffer): Uint8Array =>
  bytes.length >= MOVED_SIZE_BYTES_MIN ? bytes : new Uint8Array(bytes);

function validate(
  records: Buffer,
  { config, nowMs, apiVersion }: Omit<ProducedBatch, 'records'>,
): CodecResponse {
  const result = validateBatch(records, config, nowMs, apiVersion);
  if (result.errorCode !== 0) return { bytes: null, failure: null, result };
  const { batch } = result;
  const isNew = batch.buffer !== records.buffer;
  const bytes = movable(isNew ? batch : batch.subarray(0, HEADER_SIZE_BYTES));
  return { bytes, failure: null, result: { ...result, batch: NOTHING } };
}

function work(task: CodecTask): CodecResponse {
  const buffer = Buffer.from(task.bytes.buffer, task.bytes.byteOffset, task.bytes.length);
  try {
    if (task.kind === 'validate') return validate(buffer, task.batch);
    const { kind, code, bound } = task;
    const result = kind === 'compress' ? compress(code, bound, buffer) : decompress(code, buffer, bound!);
    return { bytes: movable(result), failure: null, result: null };
  } catch (error) {
    const reason = error instanceof CompressionError ? error.code : null;
    return { bytes: null, failure: { code: reason, message: (error as Error).message }, result: null };
  }
}

const limitGarbage = garbageLimiter('all');

parentPort?.on('message', (task: CodecTask) => {
  const response = work(task);
  parentPort!.postMessage(response, response.bytes === null ? [] : [response.bytes.buffer as ArrayBuffer]);
  limitGarbage();
});
