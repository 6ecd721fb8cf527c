/** Reads the files from which a listener gets its TLS: its stores, and the files behind variables in its settings. */
import type { BrokerConfig } from '../../config/broker-config';
import { listenerKey } from '../../config/listener-keys';
import { fillVariables } from '../../config/variables';
import type { OwnersFiles } from '../../host/host';
import { decodeText } from '../../text/encoding';
import { FILE_SIZE_BYTES_MAX, isOfProviders, resolvedValue } from './altered-values';
import { readAuthorities, readKey, type StoreSource, setTo, type Value } from './client-settings';
import { StoreCache } from './store-cache';

/** Each file is read once, so what is adopted is what was decrypted and tried. */
export interface TlsSnapshot {
  /** Its settings of stores have the present values of their variables. */
  readonly config: BrokerConfig;
  readonly files: StoreSource;
  /** The files that were read so far, including those that could not be. */
  paths(): readonly string[];
}

const STORE_KEY = /^ssl\.(?:keystore|truststore|key)\./;

export class TlsInputs {
  readonly #listenerName: string;
  readonly #files: OwnersFiles;
  /** By setting. A value outlives its file, because some deployments remove their secrets after the start. */
  readonly #resolved = new Map<string, string>();

  constructor(listenerName: string, files: OwnersFiles) {
    this.#listenerName = listenerName;
    this.#files = files;
  }

  /** Its new stores are decrypted on the calling thread, unless it is passed through `decrypt`. */
  snapshot(config: BrokerConfig): TlsSnapshot {
    const contents = new Map<string, Buffer | { readonly error: unknown }>();
    // A client can name any path in altered settings, and reading a device or a pipe might never end.
    const limit = config.dynamic.broker.size === 0 ? undefined : FILE_SIZE_BYTES_MAX;
    const read: OwnersFiles['read'] = (path, sizeBytesMax = limit) => {
      try {
        if (!contents.has(path)) contents.set(path, this.#files.read(path, sizeBytesMax));
      } catch (error) {
        contents.set(path, { error });
      }
      const content = contents.get(path)!;
      if ('error' in content) throw content.error;
      return content;
    };
    return {
      config: this.#withPresentVariables(config, read),
      files: { read, decode: StoreCache.of(this.#files).decodeNow },
      paths: () => [...contents.keys()],
    };
  }

  /** Reads the stores at once, and calls `done` when they are decrypted. */
  decrypt(snapshot: TlsSnapshot, done: (decrypted: TlsSnapshot) => void): void {
    const { config, files } = snapshot;
    const value: Value = (key) => setTo(resolvedValue(config, this.#listenerName, key, files));
    StoreCache.of(this.#files).prepare(
      (decode) => {
        for (const readStore of [readKey, readAuthorities]) {
          try {
            readStore(value, { ...files, decode });
          } catch {
            // This pass only finds the stores. Errors are reported when the snapshot is used.
          }
        }
      },
      (decode) => done({ ...snapshot, files: { ...files, decode } }),
    );
  }

  #withPresentVariables(config: BrokerConfig, read: OwnersFiles['read']): BrokerConfig {
    const { dynamic, environmentVariable, unresolved, value } = config;
    const providers = [...config.settings].filter(isOfProviders);
    for (const [name, text] of unresolved) {
      if (!STORE_KEY.test(name.replace(listenerKey(this.#listenerName, ''), ''))) continue;
      const { problems, settings } = fillVariables(new Map([...providers, [name, text]]), {
        variable: environmentVariable,
        file: (path) => decodeText(read(path, FILE_SIZE_BYTES_MAX), 'replace'),
      });
      if (problems.length === 0) this.#resolved.set(name, settings.get(name)!);
    }
    const values = new Map([...this.#resolved, ...dynamic.cluster, ...dynamic.broker]);
    return { ...config, value: (key) => values.get(key) ?? value(key) };
  }
}
