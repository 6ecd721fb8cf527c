/** Dials an address until the node there reports its id. */

import type { Host, Timer } from '../host/host';
import { LinkTraffic } from '../telemetry/counters';
import { type FailedDials, longerTimeoutMs, retryDelayMs } from './dial-backoff';
import { DialledLink } from './dialled-link';
import type { Hello } from './hello';
import type { Address } from './peer-address';

export interface PeerDiscoveryOptions {
  readonly host: Host;
  readonly at: Address;
  /** See `FailedDials`. */
  readonly mayFoundAlone: boolean;
  hello(): Hello;
  onFound(nodeId: number): void;
  /** Called once for each new reason. */
  onRefused(reason: string): void;
}

/** After this time the next attempt begins, while the earlier ones continue until their timeouts. */
const OVERDUE_MS = 1_000;

export class PeerDiscovery {
  readonly #options: PeerDiscoveryOptions;
  /** Each attempt in progress, with its timeout. */
  readonly #attempts = new Map<DialledLink, Timer>();
  #latest: DialledLink | null = null;
  #timeoutMs = OVERDUE_MS;
  #failures = 0;
  #retry: Timer | null = null;
  #refusal: string | null = null;

  constructor(options: PeerDiscoveryOptions) {
    this.#options = options;
    this.#dial();
  }

  close(): void {
    this.#retry?.cancel();
    for (const link of this.#attempts.keys()) this.#end(link);
  }

  #dial(): void {
    const { at, hello, host, onFound, onRefused } = this.#options;
    const attempt = new DialledLink({
      host,
      at: { ...at, timeoutMs: this.#timeoutMs },
      onConnected: hello,
      unsentSizeBytesMax: 0,
      // It carries only a hello, which no metric counts.
      traffic: new LinkTraffic(),
      onResponse: (_link, response) => {
        this.close();
        if (response.refused === null) return onFound(response.nodeId);
        if (response.refused !== this.#refusal) onRefused(response.refused);
        this.#refusal = response.refused;
        this.#again('obstructed');
      },
      onClosed: (link, error) => {
        this.#end(link);
        const isTimeout = (error as { code?: string } | null)?.code === 'ETIMEDOUT';
        if (link === this.#latest) this.#again(isTimeout ? 'overdue' : 'absent');
      },
    });
    this.#latest = attempt;
    this.#attempts.set(
      attempt,
      host.monotonic.after(this.#timeoutMs, () => this.#end(attempt)),
    );
    this.#retry = host.monotonic.after(OVERDUE_MS, () => this.#again('overdue'));
  }

  #end(link: DialledLink): void {
    link.close();
    this.#attempts.get(link)?.cancel();
    this.#attempts.delete(link);
  }

  #again(outcome: FailedDials['outcome']): void {
    const { at, host, mayFoundAlone } = this.#options;
    if (outcome === 'overdue') this.#timeoutMs = longerTimeoutMs(this.#timeoutMs);
    const failed = { count: ++this.#failures, outcome, host: at.host, mayFoundAlone };
    this.#latest = null;
    this.#retry?.cancel();
    this.#retry = host.monotonic.after(retryDelayMs(failed, host.random), () => this.#dial());
  }
}
