/** TLS for a broker's listeners and links. New certificates apply to new connections; existing ones stay open. */
import assert from 'node:assert/strict';
import type { BrokerConfig } from '../../config/broker-config';
import { affectsTls, listenerKey } from '../../config/listener-keys';
import {
  listenerProtocols,
  namesUnknownListener,
  overrideOf,
  unknownListenerReason,
} from '../../config/listener-overrides';
import type { ListenerConfig } from '../../config/listeners';
import { requiredListenersOf } from '../../config/quorum';
import { unsupportedSecuritySettings } from '../../config/security-settings';
import type { Listener, TlsSettings } from '../../host/host';
import type { CertificateExpiry } from './expiry';
import type { PrincipalRules } from './principal-rules';
import { TlsInputs } from './tls-inputs';
import type { CurrentTls } from './trial';
import { WatchedTls, type WatchedTlsOptions } from './watched-tls';

type Named = Pick<ListenerConfig, 'name' | 'securityProtocol'>;

export const hasTls = ({ securityProtocol }: Named): boolean => securityProtocol.endsWith('SSL');

export class TlsListeners {
  /** By `keyOf`: the configuration is rebuilt when settings change. */
  readonly #listeners: Map<string, WatchedTls>;
  /** By `keyOf`: the listeners that accept connections with and without TLS. */
  readonly #optional: ReadonlySet<string>;
  /** null: this broker connects to the others without TLS, or there are none. */
  readonly #links: WatchedTls | null;
  /** For HTTP ports that use a listener's settings with another protocol. */
  readonly #derived: WatchedTls[] = [];
  readonly #options: WatchedTlsOptions;
  readonly #config: BrokerConfig;
  /** `alteredTlsOf` the last reload. */
  #altered: string;

  /** @throws RefusedSettingError  A listener with TLS has no certificate, or one that cannot be read. */
  constructor(options: WatchedTlsOptions) {
    this.#options = options;
    this.#config = options.config;
    this.#altered = alteredTlsOf(options.config);
    const { cluster, listeners } = options.config;
    const all = requiredListenersOf(options.config);
    const isOptional = cluster !== null && options.config.bool('cluster.tls.optional');
    // If brokers have a dedicated listener, the client listeners are unaffected.
    const mixed = !isOptional ? [] : cluster.peerListener === null ? listeners : [cluster.peerListener];
    this.#optional = new Set(mixed.map(keyOf));
    const withTls = all.filter((listener) => hasTls(listener) || this.isOptional(listener));
    this.#listeners = new Map(
      withTls.map((listener) => [keyOf(listener), new WatchedTls(listener, options)]),
    );
    const links = cluster !== null && hasTls(cluster.links) ? cluster.links : null;
    const own = withTls.find(({ name }) => name === links?.name);
    this.#links = links && (own ? this.#find(own) : new WatchedTls({ ...links, isRemote: true }, options));
  }

  /** For a listener that is not among `requiredListenersOf`. @throws RefusedSettingError */
  add(listener: ListenerConfig): void {
    if (!hasTls(listener) && !this.isOptional(listener)) return;
    const tls = new WatchedTls(listener, this.#options);
    this.#listeners.set(keyOf(listener), tls);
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

  /** Decrypts the stores of a listener, so that `sharedWith` does not block. */
  prepare({ name }: ListenerConfig, done: () => void): void {
    const inputs = new TlsInputs(name, this.#options.files);
    inputs.decrypt(inputs.snapshot(this.#config), () => done());
  }

  /** The TLS that `listener` has, or would have with `securityProtocol`. @throws RefusedSettingError */
  sharedWith(listener: ListenerConfig, securityProtocol: Named['securityProtocol']): CurrentTls {
    if (securityProtocol === listener.securityProtocol) return this.#find(listener);
    const tls = new WatchedTls({ name: listener.name, securityProtocol }, this.#options);
    tls.watch();
    this.#derived.push(tls);
    return tls;
  }

  /** Those whose certificates the other nodes must verify. */
  usedByLinks(): WatchedTls[] {
    return [...new Set([...this.#listeners.values(), this.#links])].filter(
      (tls): tls is WatchedTls => tls?.isUsedByLinks === true,
    );
  }

  /** The settings with which this broker connects to the others. */
  linkSettings(): TlsSettings | null {
    this.#links?.watch();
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
  reload(config = this.#config, done: () => void = () => {}): void {
    this.#altered = alteredTlsOf(config);
    const all = this.#all();
    let missing = all.length;
    if (missing === 0) done();
    for (const tls of all) {
      tls.reconfigure(config, () => {
        if (--missing === 0) done();
      });
    }
  }

  /** Reloads if a setting that affects TLS was altered since the last reload. */
  onSettingsChanged(): void {
    if (alteredTlsOf(this.#config) !== this.#altered) this.reload();
  }

  /** Changes when the altered settings of a listener do. */
  get alteredFingerprint(): string {
    return this.#all()
      .map((tls) => tls.alteredFingerprint)
      .join();
  }

  /**
   * Tries the TLS settings of `config` without using them. `done` gets null, or a message that a client may see.
   *
   * @param keys  The settings that are being altered. A listener that they do not affect is not tried, so that two with
   *   unusable files can be repaired one after the other.
   */
  check(config: BrokerConfig, keys: readonly string[], done: (problem: string | null) => void): void {
    const remaining = this.#all().filter(({ listenerName }) =>
      keys.some((key) => key.startsWith('config.providers') || key.startsWith(listenerKey(listenerName, ''))),
    );
    const checkNext = (problem: string | null): void => {
      if (problem !== null || remaining.length === 0) done(problem);
      else remaining.shift()!.check(config, checkNext);
    };
    checkNext(this.#checkNames(config));
  }

  #checkNames(config: BrokerConfig): string | null {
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
    return null;
  }

  #all(): readonly WatchedTls[] {
    const links = this.#links === null ? [] : [this.#links];
    return [...new Set([...this.#listeners.values(), ...this.#derived, ...links])];
  }

  close(): void {
    for (const tls of this.#all()) tls.close();
  }
}

const alteredTlsOf = ({ dynamic }: BrokerConfig): string =>
  JSON.stringify([...dynamic.cluster, ...dynamic.broker].filter(([name]) => affectsTls(name)));

const keyOf = ({ name, port }: ListenerConfig): string => `${name}:${port}`;
