import { groupSetting } from '../modern/settings';
import { MemberTimeouts } from '../modern/timeouts';
import type { ConsumerGroup } from './group';
import { removeMembers } from './leave';
import type { ConsumerMember } from './member';

/** A classic member brings its own session timeout, and has join and sync timeouts instead of a revocation timeout. */
export const timeouts: Readonly<MemberTimeouts<ConsumerGroup, ConsumerMember>> = new MemberTimeouts({
  sessionTimeoutMs: (context, groupId, { classic }) =>
    classic?.sessionTimeoutMs ?? groupSetting(context, groupId, 'consumer.session.timeout.ms'),
  revocationTimeoutMs: ({ classic, rebalanceTimeoutMs, state }) =>
    classic === null && state === 'unrevoked' ? rebalanceTimeoutMs : null,
  removeMember: (table, group, member, cause, lastTimeout) =>
    removeMembers(table, group, [member], cause, lastTimeout),
});
