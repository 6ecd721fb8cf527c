import { ErrorCode, type JoinGroupRequest } from '../../../../protocol';
import type { RequestContext } from '../../../../src/handlers/common/handler';
import { clockEpoch, RECOVERY_TERM_GAP } from '../../../../src/partition/raft/recovered';
import { Member } from '../../../../src/workarounds/forgotten-members/member';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { someTimeMs } from '../../../support/topics';
import { owning } from './subscriptions';

const [COMMIT, JOIN] = [8, 11];
const { host } = new SimulatedMachine(createWorld(1));

/** An OffsetCommit request to a broker without topics. */
const contextWith = (connection: object, ofHost: object = {}) =>
  ({
    header: { apiKey: COMMIT },
    connection,
    broker: { host: { ...host, ...ofHost }, metadata: { image: { topicsByName: new Map() } } },
  }) as unknown as RequestContext;

let member: Member;
beforeEach(() => {
  member = new Member();
});

/** Group g rejects the member. Returns the context of its next request. */
function rejected(apiKey: number, agoMs = 0): RequestContext {
  const at = (ms: number) => contextWith({ wasEvictedByTest: true }, { monotonic: { nowMs: () => ms } });
  member.errorCodeFor({ ...at(0), header: { ...at(0).header, apiKey } }, 'g', ErrorCode.UNKNOWN_MEMBER_ID);
  return at(agoMs);
}

test.each<[string, boolean, { joinedGroupId?: string; wasEvictedByTest?: true }, object]>([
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
])('a client %s may be forgotten: %s', (_name, expected, { joinedGroupId, ...connection }, ofHost) => {
  if (joinedGroupId !== undefined) member.noteJoin(contextWith({}, {}), joinedGroupId, ErrorCode.NONE);
  expect(member.mayBeForgotten(contextWith(connection, ofHost), 'g')).toBe(expected);
});

test.each([
  ['GROUP_ID_NOT_FOUND', 'UNKNOWN_MEMBER_ID', true],
  ['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID', true],
  ['ILLEGAL_GENERATION', 'ILLEGAL_GENERATION', true],
  ['NOT_COORDINATOR', 'NOT_COORDINATOR', false],
] as const)('for %s a forgotten member gets %s, and must join again: %s', (error, expected, isRejected) => {
  const context = contextWith({ wasEvictedByTest: true });
  expect(member.errorCodeFor(context, 'g', ErrorCode[error])).toBe(ErrorCode[expected]);
  expect(member.mustRejoin(context, 'g')).toBe(isRejected);
  expect(member.errorCodeFor(contextWith({}), 'g', ErrorCode[error])).toBe(ErrorCode[error]);
});

test.each([
  [0, 'GROUP_ID_NOT_FOUND', 'GROUP_ID_NOT_FOUND', false],
  [1, 'GROUP_ID_NOT_FOUND', 'UNKNOWN_MEMBER_ID', false],
  [1, 'NONE', 'NONE', true],
] as const)(
  'a heartbeat with epoch %d and the result %s gets %s',
  (memberEpoch, error, expected, hasJoined) => {
    const context = contextWith({}, { clearedOffset: () => 0 });
    const { errorCode } = member.heartbeatResult(
      context,
      { groupId: 'g', memberEpoch },
      { errorCode: ErrorCode[error] },
    );
    expect([errorCode, !member.mayBeForgotten(context, 'g')]).toEqual([ErrorCode[expected], hasJoined]);
  },
);

test.each([
  ['g', 'NONE', false],
  ['h', 'NONE', true],
  ['g', 'MEMBER_ID_REQUIRED', true],
] as const)('after a join of %s with %s, the rejection by g stands: %s', (groupId, error, expected) => {
  const context = rejected(JOIN);
  member.noteJoin(context, groupId, ErrorCode[error]);
  expect([member.mustRejoin(context, 'g'), member.mustRejoin(context, 'h')]).toEqual([expected, false]);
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
    expect([member.isLeavingAfterCommit(context), member.mustRejoin(context, 'g')]).toEqual(expected);
  },
);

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
  expect(member.takeStaleClaim(request as unknown as JoinGroupRequest)).toBe(expected);
  expect(member.mustRejoin(context, 'g')).toBe(!expected);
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
  expect(member.mayBeForgotten(context, 'g')).toBe(expected);
});

test.each([
  ['a second JoinGroup', JOIN, true],
  ['a heartbeat of the consumer protocol', 68, false],
])('whether %s outdates the offsets that a returning member has read', (_name, apiKey, expected) => {
  const context = rejected(COMMIT);
  const joining = { ...context, header: { ...context.header, apiKey } };
  member.noteJoin(joining, 'g', ErrorCode.NONE);
  member.noteOffsetFetch('g');
  expect(member.hasOldPositions(context, 'g')).toBe(false);
  member.noteJoin(joining, 'g', ErrorCode.NONE);
  expect(member.hasOldPositions(context, 'g')).toBe(expected);
});
