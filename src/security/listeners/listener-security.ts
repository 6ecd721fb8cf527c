/** The security settings of a broker's listeners, built from the configuration before anything else starts. */
import { integerValue } from '../../config/keys';
import { listenerValue } from '../../config/listener-keys';
import type { ListenerConfig } from '../../config/listeners';
import { peerListenersOf, requiredListenersOf } from '../../config/quorum';
import type { Host, Stream } from '../../host/host';
import { RefusedSettingError } from '../refused-setting';
import {
  chooseLogin,
  type LinkLogins,
  type LoginAttempt,
  linkLogins,
  loginSources,
  withOwnUsers,
} from '../sasl/link-login';
import { type MechanismOptions, type Mechanisms, mechanismsOf } from '../sasl/mechanisms';
import type { ScramCredential } from '../sasl/scram';
import { ScramDecoys, type ScramUsers } from '../sasl/scram-decoys';
import { hasTls, TlsListeners } from '../tls/tls-listeners';
import type { WatchedTlsOptions } from '../tls/watched-tls';
import { CredentialWarnings } from './credential-warnings';
import { SaslSession, type SaslSessionOptions } from './sasl-session';
import { brokersOnly, CertificateSession, type ClientSession, openSession } from './session';

export type ListenerSecurityOptions = MechanismOptions &
  Pick<WatchedTlsOptions, 'linkRequirements'> & { readonly host: Partial<Pick<Host, 'network'>> };

/** Creates the session of a new connection. */
export type OpenSession = (stream: Stream) => ClientSession;

export class ListenerSecurity {
  readonly tls: TlsListeners;
  readonly logins: LinkLogins;
  readonly warnings: CredentialWarnings;
  readonly #decoys: ScramDecoys;
  readonly #options: ListenerSecurityOptions;
  /** By `keyOf`. */
  readonly #mechanisms = new Map<string, Mechanisms>();
  /** By listener name and port, because the configuration is rebuilt when settings change. */
  readonly #openers = new Map<string, OpenSession | RefusedSettingError>();
  /** See `StoredSettings.credentials`. Listeners for links accept these users until the metadata log is replayed. */
  startCredentials: ReadonlyMap<string, ScramCredential> | null = null;

  /** @throws RefusedSettingError */
  constructor(options: ListenerSecurityOptions) {
    const { config, host, logger } = options;
    this.#options = options;
    this.#decoys = new ScramDecoys(host.random, options.scramUsers);
    this.logins = linkLogins(options);
    this.tls = new TlsListeners({
      config,
      files: host.files,
      checkTls: host.network?.checkTls,
      tryHandshake: host.network?.tryHandshake,
      linkRequirements: options.linkRequirements,
      clocks: host,
      logger,
    });
    this.warnings = new CredentialWarnings(options, this.tls, this.logins);
    const required = requiredListenersOf(config);
    try {
      for (const listener of required) this.#openers.set(keyOf(listener), this.#openerOf(listener, options));
      for (const listener of peerListenersOf(config.cluster))
        if (!required.includes(listener)) this.#addOptional(listener);
    } catch (error) {
      this.close();
      throw error;
    }
    for (const source of loginSources(this.logins)) source.start?.();
  }

  #addOptional(listener: ListenerConfig): void {
    try {
      this.tls.add(listener);
      this.#openers.set(keyOf(listener), this.#openerOf(listener, this.#options));
    } catch (error) {
      if (!(error instanceof RefusedSettingError)) throw error;
      this.#openers.set(keyOf(listener), error);
    }
  }

  /** The login for another broker's listener of the same name. */
  loginFor(listener: ListenerConfig): LoginAttempt {
    const { byListener } = this.logins;
    if (!byListener.has(listener.name)) {
      const found = chooseLogin('other', listener, this.#options);
      byListener.set(listener.name, found);
      found.login?.start?.();
    }
    return byListener.get(listener.name)!;
  }

  /** False for a controller listener that stays closed because of its settings. */
  isUsable(listener: ListenerConfig): boolean {
    return typeof this.#openers.get(keyOf(listener)) === 'function';
  }

  /** @throws RefusedSettingError */
  sessionsOf(listener: ListenerConfig): OpenSession {
    const open = this.#openers.get(keyOf(listener));
    if (open === undefined) throw new RefusedSettingError(`Listener ${listener.name} is not known`);
    if (open instanceof RefusedSettingError) throw open;
    return open;
  }

  /** The SASL mechanisms that `listener` has, or would have if it used SASL. @throws RefusedSettingError */
  mechanismsOf(listener: ListenerConfig): Mechanisms['byName'] {
    let mechanisms = this.#mechanisms.get(keyOf(listener));
    if (mechanisms === undefined) {
      const options = withOwnUsers(listener, this.logins, this.#options, (key) =>
        this.startCredentials?.get(key),
      );
      mechanisms = mechanismsOf(listener.name, options, this.#decoys);
      this.#mechanisms.set(keyOf(listener), mechanisms);
    }
    return mechanisms.byName;
  }

  /** Whether links may depend on certificates or users in the metadata log. */
  get needsStoredSettings(): boolean {
    return this.tls.isUsed || loginSources(this.logins).length > 0;
  }

  /** Another object whenever a SCRAM credential has changed. */
  get scramUsers(): ScramUsers | undefined {
    return this.#options.scramUsers?.();
  }

  close(): void {
    this.warnings.close();
    this.tls.close();
    for (const source of loginSources(this.logins)) source.close?.();
    for (const mechanisms of this.#mechanisms.values()) mechanisms.close();
  }

  #openerOf(listener: ListenerConfig, options: ListenerSecurityOptions): OpenSession {
    const open = this.#openerOfAll(listener, options);
    if (!hasTls(listener) || !this.tls.isOptional(listener)) return open;
    options.logger.warn(`Listener ${listener.name} accepts brokers without TLS: cluster.tls.optional`);
    return (stream) => brokersOnly(open(stream), stream);
  }

  #openerOfAll(listener: ListenerConfig, options: ListenerSecurityOptions): OpenSession {
    const { config, host } = options;
    const value = (key: string): string | null => listenerValue(config, listener.name, key);
    if (listener.securityProtocol.startsWith('SASL_')) {
      const ofSession: SaslSessionOptions = {
        mechanisms: this.mechanismsOf(listener),
        host,
        failureDelayMs: integerValue(value('connection.failed.authentication.delay.ms')!),
        requestSizeBytesMax: integerValue(value('sasl.server.max.receive.size')!),
      };
      return () => new SaslSession(ofSession);
    }
    // The settings can be altered.
    return (stream) =>
      (this.tls.settingsOf(listener)?.clientCertificates ?? 'none') === 'none'
        ? openSession
        : new CertificateSession(stream, this.tls.principalRulesOf(listener));
  }
}

const keyOf = ({ name, port }: ListenerConfig): string => `${name}:${port}`;
