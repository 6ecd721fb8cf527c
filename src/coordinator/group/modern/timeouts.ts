import { ErrorCode } from '../../../../protocol';
import { type Departure, departureReason, type LastTimeout } from '../../../telemetry/causes';
import { type Change, type GroupContext, nothingToWrite, type Step } from '../context';
import { lastTimeoutOf, logDeparture } from '../departure';
import type { GroupTable } from '../group';
import type { ModernGroup, ModernMember } from './group';

/** The differences between the group types. */
export interface TimeoutPolicy<Group, Member> {
  sessionTimeoutMs(context: GroupContext, groupId: string, member: Member): number;
  /** null: no revocation timeout applies to the member in its current state. */
  revocationTimeoutMs(member: Member): number | null;
  removeMember(
    table: GroupTable,
    group: Group,
    member: Member,
    cause: string,
    lastTimeout: LastTimeout | null,
  ): Omit<Change<unknown>, 'response'>;
}

/** Schedules the member timeouts of one group type. A timeout that expires removes the member from its group. */
export class MemberTimeouts<Group extends ModernGroup<Member>, Member extends ModernMember> {
  readonly #policy: TimeoutPolicy<Group, Member>;

  constructor(policy: TimeoutPolicy<Group, Member>) {
    this.#policy = policy;
  }

  /** Starts the timeouts of all members, when this broker becomes the coordinator or a classic group is upgraded. */
  scheduleTimeouts(table: GroupTable, group: Group): void {
    for (const member of group.members.values()) {
      this.renewSession(table, group, member);
      this.scheduleRevocation(table, group, member);
    }
  }

  renewSession(table: GroupTable, group: Group, member: Member): void {
    const timeoutMs = this.#policy.sessionTimeoutMs(table.context, group.groupId, member);
    this.expireAfter(table, group, member.memberId, 'session', timeoutMs);
  }

  /** Starts the revocation timeout, or cancels it if the member has nothing left to revoke. */
  scheduleRevocation(table: GroupTable, group: Group, member: Member): void {
    const { context } = table;
    const { memberEpoch, memberId } = member;
    const timeoutMs = this.#policy.revocationTimeoutMs(member);
    if (timeoutMs === null) {
      group.deadlines.cancel(context, memberId, 'revoke');
      return;
    }
    group.deadlines.set(context, memberId, 'revoke', timeoutMs, () =>
      group.members.get(memberId)?.memberEpoch === memberEpoch
        ? this.#expire(table, group, memberId, 'revocation', timeoutMs)
        : nothingToWrite,
    );
  }

  expireAfter(
    table: GroupTable,
    group: Group,
    memberId: string,
    kind: 'session' | 'join' | 'sync',
    delayMs: number,
  ): void {
    group.deadlines.set(table.context, memberId, kind, delayMs, () =>
      this.#expire(table, group, memberId, kind === 'session' ? 'heartbeat' : kind, delayMs),
    );
  }

  #expire(
    table: GroupTable,
    group: Group,
    memberId: string,
    missed: Departure['missed'],
    timeoutMs: number,
  ): Step {
    const member = group.members.get(memberId);
    if (member === undefined || table.groups.get(group.groupId) !== group) return nothingToWrite;
    const cause = { type: 'departure', memberId, missed, timeoutMs } as const;
    logDeparture(table.context.logger, 'info', { group: group.groupId }, cause);
    const reason = `${memberId} was removed, because ${departureReason(cause)}`;
    return {
      ...this.#policy.removeMember(table, group, member, reason, lastTimeoutOf(table.context, group, cause)),
      settled: (errorCode) => {
        // The write failed, for example on a full disk. Try again after another session timeout.
        if (errorCode !== ErrorCode.NONE && group.members.has(memberId))
          this.renewSession(table, group, member);
      },
    };
  }
}
