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
