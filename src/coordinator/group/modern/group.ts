import { ErrorCode } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import type { LastTimeout } from '../../../telemetry/causes';
import type { GroupContext } from '../context';
import type { Group } from '../group';
import type { CommittedOffset } from '../offset-records';
import type { CommitOffsets, FetchOffsets } from '../types';
import { MemberDeadlines } from './deadlines';
import { FIRST_EPOCH } from './epochs';

/** Members are immutable: a change replaces the object. */
export interface ModernMember {
  readonly memberId: string;
  readonly memberEpoch: number;
  /** Set for static members. Absent in share groups, which have none. */
  readonly instanceId?: string | null;
}

/**
 * Base of the group types whose assignment the broker computes: consumer, share and streams groups. A change of
 * members or topics bumps the group epoch, and each epoch gets a target assignment. Only replayed records change the
 * members and targets.
 */
export abstract class ModernGroup<Member extends ModernMember = ModernMember, Target = unknown>
  implements Group
{
  abstract readonly type: 'consumer' | 'share' | 'streams';
  abstract readonly state: string;
  abstract readonly epoch: number;
  abstract readonly isDisposable: boolean;
  /** Target of a member that has not been assigned anything. */
  abstract readonly emptyTarget: Target;
  readonly groupId: string;
  /** The group epoch for which `targets` was computed. */
  assignmentEpoch = FIRST_EPOCH;
  assignedAtMs = 0;
  lastTimeout: LastTimeout | null = null;
  /** Target assignment by member id. */
  readonly targets = new Map<string, Target>();
  readonly deadlines: MemberDeadlines;
  readonly #members = new Map<string, Member>();
  /** Member id by instance id. */
  readonly #instances = new Map<string, string>();

  constructor(groupId: string) {
    this.groupId = groupId;
    this.deadlines = new MemberDeadlines(groupId);
  }

  abstract admitCommit(context: GroupContext, request: CommitOffsets): ErrorCode;
  abstract checkFetch(request: FetchOffsets): ErrorCode;
  abstract checkOffsetDeletion(): ErrorCode;
  abstract isSubscribed(topicName: string): boolean;
  abstract retainedSinceMs(committed: CommittedOffset): number | null;
  abstract tombstones(): readonly MachineRecord[];
  protected abstract newMember(memberId: string): Member;

  /** Hooks for a subclass's own indexes. Replacing a member unindexes the old object and indexes the new one. */
  protected index(_member: Member): void {}
  protected unindex(_member: Member): void {}

  get protocolType(): string {
    return this.type;
  }

  get members(): ReadonlyMap<string, Member> {
    return this.#members;
  }

  get memberCount(): number {
    return this.#members.size;
  }

  /** Subclasses add their own state, but not the metadata image that all groups share. */
  retained(): readonly unknown[] {
    return [this.groupId, this.lastTimeout, this.targets, this.deadlines, this.#members, this.#instances];
  }

  /** The static member that currently holds the instance id. */
  memberOf(instanceId: string | null = null): Member | undefined {
    return instanceId === null ? undefined : this.#members.get(this.#instances.get(instanceId) ?? '');
  }

  /** A static member that rejoins with a new member id inherits the target of its instance. */
  targetOf({ instanceId, memberId }: Member): Target {
    const { emptyTarget, targets } = this;
    return targets.get(memberId) ?? targets.get(this.memberOf(instanceId)?.memberId ?? '') ?? emptyTarget;
  }

  /** Adds or replaces a member. */
  put(member: Member): void {
    const { instanceId = null, memberId } = member;
    const previous = this.#members.get(memberId);
    if (previous !== undefined) this.#release(previous);
    this.#members.set(memberId, member);
    if (instanceId !== null) this.#instances.set(instanceId, memberId);
    this.index(member);
  }

  /** Creates the member if necessary: after compaction, its assignment record may precede its metadata record. */
  edit(memberId: string, change: Partial<Member>): void {
    this.put({ ...(this.#members.get(memberId) ?? this.newMember(memberId)), ...change });
  }

  remove(memberId: string): void {
    const member = this.#members.get(memberId);
    if (member === undefined) return;
    this.#release(member);
    this.#members.delete(memberId);
  }

  #release(member: Member): void {
    const { instanceId = null, memberId } = member;
    if (instanceId !== null && this.#instances.get(instanceId) === memberId)
      this.#instances.delete(instanceId);
    this.unindex(member);
  }

  checkDeletion(): ErrorCode {
    return this.#members.size === 0 ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP;
  }

  /** These protocols never park a request. */
  respondToWaiting(): void {}

  stop(context: GroupContext): void {
    this.deadlines.clear(context);
  }
}
