import { ErrorCode, ShareGroupDescribeRequest, ShareGroupDescribeResponse } from '../../../protocol';
import { commitOffsets } from '../../support/groups';
import { ShareMember, startShareBroker } from '../../support/share-groups';
import { createTopic } from '../../support/topics';

test('shows members with their partitions; other groups are not found', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'm');
  await commitOffsets(broker, 'other', 't', { 0: 1 });
  const { groups } = await broker.request(ShareGroupDescribeRequest, ShareGroupDescribeResponse, 1, {
    groupIds: ['g', 'other', ''],
    includeAuthorizedOperations: false,
  });
  expect(groups).toMatchObject([
    {
      errorCode: 0,
      groupId: 'g',
      groupState: 'Stable',
      assignorName: 'simple',
      groupEpoch: member.memberEpoch,
      members: [
        {
          memberId: 'm',
          memberEpoch: member.memberEpoch,
          subscribedTopicNames: ['t'],
          assignment: { topicPartitions: [{ topicId, topicName: 't', partitions: [0] }] },
        },
      ],
    },
    { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, groupId: 'other', members: [] },
    { errorCode: ErrorCode.INVALID_GROUP_ID, groupId: '' },
  ]);
});
