/** The keys of an identity provider, from a file or an address, read again from time to time. */
import type { Host, Timer } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { parseKeySet, type SigningKey } from './json-web-token';

export interface KeySourceOptions {
  readonly url: string;
  readonly refreshMs: number;
  readonly retryMs: number;
  readonly retryMsMax: number;
  readonly host: Pick<Host, 'files' | 'monotonic' | 'web'>;
  readonly logger: Logger;
}

const TIMEOUT_MS = 10_000;
/** A token with an unknown key may be signed by a new one; such tokens must not cause a request each. */
const EARLY_REFRESH_MS = 10_000;

export class KeySource {
  keys: readonly SigningKey[] = [];
  readonly #options: KeySourceOptions;
  #timer: Timer | null = null;
  #unwatch: (() => void) | null = null;
  #isClosed = false;
  #failures = 0;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(options: KeySourceOptions) {
    this.#options = options;
  }

  /** Until the first answer no key is known, and no token is accepted. @throws if a file cannot be read. */
  start(): void {
    const { host, url } = this.#options;
    if (!url.startsWith('file:')) return this.#ask();
    const path = decodeURIComponent(new URL(url).pathname);
    this.keys = parseKeySet(host.files.read(path).toString());
    this.#unwatch = host.files.watch(path, () => {
      try {
        this.#take(host.files.read(path).toString());
      } catch (error) {
        this.#keep(error as Error);
      }
    });
  }

  /** A token names a key that is not here. */
  missed(): void {
    const { host, url } = this.#options;
    if (url.startsWith('file:') || host.monotonic.nowMs() - this.#askedMs < EARLY_REFRESH_MS) return;
    this.#ask();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#unwatch?.();
  }

  #ask(): void {
    const { host, refreshMs, retryMs, retryMsMax, url } = this.#options;
    this.#timer?.cancel();
    this.#askedMs = host.monotonic.nowMs();
    host.web.get(url, TIMEOUT_MS, (error, text) => {
      if (this.#isClosed) return;
      try {
        if (error !== null) throw error;
        this.#take(text!);
        this.#failures = 0;
      } catch (problem) {
        this.#keep(problem as Error);
        this.#failures++;
      }
      const pauseMs = this.#failures === 0 ? refreshMs : Math.min(retryMsMax, retryMs * 2 ** this.#failures);
      this.#timer?.cancel();
      this.#timer = host.monotonic.after(pauseMs, () => this.#ask());
    });
  }

  #take(text: string): void {
    this.keys = parseKeySet(text);
  }

  #keep({ message }: Error): void {
    const { logger, url } = this.#options;
    if (this.#failures === 0) logger.error(`The keys at ${url} cannot be read, those known stay: ${message}`);
  }
}
