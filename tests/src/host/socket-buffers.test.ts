import { planMemory } from '../../../src/host/memory-plan';
import { BUFFER_BYTES_MIN, BufferShares, SocketBuffer } from '../../../src/host/socket-buffers';
import { SeededRandom } from '../../sim/random';

const KIB = 1 << 10;
const MIB = 1 << 20;
const SYSTEM_BYTES_MAX = 6 * MIB;
const BY_SYSTEM = Number.POSITIVE_INFINITY;

const bufferOf = (shares: BufferShares, wantedBytes = BY_SYSTEM): SocketBuffer =>
  new SocketBuffer(shares, BUFFER_BYTES_MIN, wantedBytes, SYSTEM_BYTES_MAX);

test.each([32, 300, 2_000])('buffers never shrink, and those that have grown stay within %i MiB', (mib) => {
  const random = new SeededRandom(mib);
  const shares = new BufferShares(mib * MIB);
  const grownBytes = ({ sizeBytes }: SocketBuffer): number => {
    if (sizeBytes === BUFFER_BYTES_MIN) return 0;
    return sizeBytes === BY_SYSTEM ? SYSTEM_BYTES_MAX : sizeBytes;
  };
  const buffers: SocketBuffer[] = [];
  let totalBytes = 0;
  let peakBytes = 0;
  for (let step = 0; step < 8_000; step++) {
    if (buffers.length === 0 || random.chance(step < 4_000 ? 0.8 : 0.3)) {
      buffers.push(bufferOf(shares, random.pick([BY_SYSTEM, BY_SYSTEM, 50 * MIB, 200_000])));
    } else {
      const [closed] = buffers.splice(random.below(buffers.length), 1);
      closed!.release();
      closed!.release();
      totalBytes -= grownBytes(closed!);
    }
    for (const buffer of buffers.length === 0 ? [] : [buffers.at(-1)!, random.pick(buffers)]) {
      const [sizeBytes, oldBytes] = [buffer.sizeBytes, grownBytes(buffer)];
      const hasGrown = buffer.carry(random.pick([4 * KIB, 100 * KIB, 10 * MIB]), step);
      if (hasGrown ? buffer.sizeBytes <= sizeBytes : buffer.sizeBytes !== sizeBytes)
        throw new Error(`a buffer has gone from ${sizeBytes} to ${buffer.sizeBytes} bytes`);
      if (hasGrown && buffer.sizeBytes !== BY_SYSTEM && step % 5 === 0)
        buffer.onGranted(Math.max(sizeBytes, 416 * KIB));
      totalBytes += grownBytes(buffer) - oldBytes;
    }
    peakBytes = Math.max(peakBytes, totalBytes);
  }
  expect(peakBytes / (mib * MIB)).toBeLessThan(1);
  expect(peakBytes / (mib * MIB)).toBeGreaterThan(0.25);
  expect(shares.heldBytes).toBe(totalBytes);
  for (const buffer of buffers) buffer.release();
  expect(shares.heldBytes).toBe(0);
});

/** Carries half of the buffer every 40 ms for a second, and returns its size. The kernel grants up to `capBytes`. */
function keepBusy(buffer: SocketBuffer, capBytes = Number.POSITIVE_INFINITY): number {
  for (let nowMs = 0; nowMs < 1_000; nowMs += 40) {
    if (buffer.carry(buffer.sizeBytes / 2, nowMs) && buffer.sizeBytes !== BY_SYSTEM)
      buffer.onGranted(capBytes);
  }
  return buffer.sizeBytes;
}

test('with ample memory the system chooses for a busy buffer, unless a size is set', () => {
  const shares = new BufferShares(1_000 * MIB);
  expect([keepBusy(bufferOf(shares)), keepBusy(bufferOf(shares, 200_000))]).toEqual([BY_SYSTEM, 200_000]);
});

