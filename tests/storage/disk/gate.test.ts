import { randomBytes } from 'node:crypto';
import { DiskError, type DiskFile, type Done } from '../../../storage/disk/disk';
import { DiskGate, type GatedRead } from '../../../storage/disk/gate';
import { SeededRandom } from '../../sim/random';
import { memoryDisk, noteFileCalls } from '../store-fixture';

class Bench {
  readonly memory = memoryDisk();
  readonly queue = this.memory.queue;
  readonly calls = noteFileCalls(this.memory.disk, 'file');
  isBehind = false;
  deviceReadBytes = 1;
  idleMs = 1;
  readonly gate = new DiskGate(
    { nowMs: () => this.queue.nowMs, after: this.queue.after },
    () => this.isBehind,
    { deviceReadBytes: () => this.deviceReadBytes, idleMs: () => this.idleMs },
  );
  file!: DiskFile;

  /** The gate has seen clients' writes of `roundTripMs`, and then syncs of these durations. */
  constructor(syncsMs = [20, 20, 20, 20], roundTripMs = 0.5) {
    this.memory.disk.open('file', { create: 'exclusive' }, (_error, file) => {
      this.file = file;
    });
    this.queue.settle();
    for (let left = 64; left > 0; left--) this.gate.journal.written(roundTripMs, 0, 100);
    for (const tookMs of syncsMs) {
      this.syncs(1, tookMs);
      this.queue.pass(tookMs + 50);
    }
  }

  /** The returned list collects how long each sync waited at the gate. */
  syncs(count: number, tookMs: number, isUrgent?: () => boolean): number[] {
    const { queue } = this;
    const beganMs = queue.nowMs;
    const waitsMs: number[] = [];
    const run = (synced: Done): void => {
      waitsMs.push(Math.round(queue.nowMs - beganMs));
      queue.after(tookMs, () => synced(null));
    };
    for (let left = count; left > 0; left--) this.gate.sync(run, { sizeBytes: 0, isUrgent }, () => {});
    return waitsMs;
  }

  /** Reads 1 MiB of a file whose reads complete at once, as with read-ahead. The list collects when each piece began. */
  read(isEvicted: boolean, hints: Partial<GatedRead> = {}): number[] {
    const { queue } = this;
    const beganMs = queue.nowMs;
    const startsMs: number[] = [];
    const file: DiskFile = Object.create(this.file);
    file.read = (_position, { length }, done) => {
      startsMs.push(Math.round(queue.nowMs - beganMs));
      if (isEvicted) this.deviceReadBytes += length;
      queue.after(0, () => done(null, length));
    };
    this.gate.read(file, { position: 0, into: Buffer.alloc(1 << 20), ...hints }, () => {});
    return startsMs;
  }

  /** Reads 16 KiB from each of 300 files. Returns the most reads that were in the disk at once. */
  readMany(tookMs: number, isEvicted: boolean, hints: Partial<GatedRead> = {}): number {
    let [runningCount, mostCount, doneCount] = [0, 0, 0];
    for (let left = 300; left > 0; left--) {
      const file: DiskFile = Object.create(this.file);
      file.read = (_position, { length }, done) => {
        mostCount = Math.max(mostCount, ++runningCount);
        if (isEvicted) this.deviceReadBytes += length;
        this.queue.after(tookMs, () => {
          runningCount--;
          done(null, length);
        });
      };
      this.gate.read(file, { position: 0, into: Buffer.alloc(16 << 10), ...hints }, () => doneCount++);
    }
    for (let left = 100_000; left > 0 && doneCount < 300; left--) {
      this.gate.journal.activeUntilMs = this.queue.nowMs + 1_000;
      this.queue.pass(1);
    }
    expect(doneCount).toBe(300);
    return mostCount;
  }

  /** Clients write at this rate for a second. */
  produce(megabytes: number): void {
    this.queue.pass(1_000);
    this.gate.journal.written(3, this.queue.nowMs, megabytes * 1e6);
  }
}

test('on a slow disk, syncs run one at a time, with rests that a stall does not prolong', () => {
  const bench = new Bench();
  const waitsMs = bench.syncs(3, 500);
  bench.queue.pass(2_000);
  expect(waitsMs).toEqual([0, 550, 1_100]);
  expect(bench.queue.timerCount).toBe(0);
});

test.each([
  ['cold bytes come in pieces with rests', true, {}, [0, 15, 30, 45]],
  ['so do bytes that were evicted early', true, { isCached: true }, [0, 0, 15, 30]],
  ['old bytes in the page cache need no rests', false, {}, [0, 0, 0, 0]],
  ['one piece shows that recent bytes are cached', false, { isCached: true }, [0, 0]],
  ['awaited bytes come at once', true, { isAwaited: true }, [0]],
])('on a volume with a long round trip, %s', (_, isEvicted, hints, expected) => {
  const bench = new Bench([], 2);
  const startsMs = bench.read(isEvicted, hints);
  bench.queue.pass(5);
  expect(bench.gate.isResting).toBe(expected.at(-1)! > 5);
  bench.queue.pass(100);
  expect(startsMs).toEqual(expected);
});

