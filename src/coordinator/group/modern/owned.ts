/** A member's assignment with assignment epochs. Streams groups use subtopology ids in place of topic ids. */
import type { Assignment } from '../assignors/assignment';

/** The epoch since which the member has each partition, by topic id. No inner map is empty. */
export type Owned = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const OWNS_NOTHING: ReadonlyMap<string, ReadonlyMap<number, number>> = new Map();

export function sameOwned(one: Owned, other: Owned): boolean {
  if (one === other) return true;
  if (one.size !== other.size) return false;
  for (const [topicId, partitions] of one) {
    const theirs = other.get(topicId);
    if (theirs?.size !== partitions.size) return false;
    for (const [partition, epoch] of partitions) if (theirs.get(partition) !== epoch) return false;
  }
  return true;
}

/** Resets every epoch to 0, so that the successor of a static member may commit with any of its own epochs. */
export const withZeroEpochs = (owned: Owned): Owned =>
  new Map(
    [...owned].map(([topicId, partitions]) => [
      topicId,
      new Map([...partitions.keys()].map((partition) => [partition, 0])),
    ]),
  );

/** Without the epochs. */
export function partitionsOf(...all: readonly Owned[]): Assignment {
  const topics = new Map<string, number[]>();
  for (const owned of all) {
    for (const [topicId, partitions] of owned) {
      topics.set(
        topicId,
        [...(topics.get(topicId) ?? []), ...partitions.keys()].sort((a, b) => a - b),
      );
    }
  }
  return topics;
}
