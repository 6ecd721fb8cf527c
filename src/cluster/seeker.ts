/** Dials an address until the node there tells its id. */

import type { Host, Timer } from '../host/host';
import { LinkTraffic } from '../telemetry/counters';
import { DialledLink } from './dialled-link';
import type { Hello } from './hello';
import type { Address } from './peer-address';

export interface SeekerOptions {
  readonly host: Host;
  readonly at: Address;
  hello(): Hello;
  onFound(nodeId: number): void;
}

const DIAL_TIMEOUT_MS = 1_000;
const RETRY_MS = 200;

export class Seeker {
  readonly #options: SeekerOptions;
  #link: DialledLink | null = null;
  #retry: Timer | null = null;

  constructor(options: SeekerOptions) {
    this.#options = options;
    this.#dial();
  }

  close(): void {
    this.#retry?.cancel();
    this.#link?.close();
  }

  #dial(): void {
    const { at, hello, host, onFound } = this.#options;
    this.#link = new DialledLink({
      host,
      at: { ...at, timeoutMs: DIAL_TIMEOUT_MS },
      hello: hello(),
      unsentSizeBytesMax: 0,
      // It carries only a hello, which no metric counts.
      traffic: new LinkTraffic(),
      onAnswer: (link, answer) => {
        link.close();
        if (answer.refused === null) onFound(answer.nodeId);
        else this.#again();
      },
      onClosed: () => this.#again(),
    });
  }

  #again(): void {
    this.#retry = this.#options.host.monotonic.after(RETRY_MS, () => this.#dial());
  }
}
