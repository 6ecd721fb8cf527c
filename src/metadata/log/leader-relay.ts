/**
 * Passes the notices of a leader on to the peers that have no link to it. Every fit broker reaches the controller, so one
 * node in between is enough.
 */
import type { Fitness } from '../../cluster/fitness';
import { type Codec, peerNotice } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import { decodeLeaders, encodeLeaders, type LeaderNotice, type LeaderTable } from '../leaders';

interface Relayed {
  readonly leaderId: number;
  /** Earlier notices of this leader are void. */
  readonly isComplete: boolean;
  readonly notices: readonly LeaderNotice[];
}

const HEADER_SIZE_BYTES = 5;

const relayedCodec: Codec<Relayed> = {
  encode({ isComplete, leaderId, notices }) {
    const header = Buffer.alloc(HEADER_SIZE_BYTES);
    header.writeInt32BE(leaderId);
    header[4] = isComplete ? 1 : 0;
    return Buffer.concat([header, encodeLeaders(notices)]);
  },
  decode: (bytes) => ({
    leaderId: bytes.readInt32BE(0),
    isComplete: bytes[4] === 1,
    // A receiver with a link to the leader does not read them.
    get notices() {
      return decodeLeaders(bytes.subarray(HEADER_SIZE_BYTES));
    },
  }),
};

/** Partitions that a third node leads, to which the receiver has no link. */
export const relayedNotice = peerNotice({
  name: 'metadata.leaders-relayed',
  body: relayedCodec,
});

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
    relayedNotice.handle(peers, (relayed) => {
      const { isComplete, leaderId } = relayed;
      // A direct notice may be newer.
      if (peers.peer(leaderId)?.hearsUs === true) return;
      const { notices } = relayed;
      if (isComplete) leaders.forgetLeader(leaderId);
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
      relayedNotice.send(peers, nodeId, {
        leaderId,
        isComplete: isComplete && at === 0,
        notices: notices.slice(at, at + leadersPerMessage),
      });
    }
  }
}
