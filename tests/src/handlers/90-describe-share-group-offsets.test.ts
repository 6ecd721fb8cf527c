import { DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse } from '../../../protocol';
import { ShareMember, settled, startShareBroker } from '../../support/share-groups';
import { servedVersions } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

test('every version: the start of each partition, and how many records need a delivery', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'm');
  await member.fetch(topicId);
  await produceTo(broker, 't', batch(['a', 'b', 'c', 'd']));
  await member.fetch(topicId);
  await member.acknowledge(topicId, [settled(0, 0, 1), settled(2, 2, 1)]);
  for (const version of servedVersions(90)) {
    const request = async (topics: { topicName: string; partitions: number[] }[] | null) => {
      const requested = { groups: [{ groupId: 'g', topics }] };
      const response = await broker.request(
        DescribeShareGroupOffsetsRequest,
        DescribeShareGroupOffsetsResponse,
        version,
        requested,
      );
      return response.groups[0]!;
    };
    const partition = { partitionIndex: 0, startOffset: 0, errorCode: 0, ...(version > 0 && { lag: 2 }) };
    const topics = [{ topicName: 't', topicId, partitions: [partition] }];
    expect(await request(null)).toMatchObject({ errorCode: 0, topics });
    expect(await request([{ topicName: 't', partitions: [0] }])).toMatchObject({ errorCode: 0, topics });
  }
});

test('an unknown group has begun to read nothing', async () => {
  const broker = await startShareBroker();
  const requested = { groups: [{ groupId: 'none', topics: null }] };
  expect(
    await broker.request(DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse, 1, requested),
  ).toMatchObject({ groups: [{ groupId: 'none', errorCode: 0, topics: [] }] });
});
