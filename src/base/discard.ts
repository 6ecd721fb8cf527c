/**
 * Frees the whole ArrayBuffer of `bytes`, which nothing may use afterwards. V8 would wait for 64 MiB of such garbage, too
 * much for a small container. Before Node 22 this does nothing.
 */
export function discard({ buffer }: Buffer): void {
  (buffer as ArrayBufferLike & { transfer?(sizeBytes: number): unknown }).transfer?.(0);
}
