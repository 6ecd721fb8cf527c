/**
 * Lists that are empty or short in most of tens of thousands of logs. An array that grows has room for 17
 * items, so these have their exact size, and all empty ones are the same object.
 */
export const NOTHING: readonly never[] = [];

/**
 * A list that `added` extends, in place once it has several items, so an older reference may see later
 * additions. The owner keeps only the result of `added`, and hands out copies where that matters.
 */
export type GrowingList<T> = readonly T[];

/** `list` with `item` appended. */
export function added<T>(list: GrowingList<T>, item: T): GrowingList<T> {
  if (list.length === 0) return [item];
  if (list.length === 1) return [list[0]!, item];
  if (list.length === 2) return [list[0]!, list[1]!, item];
  (list as T[]).push(item);
  return list;
}
