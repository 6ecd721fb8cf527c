/** Membership checks that the heartbeats of all group types share. */
import { ErrorCode } from '../../../../protocol';
import type { ModernGroup, ModernMember } from './group';
import { GroupError } from './group-error';

/** Finds the sender of a request: by instance id if it has one, else by member id. */
export function knownMember<Member extends ModernMember>(
  group: ModernGroup<Member>,
  memberId: string,
  instanceId: string | null,
): Member | GroupError {
  const { groupId } = group;
  const member = instanceId === null ? group.members.get(memberId) : group.memberOf(instanceId);
  if (member === undefined) {
    const who = instanceId === null ? `member ${memberId}` : `static member ${instanceId}`;
    return new GroupError(ErrorCode.UNKNOWN_MEMBER_ID, `Group ${groupId} has no ${who}.`);
  }
  if (member.memberId === memberId) return member;
  return new GroupError(
    ErrorCode.FENCED_INSTANCE_ID,
    `Static member ${instanceId} of group ${groupId} is now ${member.memberId}, no longer ${memberId}.`,
  );
}

/** Would this member exceed the size limit? Replacing a static member does not grow the group. */
export function isFull(
  group: ModernGroup,
  membersMax: number,
  memberId: string,
  instanceId: string | null,
): boolean {
  return (
    group.members.size >= membersMax &&
    !group.members.has(memberId) &&
    group.memberOf(instanceId) === undefined
  );
}

/** The members after `joining` has been added, or has replaced itself or the previous holder of its instance id. */
export function membersWith<Member extends ModernMember>(
  group: ModernGroup<Member>,
  joining: Member,
): ReadonlyMap<string, Member> {
  const members = new Map(group.members);
  const replaced = group.memberOf(joining.instanceId);
  if (replaced !== undefined && replaced.memberId !== joining.memberId) members.delete(replaced.memberId);
  return members.set(joining.memberId, joining);
}
