/** The key set of an identity provider, from a file or a URL, kept up to date. */

import type { Host, Timer, TlsSettings } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { decodeText } from '../../text/encoding';
import { withoutUserInfo } from '../../text/url';
import { parseKeySet, type SigningKey } from './key-set';

export interface KeySourceOptions {
  readonly url: URL;
  /** For `https:`. null: Node's defaults. */
  readonly tls: TlsSettings | null;
  readonly refreshMs: number;
  readonly retryMs: number;
  readonly retryMsMax: number;
  readonly host: Pick<Host, 'files' | 'monotonic' | 'web'>;
  readonly logger: Logger;
}

const TIMEOUT_MS = 10_000;
/** A token with an unknown key waits for a download, which begins at most this often. KafkaJS waits 10 s for a login. */
export const EARLY_REFRESH_MS = 2_000;
const SKIPPED_SHOWN_MAX = 5;

/** On Windows the path of a `file:` URL has a slash before its drive. */
export const pathOf = (url: URL): string =>
  decodeURIComponent(url.pathname).replace(/^\/(?=[A-Za-z]:\/)/, '');

export class KeySource {
  keys: readonly SigningKey[] = [];
  /** Downloads are numbered from 1. This one is the last that has begun. */
  lastDownload = 0;
  /** The download that provided `keys`, or 0. A file is always current. */
  keysDownload = 0;
  readonly #options: KeySourceOptions;
  /** For the log. */
  readonly #name: string;
  #timer: Timer | null = null;
  #unwatch: (() => void) | null = null;
  #isClosed = false;
  #isDownloading = false;
  #waiters: ((isLoaded: boolean) => void)[] = [];
  #failures = 0;
  #requestedMs = Number.NEGATIVE_INFINITY;
  #lastWarning = '';

  constructor(options: KeySourceOptions) {
    this.#options = options;
    this.#name = withoutUserInfo(options.url.href);
  }

  /** @throws if a file cannot be read. */
  start(): void {
    const { host, url } = this.#options;
    if (url.protocol !== 'file:') return this.#fetch();
    const path = pathOf(url);
    this.keysDownload = Number.POSITIVE_INFINITY;
    this.#use(decodeText(host.files.read(path), 'replace'));
    this.#unwatch = host.files.watch(path, () => {
      try {
        this.#use(decodeText(host.files.read(path), 'replace'));
      } catch (error) {
        this.#logFailure(error as Error);
      }
    });
  }

  /** There are no keys, and the last download has failed. */
  get isUnavailable(): boolean {
    return this.keys.length === 0 && this.#failures > 0;
  }

  /** Calls `done` when the running download ends, or else the next one, which this brings forward. Not for a file. */
  afterDownload(done: (isLoaded: boolean) => void): void {
    if (this.#isClosed) return done(false);
    this.#waiters.push(done);
    if (this.#isDownloading || this.#waiters.length > 1) return;
    const waitMs = this.#requestedMs + EARLY_REFRESH_MS - this.#options.host.monotonic.nowMs();
    if (waitMs > 0) this.#planFetch(waitMs);
    else this.#fetch();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#unwatch?.();
    this.#wake(false);
  }

  #fetch(): void {
    const { host, refreshMs, retryMs, retryMsMax, tls, url } = this.#options;
    this.#timer?.cancel();
    this.#requestedMs = host.monotonic.nowMs();
    this.#isDownloading = true;
    this.lastDownload++;
    host.web.get(url.href, { timeoutMs: TIMEOUT_MS, tls }, (error, text) => {
      if (this.#isClosed) return;
      this.#isDownloading = false;
      try {
        if (error !== null) throw error;
        this.#use(text!);
        // A provider that is starting may publish an empty set. It revokes the known keys, but decides no login.
        if (this.keys.length === 0) throw new Error('it has no key for signatures');
        this.keysDownload = this.lastDownload;
        this.#failures = 0;
      } catch (problem) {
        if (this.#failures === 0) this.#logFailure(problem as Error);
        this.#failures++;
      }
      // A backoff of 0 still grows, or a provider that is down would be asked without a pause.
      const backoffMs = Math.min(retryMsMax || EARLY_REFRESH_MS, (retryMs || 1) * 2 ** this.#failures);
      this.#planFetch(this.#failures === 0 ? refreshMs : backoffMs);
      this.#wake(this.#failures === 0);
    });
  }

  #planFetch(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.host.monotonic.after(delayMs, () => this.#fetch());
  }

  #wake(isLoaded: boolean): void {
    for (const done of this.#waiters.splice(0)) done(isLoaded);
  }

  #use(text: string): void {
    const { keys, skipped } = parseKeySet(text);
    this.keys = keys;
    const warning = skipped.slice(0, SKIPPED_SHOWN_MAX).join('; ');
    if (warning !== '' && warning !== this.#lastWarning)
      this.#options.logger.warn(`Some keys at ${this.#name} are not used: ${warning}`);
    this.#lastWarning = warning;
  }

  #logFailure({ message }: Error): void {
    this.#options.logger.error(
      `The keys at ${this.#name} cannot be read${this.keys.length > 0 ? '; known keys stay in use' : ''}: ${message}`,
    );
  }
}
