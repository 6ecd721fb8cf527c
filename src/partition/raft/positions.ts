import type { LogPosition } from '../../../raft';

/** Whether a log that ends at `position` is less complete than one that ends at `other` (the Raft paper, 5.4.1). */
export const isBefore = (position: LogPosition, other: LogPosition): boolean =>
  position.term === other.term ? position.index < other.index : position.term < other.term;

export const laterOf = (one: LogPosition | null, other: LogPosition | null): LogPosition | null =>
  one === null || (other !== null && isBefore(one, other)) ? other : one;
