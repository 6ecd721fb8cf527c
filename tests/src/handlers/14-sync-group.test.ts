import { ErrorCode, SyncGroupRequest, SyncGroupResponse } from '../../../protocol';
import { Member, startGroupBroker } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startGroupBroker();
});

/** Two members of `g` that have joined generation 2, the leader first. */
async function twoMembers(): Promise<readonly [Member, Member]> {
  const first = await (await Member.connect(broker, 'g')).alone();
  const second = await Member.connect(broker, 'g');
  second.memberId = (await second.beginJoin().value()).memberId;
  const joining = second.beginJoin();
  await elapse(broker.world, 50);
  await first.join();
  second.joined(await joining.value());
  return [first, second];
}

test('every version: the leader gets its own assignment, also when it repeats the request', async () => {
  for (const version of servedVersions(14)) {
    const member = await Member.connect(broker, `g${version}`);
    await member.join();
    const protocol =
      version >= 5
        ? { protocolType: 'consumer', protocolName: 'range' }
        : { protocolType: null, protocolName: null };
    const synced = await member.sync({ [member.memberId]: 'mine', ghost: 'nobody' }, version);
    expect(synced).toMatchObject({ errorCode: 0, ...protocol });
    expect(synced.assignment.toString()).toBe('mine');
    expect((await member.sync({}, version)).assignment.toString()).toBe('mine');
  }
});

test("members wait for the leader's assignment; one that it omits gets an empty one", async () => {
  const [leader, follower] = await twoMembers();
  const waiting = follower.beginSync();
  await elapse(broker.world, 50);
  expect(waiting.isThere).toBe(false);
  await leader.sync({ [leader.memberId]: 'all' });
  const synced = await waiting.value();
  expect([synced.errorCode, synced.assignment.length]).toEqual([0, 0]);
});

test('REBALANCE_IN_PROGRESS during a rebalance, also for requests that wait when it starts', async () => {
  const [leader, follower] = await twoMembers();
  const waiting = follower.beginSync();
  await elapse(broker.world, 50);
  const third = await Member.connect(broker, 'g');
  third.memberId = (await third.beginJoin().value()).memberId;
  third.beginJoin();
  expect(await waiting.value()).toMatchObject({
    errorCode: ErrorCode.REBALANCE_IN_PROGRESS,
    protocolType: null,
    protocolName: null,
  });
  expect((await leader.sync({ [leader.memberId]: 'all' })).errorCode).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
});

test('version 5 requires and checks protocol type and name', async () => {
  const member = await Member.connect(broker, 'g');
  await member.join();
  const code = async (version: number, protocol: object) =>
    (
      await member
        .begin(SyncGroupRequest, SyncGroupResponse, version, {
          groupId: 'g',
          generationId: 1,
          memberId: member.memberId,
          assignments: [],
          ...protocol,
        })
        .value()
    ).errorCode;
  expect(await code(5, { protocolType: null, protocolName: 'range' })).toBe(
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  );
  expect(await code(5, { protocolType: 'consumer', protocolName: null })).toBe(
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  );
  expect(await code(5, { protocolType: 'connect', protocolName: 'range' })).toBe(
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  );
  expect(await code(5, { protocolType: 'consumer', protocolName: 'other' })).toBe(
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  );
  expect(await code(5, { protocolType: 'consumer', protocolName: 'range' })).toBe(0);
  expect(await code(4, {})).toBe(0);
});

test('refuses unknown members, wrong generations and unknown groups', async () => {
  const member = await (await Member.connect(broker, 'g')).alone();
  const request = async (groupId: string, memberId: string, generationId: number, version = 3) =>
    (
      await broker.request(SyncGroupRequest, SyncGroupResponse, version, {
        groupId,
        memberId,
        generationId,
        assignments: [],
      })
    ).errorCode;
  expect(await request('g', 'stranger', 1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  expect(await request('g', member.memberId, 2)).toBe(ErrorCode.ILLEGAL_GENERATION);
  expect(await request('nobody', member.memberId, 1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  expect(await request('', member.memberId, 1)).toBe(ErrorCode.INVALID_GROUP_ID);
});

test('a client that disconnects during SyncGroup does not block the others', async () => {
  const [leader, follower] = await twoMembers();
  follower.beginSync();
  await elapse(broker.world, 50);
  follower.client.close();
  await elapse(broker.world, 50);
  const synced = await leader.sync({ [leader.memberId]: 'a', [follower.memberId]: 'b' });
  expect([synced.errorCode, synced.assignment.toString()]).toEqual([0, 'a']);
  const back = await Member.connect(broker, 'g');
  back.memberId = follower.memberId;
  back.generationId = follower.generationId;
  expect(await back.heartbeat()).toBe(0);
  expect((await back.sync()).assignment.toString()).toBe('b');
});
