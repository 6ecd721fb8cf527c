import { ErrorCode, encodeGroupRecord } from '../../../../protocol';
import { assert } from '../../../base/assert';
import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { Deadline } from '../../deadlines';
import type { GroupContext } from '../context';
import type { Group } from '../group';
import type { CommittedOffset } from '../offset-records';
import { subscriptionOf } from '../subscription';
import type { CommitOffsets } from '../types';
import { type ClassicMember, commonProtocols, metadataOf } from './member';
import type { ClassicGroupState, JoinedGroup, SyncedGroup } from './types';

/** The protocol type of ordinary consumers, the only one whose metadata the broker reads. */
const CONSUMER = 'consumer';

const NO_TOPICS: ReadonlySet<string> = new Set();

/** Empty groups share this map, which is never modified. */
const NO_MEMBERS: ReadonlyMap<string, ClassicMember> = new Map();

const statesBefore: Readonly<Record<ClassicGroupState, readonly ClassicGroupState[]>> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Stable', 'CompletingRebalance', 'Empty'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Empty', 'Dead'],
};

/**
 * A group whose leader assigns the partitions (the protocol before KIP-848). A generation is stored in a
 * record once its leader has assigned; all other state is lost when the coordinator changes.
 */
export class ClassicGroup implements Group {
  readonly type = 'classic';
  readonly groupId: string;
  state: ClassicGroupState = 'Empty';
  /** The previous state; an initial rebalance starts from `Empty`. */
  previousState: ClassicGroupState = 'Dead';
  /** Broker time of the last change of state; -1: unknown. */
  stateTimestampMs: number;
  /** null: the group never had members, only committed offsets. */
  protocolType: string | null = null;
  protocolName: string | null = null;
  generationId = 0;
  leaderId: string | null = null;
  lastTimeout: LastTimeout | null = null;
  members = NO_MEMBERS as Map<string, ClassicMember>;
  /** Member ids that were assigned but not used yet, each with its timeout; null: none. */
  #pending: Map<string, Deadline> | null = null;
  parkedJoinCount = 0;
  /** null: unknown. Topics then count as subscribed if the members are consumers. */
  subscribedTopics: ReadonlySet<string> | null = null;
  /** A member joined during the initial delay, which is then extended. */
  hasNewMember = false;
  /** End of the join phase or of the wait for SyncGroup requests. */
  phase: Deadline | null = null;

  constructor(groupId: string, stateTimestampMs: number) {
    this.groupId = groupId;
    this.stateTimestampMs = stateTimestampMs;
  }

  get memberCount(): number {
    return this.members.size;
  }

  /** A member may still join with a pending id. */
  get isDisposable(): boolean {
    return this.state === 'Empty' && !this.hasPending;
  }

  get isConsumer(): boolean {
    return this.protocolType === CONSUMER;
  }

  get canRebalance(): boolean {
    return statesBefore.PreparingRebalance.includes(this.state);
  }

  get haveAllJoined(): boolean {
    return this.members.size === this.parkedJoinCount && !this.hasPending;
  }

  get hasPending(): boolean {
    return this.#pending !== null;
  }

  /** The largest rebalance timeout of the members. */
  get rebalanceTimeoutMs(): number {
    let timeoutMs = 0;
    for (const member of this.members.values()) timeoutMs = Math.max(timeoutMs, member.rebalanceTimeoutMs);
    return timeoutMs;
  }

