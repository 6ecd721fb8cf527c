/**
 * Chooses the logs for a journal write that has no room for all of them. A write of the whole backlog would use the room
 * that a checkpoint releases in seconds, and every client would then wait that long.
 */

/** Smaller writes would take too many operations from the checkpoint. */
const ROOM_BYTES_MIN = 64 << 10;

/**
 * Half of the room goes to the oldest of `waiting`, so that none starves. The other half goes to the smallest, so that light
 * clients pass a bulk load. Only the last of the oldest may exceed the room.
 */
export function ration<T extends { readonly sizeBytes: number }>(
  waiting: readonly T[],
  roomBytes: number,
): Set<T> {
  const halfBytes = Math.max(roomBytes, ROOM_BYTES_MIN) / 2;
  const chosen = new Set<T>();
  let leftBytes = halfBytes;
  for (const each of waiting) {
    if (leftBytes <= 0) break;
    leftBytes -= each.sizeBytes;
    chosen.add(each);
  }
  leftBytes = halfBytes;
  for (const each of waiting.slice(chosen.size).sort((a, b) => a.sizeBytes - b.sizeBytes)) {
    leftBytes -= each.sizeBytes;
    if (leftBytes < 0) break;
    chosen.add(each);
  }
  return chosen;
}
