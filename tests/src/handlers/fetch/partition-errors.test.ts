import { DeleteTopicsRequest, DeleteTopicsResponse, errorName } from '../../../../protocol';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';
import { createTopic } from '../../../support/topics';
import { handleFetch } from './handle';

const UNKNOWN_ID = '00000000-0000-4000-8000-00000000beef';
const [CONSUMER, FOLLOWER] = [-1, 5];
let broker: SimulatedBroker;
let knownId: string;
beforeAll(async () => {
  broker = await startSimulatedBroker();
  knownId = await createTopic(broker, 't');
});

// The offset is out of range, so that a session also returns a partition that it can read.
test.each([
  [12, CONSUMER, 't', 0, 't', 'OFFSET_OUT_OF_RANGE'],
  [13, CONSUMER, 't', 0, 't', 'OFFSET_OUT_OF_RANGE'],
  [13, CONSUMER, 't', 1, 't', 'UNKNOWN_TOPIC_OR_PARTITION'],
  [12, CONSUMER, 't', 0, 'kafka-cluster', 'TOPIC_AUTHORIZATION_FAILED'],
  [13, CONSUMER, 't', 0, 'u', 'TOPIC_AUTHORIZATION_FAILED'],
  [12, CONSUMER, 'u', 0, 'u', 'UNKNOWN_TOPIC_OR_PARTITION'],
  [12, CONSUMER, 'u', 0, 't', 'TOPIC_AUTHORIZATION_FAILED'],
  [13, CONSUMER, 'u', 0, 't', 'UNKNOWN_TOPIC_ID'],
  [12, CONSUMER, '', 0, 't', 'TOPIC_AUTHORIZATION_FAILED'],
  [12, CONSUMER, '', 0, '', 'UNKNOWN_TOPIC_OR_PARTITION'],
  [12, FOLLOWER, 't', 0, 't', 'TOPIC_AUTHORIZATION_FAILED'],
  [12, FOLLOWER, 't', 0, 'kafka-cluster', 'NOT_LEADER_OR_FOLLOWER'],
  [12, FOLLOWER, 't', 1, 'kafka-cluster', 'UNKNOWN_TOPIC_OR_PARTITION'],
])(
  'in version %i, replica %i fetches %s-%i with access to "%s", also in a session: %s',
  async (apiVersion, replicaId, topic, partition, resource, expected) => {
    const partitions = [{ partition, fetchOffset: 9, partitionMaxBytes: 1 }];
    const topics = [{ topic, topicId: topic === 't' ? knownId : UNKNOWN_ID, partitions }];
    const options = { apiVersion, allowed: [resource] };
    const full = await handleFetch(broker, { replicaId, topics, sessionEpoch: 0 }, options).response();
    const next = await handleFetch(
      broker,
      { replicaId, sessionId: full.sessionId, sessionEpoch: 1 },
      options,
    ).response();
    expect([full, next].map(({ responses }) => errorName(responses[0]!.partitions[0]!.errorCode))).toEqual([
      expected,
      expected,
    ]);
  },
);

test('a denied partition ends a long poll', () => {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }];
  const topics = ['t', 'u'].map((topic) => ({ topic, partitions }));
  expect(handleFetch(broker, { maxWaitMs: 60_000, topics }).isImmediate).toBe(true);
});

test('a session remembers the name of a topic that was added by its id', async () => {
  const topicId = await createTopic(broker, 'added');
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
  const options = { apiVersion: 13, allowed: ['added'] };
  const { sessionId } = await handleFetch(broker, { sessionEpoch: 0 }, options).response();
  await handleFetch(broker, { sessionId, sessionEpoch: 1, topics }, options).response();
  await broker.request(DeleteTopicsRequest, DeleteTopicsResponse, 5, {
    topicNames: ['added'],
    timeoutMs: 5_000,
  });
  const { responses } = await handleFetch(broker, { sessionId, sessionEpoch: 2 }, options).response();
  expect(errorName(responses[0]!.partitions[0]!.errorCode)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
});
