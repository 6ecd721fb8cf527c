import { EarlySync } from '../../../../src/migration/kafka-dir/early-sync';
import { type Disk, DiskError, type DiskFile, type Done } from '../../../../storage';

test('a large file is synced while it is written, and the last sync reports a failure of that one', () => {
  const syncs: Done[] = [];
  const device = { write: () => {}, sync: (done: Done) => void syncs.push(done) };
  const disk = { open: (_path: string, _options: unknown, done: Done<unknown>) => done(null, device) };
  let file!: DiskFile;
  new EarlySync().wrap(disk as Disk).open('data', { create: 'never' }, (_error, opened) => {
    file = opened;
  });
  const buffers = Array(16).fill(Buffer.allocUnsafe(1 << 20));
  for (let count = 0; count < 4; count++) file.write(0, buffers, () => {});
  const results: unknown[] = [];
  file.sync((error) => results.push(error?.code));
  expect(syncs).toHaveLength(1);

  syncs[0]!(new DiskError('EIO', 'sync', 'data'));
  syncs[1]!(null);
  expect(results).toEqual(['EIO']);
});

// Of the files a and b, `a16` writes 16 MiB to the first. `done` completes the oldest sync.
test.each([
  ['a15 a1', ''],
  ['a15 a1 a1', 'a.sync'],
  ['a16 a1 done a14 a1', 'a.sync'],
  ['a16 a1 done a15 a1', 'a.sync a.sync'],
  ['a16 b16 a1 b1', 'a.sync'],
  ['a16 b16 a1 b1 done b1', 'a.sync b.sync'],
  ['a16 a1 a.close b.close', 'a.sync b.close'],
  ['a16 a1 a.close done', 'a.sync a.close'],
  ['a16 a1 done a.close', 'a.sync a.close'],
])('after "%s" the disk has seen "%s"', (steps, expected) => {
  const calls: string[] = [];
  const syncs: Done[] = [];
  const open = (path: string, _options: unknown, done: Done<unknown>) =>
    done(null, {
      write() {},
      close: () => calls.push(`${path}.close`),
      sync(synced: Done) {
        calls.push(`${path}.sync`);
        syncs.push(synced);
      },
    });
  const disk = new EarlySync().wrap({ open } as Disk);
  const files = new Map<string, DiskFile>();
  for (const path of 'ab') disk.open(path, { create: 'never' }, (_error, file) => files.set(path, file));
  const mebibyte = Buffer.allocUnsafe(1 << 20);
  for (const step of steps.split(' ')) {
    if (step === 'done') syncs.shift()!(null);
    else if (step.endsWith('close')) files.get(step[0]!)!.close(() => {});
    else files.get(step[0]!)!.write(0, Array(Number(step.slice(1))).fill(mebibyte), () => {});
  }
  expect(calls.join(' ')).toBe(expected);
});

test('a failure to open a file is passed on', () => {
  const error = new DiskError('EIO', 'open', 'data');
  const open = (_path: string, _options: unknown, done: Done<unknown>) => done(error, undefined);
  const done = jest.fn();
  new EarlySync().wrap({ open } as Disk).open('data', { create: 'never' }, done);
  expect(done.mock.calls).toEqual([[error, undefined]]);
});
