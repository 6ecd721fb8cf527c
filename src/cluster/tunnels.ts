/**
 * Byte streams between brokers, multiplexed over their links. A tunnel is opened by a peer request, and lasts at most
 * as long as the contact in which it was opened.
 */
import type { Host } from '../host/host';
import { CHUNK_SIZE_BYTES_MAX, Tunnel, TunnelFrame } from './tunnel';
import {
  type OpenRequest,
  openCall,
  type ReceivedFrame,
  toAcceptorNotice,
  toOpenerNotice,
} from './tunnel-messages';
import type { PeerListener, Peers } from './types';

/** Tunnels that one broker may have open to another. */
export const TUNNELS_PER_PEER_MAX = 1_000;
/** The acceptor may keep a header for as long as its tunnel is open. */
export const OPEN_HEADER_SIZE_BYTES_MAX = 16 * 1024;
/** Chunks wait while more than this is unsent on the link, so that they do not delay replication for long. */
const LINK_BACKLOG_BYTES_MAX = 4 * 1024 * 1024;

/** A retry may succeed. */
export class TunnelError extends Error {
  override readonly name = 'TunnelError';
}

export interface TunnelsOptions {
  readonly peers: Peers;
  readonly host: Pick<Host, 'endOfTurn'>;
  /** The backlog at which a link breaks. */
  readonly unsentSizeBytesMax: number;
  /** Sets the receiver of a tunnel that a peer opens and returns null, or returns the reason to reject it. */
  accept(tunnel: Tunnel, header: Buffer): string | null;
}

interface PeerTunnels {
  readonly opened: Map<number, Tunnel>;
  readonly accepted: Map<number, Tunnel>;
  /** Tunnels with a chunk to send, in the order of their turns. */
  readonly scheduled: Set<Tunnel>;
  isWaitingForRoom: boolean;
}

export class Tunnels implements Pick<PeerListener, 'onPeerUp' | 'onPeerDown'> {
  readonly #options: TunnelsOptions;
  readonly #byPeer = new Map<number, PeerTunnels>();
  #lastId = 0;

