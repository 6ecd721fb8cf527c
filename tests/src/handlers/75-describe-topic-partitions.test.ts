import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
  ErrorCode,
  type InputOf,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 'b', { partitions: 3 });
  await createTopic(broker, 'a', { partitions: 2 });
});

const request = (body: Partial<InputOf<typeof DescribeTopicPartitionsRequest>>) =>
  broker.request(DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse, 0, { topics: [], ...body });

type Page = Awaited<ReturnType<typeof request>>;
const summary = ({ topics, nextCursor }: Page): string[] => [
  ...topics.map(
    ({ name, errorCode, partitions }) =>
      `${name} ${errorCode} [${partitions.map((one) => one.partitionIndex)}]`,
  ),
  nextCursor === null ? 'end' : `next ${nextCursor.topicName} ${nextCursor.partitionIndex}`,
];

test('returns topics sorted by name, with leaders and operations', async () => {
  const page = await request({ topics: [{ name: 'b' }, { name: 'missing' }, { name: 'a' }] });
  expect(summary(page)).toEqual(['a 0 [0,1]', 'b 0 [0,1,2]', 'missing 3 []', 'end']);
  expect(page.topics[0]!.partitions[0]).toMatchObject({ leaderId: 1, replicaNodes: [1], isrNodes: [1] });
  expect(page.topics[0]!.topicAuthorizedOperations).toBe(3576);
});

test('without names returns all topics, in pages with a cursor', async () => {
  let cursor: Page['nextCursor'] = null;
  const pages: string[][] = [];
  do {
    const page: Page = await request({ responsePartitionLimit: 2, cursor });
    pages.push(summary(page));
    cursor = page.nextCursor;
  } while (cursor !== null);
  expect(pages).toEqual([
    ['a 0 [0,1]', 'next b 0'],
    ['b 0 [0,1]', 'next b 2'],
    ['b 0 [2]', 'end'],
  ]);
});

test('a limit below 1 counts as 1; a bad cursor is INVALID_REQUEST', async () => {
  expect(summary(await request({ responsePartitionLimit: 0 }))).toEqual(['a 0 [0]', 'next a 1']);
  const bad = await request({ topics: [{ name: 'a' }], cursor: { topicName: 'zzz', partitionIndex: 0 } });
  expect(bad.topics).toMatchObject([{ name: 'a', errorCode: ErrorCode.INVALID_REQUEST }]);
  const negative = await request({ topics: [{ name: 'a' }], cursor: { topicName: 'a', partitionIndex: -1 } });
  expect(negative.topics).toMatchObject([{ name: 'a', errorCode: ErrorCode.INVALID_REQUEST }]);
});

test('returns authorized operations for a missing topic too', async () => {
  const { topics } = await request({ topics: [{ name: 'missing' }] });
  expect(topics).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, topicAuthorizedOperations: 3576 },
  ]);
});

test('a partition without a leader has no error', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  const assignments = [{ partitionIndex: 0, brokerIds: [2] }];
  const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  const create = { topics: [topic], timeoutMs: 30_000, validateOnly: false };
  await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, create);
  const describe = async () => {
    const body = { topics: [{ name: 't' }] };
    const { topics } = await cluster.request(
      1,
      DescribeTopicPartitionsRequest,
      DescribeTopicPartitionsResponse,
      0,
      body,
    );
    return topics[0]!.partitions[0]!;
  };
  expect(await describe()).toMatchObject({ errorCode: 0, leaderId: 2, offlineReplicas: [] });
  cluster.crash(2);
  await cluster.pass(20_000);
  expect(await describe()).toMatchObject({ errorCode: 0, leaderId: -1, offlineReplicas: [2] });
});
