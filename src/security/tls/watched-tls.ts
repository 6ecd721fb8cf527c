/** The TLS of one listener, which follows its files and its altered settings. */

import type { BrokerConfig } from '../../config/broker-config';
import type { Host, Network, Timer, TlsSettings } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { alteredFingerprint, loggedMessage, mayQuoteVariable } from './altered-values';
import { type CertificateExpiry, expiriesOf, validityOf } from './expiry';
import type { PrincipalRules } from './principal-rules';
import {
  checkAlteredKey,
  readPrincipalRules,
  readTlsSettings,
  readUsableTlsSettings,
  type TlsListener,
} from './settings';
import { TlsInputs, type TlsSnapshot } from './tls-inputs';
import { type CurrentTls, isSameTls, type LinkRequirements, runTrial, type TrialFailure } from './trial';

/** A certificate that is not valid yet, or has failed its trial, is tried again after this time at the latest. */
const RETRY_MS_MAX = 3_600_000;
/** The pause after a failed trial, whose cause may soon pass. It doubles with each failure. */
const RETRY_MS_MIN = 2_000;
/** The dates of certificates have whole seconds. */
const EXPIRY_MARGIN_MS = 1_000;

export interface WatchedTlsOptions {
  readonly checkTls?: Network['checkTls'];
  readonly tryHandshake?: Network['tryHandshake'];
  readonly config: BrokerConfig;
  readonly files: Host['files'];
  /** If omitted, a new certificate is used whatever its dates. */
  readonly clocks?: Pick<Host, 'brokerTime' | 'monotonic'>;
  /** Returns null if the listener carries no links. */
  readonly linkRequirements?: ((listener: TlsListener) => LinkRequirements | null) | undefined;
  readonly logger: Logger;
}

export class WatchedTls {
  settings: TlsSettings;
  rules: PrincipalRules;
  /** Of the last `reconfigure`, whether its settings worked or not. */
  alteredFingerprint: string;
  readonly #listener: TlsListener;
  readonly #options: WatchedTlsOptions;
  readonly #inputs: TlsInputs;
  #paths: readonly string[];
  /** The reload in progress. A later one supersedes it, and takes over those who wait. */
  #reloading: { readonly waiting: readonly (() => void)[] } | null = null;
  #isClosed = false;
  #config: BrokerConfig;
  /** The fingerprint of the altered settings that are in effect; null while they apply only in part. */
  #applied: string | null;
  /** By path: the function that stops watching it. */
  readonly #watched = new Map<string, () => void>();
  #expiries: readonly CertificateExpiry[] | null = null;
  #retry: Timer | null = null;
  /** null until `watch`. */
  #replace: ((settings: TlsSettings) => void) | null = null;

