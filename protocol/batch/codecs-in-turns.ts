import type { CodecDone, CodecLimits, Codecs } from './codecs';
import { compress, decompress } from './compression/compression';
import { validateBatch } from './validate';
import { validateAhead } from './validate-ahead';

/**
 * Codecs that work on the thread of the caller, each task in a later turn of the event loop. The simulator
 * uses them, to repeat a run exactly, and so do builds without the program of the other thread.
 *
 * @param later  Runs a call after the current one has returned.
 */
export function codecsInTurns(later: (run: () => void) => void, limits: CodecLimits): Codecs {
  const respond = (work: () => Buffer, done: CodecDone): void =>
    later(() => {
      let error: Error | null = null;
      let bytes: Buffer | null = null;
      try {
        bytes = work();
      } catch (thrown) {
        error = thrown as Error;
      }
      done(error, bytes!);
    });
  return {
    ...limits,
    offloads: () => false,
    validateAhead: (batches, done) =>
      later(() => done(batches.map((batch) => validateAhead(batch, limits.validatedHereSizeBytesMax)))),
    compress: (code, level, bytes, done) => respond(() => compress(code, level, bytes), done),
    decompress: (code, bytes, sizeBytesMax, done) =>
      respond(() => decompress(code, bytes, sizeBytesMax), done),
    validate: ({ records, config, nowMs, apiVersion }, done) =>
      later(() => done(validateBatch(records, config, nowMs, apiVersion))),
  };
}
