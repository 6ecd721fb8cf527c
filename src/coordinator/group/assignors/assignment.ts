/** Input and output of assignors, shared by all group types whose assignment the broker computes. */

/** Ascending partitions by topic id; none is empty. */
export type Assignment = ReadonlyMap<string, readonly number[]>;

export const NOTHING: ReadonlyMap<string, readonly number[]> = new Map();

export interface MemberToAssign {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Only topics that exist. */
  readonly topicIds: readonly string[];
  /** Its last target, which an assignor may keep. */
  readonly assigned: Assignment;
}

export interface GroupToAssign {
  /** At least one, in the order of `inHashOrder`. */
  readonly members: readonly MemberToAssign[];
  /** Do all members subscribe to the same topics? */
  readonly isAlike: boolean;
  partitionCountOf(topicId: string): number;
}

/** By member id. A member that is not in the result gets nothing. */
export type Assigned = ReadonlyMap<string, Assignment>;
export type Assignor = (group: GroupToAssign) => Assigned;

export function sameAssignment(one: Assignment, other: Assignment): boolean {
  if (one === other) return true;
  if (one.size !== other.size) return false;
  for (const [topicId, partitions] of one) {
    const others = other.get(topicId);
    if (others?.length !== partitions.length) return false;
    if (!partitions.every((partition, at) => partition === others[at])) return false;
  }
  return true;
}

/** An assignment that is being changed. */
export class Draft {
  readonly #topics: Map<string, Set<number>>;

  constructor(from: Assignment) {
    this.#topics = new Map([...from].map(([topicId, partitions]) => [topicId, new Set(partitions)]));
  }

  add(topicId: string, partition: number): void {
    const partitions = this.#topics.get(topicId);
    if (partitions === undefined) this.#topics.set(topicId, new Set([partition]));
    else partitions.add(partition);
  }

  remove(topicId: string, partition: number): void {
    const partitions = this.#topics.get(topicId);
    partitions?.delete(partition);
    if (partitions?.size === 0) this.#topics.delete(topicId);
  }

  removeTopic(topicId: string): void {
    this.#topics.delete(topicId);
  }

  done(): Assignment {
    return new Map(
      [...this.#topics].map(([topicId, partitions]) => [topicId, [...partitions].sort((a, b) => a - b)]),
    );
  }
}
