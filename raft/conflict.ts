/**
 * Messages that cannot occur as long as every replica keeps what it has stored. They do after a disk was rolled
 * back or copied, so they fence the replica instead of failing an assertion.
 */
import { decodeMembership, MembershipFormatError } from './membership-codec';
import { becomeFollower, type Raft } from './raft';
import { type Append, type Entry, RaftEntryKind } from './types';

/** The replica gives up its role and ignores all messages from now on. Its log stays as it is. */
export function fence<E extends Entry>(raft: Raft<E>, conflict: string): void {
  raft.conflict ??= conflict;
  becomeFollower(raft, raft.term, null);
}

/** Why this follower must reject the append, or null. */
export function conflictOf<E extends Entry>(raft: Raft<E>, message: Append<E>): string | null {
  const { from, term } = message;
  if (!isWellFormed(message)) return `node ${from.nodeId} sends malformed entries in term ${term}`;
  if (!contradictsCommit(raft, message)) return null;
  return `node ${from.nodeId} leads term ${term} without the entries that are committed here, up to index ${raft.log.commitIndex}`;
}

/** Compares with the last committed entry only: compaction may have removed whole terms before it. */
function contradictsCommit<E extends Entry>({ log }: Raft<E>, message: Append<E>): boolean {
  const { entries, previousIndex, previousTerm } = message;
  const { commitIndex } = log;
  if (previousIndex > commitIndex) return false;
  const committedTerm = log.termAt(commitIndex);
  if (committedTerm === undefined) return false;
  const index = Math.min(commitIndex, previousIndex + entries.length);
  const term = index === previousIndex ? previousTerm : entries[index - previousIndex - 1]!.term;
  return index === commitIndex ? term !== committedTerm : term > committedTerm;
}

function isWellFormed<E extends Entry>({ entries, previousIndex, previousTerm, term }: Append<E>): boolean {
  let lastIndex = previousIndex;
  let lastTerm = previousTerm;
  for (const entry of entries) {
    if (entry.index !== ++lastIndex || entry.term < lastTerm) return false;
    if (entry.kind === RaftEntryKind.membership && !isMembership(entry.bytes)) return false;
    lastTerm = entry.term;
  }
  return lastTerm <= term;
}

function isMembership(bytes: Uint8Array): boolean {
  try {
    decodeMembership(bytes);
    return true;
  } catch (error) {
    if (error instanceof MembershipFormatError) return false;
    throw error;
  }
}
