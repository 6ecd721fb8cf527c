/** The leader's view of its followers' logs, and the appends that it may acknowledge as a result. */
import { ErrorCode } from '../../../protocol';
import { NOTHING } from '../../base/lists';
import type { MonotonicClock } from '../../host/host';
import type { RaftNode } from '../context';
import type { Acks } from '../log/acks';
import type { ReplicaInfo } from '../types';

type Progress = RaftNode['state']['progress'][number];

/** A lagging follower: the index that it must reach, and since when it has lagged. */
interface Lag {
  readonly nodeId: number;
  readonly index: number;
  readonly sinceMs: number;
}

/**
 * The in-sync replicas as a leader sees them: itself, and the connected voters that keep up. A voter that is
 * behind has `lagMsMax` to reach the index that was committed when it fell behind. If it does not, it is out
 * of sync until it has everything that is committed.
 */
export class InSyncReplicas {
  #nodeIds: readonly number[] = NOTHING;
  readonly #lagMsMax: number;
  readonly #clock: Pick<MonotonicClock, 'nowMs'>;
  #term = 0;
  #lags: readonly Lag[] = NOTHING;

  constructor(lagMsMax: number, clock: Pick<MonotonicClock, 'nowMs'>) {
    this.#lagMsMax = lagMsMax;
    this.#clock = clock;
  }

  /** A new array after each change. */
  get nodeIds(): readonly number[] {
    return this.#nodeIds;
  }

  update(leader: RaftNode): void {
    // A new leader does not know which replicas were in sync: every connected one gets the time to catch up.
    const { term } = leader.state;
    const isNew = this.#term !== term;
    if (isNew) this.#lags = NOTHING;
    this.#term = term;
    // A leader without followers is the only replica in sync.
    if (!isNew && leader.state.progress.length === 1 && this.#nodeIds.length === 1) return;
    const nodeIds: number[] = [];
    for (const progress of leader.state.progress) {
      const { nodeId } = progress.id;
      if (this.#isInSync(leader, progress, isNew || this.#nodeIds.includes(nodeId))) nodeIds.push(nodeId);
    }
    const isSame =
      nodeIds.length === this.#nodeIds.length && nodeIds.every((id, at) => id === this.#nodeIds[at]);
    // A copy, because an array that grew has reserved memory for more.
    if (!isSame) this.#nodeIds = nodeIds.slice();
  }

  #isInSync(leader: RaftNode, progress: Progress, was: boolean): boolean {
    const { id, matchIndex } = progress;
    if (id.nodeId === leader.state.self.nodeId) return true;
    if (!progress.isConnected || !(progress.isVoter || progress.isOutgoing)) return false;
    const { commitIndex } = leader;
    const lag = this.#lags.find(({ nodeId }) => nodeId === id.nodeId);
    if (matchIndex < commitIndex) {
      if (!was || matchIndex < progress.lostIndex) return false;
      if (lag !== undefined && matchIndex < lag.index)
        return this.#clock.nowMs() - lag.sinceMs < this.#lagMsMax;
    }
    if (lag !== undefined) this.#lags = this.#lags.filter((each) => each !== lag);
    if (matchIndex < commitIndex) {
      const behind = { nodeId: id.nodeId, index: commitIndex, sinceMs: this.#clock.nowMs() };
      this.#lags = [...this.#lags, behind];
    }
    return true;
  }
}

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
