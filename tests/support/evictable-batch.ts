import { EvictableBatch } from '../../src/partition/evictable-batch';
import { FetchMemory, ResponseBudget } from '../../src/partition/fetch-memory';
import { textBatch, topicConfig } from './fixtures';
import { PartitionWorld } from './partition-world';

/** The batch at offset 1 of a partition, which alone exceeds the fetch memory. It is offered, but not claimed yet. */
export function offeredBatch(valueSizeBytes = 2_000) {
  const world = new PartitionWorld();
  const written = world.create(0, topicConfig({ 'max.message.bytes': String(2 * valueSizeBytes) }));
  for (const text of ['before', 'x'.repeat(valueSizeBytes), 'after']) world.append(written, textBatch(text));
  // After a restart, reads go to the disk.
  world.restart();
  const partition = world.create();
  const memory = new FetchMemory(world.machine.host, 1_000);
  const budget = new ResponseBudget(memory);
  const outcome = world.fetch(partition, 1, { sizeBytesMax: 0 });
  budget.admitsBatch(outcome.sizeBytes);
  const batch = new EvictableBatch(memory, budget, partition, 1, outcome);
  const buffer = outcome.buffers[0]!;
  return { world, memory, batch, buffer, original: Buffer.from(buffer) };
}
