import type { Change, GroupContext } from '../context';
import { logRebalance } from '../modern/rebalance';
import { hashOfTopics } from '../modern/topics';
import type { ShareGroup } from './group';
import type { ShareMember } from './member';
import { epochRecord, memberTombstones, targetEpochRecord } from './records';

/** The remaining members get new targets with their next heartbeat. */
export function removeMember(
  context: GroupContext,
  group: ShareGroup,
  { memberId }: ShareMember,
  cause = `${memberId} left`,
): Omit<Change<unknown>, 'response'> {
  const { groupId } = group;
  const left = [...group.members.values()].filter((member) => member.memberId !== memberId);
  const epoch = group.epoch + 1;
  const hash = hashOfTopics(
    left.flatMap(({ subscribedTopicNames }) => subscribedTopicNames),
    context.image(),
  );
  const records = [...memberTombstones(groupId, memberId), epochRecord(groupId, epoch, hash)];
  logRebalance(context, group, cause);
  // No member is left whose heartbeat could trigger a new target assignment.
  if (left.length === 0) records.push(targetEpochRecord(groupId, epoch, 0));
  return { records, replayed: () => group.deadlines.remove(context, memberId) };
}
