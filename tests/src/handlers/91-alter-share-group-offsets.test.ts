import { AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, ErrorCode } from '../../../protocol';
import { heldTexts, ShareMember, settled, startShareBroker } from '../../support/share-groups';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

const alter = (broker: SimulatedBroker, startOffset: number, topicName = 't') =>
  broker.request(AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, 0, {
    groupId: 'g',
    topics: [{ topicName, partitions: [{ partitionIndex: 0, startOffset }] }],
  });

test('a group without members begins where it is told, even with records that it had accepted', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'm');
  await member.fetch(topicId);
  await produceTo(broker, 't', batch(['a', 'b', 'c']));
  await member.fetch(topicId);
  await member.acknowledge(topicId, [settled(0, 2, 1)]);
  expect(await alter(broker, 1)).toMatchObject({ errorCode: ErrorCode.NON_EMPTY_GROUP });

  await member.acknowledge(topicId, [], { shareSessionEpoch: -1, topics: [] });
  await member.beat({ memberEpoch: -1 });
  expect(await alter(broker, 1)).toMatchObject({
    errorCode: 0,
    responses: [{ topicName: 't', topicId, partitions: [{ partitionIndex: 0, errorCode: 0 }] }],
  });
  const next = await ShareMember.join(broker, 'next');
  expect(heldTexts(await next.fetch(topicId, { maxWaitMs: 1_000 }))).toEqual(['1:b', '2:c']);
});

test('creates the group; an unknown topic is refused by itself', async () => {
  const broker = await startShareBroker();
  await createTopic(broker, 't');
  expect(await alter(broker, 0, 'none')).toMatchObject({
    responses: [{ partitions: [{ errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }] }],
  });
  expect(await alter(broker, 0)).toMatchObject({
    errorCode: 0,
    responses: [{ partitions: [{ errorCode: 0 }] }],
  });
});
