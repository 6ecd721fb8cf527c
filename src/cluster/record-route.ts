/**
 * Moves the link to one broker from the controller listener to its inter-broker listener, where that protects records
 * better (docs/operate/security/broker-security.md). Until it has moved, the link carries no records.
 */
import { addressText } from '../../protocol';
import { longerTimeoutMs } from './dial-backoff';
import type { DialledLink } from './dialled-link';
import type { Address } from './peer-address';

/**
 * What the metadata log says about a peer. `none`: it is not registered, or has no partitions. `any-link`: it accepts
 * links only at the controller listener. Otherwise the addresses to try, in which a host of '' stands for
 * `trustedHost`.
 */
export type RecordTarget = 'none' | 'any-link' | readonly Address[];

export interface RecordRouteOptions {
  readonly tickMs: number;
  /** See `PeerAddress`. Never a host from a hello, because the inter-broker listener may get credentials. */
  trustedHost(): string;
  dial(address: Address, timeoutMs: number): DialledLink;
  /** Every address has failed; the attempts continue. */
  onUnreachable(reasons: string): void;
}

/** Of the first round of attempts; it doubles with each round that fails. */
const ATTEMPT_TIMEOUT_MS = 3_000;
const RETRY_MS = 1_000;
/** A new contact waits this long for the move, so that partitions see one new contact instead of two. */
const DEFERRAL_MS = 500;

export class RecordRoute {
  target: RecordTarget = 'none';
  readonly #options: RecordRouteOptions;
  /** There is a link to move. */
  #isActive = false;
  #attempt: DialledLink | null = null;
  /** Index of the address in use. It stays at one that has worked. */
  #index = 0;
  /** Of the current round of attempts. */
  #failures: string[] = [];
  /** Until the attempt times out, or until the next one. */
  #remainingMs = 0;
  #timeoutMs = ATTEMPT_TIMEOUT_MS;
  #deferralMs = 0;

  constructor(options: RecordRouteOptions) {
    this.#options = options;
  }

  get attempt(): DialledLink | null {
    return this.#attempt;
  }

  get isDeferring(): boolean {
    return this.#attempt !== null && this.#deferralMs > 0;
  }

  /** A link to the controller listener has opened. */
  start(): void {
    this.stop()?.close();
    this.#isActive = true;
    this.#deferralMs = DEFERRAL_MS;
    this.#dial();
  }

  /** The link has moved or closed. The caller takes over the attempt in progress. */
  stop(): DialledLink | null {
    const attempt = this.#attempt;
    this.#attempt = null;
    this.#isActive = false;
    this.#failures = [];
    return attempt;
  }

  setTarget(target: RecordTarget): void {
    if (JSON.stringify(target) === JSON.stringify(this.target)) return;
    this.target = target;
    this.#timeoutMs = ATTEMPT_TIMEOUT_MS;
    this.#index = this.#deferralMs = 0;
    this.#failures = [];
    // See `onConnected`: closing it now would leave no link at all.
    if (this.#attempt?.state === 'greeting') return;
    this.#attempt?.close();
    this.#attempt = null;
    this.#dial();
  }

  tick(): void {
    if (!this.#isActive) return;
    this.#deferralMs -= this.#options.tickMs;
    this.#remainingMs -= this.#options.tickMs;
    if (this.#remainingMs > 0) return;
    if (this.#attempt === null) this.#dial();
    else this.fail(`no response within ${this.#timeoutMs} ms`);
  }

  /** The peer closes the old link when it gets the attempt's hello, so the response must have time to arrive. */
  onConnected(): void {
    this.#remainingMs = this.#timeoutMs;
  }

  /** Ends the attempt in progress. */
  fail(reason: string): void {
    const attempt = this.#attempt!;
    attempt.close();
    this.#attempt = null;
    this.#failures.push(`${addressText(attempt.address)}: ${reason}`);
    this.#index++;
    if (this.#failures.length < this.#addresses().length) {
      this.#dial();
      return;
    }
    this.#remainingMs = RETRY_MS;
    this.#timeoutMs = longerTimeoutMs(this.#timeoutMs);
    this.#deferralMs = 0;
    this.#options.onUnreachable(this.#failures.splice(0).sort().join('; '));
  }

  #dial(): void {
    const addresses = this.#addresses();
    if (addresses.length === 0) return;
    this.#remainingMs = this.#timeoutMs;
    this.#attempt = this.#options.dial(addresses[this.#index % addresses.length]!, this.#timeoutMs);
  }

  #addresses(): readonly Address[] {
    if (!this.#isActive || typeof this.target === 'string') return [];
    const all = this.target
      .map((address) => ({ ...address, host: address.host || this.#options.trustedHost() }))
      .filter(({ host }) => host !== '');
    return [...new Map(all.map((address) => [addressText(address), address])).values()];
  }
}
