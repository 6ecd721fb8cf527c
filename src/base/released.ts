/**
 * Tests overwrite the buffers that return to a pool, so that a later use fails at once and not only after a reuse. Those
 * that run a built broker preload a script that defines the symbol.
 */
export const releasedBuffers = { areOverwritten: Symbol.for('pyralog.overwritesReleased') in globalThis };

const PATTERN = 0xdb;

/** Nothing may read the first `sizeBytes` any more. */
export function markReleased(bytes: Uint8Array, sizeBytes = bytes.length): void {
  if (releasedBuffers.areOverwritten) bytes.fill(PATTERN, 0, sizeBytes);
}
