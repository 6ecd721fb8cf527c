/** A broker on a real directory, which is created if missing and locked until the broker stops. */

import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { nodeDisk } from '../../storage';
import { DIRECTORY_MODE } from '../base/file-modes';
import { type BrokerOptions, type RunningBroker, startBroker } from '../broker/broker';
import { listElements } from '../config/keys';
import { closeToOthers } from '../data-dir/file-access';
import { syncDirectory } from '../data-dir/files';
import { storeDirectory } from '../data-dir/location';
import { readIdFloors, readRewindMark, saveIdFloors } from '../data-dir/rewind';
import type { LoadEvents } from '../host/host';
import type { IdFloors } from '../host/id-floors';
import { lockDirectory } from '../host/node/directory-lock';
import { monotonicMs, nodeHost } from '../host/node/host';
import type { Logger } from '../telemetry/logger';
import { hasIdentity } from './directory-contents';

/** A problem with the data directory; the message begins with its path. */
export class DataDirectoryError extends Error {
  override readonly name = 'DataDirectoryError';
  readonly code = 'DATA_DIRECTORY';
}

export interface DirectoryBroker extends RunningBroker {
  /** Absolute. After an import it lies below the configured one. */
  readonly directory: string;
}

/**
 * Rejects with DataDirectoryError, DirectoryLockedError, or an error of `startBroker`. A stop that fails
 * keeps the lock: the disk may still be busy with writes of this broker.
 */
export async function startInDirectory(
  options: {
    readonly directory: string;
    /** They apply only if the directory is new. */
    readonly initialFloors?: IdFloors | undefined;
    readonly loadEvents?: LoadEvents | undefined;
  } & Omit<BrokerOptions, 'host'>,
): Promise<DirectoryBroker> {
  const { directory: _directory, initialFloors, loadEvents, ...rest } = options;
  const directory = storeDirectory(resolve(options.directory));
  await makeDirectory(directory);
  const lock = await lockDirectory(directory).catch((error: unknown) => {
    throw unlockable(directory, error);
  });
  let broker: RunningBroker;
  try {
    const open = closeToOthers(directory);
    if (open.length > 0)
      rest.logger.warn(
        `Other users of this machine can read ${open.join(', ')} in ${directory}, and the broker cannot change that. Have their owner run chmod o= on them`,
      );
    if (initialFloors !== undefined && !hasIdentity(directory) && readIdFloors(directory) === undefined)
      await saveIdFloors(directory, initialFloors);
    const idFloors = await idFloorsOf(directory, rest.logger);
    const disk = nodeDisk(directory, monotonicMs, rest.config.descriptors.segmentFiles);
    const host = { ...nodeHost(disk, rest.config.memory), idFloors, ...loadEvents };
    broker = await startBroker({ host, ...rest });
  } catch (error) {
    lock.release();
    throw namingDirectory(directory, error);
  }
  if (listElements(rest.config.value('process.roles') ?? '').length > 0) {
    try {
      describeToKafka(directory, broker);
    } catch (error) {
      rest.logger.warn(`kafka-metadata-quorum cannot add this node: ${(error as Error).message}`);
    }
  }
  const stop = async (): Promise<void> => {
    await broker.stop();
    lock.release();
  };
  return { ...broker, directory, stop };
}

/** They apply without test controls too: clients may outlive the process in which a test replaced the data. */
async function idFloorsOf(directory: string, logger: Logger): Promise<IdFloors | undefined> {
  const mark = readRewindMark(directory);
  if (mark === undefined) return readIdFloors(directory);
  const floors = await (await import('../data-dir/rewound-start')).skipIssuedIds(directory, mark);
  logger.info(
    `This is the first start after the ${mark.cause}. To skip what clients may still hold, producer ids continue from ${floors.producerId}, leader epochs above ${floors.leaderEpoch}, and schema ids above ${floors.schemaId}`,
  );
  return floors;
}

const META = 'meta.properties';

/**
 * `kafka-metadata-quorum add-controller` takes the id of the directory from this file. The id that
 * `kafka-storage format` wrote cannot be kept: a directory that has lost its data must get a new one. Start scripts
 * format or empty a directory that lacks this file.
 */
function describeToKafka(directory: string, { clusterId, directoryId, nodeId }: RunningBroker): void {
  if (hasPartitionsOfKafka(directory)) return;
  const text = `node.id=${nodeId}\ndirectory.id=${directoryId}\nversion=1\ncluster.id=${clusterId}\n`;
  const path = join(directory, META);
  if (!hasFile(directory, META) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}

/** The lock is the first file that a broker creates, so its error shows whether the directory is writable. */
function unlockable(directory: string, error: unknown): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'DIRECTORY_LOCKED') return error;
  const reasons: Readonly<Record<string, string>> = {
    EACCES: 'permission denied',
    EPERM: 'operation not permitted',
    EROFS: 'the file system is read-only',
  };
  const reason = reasons[code ?? ''];
  const text =
    reason === undefined
      ? `Cannot lock data directory ${directory}: ${message}`
      : `Cannot write to data directory ${directory}: ${reason} (${code})`;
  return new DataDirectoryError(text, { cause: error });
}

/** Storage errors name files relative to the directory; this adds the directory's path. */
function namingDirectory(directory: string, error: unknown): unknown {
  const isExplained = error instanceof Error && (error as { code?: unknown }).code !== undefined;
  if (!isExplained || ['ListenError', 'RefusedSettingError'].includes(error.name)) return error;
  return new DataDirectoryError(`Data directory ${directory}: ${error.message}`, { cause: error });
}

const hasFile = (directory: string, name: string): boolean =>
  statSync(join(directory, name), { throwIfNoEntry: false })?.isFile() === true;

/** A freshly formatted directory has only `meta.properties`, from which startup reads the cluster id. */
const hasPartitionsOfKafka = (directory: string): boolean =>
  hasFile(directory, META) &&
  readdirSync(directory, { withFileTypes: true }).some(
    (entry) => entry.isDirectory() && /-\d+$/.test(entry.name),
  );

async function makeDirectory(directory: string): Promise<void> {
  try {
    await makeWithParents(directory, DIRECTORY_MODE);
  } catch (error) {
    const reason = (error as Error).message;
    throw new DataDirectoryError(`Cannot create data directory ${directory}: ${reason}`, { cause: error });
  }
}

/** Node's `recursive` option never returns where the system rejects every new directory, as in `/proc`. */
async function makeWithParents(directory: string, mode?: number): Promise<void> {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true) return;
  const parent = dirname(directory);
  if (parent !== directory) await makeWithParents(parent);
  try {
    mkdirSync(directory, mode);
  } catch (error) {
    // Another broker may have created the same parent concurrently.
    const isThere = statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true;
    if (!isThere) throw error;
  }
  // Syncs inside a directory do not make its own name durable. A parent that cannot be read cannot be synced either.
  await syncDirectory(parent).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EACCES') throw error;
  });
}
