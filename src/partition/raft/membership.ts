/**
 * One replica's participation in its Raft group: the member while it takes part, the known leader, and who
 * has been notified of it. The partition's state machine, waiting clients and the broker are notified of each
 * change once.
 */
import { ErrorCode } from '../../../protocol';
import { allReplicas, type LogPosition, type Membership, membershipAt, type ReplicaId } from '../../../raft';
import type { SavedAt } from '../../../storage';
import { NOTHING } from '../../base/lists';
import type { Timer } from '../../host/host';
import type { Assignment, RaftNode, ReplicaContext } from '../context';
import { isDamage } from '../errors';
import type { PartitionLog } from '../log/partition-log';
import type { RecoveredState } from '../log/recovery';
import type { PartitionListener, ReplicaInfo } from '../types';
import { caughtUpNodes, InSyncReplicas, isKept, replicaInfo } from './in-sync';
import { type MemberOwner, RaftMember } from './member';
import { laterOf } from './positions';
import { ReadConfirmations } from './read-confirmations';
import type { Target } from './target';

/** The part of the partition that its membership uses. */
export interface MembershipOwner {
  /** `topic-index`, for messages. */
  readonly name: string;
  readonly appends: { readonly copiesMin: number };
  /** Schedules the partition for the driver's next turn. */
  mark(): void;
  /** See `MemberOwner`. */
  markToStore(): void;
  /** See `MemberOwner`. */
  confirmTarget(done: (isConfirmed: boolean) => void): void;
  /** See `MemberOwner`. */
  onTruncated(fromOffset: number, endOffset: number): void;
  /** A follower lacks entries that this leader no longer has. */
  onSnapshotWanted(to: ReplicaId): void;
}

/** The leadership state of a partition that is reported to the broker. */
interface Standing {
  readonly leaderId: number;
  readonly term: number;
  readonly isReady: boolean;
  readonly inSyncIds: readonly number[];
  readonly membership: Membership | null;
}

const UNKNOWN: Standing = { leaderId: -1, term: 0, isReady: false, inSyncIds: [], membership: null };

/** A permit takes one metadata commit. If this broker is the one that is cut off, its producers lose this much time. */
const PERMIT_WAIT_MS = 2_000;

/** The only voter leads as soon as its vote is durable. */
const isElectingItself = ({ state }: RaftNode): boolean => state.isSoleVoter && state.role === 'candidate';

/** A floor that no log reaches. */
const UNREACHABLE: LogPosition = { term: Number.POSITIVE_INFINITY, index: 0 };

/** A newer membership is in force as soon as it is in the log, but may still be lost with its entry. */
function committedMembership({ state }: RaftNode): Membership | null {
  return membershipAt(state.memberships, state.log.commitIndex)?.membership ?? null;
}

export class RaftMembership implements MemberOwner {
  readonly #context: ReplicaContext;
  readonly #log: PartitionLog;
  readonly #owner: MembershipOwner;
  readonly #inSync: InSyncReplicas;
  /** The first voters of a new Raft group; null: this replica joins an existing one. */
  readonly #bootstrapVoters: readonly ReplicaId[] | null;
  #replicas: readonly number[];
  #replicationFactor: number;
  #adding: readonly number[] = NOTHING;
  #assignedFloor: LogPosition | null = null;
  /** See `raiseFloor`. */
  #ownFloor: LogPosition | null = null;
  #hasAssignment = false;
  #isSuspended = false;
  #isFenced = false;
  /** The replicas that the metadata wants; null: unchanged since the start. */
  #target: Target | null = null;
  #member: RaftMember | null = null;
  /** Why the log of this replica cannot be relied on. */
  #damage: string | null = null;
  /** Created for the first read that needs one. */
  #confirmations: ReadConfirmations | null = null;
  #listener: PartitionListener | null = null;
  /** Term in which the listener was notified that this replica leads; 0 if it was not. */
  #announcedTerm = 0;
  #seenTerm = 0;
  #wasLeader = false;
  #wasHandingOver = false;
  /** Runs while `holdsAppends`. */
  #holdTimer: Timer | null = null;
  #told = UNKNOWN;
  #waiting: readonly ((error: Error | null) => void)[] = NOTHING;

