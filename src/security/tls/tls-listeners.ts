/** TLS for a broker's listeners and links. New certificates apply to new connections; existing ones stay open. */
import assert from 'node:assert/strict';
import type { BrokerConfig } from '../../config/broker-config';
import {
  listenerProtocols,
  namesUnknownListener,
  overrideOf,
  unknownListenerReason,
} from '../../config/listener-overrides';
import type { ListenerConfig } from '../../config/listeners';
import { unsupportedSecuritySettings } from '../../config/security-settings';
import type { Host, Listener, Network, Timer, TlsSettings } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { alteredFingerprint, filesFor, loggedMessage, mayQuoteVariable } from './altered-values';
import { type CertificateExpiry, expiriesOf, validityOf } from './expiry';
import type { PrincipalRules } from './principal-rules';
import {
  checkAlteredKey,
  readPrincipalRules,
  readTlsSettings,
  readUsableTlsSettings,
  tlsFiles,
} from './settings';

/** A certificate that is not valid yet is tried again after this time at the latest. */
const RETRY_MS_MAX = 3_600_000;

type Named = Pick<ListenerConfig, 'name' | 'securityProtocol'>;

export const hasTls = ({ securityProtocol }: Named): boolean => securityProtocol.endsWith('SSL');

export interface TlsListenersOptions {
  readonly config: BrokerConfig;
  readonly files: Host['files'];
  readonly checkTls?: Network['checkTls'];
  /** If omitted, a new certificate is used whatever its dates. */
  readonly clocks?: Pick<Host, 'brokerTime' | 'monotonic'>;
  readonly logger: Logger;
}

/** Its fields always have the current values. */
export interface CurrentTls {
  readonly settings: TlsSettings;
  readonly rules: PrincipalRules;
}

export class TlsListeners {
  /** By `keyOf`: the configuration is rebuilt when settings change. */
  readonly #listeners: ReadonlyMap<string, WatchedTls>;
  /** By `keyOf`: the listeners that accept connections with and without TLS. */
  readonly #optional: ReadonlySet<string>;
  /** null: this broker connects to the others without TLS, or there are none. */
  readonly #links: WatchedTls | null;
  /** For HTTP ports that use a listener's settings with another protocol. */
  readonly #derived: WatchedTls[] = [];
  readonly #options: TlsListenersOptions;
  readonly #config: BrokerConfig;

