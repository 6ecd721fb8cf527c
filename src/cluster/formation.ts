/**
 * The rule by which brokers form a cluster (docs/internals/decisions/0013-brokers-of-one-cluster.md). Every broker
 * applies it to what it has seen of the others, and all reach the same result.
 */
import type { ReplicaId } from '../../raft';

/** A broker's view, sent to all others until it has a cluster, and afterwards to those without one. */
export interface FormationView {
  readonly nodeId: number;
  readonly incarnation: string;
  /** Whether it is a voter of the metadata log. */
  readonly isVoter: boolean;
  /** null: none yet. */
  readonly clusterId: string | null;
  /**
   * The first voters of `clusterId`; without a cluster, the voters seen so far, this
   * one included. By node id.
   */
  readonly voters: readonly ReplicaId[];
  /** The id that its configuration gives to a new cluster; left out: any. */
  readonly wantedClusterId?: string;
  /** A member of a cluster has dialled it, so no cluster may be founded, however long their contact takes. */
  readonly hasSeenMember?: boolean;
  /** The voters that it waits for. Only to explain why no cluster is founded. */
  readonly expected?: ExpectedVoters;
}

export interface ExpectedVoters {
  /** Known node ids, or null: then any `count` voters will do. */
  readonly nodeIds: readonly number[] | null;
  readonly count: number;
}

export type FormationStep =
  | { readonly kind: 'wait'; readonly voters: readonly ReplicaId[] }
  /** `voters`: the first voters of the metadata log. */
  | { readonly kind: 'join' | 'found'; readonly clusterId: string; readonly voters: readonly ReplicaId[] };

/**
 * An existing cluster is joined. A new one is founded when all expected voters are seen, none has a cluster,
 * and all of them see the same incarnations. The id follows from these, so a broker that decides later, or
 * again after a crash, gets the same id.
 *
 * @param foundingNodes  How many nodes must be seen, voters or not; 0: no cluster may be founded.
 */
export function formationStep(
  self: FormationView,
  others: Iterable<FormationView>,
  expected: ExpectedVoters,
  foundingNodes = 1,
): FormationStep {
  const all = [self, ...others];
  const formed = all.find(({ clusterId }) => clusterId !== null);
  if (formed !== undefined) return { kind: 'join', clusterId: formed.clusterId!, voters: formed.voters };
  const seen = all.filter(
    ({ isVoter, nodeId }) => isVoter && (expected.nodeIds === null || expected.nodeIds.includes(nodeId)),
  );
  const voters = seen
    .map(({ nodeId, incarnation }) => ({ nodeId, incarnation }))
    .sort((left, right) => left.nodeId - right.nodeId);
  const text = textOf(voters);
  const isAgreed = seen.every((view) => view === self || textOf(view.voters) === text);
  const wanted = new Set(seen.flatMap(({ wantedClusterId: id }) => (id === undefined ? [] : [id])));
  const isPermitted =
    foundingNodes > 0 && all.length >= foundingNodes && !seen.some((view) => view.hasSeenMember);
  if (!self.isVoter || !isPermitted || voters.length !== expected.count || !isAgreed || wanted.size > 1)
    return { kind: 'wait', voters };
  return { kind: 'found', clusterId: [...wanted][0] ?? foundingOf(voters), voters };
}

/**
 * Whether a node with `initial.cluster.id` may join the cluster of `member`. A cluster that is older than the setting
 * has another id, and its members have either the same setting or none.
 */
export const matchesInitialId = (initialId: string, { clusterId, wantedClusterId }: FormationView): boolean =>
  clusterId === initialId || (wantedClusterId ?? initialId) === initialId;

/**
 * Why `self` and another broker without a cluster will never found one together: their configurations
 * contradict each other. null if they do not.
 */
export function contradictionOf(self: FormationView, others: Iterable<FormationView>): string | null {
  for (const { nodeId, clusterId, expected, isVoter, wantedClusterId: wanted } of others) {
    if (clusterId !== null) continue;
    if (
      expected !== undefined &&
      self.expected !== undefined &&
      // A node that only joins need not know the initial controllers.
      ((isVoter && self.isVoter) || (expected.nodeIds !== null && self.expected.nodeIds !== null)) &&
      describe(expected) !== describe(self.expected)
    )
      return `broker ${nodeId} waits for ${describe(expected)}, and this one for ${describe(self.expected)}`;
    if (wanted !== undefined && self.wantedClusterId !== undefined && wanted !== self.wantedClusterId)
      return `broker ${nodeId} has cluster.id=${wanted}, and this one cluster.id=${self.wantedClusterId}`;
  }
  return null;
}

const describe = ({ nodeIds, count }: ExpectedVoters): string =>
  nodeIds === null
    ? `${count} controller.quorum.bootstrap.servers`
    : `the voters ${[...nodeIds].sort().join(', ')}`;

const textOf = (voters: readonly ReplicaId[]): string =>
  voters.map(({ nodeId, incarnation }) => `${nodeId}/${incarnation}`).join();

/**
 * Identifies a cluster by the disks of its first voters, which no setting can imitate. It is also the default
 * cluster id. The XOR of random UUIDs is as random as one; encoded in Kafka's form of 22 characters.
 */
export function foundingOf(voters: readonly ReplicaId[]): string {
  const id = Buffer.alloc(16);
  for (const { incarnation } of voters) {
    const bytes = Buffer.from(incarnation.replaceAll('-', ''), 'hex');
    for (let at = 0; at < 16; at++) id[at]! ^= bytes[at] ?? 0;
  }
  // Command line tools would take an id with a leading dash for an option.
  id[0]! &= 0x7f;
  return id.toString('base64url');
}
