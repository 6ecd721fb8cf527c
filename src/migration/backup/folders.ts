/** Lists, verifies and restores a backup in a local folder, whether it is of a cluster or of one data directory. */
import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { partitionName } from '../../client/admin/offsets';
import { type BackupContents, backUp, contentsOfReport } from '../../data-dir/backup';
import { withDirectory } from '../../data-dir/directory';
import { RescueError } from '../../data-dir/errors';
import { CLUSTER_BACKUP_FILE } from '../../data-dir/location';
import { buildDirectory } from '../../data-dir/staging';
import { verifyReport } from '../../data-dir/verify';
import { concerning, KafkaDirectoryError } from '../kafka-dir/errors';
import type { Layout, LayoutOptions } from './layout';
import { readBackupManifest, savedBatches } from './manifest';
import { restoreCluster } from './restore';

export interface Restored extends BackupContents {
  /** Absent for the backup of one data directory. */
  readonly layout?: Layout;
}

const FILE_OF_KIND = { cluster: CLUSTER_BACKUP_FILE, node: 'identity' } as const;

const kindOf = (folder: string) =>
  (['cluster', 'node'] as const).find((kind) => existsSync(join(folder, FILE_OF_KIND[kind])));

function isOfCluster(folder: string): boolean {
  if (kindOf(folder) === undefined) throw new RescueError(`${folder} is not a finished backup`);
  return kindOf(folder) === 'cluster';
}

/** The folder itself if it is a backup, or else the backups directly inside it, oldest first. */
export async function listFolders(folder: string) {
  const paths = kindOf(folder) ? [folder] : (await readdir(folder)).map((name) => join(folder, name));
  const backups = [];
  for (const id of paths) {
    const kind = kindOf(id);
    if (kind === undefined || id.endsWith('.unfinished')) continue;
    let [sizeBytes, createdMs] = [0, 0];
    for (const name of await readdir(id, { recursive: true })) {
      const found = await stat(join(id, name));
      if (!found.isFile() || found.size === 0) continue;
      sizeBytes += found.size;
      createdMs = Math.max(createdMs, Math.floor(found.mtimeMs));
    }
    backups.push({ id, kind, createdMs, sizeBytes });
  }
  return backups.sort((left, right) => left.createdMs - right.createdMs);
}

/** Reads all of it, and returns what is damaged or was missing from the beginning. @throws RescueError */
export async function verifyFolder(folder: string): Promise<readonly string[]> {
  if (!isOfCluster(folder)) return contentsOfReport(await withDirectory(folder, verifyReport)).problems;
  const manifest = await readBackupManifest(folder);
  const problems = [...manifest.problems];
  for (const saved of manifest.partitions) {
    await concerning(partitionName(saved), async () => {
      for await (const _chunk of savedBatches(folder, saved));
    }).catch((error: unknown) => {
      if (!(error instanceof KafkaDirectoryError)) throw error;
      problems.push(error.message);
    });
  }
  return problems;
}

/** @throws RescueError */
export function checkNoLayout(options: LayoutOptions): void {
  if (Object.values(options).some((value) => value !== undefined))
    throw new RescueError(
      'This is the backup of one data directory, so its nodes and replicas cannot be chosen',
    );
}

/** `to` appears once it is verified and synced. @throws RescueError, KafkaDirectoryError, and errors of the file system */
export async function restoreFolder(
  folder: string,
  to: string,
  options: LayoutOptions,
  warn: (message: string) => void,
): Promise<Restored> {
  if (!isOfCluster(folder)) {
    checkNoLayout(options);
    return contentsOfReport(await backUp(folder, to));
  }
  const { layout, manifest } = await buildDirectory(to, { command: 'restore', mode: 0o700 }, (staged) =>
    restoreCluster(folder, staged, options, warn),
  );
  return { layout, logs: manifest.partitions, problems: manifest.problems };
}
