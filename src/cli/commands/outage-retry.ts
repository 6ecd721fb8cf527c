/** Lets long-running commands wait for brokers that are down, as during a restart, or not ready yet. */
import { pause } from '../../client/cluster';
import { BrokerConnectionError, ResponseError } from '../../client/errors';
import { tell } from './output';

const PAUSE_MS = 250;

export class OutageRetry {
  readonly #limitMs: number;
  #lostAtMs: number | null = null;
  /** One partition may keep failing while others make progress. */
  readonly #toldRefusals = new Set<string>();

  /** @param limitMs  A longer outage ends the command. */
  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** The last attempt failed. */
  get isWaiting(): boolean {
    return this.#lostAtMs !== null;
  }

  /** null: the brokers are unavailable, so retry. @throws  all other errors */
  async attempt<T>(work: () => Promise<T>): Promise<T | null> {
    try {
      const result = await work();
      this.#lostAtMs = null;
      return result;
    } catch (error) {
      if (!isOutage(error)) throw error;
      const nowMs = performance.now();
      if (this.#lostAtMs === null && !this.#toldRefusals.has(error.message))
        tell(`pyralog: ${error.message}; waiting for it\n`);
      if (isRetriable(error)) this.#toldRefusals.add(error.message);
      this.#lostAtMs ??= nowMs;
      if (nowMs - this.#lostAtMs >= this.#limitMs) throw error;
      await pause(PAUSE_MS);
      return null;
    }
  }
}

export const isOutage = (error: unknown): error is Error => isLoss(error) || isRetriable(error);

function isLoss(error: unknown): error is BrokerConnectionError {
  return error instanceof BrokerConnectionError && error.code !== 'UNSUPPORTED';
}

/** A broker that has just started may not know all leaders and coordinators yet. */
function isRetriable(error: unknown): error is ResponseError {
  return error instanceof ResponseError && error.isRetriable && error.code !== 'UNKNOWN_TOPIC_OR_PARTITION';
}
