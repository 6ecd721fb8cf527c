import { randomBytes } from 'node:crypto';
import { DiskError, type DiskFile, type Done } from '../../../storage/disk/disk';
import { DiskGate } from '../../../storage/disk/gate';
import { memoryDisk, noteFileCalls } from '../store-fixture';

class Bench {
  readonly memory = memoryDisk();
  readonly queue = this.memory.queue;
  readonly calls = noteFileCalls(this.memory.disk, 'file');
  isBehind = false;
  readonly gate = new DiskGate(
    { nowMs: () => this.queue.nowMs, after: this.queue.after },
    () => this.isBehind,
  );
  file!: DiskFile;

  /** The gate has seen a client's write of 1 ms, and then syncs of these durations. */
  constructor(syncsMs = [20, 20, 20, 20]) {
    this.memory.disk.open('file', { create: 'exclusive' }, (_error, file) => {
      this.file = file;
    });
    this.queue.settle();
    this.gate.journalWritten(1, 0, true);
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
}

test('on a slow disk, syncs run one at a time, with rests that a stall does not prolong', () => {
  const bench = new Bench();
  const waitsMs = bench.syncs(3, 500);
  bench.queue.pass(2_000);
  expect(waitsMs).toEqual([0, 524, 1_048]);
  expect(bench.queue.timerCount).toBe(0);
});

test('a single stall does not make a disk slow', () => {
  expect(new Bench([1, 1_000]).syncs(5, 1)).toHaveLength(3);
});

test.each<[string, (bench: Bench) => void]>([
  ['no client writes', ({ queue }) => queue.pass(2_000)],
  ['appends will soon wait for them', (bench) => Object.assign(bench, { isBehind: true })],
  ['the store closes', ({ gate }) => gate.close()],
])('three syncs run at once on a slow disk if %s', (_, change) => {
  const bench = new Bench();
  change(bench);
  expect(bench.syncs(5, 20)).toHaveLength(3);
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
  ['fast', [], 'write at 7, read at 7'],
  ['slow', undefined, 'write at 7, sync, write at 262151, sync, read at 7, read at 262151'],
])('bytes pass the gate of a %s disk unchanged', (_, syncsMs, expected) => {
  const { calls, file, gate, queue } = new Bench(syncsMs);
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
