import { ErrorCode, HeartbeatRequest, HeartbeatResponse } from '../../../protocol';
import { Member, startGroupBroker } from '../../support/groups';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startGroupBroker();
});

const beat = async (version: number, groupId: string, memberId: string, generationId: number) =>
  (await broker.request(HeartbeatRequest, HeartbeatResponse, version, { groupId, memberId, generationId }))
    .errorCode;

test('every version: members, wrong generations, unknown members', async () => {
  const { memberId } = await (await Member.connect(broker, 'g')).alone();
  for (const version of servedVersions(12)) {
    expect(await beat(version, 'g', memberId, 1)).toBe(0);
    expect(await beat(version, 'g', memberId, 2)).toBe(ErrorCode.ILLEGAL_GENERATION);
    expect(await beat(version, 'g', 'stranger', 1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(await beat(version, 'nobody', memberId, 1)).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(await beat(version, '', memberId, 1)).toBe(ErrorCode.INVALID_GROUP_ID);
  }
});

test('REBALANCE_IN_PROGRESS only until all members have joined', async () => {
  const first = await Member.connect(broker, 'g');
  await first.join();
  expect(await first.heartbeat()).toBe(0);
  await first.sync({ [first.memberId]: 'all' });
  const second = await Member.connect(broker, 'g');
  const joining = second.join();
  await (await Member.connect(broker, 'g')).heartbeat();
  expect(await first.heartbeat()).toBe(ErrorCode.REBALANCE_IN_PROGRESS);
  await first.join();
  expect((await joining).errorCode).toBe(0);
});

test('the previous member with the same instance id is fenced', async () => {
  const older = await (await Member.connect(broker, 'g', { groupInstanceId: 'i' })).alone();
  const newer = await Member.connect(broker, 'g', { groupInstanceId: 'i' });
  await newer.join();
  expect(await older.heartbeat()).toBe(ErrorCode.FENCED_INSTANCE_ID);
  expect(await newer.heartbeat(3)).toBe(0);
});

test('a member is removed after its session timeout unless it sends heartbeats', async () => {
  const silent = await (await Member.connect(broker, 'silent', { sessionTimeoutMs: 10_000 })).alone();
  const loud = await (await Member.connect(broker, 'loud', { sessionTimeoutMs: 10_000 })).alone();
  for (let round = 0; round < 3; round++) {
    broker.machine.brokerTime.advance(6_000);
    expect(await loud.heartbeat()).toBe(0);
  }
  expect(await silent.heartbeat()).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
});
