/** Changes the members of a Raft group step by step until they are the replicas that the metadata wants. */
import {
  allReplicas,
  isJoint,
  type LogPosition,
  type Membership,
  type MembershipTarget,
  type ReplicaId,
  sameReplica,
} from '../../../raft';
import type { Assignment, RaftNode } from '../context';

/** In a target, matches whichever replica the group has on that node. */
export const ANY_INCARNATION = '00000000-0000-0000-0000-000000000000';

export type Target = MembershipTarget & Pick<Assignment, 'absentVoters' | 'adding'>;

const includes = (ids: readonly ReplicaId[], id: ReplicaId): boolean =>
  ids.some((each) => sameReplica(each, id));

const areSame = (ids: readonly ReplicaId[], others: readonly ReplicaId[]): boolean =>
  ids.length === others.length && ids.every((id) => includes(others, id));

function resolved(target: MembershipTarget, membership: Membership): MembershipTarget {
  const voters = target.voters.map((id) =>
    id.incarnation === ANY_INCARNATION
      ? (allReplicas(membership).find(({ nodeId }) => nodeId === id.nodeId) ?? id)
      : id,
  );
  return { voters, learners: target.learners };
}

/** The new voters that a change does not wait for: see `Assignment.absentVoters`. */
function absentOf(leader: RaftNode, target: Target, newcomers: readonly ReplicaId[]): readonly ReplicaId[] {
  if (target.absentVoters === undefined) return [];
  const { progress } = leader.state;
  return newcomers.filter(
    (id) =>
      target.adding?.includes(id.nodeId) !== true &&
      progress.some((one) => sameReplica(one.id, id) && !one.isConnected) &&
      // An earlier disk of the node keeps its vote until the new one has the records.
      !progress.some((one) => one.id.nodeId === id.nodeId && one.isVoter),
  );
}

/**
 * The next change of membership on the way to `target`, or null when there is none now. New voters are
 * learners first. They become voters together, through a joint configuration, when all but the absent ones
 * and a majority of the next voters have caught up: otherwise no client could write until they have.
 *
 * @param caughtUpIndex  A replica that has this entry has caught up.
 */
export function nextChange(leader: RaftNode, target: Target, caughtUpIndex: number): MembershipTarget | null {
  const { membership, state } = leader;
  if (membership === null || isJoint(membership)) return null;
  const wanted = resolved(target, membership);
  const { voters, learners } = membership;
  const newcomers = wanted.voters.filter((id) => !includes(voters, id));
  const learning = [...newcomers, ...wanted.learners.filter((id) => !includes(voters, id))];
  if (!areSame(learning, learners)) return { voters, learners: learning };
  const absent = absentOf(leader, target, newcomers);
  const isPresent = (id: ReplicaId): boolean => !includes(absent, id);
  const next =
    target.absentVoters === 'deferred'
      ? { voters: wanted.voters.filter(isPresent), learners: [...wanted.learners, ...absent] }
      : wanted;
  if (areSame(next.voters, voters)) return null;
  const able = state.progress
    .filter(
      ({ isConnected, matchIndex, state: progress }) =>
        isConnected && progress === 'replicate' && matchIndex >= caughtUpIndex,
    )
    .map(({ id }) => id)
    .concat(state.self);
  const isAble = (id: ReplicaId): boolean => includes(able, id);
  const hasMajority = next.voters.filter(isAble).length * 2 > next.voters.length;
  return hasMajority && newcomers.filter(isPresent).every(isAble) ? next : null;
}

/** A committed entry since which the group has exactly the members of `target`; null if there is none yet. */
export function reachedAt(leader: RaftNode, target: MembershipTarget): LogPosition | null {
  const newest = leader.memberships.at(-1);
  if (newest === undefined || !leader.isTermCommitted || newest.index > leader.commitIndex) return null;
  const { index, membership } = newest;
  const { voters, learners } = resolved(target, membership);
  if (isJoint(membership) || !areSame(voters, membership.voters) || !areSame(learners, membership.learners))
    return null;
  return { term: leader.term, index: Math.max(index, leader.state.termStartIndex) };
}

/**
 * A learner has caught up when it has the entries that were committed at most this long ago. It may never
 * have the very last entry, because commits do not wait for it.
 */
const ROUND_MS = 100;

/** One member's progress toward one target. */
export class Approach {
  readonly target: Target;
  readonly #confirm: (done: (isConfirmed: boolean) => void) => void;
  #isRequesting = false;
  #awaitsConfirmation = false;
  #confirmedTerm = -1;
  #reached: Membership | null = null;
  #roundIndex = 0;
  #roundEndMs = Number.NEGATIVE_INFINITY;

  /** @param confirm  See `MemberOwner.confirmTarget`. */
  constructor(target: Target, confirm: (done: (isConfirmed: boolean) => void) => void) {
    this.target = target;
    this.#confirm = confirm;
  }

  get awaitsConfirmation(): boolean {
    return this.#awaitsConfirmation;
  }

  /** Called in each turn of a leader. A rejected change is retried: an entry has to be committed first. */
  step(leader: RaftNode, clock: { nowMs(): number }): void {
    const { membership, term } = leader;
    if (membership === this.#reached || !leader.isTermCommitted) return;
    if (reachedAt(leader, this.target) !== null) this.#reached = membership;
    const nowMs = clock.nowMs();
    if (nowMs >= this.#roundEndMs) {
      this.#roundIndex = leader.commitIndex;
      this.#roundEndMs = nowMs + ROUND_MS;
    }
    const change = nextChange(leader, this.target, this.#roundIndex);
    this.#awaitsConfirmation = change !== null && this.#confirmedTerm !== term;
    if (change === null) return;
    if (this.#awaitsConfirmation && !this.#isRequesting) {
      this.#isRequesting = true;
      this.#confirm((isConfirmed) => {
        this.#isRequesting = false;
        if (isConfirmed) this.#confirmedTerm = term;
      });
    }
    if (this.#confirmedTerm === term) leader.changeMembership(change);
  }
}
