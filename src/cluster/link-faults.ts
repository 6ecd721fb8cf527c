/** The links in the cluster that cannot be opened because of security settings, as far as this node can learn. */
import type { LinkFaultReport } from '../telemetry/reports';
import { type DialFault, REASON_LENGTH_MAX } from './dial-rejections';
import { json, peerNotice } from './peer-message';
import type { PeerIdentity, Peers } from './types';

export interface LinkFault extends DialFault {
  readonly fromId: number;
  readonly toId: number;
}

/** The links from and to the sender whose login or handshake keeps failing. It replaces the previous list. */
const faultsNotice = peerNotice({
  name: 'link.faults',
  body: json<readonly LinkFault[]>(),
});

/** Two links with each node that a cluster may have. */
const FAULTS_PER_NODE_MAX = 2_000;

type LinkPeers = Pick<Peers, 'onTold' | 'peers' | 'self' | 'tell'>;

export class LinkFaults {
  readonly #peers: LinkPeers;
  /** By the node at the other end. */
  readonly #own = new Map<number, readonly LinkFault[]>();
  /** By the peer that has reported them. */
  readonly #reported = new Map<number, readonly LinkFault[]>();

  constructor(peers: LinkPeers) {
    this.#peers = peers;
    faultsNotice.handle(peers, (faults, { nodeId }) => {
      const checked = faults.slice(0, FAULTS_PER_NODE_MAX).map(({ fromId, isCertain, reason, toId }) => ({
        fromId: Number(fromId),
        toId: Number(toId),
        reason: String(reason).slice(0, REASON_LENGTH_MAX),
        isCertain,
      }));
      this.#reported.set(nodeId, checked);
    });
  }

  setOwn(nodeId: number, faults: readonly LinkFault[]): void {
    if (faults.length === 0) this.#own.delete(nodeId);
    else this.#own.set(nodeId, faults);
    for (const { identity } of this.#peers.peers()) this.#tell(identity.nodeId);
  }

  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#reported.delete(nodeId);
    if (this.#own.size > 0) this.#tell(nodeId);
  }

  onPeerDown({ nodeId }: PeerIdentity): void {
    this.#reported.delete(nodeId);
  }

  /** @param isMember  Whether a node is this one, or is in contact with it or with one of its peers. */
  list(isMember: (nodeId: number) => boolean): LinkFaultReport[] {
    return withSuspects([...this.#reported.values(), ...this.#own.values()].flat(), isMember);
  }

  #tell(nodeId: number): void {
    faultsNotice.send(this.#peers, nodeId, [...this.#own.values()].flat());
  }
}

/**
 * Of the two ends of a link, the suspect is the one that is locked out of the cluster, or else the one that has faults
 * with more nodes, or else both. So one broker with a wrong certificate does not make the others unready.
 */
export function withSuspects(
  all: readonly LinkFault[],
  isMember: (nodeId: number) => boolean,
): LinkFaultReport[] {
  const real = all.filter(({ isCertain, toId }) => isCertain || isMember(toId));
  const faults = [...new Map(real.map((fault) => [`${fault.fromId}>${fault.toId}`, fault])).values()];
  const partners = new Map<number, Set<number>>();
  for (const { fromId, toId } of faults) {
    partners.set(fromId, (partners.get(fromId) ?? new Set<number>()).add(toId));
    partners.set(toId, (partners.get(toId) ?? new Set<number>()).add(fromId));
  }
  const weightOf = (id: number): number => (isMember(id) ? partners.get(id)!.size : Number.POSITIVE_INFINITY);
  return faults
    .sort((one, other) => one.fromId - other.fromId || one.toId - other.toId)
    .map(({ fromId, reason, toId }) => ({
      fromId,
      toId,
      suspectIds: [fromId, toId].filter((id) => weightOf(id) === Math.max(weightOf(fromId), weightOf(toId))),
      message: `Node ${fromId} cannot open a link to node ${toId}: ${reason}`,
    }));
}
