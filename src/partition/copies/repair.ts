/**
 * Repair of a damaged log from other replicas. The damaged replica may have lost entries that it had
 * acknowledged, so it takes no part in its Raft group: it does not vote, campaign or acknowledge. It asks the
 * other brokers for the whole log, and the leader copies it (`rebuild-source.ts`).
 */
import { sameReplica } from '../../../raft';
import type { LogKey, StoredLog } from '../../../storage';
import { TERM_MAX } from '../../cluster/message-codec';
import { json, peerNotice } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { ReplicaContext } from '../context';
import { Deadline } from '../deadlines';
import type { RaftMembership } from '../raft/membership';
import type { CopiedReplica, RebuildSource } from './rebuild-source';

/** The sender's log is damaged, and needs a whole copy from the leader. */
const repairNotice = peerNotice({
  name: 'partition.repair',
  body: json<PendingRequest>(),
});

const INTERVAL_MS = 500;

interface PendingRequest {
  readonly key: LogKey;
  /**
   * The last term that the damaged replica knows. A leader of an older term may lack entries that were
   * acknowledged since.
   */
  readonly term: number;
  /** The end of a damaged log. Absent for a dropped or fenced one. */
  readonly lastIndex?: number | undefined;
}

export interface DamagedReplica {
  readonly log: StoredLog;
  readonly membership: RaftMembership;
}

/** Keeps sending the request to the other brokers until the replica no longer awaits a repair. */
export class RepairRequest extends Deadline {
  readonly #context: Pick<ReplicaContext, 'peers' | 'self' | 'wheel'>;
  readonly #replica: DamagedReplica;
  readonly #leaderIds: readonly number[];

  /** @param leaderIds  Nodes that may lead although the assignment here does not name them. */
  constructor(
    context: Pick<ReplicaContext, 'peers' | 'self' | 'wheel'>,
    replica: DamagedReplica,
    leaderIds: readonly number[] = [],
  ) {
    super();
    this.#leaderIds = leaderIds;
    this.#context = context;
    this.#replica = replica;
    this.onDeadline();
  }

  override onDeadline(): void {
    const { log, membership } = this.#replica;
    const { awaitsRepair, replicas } = membership;
    if (!awaitsRepair) return;
    const { peers, self, wheel } = this.#context;
    const lastIndex = log.isDropped || membership.isFenced ? undefined : log.lastIndex;
    const send = repairNotice.prepare(peers, { key: log.key, term: log.hardState.term, lastIndex });
    for (const nodeId of new Set([...replicas, ...this.#leaderIds])) if (nodeId !== self.nodeId) send(nodeId);
    wheel.add(this, INTERVAL_MS);
  }
}

/** Handles repair requests from corrupt replicas on other brokers. */
export function respondToRepairs<Replica extends CopiedReplica>(
  peers: Pick<Peers, 'onTold'>,
  find: (key: LogKey) => Replica | undefined,
  rebuilds: Pick<RebuildSource, 'want'>,
  onDamagedPeer?: (replica: Replica, nodeId: number) => void,
): void {
  repairNotice.handle(peers, ({ key, lastIndex, term }, { nodeId, incarnation }) => {
    if (!Number.isInteger(term) || term > TERM_MAX) throw new RangeError('invalid term');
    const replica = find(key);
    if (replica === undefined) return;
    if (lastIndex !== undefined) onDamagedPeer?.(replica, nodeId);
    const { member } = replica.membership;
    if (member?.node.role !== 'leader') return;
    const from = { nodeId, incarnation };
    // The damaged replica is no longer a member, and will be removed.
    if (!member.node.state.progress.some(({ id }) => sameReplica(id, from))) return;
    // A log may be dropped only after a commit without it, which an idle partition would never have.
    if (lastIndex === member.node.lastIndex) replica.proposeNoop();
    if (term <= member.node.term) rebuilds.want(replica, from, true);
    // This leader is out of date: the notice makes it step down, and the next leader will do the repair.
    else member.step({ kind: 'term-notice', from, to: member.node.state.self, term });
  });
}
