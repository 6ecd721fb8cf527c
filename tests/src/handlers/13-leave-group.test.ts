import { ErrorCode, LeaveGroupRequest, LeaveGroupResponse } from '../../../protocol';
import { Member, startGroupBroker } from '../../support/groups';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startGroupBroker();
});

type Leaving = { memberId: string; groupInstanceId?: string; reason?: string };

async function leave(version: number, groupId: string, members: readonly Leaving[]) {
  const body = version >= 3 ? { groupId, members } : { groupId, memberId: members[0]!.memberId };
  const left = await broker.request(LeaveGroupRequest, LeaveGroupResponse, version, body);
  return {
    errorCode: left.errorCode,
    members: left.members.map((one) => `${one.memberId}/${one.groupInstanceId ?? '-'} ${one.errorCode}`),
  };
}

test('every version: a member leaves once; before version 3 its error is the top-level error', async () => {
  for (const version of servedVersions(13)) {
    const { memberId } = await (await Member.connect(broker, `g${version}`)).alone();
    const isOld = version < 3;
    expect(await leave(version, `g${version}`, [{ memberId }])).toEqual({
      errorCode: 0,
      members: isOld ? [] : [`${memberId}/- 0`],
    });
    expect(await leave(version, `g${version}`, [{ memberId }])).toEqual({
      errorCode: isOld ? ErrorCode.UNKNOWN_MEMBER_ID : 0,
      members: isOld ? [] : [`${memberId}/- 25`],
    });
    expect(await leave(version, '', [{ memberId }])).toEqual({
      errorCode: ErrorCode.INVALID_GROUP_ID,
      members: [],
    });
  }
});

test('removes several members, each with its own error; static ones by instance id', async () => {
  const dynamic = await (await Member.connect(broker, 'g')).alone();
  const fixed = await Member.connect(broker, 'g', { groupInstanceId: 'i' });
  const joining = fixed.beginJoin();
  await (await Member.connect(broker, 'g')).heartbeat();
  await dynamic.join();
  fixed.joined(await joining.value());
  const members = [
    { memberId: 'stranger', reason: 'none' },
    { memberId: '', groupInstanceId: 'unknown' },
    { memberId: 'other', groupInstanceId: 'i' },
    { memberId: '', groupInstanceId: 'i', reason: 'moved' },
    { memberId: dynamic.memberId },
  ];
  expect(await leave(5, 'g', members)).toEqual({
    errorCode: 0,
    members: ['stranger/- 25', '/unknown 25', 'other/i 82', '/i 0', `${dynamic.memberId}/- 0`],
  });
  expect(await dynamic.heartbeat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
});

test('every member of an unknown group is UNKNOWN_MEMBER_ID', async () => {
  expect(await leave(4, 'nobody', [{ memberId: 'a' }, { memberId: 'b' }])).toEqual({
    errorCode: 0,
    members: ['a/- 25', 'b/- 25'],
  });
  expect(await leave(4, 'nobody', [])).toEqual({ errorCode: 0, members: [] });
  expect(await leave(1, 'nobody', [{ memberId: 'a' }])).toEqual({
    errorCode: ErrorCode.UNKNOWN_MEMBER_ID,
    members: [],
  });
});

test('the other members rebalance when one leaves', async () => {
  const first = await (await Member.connect(broker, 'g')).alone();
  const second = await Member.connect(broker, 'g', { groupInstanceId: 'i' });
  const joining = second.beginJoin();
  await (await Member.connect(broker, 'g')).heartbeat();
  await first.join();
  second.joined(await joining.value());
  await leave(4, 'g', [{ memberId: first.memberId }]);
  expect(await second.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
  expect(await second.join()).toMatchObject({ errorCode: 0, generationId: 3, leader: second.memberId });
});
