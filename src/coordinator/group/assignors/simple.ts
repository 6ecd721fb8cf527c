/**
 * The `simple` assignor for share groups: members get equal numbers of partitions and partitions equal
 * numbers of members. Current assignments are kept where possible.
 */
import { type Assigned, Draft, type MemberToAssign } from './assignment';
import { inComputedOrder, inHashOrder, numberHash, uuidHash } from './hash-order';

export interface GroupToShare {
  /** At least one, in the order of `inHashOrder`. */
  readonly members: readonly MemberToAssign[];
  /** Do all members subscribe to the same topics? */
  readonly isAlike: boolean;
  /** The assignable partitions, ascending. */
  partitionsOf(topicId: string): readonly number[];
}

interface PartitionKey {
  readonly topicId: string;
  readonly partition: number;
}

/** Members that may have any of these partitions. */
interface Pool {
  readonly places: readonly PartitionKey[];
  /** Positions in the list of members. */
  readonly members: readonly number[];
  readonly hashOf: (topicPartition: PartitionKey) => number;
}

const hashOfPlace = ({ partition, topicId }: PartitionKey): number =>
  (Math.imul(uuidHash(topicId), 31) + partition) | 0;

/** If subscriptions differ, each topic is assigned separately. */
export function assignSimply(group: GroupToShare): Assigned {
  const { isAlike, members, partitionsOf } = group;
  const placesOf = (topicId: string): PartitionKey[] =>
    partitionsOf(topicId).map((partition) => ({ topicId, partition }));
  const all = members.map((_, at) => at);
  const [first] = members;
  const subscriptions = isAlike ? [] : members.map(({ topicIds }) => new Set(topicIds));
  const pools: readonly Pool[] = isAlike
    ? [
        {
          places: first!.topicIds.flatMap(placesOf),
          members: all,
          hashOf: hashOfPlace,
        },
      ]
    : [...new Set(members.flatMap(({ topicIds }) => topicIds))].map((topicId) => ({
        places: placesOf(topicId),
        members: all.filter((at) => subscriptions[at]!.has(topicId)),
        hashOf: ({ partition }) => numberHash(partition),
      }));
  const drafts = members.map(() => new Draft(new Map()));
  for (const pool of pools) {
    for (const [at, topicPartitions] of share(pool, members))
      for (const { partition, topicId } of topicPartitions) drafts[at]!.add(topicId, partition);
  }
  return new Map(members.map(({ memberId }, at) => [memberId, drafts[at]!.done()]));
}

/** Distributes the partitions of a pool among its members. */
function share(pool: Pool, all: readonly MemberToAssign[]): ReadonlyMap<number, ReadonlySet<PartitionKey>> {
  const { hashOf, members, places } = pool;
  const known = new Map(
    places.map((topicPartition) => [`${topicPartition.topicId}/${topicPartition.partition}`, topicPartition]),
  );
  const held = new Map(members.map((at) => [at, new Set<PartitionKey>()]));
  const holders = new Map<PartitionKey, Set<number>>();
  for (const at of members) {
    for (const [topicId, partitions] of all[at]!.assigned) {
      for (const partition of partitions) {
        const topicPartition = known.get(`${topicId}/${partition}`);
        if (topicPartition === undefined) continue;
        held.get(at)!.add(topicPartition);
        holders.set(topicPartition, (holders.get(topicPartition) ?? new Set()).add(at));
      }
    }
  }
  const sharing = places.length === 0 ? 0 : Math.ceil(members.length / places.length);
  const each = (sharing * places.length) / members.length;
  const wanted = new Map(
    members.map((at, index) => [at, Math.ceil(each * (index + 1)) - Math.ceil(each * index)]),
  );
  const release = (topicPartition: PartitionKey, at: number): void => {
    held.get(at)!.delete(topicPartition);
    holders.get(topicPartition)!.delete(at);
  };
  for (const at of members) {
    for (const topicPartition of inHashOrder(held.get(at)!, hashOf)) {
      if (held.get(at)!.size <= wanted.get(at)!) break;
      release(topicPartition, at);
    }
  }
  for (const [topicPartition, some] of holders) {
    for (const at of inHashOrder(some, numberHash)) {
      if (some.size <= sharing) break;
      release(topicPartition, at);
    }
  }
  for (const topicPartition of places)
    if (!holders.has(topicPartition)) holders.set(topicPartition, new Set());
  const tableSize = Math.floor((places.length + 1) / 0.75 + 1);
  const ordered = inComputedOrder(holders.keys(), hashOf, tableSize);
  fill(ordered, { held, holders, sharing, wanted });
  return held;
}

interface Shares {
  readonly held: ReadonlyMap<number, Set<PartitionKey>>;
  readonly holders: ReadonlyMap<PartitionKey, Set<number>>;
  /** Number of members per partition. */
  readonly sharing: number;
  /** Number of partitions per member. */
  readonly wanted: ReadonlyMap<number, number>;
}

/** Assigns round-robin to members that have too few partitions. */
function fill(topicPartitions: readonly PartitionKey[], { held, holders, sharing, wanted }: Shares): void {
  let takers = [...held.keys()].filter((at) => held.get(at)!.size < wanted.get(at)!);
  let next = 0;
  let isAnyGiven = false;
  for (const topicPartition of topicPartitions) {
    const some = holders.get(topicPartition)!;
    while (some.size < sharing && takers.length > 0) {
      if (next >= takers.length) {
        if (!isAnyGiven) break;
        next = 0;
        isAnyGiven = false;
      }
      const at = takers[next]!;
      next++;
      if (some.has(at)) continue;
      some.add(at);
      held.get(at)!.add(topicPartition);
      isAnyGiven = true;
      if (held.get(at)!.size < wanted.get(at)!) continue;
      takers = takers.filter((taker) => taker !== at);
      next--;
    }
  }
}
