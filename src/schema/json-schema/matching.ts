/**
 * Whether each of `leftCount` items can have a partner of its own among `rightCount`. `fits` is costly, and in two
 * versions of a schema the partner is usually at the same position, so that is tried first.
 */
export function canMatchAll(
  leftCount: number,
  rightCount: number,
  fits: (left: number, right: number) => boolean,
): boolean {
  const leftOf = new Map<number, number>();
  const rightOf = new Map<number, number>();

  /** Searches breadth-first for a free right item, along a path on which each left item takes the next one's partner. */
  const augment = (start: number): boolean => {
    const reachedFrom = new Map<number, number>();
    const queue = [start];
    for (const left of queue) {
      for (let step = 0; step < rightCount; step++) {
        const right = (left + step) % rightCount;
        if (!fits(left, right) || reachedFrom.has(right)) continue;
        reachedFrom.set(right, left);
        const owner = leftOf.get(right);
        if (owner !== undefined) {
          queue.push(owner);
          continue;
        }
        for (let free: number | undefined = right; free !== undefined;) {
          const taker: number = reachedFrom.get(free)!;
          const released = rightOf.get(taker);
          leftOf.set(free, taker);
          rightOf.set(taker, free);
          free = released;
        }
        return true;
      }
    }
    return false;
  };

  for (let left = 0; left < leftCount; left++) if (!augment(left)) return false;
  return true;
}
