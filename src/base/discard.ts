/**
 * Frees the whole ArrayBuffer of `bytes`, which nothing may use afterwards. V8 would wait for 64 MiB of such garbage, too
 * much for a small container. Before Node 22 the memory moves to a new object, which the next minor collection frees.
 */
export function discard(bytes: Buffer): void {
  const buffer = bytes.buffer as ArrayBuffer & { transfer?(sizeBytes: number): unknown };
  if (buffer.transfer === undefined) structuredClone(buffer, { transfer: [buffer] });
  else buffer.transfer(0);
}
