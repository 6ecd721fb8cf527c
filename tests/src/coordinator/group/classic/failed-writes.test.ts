// Writes that fail while the coordinator stays, as below `min.insync.replicas`.
import { ErrorCode } from '../../../../../protocol';
import type { ClassicGroup } from '../../../../../src/coordinator/group/classic/group';
import { joinGroup } from '../../../../../src/coordinator/group/classic/join';
import { completeJoin } from '../../../../../src/coordinator/group/classic/rebalance';
import { syncGroup } from '../../../../../src/coordinator/group/classic/sync';
import type { JoinedGroup } from '../../../../../src/coordinator/group/classic/types';
import type { GroupContext } from '../../../../../src/coordinator/group/context';
import type { Group, GroupTable } from '../../../../../src/coordinator/group/group';
import { lineLogger } from '../../../../support/fixtures';
import { groupContext } from '../group-context';

function startGroup() {
  const lines: string[] = [];
  const context: GroupContext = {
    ...groupContext(),
    logger: lineLogger(lines),
    run: (operation) => operation().settled(ErrorCode.NONE),
  };
  const groups = new Map<string, Group>();
  const table: GroupTable = {
    context,
    groups,
    put: (group) => void groups.set(group.groupId, group),
    remove: (groupId) => void groups.delete(groupId),
  };
  const group = () => groups.get('g') as ClassicGroup;
  const member = { groupId: 'g', groupInstanceId: null, protocolType: 'consumer' };
  const beginJoin = (
    memberId: string,
    requiresKnownMemberId: boolean,
    respond: (joined: JoinedGroup) => void,
  ) => {
    const request = {
      ...member,
      memberId,
      clientId: 'a',
      clientHost: '/127.0.0.1',
      protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 300_000,
      requiresKnownMemberId,
      canSkipAssignment: true,
      reason: null,
    };
    return joinGroup(context, table, request, respond);
  };
  /** null: the join waits. */
  const join = (memberId: string, written: ErrorCode = ErrorCode.NONE): JoinedGroup | null => {
    let joined: JoinedGroup | null = null;
    beginJoin(memberId, true, (response) => {
      joined = response;
    }).settled(written);
    // This stands for the end of the initial delay.
    if (group().state === 'PreparingRebalance' && group().previousState === 'Empty')
      completeJoin(context, group());
    return joined;
  };
  const sync = ({ generationId, memberId }: JoinedGroup, written: ErrorCode): void => {
    const request = { ...member, generationId, memberId, protocolName: 'range', assignments: [] };
    syncGroup(context, group(), request, () => {}).settled(written);
  };
  return { beginJoin, context, group, join, lines, sync };
}

test('no rebalance waits for a member id that was not sent because the new group could not be stored', () => {
  const { join, sync } = startGroup();
  expect(join('', ErrorCode.NOT_ENOUGH_REPLICAS)).toMatchObject({
    errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE,
    memberId: '',
  });
  const { memberId } = join('')!;
  const first = join(memberId);
  expect(first).toMatchObject({ errorCode: ErrorCode.NONE, generationId: 1 });
  sync(first!, ErrorCode.NONE);
  expect(join(memberId)).toMatchObject({ errorCode: ErrorCode.NONE, generationId: 2 });
});

test('the log says why an assignment could not be stored', () => {
  const { join, lines, sync } = startGroup();
  sync(join(join('')!.memberId)!, ErrorCode.NOT_ENOUGH_REPLICAS);
  expect(lines.join('\n')).toContain('could not be stored (NOT_ENOUGH_REPLICAS)');
});

// Without members, a group that awaits its assignment would never become empty, and could not be deleted.
test('a write of a new group that times out after its first generation has begun removes no members', () => {
  const { beginJoin, context, group } = startGroup();
  const { settled } = beginJoin('', false, () => {});
  completeJoin(context, group());
  settled(ErrorCode.REQUEST_TIMED_OUT);
  expect([group().state, group().memberCount]).toEqual(['CompletingRebalance', 1]);
});