test.each([
  ['a local disk gets 48 cached ones', 0.5, 1, false, { isCached: true }, 48],
  ['a local disk gets 48 cold ones', 0.5, 1, true, {}, 48],
  ['a local disk gets 3 that fill a piece', 0.5, 1, false, { into: Buffer.alloc(200_000) }, 3],
  ['a disk that turns out to be slow gets 3', 0.5, 10, true, {}, 3],
  ['a network volume gets 16 cached ones', 2, 1, false, { isCached: true }, 16],
  ['a network volume gets 1 that was evicted', 2, 2, true, { isCached: true }, 1],
  ['a network volume gets 1 cold one, even if it was read ahead', 2, 1, false, {}, 1],
])('of many small reads, %s at a time', (_, roundTripMs, tookMs, isEvicted, hints, count) => {
  expect(new Bench([], roundTripMs).readMany(tookMs, isEvicted, hints)).toBe(count);
});

test('rests shrink while the journal is prompt, and grow when it is late', () => {
  const bench = new Bench([], 2);
  const restAfter = (journalMs: number): number => {
    bench.gate.journal.written(journalMs, bench.queue.nowMs, 100);
    const startsMs = bench.read(true);
    bench.queue.pass(100);
    return startsMs[1]!;
  };
  for (let left = 50; left > 0; left--) restAfter(2);
  expect([restAfter(2), restAfter(10)]).toEqual([7, 11]);
});

test('a cold reader may be twice as fast as the producers', () => {
  const bench = new Bench([], 2);
  bench.produce(26);
  const startsMs = bench.read(true);
  bench.queue.pass(100);
  expect(startsMs).toEqual([0, 5, 10, 15]);
});

test('the other reads of the process do not stop bulk work for long', () => {
  const bench = new Bench([], 2);
  const startsMs = bench.read(true);
  bench.deviceReadBytes += 1 << 30;
  bench.queue.pass(1);
  const waitsMs = bench.syncs(1, 0);
  bench.queue.pass(300);
  expect([startsMs.length, waitsMs.length]).toEqual([4, 1]);
});

test('a cached read sets no timer while no client writes', () => {
  const { file, gate, queue } = new Bench();
  queue.pass(2_000);
  gate.read(file, { position: 0, into: Buffer.alloc(1), isCached: true }, () => {});
  expect(queue.timerCount).toBe(0);
});

test.each([
  ['small writes and an idle event loop', 100, 8, 1],
  ['a busy event loop', 100, 2, 3],
  ['large writes', 100_000, 8, 3],
])('a slow journal shows a slow disk only if nothing else explains it: %s', (_, sizeBytes, idleMs, count) => {
  const bench = new Bench([]);
  for (let left = 64; left > 0; left--) {
    bench.queue.pass(10);
    bench.idleMs += idleMs;
    bench.gate.journal.written(3, bench.queue.nowMs, sizeBytes);
  }
  expect(bench.syncs(5, 1)).toHaveLength(count);
});

test('a single stall does not make a disk slow', () => {
  expect(new Bench([1, 1_000]).syncs(5, 1)).toHaveLength(3);
});

test.each<[string, (bench: Bench) => void]>([
  ['no client writes', ({ queue }) => queue.pass(2_000)],
  ['appends will soon wait for them', (bench) => Object.assign(bench, { isBehind: true })],
  ['clients write faster than pieces could', (bench) => bench.produce(100)],
  ['the store closes', ({ gate }) => gate.close()],
])('three syncs run at once on a slow disk if %s', (_, change) => {
  const bench = new Bench();
  change(bench);
  expect(bench.syncs(5, 20)).toHaveLength(3);
});

test('on a network volume, syncs that are behind run one at a time without rests, until appends wait', () => {
  const bench = new Bench([], 3);
  bench.isBehind = true;
  const waitsMs = bench.syncs(3, 20);
  expect(bench.gate.isVolumeShared).toBe(true);
  bench.queue.pass(100);
  expect([waitsMs, bench.gate.isVolumeShared]).toEqual([[0, 20, 40], false]);
  bench.gate.journal.isHeld = true;
  expect(bench.syncs(5, 20)).toHaveLength(3);
});

test.each([
  [3, 1],
  [0.5, 5],
])('with a round trip of %s ms, %s of five buffered writes are in flight', (roundTripMs, count) => {
  const bench = new Bench([], roundTripMs);
  for (let position = 0; position < 5; position++)
    bench.gate.write(bench.file, { position, buffers: [Buffer.alloc(1)], isDirect: false }, () => {});
  expect(bench.calls).toHaveLength(count);
});