test.each([
  [256, 1],
  [1_024, 2],
  [4_096, 16],
])('in a container of %i MiB, the system chooses for the first %i busy buffers', (mib, count) => {
  const plan = planMemory({ totalBytes: mib * MIB, heapLimitBytes: 2 ** 32, isHeapLimitSet: false });
  const shares = new BufferShares(plan.socketBuffersBytes);
  const sizes = Array.from({ length: count }, () => keepBusy(bufferOf(shares)));
  expect(sizes).toEqual(Array(count).fill(BY_SYSTEM));
});

test.each([4, 16])('1,200 connections that carry %i KiB each second leave a busy one its speed', (kib) => {
  const shares = new BufferShares(448 * MIB);
  for (let count = 0; count < 1_200; count++) {
    const buffer = bufferOf(shares);
    for (let second = 0; second < 100; second++) buffer.carry(kib * KIB, second * 1_000);
  }
  expect(keepBusy(bufferOf(shares))).toBe(BY_SYSTEM);
});

test('a buffer that the kernel caps is left to the system if that fits, and otherwise holds what it got', () => {
  expect(keepBusy(bufferOf(new BufferShares(24 * MIB)), 416 * KIB)).toBe(BY_SYSTEM);
  const shares = new BufferShares(20 * MIB);
  expect([keepBusy(bufferOf(shares), 416 * KIB), shares.heldBytes]).toEqual([416 * KIB, 416 * KIB]);
});

test('behind 1,200 busy buffers, dozens of connections grow for their large requests, within the total', () => {
  const shares = new BufferShares(32 * MIB);
  for (let count = 0; count < 1_200; count++) keepBusy(bufferOf(shares));
  const late = Array.from({ length: 100 }, () => bufferOf(shares));
  const grown = late.filter((buffer) => buffer.expectLargeRequest(4 * MIB));
  expect(grown.length).toBeGreaterThan(40);
  expect([grown[0]!.sizeBytes, grown[0]!.expectLargeRequest(4 * MIB)]).toEqual([256 * KIB, false]);
  expect(shares.heldBytes).toBeLessThanOrEqual(32 * MIB);
  for (const buffer of grown) buffer.release();
  const configured = bufferOf(shares, 100_000);
  configured.expectLargeRequest(4 * MIB);
  expect([grown[0]!.expectLargeRequest(4 * MIB), configured.sizeBytes]).toEqual([false, 100_000]);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'thousands of producers leave room for larger requests (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const totalBytes = random.pick([16, 32, 128]) * MIB;
    const shares = new BufferShares(totalBytes);
    const usualBytesMax = random.between(33 * KIB, MIB);
    for (let count = 0; count < 5_000; count++) {
      const buffer = bufferOf(shares);
      buffer.expectLargeRequest(random.between(32 * KIB, usualBytesMax));
      if (random.chance(0.2)) keepBusy(buffer);
    }
    const late = bufferOf(shares);
    late.expectLargeRequest(4 * usualBytesMax);
    expect(late.sizeBytes).toBeGreaterThan(4 * BUFFER_BYTES_MIN);
    for (let count = 0; count < 1_000; count++) bufferOf(shares).expectLargeRequest(1_000 * MIB);
    expect(shares.heldBytes).toBeLessThanOrEqual(totalBytes);
  },
);

test('1,200 busy buffers hold less than two thirds of 32 MiB, and a late one grows when the others have closed', () => {
  const shares = new BufferShares(32 * MIB);
  const buffers = Array.from({ length: 1_200 }, () => bufferOf(shares));
  for (const buffer of buffers) keepBusy(buffer);
  expect(shares.heldBytes).toBeLessThan(21 * MIB);
  const [late, ...others] = buffers.toReversed();
  expect(late!.sizeBytes).toBe(BUFFER_BYTES_MIN);
  for (const buffer of others) buffer.release();
  expect([keepBusy(others[0]!), keepBusy(late!)]).toEqual([BUFFER_BYTES_MIN, BY_SYSTEM]);
});
