/**
 * Brings one broker into a cluster: exchanges views with the others and decides by the rule in
 * `formation.ts`. Afterwards it tells brokers without a cluster about this one.
 */
import type { ReplicaId } from '../../raft';
import {
  contradictionOf,
  type ExpectedVoters,
  type FormationStep,
  type FormationView,
  formationStep,
  foundingOf,
} from './formation';
import { LinkFormatError } from './frame-reader';
import { json, peerNotice } from './peer-message';
import type { PeerIdentity, Peers } from './types';

/** The sender's view of the cluster, from which nodes decide to found or join it. */
const viewNotice = peerNotice({ name: 'cluster.forming', body: json<FormationView>() });

export type Formed = Extract<FormationStep, { clusterId: string }>;

export interface FormingOptions {
  readonly peers: Peers;
  readonly isVoter: boolean;
  readonly expected: ExpectedVoters;
  /** See `formationStep`. */
  readonly foundingNodes?: number;
  /** No cluster is founded without contact with this node. */
  readonly awaitedId?: number | null;
  /** From `cluster.id` or `initial.cluster.id`; null: any. */
  readonly wantedClusterId?: string | null;
  /** No cluster is founded before `endDelay`. */
  readonly isDelayed?: boolean;
  /** The decision of an earlier process with this directory; null: none yet. */
  readonly joined: { readonly clusterId: string; readonly voters: readonly ReplicaId[] } | null;
  /** Stores the decision and calls `kept` when it is durable; only then do the other brokers learn of it. */
  readonly keep: (formed: Formed, kept: () => void) => void;
}

export class Forming {
  readonly #options: FormingOptions;
  #own: FormationView;
  readonly #others = new Map<number, FormationView>();
  #isDecided: boolean;
  #isDelayed: boolean;
  #memberSeen: number | null = null;

  constructor(options: FormingOptions) {
    const { peers, isVoter, joined } = options;
    const { nodeId, incarnation } = peers.self;
    this.#options = options;
    this.#isDecided = joined !== null;
    this.#isDelayed = options.isDelayed ?? false;
    this.#own = {
      nodeId,
      incarnation,
      isVoter,
      clusterId: joined?.clusterId ?? null,
      voters: joined?.voters ?? [],
      expected: options.expected,
      ...(options.wantedClusterId == null ? {} : { wantedClusterId: options.wantedClusterId }),
    };
    viewNotice.handle(peers, (view, from) => this.#onView(checkedView(from, view)));
    this.#decide();
  }

  /** null before the decision. */
  get clusterId(): string | null {
    return this.#own.clusterId;
  }

  /** See `foundingOf`; null before the decision. */
  get founding(): string | null {
    return this.#own.clusterId === null ? null : foundingOf(this.#own.voters);
  }

  /** A node that has a cluster and has dialled this one before its decision; null if none has. */
  get memberSeen(): number | null {
    return this.#memberSeen;
  }

  /** This node will join the cluster of that one, and found none, however long their contact takes. */
  seeMember(nodeId: number): void {
    this.#memberSeen = nodeId;
    if (this.#own.hasSeenMember === true) return;
    this.#own = { ...this.#own, hasSeenMember: true };
    this.#tellAll();
  }

  endDelay(): void {
    this.#isDelayed = false;
    this.#decide();
  }

  /** Expected voters that were not seen yet, for the log. */
  get missing(): readonly number[] {
    const seen = new Set(this.#own.voters.map(({ nodeId }) => nodeId));
    return (this.#options.expected.nodeIds ?? []).filter((nodeId) => !seen.has(nodeId));
  }

  /** The views of the nodes that are in contact. */
  get others(): readonly FormationView[] {
    return [...this.#others.values()];
  }

  get isAwaiting(): boolean {
    const { awaitedId = null } = this.#options;
    return awaitedId !== null && awaitedId !== this.#own.nodeId && !this.#others.has(awaitedId);
  }

  /** See `contradictionOf`. */
  get contradiction(): string | null {
    return contradictionOf(this.#own, this.#others.values());
  }

  /** This broker has turned out to be one of the expected voters. */
  vote(): void {
    if (this.#isDecided) return;
    this.#own = { ...this.#own, isVoter: true };
    this.#decide();
  }

  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#tell(nodeId);
  }

  /** Drops the view of that process: the next one may have another disk. */
  onPeerDown({ nodeId }: PeerIdentity): void {
    if (this.#others.delete(nodeId)) this.#decide();
  }

  #onView(view: FormationView): void {
    this.#others.set(view.nodeId, view);
    this.#decide();
  }

  #decide(): void {
    if (this.#isDecided) return;
    const { expected } = this.#options;
    const foundingNodes = this.isAwaiting ? 0 : this.#options.foundingNodes;
    const step = formationStep(this.#own, this.others, expected, this.#isDelayed ? 0 : foundingNodes);
    if (step.kind === 'wait') {
      this.#see(step.voters);
      return;
    }
    this.#isDecided = true;
    this.#options.keep(step, () => {
      this.#own = { ...this.#own, clusterId: step.clusterId, voters: step.voters };
      this.#tellAll();
    });
  }

  #see(voters: readonly ReplicaId[]): void {
    if (JSON.stringify(voters) === JSON.stringify(this.#own.voters)) return;
    this.#own = { ...this.#own, voters };
    this.#tellAll();
    // After the last missing voter all views may agree already.
    this.#decide();
  }

  #tellAll(): void {
    for (const { identity } of this.#options.peers.peers()) this.#tell(identity.nodeId);
  }

  #tell(nodeId: number): void {
    viewNotice.send(this.#options.peers, nodeId, this.#own);
  }
}

/** Views are kept and read again later, so an invalid one must be rejected now. @throws LinkFormatError */
function checkedView(from: PeerIdentity, view: FormationView): FormationView {
  const isReplica = (id: ReplicaId): boolean =>
    Number.isInteger(id?.nodeId) && typeof id.incarnation === 'string';
  const isValid =
    isReplica(view) &&
    view.nodeId === from.nodeId &&
    (view.clusterId === null || typeof view.clusterId === 'string') &&
    Array.isArray(view.voters) &&
    view.voters.every(isReplica) &&
    typeof (view.wantedClusterId ?? '') === 'string' &&
    (view.expected === undefined || view.expected?.nodeIds === null || Array.isArray(view.expected?.nodeIds));
  if (!isValid) throw new LinkFormatError('an invalid view of the cluster');
  return view;
}
