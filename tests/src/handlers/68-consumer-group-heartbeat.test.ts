import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  type InputOf,
} from '../../../protocol';
import { startGroupBroker } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

const beat = (
  broker: SimulatedBroker,
  version: number,
  body: Partial<InputOf<typeof ConsumerGroupHeartbeatRequest>>,
) =>
  broker.request(ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, version, {
    groupId: 'g',
    memberId: 'm',
    memberEpoch: 0,
    ...body,
  });

const joining = { rebalanceTimeoutMs: 10_000, subscribedTopicNames: ['t'], topicPartitions: [] };

test('every version: a member joins, gets its partitions, and leaves', async () => {
  const broker = await startGroupBroker();
  const topicId = await createTopic(broker, 't', { partitions: 2 });
  for (const version of servedVersions(68)) {
    const groupId = `g${version}`;
    const joined = await beat(broker, version, { groupId, ...joining });
    expect(joined).toEqual({
      throttleTimeMs: 0,
      errorCode: 0,
      errorMessage: null,
      memberId: 'm',
      memberEpoch: expect.any(Number),
      heartbeatIntervalMs: 5_000,
      assignment: { topicPartitions: [{ topicId, partitions: [0, 1] }] },
    });
    const { memberEpoch } = joined;
    expect(await beat(broker, version, { groupId, memberEpoch })).toMatchObject({
      errorCode: 0,
      memberEpoch,
      assignment: null,
    });
    expect(await beat(broker, version, { groupId, memberEpoch: memberEpoch + 1 })).toMatchObject({
      errorCode: ErrorCode.FENCED_MEMBER_EPOCH,
      errorMessage: expect.stringContaining(`${memberEpoch + 1}`),
      assignment: null,
    });
    expect(await beat(broker, version, { groupId, memberEpoch: -1 })).toMatchObject({
      errorCode: 0,
      memberEpoch: -1,
    });
    expect(await beat(broker, version, { groupId, memberEpoch })).toMatchObject({
      errorCode: ErrorCode.UNKNOWN_MEMBER_ID,
    });
  }
});

test('version 0 gives a new member an id; in version 1 members choose theirs', async () => {
  const broker = await startGroupBroker();
  const given = await beat(broker, 0, { memberId: '', ...joining });
  expect(given).toMatchObject({ errorCode: 0, memberId: expect.stringMatching(/^[\w-]{22}$/) });
  expect(await beat(broker, 1, { memberId: '', ...joining })).toMatchObject({
    errorCode: ErrorCode.INVALID_REQUEST,
  });
});

test('version 1 subscribes to a regular expression', async () => {
  const broker = await startGroupBroker();
  const byName = (subscribedTopicRegex: string) =>
    beat(broker, 1, { ...joining, subscribedTopicNames: null, subscribedTopicRegex });
  expect(await byName('a(b')).toMatchObject({ errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION });
  expect(await byName('t.*')).toMatchObject({ errorCode: 0 });
});

test('is refused where groups of this kind are off', async () => {
  const broker = await startGroupBroker({ 'group.coordinator.rebalance.protocols': 'classic' });
  expect(await beat(broker, 1, joining)).toMatchObject({
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    errorMessage: expect.stringContaining('group.coordinator.rebalance.protocols'),
  });
});

describe('the heartbeat interval', () => {
  const FAST = { 'client.timing': 'fast' };

  async function firstMember(settings: Record<string, string>, clientSoftwareName = 'other') {
    const broker = await startGroupBroker(settings);
    await createTopic(broker, 't', { partitions: 2 });
    await broker.request(ApiVersionsRequest, ApiVersionsResponse, 3, {
      clientSoftwareName,
      clientSoftwareVersion: '1',
    });
    return { broker, ...(await beat(broker, 1, joining)) };
  }

  test.each([
    [{}, 'other', 5_000, 500],
    [FAST, 'other', 100, 100],
    [{}, 'librdkafka', 5_000, 5_000],
    [FAST, 'librdkafka', 5_000, 5_000],
    [{ ...FAST, 'group.consumer.heartbeat.interval.ms': '6000' }, 'other', 6_000, 6_000],
    [{ ...FAST, 'group.consumer.min.heartbeat.interval.ms': '3000' }, 'other', 5_000, 5_000],
    [{ ...FAST, 'group.consumer.heartbeat.interval.ms': '50' }, 'librdkafka', 50, 50],
  ])(
    'with %j is for %s %d ms, and %d ms while it awaits partitions',
    async (settings, software, usualMs, waitingMs) => {
      const { broker, heartbeatIntervalMs } = await firstMember(settings, software);
      const second = await beat(broker, 1, { ...joining, memberId: 'n' });
      expect([heartbeatIntervalMs, second.heartbeatIntervalMs]).toEqual([usualMs, waitingMs]);
    },
  );

  test('of the fast timing grows back while the group does not change', async () => {
    const { broker, memberEpoch } = await firstMember(FAST);
    const intervals: number[] = [];
    for (const pauseMs of [500, 3_000, 25_000, 25_000]) {
      await elapse(broker.world, pauseMs, 500);
      intervals.push((await beat(broker, 1, { memberEpoch })).heartbeatIntervalMs);
    }
    expect(intervals).toEqual([100, 400, 3_200, 5_000]);
    expect((await beat(broker, 1, { ...joining, memberId: 'n' })).heartbeatIntervalMs).toBe(100);
  });
});
