/**
 * The follower's side of a rebuild (`rebuild-source.ts`). The copy is kept beside the log until it is complete. If the disk
 * has no room for both, the log is dropped first (`dropped-log.ts`), and then repaired like a damaged one.
 */

import type { LogPosition } from '../../../raft';
import type {
  AwaitedState,
  DiskSpace,
  LogEdge,
  LogEntry,
  LogKey,
  LogRebuild,
  LogStore,
  StoredLog,
} from '../../../storage';
import { type Codec, peerCall } from '../../cluster/peer-message';
import type { PeerIdentity } from '../../cluster/types';
import type { Host, Timer } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import { decodeSavedState } from '../log/saved-state';
import type { RaftMembership } from '../raft/membership';
import { type CopyEdge, missedCommitOf } from './dropped-log';
import { decodeRebuildStep, encodeRebuildStep, RebuildFormatError, type RebuildStep } from './rebuild-codec';

type Piece = ReturnType<typeof decodeRebuildStep>;

/** A malformed piece is decoded as null, and refused. */
const pieceCodec: Codec<Omit<Piece, 'state'> & { readonly state: Buffer | undefined }, Piece | null> = {
  encode: ({ entries, state, step }) => encodeRebuildStep(step, state, entries),
  decode(bytes) {
    try {
      return decodeRebuildStep(bytes);
    } catch (error) {
      if (error instanceof RebuildFormatError) return null;
      throw error;
    }
  },
};

const Outcome = { done: 1, refused: 2 } as const;

const isDoneCodec: Codec<boolean> = {
  encode: (isDone) => Buffer.of(isDone ? Outcome.done : Outcome.refused),
  decode: (bytes) => bytes[0] === Outcome.done,
};

/** Carries one step of the copy of a leader's log, and returns whether the follower has applied it. */
export const rebuildCall = peerCall({
  name: 'partition.rebuild',
  request: pieceCodec,
  response: isDoneCodec,
});

/** A copy is kept beside the log if it takes at most this share of the free space. Other logs grow meanwhile. */
const BESIDE_SHARE_MAX = 1 / 2;
/** A copy leaves this share of the volume free, or its own size if that is less. Otherwise the disk would count as full. */
const MARGIN_SHARE = 1 / 40;
/** The first rejections are not logged, because the files of a dropped log take a moment to be deleted. */
const QUIET_REJECTIONS = 3;
const SWEEP_INTERVAL_MS = 1_000;

export interface RebuiltReplica {
  /** `topic-index`, for messages. */
  readonly name: string;
  readonly topicName: string;
  readonly isBeingCopied: boolean;
  readonly log: StoredLog;
  readonly membership: RaftMembership;
  /** Records the term of the leader that sends the copy. It must be durable no later than the new log. */
  meetTerm(term: number): void;
  /** Replaces log and state. `done(false)` means that this is not possible now and nothing was changed. */
  becomeRebuilt(rebuild: LogRebuild, edge: LogEdge, done: (isDone: boolean) => void): void;
  /** Durably replaces the log with the one of `droppedEdgeOf`. */
  dropLog(committed: LogPosition, done: () => void): void;
}

export interface RebuildTargetOptions {
  readonly host: Pick<Host, 'disk' | 'monotonic'>;
  readonly store: Pick<LogStore, 'deleteSpareFiles'>;
  readonly logger: Logger;
  /** Something was handed to the store. */
  schedule(): void;
  find(key: LogKey): RebuiltReplica | undefined;
}

type Reply = (isDone: boolean) => void;

interface Copy {
  readonly bootId: string;
  readonly begin: RebuildStep & { readonly step: 'begin' };
  /** null: the entries are discarded, and only the end of the copy is compared with the log. */
  rebuild: LogRebuild | null;
  /** The space that the rest of the copy will take. */
  reservedBytes: number;
  /** The last entry that has arrived; 0 for none. */
  lastIndex: number;
  awaited?: AwaitedState;
}

export class RebuildTarget {
  readonly #options: RebuildTargetOptions;
  readonly #copies = new Map<RebuiltReplica, Copy>();
  /** Consecutive copies for which there was no room. */
  readonly #rejections = new WeakMap<RebuiltReplica, number>();
  #sweep: Timer | null = null;
  #isClosed = false;

