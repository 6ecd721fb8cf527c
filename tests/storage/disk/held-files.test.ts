import { type Disk, DiskError, type Done } from '../../../storage/disk/disk';
import { MemoryDisk } from '../../../storage/disk/disk-memory';
import { retryingHeldFiles } from '../../../storage/disk/held-files';

/** Removes a file that is refused with `error` for `heldMs`. */
function remove(heldMs: number, error: DiskError) {
  let nowMs = 0;
  let attempts = 0;
  let outcome: DiskError | null | undefined;
  const disk: Disk = Object.assign(new MemoryDisk(() => {}, 0), {
    remove(_path: string, done: Done) {
      attempts++;
      done(nowMs < heldMs ? error : null);
    },
  });
  retryingHeldFiles(disk, (delayMs, run) => {
    nowMs += delayMs;
    run();
  }).remove('a', (ended) => {
    outcome = ended;
  });
  return { attempts, nowMs, message: outcome === null ? null : outcome?.message };
}

const held = new DiskError('EBUSY', 'remove', 'a', 'EPERM');

test.each([
  [0, 0],
  [1, 5],
  [30, 40],
  [9_900, 10_070],
])('a file that is held for %d ms is removed after %d ms', (heldMs, nowMs) => {
  expect(remove(heldMs, held)).toMatchObject({ nowMs, message: null });
});

test('the wait is bounded, and the error names the cause and the limit', () => {
  expect(remove(Number.POSITIVE_INFINITY, held)).toEqual({
    attempts: 47,
    nowMs: 10_070,
    message: 'remove a: EBUSY (EPERM: another program has held the file for 10 s, or permission is missing)',
  });
});

test('another error is not retried', () => {
  expect(remove(1, new DiskError('EIO', 'remove', 'a'))).toEqual({
    attempts: 1,
    nowMs: 0,
    message: 'remove a: EIO',
  });
});
