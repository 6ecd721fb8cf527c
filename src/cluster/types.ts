/**
 * The interface between the brokers of one cluster (docs/internals/decisions/0013-brokers-of-one-cluster.md).
 * `peers.ts` implements `Peers` over the host's network.
 */
import type { Message } from '../../raft';
import type { LogEntry, LogKey } from '../../storage';
import type { Lease } from '../base/lease';
import type { BodyFlow } from './link-frames';

/** Code that uses `bytes` after the call that has passed the entry must own its lease, if it has one. */
export interface LeasedEntry extends LogEntry {
  readonly lease?: Lease | null;
}

/**
 * A process of a broker. The incarnation changes with a wiped data directory, the boot id with every start.
 */
export interface PeerIdentity {
  readonly nodeId: number;
  readonly incarnation: string;
  readonly bootId: string;
}

export type RaftMessage = Message<LeasedEntry>;

/** The present state of a peer. */
export interface PeerState {
  readonly identity: PeerIdentity;
  /** Bytes arrived from it within the silence limit. */
  readonly isHeard: boolean;
  /** The address from which it dialled this broker; '' if it has not. */
  readonly remoteAddress: string;
  /** It reported within the silence limit that it hears this node: messages to it arrive. */
  readonly hearsUs: boolean;
  /** There is no contact, and its port has refused the last connection. */
  readonly refusesConnections?: boolean;
  /** Bytes to it that the network has not taken yet. */
  readonly unsentSizeBytes: number;
  /** The link to it is too weakly protected for `RecordTraffic`, which is dropped. `onPeerUp` follows when that ends. */
  readonly withholdsRecords?: boolean;
}

/** The part of the traffic that must not use a weaker listener than the inter-broker listener. */
export interface RecordTraffic {
  includesLog(key: LogKey): boolean;
  /** For notices and requests. */
  includesBody(topic: string, body: Buffer): boolean;
}

/** Calls come from the event loop, never from inside a call of `Peers`. */
export interface PeerListener {
  /**
   * `message.from` is the sender as identified by its link. The receiver owns the bytes of the entries. It may release
   * the lease of each entry once; memory that it does not release is garbage.
   */
  onMessage(key: LogKey, message: RaftMessage): void;
  /**
   * A new contact: the first one, one after a break, or one with the node's next process. Earlier
   * messages in either direction may be lost. Later ones arrive without gaps until `onPeerDown` or the
   * next `onPeerUp`. They keep their order, except that a log with waiting batches, or one of the
   * `BULK_TOPICS`, may fall behind the rest.
   */
  onPeerUp(peer: PeerIdentity): void;
  /**
   * The process refuses connections, was silent for the silence limit, or reports that it does not hear this
   * node. Contact is mutual, so that a leader and its follower learn of the same break. `peer(…)` agrees with
   * the last of these calls. `onPeerUp` follows when both hear each other again.
   */
  onPeerDown(peer: PeerIdentity): void;
}

/** Why a request got no response. `NOT_SENT`: it had no effect at the peer; otherwise its effect is unknown. */
export class PeerRequestError extends Error {
  override readonly name = 'PeerRequestError';

  constructor(
    readonly code: 'NOT_SENT' | 'LOST' | 'TIMED_OUT',
    message: string,
    /** The peer's version has no handler for the topic. */
    readonly isUnsupported = false,
  ) {
    super(message);
  }
}

export interface Peers {
  readonly self: PeerIdentity;
  /** The factor by which stalls of this node or its peers have raised the silence limit. Left out: 1. */
  readonly slowdown?: number;
  /** undefined: no contact since this process started. */
  peer(nodeId: number): PeerState | undefined;
  peers(): Iterable<PeerState>;
  /**
   * Sends to the replica `message.to`; all messages of one turn of the event loop leave in one write
   * for each peer. Without a link, or with too many unsent bytes, the message is dropped, and
   * `onPeerUp` follows before any later one arrives. The link retains the leases of the entries until it has
   * sent them. The bytes of an entry without a lease must never change.
   */
  send(key: LogKey, message: RaftMessage): void;
  /**
   * Calls `run` once, from the event loop, when at most `sizeBytesMax` bytes to this node are unsent, or when
   * the link is gone. For senders without a natural limit: more than `cluster.unsent.bytes` break the link.
   * So that other senders cannot starve the caller, it is enough that as many bytes have left since the call,
   * if half of that limit is free.
   *
   * @param flow  Instead, ignores the backlogs of all other flows.
   */
  whenRoom(nodeId: number, sizeBytesMax: number, run: () => void, flow?: BodyFlow): void;
  /** False: the log has its share of the link's backlog, and these entries should wait for `whenRoom`. */
  hasRoom(nodeId: number, key: LogKey, entries: readonly LogEntry[]): boolean;
  /**
   * Another node has declared this peer down. While it is silent here too, the limit applies without the
   * extension for earlier false positives; the next message from it ends that.
   */
  doubt(nodeId: number): void;
  /** For each step of long work that cannot yield to the event loop: replaces a heartbeat that is overdue. */
  keepAlive?(): void;
  /** Sends a one-way notice; `topic` selects the handler. Dropped under the same conditions as `send`. */
  tell(nodeId: number, topic: string, body: Buffer): void;
  /** Sends a request. `done` is called once. `timeoutMs` limits the wait, not the work of the peer. */
  request(
    nodeId: number,
    topic: string,
    body: Buffer,
    timeoutMs: number,
    done: (error: PeerRequestError | null, response: Buffer | null) => void,
  ): void;
  /** Sets the handler for notices of a topic. One for each topic. */
  onTold(topic: string, take: (from: PeerIdentity, body: Buffer) => void): void;
  /**
   * Sets the handler for requests of a topic; it responds once, immediately or later. Requests do not wait
   * for earlier responses.
   */
  onRequest(
    topic: string,
    take: (from: PeerIdentity, body: Buffer, respond: (body: Buffer) => void) => void,
  ): void;
}

/** Sends and handles requests, over a link or through a `Relay`. */
export type PeerRequester = Pick<Peers, 'self' | 'request' | 'onRequest'>;
