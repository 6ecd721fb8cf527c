/** Where the store of a data directory is: in the directory itself, or beside the Kafka data that it was imported from. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Kafka refuses to start on a log directory with a folder that is not a partition, and renames or deletes
 * partitions that it does not know. It skips only the folders of this topic, and uses partition 0 alone.
 */
export const IMPORT_FOLDER = '__cluster_metadata-1';

export const importedStore = (directory: string): string => join(directory, IMPORT_FOLDER, 'pyralog');

/** Where an import into a directory of its own writes until it is complete. */
export const IMPORT_STAGING = 'import.unfinished';

/** An empty file in a store that was imported without its ACLs, which were in ZooKeeper. The first start removes it. */
export const ZOOKEEPER_IMPORT = 'imported-from-zookeeper';

/** Inside a store: the snapshots of tests, and the files of `rewind.ts`. */
export const STATES_FOLDER = 'states';

/** Describes the backup of a whole cluster, which is not a data directory. */
export const CLUSTER_BACKUP_FILE = 'pyralog-backup.json';

export function storeDirectory(directory: string): string {
  const imported = importedStore(directory);
  return existsSync(imported) && !existsSync(join(directory, 'identity')) ? imported : directory;
}

/** The entries of a directory; none if it cannot be read. */
export function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).sort();
  } catch {
    return [];
  }
}
