import { ErrorCode } from '../../../../protocol';
import type { GroupContext } from '../context';
import type { CommittedOffset } from '../offset-records';
import type { CommitOffsets, FetchOffsets } from '../types';
import { ModernGroup, type ModernMember } from './group';

/**
 * `unrevoked`: the member still has to revoke partitions or tasks. `unreleased`: it waits for other members to revoke
 * theirs. `unknown`: written by a newer broker.
 */
export type MemberState = 'stable' | 'unrevoked' | 'unreleased' | 'unknown';

export interface ReconcilingMember extends ModernMember {
  readonly state: MemberState;
}

/** Has the member reached its target of this epoch? */
export const isReconciled = ({ memberEpoch, state }: ReconcilingMember, assignmentEpoch: number): boolean =>
  state === 'stable' && memberEpoch === assignmentEpoch;

export type CommittedTopic = CommitOffsets['topics'][number];

/**
 * Base of consumer and streams groups. Unlike in a share group, a partition has a single owner, so members move to
 * their targets in steps, and they commit offsets.
 */
export abstract class ReconcilingGroup<Member extends ReconcilingMember, Target> extends ModernGroup<
  Member,
  Target
> {
  /** The member epoch at which the member was assigned the partition; undefined if it does not own it. */
  protected abstract ownedSince(member: Member, topic: CommittedTopic, partition: number): number | undefined;

  /** Does the member use the classic protocol? Only consumer groups have such members, during a migration. */
  protected isClassic(_member: Member): boolean {
    return false;
  }

  /** State of a group that has members. */
  protected get rebalanceState(): 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.epoch > this.assignmentEpoch) return 'Assigning';
    for (const member of this.members.values()) {
      if (!isReconciled(member, this.assignmentEpoch)) return 'Reconciling';
    }
    return 'Stable';
  }

  get isDisposable(): boolean {
    return this.memberCount === 0;
  }

  /**
   * A member may commit with its current epoch, or with an older one if it has owned all the partitions since then:
   * the commit may have raced with the heartbeat response that carried the new epoch (KIP-1251).
   */
  admitCommit(_context: GroupContext, request: CommitOffsets): ErrorCode {
    const { canMissGroup, generationId: epoch, groupInstanceId, memberId, topics, transaction } = request;
    if (epoch < 0 && this.memberCount === 0) return ErrorCode.NONE;
    if (transaction !== undefined && epoch === -1 && memberId === '' && groupInstanceId === null) {
      return ErrorCode.NONE;
    }
    const member = this.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    const isClassic = this.isClassic(member);
    if (transaction === undefined && !isClassic && !canMissGroup) return ErrorCode.UNSUPPORTED_VERSION;
    if (epoch === member.memberEpoch) return ErrorCode.NONE;
    const ownedAll =
      epoch < member.memberEpoch &&
      topics.every((topic) =>
        topic.partitions.every(({ partitionIndex }) => {
          const since = this.ownedSince(member, topic, partitionIndex);
          return since !== undefined && since <= epoch;
        }),
      );
    if (ownedAll) return ErrorCode.NONE;
    return isClassic || !canMissGroup ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }

  checkFetch({ memberEpoch, memberId }: FetchOffsets): ErrorCode {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE;
    const member = this.members.get(memberId ?? '');
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (memberEpoch === member.memberEpoch) return ErrorCode.NONE;
    return this.isClassic(member) ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }

  checkOffsetDeletion(): ErrorCode {
    return ErrorCode.NONE;
  }

  retainedSinceMs({ commitTimestampMs }: CommittedOffset): number {
    return commitTimestampMs;
  }
}
