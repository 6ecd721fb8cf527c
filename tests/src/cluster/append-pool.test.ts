import { AppendPool } from '../../../src/cluster/append-pool';

test('a buffer is reused only after its last owner has released it', () => {
  const pool = new AppendPool(1 << 20);
  const memory = pool.take(20_000)!;
  memory.retain();
  memory.release();
  expect(pool.take(20_000)!.bytes === memory.bytes).toBe(false);
  memory.release();
  expect(pool.take(19_000)!.bytes === memory.bytes).toBe(true);
  for (const use of ['retain', 'release', 'preventReuse'] as const) expect(() => memory[use]()).toThrow();
});

test('a buffer whose reuse was prevented keeps its bytes, and may be retained again', () => {
  const pool = new AppendPool(1 << 20);
  const memory = pool.take(20_000)!;
  memory.bytes.fill(1);
  memory.preventReuse();
  memory.release();
  memory.retain();
  memory.release();
  expect([memory.bytes[0], pool.freeSizeBytes]).toEqual([1, 0]);
});

test('a buffer is at most an eighth larger than was asked for', () => {
  const pool = new AppendPool(0);
  for (let sizeBytes = 2048; sizeBytes <= 2 << 20; sizeBytes = Math.ceil(sizeBytes * 1.05)) {
    const ratio = pool.take(sizeBytes)!.bytes.length / sizeBytes;
    expect([sizeBytes, ratio >= 1 && ratio <= 1.125]).toEqual([sizeBytes, true]);
  }
  expect([pool.take(2047), pool.take((2 << 20) + 1)]).toEqual([null, null]);
});

test('the pool stays within its limit, keeps only what is in demand, and holds nothing when it is idle', () => {
  const pool = new AppendPool(3 * 65_536);
  for (const memory of Array.from({ length: 5 }, () => pool.take(65_536)!)) memory.release();
  expect(pool.freeSizeBytes).toBe(3 * 65_536);
  for (let nowMs = 0; nowMs <= 2_000; nowMs += 50) {
    pool.take(65_536)!.release();
    pool.tick(nowMs);
  }
  expect(pool.freeSizeBytes).toBe(65_536);
  for (let nowMs = 2_050; nowMs <= 4_000; nowMs += 50) pool.tick(nowMs);
  expect(pool.freeSizeBytes).toBe(0);
});
