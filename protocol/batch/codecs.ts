/**
 * How the host takes codec work off the event loop: that of batches too large for one turn, and that of ordinary batches
 * under sustained load. Otherwise callers do the work themselves, which takes less time than handing it to another thread.
 */
import type { CompressionCode } from './compression/compression';
import type { BatchResult, ValidateConfig } from './verdict';

/** `bytes` is undefined after an error. */
export type CodecDone = (error: Error | null, bytes: Buffer) => void;

/** The arguments of `validateBatch`. */
export interface ProducedBatch {
  readonly records: Buffer;
  readonly config: ValidateConfig;
  readonly nowMs: number;
  readonly apiVersion: number;
}

export interface CodecLimits {
  /** Up to this decompressed size the caller compresses and decompresses on its own thread. */
  readonly hereSizeBytesMax: number;
  /** The same for `validate`. It is larger, because a producer waits for the result. */
  readonly validatedHereSizeBytesMax: number;
}

/** `done` is never called synchronously. Ownership of `bytes` and its whole ArrayBuffer passes to the codec. */
export interface Codecs extends CodecLimits {
  /** The pool has at most one thread, because the broker has few cores or little memory. */
  readonly isShortOfCores?: boolean;
  /**
   * Notes work on this many bytes of ordinary batches, and returns whether the caller should hand it over.
   *
   * @param mayQueue  False if the caller would rather do the work than wait behind a backlog.
   */
  offloads(sizeBytes: number, mayQueue: boolean): boolean;
  /** See `compress` in compression.ts. */
  compress(code: CompressionCode, level: number | null, bytes: Buffer, done: CodecDone): void;
  /** See `decompress` there. Errors: CompressionError, or the error that ended the other thread. */
  decompress(code: CompressionCode, bytes: Buffer, sizeBytesMax: number, done: CodecDone): void;
  /** See `validateBatch`. The records are borrowed until `done` is called. */
  validate(batch: ProducedBatch, done: (result: BatchResult) => void): void;
  /**
   * Validates ordinary batches, for which it starts a thread unless `offloads` has just returned true. Calls may complete in
   * any order. A batch whose result is null is unchanged, and needs `validate`: it was too large, or its thread failed.
   */
  validateAhead(batches: readonly ProducedBatch[], done: (results: (BatchResult | null)[]) => void): void;
  /** Calls `warn`, at most once a minute, when a thread cannot start or has failed. */
  onThreadFailure?(warn: (error: Error) => void): void;
  /** Ends the threads as soon as they are idle. Later tasks still work. */
  close?(): void;
}
