import type { FetchMemory } from '../../../src/partition/fetch-memory';
import { offeredBatch } from '../../support/evictable-batch';

const NOTHING_HELD = { usedBytes: 0, evictedBytes: 0, offered: 0, evictable: 0 };
const stateOf = ({ evictable, evictedBytes, offered, usedBytes }: FetchMemory) => ({
  usedBytes,
  evictedBytes,
  offered: offered.size,
  evictable: evictable.size,
});

test('an evicted batch holds no memory, and is counted again after its reload', () => {
  const { batch, buffer, memory, original, world } = offeredBatch();
  const inMemory = { ...NOTHING_HELD, usedBytes: original.length, evictable: 1 };
  expect([memory.claim(original), memory.claim(buffer) === batch]).toEqual([undefined, true]);
  expect(stateOf(memory)).toEqual(inMemory);
  batch.evict();
  expect(stateOf(memory)).toEqual({ ...NOTHING_HELD, evictedBytes: original.length });
  const copy = Buffer.alloc(original.length);
  batch.reload(() => batch.copy(0, copy));
  world.pass(50);
  expect([stateOf(memory), copy.equals(original)]).toEqual([inMemory, true]);
});

test.each(
  ['offered', 'claimed', 'evicted', 'waiting', 'granted', 'being read'].map(
    (name, at) => [name, at] as const,
  ),
)('a batch that is released while it is %s leaves nothing behind', (_, stepCount) => {
  const { batch, buffer, memory, world } = offeredBatch();
  const other = { reservedBytes: 0 };
  let isReloaded = false;
  const steps = [
    () => memory.claim(buffer),
    () => batch.evict(),
    () => {
      memory.maybeReserve(other, 2_000);
      batch.reload(() => (isReloaded = true));
    },
    () => memory.settle(other, 0),
    () => world.pass(10),
  ];
  world.faults.stuckUntilMs = world.scheduler.nowMs + 100;
  for (const step of steps.slice(0, stepCount)) step();
  batch.release();
  memory.settle(other, 0);
  world.pass(200);
  expect([stateOf(memory), isReloaded]).toEqual([NOTHING_HELD, false]);
});

test('a batch is evicted at the fifth check after its last copy, and is checked only while others wait', () => {
  const { batch, buffer, memory, world } = offeredBatch();
  const [first, second] = [{ reservedBytes: 0 }, { reservedBytes: 0 }];
  const isEvictedAfter = (durationMs: number): boolean => {
    world.pass(durationMs);
    return batch.isEvicted;
  };
  memory.claim(buffer);
  memory.wait(first, 2_000, () => {});
  expect(isEvictedAfter(450)).toBe(false);
  memory.stopWaiting(first);
  memory.settle(first, 0);
  expect(isEvictedAfter(1_000)).toBe(false);
  batch.copy(0, Buffer.alloc(1));
  for (const each of [first, second]) memory.wait(each, 2_000, () => {});
  memory.stopWaiting(first);
  expect([450, 100].map(isEvictedAfter)).toEqual([false, true]);
});
