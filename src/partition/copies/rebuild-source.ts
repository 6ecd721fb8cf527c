/**
 * The leader's side of a rebuild, which copies a log to a follower. Either the follower lacks entries that
 * the leader has deleted or compacted: then it gets the compacted part (`copy-plan.ts`), and the
 * rest is replicated as usual. Or its own log is damaged: then it gets the whole log, because it may have
 * acknowledged any entry of it.
 */

import { type ReplicaId, sameReplica } from '../../../raft';
import type { LogEntry, StoredLog } from '../../../storage';
import { withoutRecursion } from '../../base/without-recursion';
import type { Peers } from '../../cluster/types';
import type { Host } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import type { Pace, ReplicaFitness } from '../context';
import { savedStateOf } from '../log/saved-state';
import type { RaftMember } from '../raft/member';
import type { RaftMembership } from '../raft/membership';
import { planOf, wholePlanOf } from './copy-plan';
import type { RebuildStep } from './rebuild-codec';
import { rebuildCall } from './rebuild-target';

/** Limit on concurrent copies. Each has one chunk of this size in flight. */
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
  readonly topicName: string;
  readonly log: StoredLog;
  readonly membership: RaftMembership;
  /** Next offset after the last entry, committed or not. */
  readonly endOffset: number;
  /** The log is read until `onCopyEnded`: until then nothing of it may be freed. */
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
  /** The followers that await the result. A node whose disk was replaced is another follower than `to`. */
  readonly awaiting: ReplicaId[];
  /** See `RebuildStep`. */
  isWhole: boolean;
}

export class RebuildSource {
  readonly #host: Pick<Host, 'monotonic'>;
  readonly #peers: Pick<Peers, 'request'>;
  readonly #logger: Logger;
  readonly #pace: Pace;
  readonly #fitness: ReplicaFitness | undefined;
  readonly #waiting: Copy[] = [];
  readonly #running: Copy[] = [];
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
    const isKnown = (copy: Copy): boolean => copy.replica === replica && copy.to.nodeId === to.nodeId;
    const running = this.#running.find(isKnown);
    const known = running ?? this.#waiting.find(isKnown);
    if (known !== undefined) {
      if (running === undefined) known.isWhole ||= isWhole;
      if (!known.awaiting.some((id) => sameReplica(id, to))) known.awaiting.push(to);
      return;
    }
    this.#waiting.push({ replica, to, awaiting: [to], isWhole });
    this.#begin();
  }

  isCopying(replica: CopiedReplica, nodeId: number): boolean {
    return this.#running.some((copy) => copy.replica === replica && copy.to.nodeId === nodeId);
  }

  /** Thousands of copies may end at once. */
  readonly #begin = withoutRecursion(() => {
    while (this.#running.length < COPIES_MAX && this.#waiting.length > 0) {
      const copy = this.#waiting.shift()!;
      this.#running.push(copy);
      copy.replica.onCopyBegun();
      this.#run(copy);
    }
  });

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
    // The leader may need this very follower to commit its term.
    const applied = membership.appliedState ?? savedStateOf(log);
    const plan = isWhole
      ? wholePlanOf(log, member.node, applied, replica.endOffset)
      : planOf(log, member.node, applied);
    if (plan === null) return this.#end(copy, null);
    const { beginning } = plan;
    const { awaitedState, state: edgeState, ...edge } = plan.edge;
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
    const install = (): void =>
      request({ ...head, step: 'finish', edge }, edgeState, [], () => this.#end(copy, edge.index));
    const finish = (): void => {
      if (awaitedState === undefined) return install();
      // Both states in one request could exceed the backlog at which a link is closed.
      const { bytes, ...entry } = awaitedState;
      request({ ...head, step: 'await', entry }, bytes, [], install);
    };
    const add = (index: number): void => {
      if (index > edge.index) return finish();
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
      about(this.#logger, { topic: replica.topicName }).info(
        `${replica.name} is rebuilt on node ${to.nodeId}, from offset ${beginning.offset} to ${edge.nextOffset}`,
      );
      add(beginning.index);
    });
  }

  #end(copy: Copy, index: number | null): void {
    this.#running.splice(this.#running.indexOf(copy), 1);
    copy.replica.onCopyEnded();
    const report = (): void => {
      for (const to of copy.awaiting) copy.replica.onCopied(to, index);
    };
    if (index !== null) report();
    else this.#host.monotonic.after(PAUSE_MS, report);
    this.#begin();
  }
}

const sizeBytesUpTo = ({ segments }: StoredLog, index: number): number =>
  segments.reduce((sum, { nextIndex, sizeBytes }) => (nextIndex - 1 <= index ? sum + sizeBytes : sum), 0);
