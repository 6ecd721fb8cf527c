import {
  ErrorCode,
  encodeConsumerProtocolSubscription,
  errorName,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../protocol';
import {
  heartbeatResult,
  isLeavingAfterCommit,
  mayBeForgotten,
  memberErrorCode,
  mustRejoin,
  noteJoin,
  takeStaleClaim,
} from '../../../src/handlers/forgotten-members';
import type { RequestContext } from '../../../src/handlers/handler';
import { clockEpoch, RECOVERY_TERM_GAP } from '../../../src/partition/raft/recovered';
import type { Connection } from '../../../src/server/connection';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { Member, startGroupBroker } from '../../support/groups';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { joiningStreams } from '../../support/streams-members';
import { createTopic, someTimeMs } from '../../support/topics';

const [COMMIT, JOIN] = [8, 11];
const { host } = new SimulatedMachine(createWorld(1));

/** An OffsetCommit request to a broker without topics. */
const contextWith = (connection: object, ofHost: object = {}) =>
  ({
    header: { apiKey: COMMIT },
    connection,
    broker: { host: { ...host, ...ofHost }, metadata: { image: { topicsByName: new Map() } } },
  }) as unknown as RequestContext;

const rejected = (apiKey: number, agoMs = 0) =>
  contextWith({ forgotten: { groupId: 'g', apiKey, atMs: host.monotonic.nowMs() - agoMs } });

test.each<[string, boolean, object, object]>([
  ['of an ordinary broker', false, {}, {}],
  ['that an advance has evicted', true, { wasEvictedByTest: true, joinedGroupId: 'g' }, {}],
  ['that has joined on its connection', false, { joinedGroupId: 'g' }, { clearedOffset: () => 0 }],
  ['that has joined another group', true, { joinedGroupId: 'h' }, { clearedOffset: () => 0 }],
  ['before the first reset', false, {}, { issuedIds: {} }],
  ['after a reset', true, {}, { idFloors: { leaderEpoch: RECOVERY_TERM_GAP - 1 } }],
  ['whose group has no restored log', false, {}, { idFloors: { leaderEpoch: RECOVERY_TERM_GAP } }],
  [
    'after a reset of restored data',
    true,
    {},
    { idFloors: { leaderEpoch: RECOVERY_TERM_GAP }, issuedIds: {} },
  ],
])('a client %s may be forgotten: %s', (_name, expected, connection, ofHost) => {
  expect(mayBeForgotten(contextWith(connection, ofHost), 'g')).toBe(expected);
});

test.each([
  ['GROUP_ID_NOT_FOUND', 'UNKNOWN_MEMBER_ID', true],
  ['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID', true],
  ['ILLEGAL_GENERATION', 'ILLEGAL_GENERATION', true],
  ['NOT_COORDINATOR', 'NOT_COORDINATOR', false],
] as const)('for %s a forgotten member gets %s, and must join again: %s', (error, expected, isRejected) => {
  const context = contextWith({ wasEvictedByTest: true });
  expect(memberErrorCode(context, 'g', ErrorCode[error])).toBe(ErrorCode[expected]);
  expect(mustRejoin(context, 'g')).toBe(isRejected);
  expect(memberErrorCode(contextWith({}), 'g', ErrorCode[error])).toBe(ErrorCode[error]);
});

test.each([
  [0, 'GROUP_ID_NOT_FOUND', 'GROUP_ID_NOT_FOUND', undefined],
  [1, 'GROUP_ID_NOT_FOUND', 'UNKNOWN_MEMBER_ID', undefined],
  [1, 'NONE', 'NONE', 'g'],
] as const)('a heartbeat with epoch %d and the result %s gets %s', (memberEpoch, error, expected, joined) => {
  const context = contextWith({ wasEvictedByTest: true });
  const { errorCode } = heartbeatResult(
    context,
    { groupId: 'g', memberEpoch },
    { errorCode: ErrorCode[error] },
  );
  expect([errorCode, context.connection.joinedGroupId]).toEqual([ErrorCode[expected], joined]);
});

test.each([
  ['g', 'NONE', false],
  ['h', 'NONE', true],
  ['g', 'MEMBER_ID_REQUIRED', true],
] as const)('after a join of %s with %s, the rejection by g stands: %s', (groupId, error, expected) => {
  const context = rejected(JOIN);
  noteJoin(context, groupId, ErrorCode[error]);
  expect([mustRejoin(context, 'g'), mustRejoin(context, 'h')]).toEqual([expected, false]);
});

test.each([
  [COMMIT, 9_999, true, true],
  [COMMIT, 10_000, false, true],
  [JOIN, 0, false, true],
  [JOIN, 59_999, false, true],
  [JOIN, 60_000, false, false],
])(
  'rejected in API %d, %d ms later a client is leaving: %s, and must join: %s',
  (apiKey, agoMs, ...expected) => {
    const context = rejected(apiKey, agoMs);
    expect([isLeavingAfterCommit(context), mustRejoin(context, 'g')]).toEqual(expected);
  },
);

const owning = (...topics: string[]) => ({
  metadata: encodeConsumerProtocolSubscription({
    topics,
    userData: null,
    ownedPartitions: topics.map((topic) => ({ topic, partitions: [0] })),
  }),
});

test.each<[string, boolean, number, object]>([
  ['with partitions', true, JOIN, {}],
  ['after a rejected commit', false, COMMIT, {}],
  ['of another group', false, JOIN, { groupId: 'h' }],
  ['with a member id', false, JOIN, { memberId: 'm' }],
  ['of Kafka Connect', false, JOIN, { protocolType: 'connect' }],
  ['without partitions', false, JOIN, { protocols: [owning()] }],
  ['with malformed metadata', false, JOIN, { protocols: [{ metadata: Buffer.alloc(3) }] }],
])('a join %s is a stale claim, which uses up the rejection: %s', (_name, expected, apiKey, fields) => {
  const context = rejected(apiKey);
  const request = {
    groupId: 'g',
    memberId: '',
    protocolType: 'consumer',
    protocols: [owning(), owning('t')],
    ...fields,
  };
  expect(takeStaleClaim(context, request as unknown as JoinGroupRequest)).toBe(expected);
  expect(mustRejoin(context, 'g')).toBe(!expected);
});

const WEEK_MS = 7 * 86_400_000;

test.each([
  [someTimeMs + WEEK_MS, clockEpoch(someTimeMs), true],
  [someTimeMs + WEEK_MS, clockEpoch(someTimeMs) - 1, false],
  [0, RECOVERY_TERM_GAP - 1, false],
])('at the time %i, members are expected back in a log of epoch %i: %s', (nowMs, leaderEpoch, expected) => {
  const context = contextWith({}, { brokerTime: { nowMs: () => nowMs } });
  Object.assign(context.broker, {
    metadata: { image: { topicsByName: new Map([['__consumer_offsets', {}]]) } },
    groups: { partitionFor: () => null },
    partitions: { get: (_topicId: string, index: number) => [{ leaderEpoch }][index] },
  });
  expect(mayBeForgotten(context, 'g')).toBe(expected);
});

describe('the requests of a forgotten member', () => {
  let broker: SimulatedBroker;
  beforeEach(async () => {
    broker = await startGroupBroker();
    await createTopic(broker, 't');
    for (const connection of broker.broker.services.counters.connections)
      (connection as Connection).info.wasEvictedByTest = true;
  });

  async function commit(generationIdOrMemberEpoch: number, memberId = ''): Promise<string> {
    const { topics } = await broker.request(OffsetCommitRequest, OffsetCommitResponse, 9, {
      groupId: 'g',
      memberId,
      generationIdOrMemberEpoch,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }],
    });
    return errorName(topics[0]!.partitions[0]!.errorCode);
  }

  const join = (memberId: string) =>
    broker.request(JoinGroupRequest, JoinGroupResponse, 5, {
      groupId: 'g',
      memberId,
      groupInstanceId: null,
      protocolType: 'consumer',
      protocols: [{ name: 'range', ...owning('t') }],
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
    });

  const streamsHeartbeat = (memberEpoch: number) =>
    broker.request(StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, 0, {
      groupId: 'g',
      memberId: 'm',
      endpointInformationEpoch: 0,
      ...(memberEpoch === 0 ? joiningStreams('t', 'g') : {}),
      memberEpoch,
    });

  test('it cannot commit without a generation until it has joined again', async () => {
    expect([await commit(0, 'old'), await commit(-1)]).toEqual(['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID']);
    const { memberId } = await join((await join('')).memberId);
    await broker.request(LeaveGroupRequest, LeaveGroupResponse, 1, { groupId: 'g', memberId });
    expect(await commit(-1)).toBe('NONE');
  });

  test('a commit with a generation is left to the coordinator', async () => {
    const member = await (await Member.connect(broker, 'g')).alone();
    await commit(1, 'old');
    expect([await commit(0, member.memberId), await commit(1, member.memberId)]).toEqual([
      'ILLEGAL_GENERATION',
      'NONE',
    ]);
  });

  test('a commit without a generation that a group rejects does not make it a former member', async () => {
    const { memberId } = await (await Member.connect(broker, 'g')).alone();
    expect(await commit(-1)).toBe('UNKNOWN_MEMBER_ID');
    await broker.request(LeaveGroupRequest, LeaveGroupResponse, 1, { groupId: 'g', memberId });
    expect(await commit(-1)).toBe('NONE');
  });

  test('a join that still claims partitions is rejected once more', async () => {
    expect(
      [await join('old'), await join(''), await join('')].map(({ errorCode }) => errorName(errorCode)),
    ).toEqual(['UNKNOWN_MEMBER_ID', 'REBALANCE_IN_PROGRESS', 'MEMBER_ID_REQUIRED']);
  });

  test('after a rejected commit, Kafka Streams must retry a heartbeat, but may join', async () => {
    await commit(1, 'm');
    expect(
      [await streamsHeartbeat(1), await streamsHeartbeat(0)].map(({ errorCode }) => errorName(errorCode)),
    ).toEqual(['COORDINATOR_LOAD_IN_PROGRESS', 'NONE']);
  });

  test('it can fetch offsets with its old member id', async () => {
    await streamsHeartbeat(0);
    const { groups } = await broker.request(OffsetFetchRequest, OffsetFetchResponse, 9, {
      groups: [{ groupId: 'g', memberId: 'old', memberEpoch: 7, topics: null }],
    });
    expect(errorName(groups[0]!.errorCode)).toBe('NONE');
  });
});