  retained(): readonly unknown[] {
    const shared: readonly unknown[] = [NO_MEMBERS, NO_TOPICS, this.type, this.state, this.previousState];
    return [...Object.values(this), this.#pending].map((value) => (shared.includes(value) ? null : value));
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  changeState(state: ClassicGroupState, nowMs: number): void {
    assert(statesBefore[state].includes(this.state), `group ${this.groupId}: ${this.state} to ${state}`);
    this.previousState = this.state;
    this.state = state;
    this.stateTimestampMs = nowMs;
  }

  add(member: ClassicMember, protocolType: string): void {
    const { memberId, groupInstanceId } = member;
    assert(groupInstanceId === null || this.staticMember(groupInstanceId) === undefined);
    if (this.members.size === 0) {
      this.protocolType = protocolType;
      this.members = new Map();
      this.lastTimeout = null;
    }
    this.leaderId ??= memberId;
    this.members.set(memberId, member);
    if (member.parkedJoin !== null) this.parkedJoinCount++;
  }

  /** Requests of the member must have been answered. If it was the leader, another member may become it. */
  remove(member: ClassicMember): void {
    const { memberId } = member;
    assert(member.parkedJoin === null && member.parkedSync === null);
    if (!this.members.delete(memberId)) return;
    if (this.members.size === 0) this.members = NO_MEMBERS as Map<string, ClassicMember>;
    if (this.leaderId === memberId) this.leaderId = this.members.keys().next().value ?? null;
  }

  staticMember(groupInstanceId: string): ClassicMember | undefined {
    for (const member of this.members.values()) if (member.groupInstanceId === groupInstanceId) return member;
    return undefined;
  }

  /** @param deadline  Expires if no member joins with the id. */
  addPending(memberId: string, deadline: Deadline): void {
    this.#pending ??= new Map();
    this.#pending.set(memberId, deadline);
  }

  isPending(memberId: string): boolean {
    return this.#pending?.has(memberId) ?? false;
  }

  /** Returns the id's deadline, which the caller must cancel; undefined for an id that is not pending. */
  removePending(memberId: string): Deadline | undefined {
    const deadline = this.#pending?.get(memberId);
    this.#pending?.delete(memberId);
    if (this.#pending?.size === 0) this.#pending = null;
    return deadline;
  }

  /** Gives a static member a new id and keeps everything else. */
  replace(old: ClassicMember, replacement: ClassicMember): void {
    this.members.delete(old.memberId);
    this.members.set(replacement.memberId, replacement);
    if (this.leaderId === old.memberId) this.leaderId = replacement.memberId;
    replacement.owesSync = old.owesSync;
  }

  /** An earlier waiting request of the same member gets REBALANCE_IN_PROGRESS. */
  parkJoin(member: ClassicMember, respond: (joined: JoinedGroup) => void): void {
    if (member.parkedJoin !== null) {
      this.respondToJoin(member, joinError(member.memberId, ErrorCode.REBALANCE_IN_PROGRESS));
    }
    member.parkedJoin = respond;
    this.parkedJoinCount++;
  }

  respondToJoin(member: ClassicMember, joined: JoinedGroup): void {
    const respond = member.parkedJoin;
    if (respond === null) return;
    member.parkedJoin = null;
    this.parkedJoinCount--;
    respond(joined);
  }

  parkSync(member: ClassicMember, respond: (synced: SyncedGroup) => void): void {
    if (member.parkedSync !== null) this.respondToSync(member, syncError(ErrorCode.REBALANCE_IN_PROGRESS));
    member.parkedSync = respond;
  }

  respondToSync(member: ClassicMember, synced: SyncedGroup): boolean {
    const respond = member.parkedSync;
    if (respond === null) return false;
    member.parkedSync = null;
    respond(synced);
    return true;
  }

  /** NONE, UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID for an id that its static member no longer has. */
  checkMember(memberId: string, groupInstanceId: string | null): ErrorCode {
    if (groupInstanceId !== null) {
      const current = this.staticMember(groupInstanceId);
      if (current === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
      if (current.memberId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
    }
    return this.members.has(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  /** Does a member with these protocols have one in common with all other members? */
  supports(protocolType: string, protocols: readonly { readonly name: string }[]): boolean {
    if (this.state === 'Empty') return protocolType !== '' && protocols.length > 0;
    if (this.protocolType !== protocolType) return false;
    return this.#commonProtocols(protocols).size > 0;
  }

  /** Each member votes for its first protocol that all support; the most votes win. Needs a member. */
  selectProtocol(): string {
    const votes = new Map<string, number>();
    const [first] = this.members.values();
    const candidates = this.#commonProtocols(first!.protocols);
    for (const { protocols } of this.members.values()) {
      const choice = protocols.find(({ name }) => candidates.has(name));
      assert(choice !== undefined, `the members of ${this.groupId} have no protocol in common`);
      votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1);
    }
    let selected = '';
    let most = 0;
    for (const [name, count] of votes) {
      if (count <= most) continue;
      selected = name;
      most = count;
    }
    return selected;
  }

  startGeneration(nowMs: number): void {
    this.generationId = this.generationId === 0x7fff_ffff ? 0 : this.generationId + 1;
    this.protocolName = this.members.size === 0 ? null : this.selectProtocol();
    this.learnSubscriptions();
    this.changeState(this.members.size === 0 ? 'Empty' : 'CompletingRebalance', nowMs);
    for (const member of this.members.values()) member.owesSync = true;
  }

  /**
   * Reads the topics that consumers subscribe to, so that offsets of other topics may expire. After
   * unreadable metadata the group continues, and none of its offsets expire.
   */
  learnSubscriptions(): void {
    if (!this.isConsumer) this.subscribedTopics = null;
    else if (this.members.size === 0) this.subscribedTopics = NO_TOPICS;
    else this.subscribedTopics = this.protocolName === null ? null : this.#subscriptions(this.protocolName);
  }

  isSubscribed(topicName: string): boolean {
    return this.subscribedTopics === null ? this.isConsumer : this.subscribedTopics.has(topicName);
  }

  /**
   * Members of the current generation may commit, and any client while the group has no members. In a
   * transaction, clients without member data may also commit (before KIP-447 the request had none), and so may
   * members while the group waits for its assignment.
   */
  admitCommit({ deadlines }: GroupContext, request: CommitOffsets): ErrorCode {
    const wrong = this.#checkCommit(request);
    const member = this.members.get(request.memberId);
    if (wrong === ErrorCode.NONE && member?.session) deadlines.set(member.session, member.sessionTimeoutMs);
    return wrong;
  }

  #checkCommit({ generationId, memberId, groupInstanceId, transaction }: CommitOffsets): ErrorCode {
    if (generationId < 0 && this.state === 'Empty') return ErrorCode.NONE;
    if (generationId < 0 && memberId === '' && groupInstanceId === null) {
      return transaction === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : ErrorCode.NONE;
    }
    const wrong = this.checkMember(memberId, groupInstanceId);
    if (wrong !== ErrorCode.NONE) return wrong;
    if (generationId !== this.generationId) return ErrorCode.ILLEGAL_GENERATION;
    const isAwaiting = this.state === 'CompletingRebalance' && transaction === undefined;
    return isAwaiting ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  }

  checkFetch(): ErrorCode {
    return ErrorCode.NONE;
  }

  checkOffsetDeletion(): ErrorCode {
    return this.state === 'Empty' || this.isConsumer ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP;
  }

  checkDeletion(): ErrorCode {
    return this.state === 'Empty' ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP;
  }

  /**
   * The retention time starts when the last member left. It starts with the commit if the group never had
   * members, and for topics to which a consumer group no longer subscribes.
   */
  retainedSinceMs({ commitTimestampMs }: CommittedOffset): number | null {
    if (this.protocolType === null) return commitTimestampMs;
    if (this.state === 'Empty')
      return this.stateTimestampMs === -1 ? commitTimestampMs : this.stateTimestampMs;
    const isKnown = this.isConsumer && this.subscribedTopics !== null && this.state === 'Stable';
    return isKnown ? commitTimestampMs : null;
  }

  tombstones(): readonly MachineRecord[] {
    return [encodeGroupRecord('GroupMetadata', { group: this.groupId }, null)];
  }

  respondToWaiting(errorCode: ErrorCode): void {
    for (const member of [...this.members.values()]) {
      this.respondToJoin(member, joinError(member.memberId, errorCode));
      this.respondToSync(member, syncError(errorCode));
    }
  }

  stop({ deadlines }: GroupContext): void {
    if (this.phase !== null) deadlines.cancel(this.phase);
    for (const deadline of this.#pending?.values() ?? []) deadlines.cancel(deadline);
    for (const { session } of this.members.values()) if (session !== null) deadlines.cancel(session);
    this.changeState('Dead', this.stateTimestampMs);
  }

  #subscriptions(protocolName: string): ReadonlySet<string> | null {
    const topics = new Set<string>();
    for (const member of this.members.values()) {
      const subscription = subscriptionOf(metadataOf(member, protocolName), 0);
      if (subscription === null) return null;
      for (const topic of subscription.topics) topics.add(topic);
    }
    return topics;
  }

  #commonProtocols(candidates: readonly { readonly name: string }[]): ReadonlySet<string> {
    return commonProtocols(
      candidates,
      Array.from(this.members.values(), ({ protocols }) => protocols),
    );
  }
}

export function joinError(memberId: string, errorCode: ErrorCode): JoinedGroup {
  return {
    errorCode,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    memberId,
    members: [],
  };
}

const NO_BYTES = Buffer.alloc(0);

export function syncError(errorCode: ErrorCode): SyncedGroup {
  return { errorCode, protocolType: null, protocolName: null, assignment: NO_BYTES };
}

/** The current generation, as the response to a member. Only a leader gets all members' metadata. */
export function joinedGroup(
  group: ClassicGroup,
  memberId: string,
  how: { readonly skipAssignment?: boolean; readonly leader?: string; readonly withMembers?: boolean } = {},
): JoinedGroup {
  const { protocolName } = group;
  const withMembers = how.withMembers ?? group.isLeader(memberId);
  return {
    errorCode: ErrorCode.NONE,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName,
    leader: how.leader ?? group.leaderId ?? '',
    skipAssignment: how.skipAssignment ?? false,
    memberId,
    members: !withMembers
      ? []
      : [...group.members.values()].map((member) => ({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          metadata: metadataOf(member, protocolName!),
        })),
  };
}
