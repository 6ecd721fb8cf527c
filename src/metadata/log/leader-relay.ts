/**
 * Passes the notices of a leader on to the peers that have no link to it. Every fit broker reaches the controller, so one
 * node in between is enough.
 */
import type { Fitness } from '../../cluster/fitness';
import type { Peers } from '../../cluster/types';
import { decodeLeaders, encodeLeaders, type LeaderNotice, type LeaderTable } from '../leaders';

/** The body is the leader's node id, a byte that is 1 if earlier notices are void, and the notices. */
const RELAYED = 'metadata.leaders-relayed';
const HEADER_SIZE_BYTES = 5;

export interface LeaderRelayOptions {
  readonly peers: Pick<Peers, 'onTold' | 'peer' | 'peers' | 'tell'>;
  readonly fitness: Pick<Fitness, 'isReachedByAllPeers' | 'reaches'>;
  readonly leaders: LeaderTable;
  readonly leadersPerMessage: number;
}

export class LeaderRelay {
  readonly #options: LeaderRelayOptions;
  /** For the node id of each leader, the peers that get its notices from this node. */
  readonly #receivers = new Map<number, Set<number>>();

  constructor(options: LeaderRelayOptions) {
    const { leaders, peers } = options;
    this.#options = options;
    peers.onTold(RELAYED, (_from, body) => {
      const leaderId = body.readInt32BE(0);
      // A direct notice may be newer.
      if (peers.peer(leaderId)?.hearsUs === true) return;
      const notices = decodeLeaders(body.subarray(HEADER_SIZE_BYTES));
      if (body[4] === 1) leaders.forgetLeader(leaderId);
      leaders.note(notices);
    });
  }

  /** Called periodically. A peer that has lost its link to a leader first gets all partitions of that leader. */
  update(): void {
    const { fitness, leaders, peers } = this.#options;
    const nodeIds = [...peers.peers()].flatMap(({ hearsUs, identity }) => (hearsUs ? identity.nodeId : []));
    for (const leaderId of nodeIds) {
      if (fitness.isReachedByAllPeers(leaderId)) {
        this.#receivers.delete(leaderId);
        continue;
      }
      const before = this.#receivers.get(leaderId);
      const receivers = new Set(nodeIds.filter((nodeId) => !fitness.reaches(nodeId, leaderId)));
      this.#receivers.set(leaderId, receivers);
      for (const nodeId of receivers) {
        if (before?.has(nodeId) !== true) this.#send(nodeId, leaderId, [...leaders.ledBy(leaderId)], true);
      }
    }
  }

  forward(leaderId: number, notices: readonly LeaderNotice[]): void {
    for (const nodeId of this.#receivers.get(leaderId) ?? []) this.#send(nodeId, leaderId, notices, false);
  }

  /** Notices from or to this peer may have been lost. */
  restart(nodeId: number): void {
    this.#receivers.delete(nodeId);
    for (const receivers of this.#receivers.values()) receivers.delete(nodeId);
  }

  #send(nodeId: number, leaderId: number, notices: readonly LeaderNotice[], isComplete: boolean): void {
    const { leadersPerMessage, peers } = this.#options;
    for (let at = 0; at === 0 || at < notices.length; at += leadersPerMessage) {
      const header = Buffer.alloc(HEADER_SIZE_BYTES);
      header.writeInt32BE(leaderId);
      header[4] = isComplete && at === 0 ? 1 : 0;
      peers.tell(
        nodeId,
        RELAYED,
        Buffer.concat([header, encodeLeaders(notices.slice(at, at + leadersPerMessage))]),
      );
    }
  }
}
