import type { Host, Timer } from '../host/host';
import type { Metadata } from '../metadata/types';
import { isOver } from '../security/sasl/delegation-token';

/** Removes expired delegation tokens. They are already unusable, but take memory. */
export class TokenSweep {
  readonly #time: Host['brokerTime'];
  readonly #metadata: () => Pick<Metadata, 'alterTokens' | 'controllerId' | 'image'>;
  readonly #nodeId: number;
  readonly #intervalMs: number;
  #timer: Timer | null = null;

  /** @param intervalMs  `delegation.token.expiry.check.interval.ms` */
  constructor(
    time: Host['brokerTime'],
    metadata: () => Pick<Metadata, 'alterTokens' | 'controllerId' | 'image'>,
    nodeId: number,
    intervalMs: number,
  ) {
    this.#time = time;
    this.#metadata = metadata;
    this.#nodeId = nodeId;
    this.#intervalMs = intervalMs;
  }

  start(): void {
    this.#timer = this.#time.after(this.#intervalMs, () => {
      const metadata = this.#metadata();
      const nowMs = this.#time.nowMs();
      const over = [...metadata.image.tokens.values()].filter((token) => isOver(token, nowMs));
      if (over.length > 0 && metadata.controllerId === this.#nodeId)
        metadata.alterTokens({ created: [], changed: [], removed: over.map(({ id }) => id) }, () => {});
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }
}