  constructor(options: TunnelsOptions) {
    this.#options = options;
    const { peers } = options;
    openCall.handle(peers, (request, respond, { nodeId }) => respond(this.#accept(nodeId, request)));
    toAcceptorNotice.handle(peers, (frame, { nodeId }) => deliver(this.#byPeer.get(nodeId)?.accepted, frame));
    toOpenerNotice.handle(peers, (frame, { nodeId }) => deliver(this.#byPeer.get(nodeId)?.opened, frame));
  }

  /** Open tunnels, in both directions. */
  get count(): number {
    return [...this.#byPeer.values()].reduce(
      (sum, { accepted, opened }) => sum + accepted.size + opened.size,
      0,
    );
  }

  /** `header` goes to the peer's `accept`, which must not write before it returns. `done` must set the receiver. */
  open(
    nodeId: number,
    header: Buffer,
    timeoutMs: number,
    done: (result: Tunnel | TunnelError) => void,
  ): void {
    const { host, peers } = this.#options;
    // The size is checked here too, because a header is sent without waiting for room on the link.
    const reason = peers.peer(nodeId) === undefined ? 'there is no link to it' : checkSize(header);
    if (reason !== null) {
      host.endOfTurn(() => done(new TunnelError(reason)));
      return;
    }
    const id = ++this.#lastId;
    openCall.send(peers, nodeId, { id, header }, timeoutMs, (error, rejection) => {
      // The peer may still accept it.
      if (error?.code === 'TIMED_OUT') toAcceptorNotice.send(peers, nodeId, { kind: TunnelFrame.close, id });
      if (error !== null) done(new TunnelError(error.message));
      else if (rejection !== null) done(new TunnelError(rejection));
      else done(this.#create(nodeId, 'opened', id));
    });
  }

  /** Frames of the previous contact may be lost. The peer gets the same event and closes its ends. */
  onPeerUp({ nodeId }: { readonly nodeId: number }): void {
    this.#abandon(nodeId);
  }

  onPeerDown({ nodeId }: { readonly nodeId: number }): void {
    this.#abandon(nodeId);
  }

  close(): void {
    for (const nodeId of [...this.#byPeer.keys()]) for (const tunnel of this.#with(nodeId)) tunnel.destroy();
  }

  #abandon(nodeId: number): void {
    for (const tunnel of this.#with(nodeId)) tunnel.abandon();
    this.#byPeer.delete(nodeId);
  }

  #with(nodeId: number): Tunnel[] {
    const state = this.#byPeer.get(nodeId);
    return state === undefined ? [] : [...state.opened.values(), ...state.accepted.values()];
  }

  #accept(nodeId: number, request: OpenRequest | null): string | null {
    if (this.#options.peers.peer(nodeId)?.withholdsRecords === true)
      return 'it does not send records over the controller listener, which is less protected than its inter-broker listener';
    if (request === null) return 'the request is truncated';
    const { header, id } = request;
    const sizeError = checkSize(header);
    if (sizeError !== null) return sizeError;
    const accepted = this.#byPeer.get(nodeId)?.accepted;
    if (accepted?.has(id)) return `tunnel ${id} is already open`;
    if (accepted?.size === TUNNELS_PER_PEER_MAX)
      return `it has reached the limit of ${TUNNELS_PER_PEER_MAX} forwarded connections from this broker`;
    const tunnel = this.#create(nodeId, 'accepted', id);
    const rejection = this.#options.accept(tunnel, header);
    if (rejection !== null) tunnel.abandon();
    return rejection;
  }

  #create(nodeId: number, role: 'opened' | 'accepted', id: number): Tunnel {
    const { host, peers } = this.#options;
    const state = this.#byPeer.get(nodeId) ?? {
      opened: new Map(),
      accepted: new Map(),
      scheduled: new Set(),
      isWaitingForRoom: false,
    };
    this.#byPeer.set(nodeId, state);
    const notice = role === 'opened' ? toAcceptorNotice : toOpenerNotice;
    const tunnel: Tunnel = new Tunnel({
      send: (kind, data) => notice.send(peers, nodeId, { kind, id, data }),
      schedule: () => {
        state.scheduled.add(tunnel);
        this.#sendWhenRoom(nodeId, state);
      },
      release: () => {
        state[role].delete(id);
        state.scheduled.delete(tunnel);
      },
      endOfTurn: (run) => host.endOfTurn(run),
    });
    state[role].set(id, tunnel);
    return tunnel;
  }

  /** Adds less than two chunks at a time, so that no number of tunnels can break the link by its backlog. */
  #sendWhenRoom(nodeId: number, state: PeerTunnels): void {
    if (state.isWaitingForRoom || state.scheduled.size === 0) return;
    state.isWaitingForRoom = true;
    const { peers, unsentSizeBytesMax } = this.#options;
    const send = (): void => {
      state.isWaitingForRoom = false;
      let sizeBytes = 0;
      for (const tunnel of state.scheduled) {
        state.scheduled.delete(tunnel);
        sizeBytes += tunnel.sendChunk();
        if (sizeBytes >= CHUNK_SIZE_BYTES_MAX) break;
      }
      this.#sendWhenRoom(nodeId, state);
    };
    peers.whenRoom(nodeId, Math.min(LINK_BACKLOG_BYTES_MAX, unsentSizeBytesMax / 4), send, 'clients');
  }
}

/** Returns the reason to reject the header, or null. */
function checkSize({ length }: Buffer): string | null {
  if (length <= OPEN_HEADER_SIZE_BYTES_MAX) return null;
  return `the tunnel header has ${length} bytes; the limit is ${OPEN_HEADER_SIZE_BYTES_MAX}`;
}

/** Frames for unknown tunnels are ignored: they have crossed a close frame. */
function deliver(tunnels: ReadonlyMap<number, Tunnel> | undefined, frame: ReceivedFrame | null): void {
  if (frame !== null) tunnels?.get(frame.id)?.onFrame(frame.kind, frame.data);
}