  constructor(options: RebuildTargetOptions) {
    this.#options = options;
  }

  close(): void {
    this.#isClosed = true;
    this.#sweep?.cancel();
    this.#copies.clear();
  }

  take({ bootId }: PeerIdentity, piece: Piece | null, reply: Reply): void {
    if (piece === null || this.#isClosed) return reply(false);
    const { step, state, entries } = piece;
    const replica = this.#options.find(step.key);
    if (replica === undefined || !isWanted(replica, step)) return reply(false);
    replica.meetTerm(step.term);
    if (step.step === 'begin')
      return this.#begin(
        replica,
        { bootId, begin: step, rebuild: null, reservedBytes: 0, lastIndex: 0 },
        reply,
      );
    const copy = this.#copies.get(replica);
    if (copy?.bootId !== bootId || copy.begin.copy !== step.copy) return reply(false);
    if (step.step === 'add') return add(copy, entries, reply);
    if (step.step === 'await') {
      copy.awaited = { ...step.entry, bytes: Buffer.alloc(state.length, state) };
      return reply(true);
    }
    if (step.step !== 'finish' || step.edge.term > step.term) return reply(false);
    const edge = { ...step.edge, state, awaitedState: copy.awaited };
    const problem = problemOfStates(edge, step.term);
    if (problem !== null) {
      about(this.#options.logger, { topic: replica.topicName }).warn(
        `${replica.name} rejects the copy from its leader: ${problem}`,
      );
      this.forget(replica);
      return reply(false);
    }
    this.#copies.delete(replica);
    if (copy.lastIndex === 0) copy.rebuild ??= replica.log.rebuild(copy.begin.beginning);
    if (copy.rebuild !== null) return replica.becomeRebuilt(copy.rebuild, edge, reply);
    if (!maybeDrop(replica, step.edge, reply)) reply(compare(replica, step.edge) === 'known');
  }

  /** Deletes the replica's unfinished copy, if it has one. */
  forget(replica: RebuiltReplica): void {
    const copy = this.#copies.get(replica);
    if (copy === undefined) return;
    this.#copies.delete(replica);
    copy.rebuild?.abort();
    this.#options.schedule();
  }

  #begin(replica: RebuiltReplica, copy: Copy, reply: Reply): void {
    const { host, store } = this.#options;
    const { outline, term } = copy.begin;
    const hasFiles = (this.#copies.get(replica)?.lastIndex ?? 0) > 0;
    this.forget(replica);
    // The leader tries again, and by then the files of the last attempt no longer distort the free space.
    if (hasFiles || outline.edge.term > term) return reply(false);
    this.#copies.set(replica, copy);
    this.#planSweep();
    if (outline.sizeBytes === 0) return this.#accept(replica, copy, reply);
    const outcome = compare(replica, outline.edge);
    if (outcome === 'known') return reply(true);
    if (outcome === 'busy') {
      this.forget(replica);
      return reply(false);
    }
    store.deleteSpareFiles(() =>
      host.disk.space((error, space) => {
        if (this.#copies.get(replica) !== copy || !isWanted(replica, copy.begin)) reply(false);
        else if (error !== null || space.usableBytes < 0) this.#accept(replica, copy, reply);
        else this.#findRoom(replica, copy, space, reply);
      }),
    );
  }

  #findRoom(replica: RebuiltReplica, copy: Copy, space: DiskSpace, reply: Reply): void {
    const { outline } = copy.begin;
    const ownBytes = replica.log.sizeBytes;
    const { sizeBytes } = outline;
    let roomBytes = space.usableBytes;
    for (const { reservedBytes } of this.#copies.values()) roomBytes -= reservedBytes;
    const shouldDrop = sizeBytes > roomBytes * BESIDE_SHARE_MAX && isDroppable(replica) && !outline.isDamaged;
    const neededBytes = sizeBytes + Math.min(sizeBytes, space.totalBytes * MARGIN_SHARE);
    if (shouldDrop && neededBytes <= roomBytes + ownBytes && maybeDrop(replica, outline.edge, reply)) return;
    if (neededBytes <= roomBytes) return this.#accept(replica, copy, reply);
    this.#copies.delete(replica);
    const count = this.#rejections.get(replica) ?? 0;
    this.#rejections.set(replica, count + 1);
    if (count === QUIET_REJECTIONS)
      about(this.#options.logger, { topic: replica.topicName }).warn(
        `${replica.name} waits for disk space: the copy from its leader needs ${Math.ceil(neededBytes)} bytes, and ${Math.max(0, roomBytes)} are available`,
      );
    reply(false);
  }

  #accept(replica: RebuiltReplica, copy: Copy, reply: Reply): void {
    this.#rejections.delete(replica);
    copy.rebuild = replica.log.rebuild(copy.begin.beginning);
    copy.reservedBytes = copy.begin.outline.sizeBytes;
    reply(true);
  }

