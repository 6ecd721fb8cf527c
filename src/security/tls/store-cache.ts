/** Decrypts each key store and trust store once, and on another thread if the caller can wait. */
import { createHash } from 'node:crypto';
import type { OwnersFiles } from '../../host/host';
import { type DecodedStore, decodeStore, type EncodedStore, mayBeEncrypted, unreadableStore } from './stores';

/** Far more than the listeners of a broker use at a time. */
const STORES_MAX = 32;

type Decode = typeof decodeStore;
type Take = (decoded: DecodedStore) => void;

const keyOf = ({ passwords, store, withKeys }: EncodedStore): string =>
  createHash('sha256')
    .update(JSON.stringify([passwords.store, passwords.key, withKeys]))
    .update(store)
    .digest('hex');

export class StoreCache {
  static readonly #byFiles = new WeakMap<OwnersFiles, StoreCache>();
  readonly #files: OwnersFiles;
  /** By `keyOf`, with the least recently used first. */
  readonly #decoded = new Map<string, DecodedStore>();
  /** By `keyOf`. Only the first is in progress, so that there is one thread at most. */
  readonly #queue = new Map<string, { readonly encoded: EncodedStore; readonly waiting: Take[] }>();

  /** All who read the same files share a cache, because the admin port opens before its broker exists. */
  static of(files: OwnersFiles): StoreCache {
    const cache = StoreCache.#byFiles.get(files) ?? new StoreCache(files);
    StoreCache.#byFiles.set(files, cache);
    return cache;
  }

  private constructor(files: OwnersFiles) {
    this.#files = files;
  }

  /** Blocks if the store is new, so it is only for the start. */
  readonly decodeNow: Decode = (encoded) => {
    if (!mayBeEncrypted(encoded.store)) return decodeStore(encoded);
    const key = keyOf(encoded);
    return this.#keep(key, this.#decoded.get(key) ?? decodeStore(encoded));
  };

  /**
   * Decrypts the stores that `visit` passes to its argument. `done` gets a function that decodes them without
   * blocking, and is called at once if none of them is new.
   */
  prepare(visit: (note: Decode) => void, done: (decode: Decode) => void): void {
    const wanted = new Map<string, EncodedStore>();
    visit((encoded) => {
      if (mayBeEncrypted(encoded.store)) wanted.set(keyOf(encoded), encoded);
      return unreadableStore('it is not decrypted yet');
    });
    const found = new Map<string, DecodedStore>();
    const decode: Decode = (encoded) => found.get(keyOf(encoded)) ?? decodeStore(encoded);
    if (wanted.size === 0) done(decode);
    for (const [key, encoded] of wanted) {
      this.#request(key, encoded, (decoded) => {
        if (found.set(key, decoded).size === wanted.size) done(decode);
      });
    }
  }

  #request(key: string, encoded: EncodedStore, take: Take): void {
    if (this.#decoded.has(key) || this.#files.decodeOnThread === undefined)
      return take(this.decodeNow(encoded));
    const queued = this.#queue.get(key);
    if (queued !== undefined) queued.waiting.push(take);
    else if (this.#queue.set(key, { encoded, waiting: [take] }).size === 1) this.#decodeNext();
  }

  #decodeNext(): void {
    const [first] = this.#queue;
    if (first === undefined) return;
    const [key, { encoded, waiting }] = first;
    this.#files.decodeOnThread!(encoded, (error, result) => {
      const decoded =
        error === null
          ? this.#keep(key, (result as DecodedStore | null) ?? decodeStore(encoded))
          : unreadableStore(`the thread that decrypts it has failed: ${error.message}`);
      this.#queue.delete(key);
      this.#decodeNext();
      for (const take of waiting) take(decoded);
    });
  }

  #keep(key: string, decoded: DecodedStore): DecodedStore {
    this.#decoded.delete(key);
    this.#decoded.set(key, decoded);
    if (this.#decoded.size > STORES_MAX) this.#decoded.delete(this.#decoded.keys().next().value!);
    return decoded;
  }
}
