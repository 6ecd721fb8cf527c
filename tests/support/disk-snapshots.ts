/** Snapshots of the simulated disks of a cluster, as a volume manager takes and restores them. */
import { dirname } from 'node:path/posix';
import { promised } from '../../src/data-dir/offline-store';
import type { DiskFile } from '../../storage';
import type { ClusterWorld } from './cluster-world';

export type DiskSnapshot = readonly (readonly [path: string, bytes: Buffer])[];

/** The node may be running. */
export function takeSnapshot(cluster: ClusterWorld, nodeId: number): DiskSnapshot {
  const { disk } = cluster.node(nodeId).machine;
  return disk.files().map(([path]) => [path, disk.contents(path)!]);
}

/** Ends the process of the node, if it has one, and replaces its disk. */
export async function restoreSnapshot(
  cluster: ClusterWorld,
  nodeId: number,
  snapshot: DiskSnapshot,
): Promise<void> {
  cluster.wipe(nodeId);
  const { disk } = cluster.node(nodeId).machine;
  const directories = new Set(['logs', ...snapshot.map(([path]) => dirname(path))]);
  directories.delete('.');
  const restore = async (): Promise<void> => {
    for (const path of directories) await promised((done) => disk.makeDirectory(path, done));
    for (const [path, bytes] of snapshot) {
      const file = await promised<DiskFile>((done) => disk.open(path, { create: 'if-missing' }, done));
      if (bytes.length > 0) await promised((done) => file.write(0, [bytes], done));
      await promised((done) => file.sync(done));
      await new Promise((resolve) => file.close(resolve));
    }
    for (const path of ['', ...directories]) await promised((done) => disk.syncDirectory(path, done));
  };
  await cluster.until(restore());
}