  /** The next leader may need no copy at all, so nothing else would free the space of an abandoned one. */
  #planSweep(): void {
    this.#sweep ??= this.#options.host.monotonic.after(SWEEP_INTERVAL_MS, () => {
      this.#sweep = null;
      for (const [replica, { begin }] of this.#copies) if (!isWanted(replica, begin)) this.forget(replica);
      if (this.#copies.size > 0) this.#planSweep();
    });
  }
}

function add(copy: Copy, entries: readonly LogEntry[], reply: Reply): void {
  const { begin, lastIndex, rebuild } = copy;
  copy.lastIndex = entries.at(-1)?.index ?? lastIndex;
  if (rebuild === null) return reply(true);
  // Entries that share a segment with compacted ones could not be replicated from here.
  const { compactedIndex = 0 } = begin.outline.edge;
  if (lastIndex <= compactedIndex && copy.lastIndex > compactedIndex) rebuild.roll();
  rebuild.add(entries, (error) => {
    for (const { bytes } of entries) copy.reservedBytes = Math.max(0, copy.reservedBytes - bytes.length);
    reply(error === null);
  });
}

/** Once it is stored, an invalid awaited state would end the broker at its entry, and again after each restart. */
function problemOfStates({ awaitedState, state, stateIndex }: LogEdge, leaderTerm: number): string | null {
  try {
    decodeSavedState(state);
    if (awaitedState === undefined) return null;
    decodeSavedState(awaitedState.bytes);
  } catch (error) {
    return (error as Error).message;
  }
  const { index, term } = awaitedState;
  return [index, term].every(Number.isSafeInteger) && index > stateIndex && term > 0 && term <= leaderTerm
    ? null
    : `the state of entry ${stateIndex} from term ${leaderTerm} cannot await entry ${index} of term ${term}`;
}

/** See `RaftMember.compareWith`. A damaged log is always outdated. */
const compare = ({ membership }: RebuiltReplica, edge: CopyEdge) =>
  membership.awaitsRepair ? 'outdated' : membership.member?.compareWith(edge);

/** The metadata log, which alone may use all of the reserve, is small, and a broker cannot start without it. */
const isDroppable = ({ isBeingCopied, log, membership }: RebuiltReplica): boolean =>
  log.sizeBytes > 0 && log.config.fullDiskUse !== 'all' && !membership.isFenced && !isBeingCopied;

/** A replica that drops its log rejects this copy, and requests a whole one. */
function maybeDrop(replica: RebuiltReplica, edge: CopyEdge, reply: Reply): boolean {
  if (!isDroppable(replica) || compare(replica, edge) !== 'outdated') return false;
  const committed = missedCommitOf(replica.log, edge);
  if (committed !== null) replica.dropLog(committed, () => reply(false));
  return committed !== null;
}

/**
 * A corrupt log needs a full copy, from a leader whose term is not older than its own. Any other log needs
 * only a partial copy.
 */
function isWanted({ membership }: RebuiltReplica, { isWhole, term }: RebuildStep): boolean {
  const { awaitsRepair, member } = membership;
  if (awaitsRepair) return isWhole && term >= membership.leaderEpoch;
  return !isWhole && member !== null && term >= member.node.term;
}
