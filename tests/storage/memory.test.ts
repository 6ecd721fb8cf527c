import { Arena } from '../../storage/disk/arena';
import { ReadBuffers } from '../../storage/read/read-buffers';
import { memoryDisk, Queue } from './store-fixture';

test('a slab is reused after its last user released it', () => {
  const { disk } = memoryDisk();
  const arena = new Arena(disk, { slabSizeBytes: 8192, freeSizeBytesMax: 8192 });
  const first = arena.take(4096);
  first.fill(4096);
  const same = arena.take(4096);
  same.fill(4096);
  expect([same, arena.usedSizeBytes]).toEqual([first, 8192]);
  const second = arena.take(4096);
  expect(second).not.toBe(first);
  arena.release(first);
  expect(arena.usedSizeBytes).toBe(16_384);
  arena.release(first);
  expect([arena.usedSizeBytes, first.at]).toEqual([8192, 0]);
  second.fill(8192);
  expect(arena.take(4096)).toBe(first);
});

test('an unused slab is written from its beginning again', () => {
  const { disk } = memoryDisk();
  const arena = new Arena(disk, { slabSizeBytes: 8192, freeSizeBytesMax: 8192 });
  for (let number = 0; number < 10; number++) {
    const slab = arena.take(4096);
    expect(slab.at).toBe(0);
    slab.fill(4096);
    arena.release(slab);
  }
});

test('a request larger than a slab gets memory of its own, which is not kept', () => {
  const { disk } = memoryDisk();
  const arena = new Arena(disk, { slabSizeBytes: 8192, freeSizeBytesMax: 65_536 });
  const large = arena.take(20_000);
  expect(large.memory.length).toBe(20_000);
  arena.release(large);
  expect(arena.usedSizeBytes).toBe(0);
});

test('the slabs of a burst are dropped, except those that are needed again', () => {
  const queue = new Queue();
  const slabSizeBytes = 1 << 20;
  const timers = { after: queue.after };
  const arena = new Arena(memoryDisk().disk, { slabSizeBytes, freeSizeBytesMax: 8 << 20, timers });
  const burst = (count: number) => {
    const slabs = Array.from({ length: count }, () => {
      const slab = arena.take(slabSizeBytes);
      slab.fill(slabSizeBytes);
      return slab;
    });
    for (const slab of slabs) arena.release(slab);
    return slabs;
  };
  const first = new Set(burst(6));
  for (let second = 0; second < 60; second++) {
    expect(burst(3).filter((slab) => first.has(slab))).toHaveLength(3);
    queue.pass(1_000);
  }
  expect(burst(6).filter((slab) => first.has(slab))).toHaveLength(3);
});

test('read buffers are reused, and most are freed when they are not needed for some time', () => {
  const queue = new Queue();
  const buffers = new ReadBuffers(32_768, { nowMs: () => queue.nowMs, after: queue.after });
  const first = buffers.take(10_000);
  expect(first.length).toBe(16_384);
  expect(buffers.isFull).toBe(false);
  buffers.give(first);
  expect(buffers.take(16_384)).toBe(first);
  buffers.give(first);
  const takeMany = (): Buffer[] => Array.from({ length: 10 }, () => buffers.take(2_000_000));
  const many = takeMany();
  expect(buffers.isFull).toBe(true);
  for (const each of many) buffers.give(each);
  expect(buffers.isFull).toBe(false);
  const again = takeMany();
  expect(again.filter((each) => many.includes(each))).toHaveLength(10);
  for (const each of again) buffers.give(each);
  queue.pass(600_000);
  expect(takeMany().filter((each) => many.includes(each))).toHaveLength(0);
  expect(buffers.take(16_384)).toBe(first);
});

test('a read buffer that is too large for the pool is freed at once, and no other is', () => {
  const queue = new Queue();
  const buffers = new ReadBuffers(32_768, { nowMs: () => queue.nowMs, after: queue.after });
  const freed: number[] = [];
  for (const sizeBytes of [8_000_000, 2 << 20]) {
    const buffer = buffers.take(sizeBytes);
    Object.assign(buffer.buffer, { transfer: () => freed.push(sizeBytes) });
    buffers.give(buffer);
  }
  expect(freed).toEqual([8_000_000]);
});

test('read buffers that are returned after a stop start no timer', () => {
  let timers = 0;
  const after = () => {
    timers++;
    return { cancel: () => {} };
  };
  const buffers = new ReadBuffers(1 << 20, { nowMs: () => 0, after });
  const taken = [1, 2, 3].map(() => buffers.take(2_000_000));
  buffers.stop();
  for (const each of taken) buffers.give(each);
  expect(timers).toBe(0);
});
