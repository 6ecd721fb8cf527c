import { EvictableBatch } from '../../../src/partition/evictable-batch';
import { FetchMemory, ResponseBudget } from '../../../src/partition/fetch-memory';
import { offeredBatch } from '../../support/evictable-batch';
import { textBatch } from '../../support/fixtures';
import { PartitionCluster } from '../../support/partition-cluster';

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

test.each([
  ['the same batch', 0, 1],
  ['another batch', 1, 2],
])(
  'a reload that finds %s on a follower releases every read that it does not keep',
  (_, index, releaseCount) => {
    const cluster = new PartitionCluster();
    for (const at of [0, 1]) {
      cluster.create(at);
      for (const text of ['before', `a=${at}`]) cluster.append(cluster.elected(at), textBatch(text));
    }
    cluster.pass(100);
    const follower = cluster.replica(2, index);
    const release = jest.fn();
    const fetch = follower.fetch.bind(follower);
    follower.fetch = (request, done) => fetch(request, (outcome) => done({ ...outcome, release }));
    const memory = new FetchMemory(cluster.node(2).machine.host, 1_000);
    // As after a gap, the batch begins above the offset of the fetch.
    const batch = new EvictableBatch(memory, new ResponseBudget(memory), follower, 0, {
      ...cluster.fetch(cluster.elected(), 1),
      release,
    });
    batch.evict();
    batch.reload(() => {});
    cluster.pass(100);
    expect([batch.isEvicted, release.mock.calls.length]).toEqual([index !== 0, releaseCount]);
  },
);
