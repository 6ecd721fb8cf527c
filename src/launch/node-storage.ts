/** Starts a broker in memory or on a directory, for `pyralog start` and `Broker.start` alike. */
import { MemoryDisk } from '../../storage';
import { type BrokerOptions, type RunningBroker, startBroker } from '../broker/broker';
import type { LoadEvents } from '../host/host';
import type { IdFloors } from '../host/id-floors';
import { type MemoryPlan, storageGrowthBytes } from '../host/memory-plan';
import { nodeHost } from '../host/node/host';
import { MemoryStorage } from '../test-controls/storage';
import { startInDirectory } from './directory-broker';

/** Settings for a broker in memory, unless the user has chosen others. */
export const IN_MEMORY_DEFAULTS = {
  // A journal in memory protects nothing, and its files are written in full when they are created: small ones
  // start faster and use less memory.
  'journal.file.bytes': String(2 * 1024 * 1024),
  // Spare files and a cache of recent batches save work on a disk. Here they would only hold memory.
  'journal.spare.bytes': '0',
  'journal.recent.bytes': String(4 * 1024 * 1024),
};

/**
 * @param brokers  The number of brokers in the process.
 * @param mayGrow  False if the user has chosen the size.
 */
export function newMemoryStorage(plan: MemoryPlan, brokers: number, mayGrow = true): MemoryStorage {
  const residentBytes = (): number => process.memoryUsage.rss() / brokers;
  return new MemoryStorage(
    () =>
      new MemoryDisk(
        (run) => void setImmediate(run),
        plan.storageBytes,
        (space) => (mayGrow ? storageGrowthBytes(plan, space, residentBytes) : 0),
      ),
  );
}

export interface StoredBroker extends RunningBroker {
  /** Absent in memory. See `DirectoryBroker`. */
  readonly directory?: string;
}

type StartOptions = Omit<BrokerOptions, 'host'> & {
  readonly initialFloors?: IdFloors | undefined;
  readonly loadEvents?: LoadEvents | undefined;
};

export function startOn(
  storage: MemoryStorage | { readonly directory: string },
  options: StartOptions,
): Promise<StoredBroker> {
  if (storage instanceof MemoryStorage) return startInMemory(storage.disk, options);
  return startInDirectory({ directory: storage.directory, ...options });
}

async function startInMemory(
  disk: MemoryDisk,
  { initialFloors, loadEvents, ...options }: StartOptions,
): Promise<RunningBroker> {
  const running = await startBroker({
    host: { ...nodeHost(disk, options.config.memory), idFloors: initialFloors, ...loadEvents },
    ...options,
  });
  const stop = async (): Promise<void> => {
    // The data is discarded with the broker, so writes blocked by a full disk need not wait.
    disk.liftLimit();
    await running.stop().catch((error: { readonly code?: unknown }) => {
      if (error.code !== 'ENOSPC') throw error;
    });
  };
  return { ...running, stop };
}