  constructor(listener: TlsListener, options: WatchedTlsOptions) {
    this.#listener = listener;
    this.#options = options;
    this.#config = options.config;
    this.#inputs = new TlsInputs(listener.name, options.files);
    const snapshot = this.#inputs.snapshot(options.config);
    ({ settings: this.settings, rules: this.rules } = this.#read(snapshot));
    this.#paths = snapshot.paths();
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
  watch(replace = this.#replace ?? (() => {})): void {
    if (this.#isClosed) return;
    this.#replace = replace;
    this.#watchFiles();
  }

  reconfigure(config: BrokerConfig, done: () => void): void {
    this.#config = config;
    this.alteredFingerprint = alteredFingerprint(config, this.#listener.name);
    this.#reload(done);
  }

  get isUsedByLinks(): boolean {
    return (this.#options.linkRequirements?.(this.#listener) ?? null) !== null;
  }

  /** See `TlsListeners.check`. */
  check(config: BrokerConfig, done: (problem: string | null) => void): void {
    const { name } = this.#listener;
    const reject = (message: string): void => {
      const rejected = `Invalid TLS settings for listener ${name}`;
      if (!mayQuoteVariable(config, name)) return done(`${rejected}: ${message}`);
      this.#options.logger.warn(`${rejected}: ${message}`);
      done(`${rejected}. They contain variables, so the reason is only in the log of the broker.`);
    };
    const snapshot = this.#inputs.snapshot(config);
    try {
      checkAlteredKey(config, this.#config, name, snapshot.files);
    } catch (error) {
      return reject(loggedMessage(error, config, name));
    }
    this.#inputs.decrypt(snapshot, (decrypted) => {
      let next: CurrentTls;
      try {
        next = this.#read(decrypted);
      } catch (error) {
        return reject(loggedMessage(error, config, name));
      }
      this.#try(next, (failure) => (failure === null ? done(null) : reject(failure.reason)));
    });
  }

  #read({ config, files }: TlsSnapshot): CurrentTls {
    return {
      settings: readTlsSettings(config, this.#listener, files, this.#options.checkTls),
      rules: readPrincipalRules(config, this.#listener, files),
    };
  }

  #try(next: CurrentTls, done: (failure: TrialFailure | null) => void): void {
    const { linkRequirements, logger, tryHandshake } = this.#options;
    const links = linkRequirements?.(this.#listener) ?? null;
    runTrial({ present: this, next, links, tryHandshake }, (failure) => {
      if (failure?.isOnlyIncompatible !== true) return done(failure);
      // Both stores may move to another authority at once, because the open links last until all nodes have followed.
      logger.warn(
        `All nodes need the new stores of listener ${this.#listener.name}, because ${failure.reason}`,
      );
      done(null);
    });
  }

  /** @param pauseMs  Before the next attempt, if the trial fails. */
  #reload(done: () => void = () => {}, pauseMs = RETRY_MS_MIN): void {
    if (this.#isClosed) return done();
    const reloading = { waiting: [...(this.#reloading?.waiting ?? []), done] };
    this.#reloading = reloading;
    this.#retry?.cancel();
    const snapshot = this.#inputs.snapshot(this.#config);
    this.#inputs.decrypt(snapshot, (decrypted) => {
      if (this.#reloading !== reloading) return;
      const isAltered = alteredFingerprint(decrypted.config, this.#listener.name) !== this.#applied;
      if (isAltered) this.#applyAltered(decrypted);
      else this.#renew(decrypted, pauseMs);
    });
    this.#paths = snapshot.paths();
    if (this.#replace !== null) this.#watchFiles();
  }

  #endReload(): void {
    const { waiting = [] } = this.#reloading ?? {};
    this.#reloading = null;
    for (const done of waiting) done();
  }

  /** They had their trial before they were stored, and may be several steps ahead of the properties file by now. */
  #applyAltered(snapshot: TlsSnapshot): void {
    const { name } = this.#listener;
    try {
      this.#adopt(this.#read(snapshot));
      this.#applied = alteredFingerprint(snapshot.config, name);
    } catch (error) {
      const message = loggedMessage(error, snapshot.config, name);
      this.#options.logger.error(`Listener ${name} ${this.#useWhatWorks(snapshot)}: ${message}`);
    }
    this.#endReload();
  }

  #renew(snapshot: TlsSnapshot, pauseMs: number): void {
    const { name } = this.#listener;
    const reloading = this.#reloading;
    const keep = (reason: string): void => {
      this.#options.logger.error(`Listener ${name} keeps its certificates: ${reason}`);
      this.#endReload();
    };
    let next: CurrentTls;
    try {
      next = this.#read(snapshot);
      this.#checkDates(next.settings);
    } catch (error) {
      return keep(loggedMessage(error, snapshot.config, name));
    }
    this.#try(next, (failure) => {
      if (this.#reloading !== reloading) return;
      if (failure !== null) {
        this.#retryAt((validityOf(this.settings)?.toMs ?? 0) + EXPIRY_MARGIN_MS, pauseMs);
        // The first failure is logged, and after that about one an hour.
        return pauseMs === RETRY_MS_MIN || pauseMs === RETRY_MS_MAX
          ? keep(failure.reason)
          : this.#endReload();
      }
      try {
        this.#adopt(next);
      } catch (error) {
        return keep(loggedMessage(error, snapshot.config, name));
      }
      this.#endReload();
    });
  }

  /** Reloads at this time, or after the pause if that is earlier or the time has passed. */
  #retryAt(unixMs: number, pauseMs: number): void {
    const { clocks } = this.#options;
    if (clocks === undefined) return;
    const leftMs = unixMs - clocks.brokerTime.nowMs();
    const delayMs = leftMs > 0 ? Math.min(leftMs, pauseMs) : pauseMs;
    const nextPauseMs = Math.min(2 * pauseMs, RETRY_MS_MAX);
    this.#retry = clocks.monotonic.after(delayMs, () => this.#reload(undefined, nextPauseMs));
  }

  #adopt({ rules, settings }: CurrentTls): void {
    if (this.#use(settings))
      this.#options.logger.info(`Listener ${this.#listener.name} has new certificates`);
    this.rules = rules;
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
    this.#retryAt(next.fromMs, RETRY_MS_MAX);
    throw new Error(
      `the new one will be used when it becomes valid, at ${new Date(next.fromMs).toISOString()}`,
    );
  }

  /** Returns whether anything has changed. */
  #use(settings: TlsSettings): boolean {
    if (isSameTls(settings, this.settings)) return false;
    this.#replace?.(settings);
    this.settings = settings;
    this.#expiries = null;
    return true;
  }

  /** The previous settings may admit clients that the altered ones exclude. Returns the effect, for the log. */
  #useWhatWorks({ config, files }: TlsSnapshot): string {
    const listener = this.#listener;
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
    this.#isClosed = true;
    this.#endReload();
    this.#retry?.cancel();
    for (const end of this.#watched.values()) end();
    this.#watched.clear();
  }

  #watchFiles(): void {
    const { files } = this.#options;
    const paths = this.#paths;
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