test.each([
  ['reconsider', 2],
  ['close', 5],
] as const)('after %s, a buffered write that became urgent is among %i in flight', (method, count) => {
  const { calls, file, gate } = new Bench([], 3);
  let urgentPosition = -1;
  for (let position = 0; position < 5; position++) {
    const isUrgent = (): boolean => position === urgentPosition;
    gate.write(file, { position, buffers: [Buffer.alloc(1)], isDirect: false, isUrgent }, () => {});
  }
  urgentPosition = 4;
  gate[method]();
  expect(calls).toHaveLength(count);
});

test('urgent syncs leave threads for reads', () => {
  const bench = new Bench();
  const waitsMs = bench.syncs(10, 20, () => true);
  bench.queue.pass(100);
  expect(waitsMs).toEqual([...new Array(8).fill(0), 20, 20]);
});

test('a sync that becomes urgent passes the others', () => {
  const bench = new Bench();
  let isUrgent = false;
  const [others, urgent] = [bench.syncs(3, 20), bench.syncs(1, 20, () => isUrgent)];
  bench.queue.pass(5);
  isUrgent = true;
  bench.gate.reconsider();
  expect([others, urgent]).toEqual([[0], [5]]);
  bench.queue.pass(500);
  expect(urgent).toEqual([5]);
});

test.each([
  [0, 100, 300],
  [500, 3, 3],
])('in six long turns, syncs of %i ms start between %i and %i times', (tookMs, countMin, countMax) => {
  const bench = new Bench([]);
  const started = bench.syncs(300, tookMs);
  for (let turn = 0; turn < 6; turn++) bench.queue.turn(60);
  expect(started.length).toBeGreaterThanOrEqual(countMin);
  expect(started.length).toBeLessThanOrEqual(countMax);
});

test.each([
  ['fast', [], 0.5, 'write at 7, read at 7'],
  ['busy', undefined, 0.5, 'write at 7, sync, write at 262151, read at 7, read at 262151'],
  ['remote', [], 1, 'write at 7, sync, write at 262151, sync, read at 7, read at 262151'],
])('bytes pass the gate of a %s disk unchanged', (_, syncsMs, roundTripMs, expected) => {
  const { calls, file, gate, queue } = new Bench(syncsMs, roundTripMs);
  const buffers = [100_000, 200_000, 5].map((sizeBytes) => randomBytes(sizeBytes));
  const into = Buffer.alloc(1 << 20);
  const read = jest.fn();
  gate.write(file, { position: 7, buffers, isDirect: false }, () =>
    gate.read(file, { position: 7, into }, read),
  );
  queue.pass(100);
  expect(read.mock.calls).toEqual([[null, 300_005]]);
  expect(into.subarray(0, 300_005).equals(Buffer.concat(buffers))).toBe(true);
  expect(calls.join(', ')).toBe(expected);
});

test.each(['EIO', 'ENOSPC'] as const)('%s from the sync of a piece fails the write for good', (code) => {
  const { calls, file, gate, queue } = new Bench();
  file.sync = (done) => queue.schedule(() => done(new DiskError(code, 'sync', 'file')));
  const write = { position: 0, buffers: [Buffer.alloc(300_000)], isDirect: false };
  gate.write(file, write, (error) => calls.push(String(error?.code)));
  queue.pass(100);
  expect(calls).toEqual(['write at 0', 'EIO']);
});

test('syncs with nothing to write do not open the gate of a slow disk in long turns', () => {
  const bench = new Bench(new Array(20).fill(20));
  bench.syncs(20, 0);
  for (let turn = 0; turn < 10; turn++) bench.queue.turn(60);
  bench.isBehind = true;
  expect(bench.syncs(100, 20)).toHaveLength(5);
});

test.each([
  ['fast', 0.2, 0.5, false],
  ['slow', 5, 20, true],
])('a %s disk still counts as such after a crowd of syncs', (_, minMs, maxMs, isSlow) => {
  for (let seed = 0; seed < 50; seed++) {
    const random = new SeededRandom(seed);
    const bench = new Bench([]);
    const { gate, queue } = bench;
    let [startedCount, freeAtMs, leftCount] = [0, 0, 200 + random.below(100)];
    // The first syncs have nothing to write, which widens the gate. The disk serves the others one after another.
    const run = (synced: Done): void => {
      const tookMs = ++startedCount < 120 ? 0 : minMs + (maxMs - minMs) * random.fraction();
      freeAtMs = Math.max(freeAtMs, queue.nowMs) + tookMs;
      queue.after(freeAtMs - queue.nowMs, () => synced(null));
    };
    for (let left = leftCount; left > 0; left--) gate.sync(run, { sizeBytes: 0 }, () => leftCount--);
    while (startedCount < 120) queue.turn(10 + random.below(50));
    while (leftCount > 0) queue.pass(1);
    gate.journal.written(0.5, queue.nowMs, 100);
    const startsMs = bench.read(true);
    queue.pass(1_000);
    expect([seed, startsMs.length > 1]).toEqual([seed, isSlow]);
  }
});
