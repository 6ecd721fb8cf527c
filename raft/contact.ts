/**
 * For hosts that detect which processes can reach each other and report every change. With them an idle group
 * needs neither ticks nor heartbeats. Other hosts tick every group and call nothing here.
 */
import { sameReplica } from './membership';
import { contactRenewed, isNarrowWindowFull } from './progress';
import { jointVote } from './quorum';
import { becomeFollower, type Raft, setRole } from './raft';
import { sendHeartbeat } from './replication';
import { mayCampaign, respondToVote } from './step-candidate';
import { hearsQuorum } from './step-leader';
import type { Entry, ReplicaId } from './types';

/** A follower forgets a leader it cannot reach; a leader that cannot reach a quorum steps down. */
export function contactLost<E extends Entry>(raft: Raft<E>, nodeId: number): void {
  if (raft.role !== 'leader') {
    if (raft.leader?.nodeId !== nodeId) return;
    setRole(raft, 'follower', null);
    respondToDeferred(raft);
    return;
  }
  for (const progress of raft.progress) {
    if (progress.id.nodeId !== nodeId || sameReplica(progress.id, raft.self)) continue;
    progress.isConnected = progress.isActive = false;
  }
  if (raft.transferTarget?.nodeId === nodeId) raft.transferTarget = null;
  if (!hearsQuorum(raft)) becomeFollower(raft, raft.term, null);
}

/** The leader probes its follower on that node again: messages in flight in either direction may have been lost. */
export function contactMade<E extends Entry>(raft: Raft<E>, nodeId: number): void {
  if (raft.role !== 'leader') return;
  for (const progress of raft.progress) {
    if (progress.id.nodeId !== nodeId || sameReplica(progress.id, raft.self)) continue;
    // The node may have come back with an empty disk: then this replica no longer exists.
    if (!raft.host.isConnected(progress.id)) continue;
    contactRenewed(progress);
    raft.mustReplicate = true;
    if (raft.pendingReads.length > 0) sendHeartbeat(raft, progress);
  }
}

/** Responds to the pre-vote that was deferred while this follower still trusted its leader. */
function respondToDeferred<E extends Entry>(raft: Raft<E>): void {
  const { deferredPreVote } = raft;
  raft.deferredPreVote = null;
  if (deferredPreVote !== null && deferredPreVote.term > raft.term) respondToVote(raft, deferredPreVote);
}

/** Does an election, a read, a transfer or a lagging follower depend on ticks? */
export function needsTime<E extends Entry>(raft: Raft<E>): boolean {
  if (raft.role !== 'leader') {
    const electsItself = raft.isSoleVoter && raft.role === 'candidate';
    return raft.leader === null && !electsItself && mayCampaign(raft) && isQuorumConnected(raft);
  }
  if (raft.transferTarget !== null || raft.pendingReads.length > 0) return true;
  const { lastIndex } = raft.log;
  for (const progress of raft.progress) {
    if (sameReplica(progress.id, raft.self) || !progress.isConnected) continue;
    if (progress.state !== 'replicate' || progress.matchIndex < lastIndex) return true;
  }
  return false;
}

/**
 * Every connected follower either has the whole log, or was sent the rest and has room in its window for more.
 * What the next `ready` sends counts as sent: an overloaded host takes several ticks to call it.
 * So does the probe of a new leader, until its term is committed. After that the progress of the others would hide a
 * follower that has lost its probe, unless the host limits that wait itself and `awaitsProbes`.
 */
export function awaitsOnlyResponses<E extends Entry>(raft: Raft<E>, awaitsProbes = false): boolean {
  const { commitIndex, lastIndex } = raft.log;
  const isNewLeader = commitIndex < raft.termStartIndex;
  return raft.progress.every((progress) => {
    const { id, inflight, isConnected, matchIndex, probeSent, readPending, state } = progress;
    if (sameReplica(id, raft.self) || !isConnected) return true;
    if (awaitsProbes && (readPending || (state === 'probe' && (probeSent || raft.mustReplicate))))
      return true;
    if (state === 'probe') return isNewLeader && (probeSent || raft.mustReplicate);
    if (state !== 'replicate' || inflight.length >= raft.config.inflightMessagesMax) return false;
    if (raft.mustReplicate && !isNarrowWindowFull(progress)) return true;
    return matchIndex === lastIndex || inflight[inflight.length - 1] === lastIndex;
  });
}

export function isQuorumConnected<E extends Entry>(raft: Raft<E>, countsSelf = true): boolean {
  const { membership, self } = raft;
  if (membership === null) return false;
  const isThere = (id: ReplicaId) => (sameReplica(id, self) ? countsSelf : raft.host.isConnected(id));
  return jointVote(membership.voters.map(isThere), membership.outgoing.map(isThere)) === 'won';
}
