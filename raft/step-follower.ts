import { assert } from '../src/base/assert';
import { NOTHING } from '../src/base/lists';
import { conflictOf, fence } from './conflict';
import { sameReplica } from './membership';
import {
  appendEntry,
  becomeFollower,
  type Raft,
  resetElectionTimer,
  send,
  sendAfterAppend,
  setRole,
  truncateLog,
} from './raft';
import type { Append, Entry, Heartbeat, Message } from './types';

/** Messages that only the leader of the current term sends. */
export type LeaderMessage<E extends Entry> = Append<E> | Heartbeat;

/** Handles a message of the leader. `step` has compared terms: `message.term` is ours. */
export function stepFollower<E extends Entry>(raft: Raft<E>, message: LeaderMessage<E>): void {
  assert(message.term === raft.term);
  if (raft.leader !== null && !sameReplica(raft.leader, message.from)) {
    // A rolled-back voter has elected a second leader. The next election decides between their histories.
    becomeFollower(raft, raft.term + 1, null);
    send(raft, { kind: 'term-notice', from: raft.self, to: message.from, term: raft.term });
    return;
  }
  const conflict = message.kind === 'append' ? conflictOf(raft, message) : null;
  if (conflict !== null) {
    fence(raft, conflict);
    return;
  }
  if (raft.role !== 'follower' || raft.leader === null) {
    setRole(raft, 'follower', message.from);
    raft.votes = NOTHING;
  }
  resetElectionTimer(raft);
  raft.deferredPreVote = null;
  if (message.kind === 'append') {
    onAppend(raft, message);
    return;
  }
  if (raft.hasMatched) raft.log.commitTo(Math.min(message.commitIndex, raft.log.lastIndex));
  send(raft, {
    kind: 'heartbeat-response',
    from: raft.self,
    to: message.from,
    term: raft.term,
    readSequence: message.readSequence,
  });
}

function onAppend<E extends Entry>(raft: Raft<E>, message: Append<E>): void {
  const { log } = raft;
  const { previousIndex, entries } = message;
  const sentIndex = previousIndex + entries.length;
  // The leader's log contains every entry that is committed here. Only later entries can differ.
  const known = log.commitIndex - previousIndex;
  if (known > 0 && sentIndex < log.commitIndex) {
    accept(raft, message, log.commitIndex);
    return;
  }
  if (known <= 0 && log.termAt(previousIndex) !== message.previousTerm) {
    send(raft, rejection(raft, message));
    return;
  }
  appendMissing(raft, known > 0 ? entries.slice(known) : entries);
  log.commitTo(Math.min(message.commitIndex, sentIndex));
  accept(raft, message, sentIndex);
}

/** See `Node.takeCommitIndex`. */
export function takeCommitIndex<E extends Entry>(raft: Raft<E>, message: Append<E>): void {
  const { leader, log } = raft;
  if (message.term !== raft.term || leader === null || !sameReplica(leader, message.from)) return;
  if (log.termAt(message.previousIndex) !== message.previousTerm || conflictOf(raft, message) !== null)
    return;
  const known = message.entries.findLast(({ index, term }) => log.termAt(index) === term);
  log.commitTo(Math.min(message.commitIndex, known?.index ?? message.previousIndex));
}

/** Keeps entries that are already here, truncates from the first one that differs, and appends the rest. */
function appendMissing<E extends Entry>(raft: Raft<E>, entries: readonly E[]): void {
  const { log } = raft;
  for (const entry of entries) {
    const term = log.termAt(entry.index);
    if (term === entry.term) continue;
    if (term !== undefined) truncateLog(raft, entry.index);
    appendEntry(raft, entry);
  }
}

/** An acknowledgement promises durability: it is sent once the entries are on disk. */
function accept<E extends Entry>(raft: Raft<E>, message: Append<E>, matchIndex: number): void {
  raft.hasMatched = true;
  sendAfterAppend(
    raft,
    { kind: 'append-accepted', from: raft.self, to: message.from, term: raft.term, matchIndex },
    matchIndex,
  );
}

function rejection<E extends Entry>(raft: Raft<E>, message: Append<E>): Message<E> {
  const { log } = raft;
  const hintIndex = log.lastIndexBelowTerm(message.previousIndex, message.previousTerm);
  return {
    kind: 'append-rejected',
    from: raft.self,
    to: message.from,
    term: raft.term,
    rejectedIndex: message.previousIndex,
    hintIndex,
    hintTerm: log.termAt(hintIndex) ?? 0,
  };
}
