// Markers on other brokers cannot be taken back, so they follow the durable decision, and only then is it complete.
import { ErrorCode } from '../../../../protocol';
import { TransactionWorld } from './transaction-world';

const transactionalId = 'a';

function openTransaction() {
  const world = new TransactionWorld();
  world.settle();
  world.coordinator.initProducer({ transactionalId, timeoutMs: 60_000, present: null }, (producer) =>
    world.told(transactionalId, 'init', producer),
  );
  world.settle();
  const request = { transactionalId, transactionVersion: 2, ...world.producers.get(transactionalId)! };
  world.coordinator.addPartitions({ ...request, partitions: [{ topic: 't', partition: 0 }] }, () => {});
  world.settle();
  return {
    world,
    end: (isCommit: boolean) => world.coordinator.end({ ...request, isCommit }, () => {}),
    takeMarkers: () => world.takeLines().flatMap((line) => /^> broker 0: (\w+)/.exec(line)?.[1] ?? []),
  };
}

describe.each([
  ['commit', true],
  ['abort', false],
])('the decision to %s', (marker, isCommit) => {
  test('sends no marker while its fsync is pending', () => {
    const { end, takeMarkers, world } = openTransaction();
    world.partitions.machine.disk.getStuck(200);
    end(isCommit);
    world.partitions.pass(100);
    expect(takeMarkers()).toEqual([]);
    world.partitions.pass(200);
    expect(takeMarkers()).toEqual([marker]);
  });

  test('is carried out after a crash, without a request of the producer', () => {
    const { end, takeMarkers, world } = openTransaction();
    world.moods.set(0, 'silent');
    end(isCommit);
    world.settle();
    expect(takeMarkers()).toEqual([marker]);
    world.moods.set(0, ErrorCode.NONE);
    world.restart('power');
    world.partitions.pass(100);
    expect(takeMarkers()).toEqual([marker]);
    expect(world.newRecords().at(-1)).toMatch(isCommit ? 'CompleteCommit' : 'CompleteAbort');
  });
});
