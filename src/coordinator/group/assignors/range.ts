/**
 * The `range` assignor: each member gets consecutive partitions of each topic, so co-partitioned topics stay
 * together.
 */
import type { Assigned, GroupToAssign, MemberToAssign } from './assignment';

interface Shares {
  readonly partitionCount: number;
  memberCount: number;
  /** Number of members that already have their range. */
  served: number;
}

export function assignRanges({ members, partitionCountOf }: GroupToAssign): Assigned {
  const shares = new Map<string, Shares>();
  for (const { topicIds } of members) {
    for (const topicId of topicIds) {
      const known = shares.get(topicId);
      if (known === undefined) {
        shares.set(topicId, { partitionCount: partitionCountOf(topicId), memberCount: 1, served: 0 });
      } else known.memberCount++;
    }
  }
  return new Map(
    [...members].sort(inOrder).map(({ memberId, topicIds }) => {
      const ranges = topicIds.map((topicId) => [topicId, nextRange(shares.get(topicId)!)] as const);
      return [memberId, new Map(ranges.filter(([, partitions]) => partitions.length > 0))];
    }),
  );
}

/** The first members get one extra partition if the partitions do not divide evenly. */
function nextRange(shares: Shares): readonly number[] {
  const { memberCount, partitionCount, served } = shares;
  shares.served++;
  const least = Math.floor(partitionCount / memberCount);
  const from = served * least + Math.min(served, partitionCount % memberCount);
  const count = least + (served < partitionCount % memberCount ? 1 : 0);
  return Array.from({ length: count }, (_, at) => from + at);
}

/** Static members come first, so that they keep their ranges after a restart. */
function inOrder(one: MemberToAssign, other: MemberToAssign): number {
  if (one.instanceId !== null && other.instanceId !== null) return compare(one.instanceId, other.instanceId);
  if (one.instanceId !== null) return -1;
  if (other.instanceId !== null) return 1;
  return compare(one.memberId, other.memberId);
}

function compare(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}
