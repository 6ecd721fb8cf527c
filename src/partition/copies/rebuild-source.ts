/**
 * The leader's side of a rebuild, which copies a log to a follower. Either the follower lacks entries that
 * the leader has deleted or compacted: then it gets the committed part with the state at its end, and the
 * rest is replicated as usual. Or its own log is damaged: then it gets the whole log, because it may have
 * acknowledged any entry of it.
 */
import type { ReplicaId } from '../../../raft';
import type { LogBeginning, LogEdge, LogEntry, StoredLog } from '../../../storage';
import { termIdsUpTo } from '../../base/term-ids';
import type { Peers } from '../../cluster/types';
import type { Host } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import type { Pace, ReplicaFitness } from '../context';
import { highWatermarkOf, savedStateOf } from '../log/saved-state';
import type { RaftMember } from '../raft/member';
import type { RaftMembership } from '../raft/membership';
import type { RebuildStep } from './rebuild-codec';
import { rebuildCall } from './rebuild-target';

/** Limit on the concurrent copies of one lane. Each has one chunk of this size in flight. */
const COPIES_MAX = 4;
const PIECE_SIZE_BYTES = 1 << 20;
const RESPONSE_TIMEOUT_MS = 30_000;
/** Minimum backoff before a failed copy is retried. */
const PAUSE_MS = 500;
/** How often a copy checks whether the compaction of its log has ended. */
const COMPACTION_POLL_MS = 50;

/** The leader's replica. */
export interface CopiedReplica {
  /** `topic-index`, for messages. */
  readonly name: string;
  readonly log: StoredLog;
  readonly membership: RaftMembership;
  /** Next offset after the last entry, committed or not. */
  readonly endOffset: number;
  /** Nothing of the log may be freed until `onCopyEnded`. */
  onCopyBegun(): void;
  onCopyEnded(): void;
  /** Appends an entry that changes nothing. */
  proposeNoop(): void;
  /** The follower should have everything up to `index`; null: the copy failed. */
  onCopied(to: ReplicaId, index: number | null): void;
}

interface Copy {
  readonly replica: CopiedReplica;
  readonly to: ReplicaId;
  /** See `RebuildStep`. */
  isWhole: boolean;
  readonly lane: Lane;
  /** Between `onCopyBegun` and `onCopyEnded`. */
  holdsLog: boolean;
}

interface Lane {
  readonly waiting: Copy[];
  readonly running: Copy[];
  isBeginning: boolean;
}

const newLane = (): Lane => ({ waiting: [], running: [], isBeginning: false });

/** The contents of one copy, decided when it starts. */
interface Plan {
  readonly beginning: LogBeginning;
  readonly edge: LogEdge;
}

export class RebuildSource {
  readonly #host: Pick<Host, 'monotonic'>;
  readonly #peers: Pick<Peers, 'request'>;
  readonly #logger: Logger;
  readonly #pace: Pace;
  readonly #fitness: ReplicaFitness | undefined;
  /** By target node. A move may be throttled or paused for hours, and other nodes and repairs must not wait for it. */
  readonly #moves = new Map<number, Lane>();
  readonly #repairs = newLane();
  #copyLast = 0;

  constructor(
    host: Pick<Host, 'monotonic'>,
    peers: Pick<Peers, 'request'>,
    logger: Logger,
    pace: Pace,
    fitness?: ReplicaFitness,
  ) {
    this.#fitness = fitness;
    this.#pace = pace;
    this.#host = host;
    this.#peers = peers;
    this.#logger = logger;
  }

  /**
   * Queues a copy of the log to the follower `to`.
   *
   * @param isWhole  The follower's log is corrupt.
   */
  want(replica: CopiedReplica, to: ReplicaId, isWhole = false): void {
    if (this.isCopying(replica, to.nodeId)) return;
    const waiting = this.#find('waiting', replica, to.nodeId);
    if (waiting !== undefined) {
      waiting.isWhole ||= isWhole;
      return;
    }
    const lane = replica.membership.isAdding(to.nodeId) ? this.#movesTo(to.nodeId) : this.#repairs;
    lane.waiting.push({ replica, to, isWhole, lane, holdsLog: false });
    this.#begin(lane);
  }

