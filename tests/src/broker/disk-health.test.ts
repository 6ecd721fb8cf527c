import { DiskHealth, failureNotice } from '../../../src/broker/disk-health';
import { type Disk, DiskError } from '../../../storage';

const error = (code: 'ENOSPC' | 'EIO') => new DiskError(code, 'write', 'journal');

test('a full disk can recover, a failed one ends the start or stop that waits for it', async () => {
  const trouble = new DiskHealth();
  let fullCount = 0;
  trouble.listen(() => {
    if (trouble.isFull) fullCount++;
  });
  expect([trouble.words, trouble.isFull]).toEqual([null, false]);
  trouble.failed(error('ENOSPC'));
  expect([trouble.isFull, fullCount]).toEqual([true, 1]);
  expect(trouble.words).toMatch(/takes no appends/);
  trouble.healed();
  expect([trouble.words, trouble.isFull]).toEqual([null, false]);
  trouble.failed(error('EIO'));
  await expect(trouble.lost).rejects.toMatchObject({ code: 'EIO' });
  expect([trouble.isFull, fullCount]).toEqual([false, 1]);
  trouble.failed(error('ENOSPC'));
  trouble.healed();
  expect(trouble.fault).toBe('disk-failed');
});

test('a failed log is a failed disk until it is deleted', () => {
  const trouble = new DiskHealth();
  const log = { isDeleted: false };
  trouble.logFailed(log, error('EIO'));
  trouble.advance(250);
  expect([trouble.fault, trouble.words]).toEqual(['disk-failed', expect.stringContaining('EIO')]);
  log.isDeleted = true;
  trouble.advance(250);
  expect([trouble.fault, trouble.words]).toEqual([null, null]);
});

test('the message for the operator names effect and remedy', () => {
  expect(failureNotice(null, error('EIO'))).toMatch(/^The disk failed: .*Repair the disk and restart\.$/);
});

test.each([
  ['ENOSPC', 'Free some space and restart.'],
  ['ENOMEM', 'the system is short of memory, and cannot be repeated safely.'],
])('the remedy for %s is: %s', (code, remedy) => {
  expect(failureNotice(null, new DiskError(code as DiskError['code'], 'write', 'journal'))).toContain(remedy);
});

test.each([
  ['ENOSPC', 255, 8_000, 'space'],
  ['ENOSPC', 256, 8_000, 'restart'],
  ['ENOSPC', 99, 800, 'space'],
  ['ENOSPC', 100, 800, 'restart'],
  ['EIO', 0, 800, 'restart'],
] as const)(
  'a log that failed with %s, with %d of %d MiB free, needs: %s',
  async (code, usable, total, remedy) => {
    const disk: Pick<Disk, 'space'> = {
      space: (done) => done(null, { usableBytes: usable * 2 ** 20, totalBytes: total * 2 ** 20 }),
    };
    const health = new DiskHealth();
    expect(await health.report(disk)).toBeNull();
    health.failed(error('ENOSPC'));
    expect(await health.report(disk)).toMatchObject({ remedy: 'space' });
    health.logFailed({ isDeleted: false }, error(code));
    expect(await health.report(disk)).toEqual({ message: expect.stringContaining(code), remedy });
  },
);
