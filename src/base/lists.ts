/**
 * Lists that are empty or short in most of tens of thousands of partitions. An array that grows by `push` reserves room
 * for 17 items, so short lists get their exact size, and all empty ones are `NOTHING`.
 */

declare const mayGrow: unique symbol;

/** An opaque type: only this module creates it, and its property exists only for the compiler. */
type ReadonlyList<T> = readonly T[] & { readonly [mayGrow]: true };

/**
 * A list that `added` may change in place, so an older reference may see later additions. An ordinary readonly array is
 * not one; a mutable array, such as the result of `slice`, is.
 */
export type GrowingList<T> = ReadonlyList<T> | T[];

export const NOTHING: ReadonlyList<never> = [] as never;

/** Appends `item`. The caller keeps only the result. */
export function added<T>(list: GrowingList<T>, item: T): GrowingList<T> {
  if (list.length === 0) return [item];
  if (list.length === 1) return [list[0]!, item];
  if (list.length === 2) return [list[0]!, list[1]!, item];
  (list as T[]).push(item);
  return list;
}
