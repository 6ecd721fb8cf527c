/** Decompresses batches within the memory of a request. */
import type { Codecs } from '../../protocol/batch';
import type { MemoryAccount } from './memory';

const FIRST_SIZE_BYTES = 1024 * 1024 + 1024;

/**
 * The size of a batch is unknown until it is decompressed, so each attempt is charged and allowed four times as much as
 * the last. `decompress` borrows its bytes. Use it within `memory.retrying`.
 */
export const chargedCodecs = (
  codecs: Codecs,
  memory: MemoryAccount,
): Pick<Codecs, 'decompress' | 'hereSizeBytesMax'> => ({
  hereSizeBytesMax: codecs.hereSizeBytesMax,
  decompress(code, bytes, sizeBytesMax, done) {
    const attempt = (wantedBytes: number): void => {
      const sizeBytes = Math.min(wantedBytes, sizeBytesMax);
      try {
        memory.charge('batch', sizeBytes);
      } catch (error) {
        queueMicrotask(() => done(error as Error, undefined as never));
        return;
      }
      // The thread takes this copy over.
      codecs.decompress(code, Buffer.from(new Uint8Array(bytes).buffer), sizeBytes, (error, plain) => {
        if (sizeBytes < sizeBytesMax && (error as NodeJS.ErrnoException | null)?.code === 'TOO_LARGE')
          attempt(4 * sizeBytes);
        else done(error, plain);
      });
    };
    attempt(FIRST_SIZE_BYTES);
  },
});
