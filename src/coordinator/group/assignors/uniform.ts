/** The `uniform` assignor: members get equal numbers of partitions, and keep their current ones where possible. */
import { type Assigned, Draft, type GroupToAssign } from './assignment';
import { inCopiedOrder, inHashOrder, numberHash, uuidHash } from './hash-order';
import { assignMixed } from './uniform-mixed';

export function assignUniformly(group: GroupToAssign): Assigned {
  return group.isAlike ? assignAlike(group) : assignMixed(group);
}

/** All members subscribe to the same topics: each may have any partition. */
function assignAlike({ members, partitionCountOf }: GroupToAssign): Assigned {
  const topicIds = inCopiedOrder(members[0]!.topicIds, uuidHash);
  const free = freePartitions(members, topicIds, partitionCountOf);
  const total = topicIds.reduce((sum, topicId) => sum + partitionCountOf(topicId), 0);
  const least = Math.floor(total / members.length);
  /** Number of members that get one extra partition. */
  let extra = total % members.length;
  const isWanted = new Set(topicIds);
  const drafts = members.map(({ assigned }) => {
    const draft = new Draft(assigned);
    const most = least + (extra > 0 ? 1 : 0);
    let count = 0;
    for (const topicId of inHashOrder(assigned.keys(), uuidHash)) {
      const partitions = assigned.get(topicId)!;
      if (!isWanted.has(topicId)) draft.removeTopic(topicId);
      else if (count + partitions.length <= most) count += partitions.length;
      else {
        for (const partition of inCopiedOrder(partitions, numberHash)) {
          if (count < most) count++;
          else {
            draft.remove(topicId, partition);
            free.push([topicId, partition]);
          }
        }
      }
    }
    if (count > least) extra--;
    return { draft, count };
  });
  const unfilled = drafts.filter(({ count }) => count <= least);
  let next = 0;
  for (const [at, { count, draft }] of unfilled.entries()) {
    // The last members get the remainder.
    const end = next + least - count + (unfilled.length - at <= extra ? 1 : 0);
    for (const [topicId, partition] of free.slice(next, end)) draft.add(topicId, partition);
    next = end;
  }
  return new Map(members.map(({ memberId }, at) => [memberId, drafts[at]!.draft.done()]));
}

function freePartitions(
  members: GroupToAssign['members'],
  topicIds: readonly string[],
  partitionCountOf: (topicId: string) => number,
): [topicId: string, partition: number][] {
  const taken = new Map(topicIds.map((topicId) => [topicId, new Set<number>()]));
  for (const { assigned } of members) {
    for (const [topicId, partitions] of assigned) {
      for (const partition of partitions) taken.get(topicId)?.add(partition);
    }
  }
  const free: [string, number][] = [];
  for (const [topicId, partitions] of taken) {
    for (let partition = 0; partition < partitionCountOf(topicId); partition++) {
      if (!partitions.has(partition)) free.push([topicId, partition]);
    }
  }
  return free;
}
