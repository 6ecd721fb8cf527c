import { DiskHealth, failureNotice } from '../../../src/broker/disk-health';
import { DiskError } from '../../../storage';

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
