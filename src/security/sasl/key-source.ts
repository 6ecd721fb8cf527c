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
/** A token with an unknown key triggers a refresh, but at most this often. */
const EARLY_REFRESH_MS = 10_000;
const SKIPPED_SHOWN_MAX = 5;

/** On Windows the path of a `file:` URL has a slash before its drive. */
export const pathOf = (url: URL): string =>
  decodeURIComponent(url.pathname).replace(/^\/(?=[A-Za-z]:\/)/, '');

export class KeySource {
  keys: readonly SigningKey[] = [];
  readonly #options: KeySourceOptions;
  /** For the log. */
  readonly #name: string;
  #timer: Timer | null = null;
  #unwatch: (() => void) | null = null;
  #isClosed = false;
  #failures = 0;
  #requestedMs = Number.NEGATIVE_INFINITY;
  #lastWarning = '';

  constructor(options: KeySourceOptions) {
    this.#options = options;
    this.#name = withoutUserInfo(options.url.href);
  }

  /** No token is accepted until the first response arrives. @throws if a file cannot be read. */
  start(): void {
    const { host, url } = this.#options;
    if (url.protocol !== 'file:') return this.#fetch();
    const path = pathOf(url);
    this.#use(decodeText(host.files.read(path), 'replace'));
    this.#unwatch = host.files.watch(path, () => {
      try {
        this.#use(decodeText(host.files.read(path), 'replace'));
      } catch (error) {
        this.#logFailure(error as Error);
      }
    });
  }

  /** Call it when a token names a key that is not in the set. */
  missed(): void {
    const { host, url } = this.#options;
    if (this.#isClosed || url.protocol === 'file:') return;
    if (host.monotonic.nowMs() - this.#requestedMs >= EARLY_REFRESH_MS) this.#fetch();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#unwatch?.();
  }

  #fetch(): void {
    const { host, refreshMs, retryMs, retryMsMax, tls, url } = this.#options;
    this.#timer?.cancel();
    this.#requestedMs = host.monotonic.nowMs();
    host.web.get(url.href, { timeoutMs: TIMEOUT_MS, tls }, (error, text) => {
      if (this.#isClosed) return;
      try {
        if (error !== null) throw error;
        this.#use(text!);
        this.#failures = 0;
      } catch (problem) {
        if (this.#failures === 0) this.#logFailure(problem as Error);
        this.#failures++;
      }
      const pauseMs = this.#failures === 0 ? refreshMs : Math.min(retryMsMax, retryMs * 2 ** this.#failures);
      this.#timer?.cancel();
      this.#timer = host.monotonic.after(pauseMs, () => this.#fetch());
    });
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
      `The keys at ${this.#name} cannot be read; known keys stay in use: ${message}`,
    );
  }
}
