/** Lets one of two voters continue without the other (docs/internals/decisions/0020-two-replicas.md). */
import { assert } from '../src/base/assert';
import { NOTHING } from '../src/base/lists';
import { allReplicas, includesReplica, isJoint, sameReplica } from './membership';
import { encodeMembership } from './membership-codec';
import { appendEntry, becomeFollower, isBelowFloor, type Raft } from './raft';
import { campaign } from './step-candidate';
import { type Entry, RaftEntryKind, type ReplicaId } from './types';

/**
 * Whether every quorum includes this replica. If so, it has all committed entries, and no other replica can
 * commit or be elected without it.
 */
export function isIndispensable<E extends Entry>(raft: Raft<E>): boolean {
  const { membership, self } = raft;
  if (raft.conflict !== null) return false;
  if (membership === null || isBelowFloor(raft, raft.log)) return false;
  const needsSelf = (voters: readonly ReplicaId[]): boolean =>
    voters.length <= 2 && includesReplica(voters, self);
  return needsSelf(membership.voters) && (!isJoint(membership) || needsSelf(membership.outgoing));
}

/**
 * Demotes all other replicas to learners. None of them may be able to lead `term`: that holds if this replica
 * is indispensable, because they would need its vote.
 */
export function goOnAlone<E extends Entry>(raft: Raft<E>, term: number): void {
  assert(term > raft.term && raft.conflict === null);
  const { host, log, self } = raft;
  const learners = allReplicas(raft.membership!).filter((id) => !sameReplica(id, self));
  const bytes = encodeMembership({ voters: [self], outgoing: NOTHING, learners, learnersNext: NOTHING });
  becomeFollower(raft, term, null);
  raft.votedFor = self;
  appendEntry(raft, host.internalEntry(log.lastIndex + 1, term, RaftEntryKind.membership, bytes));
  campaign(raft, null);
}
