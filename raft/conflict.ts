/**
 * Messages that cannot occur as long as every replica keeps what it has stored. They do after a disk was rolled
 * back or copied, so they fence the replica instead of failing an assertion.
 */
import { decodeTermId, type TermIds, termIdAt } from '../src/base/term-ids';
import type { RaftLog } from './log';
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
  if (reusesTerm(raft.log, message))
    return `node ${from.nodeId} leads term ${term} with another history of this log`;
  if (!contradictsCommit(raft, message)) return null;
  return `node ${from.nodeId} leads term ${term} without the entries that are committed here, up to index ${knownCommitIndex(raft.log)}`;
}

/** Whether a snapshot that ends in (index, term) and has these term ids belongs to another history than this log. */
export function isOtherHistory<E extends Entry>(
  log: RaftLog<E>,
  index: number,
  term: number,
  termIds: TermIds,
): boolean {
  const committed = Math.min(index, knownCommitIndex(log));
  // A log may have no ids. A snapshot that ends within `commitIndex` replaces nothing.
  const committedTerm = index <= log.commitIndex ? term : (log.termAt(committed) ?? term);
  if (committed === index ? term !== committedTerm : term < committedTerm) return true;
  if (differ(termIdAt(log.termIds, committed), termIdAt(termIds, committed))) return true;
  const own = new Map(log.termIds.map(({ id, term }) => [term, id]));
  return termIds.some(({ id, term }) => differ(own.get(term), id));
}

/**
 * Whether both logs have a term under different ids. Both leaders of that term may have committed entries, so this log
 * must not be truncated even if it knows of no commit.
 */
function reusesTerm<E extends Entry>(log: RaftLog<E>, message: Append<E>): boolean {
  const { entries, previousId, previousIndex, previousTerm } = message;
  const isSameTerm = log.termAt(previousIndex) === previousTerm;
  const ownId = isSameTerm ? termIdAt(log.termIds, previousIndex) : idOfTerm(log.termIds, previousTerm);
  if (differ(ownId, previousId)) return true;
  for (const { bytes, kind, term } of entries)
    if (kind === RaftEntryKind.noop && differ(idOfTerm(log.termIds, term), decodeTermId(bytes))) return true;
  return false;
}

const idOfTerm = (ids: TermIds, term: number): number | undefined =>
  ids.findLast((one) => one.term === term)?.id;

const knownCommitIndex = <E extends Entry>(log: RaftLog<E>): number =>
  Math.max(log.commitIndex, log.rememberedIndex);

/** An unknown id matches any other. */
const differ = (one: number | undefined, other: number | undefined): boolean =>
  one !== other && one !== undefined && other !== undefined;

/** Below `commitIndex`, compares with the last entry only: compaction may have removed whole terms before it. */
function contradictsCommit<E extends Entry>({ log }: Raft<E>, message: Append<E>): boolean {
  const { entries, previousIndex, previousTerm } = message;
  const { commitIndex } = log;
  for (const { index, term } of entries) {
    if (index > log.rememberedIndex) break;
    if (index > commitIndex && log.termAt(index) !== term) return true;
  }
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
