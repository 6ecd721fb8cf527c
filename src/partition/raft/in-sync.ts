/** The leader's view of its followers' logs, and the appends that it may acknowledge as a result. */
import { ErrorCode } from '../../../protocol';
import { NOTHING } from '../../base/lists';
import type { RaftNode, ReplicaContext } from '../context';
import type { Acks } from '../log/acks';
import type { PartitionLog } from '../log/partition-log';
import type { ReplicaInfo } from '../types';

type Progress = RaftNode['state']['progress'][number];

/** A lagging follower: the index that it must reach, and since when it has lagged. */
interface Lag {
  readonly nodeId: number;
  readonly index: number;
  readonly sinceMs: number;
}

/**
 * The in-sync replicas as a leader sees them: itself, and the connected replicas that keep up. A replica enters the set
 * when it has everything that is committed. Once it is behind, it has `replica.lag.time.max.ms` to reach the index that
 * was committed then, or no time at all if its disk is broken. A new leader continues with its predecessor's set.
 */
export class InSyncReplicas {
  #nodeIds: readonly number[] = NOTHING;
  #voterIds: readonly number[] = NOTHING;
  readonly #context: ReplicaContext;
  #term = 0;
  #lags: readonly Lag[] = NOTHING;

  constructor(context: ReplicaContext) {
    this.#context = context;
  }

  /** Includes the learners that a reassignment is adding. A new array after each change. */
  get nodeIds(): readonly number[] {
    return this.#nodeIds;
  }

  /** Those of `nodeIds` that vote, and so can become the leader. */
  get voterIds(): readonly number[] {
    return this.#voterIds;
  }

  /**
   * The number of copies that a new batch can expect. Before its first commit, a leader may not have heard from any
   * follower, which is no reason to reject a batch: its acknowledgement waits for the copies.
   */
  copyCount(leader: RaftNode): number {
    if (leader.isTermCommitted) return this.#nodeIds.length;
    const { progress, self } = leader.state;
    return progress.filter((one) => one.id.nodeId === self.nodeId || (one.isConnected && votes(one))).length;
  }

  /** Acknowledgements may depend on the voters that are in sync, and on any follower while those are too few. */
  isAwaited(leader: RaftNode, nodeId: number, copiesMin: number): boolean {
    const count = this.#voterIds.length;
    const areTooFew = count < copiesMin || 2 * count <= leader.state.progress.filter(votes).length;
    return areTooFew || this.#voterIds.includes(nodeId);
  }

  /** @param adding  See `Assignment`. */
  update(leader: RaftNode, log: PartitionLog, adding: readonly number[]): void {
    const { progress: all, self, term } = leader.state;
    const isNew = this.#term !== term;
    if (isNew) this.#lags = NOTHING;
    this.#term = term;
    // A leader without followers is the only replica in sync.
    if (!isNew && all.length === 1 && this.#nodeIds.length === 1) return;
    const before = isNew ? this.#inherited(leader, log) : this.#nodeIds;
    const nodeIds: number[] = [];
    let learnerIds: readonly number[] = NOTHING;
    for (const progress of all) {
      const { nodeId } = progress.id;
      const isVoter = votes(progress);
      if (nodeId === self.nodeId) nodeIds.push(nodeId);
      else if (
        (isVoter || adding.includes(nodeId)) &&
        this.#keepsUp(leader, progress, before.includes(nodeId))
      ) {
        nodeIds.push(nodeId);
        if (!isVoter) learnerIds = [...learnerIds, nodeId];
      }
    }
    const isSame =
      nodeIds.length === this.#nodeIds.length && nodeIds.every((id, at) => id === this.#nodeIds[at]);
    // A copy, because an array that grew has reserved memory for more.
    if (!isSame) this.#nodeIds = nodeIds.slice();
    this.#voterIds =
      learnerIds.length === 0 ? this.#nodeIds : nodeIds.filter((id) => !learnerIds.includes(id));
  }

  /** Without an announcement, as after a restart of all brokers, only the replicas of an empty partition are known to lack nothing. */
  #inherited(leader: RaftNode, log: PartitionLog): readonly number[] {
    const all = leader.state.progress.map(({ id }) => id.nodeId);
    return this.#context.announcedInSync?.(log.stored.key) ?? (log.endOffset === 0 ? all : NOTHING);
  }

