import type { DescriptorShare } from '../../../src/base/descriptor-ledger';
import { DiskError, type DiskFile } from '../../../storage/disk/disk';
import { FilePool, type Use } from '../../../storage/disk/file-pool';
import { DiskGate } from '../../../storage/disk/gate';
import { memoryDisk } from '../store-fixture';

/** A pool over a disk that counts open files. */
function countedPool(openCountMax: number | DescriptorShare) {
  const { disk, queue } = memoryDisk();
  const open = disk.open.bind(disk);
  const counts = { now: 0, most: 0, opened: 0 };
  const events: string[] = [];
  const faults = { failsSync: false };
  disk.open = (path, options, done) => {
    open(path, options, (error, file) => {
      if (error === null) {
        counts.now++;
        counts.opened++;
        counts.most = Math.max(counts.most, counts.now);
        const close = file.close.bind(file);
        file.close = (closed) => {
          counts.now--;
          events.push(`close ${path}`);
          close(closed);
        };
        const sync = file.sync.bind(file);
        file.sync = (synced) => {
          events.push(`sync ${path}`);
          sync(() => synced(faults.failsSync ? new DiskError('ENOSPC', 'sync', path) : null));
        };
      }
      done(error, file);
    });
  };
  const gate = new DiskGate({ nowMs: () => queue.nowMs, after: queue.after }, () => false);
  const pool = new FilePool(disk, openCountMax, gate, () => events.push('failed'));
  return { pool, queue, counts, events, faults };
}

describe('a file with unsynced writes', () => {
  function written() {
    const counted = countedPool(2);
    const { events, pool, queue } = counted;
    pool.use('a', true, (_error, file) => file.write(0, [Buffer.from('x')], () => pool.done('a')));
    queue.settle();
    const use = (): void =>
      pool.use('a', false, (error) => {
        events.push(error?.message ?? 'used');
        if (error === null) pool.done('a');
      });
    return { ...counted, use };
  }

  test.each<[string, (pool: FilePool) => void]>([
    ['it is evicted', (pool) => pool.use('b', true, () => {})],
    ['descriptors are short', (pool) => pool.closeIdle()],
    ['it is to be opened again', (pool) => pool.close('a')],
  ])('is synced before it is closed because %s', (_reason, close) => {
    const { events, pool, queue } = written();
    close(pool);
    queue.settle();
    expect(events).toEqual(['sync a', 'close a']);
  });

  test('is not synced twice, nor before its deletion', () => {
    const [synced, deleted] = [written(), written()];
    synced.pool.use('a', false, (_error, file) => file.sync(() => synced.pool.done('a')));
    synced.pool.close('a');
    deleted.pool.forget('a');
    for (const { queue } of [synced, deleted]) queue.settle();
    expect([synced.events, deleted.events]).toEqual([['sync a', 'close a'], ['close a']]);
  });

  test('stays open for a user that arrives during that sync', () => {
    const { events, pool, queue, use } = written();
    pool.closeIdle();
    use();
    expect(events).toEqual(['sync a']);
    queue.settle();
    expect(events).toEqual(['sync a', 'used']);
  });

  test('fails every use after that sync has failed, until it is forgotten', () => {
    const { events, faults, pool, queue, use } = written();
    faults.failsSync = true;
    pool.closeIdle();
    use();
    queue.settle();
    use();
    pool.forget('a');
    use();
    queue.settle();
    const failure = 'sync a: EOTHER (ENOSPC before the file was closed)';
    expect(events).toEqual(['sync a', 'close a', failure, 'failed', failure, 'used']);
  });
});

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
