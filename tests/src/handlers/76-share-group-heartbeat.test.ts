import { ErrorCode } from '../../../protocol';
import { ShareMember, startShareBroker } from '../../support/share-groups';
import { createTopic } from '../../support/topics';

test('a member joins, gets partitions when their state has begun, and leaves', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't', { partitions: 2 });
  const member = await ShareMember.join(broker, 'm');
  expect(await member.beat({ subscribedTopicNames: ['t'] })).toEqual({
    throttleTimeMs: 0,
    errorCode: 0,
    errorMessage: null,
    memberId: 'm',
    memberEpoch: member.memberEpoch,
    heartbeatIntervalMs: 5_000,
    assignment: { topicPartitions: [{ topicId, partitions: [0, 1] }] },
  });
  expect(await member.beat({})).toMatchObject({ errorCode: 0, assignment: null });
  expect(await member.beat({ memberEpoch: member.memberEpoch + 1 })).toMatchObject({
    errorCode: ErrorCode.FENCED_MEMBER_EPOCH,
  });
  expect(await member.beat({ memberEpoch: -1 })).toMatchObject({ errorCode: 0, memberEpoch: -1 });
  expect(await member.beat({ memberEpoch: 1 })).toMatchObject({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
});

test('with more members than partitions, several read the same one', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const members: ShareMember[] = [];
  for (const memberId of ['a', 'b', 'c']) members.push(await ShareMember.join(broker, memberId));
  for (const member of members) {
    const { assignment } = await member.beat({ subscribedTopicNames: ['t'] });
    expect(assignment?.topicPartitions).toEqual([{ topicId, partitions: [0] }]);
  }
});

test.each([
  ['a long member id', { memberId: 'm'.repeat(37) }],
  ['no topics', { subscribedTopicNames: [] }],
  ['an epoch that means nothing', { memberEpoch: -2 }],
  ['an empty rack', { rackId: '' }],
])('%s is INVALID_REQUEST', async (_what, body) => {
  const broker = await startShareBroker();
  const member = await ShareMember.connect(broker, 'm');
  const response = await member.beat({ subscribedTopicNames: ['t'], ...body });
  expect(response).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST, memberId: null });
  expect(response.errorMessage).not.toBeNull();
});
