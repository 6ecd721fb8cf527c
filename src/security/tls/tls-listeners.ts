/**
 * TLS of the listeners of a broker, and of its links. New certificates count for new connections; the others stay.
 */
import assert from 'node:assert/strict';
import type { BrokerConfig } from '../../config/broker-config';
import type { ListenerConfig } from '../../config/listeners';
import type { Host, Listener, TlsSettings } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { readTlsSettings, tlsFiles } from './settings';

type Named = Pick<ListenerConfig, 'name' | 'securityProtocol'>;

export const hasTls = ({ securityProtocol }: Named): boolean => securityProtocol.endsWith('SSL');

export interface TlsListenersOptions {
  readonly config: BrokerConfig;
  readonly files: Host['files'];
  readonly logger: Logger;
}

export class TlsListeners {
  /** By `keyOf`: the configuration is made anew when settings change. */
  readonly #listeners: ReadonlyMap<string, WatchedTls>;
  /** By `keyOf`: those that take connections with TLS and without. */
  readonly #optional: ReadonlySet<string>;
  /** null: this broker dials the others without TLS, or there are none. */
  readonly #links: WatchedTls | null;

  /** @throws RefusedSettingError  A listener with TLS has no certificate, or one that cannot be read. */
  constructor(options: TlsListenersOptions) {
    const { cluster, listeners } = options.config;
    const all = [...listeners, ...(cluster?.peerListener ? [cluster.peerListener] : [])];
    const isOptional = cluster !== null && options.config.bool('cluster.tls.optional');
    // Where the brokers meet at a port of their own, clients elsewhere are not concerned.
    const mixed = !isOptional ? [] : cluster.peerListener ? [cluster.peerListener] : listeners;
    this.#optional = new Set(mixed.map(keyOf));
    const withTls = all.filter((listener) => hasTls(listener) || this.isOptional(listener));
    this.#listeners = new Map(
      withTls.map((listener) => [keyOf(listener), new WatchedTls(listener, options)]),
    );
    this.#links = cluster !== null && hasTls(cluster.links) ? new WatchedTls(cluster.links, options) : null;
  }

  isOptional(listener: ListenerConfig): boolean {
    return this.#optional.has(keyOf(listener));
  }

  /** null for a listener without TLS. */
  settingsOf(listener: ListenerConfig): TlsSettings | null {
    return hasTls(listener) || this.isOptional(listener) ? this.#find(listener).settings : null;
  }

  /** With which this broker dials the others. */
  linkSettings(): TlsSettings | null {
    this.#links?.watch(() => {});
    return this.#links?.settings ?? null;
  }

  /** From now on the listener gets new certificates when their files or settings change. */
  onBound(listener: ListenerConfig, bound: Listener): void {
    if (this.settingsOf(listener) !== null)
      this.#find(listener).watch((settings) => bound.replaceTls(settings));
  }

  #find(listener: ListenerConfig): WatchedTls {
    const found = this.#listeners.get(keyOf(listener));
    assert(found !== undefined, `listener ${listener.name} without its TLS`);
    return found;
  }

  /** Reads all settings and files again. What cannot be read leaves the listener as it is. */
  reload(): void {
    for (const tls of this.#listeners.values()) tls.reload();
    this.#links?.reload();
  }

  close(): void {
    for (const tls of this.#listeners.values()) tls.close();
    this.#links?.close();
  }
}

const keyOf = ({ name, port }: ListenerConfig): string => `${name}:${port}`;

class WatchedTls {
  settings: TlsSettings;
  readonly #listener: Named;
  readonly #options: TlsListenersOptions;
  /** Ends of watching, by file. */
  readonly #watched = new Map<string, () => void>();
  /** null until `watch`. */
  #replace: ((settings: TlsSettings) => void) | null = null;

  constructor(listener: Named, options: TlsListenersOptions) {
    this.#listener = listener;
    this.#options = options;
    this.settings = readTlsSettings(options.config, listener, options.files);
  }

  /** @param replace  Throws if the new settings do not fit together. */
  watch(replace: (settings: TlsSettings) => void): void {
    if (this.#replace !== null) return;
    this.#replace = replace;
    this.#watchFiles();
  }

  reload(): void {
    if (this.#replace === null) return;
    const { config, files, logger } = this.#options;
    const { name } = this.#listener;
    this.#watchFiles();
    try {
      const settings = readTlsSettings(config, this.#listener, files);
      if (JSON.stringify(settings) === JSON.stringify(this.settings)) return;
      this.#replace(settings);
      this.settings = settings;
      logger.info(`Listener ${name} has new certificates`);
    } catch (error) {
      logger.error(`Listener ${name} keeps its certificates: ${(error as Error).message}`);
    }
  }

  close(): void {
    for (const end of this.#watched.values()) end();
    this.#watched.clear();
  }

  #watchFiles(): void {
    const { config, files } = this.#options;
    const paths = tlsFiles(config, this.#listener);
    for (const [path, end] of this.#watched) {
      if (paths.includes(path)) continue;
      end();
      this.#watched.delete(path);
    }
    for (const path of paths) {
      if (!this.#watched.has(path))
        this.#watched.set(
          path,
          files.watch(path, () => this.reload()),
        );
    }
  }
}
