import { textBatch, topicConfig } from '../../support/fixtures';
import { PartitionWorld, shown } from '../../support/partition-world';

const cached = topicConfig({
  'write.caching': 'true',
  'write.caching.max.ms': '100',
  'write.caching.max.bytes': '1000',
});

test('with write caching an append is answered before the sync, which follows within write.caching.max.ms', () => {
  const world = new PartitionWorld();
  const partition = world.create(0, cached);
  const { directWrites } = world.machine.disk.statistics;
  expect(shown(world.append(partition, textBatch('a=1')))).toBe('NONE 0');
  expect(shown(world.append(partition, textBatch('b=2'), { acks: 1 }))).toBe('NONE 1');
  expect(world.records(partition)).toBe('0:a=1 1:b=2');
  expect(world.machine.disk.statistics.directWrites).toBe(directWrites);

  world.pass(100);
  world.crash();
  expect(world.records(world.create(0, cached))).toBe('0:a=1 1:b=2');
});

test('a power cut before the sync loses acknowledged records of that topic, and of no other', () => {
  const world = new PartitionWorld();
  const partition = world.create(0, cached);
  const other = world.create(1);
  world.append(partition, textBatch('a=1'));
  world.append(other, textBatch('x=1'));
  world.crash();
  expect(world.records(world.create(0, cached))).toBe('');
  expect(world.records(world.create(1))).toBe('0:x=1');
});

test('above write.caching.max.bytes an append waits for the sync', () => {
  const world = new PartitionWorld();
  const partition = world.create(0, cached);
  const response = world.request(partition, textBatch(`a=${'x'.repeat(2000)}`));
  world.pass(0);
  expect(response.isThere).toBe(false);
  world.until(() => response.isThere);
  world.crash();
  expect(world.create(0, cached).highWatermark).toBe(1);
});

test.each([
  { count: 256, valueSizeBytes: 1 },
  { count: 11, valueSizeBytes: 100_000 },
])(
  'below large caps, $count batches of $valueSizeBytes bytes wait for no more',
  ({ count, valueSizeBytes }) => {
    const caps = { 'write.caching.max.ms': '60000', 'write.caching.max.bytes': '16777216' };
    const config = topicConfig({ 'write.caching': 'true', ...caps });
    const keptOf = (appendedCount: number): number => {
      const world = new PartitionWorld();
      const partition = world.create(0, config);
      for (let at = 0; at < appendedCount; at++)
        world.append(partition, textBatch(`a=${'x'.repeat(valueSizeBytes)}`));
      world.pass(1_000);
      world.crash();
      return world.create(0, config).highWatermark;
    };
    expect([keptOf(count - 1), keptOf(count)]).toEqual([0, count]);
  },
);
