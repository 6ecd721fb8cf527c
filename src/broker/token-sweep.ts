import type { Host, Timer } from '../host/host';
import type { Metadata } from '../metadata/types';
import { isExpired } from '../security/sasl/delegation-token';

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
    const intervalMs = this.#intervalMs;
    const sweep = (): void => {
      const removed = this.#expiredIn(0);
      if (removed.length > 0) this.#metadata().alterTokens({ created: [], changed: [], removed }, () => {});
      this.start();
    };
    const hasWorkIn = (aheadMs: number): boolean => this.#expiredIn(aheadMs).length > 0;
    this.#timer = this.#time.after(intervalMs, sweep, { intervalMs, hasWorkIn });
  }

  /** Ids of tokens. Only the controller removes them. */
  #expiredIn(aheadMs: number): readonly string[] {
    const { controllerId, image } = this.#metadata();
    if (controllerId !== this.#nodeId) return [];
    const atMs = this.#time.nowMs() + aheadMs;
    return [...image.tokens.values()].filter((token) => isExpired(token, atMs)).map(({ id }) => id);
  }

  close(): void {
    this.#timer?.cancel();
  }
}