  isCopying(replica: CopiedReplica, nodeId: number): boolean {
    return this.#find('running', replica, nodeId) !== undefined;
  }

  #find(list: 'running' | 'waiting', replica: CopiedReplica, nodeId: number): Copy | undefined {
    const isWanted = (copy: Copy): boolean => copy.replica === replica && copy.to.nodeId === nodeId;
    return this.#repairs[list].find(isWanted) ?? this.#moves.get(nodeId)?.[list].find(isWanted);
  }

  #movesTo(nodeId: number): Lane {
    if (!this.#moves.has(nodeId)) this.#moves.set(nodeId, newLane());
    return this.#moves.get(nodeId)!;
  }

  #begin(lane: Lane): void {
    // Thousands of copies may end at once, and must not recurse.
    if (lane.isBeginning) return;
    lane.isBeginning = true;
    while (lane.running.length < COPIES_MAX && lane.waiting.length > 0) {
      const copy = lane.waiting.shift()!;
      lane.running.push(copy);
      copy.holdsLog = true;
      copy.replica.onCopyBegun();
      this.#run(copy);
    }
    lane.isBeginning = false;
  }

  #run(copy: Copy): void {
    const { log, membership } = copy.replica;
    const { member } = membership;
    if (member?.node.role !== 'leader') return this.#end(copy, null);
    // A full disk can make room by dropping its log. A failed or stalled one would only hold up retention here.
    if (this.#fitness?.hasBrokenDisk(copy.to.nodeId)) return this.#end(copy, null);
    if (log.isCompacting) this.#host.monotonic.after(COMPACTION_POLL_MS, () => this.#run(copy));
    else this.#send(copy, member);
  }

  #send(copy: Copy, member: RaftMember): void {
    const { replica, to, isWhole } = copy;
    const { log, membership } = replica;
    const { term } = member.node;
    const { rewriteCount } = log;
    const head = { key: log.key, term, copy: ++this.#copyLast, isWhole };
    const plan = isWhole ? wholePlanOf(replica, member) : planOf(replica);
    if (plan === null) return this.#end(copy, null);
    const { beginning } = plan;
    const { state: edgeState, ...edge } = plan.edge;
    const request = (
      step: RebuildStep,
      state: Buffer | undefined,
      entries: readonly LogEntry[],
      next: () => void,
    ): void => {
      // Compaction may have removed the tombstone of a record that was already sent.
      if (log.rewriteCount !== rewriteCount) return this.#end(copy, null);
      rebuildCall.send(
        this.#peers,
        to.nodeId,
        { step, state, entries },
        RESPONSE_TIMEOUT_MS,
        (error, isDone) => {
          const isLeader =
            membership.member === member && member.node.term === term && member.node.role === 'leader';
          // Without a response, the follower may still install the copy. Raft's next probe finds out.
          const mayBeInstalled = error !== null && step.step === 'finish' && !isWhole;
          if (!(isDone || mayBeInstalled) || !isLeader) return this.#end(copy, null);
          next();
        },
      );
    };
    const finish = (): void =>
      request({ ...head, step: 'finish', edge }, edgeState, [], () => this.#end(copy, edge.index));
    const add = (index: number): void => {
      if (index > edge.index) return finish();
      // Retention waits for the rest no more than for a follower. If it passes the copy, the copy starts again.
      if (!isWhole && index > edge.compactedIndex) releaseLog(copy);
      this.#pace(log.key, to.nodeId, (over) => {
        if (membership.member === member) return read(index, over);
        over([]);
        this.#end(copy, null);
      });
    };
    const read = (index: number, over: (entries: readonly LogEntry[]) => void): void => {
      log.readEntries(index, PIECE_SIZE_BYTES, (error, entries) => {
        over(error === null ? entries : []);
        if (error !== null) {
          membership.onUnreadable(error, to);
          return this.#end(copy, null);
        }
        // A piece ends with the compacted part, so that the follower can end a segment there.
        const endIndex =
          (entries[0]?.index ?? index) <= edge.compactedIndex ? edge.compactedIndex : edge.index;
        const within = entries.filter((entry) => entry.index <= endIndex);
        const last = within[within.length - 1];
        // The leader's disk has rejected some of the entries, perhaps permanently.
        if (last === undefined && edge.index > log.lastIndex) return this.#end(copy, null);
        if (last === undefined) return finish();
        request({ ...head, step: 'add' }, undefined, within, () => add(last.index + 1));
      });
    };
    const outline = {
      edge,
      sizeBytes: sizeBytesUpTo(log, edge.index),
      isDamaged: membership.damage !== null,
    };
    request({ ...head, step: 'begin', beginning, outline }, undefined, [], () => {
      this.#logger.info(
        `${replica.name} is rebuilt on node ${to.nodeId}, from offset ${beginning.offset} to ${edge.nextOffset}`,
      );
      add(beginning.index);
    });
  }

  #end(copy: Copy, index: number | null): void {
    const { lane, replica, to } = copy;
    lane.running.splice(lane.running.indexOf(copy), 1);
    releaseLog(copy);
    if (index !== null) replica.onCopied(to, index);
    else this.#host.monotonic.after(PAUSE_MS, () => replica.onCopied(to, null));
    this.#begin(lane);
  }
}

