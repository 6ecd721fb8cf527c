/**
 * Frees the whole ArrayBuffer of `bytes`, which nothing may use afterwards. V8 would wait for 64 MiB of such garbage, too
 * much for a small container.
 */
export const discard = (bytes: Buffer): void => void (bytes.buffer as ArrayBuffer).transfer(0);
