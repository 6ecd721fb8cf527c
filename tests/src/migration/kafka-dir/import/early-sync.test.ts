import { EarlySync } from '../../../../../src/migration/kafka-dir/import/early-sync';
import { type Disk, DiskError, type DiskFile, type Done } from '../../../../../storage';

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