  /** @throws RefusedSettingError  A listener with TLS has no certificate, or one that cannot be read. */
  constructor(options: TlsListenersOptions) {
    this.#options = options;
    this.#config = options.config;
    const { cluster, listeners } = options.config;
    const all = [...listeners, ...(cluster?.peerListener ? [cluster.peerListener] : [])];
    const isOptional = cluster !== null && options.config.bool('cluster.tls.optional');
    // If brokers have a dedicated listener, the client listeners are unaffected.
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

  principalRulesOf(listener: ListenerConfig): PrincipalRules {
    return this.#find(listener).rules;
  }

  /** The TLS that `listener` has, or would have with `securityProtocol`. @throws RefusedSettingError */
  sharedWith(listener: ListenerConfig, securityProtocol: Named['securityProtocol']): CurrentTls {
    if (securityProtocol === listener.securityProtocol) return this.#find(listener);
    const tls = new WatchedTls({ name: listener.name, securityProtocol }, this.#options);
    tls.watch(() => {});
    this.#derived.push(tls);
    return tls;
  }

  /** The settings with which this broker connects to the others. */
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

  /** By listener name. */
  get expiries(): ReadonlyMap<string, readonly CertificateExpiry[]> {
    // Later entries win, and those of the listeners themselves are always up to date.
    return new Map([...this.#all()].reverse().map((tls) => [tls.listenerName, tls.expiries]));
  }

  get isUsed(): boolean {
    return this.#all().length > 0;
  }

  /**
   * Reloads all settings and files. If a file that used to work cannot be read, the listener is left
   * unchanged.
   *
   * @param config  Replaces the broker's own configuration until the next call.
   */
  reload(config?: BrokerConfig): void {
    for (const tls of this.#all()) tls.reconfigure(config);
  }

  /** Changes when the altered settings of a listener do. */
  get alteredFingerprint(): string {
    return this.#all()
      .map((tls) => tls.alteredFingerprint)
      .join();
  }

  /** Tries the TLS settings of `config` without using them. Returns null, or a message that a client may see. */
  check(config: BrokerConfig): string | null {
    const altered = [...config.dynamic.broker].filter(([name]) => name.includes('.ssl.'));
    const [unsupported] = unsupportedSecuritySettings(new Map(altered), config.defaultValue);
    if (unsupported !== undefined) return unsupported;
    const names = [...listenerProtocols(config.value).keys()];
    for (const [name] of altered) {
      const { effectiveName = name } = overrideOf(name, names) ?? {};
      // A value that an earlier release stored must not block other changes.
      if (this.#config.dynamic.broker.has(name)) continue;
      if (effectiveName !== name) return `${name} would have no effect: write it as ${effectiveName}.`;
      if (namesUnknownListener(name, config.value))
        return `${name} would have no effect: ${unknownListenerReason(config.value)}`;
    }
    for (const tls of this.#all()) {
      const problem = tls.check(config);
      if (problem !== null) return problem;
    }
    return null;
  }

  #all(): readonly WatchedTls[] {
    return [...this.#listeners.values(), ...this.#derived, ...(this.#links === null ? [] : [this.#links])];
  }

  close(): void {
    for (const tls of this.#all()) tls.close();
  }
}

const keyOf = ({ name, port }: ListenerConfig): string => `${name}:${port}`;

export class WatchedTls {
  settings: TlsSettings;
  rules: PrincipalRules;
  /** Of the last `reconfigure`, whether its settings worked or not. */
  alteredFingerprint: string;
  readonly #listener: Named;
  readonly #options: TlsListenersOptions;
  #config: BrokerConfig;
  /** The fingerprint of the altered settings that are in effect; null while they apply only in part. */
  #applied: string | null;
  /** By path: the function that stops watching it. */
  readonly #watched = new Map<string, () => void>();
  #expiries: readonly CertificateExpiry[] | null = null;
  #retry: Timer | null = null;
  /** null until `watch`. */
  #replace: ((settings: TlsSettings) => void) | null = null;

  constructor(listener: Named, options: TlsListenersOptions) {
    this.#listener = listener;
    this.#options = options;
    this.#config = options.config;
    [this.settings, this.rules] = this.#read(options.config);
    this.alteredFingerprint = alteredFingerprint(options.config, listener.name);
    this.#applied = this.alteredFingerprint;
  }

  get listenerName(): string {
    return this.#listener.name;
  }

  get expiries(): readonly CertificateExpiry[] {
    this.#expiries ??= expiriesOf(this.settings);
    return this.#expiries;
  }

  /** @param replace  Throws if the new settings do not fit together. */
  watch(replace: (settings: TlsSettings) => void): void {
    if (this.#replace !== null) return;
    this.#replace = replace;
    this.#watchFiles();
  }

  reconfigure(config = this.#options.config): void {
    this.#config = config;
    this.alteredFingerprint = alteredFingerprint(config, this.#listener.name);
    this.#reload();
  }

  check(config: BrokerConfig): string | null {
    const { name } = this.#listener;
    try {
      checkAlteredKey(config, this.#config, name, filesFor(config, this.#options.files));
      this.#read(config);
      return null;
    } catch (error) {
      const message = loggedMessage(error, config, name);
      const rejected = `Invalid TLS settings for listener ${name}`;
      if (!mayQuoteVariable(config, name)) return `${rejected}: ${message}`;
      this.#options.logger.warn(`${rejected}: ${message}`);
      return `${rejected}. They contain variables, so the reason is only in the log of the broker.`;
    }
  }

  #read(config: BrokerConfig): readonly [TlsSettings, PrincipalRules] {
    const files = filesFor(config, this.#options.files);
    return [
      readTlsSettings(config, this.#listener, files, this.#options.checkTls),
      readPrincipalRules(config, this.#listener, files),
    ];
  }

  #reload(): void {
    const { logger } = this.#options;
    const { name } = this.#listener;
    if (this.#replace !== null) this.#watchFiles();
    this.#retry?.cancel();
    const fingerprint = alteredFingerprint(this.#config, name);
    try {
      const [settings, rules] = this.#read(this.#config);
      if (fingerprint === this.#applied) this.#checkDates(settings);
      if (this.#use(settings)) logger.info(`Listener ${name} has new certificates`);
      this.rules = rules;
      this.#applied = fingerprint;
    } catch (error) {
      const message = loggedMessage(error, this.#config, name);
      if (fingerprint === this.#applied) logger.error(`Listener ${name} keeps its certificates: ${message}`);
      else logger.error(`Listener ${name} ${this.#useWhatWorks()}: ${message}`);
    }
  }

  /** Throws if a valid certificate would be replaced with one that every client rejects. */
  #checkDates(settings: TlsSettings): void {
    const { clocks } = this.#options;
    const [present, next] = [validityOf(this.settings), validityOf(settings)];
    if (clocks === undefined || present === null || next === null) return;
    const nowMs = clocks.brokerTime.nowMs();
    if (nowMs < present.fromMs || nowMs > present.toMs) return;
    if (nowMs > next.toMs) throw new Error(`the new one expired at ${new Date(next.toMs).toISOString()}`);
    if (nowMs >= next.fromMs) return;
    this.#retry = clocks.monotonic.after(Math.min(next.fromMs - nowMs, RETRY_MS_MAX), () => this.#reload());
    throw new Error(
      `the new one will be used when it becomes valid, at ${new Date(next.fromMs).toISOString()}`,
    );
  }

  /** Returns whether anything has changed. */
  #use(settings: TlsSettings): boolean {
    if (JSON.stringify(settings) === JSON.stringify(this.settings)) return false;
    this.#replace?.(settings);
    this.settings = settings;
    this.#expiries = null;
    return true;
  }

  /** The previous settings may admit clients that the altered ones exclude. Returns the effect, for the log. */
  #useWhatWorks(): string {
    const [config, listener] = [this.#config, this.#listener];
    const files = filesFor(config, this.#options.files);
    this.#applied = null;
    this.#use(readUsableTlsSettings(config, listener, files, this.settings, this.#options.checkTls));
    try {
      this.rules = readPrincipalRules(config, listener, files);
    } catch {
      this.rules = () => null;
      return 'rejects all clients with certificates until its altered settings work';
    }
    return this.settings.trusted === ''
      ? 'trusts no certificate until its altered settings work'
      : 'applies only a part of its altered settings';
  }

  close(): void {
    this.#retry?.cancel();
    for (const end of this.#watched.values()) end();
    this.#watched.clear();
  }

  #watchFiles(): void {
    const { files } = this.#options;
    const paths = tlsFiles(this.#config, this.#listener, filesFor(this.#config, files));
    for (const [path, end] of this.#watched) {
      if (paths.includes(path)) continue;
      end();
      this.#watched.delete(path);
    }
    for (const path of paths) {
      if (!this.#watched.has(path))
        this.#watched.set(
          path,
          files.watch(path, () => this.#reload()),
        );
    }
  }
}
