import {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
  ErrorCode,
} from '../../../protocol';
import { ShareMember, startShareBroker } from '../../support/share-groups';
import { createTopic } from '../../support/topics';

test('a group without members forgets a topic', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'm');
  const forget = (topicName: string) =>
    broker.request(DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, 0, {
      groupId: 'g',
      topics: [{ topicName }],
    });
  expect(await forget('t')).toMatchObject({ errorCode: ErrorCode.NON_EMPTY_GROUP });
  await member.beat({ memberEpoch: -1 });
  expect(await forget('t')).toMatchObject({
    errorCode: 0,
    responses: [{ topicName: 't', topicId, errorCode: 0 }],
  });
  const { groups } = await broker.request(
    DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse,
    1,
    { groups: [{ groupId: 'g', topics: null }] },
  );
  expect(groups).toMatchObject([{ errorCode: 0, topics: [] }]);
  expect(await forget('none')).toMatchObject({
    responses: [{ topicName: 'none', errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }],
  });
});
