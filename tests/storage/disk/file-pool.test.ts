import type { DescriptorShare } from '../../../src/base/descriptor-ledger';
import type { DiskFile } from '../../../storage/disk/disk';
import { FilePool, type Use } from '../../../storage/disk/file-pool';
import { memoryDisk } from '../store-fixture';

/** A pool over a disk that counts open files. */
function countedPool(openCountMax: number | DescriptorShare) {
  const { disk, queue } = memoryDisk();
  const open = disk.open.bind(disk);
  const counts = { now: 0, most: 0, opened: 0 };
  disk.open = (path, options, done) => {
    open(path, options, (error, file) => {
      if (error === null) {
        counts.now++;
        counts.opened++;
        counts.most = Math.max(counts.most, counts.now);
        const close = file.close.bind(file);
        file.close = (closed) => {
          counts.now--;
          close(closed);
        };
      }
      done(error, file);
    });
  };
  return { pool: new FilePool(disk, openCountMax), queue, counts };
}

test('an open file is used at once, and several uses open it only once', () => {
  const { pool, queue, counts } = countedPool(4);
  const files: DiskFile[] = [];
  for (let number = 0; number < 3; number++) pool.use('a', true, (_error, file) => files.push(file));
  queue.settle();
  pool.use('a', false, (_error, file) => files.push(file));
  expect([files.length, new Set(files).size, counts.opened]).toEqual([4, 1, 1]);
});

test('hundreds of files need only a few descriptors', () => {
  const { pool, queue, counts } = countedPool(4);
  for (let number = 0; number < 300; number++) {
    pool.use(`f${number}`, true, () => pool.done(`f${number}`));
    queue.settle();
  }
  expect(counts.most).toBeLessThanOrEqual(4);
});

test.each([
  ['buffered', 8],
  ['direct', 4],
])('%s files that are needed all at once wait for descriptors, also behind missing ones', (kind, most) => {
  const { pool, queue, counts } = countedPool(8);
  const paths = Array.from({ length: 60 }, (_, at) => `f${at}`);
  const existing = paths.slice(20);
  for (const path of existing) pool.use(path, true, () => pool.done(path));
  queue.settle();
  expect(counts.now).toBe(7);
  pool.closeIdle();
  queue.settle();
  expect(counts.now).toBe(0);
  counts.most = 0;
  const used: string[] = [];
  for (const path of paths) {
    const use: Use = (error) => void (error === null && used.push(path));
    if (kind === 'direct') pool.useDirect(path, use);
    else pool.use(path, false, use);
  }
  for (const path of existing) {
    queue.settle();
    if (kind === 'direct') pool.doneDirect(path);
    else pool.done(path);
  }
  expect([used, counts.most]).toEqual([existing, most]);
});

test('a file in use stays open until its last user is done', () => {
  const { pool, queue, counts } = countedPool(1);
  pool.use('a', true, () => {});
  queue.settle();
  pool.forget('a');
  expect(counts.now).toBe(1);
  pool.done('a');
  expect(counts.now).toBe(0);
});

test('direct writes have a handle of their own, which is closed with the file', () => {
  const { pool, queue, counts } = countedPool(4);
  const files = new Set<DiskFile>();
  pool.use('a', true, (_error, file) => files.add(file));
  queue.settle();
  pool.useDirect('a', (_error, file) => files.add(file));
  queue.settle();
  expect([files.size, counts.now]).toEqual([2, 2]);
  pool.forget('a');
  pool.doneDirect('a');
  expect(counts.now).toBe(1);
  pool.done('a');
  expect(counts.now).toBe(0);
});

test('a missing file is an error for each waiting use, and the next use opens it again', () => {
  const { pool, queue } = countedPool(4);
  const codes: (string | undefined)[] = [];
  pool.use('a', false, (error) => codes.push(error?.code));
  pool.use('a', false, (error) => codes.push(error?.code));
  queue.settle();
  pool.use('a', true, (error) => codes.push(error?.code));
  queue.settle();
  expect(codes).toEqual(['ENOENT', 'ENOENT', undefined]);
});

test('closing waits until all files are unused', () => {
  const { pool, queue, counts } = countedPool(4);
  pool.use('a', true, () => {});
  pool.use('b', true, () => pool.done('b'));
  queue.settle();
  let isClosed = false;
  pool.closeAll(() => {
    isClosed = true;
  });
  queue.settle();
  expect(isClosed).toBe(false);
  pool.done('a');
  queue.settle();
  expect([isClosed, counts.now]).toEqual([true, 0]);
});

// On a slow disk, a write to a deleted log can come this late.
test('a closed pool opens no files', () => {
  const { pool, queue, counts } = countedPool(4);
  pool.use('a', true, () => pool.done('a'));
  queue.settle();
  let isClosed = false;
  pool.closeAll(() => {
    isClosed = true;
  });
  queue.settle();
  const errors: unknown[] = [];
  pool.use('a', false, (error) => errors.push(error?.message));
  queue.settle();
  expect([isClosed, counts.now, counts.opened, errors]).toEqual([
    true,
    0,
    1,
    ['open a: EOTHER (the store is closed)'],
  ]);
});

test('an idle file that is used again is not closed with the idle ones', () => {
  const { pool, queue, counts } = countedPool(8);
  for (const path of ['a', 'b']) pool.use(path, true, () => pool.done(path));
  queue.settle();
  pool.use('a', false, () => {});
  pool.closeIdle();
  expect(counts.now).toBe(1);
});

test('an idle file makes room as soon as another one is requested', () => {
  const { pool, queue, counts } = countedPool(8);
  for (const path of 'abcdefg') pool.use(path, true, () => pool.done(path));
  queue.settle();
  pool.use('h', true, () => {});
  expect(counts.now).toBe(6);
});

test('a file that waits is opened although the limit falls meanwhile', () => {
  let limit = 16;
  let usedCount = (): number => 0;
  const { pool, queue } = countedPool({
    limit: () => limit,
    track: (count) => {
      usedCount = count;
    },
  });
  for (let number = 0; number < 8; number++) pool.use(`f${number}`, true, () => pool.done(`f${number}`));
  queue.settle();
  expect(usedCount()).toBe(8);
  limit = 8;
  const errors: unknown[] = [];
  pool.use('late', true, (error) => errors.push(error));
  limit = 4;
  queue.settle();
  expect([errors, usedCount()]).toEqual([[null], 3]);
});
