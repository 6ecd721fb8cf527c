/** Opens the store of a stopped node for a command that changes it. Works on any `Disk`. */
import {
  type LogDone,
  type LogStore,
  type LogStoreOptions,
  openLogStore,
  type StoreIdentity,
} from '../../storage';
import { defaultBrokerConfig } from '../config/broker-config';
import type { Host } from '../host/host';

export type OfflineHost = Pick<Host, 'disk' | 'monotonic'>;

/** Commands write little to the journal, and the disk may be small. */
const JOURNAL_FILE_SIZE_BYTES = 1 << 20;
/** For a directory that is known to have an identity. */
export const NO_IDENTITY: StoreIdentity = { clusterId: '', nodeId: -1, incarnation: '' };

export const promised = <T = void>(run: (done: LogDone<T>) => void): Promise<T> =>
  new Promise((resolve, reject) => run((error, value) => (error === null ? resolve(value) : reject(error))));

/** The changes made by `work` are durable when this resolves. */
export function withStore(
  { disk, monotonic }: OfflineHost,
  identityIfNew: StoreIdentity,
  work: (store: LogStore) => Promise<unknown>,
): Promise<void> {
  const ignore = (): void => {};
  return new Promise((resolve, reject) => {
    const options: LogStoreOptions = {
      identityIfNew,
      timers: monotonic,
      journal: { ...defaultBrokerConfig().journal, fileSizeBytes: JOURNAL_FILE_SIZE_BYTES },
      onStored: ignore,
      onHardStateStored: ignore,
      onStorageHealed: ignore,
      onDamaged: ignore,
      onNotice: ignore,
      onStorageFailed: (_log, error) => reject(error),
      snapshotState: () => null,
    };
    openLogStore(disk, options, (error, store) => {
      if (error !== null) return reject(error);
      const close = (): Promise<void> => {
        store.flush();
        return promised((done) => store.close(done));
      };
      work(store)
        .finally(close)
        .then(() => resolve(), reject);
    });
  });
}
