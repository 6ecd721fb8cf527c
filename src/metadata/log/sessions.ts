/**
 * The controller fences a broker that it has not heard from for a session timeout. A broker that finds itself
 * fenced in the log registers again, so the controller never unfences one. Every broker keeps the times, so
 * that the next controller has them.
 */
import type { PeerIdentity, Peers } from '../../cluster/types';
import type { MonotonicClock, Timer } from '../../host/host';
import type { BrokerImage } from '../types';

export interface BrokerSessionsOptions {
  readonly peers: Peers;
  readonly clock: MonotonicClock;
  readonly sessionTimeoutMs: number;
  readonly isController: () => boolean;
  readonly brokers: () => ReadonlyMap<number, BrokerImage>;
  readonly fence: (brokerId: number, incarnation: string) => void;
}

/** A broker that was merely slow is back within this time, so clients need not be told. */
const GONE_AFTER_MS = 500;

export class BrokerSessions {
  readonly #options: BrokerSessionsOptions;
  readonly #timers = new Map<number, Timer>();
  readonly #lostAtMs = new Map<number, number>();
  /** A node that was found before `#startMs` has no entry. */
  readonly #foundAtMs = new Map<number, number>();
  readonly #startMs: number;

  constructor(options: BrokerSessionsOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
  }

  close(): void {
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  /** How long this broker has been out of contact with `nodeId`; 0 while in contact. */
  awayMs(nodeId: number): number {
    const lostAtMs = this.#lostAtMs.get(nodeId);
    return lostAtMs === undefined ? 0 : this.#options.clock.nowMs() - lostAtMs;
  }

  /** How long this broker has been in contact with `nodeId` without a break; 0 while out of contact. */
  presentMs(nodeId: number): number {
    if (this.#lostAtMs.has(nodeId)) return 0;
    return this.#options.clock.nowMs() - (this.#foundAtMs.get(nodeId) ?? this.#startMs);
  }

  /** Clients should no longer be sent to that broker, though its session may not have ended. */
  isGone(nodeId: number): boolean {
    return this.awayMs(nodeId) >= GONE_AFTER_MS;
  }

  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#foundAtMs.set(nodeId, this.#options.clock.nowMs());
    this.#lostAtMs.delete(nodeId);
    this.#timers.get(nodeId)?.cancel();
    this.#timers.delete(nodeId);
  }

  onPeerDown({ nodeId }: PeerIdentity): void {
    if (this.#timers.has(nodeId)) return;
    const { clock, sessionTimeoutMs } = this.#options;
    if (!this.#lostAtMs.has(nodeId)) this.#lostAtMs.set(nodeId, clock.nowMs());
    this.#timers.set(
      nodeId,
      clock.after(sessionTimeoutMs, () => {
        this.#timers.delete(nodeId);
        this.#end(nodeId);
      }),
    );
  }

  /** This broker became the controller: unreachable brokers get a whole session timeout from now on. */
  onController(): void {
    const { peers, brokers } = this.#options;
    for (const { id } of brokers().values()) {
      if (id === peers.self.nodeId || peers.peer(id)?.hearsUs === true) continue;
      this.onPeerDown({ nodeId: id, incarnation: '', bootId: '' });
    }
  }

  #end(nodeId: number): void {
    const { brokers, fence, isController } = this.#options;
    const broker = brokers().get(nodeId);
    if (isController() && broker !== undefined && !broker.isFenced) fence(nodeId, broker.incarnation);
  }
}
