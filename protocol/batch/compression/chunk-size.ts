/** Up to this size a result may be joined from several pieces. */
const JOINED_SIZE_BYTES_MAX = 256 << 10;
/** node:zlib assumes that more output follows a full chunk, and allocates another one. */
const SPARE_SIZE_BYTES = 64;
/** Few batches compress better. It bounds a guess of the size: a zstd frame declares 128 KiB, however small it is. */
export const LIKELY_RATIO_MAX = 16;

/**
 * Chunk size for node:zlib's output. It concatenates multiple chunks by copying, so a large result must fit
 * in one chunk or it would be in memory twice.
 *
 * @param expectedSizeBytes  The decompressed size that the input declares. It may be wrong.
 */
export function chunkSizeFor(compressed: Buffer, expectedSizeBytes: number, sizeBytesMax: number): number {
  if (expectedSizeBytes > JOINED_SIZE_BYTES_MAX) {
    return Math.min(expectedSizeBytes, sizeBytesMax) + SPARE_SIZE_BYTES;
  }
  const likelySizeBytes = Math.min(
    Math.max(expectedSizeBytes, compressed.length),
    compressed.length * LIKELY_RATIO_MAX,
  );
  return Math.max(1024, Math.min(likelySizeBytes, sizeBytesMax, JOINED_SIZE_BYTES_MAX) + SPARE_SIZE_BYTES);
}