  constructor(
    context: ReplicaContext,
    log: PartitionLog,
    replicas: readonly number[],
    bootstrapVoters: readonly ReplicaId[] | null,
    owner: MembershipOwner,
  ) {
    this.#context = context;
    this.#log = log;
    this.#replicas = replicas;
    this.#replicationFactor = replicas.length;
    this.#bootstrapVoters = bootstrapVoters;
    this.#owner = owner;
    this.#inSync = new InSyncReplicas(context);
  }

  /** null while the log is being opened, while it is damaged, and after the partition was deleted. */
  get member(): RaftMember | null {
    return this.#member;
  }

  get node(): RaftNode | null {
    return this.#member === null ? null : this.#member.node;
  }

  get topicId(): string {
    return this.#log.stored.key.topicId;
  }

  /** Node ids, preferred leader first. */
  get replicas(): readonly number[] {
    return this.#replicas;
  }

  /** See `Assignment`. */
  get replicationFactor(): number {
    return this.#replicationFactor;
  }

  /** See `MemberOwner`. */
  get floor(): LogPosition | null {
    return this.#isSuspended ? UNREACHABLE : laterOf(this.#assignedFloor, this.#ownFloor);
  }

  /** No other broker has this partition. */
  get isAlone(): boolean {
    return this.#replicas.length === 1 && this.#replicas[0] === this.#context.self.nodeId;
  }

  /** A damaged log without other copies is served as far as it can be read. */
  get servesDamaged(): boolean {
    return this.#log.isQuarantined && this.isAlone;
  }

  /** Until it has a new copy, a damaged log takes no part in its Raft group, and a dropped one only votes. */
  get awaitsRepair(): boolean {
    const { isDeleted, stored } = this.#log;
    return this.#damage !== null && (this.#member === null || stored.isDropped) && !isDeleted;
  }

