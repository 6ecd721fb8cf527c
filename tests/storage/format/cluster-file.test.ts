import {
  type Disk,
  type JoinedCluster,
  MemoryDisk,
  readJoinedCluster,
  writeJoinedCluster,
} from '../../../storage';

const newDisk = (): Disk => new MemoryDisk((run) => void setImmediate(run), 1 << 20);

const read = (disk: Disk): Promise<JoinedCluster | null> =>
  new Promise((resolve, reject) => {
    readJoinedCluster(disk, (error, cluster) => (error === null ? resolve(cluster) : reject(error)));
  });

const write = (disk: Disk, cluster: JoinedCluster): Promise<void> =>
  new Promise((resolve, reject) => {
    writeJoinedCluster(disk, cluster, (error) => (error === null ? resolve() : reject(error)));
  });

const overwrite = (disk: Disk, position: number, byte: number): Promise<void> =>
  new Promise((resolve) => {
    disk.open('cluster', { create: 'never' }, (_error, file) => {
      file.write(position, [Buffer.from([byte])], () => file.close(() => resolve()));
    });
  });

test('a directory knows its cluster from the moment it is written, and none before', async () => {
  const disk = newDisk();
  expect(await read(disk)).toBeNull();
  await write(disk, { clusterId: 'first', note: 'a' });
  await write(disk, { clusterId: 'second', note: '' });
  expect(await read(disk)).toEqual({ clusterId: 'second', note: '' });
});

// If a damaged file were treated as missing, the broker would create a new cluster.
test('damage and a newer format are refused', async () => {
  const disk = newDisk();
  await write(disk, { clusterId: 'first', note: 'a' });
  await overwrite(disk, 12, 0xff);
  await expect(read(disk)).rejects.toThrow('checksum');
  await overwrite(disk, 4, 9);
  await expect(read(disk)).rejects.toMatchObject({ name: 'NewerFormatError' });
  await overwrite(disk, 0, 0);
  await expect(read(disk)).rejects.toThrow('does not have a cluster file header');
});
