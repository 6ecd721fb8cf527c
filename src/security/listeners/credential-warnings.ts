/**
 * Warns of certificates that expire, and of a stored password that differs from the broker's own. Open connections
 * outlive both, so without a warning the operator would find out at the next restart.
 */
import type { Timer } from '../../host/host';
import type { SaslLogin } from '../sasl/client';
import { type LinkLogins, loginSources } from '../sasl/link-login';
import type { MechanismOptions } from '../sasl/mechanisms';
import { credentialOf, isScram, type ScramCredential, saltedPassword } from '../sasl/scram';
import type { TlsListeners } from '../tls/tls-listeners';

const CHECK_MS = 5_000;
const DAY_MS = 86_400_000;
/** Automatic renewal usually happens 30 days ahead, and should cause no warning. */
const NOTICE_MS = 28 * DAY_MS;

export class CredentialWarnings {
  readonly #options: MechanismOptions;
  readonly #tls: TlsListeners;
  readonly #logins: readonly SaslLogin[];
  /** Salting a password is slow, so each stored credential is compared once. */
  readonly #compared = new Map<SaslLogin, { readonly stored: ScramCredential; readonly isEqual: boolean }>();
  /** The present warnings, with the time at which each was last logged. */
  #loggedAtMs = new Map<string, number>();
  #timer: Timer | null = null;

  constructor(options: MechanismOptions, tls: TlsListeners, logins: LinkLogins) {
    this.#options = options;
    this.#tls = tls;
    this.#logins = loginSources(logins)
      .map((source) => source.current())
      .flatMap((login) => (login instanceof Error ? [] : [login]));
  }

  start(): void {
    // An HTTP port, which opens later, may be the only one with TLS.
    const hasKeyStore = [...this.#options.config.settings.keys()].some((key) =>
      key.includes('ssl.keystore.'),
    );
    if (hasKeyStore || this.#logins.length > 0) this.#check();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const { host, logger } = this.#options;
    const nowMs = host.brokerTime.nowMs();
    const before = this.#loggedAtMs;
    this.#loggedAtMs = new Map();
    for (const warning of new Set([...this.#ofCertificates(nowMs), ...this.#ofPasswords()])) {
      const loggedAtMs = before.get(warning) ?? Number.NEGATIVE_INFINITY;
      const isDue = nowMs - loggedAtMs >= DAY_MS;
      if (isDue) logger.warn(warning);
      this.#loggedAtMs.set(warning, isDue ? nowMs : loggedAtMs);
    }
    this.#timer = host.monotonic.after(CHECK_MS, () => this.#check());
  }

  *#ofCertificates(nowMs: number): Generator<string> {
    for (const [listener, expiries] of this.#tls.expiries) {
      for (const { atMs, store, subject } of expiries) {
        // Bundles of public authorities keep some that expired long ago.
        if (atMs - nowMs > NOTICE_MS || (store === 'trust' && nowMs - atMs > NOTICE_MS)) continue;
        const when = `${atMs < nowMs ? 'expired' : 'expires'} at ${new Date(atMs).toISOString()}`;
        yield `The certificate ${JSON.stringify(subject)} in the ${store} store of listener ${listener} ${when}. Replace it: new connections cannot use an expired certificate`;
      }
    }
  }

  *#ofPasswords(): Generator<string> {
    for (const login of this.#logins) {
      const { mechanism, password, user } = login;
      if (!isScram(mechanism)) continue;
      const stored = this.#options.credentialOf(mechanism, user);
      if (stored === undefined) continue;
      if (this.#compared.get(login)?.stored !== stored) {
        const { iterations, salt, storedKey } = stored;
        const own = credentialOf(
          mechanism,
          saltedPassword(mechanism, password, salt, iterations),
          salt,
          iterations,
        );
        this.#compared.set(login, { stored, isEqual: own.storedKey.equals(storedKey) });
      }
      if (!this.#compared.get(login)!.isEqual)
        yield `The stored password of user ${JSON.stringify(user)} differs from the one in this broker's configuration, so the other brokers will reject its next login. Before any restart, store the configured one with "pyralog user password". To change the brokers' password, move them to a new user`;
    }
  }
}