  /** The state of the log is still being recovered; the replica then joins its Raft group. */
  get isOpening(): boolean {
    const { isDeleted, isLost, isQuarantined } = this.#log;
    if (isDeleted || isLost || isQuarantined || this.#isFenced) return false;
    return this.#member === null && this.#damage === null;
  }

  /** Why this member should leave its Raft group; null if its log is intact or has no other copy. */
  get damage(): string | null {
    const damage = this.#log.stored.quarantine?.reason ?? this.#damage;
    return damage === null || this.isAlone ? null : damage;
  }

  get leaderId(): number {
    if (this.servesDamaged) return this.#context.self.nodeId;
    return this.node?.leader?.nodeId ?? -1;
  }

  get leaderEpoch(): number {
    return this.#member?.node.state.term ?? this.#log.stored.hardState.term;
  }

  get isLeader(): boolean {
    return this.node?.role === 'leader' || this.servesDamaged;
  }

  /** See `Partition`. The listener has been notified too, so its replay is complete. */
  get isReady(): boolean {
    const { node } = this;
    return (node !== null && this.#isReady(node)) || this.servesDamaged;
  }

  #isReady(node: RaftNode): boolean {
    return node.isTermCommitted && this.#announcedTerm === node.state.term;
  }

  get isHandingOver(): boolean {
    return this.node?.isHandingOver === true;
  }

  /** Node ids. Only a leader knows them. */
  get inSyncReplicas(): readonly number[] {
    if (this.#member?.node.state.role === 'leader') return this.#inSync.voterIds;
    return this.isLeader ? [this.#context.self.nodeId] : [];
  }

  /** See `Partition`. */
  get reportedInSync(): readonly number[] {
    return this.node?.role === 'leader' ? this.#inSync.nodeIds : this.inSyncReplicas;
  }

  /** Leaders only. See `InSyncReplicas.copyCount`. */
  get copyCount(): number {
    return this.#inSync.copyCount(this.#member!.node);
  }

  /** See `Partition`. */
  get caughtUpReplicas(): readonly number[] {
    const { node } = this;
    return node !== null && this.isReady ? caughtUpNodes(node, this.inSyncReplicas) : [];
  }

  /** See `MemberOwner`. */
  isAwaited({ nodeId }: ReplicaId): boolean {
    const { node } = this;
    return node !== null && this.#inSync.isAwaited(node, nodeId, this.#owner.appends.copiesMin);
  }

  /** This replica leads and is the only member. A leader that is removing itself may leave a single member too. */
  get isOnlyCopy(): boolean {
    const { node } = this;
    return node?.role === 'leader' && node.state.isSoleVoter && allReplicas(node.membership!).length === 1;
  }

  /** All members in the committed membership, including learners and members that are being removed. */
  get members(): readonly ReplicaId[] {
    const membership = this.node === null ? null : committedMembership(this.node);
    return membership === null ? [] : allReplicas(membership);
  }

  /** Empty unless this replica leads. */
  get replicaInfo(): readonly ReplicaInfo[] {
    return this.node === null ? [] : replicaInfo(this.node, this.#log.endOffset, this.#log.acks);
  }

  /** The entries up to here are committed and in the log. Also known without a member. */
  get appliedIndex(): number {
    return this.#log.appliedIndex;
  }

  /** The applied state, and the index that it belongs to; null while it is not complete. */
  get appliedState(): SavedAt | null {
    return this.node === null ? null : this.#log.appliedState(this.node.memberships);
  }

  /** A client writes to this partition, or a state machine of the broker is kept in it. */
  get isInUse(): boolean {
    return this.#listener !== null || this.#member?.isWritten === true;
  }

  get listener(): PartitionListener | null {
    return this.#listener;
  }

  /** See `MachinePartition`. */
  listen(listener: PartitionListener | null): void {
    this.#listener = listener;
    const { node } = this;
    if (node !== null && this.#isReady(node)) listener?.onLeading(node.term);
  }

  /** The log was recovered: this replica takes part in its Raft group from now on. */
  join(state: RecoveredState): void {
    this.#member = new RaftMember(this.#context, this.#log, state, this.#bootstrapVoters, this);
    if (this.#target !== null) this.#member.setTarget(this.#target);
    this.#owner.mark();
  }

  /** This replica takes no part in its Raft group from now on. */
  leave(): void {
    this.#member?.leave();
    this.#member = null;
    this.#confirmations?.failAll();
    if (this.holdsAppends) this.#failAppends();
  }

  /**
   * Called when other replicas have an intact copy of this corrupt log. This member transfers leadership if
   * it leads, and leaves the group once it follows another leader. Returns whether it has left.
   */
  withdraw(): boolean {
    const member = this.#member!;
    const { role, leader } = member.node;
    if (role === 'leader') member.handOver();
    if (role !== 'follower' || leader === null || this.awaitsRepair) return false;
    this.leaveForCopy();
    return true;
  }

  /** Leaves the group until the log is replaced and opened again. */
  leaveForCopy(): void {
    this.leave();
    this.#log.forgetRejected();
    this.#log.acks.restart(this.#log.stored.lastIndex);
    this.#follow();
  }

  /** The partition was deleted. */
  close(): void {
    // An error object per partition would be most of the work when thousands of topics are deleted at once.
    if (this.#waiting.length > 0) this.#respondToWaiting(this.#deletedError());
    this.#follow();
  }

  /** The log cannot be read because it is damaged, and other brokers may have it. */
  canRepair(error: Error): boolean {
    return !this.isAlone && isDamage(error);
  }

  noteDamage(damage: string): void {
    this.#damage = damage;
  }

  /** The log was replaced, or is no longer fenced. It is about to be opened again. */
  forgetDamage(): void {
    this.#isFenced = false;
    this.#damage = null;
  }

  assign({ adding = NOTHING, floor, replicas, replicationFactor }: Assignment): void {
    this.#replicas = replicas;
    this.#replicationFactor = replicationFactor;
    this.#adding = adding;
    this.#assignedFloor = floor;
    this.#hasAssignment = true;
    this.node?.setFloor(this.floor);
  }

  /** Sets a floor in addition to the assignment's: this replica has lost entries up to there. */
  raiseFloor(floor: LogPosition | null): void {
    this.#ownFloor = laterOf(this.#ownFloor, floor);
    this.node?.setFloor(this.floor);
  }

  /** Until `resume`, this replica follows a leader but does not vote, campaign or continue alone. */
  suspend(): void {
    this.#isSuspended = true;
    this.node?.setFloor(this.floor);
    this.node?.abstain(0);
    this.#owner.mark();
  }

  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** See `raiseFloor` and `Node.abstain`. */
  resume(floor: LogPosition | null, term: number): void {
    this.#isSuspended = false;
    this.raiseFloor(floor);
    this.node?.abstain(term);
    this.#owner.mark();
  }

  /** The nodes that may vote in this group: those of its assignment, or else of the newest membership here. */
  get possibleVoters(): readonly number[] {
    const membership = this.#hasAssignment ? null : (this.node?.membership ?? null);
    if (membership === null) return this.#replicas;
    return [...membership.voters, ...membership.outgoing].map(({ nodeId }) => nodeId);
  }

  /** See `Node.conflict`. The replica has left its Raft group: see `FencedReplicas`. */
  get isFenced(): boolean {
    return this.#isFenced;
  }

  /** The Raft node has found a conflict. */
  fence(): void {
    this.#isFenced = true;
    // No repair may replace the log before it is set aside.
    this.#damage = null;
    this.leave();
    this.#log.acks.abandon();
    this.#respondToWaiting(null);
  }

  /** See `PartitionRegistry.setTarget`. */
  setTarget(target: Target): void {
    if (JSON.stringify(target) === JSON.stringify(this.#target)) return;
    this.#target = target;
    this.#member?.setTarget(target);
  }

  transferLeadership(nodeId: number): boolean {
    const { node } = this;
    if (node?.role !== 'leader') return false;
    // A new leader may wait long for its first commit. Until then, it knows only that its own log is complete.
    const index = this.isReady ? node.commitIndex : node.state.log.lastIndex;
    const isCaughtUp = caughtUpNodes(node, this.inSyncReplicas, index).includes(nodeId);
    if (isCaughtUp && this.isInUse) this.#context.host.onFailover?.();
    return isCaughtUp && this.#member!.transferLeadership(nodeId);
  }

  /** See `Partition`. */
  checkLeader(currentLeaderEpoch: number): ErrorCode {
    if (this.#log.isDeleted) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (currentLeaderEpoch > 0) {
      const { leaderEpoch } = this;
      if (currentLeaderEpoch < leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
      if (currentLeaderEpoch > leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    if (this.isLeader) return ErrorCode.NONE;
    // The log could not be opened, and perhaps no other broker has its data.
    if (this.#member === null && this.#log.isLost) return ErrorCode.KAFKA_STORAGE_ERROR;
    return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** See `Partition`. */
  checkReplica(currentLeaderEpoch: number): ErrorCode {
    const errorCode = this.checkLeader(currentLeaderEpoch);
    const isFollower = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER && this.leaderId >= 0;
    // While a log is exchanged, its start is the new one and its high watermark still the old one.
    return isFollower && this.#member?.isPaused !== true && !this.awaitsRepair ? ErrorCode.NONE : errorCode;
  }

  /** See `PartitionLogOwner`. */
  isKept(index: number): boolean {
    return isKept(this.#member!.node, index);
  }

  /** This replica leads as far as it knows, but others could have elected a successor with a longer log. */
  get mayBeDeposed(): boolean {
    const { node } = this;
    return node?.role === 'leader' && !node.state.isSoleVoter;
  }

  /**
   * Calls `done(true)` once this replica has proved that it still led at the time of the call (ReadIndex,
   * section 6.4 of the Raft thesis).
   */
  confirmLeadership(done: (isConfirmed: boolean) => void): void {
    if (this.servesDamaged) {
      done(true);
      return;
    }
    this.#confirmations ??= new ReadConfirmations();
    this.#confirmations.add(done);
    this.#owner.mark();
  }

  /**
   * `done(null)` once this replica follows a leader, or leads and is ready; an error if neither will happen.
   * A damaged replica is done at once: it serves what is left, or its repair may take long.
   */
  whenReady(done: (error: Error | null) => void): void {
    if (this.isReady || this.awaitsRepair || this.#isFenced || (!this.isLeader && this.leaderId >= 0))
      done(null);
    else if (this.#log.isDeleted) done(this.#deletedError());
    else if (!this.#log.takesCommands) done(new Error(`${this.#owner.name}: the disk refuses appends`));
    else this.whenLeaderKnown(done);
  }

  /**
   * Calls `done(null)` the next time a leader is known and ready, or with an error if the disk rejects
   * appends or the partition is deleted.
   */
  whenLeaderKnown(done: (error: Error | null) => void): void {
    this.#waiting = this.#waiting.concat(done);
  }

  #respondToWaiting(error: Error | null): void {
    const waiting = this.#waiting;
    this.#waiting = NOTHING;
    for (const done of waiting) done(error);
  }

  #deletedError(): Error {
    return new Error(`${this.#owner.name} was deleted`);
  }

  /** First half of a turn: see `RaftMember.takeReady`. */
  takeReady(): void {
    const member = this.#member;
    if (member === null || member.isPaused) return;
    this.#confirmations?.request(member.node);
    member.takeReady();
  }

  /**
   * This replica leads without followers, and has reported that for its term and its newest membership. So `noteRole`
   * and `takeNews` would find nothing, and Raft waits for no timer.
   */
  leadsAlone({ state }: RaftNode): boolean {
    if (state.role !== 'leader' || state.progress.length > 1) return false;
    if (state.pendingReads.length > 0 || state.transferTarget !== null) return false;
    const { inSyncIds, isReady, membership, term } = this.#told;
    const isReported = isReady && term === state.term && this.#announcedTerm === term;
    return isReported && inSyncIds.length === 1 && membership === state.memberships.at(-1)?.membership;
  }

  /**
   * Second half of a turn, first step. If the term or role changed, notifies the listener that this replica
   * no longer leads, and redirects waiting clients to the next leader. A parked fetch completes only when
   * that leader is known, which takes a moment longer after a leadership transfer.
   */
  noteRole(node: RaftNode): void {
    const { state } = node;
    const isLeader = state.role === 'leader';
    const hadLed = this.#wasLeader;
    if (isLeader) this.#inSync.update(node, this.#log, this.#adding);
    const isNew = state.term !== this.#seenTerm || isLeader !== hadLed;
    if (isNew) {
      this.#follow();
      this.#context.host.issuedIds?.note('leaderEpoch', node.term);
    }
    this.#seenTerm = state.term;
    this.#wasLeader = isLeader;
    const isHandingOver = !isLeader && node.isHandingOver;
    const isLeaderKnown = (isNew || this.#wasHandingOver) && !isHandingOver;
    this.#wasHandingOver = isHandingOver;
    if (isNew && hadLed) {
      // A state machine has just discarded its pending writes.
      if ((node.isStranded || isElectingItself(node)) && this.#listener === null)
        this.#holdTimer ??= this.#context.host.monotonic.after(PERMIT_WAIT_MS, () => {
          this.#failAppends();
          // The batches that wait to be appended are refused after a turn.
          this.mark();
        });
      else this.#failAppends();
    } else if (this.#holdTimer !== null && node.leader !== null) {
      if (!isLeader) this.#failAppends();
      else if (node.isTermCommitted) this.#endHold();
    }
    if (isLeaderKnown) this.#log.wakeFetches();
  }

  /**
   * This replica has led until it lost the only other one, and will probably continue alone and commit its pending
   * batches. They get no response until then, because a producer without idempotence would write them twice.
   */
  get holdsAppends(): boolean {
    return this.#holdTimer !== null;
  }

  /** Like `holdsAppends`, but also before the turn in which the hold begins. */
  get expectsToLeadAgain(): boolean {
    const { node } = this;
    return this.holdsAppends || (this.#wasLeader && node != null && isElectingItself(node));
  }

  #endHold(): void {
    this.#holdTimer?.cancel();
    this.#holdTimer = null;
  }

  /** The next leader may still commit these batches. A producer's retry is recognised by its sequence. */
  #failAppends(): void {
    this.#endHold();
    this.#log.acks.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  #follow(): void {
    if (this.#announcedTerm === 0) return;
    this.#announcedTerm = 0;
    this.#listener?.onFollowing();
  }

  /**
   * Second half of a turn, last step, after the committed entries were applied: a leader that has applied all
   * of them is ready.
   */
  announce(node: RaftNode): void {
    const { appliedIndex } = this.#log;
    const { state } = node;
    if (state.role !== 'leader') {
      if (node.leader !== null) this.#respondToWaiting(null);
    } else if (
      this.#announcedTerm !== state.term &&
      node.isTermCommitted &&
      appliedIndex >= node.commitIndex
    ) {
      this.#announcedTerm = node.term;
      this.#listener?.onLeading(node.term);
      this.#respondToWaiting(null);
    } else if (this.#waiting.length > 0 && this.#isReady(node) && !node.isHandingOver) {
      // A transfer was given up.
      this.#respondToWaiting(null);
    }
    if (this.#confirmations?.answer(appliedIndex) === true) this.#owner.mark();
  }

  /** Whether the leader, term, in-sync replicas or members changed since the last call. */
  takeNews(node: RaftNode): boolean {
    const isReady = this.#isReady(node);
    const { leader, term } = node.state;
    const leaderId = leader?.nodeId ?? -1;
    const inSyncIds = isReady ? this.#inSync.nodeIds : UNKNOWN.inSyncIds;
    const membership = committedMembership(node);
    const told = this.#told;
    const isSame = told.leaderId === leaderId && told.term === term && told.isReady === isReady;
    if (isSame && told.inSyncIds === inSyncIds && told.membership === membership) return false;
    this.#told = { leaderId, term, isReady, inSyncIds, membership };
    return true;
  }

  /** See `MemberOwner`. */
  mark(): void {
    this.#owner.mark();
  }

  /** See `MemberOwner`. */
  markToStore(): void {
    this.#owner.markToStore();
  }

  /** See `MemberOwner`. */
  confirmTarget(done: (isConfirmed: boolean) => void): void {
    this.#owner.confirmTarget(done);
  }

  /** See `MemberOwner`. A replica that can write should lead instead. */
  onRefusal(error: Error): void {
    const { acks, isLost } = this.#log;
    if (isLost) acks.abandon();
    acks.failAll(ErrorCode.KAFKA_STORAGE_ERROR);
    this.#member?.handOver();
    this.#respondToWaiting(error);
  }

  /** See `MemberOwner`. */
  onTruncated(fromOffset: number, endOffset: number): void {
    this.#owner.onTruncated(fromOffset, endOffset);
  }

  /** See `MemberOwner`. */
  onReadState(index: number): void {
    this.#confirmations?.onReadState(index);
  }

  /**
   * See `MemberOwner`. If there are other replicas, this one leaves the Raft group for a repair.
   *
   * @param to  null: no other replica needs these entries.
   */
  onUnreadable(error: Error, to: ReplicaId | null): void {
    if (!this.canRepair(error)) return;
    this.#damage ??= error.message;
    if (to !== null) this.#member?.giveUpOn(to);
    this.#owner.mark();
  }

  /** See `MemberOwner`. */
  onSnapshotWanted(to: ReplicaId): void {
    this.#owner.onSnapshotWanted(to);
  }
}