  #keepsUp(leader: RaftNode, { id, isConnected, lostIndex, matchIndex }: Progress, was: boolean): boolean {
    if (!isConnected) return false;
    const { fitness, host, replicaLagMsMax } = this.#context;
    // The commit index of a new leader may be outdated.
    const index = Math.max(leader.commitIndex, leader.state.termStartIndex);
    const lag = this.#lags.find(({ nodeId }) => nodeId === id.nodeId);
    if (matchIndex < index) {
      if (!was || matchIndex < lostIndex || fitness?.hasBrokenDisk(id.nodeId) === true) return false;
      if (lag !== undefined && matchIndex < lag.index)
        return host.monotonic.nowMs() - lag.sinceMs < replicaLagMsMax;
    }
    if (lag !== undefined) this.#lags = this.#lags.filter((each) => each !== lag);
    if (matchIndex < index)
      this.#lags = [...this.#lags, { nodeId: id.nodeId, index, sinceMs: host.monotonic.nowMs() }];
    return true;
  }
}

const votes = ({ isOutgoing, isVoter }: Progress): boolean => isVoter || isOutgoing;

/** The nodes in `inSyncIds` that have all entries up to `index`. */
export function caughtUpNodes(
  leader: RaftNode,
  inSyncIds: readonly number[],
  index = leader.commitIndex,
): number[] {
  return leader.state.progress
    .filter(({ id, matchIndex }) => matchIndex >= index && inSyncIds.includes(id.nodeId))
    .map(({ id }) => id.nodeId);
}

/** The largest index of which at least `count` replicas, the leader included, have durable copies. */
function indexOfCopies(leader: RaftNode, count: number): number {
  const reached = leader.state.progress.map(({ matchIndex }) => matchIndex).sort((a, b) => b - a);
  return reached[count - 1] ?? 0;
}

/**
 * Whether the entry at `index` is committed and on the disks of a quorum. It is asserted before each
 * acknowledgement, so it shares no code with the path that leads there. Entries of earlier terms are covered
 * by the first entry of this leader. While the voters change, the old voters count.
 */
export function isKept(leader: RaftNode, index: number): boolean {
  const { progress, termStartIndex, log } = leader.state;
  if (index > log.commitIndex) return false;
  const coveringIndex = Math.max(index, termStartIndex);
  let isJoint = false;
  for (const { isOutgoing } of progress) isJoint ||= isOutgoing;
  let voters = 0;
  let copies = 0;
  for (const { isVoter, isOutgoing, lostIndex, matchIndex } of progress) {
    if (isJoint ? !isOutgoing : !isVoter) continue;
    voters++;
    if (Math.max(matchIndex, lostIndex) >= coveringIndex) copies++;
  }
  return copies * 2 > voters;
}

/**
 * Acknowledges acks=-1 for entries that are committed and have `copies` durable copies, or cannot get them
 * now.
 */
export function acknowledge(
  acks: Acks,
  leader: RaftNode,
  inSyncCount: number,
  committedIndex: number,
  copies: number,
): void {
  if (copies <= 1) {
    acks.acknowledge(committedIndex, ErrorCode.NONE);
    return;
  }
  acks.committed(committedIndex);
  acks.acknowledge(Math.min(committedIndex, indexOfCopies(leader, copies)), ErrorCode.NONE);
  if (inSyncCount < copies) {
    acks.acknowledge(committedIndex, ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
  }
}

/** The leader's view of each replica, for DescribeQuorum. */
export function replicaInfo(leader: RaftNode, endOffset: number, acks: Acks): readonly ReplicaInfo[] {
  const { log, progress, self } = leader.state;
  return progress.map(({ id, isConnected, isOutgoing, isVoter, matchIndex }) => ({
    nodeId: id.nodeId,
    incarnation: id.incarnation,
    isVoter: isVoter || isOutgoing,
    endOffset: matchIndex >= log.lastIndex ? endOffset : (acks.get(matchIndex + 1)?.baseOffset ?? -1),
    isConnected: isConnected || id.nodeId === self.nodeId,
  }));
}
