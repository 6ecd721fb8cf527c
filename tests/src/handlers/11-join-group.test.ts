import { DescribeGroupsRequest, DescribeGroupsResponse, ErrorCode } from '../../../protocol';
import { Member, startGroupBroker, subscription } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startGroupBroker();
});

async function stateOf(groupId: string): Promise<string> {
  const { groups } = await broker.request(DescribeGroupsRequest, DescribeGroupsResponse, 5, {
    groups: [groupId],
  });
  return `${groups[0]!.groupState} ${groups[0]!.members.length}`;
}

test('every version: the first member becomes the leader', async () => {
  for (const version of servedVersions(11)) {
    const member = await Member.connect(broker, `g${version}`);
    const joined = await member.join(version);
    expect(joined).toMatchObject({
      errorCode: 0,
      generationId: 1,
      protocolType: version >= 7 ? 'consumer' : null,
      protocolName: 'range',
      leader: joined.memberId,
      skipAssignment: false,
      members: [{ memberId: joined.memberId, groupInstanceId: null, metadata: subscription('t') }],
    });
  }
});

test('from version 4 on a new member first gets MEMBER_ID_REQUIRED and its member id', async () => {
  for (const version of servedVersions(11)) {
    const member = await Member.connect(broker, `g${version}`);
    const first = await member.beginJoin(version).value();
    expect(first.errorCode).toBe(version >= 4 ? 79 : 0);
    expect(first.memberId).toMatch(/^memory-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
    if (version < 4) continue;
    expect(first).toMatchObject({ generationId: -1, leader: '', members: [] });
    expect(await stateOf(`g${version}`)).toBe('Empty 0');
  }
});

// Invalid requests and their error codes. The answer returns the member id of the request.
const rules: Record<string, readonly [Parameters<typeof Member.connect>[2] & object, number]> = {
  'an empty group id': [{ groupId: '' }, ErrorCode.INVALID_GROUP_ID],
  'a session that is too short': [{ sessionTimeoutMs: 5_999 }, ErrorCode.INVALID_SESSION_TIMEOUT],
  'a session that is too long': [{ sessionTimeoutMs: 1_800_001 }, ErrorCode.INVALID_SESSION_TIMEOUT],
  'a member id that nobody gave out': [{ memberId: 'me' }, ErrorCode.UNKNOWN_MEMBER_ID],
  'an instance with a member id that nobody gave out': [
    { memberId: 'me', groupInstanceId: 'i' },
    ErrorCode.UNKNOWN_MEMBER_ID,
  ],
  'no protocols': [{ protocols: [] }, ErrorCode.INCONSISTENT_GROUP_PROTOCOL],
  'no protocol type': [{ protocolType: '' }, ErrorCode.INCONSISTENT_GROUP_PROTOCOL],
};

test.each(Object.entries(rules))('refuses %s', async (_rule, [body, errorCode]) => {
  for (const version of [5, 6, 7, 9]) {
    const member = await Member.connect(broker, 'g', body);
    expect(await member.beginJoin(version).value()).toEqual({
      throttleTimeMs: 0,
      errorCode,
      generationId: -1,
      protocolType: null,
      protocolName: version >= 7 ? null : '',
      leader: '',
      skipAssignment: false,
      memberId: body.memberId ?? '',
      members: [],
    });
  }
});

test('a second member waits for the first to rejoin; only the leader gets the member list', async () => {
  const first = await (await Member.connect(broker, 'g')).alone();
  const second = await Member.connect(broker, 'g');
  second.memberId = (await second.beginJoin().value()).memberId;
  const joining = second.beginJoin();
  await elapse(broker.world, 50);
  expect(joining.isThere).toBe(false);
  const leading = await first.join();
  const following = await joining.value();
  expect(leading).toMatchObject({ generationId: 2, leader: first.memberId, memberId: first.memberId });
  expect(leading.members.map(({ memberId }) => memberId).sort()).toEqual(
    [first.memberId, second.memberId].sort(),
  );
  expect(following).toMatchObject({ generationId: 2, leader: first.memberId, members: [] });
});

test('version 0 uses the longest session timeout as the rebalance timeout', async () => {
  const first = await Member.connect(broker, 'g', { sessionTimeoutMs: 30_000 });
  await first.join(0);
  await first.sync({}, 0);
  const joining = (await Member.connect(broker, 'g', { sessionTimeoutMs: 40_000 })).beginJoin(0);
  await elapse(broker.world, 50);
  broker.machine.brokerTime.advance(29_000);
  expect(await first.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
  broker.machine.brokerTime.advance(10_000);
  await elapse(broker.world, 50);
  expect(joining.isThere).toBe(false);
  broker.machine.brokerTime.advance(1_500);
  expect(await joining.value()).toMatchObject({ errorCode: 0, generationId: 2 });
});

test('a static member that rejoins replaces its old member id, and version 9 skips the assignment', async () => {
  const first = await (await Member.connect(broker, 'g', { groupInstanceId: 'i' })).alone();
  const again = await Member.connect(broker, 'g', { groupInstanceId: 'i' });
  const joined = await again.join(9);
  expect(joined).toMatchObject({
    errorCode: 0,
    generationId: 1,
    skipAssignment: true,
    leader: again.memberId,
  });
  expect(joined.members).toHaveLength(1);
  expect(again.memberId).toMatch(/^i-/);
  expect((await again.sync()).assignment.toString()).toBe('all');

  const older = await Member.connect(broker, 'g', { groupInstanceId: 'i' });
  expect(await older.join(8)).toMatchObject({ generationId: 1, leader: again.memberId, members: [] });
  expect(await first.beginJoin(9).value()).toMatchObject({
    errorCode: ErrorCode.FENCED_INSTANCE_ID,
    memberId: first.memberId,
  });
});

test('a client that disconnects during JoinGroup stays a member', async () => {
  const first = await (await Member.connect(broker, 'g')).alone();
  const second = await Member.connect(broker, 'g');
  second.memberId = (await second.beginJoin().value()).memberId;
  second.beginJoin();
  await elapse(broker.world, 50);
  second.client.close();
  await elapse(broker.world, 50);
  expect(await stateOf('g')).toBe('PreparingRebalance 2');
  expect((await first.join()).members).toHaveLength(2);
});

test('later requests on the connection wait for JoinGroup', async () => {
  const first = await (await Member.connect(broker, 'g')).alone();
  const second = await Member.connect(broker, 'g');
  second.memberId = (await second.beginJoin().value()).memberId;
  const joining = second.beginJoin();
  const behind = second.begin(DescribeGroupsRequest, DescribeGroupsResponse, 5, { groups: ['g'] });
  await elapse(broker.world, 50);
  expect([joining.isThere, behind.isThere]).toEqual([false, false]);
  await first.join();
  await joining.value();
  expect((await behind.value()).groups[0]!.members).toHaveLength(2);
});
