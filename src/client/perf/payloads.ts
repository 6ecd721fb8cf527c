/** Reproducible keys and values for load tests. */

/** Returns integers from 0 to `bound - 1`. */
export type RandomInt = (bound: number) => number;

/** A 32-bit linear congruential generator; only its high bits are used. */
export function seededRandom(seed: number): RandomInt {
  let state = (seed ^ (seed / 2 ** 32)) >>> 0;
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}

/** Larger than a batch, so that compression finds no repetition. */
const POOL_SIZE_BYTES = 2 * 1024 * 1024;

/** The default of `socket.request.max.bytes`: no broker accepts more without being configured for it. */
export const VALUE_SIZE_BYTES_MAX = 100 * 1024 * 1024;

/** Values of random capital letters. They are slices of one pool, so that making them does not limit the test. */
export function randomLetters(
  sizeBytes: number,
  count: number,
  random: RandomInt,
): (index: number) => Buffer {
  const slots = Math.min(count, Math.ceil(POOL_SIZE_BYTES / Math.max(sizeBytes, 1)));
  const pool = Buffer.allocUnsafe(slots * sizeBytes);
  for (let at = 0; at < pool.length; at++) pool[at] = 65 + random(26);
  return (index) => pool.subarray((index % slots) * sizeBytes, ((index % slots) + 1) * sizeBytes);
}
