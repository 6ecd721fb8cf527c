/**
 * Random bytes for ids, salts and nonces. A client often runs in its own process, without a `Host` to provide
 * them.
 */
export const randomOctets = (sizeBytes: number): Buffer =>
  // Loading node:crypto would slow the start of all tools.
  Buffer.from(crypto.getRandomValues(new Uint8Array(sizeBytes)).buffer);
