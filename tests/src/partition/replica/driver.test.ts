import { buildBatch } from '../../../../protocol/batch';
import { type DrivenReplica, PartitionDriver } from '../../../../src/partition/replica/driver';
import { PartitionWorld } from '../../../support/partition-world';

/** Whether the store has a batch when the next event of the same turn, the read of another socket, comes. */
function isStoringWithinTurn(valueSizeBytes: number): boolean {
  const world = new PartitionWorld();
  const partition = world.create();
  const batchOf = (sizeBytes: number): Buffer =>
    buildBatch({ records: [{ timestamp: 1, key: null, value: Buffer.alloc(sizeBytes) }] });
  world.append(partition, batchOf(1));
  const response = world.request(partition, batchOf(valueSizeBytes));
  let pendingSizeBytes = -1;
  world.machine.host.afterCall(() => {
    pendingSizeBytes = world.store.pendingSizeBytes;
  });
  world.until(() => response.isThere);
  expect([response.value!.baseOffset, pendingSizeBytes >= 0]).toEqual([1, true]);
  return pendingSizeBytes > 0;
}

test('a large batch goes to the store at once, and small ones together at the end of the turn', () => {
  expect([isStoringWithinTurn(110_000), isStoringWithinTurn(90_000)]).toEqual([true, false]);
});

test.each([
  [300, 300],
  [3_000, 512],
])('of %i replicas with work, the first turn runs %i', (markedCount, expected) => {
  const world = new PartitionWorld();
  const { host } = world.machine;
  const driver = new PartitionDriver(host);
  driver.attach(world.store);
  let runCount = 0;
  for (let at = 0; at < markedCount; at++) {
    const replica: Partial<DrivenReplica> = { turnMark: 'none', takeReady: () => void runCount++ };
    driver.markToStore(replica as DrivenReplica);
  }
  let inFirstTurn = -1;
  host.endOfTurn(() => {
    inFirstTurn = runCount;
  });
  world.until(() => runCount === markedCount);
  expect(inFirstTurn).toBe(expected);
});
