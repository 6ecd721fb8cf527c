import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../../protocol';
import { startGroupBroker } from '../../../support/groups';
import { elapse } from '../../../support/memory-client';
import type { SimulatedBroker } from '../../../support/simulated-broker';
import { joiningStreams } from '../../../support/streams-members';
import { createTopic } from '../../../support/topics';

const MEMBER = { groupId: 'g', memberId: 'm', memberEpoch: 0 };

test.each<[string, (broker: SimulatedBroker, names: string[]) => Promise<unknown>, string]>([
  [
    'consumer',
    (broker, subscribedTopicNames) =>
      broker.request(ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, 1, {
        ...MEMBER,
        subscribedTopicNames,
        rebalanceTimeoutMs: 60_000,
        topicPartitions: [],
      }),
    'subscription or assignor',
  ],
  [
    'share',
    (broker, subscribedTopicNames) =>
      broker.request(ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, 1, {
        ...MEMBER,
        subscribedTopicNames,
      }),
    'subscription',
  ],
  [
    'streams',
    (broker, names) =>
      broker.request(StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, 0, {
        ...MEMBER,
        ...joiningStreams('t', 'g'),
        endpointInformationEpoch: 0,
        processId: names.join(),
      }),
    'metadata',
  ],
])('a %s group logs the cause of each rebalance', async (kind, join, changed) => {
  const broker = await startGroupBroker({
    'offsets.topic.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
  });
  await join(broker, ['t']);
  await join(broker, ['t', 'u']);
  await createTopic(broker, 't');
  await elapse(broker.world, 1_000);
  await join(broker, ['t', 'u']);
  await elapse(broker.world, 1_000);
  if (kind === 'share') await join(broker, ['t', 'u']);
  const events = broker.broker.services.events.all().filter((event) => event.kind === 'rebalance');
  expect(events.reverse().map(({ message }) => /: (.*)\.$/.exec(message)![1])).toEqual([
    'm joined',
    `the ${changed} of m changed`,
    expect.stringMatching(/topic.* created/),
    ...(kind === 'share' ? ['the state of new partitions was initialized'] : []),
  ]);
});
