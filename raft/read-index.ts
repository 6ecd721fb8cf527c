/**
 * Linearizable reads without a log write (thesis 6.4): record the commit index, confirm with a heartbeat
 * round that this replica still leads, then respond. A new leader does not know the commit index until its
 * no-op is committed, so its reads wait for that.
 */
import { added, NOTHING } from '../src/base/lists';
import { sameReplica } from './membership';
import type { Progress } from './progress';
import { jointIndex } from './quorum';
import type { Raft } from './raft';
import type { Entry } from './types';

/** False when this replica does not lead; otherwise one ReadState with `context` follows. */
export function requestRead<E extends Entry>(raft: Raft<E>, context: number): boolean {
  if (raft.role !== 'leader') return false;
  const { commitIndex } = raft.log;
  if (commitIndex < raft.termStartIndex) {
    raft.pendingReads = added(raft.pendingReads, { context, index: -1, sequence: 0 });
  } else if (raft.isSoleVoter) {
    raft.readStates = added(raft.readStates, { context, index: commitIndex });
  } else {
    const sequence = raft.readSequence + 1;
    raft.pendingReads = added(raft.pendingReads, { context, index: commitIndex, sequence });
  }
  return true;
}

/** The commit index of this term is known now: starts the reads that waited for it. */
export function openReads<E extends Entry>(raft: Raft<E>): void {
  if (raft.pendingReads.length === 0) return;
  for (const read of raft.pendingReads) {
    if (read.index >= 0) continue;
    read.index = raft.log.commitIndex;
    read.sequence = raft.readSequence + 1;
  }
  if (raft.isSoleVoter) respondToReads(raft, Number.POSITIVE_INFINITY);
}

/** Do reads wait for a heartbeat round that has not begun? All reads since the last Ready share one. */
export function needsReadRound<E extends Entry>(raft: Raft<E>): boolean {
  const newest = raft.pendingReads.at(-1);
  return newest !== undefined && newest.index >= 0 && newest.sequence > raft.readSequence;
}

/** A follower confirmed a round. A majority of them shows that no newer leader existed at that time. */
export function confirmReads<E extends Entry>(raft: Raft<E>): void {
  if (raft.pendingReads.length === 0) return;
  const incoming: number[] = [];
  const outgoing: number[] = [];
  for (const progress of raft.progress) {
    const sequence = roundOf(raft, progress);
    if (progress.isVoter) incoming.push(sequence);
    if (progress.isOutgoing) outgoing.push(sequence);
  }
  respondToReads(raft, jointIndex(incoming, outgoing));
}

function roundOf<E extends Entry>(raft: Raft<E>, progress: Progress): number {
  return sameReplica(progress.id, raft.self) ? raft.readSequence : progress.readSequence;
}

function respondToReads<E extends Entry>(raft: Raft<E>, sequence: number): void {
  const reads = raft.pendingReads;
  raft.pendingReads = NOTHING;
  for (const read of reads) {
    const { context, index } = read;
    if (index >= 0 && read.sequence <= sequence) raft.readStates = added(raft.readStates, { context, index });
    else raft.pendingReads = added(raft.pendingReads, read);
  }
}
