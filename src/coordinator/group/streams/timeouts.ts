/** Timeouts of a streams group and its members. */
import { nothingToWrite } from '../context';
import type { GroupTable } from '../group';
import { groupSetting } from '../modern/settings';
import { isTargetDue } from '../modern/target';
import { MemberTimeouts } from '../modern/timeouts';
import type { StreamsGroup } from './group';
import { removeMember } from './leave';
import type { StreamsMember } from './member';
import { newTargets } from './target';

export const timeouts: Readonly<MemberTimeouts<StreamsGroup, StreamsMember>> = new MemberTimeouts({
  sessionTimeoutMs: (context, groupId) => groupSetting(context, groupId, 'streams.session.timeout.ms'),
  revocationTimeoutMs: ({ rebalanceTimeoutMs, state }) => (state === 'unrevoked' ? rebalanceTimeoutMs : null),
  removeMember,
});

/** Placeholder member id for the timer that belongs to the group itself. */
const GROUP = '';

export const isInitialRebalanceDelayed = ({ deadlines }: StreamsGroup): boolean =>
  deadlines.has(GROUP, 'initial-rebalance');

/** Delays the first assignment of a new group, because an application starts several members at once. */
export function delayInitialRebalance(table: GroupTable, group: StreamsGroup, delayMs: number): void {
  const { context } = table;
  group.deadlines.set(context, GROUP, 'initial-rebalance', delayMs, () => {
    const { softState, stored } = group;
    const isWaiting = group.memberCount > 0 && stored.epoch > group.assignmentEpoch;
    const nowMs = context.nowMs();
    if (!isWaiting || softState.configured === null || !isTargetDue(context, group, nowMs)) {
      return nothingToWrite;
    }
    const { records } = newTargets(
      context,
      group,
      group.members,
      {
        epoch: stored.epoch,
        configs: stored.assignmentConfigs,
        topology: softState.configured.topology,
        reported: null,
      },
      nowMs,
    );
    return { records, settled: () => {}, replayed: () => {} };
  });
}
