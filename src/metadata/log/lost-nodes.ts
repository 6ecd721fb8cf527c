/**
 * Knows since when each node has been giving up its leaderships, because it has failed or is stopping.
 *
 * A dying process may close its clients' sockets before its links, so a client can know of a failure before this broker
 * does. A ping closes that gap: it is either answered, or lost with the link.
 */
import type { PeerIdentity, Peers } from '../../cluster/types';
import type { MonotonicClock } from '../../host/host';
import { pingCall } from './peer-messages';

/** Far longer than anyone waits for a ping, so that a slow peer is not asked again, and waited for again, at once. */
const PING_TIMEOUT_MS = 60_000;

/** A process that returns twice in this time has a bad link. Its losses are not new, and no request waits for them. */
const FLAPPING_MS = 60_000;

export interface Ping {
  readonly sentAtMs: number;
  isPending: boolean;
}

export interface LostNodesOptions {
  readonly peers: Pick<Peers, 'onRequest' | 'peer' | 'request' | 'self'>;
  readonly clock: Pick<MonotonicClock, 'nowMs'>;
  /** A ping has ended, or a node was lost or has returned. */
  readonly onChanged: () => void;
}

export class LostNodes {
  /** When the latest loss began. */
  latestMs = Number.NEGATIVE_INFINITY;
  readonly #options: LostNodesOptions;
  readonly #sinceMs = new Map<number, number>();
  readonly #pings = new Map<number, Ping>();
  /** The last two times at which contact with the node's current process was restored. */
  readonly #returns = new Map<number, { readonly bootId: string; readonly atMs: readonly number[] }>();

  constructor(options: LostNodesOptions) {
    this.#options = options;
    pingCall.handle(options.peers, (_request, respond) => respond(null));
  }

  /** undefined: the node is not lost, or has never been met. */
  sinceMs(nodeId: number): number | undefined {
    return this.#sinceMs.get(nodeId);
  }

  /** The node is this one or in contact with it, and is not stopping. */
  isPresent(nodeId: number): boolean {
    const { peers } = this.#options;
    if (this.#sinceMs.has(nodeId)) return false;
    return nodeId === peers.self.nodeId || peers.peer(nodeId)?.hearsUs === true;
  }

  /** Returns the ping that is on its way to the node, or sends one. null: there is no doubt to settle. */
  ping(nodeId: number): Ping | null {
    const { clock, peers } = this.#options;
    if (nodeId === peers.self.nodeId || !this.isPresent(nodeId) || this.#isFlapping(nodeId)) return null;
    const pending = this.#pings.get(nodeId);
    if (pending !== undefined) return pending;
    const ping = { sentAtMs: clock.nowMs(), isPending: true };
    this.#pings.set(nodeId, ping);
    pingCall.send(peers, nodeId, null, PING_TIMEOUT_MS, (error, _response) => {
      if (!ping.isPending) return;
      // A starting node rejects the ping, which proves as much as a response.
      if (error !== null && !error.isUnsupported && error.code !== 'TIMED_OUT') this.onLeaving(nodeId);
      this.#endPing(nodeId);
    });
    return ping;
  }

  /** The node is stopping, or its link has broken. */
  onLeaving(nodeId: number): void {
    if (!this.#sinceMs.has(nodeId)) this.#lose(nodeId);
  }

  /** The elections begin now, even if the link broke earlier. */
  onPeerDown({ nodeId }: PeerIdentity): void {
    this.#lose(nodeId);
    this.#endPing(nodeId);
  }

  onPeerUp({ bootId, nodeId }: PeerIdentity): void {
    const returns = this.#returns.get(nodeId);
    if (returns?.bootId !== bootId) this.#returns.set(nodeId, { bootId, atMs: [] });
    else if (this.#sinceMs.has(nodeId))
      this.#returns.set(nodeId, { bootId, atMs: [this.#options.clock.nowMs(), ...returns.atMs.slice(0, 1)] });
    this.#sinceMs.delete(nodeId);
    this.#endPing(nodeId);
  }

  #isFlapping(nodeId: number): boolean {
    const earlierMs = this.#returns.get(nodeId)?.atMs[1];
    return earlierMs !== undefined && this.#options.clock.nowMs() - earlierMs < FLAPPING_MS;
  }

  #lose(nodeId: number): void {
    const sinceMs = this.#isFlapping(nodeId) ? Number.NEGATIVE_INFINITY : this.#options.clock.nowMs();
    this.latestMs = Math.max(this.latestMs, sinceMs);
    this.#sinceMs.set(nodeId, sinceMs);
  }

  #endPing(nodeId: number): void {
    const ping = this.#pings.get(nodeId);
    if (ping !== undefined) ping.isPending = false;
    this.#pings.delete(nodeId);
    this.#options.onChanged();
  }
}
