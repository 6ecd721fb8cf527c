/** Dials an address until the node there reports its id. */

import type { Host, Timer } from '../host/host';
import { LinkTraffic } from '../telemetry/counters';
import { DialledLink } from './dialled-link';
import type { Hello } from './hello';
import type { Address } from './peer-address';

export interface PeerDiscoveryOptions {
  readonly host: Host;
  readonly at: Address;
  hello(): Hello;
  onFound(nodeId: number): void;
  /** Called once for each new reason. */
  onRefused(reason: string): void;
}

const DIAL_TIMEOUT_MS = 1_000;
/** Short, so that a node with an empty disk is found before it founds a cluster of its own. */
const RETRY_MS = 100;
const REFUSED_RETRY_MS = 1_000;

export class PeerDiscovery {
  readonly #options: PeerDiscoveryOptions;
  #link: DialledLink | null = null;
  #retry: Timer | null = null;
  #refusal: string | null = null;

  constructor(options: PeerDiscoveryOptions) {
    this.#options = options;
    this.#dial();
  }

  close(): void {
    this.#retry?.cancel();
    this.#link?.close();
  }

  #dial(): void {
    const { at, hello, host, onFound, onRefused } = this.#options;
    this.#link = new DialledLink({
      host,
      at: { ...at, timeoutMs: DIAL_TIMEOUT_MS },
      hello: hello(),
      unsentSizeBytesMax: 0,
      // It carries only a hello, which no metric counts.
      traffic: new LinkTraffic(),
      onResponse: (link, response) => {
        link.close();
        if (response.refused === null) return onFound(response.nodeId);
        if (response.refused !== this.#refusal) onRefused(response.refused);
        this.#refusal = response.refused;
        this.#again(REFUSED_RETRY_MS);
      },
      onClosed: () => this.#again(RETRY_MS),
    });
  }

  #again(delayMs: number): void {
    this.#retry = this.#options.host.monotonic.after(delayMs, () => this.#dial());
  }
}
