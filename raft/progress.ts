/**
 * A leader's view of one replica (thesis 10.2.1, pipelining).
 *
 * - probe: its log is not known to match; one append at a time, the next after any response.
 * - replicate: it matches up to `matchIndex`; appends are pipelined within a window.
 * - snapshot: it needs entries below the start of the log; nothing is sent until the host reports.
 */
import { added, type GrowingList, NOTHING } from '../src/base/lists';
import type { ReplicaId } from './types';

/**
 * A replica drops the appends that its disk cannot take, and would get most of a full window again and again. So after a
 * loss the window holds one append, and widens by one after this many acknowledgements.
 */
const ACKS_PER_WIDENING = 16;

export interface Progress {
  readonly id: ReplicaId;
  state: 'probe' | 'replicate' | 'snapshot';
  /** Durable on the replica, and equal to this leader's log. */
  matchIndex: number;
  /** The replica had acknowledged this index and has lost it since; 0: it has lost nothing. */
  lostIndex: number;
  /** First index that was not sent yet. */
  nextIndex: number;
  /** probe: an append awaits its response. */
  probeSent: boolean;
  /** replicate: last index of each append that awaits its response, ascending. */
  inflight: GrowingList<number>;
  /** Acknowledgements since pipelined appends were last lost; null: none were lost. */
  acksSinceLoss: number | null;
  /** Largest commit index sent along with entries that reach it. */
  commitSent: number;
  /** The host is reading entries for this replica; nothing is sent meanwhile. */
  readPending: boolean;
  /** A message arrived since the last quorum check. */
  isActive: boolean;
  /** The host reports a connection: see `NodeHost.isConnected`. */
  isConnected: boolean;
  /** Newest read round that this replica confirmed. */
  readSequence: number;
  isVoter: boolean;
  isOutgoing: boolean;
}

export function newProgress(id: ReplicaId, nextIndex: number, isConnected: boolean): Progress {
  return {
    id,
    state: 'probe',
    matchIndex: 0,
    lostIndex: 0,
    nextIndex,
    probeSent: false,
    inflight: NOTHING,
    acksSinceLoss: null,
    commitSent: 0,
    readPending: false,
    // A new replica has a whole election timeout to respond.
    isActive: true,
    isConnected,
    readSequence: 0,
    isVoter: false,
    isOutgoing: false,
  };
}

export function becomeProbe(progress: Progress, nextIndex: number): void {
  progress.state = 'probe';
  progress.nextIndex = Math.max(nextIndex, progress.matchIndex + 1);
  progress.probeSent = false;
  progress.readPending = false;
  progress.commitSent = 0;
  progress.inflight = NOTHING;
}

/** Appends in flight may have been lost. The probe also shows whether the replica still has `matchIndex`. */
export function contactRenewed(progress: Progress): void {
  progress.isConnected = true;
  progress.isActive = true;
  if (progress.state === 'replicate') becomeProbe(progress, progress.matchIndex + 1);
  else if (progress.state === 'probe') becomeProbe(progress, progress.nextIndex);
}

export function becomeReplicate(progress: Progress): void {
  progress.state = 'replicate';
  progress.nextIndex = progress.matchIndex + 1;
  progress.probeSent = false;
  progress.inflight = NOTHING;
}

export function becomeSnapshot(progress: Progress): void {
  progress.state = 'snapshot';
  progress.inflight = NOTHING;
}

/** Must appends with entries wait? */
export function isPaused(progress: Progress, inflightMessagesMax: number): boolean {
  if (progress.readPending || progress.state === 'snapshot') return true;
  if (progress.state === 'probe') return progress.probeSent;
  return progress.inflight.length >= inflightMessagesMax || isNarrowWindowFull(progress);
}

/** Whether a loss has narrowed the window to the appends in flight. */
export function isNarrowWindowFull({ acksSinceLoss, inflight }: Progress): boolean {
  return acksSinceLoss !== null && inflight.length * ACKS_PER_WIDENING > acksSinceLoss;
}

/** An append with entries up to `lastIndex` was sent. */
export function sentTo(progress: Progress, lastIndex: number): void {
  if (progress.state === 'probe') {
    progress.probeSent = true;
    return;
  }
  progress.nextIndex = lastIndex + 1;
  progress.inflight = added(progress.inflight, lastIndex);
}

/** The replica has our log up to `matchIndex`. True when `matchIndex` advanced. */
export function accepted(progress: Progress, matchIndex: number): boolean {
  const { inflight } = progress;
  let responded = 0;
  while (responded < inflight.length && inflight[responded]! <= matchIndex) responded++;
  if (responded > 0) progress.inflight = responded === inflight.length ? NOTHING : inflight.slice(responded);
  if (progress.state === 'probe') progress.probeSent = false;
  if (matchIndex <= progress.matchIndex) return false;
  progress.matchIndex = matchIndex;
  if (progress.acksSinceLoss !== null) progress.acksSinceLoss++;
  progress.nextIndex = Math.max(progress.nextIndex, matchIndex + 1);
  return true;
}

/**
 * The replica lacks the entry before an append. False for a response that a later one has overtaken: appends
 * and responses may be delayed, duplicated and reordered.
 */
export function rejected(progress: Progress, rejectedIndex: number, nextIndex: number): boolean {
  if (progress.state === 'snapshot') return false;
  if (progress.state === 'replicate') {
    if (rejectedIndex <= progress.matchIndex) return false;
    progress.acksSinceLoss = 0;
    becomeProbe(progress, progress.matchIndex + 1);
    return true;
  }
  if (progress.nextIndex - 1 !== rejectedIndex) return false;
  if (rejectedIndex <= progress.matchIndex) {
    // The replica's disk was rolled back. If the response is merely late, underestimating its log costs one
    // probe.
    progress.lostIndex = Math.max(progress.lostIndex, progress.matchIndex);
    progress.matchIndex = 0;
  }
  progress.nextIndex = Math.max(Math.min(rejectedIndex, nextIndex), progress.matchIndex + 1);
  progress.probeSent = false;
  return true;
}
