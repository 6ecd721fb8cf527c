import type { ConsumerGroup } from '../../../../../src/coordinator/group/consumer/group';
import { TOPIC_ID } from '../../../../support/partition-world';
import { ConsumerWorld } from './consumer-world';

test('a search whose result the log refuses is repeated with the next heartbeat', () => {
  const world = new ConsumerWorld();
  let batchSizeBytesMax = 1 << 20;
  world.coordinator.detach();
  world.coordinator.attach(0, 1, world.partitions.partitions.get(TOPIC_ID, 0)!, () => batchSizeBytesMax);
  world.settle();
  const group = () => world.coordinator.runtimeOf('g')!.machine.groups.get('g') as ConsumerGroup | undefined;
  const beat = (): void => {
    const memberEpoch = group()?.members.get('a')?.memberEpoch ?? 0;
    world.heartbeat({ memberId: 'a', memberEpoch, subscribedTopicRegex: 't.*' }, () => {});
    world.settle();
  };
  for (let count = 0; count < 3; count++) {
    beat();
    world.partitions.pass(11_000);
  }
  world.topic('t1', 1);
  batchSizeBytesMax = 0;
  beat();
  expect(group()!.matches.get('t.*')!.topics).toEqual([]);
  batchSizeBytesMax = 1 << 20;
  beat();
  expect(group()!.matches.get('t.*')!.topics).toEqual(['t1']);
});

test('a stored expression that is now too large keeps its topics', () => {
  const world = new ConsumerWorld();
  world.topic('t1', 1);
  world.heartbeat({ memberId: 'a', memberEpoch: 0, subscribedTopicRegex: 't.*' }, () => {});
  world.settle();
  const group = world.coordinator.runtimeOf('g')!.machine.groups.get('g') as ConsumerGroup;
  // No request can store it any more.
  const large = `t.*|${'x'.repeat(30_000)}`;
  const stored = group.matches.get('t.*')!;
  Object.assign(group.members.get('a')!, { subscribedTopicRegex: large });
  group.matches.clear();
  group.matches.set(large, stored);
  world.partitions.pass(11_000);
  world.topic('t2', 1);
  world.heartbeat({ memberId: 'a', memberEpoch: group.members.get('a')!.memberEpoch }, () => {});
  world.settle();
  const { timestampMs, topics } = group.matches.get(large)!;
  expect([topics, timestampMs > stored.timestampMs]).toEqual([['t1'], true]);
});