function releaseLog(copy: Copy): void {
  if (copy.holdsLog) copy.replica.onCopyEnded();
  copy.holdsLog = false;
}

/** Includes all of the segment that contains `index`. */
const sizeBytesUpTo = ({ firstIndex, segments }: StoredLog, index: number): number =>
  segments.reduce(
    (sum, { sizeBytes }, at) =>
      (segments[at - 1]?.nextIndex ?? firstIndex) <= index ? sum + sizeBytes : sum,
    0,
  );

/**
 * Everything up to the last applied entry, with the state after it. A copy cannot end earlier, because the state of an
 * earlier entry cannot be derived from a later one.
 */
function planOf({ log, membership }: CopiedReplica): Plan {
  // The leader may need this very follower to commit its term.
  const { index, bytes: state, isChecked } = membership.appliedState ?? savedStateOf(log);
  const nextOffset = highWatermarkOf(state);
  const previousTerm = log.termAt(log.firstIndex - 1) ?? 0;
  return {
    beginning: { index: log.firstIndex, offset: log.segments[0]?.baseOffset ?? nextOffset, previousTerm },
    edge: {
      index,
      term: log.termAt(index) ?? previousTerm,
      nextOffset,
      startOffset: Math.min(log.startOffset, nextOffset),
      epochs: log.epochs.filter(({ startIndex }) => startIndex <= index),
      termIds: termIdsUpTo(log.termIds, index),
      state,
      stateIndex: index,
      isStateChecked: isChecked === true,
      compactedIndex: Math.min(log.compacted.index, index),
    },
  };
}

/**
 * Everything up to the last entry, committed or not. It includes all entries that the damaged log had
 * acknowledged and that may be committed. Null until the stored log has the first entry of this leader.
 */
function wholePlanOf(replica: CopiedReplica, { node }: RaftMember): Plan | null {
  const { log, endOffset } = replica;
  if (log.lastTerm !== node.term) return null;
  const { beginning, edge } = planOf(replica);
  return {
    beginning,
    edge: {
      ...edge,
      index: node.lastIndex,
      // A leader begins its term with an entry of its own.
      term: node.term,
      nextOffset: endOffset,
      startOffset: log.startOffset,
      epochs: [...log.epochs],
      termIds: log.termIds,
    },
  };
}
