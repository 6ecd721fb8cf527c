import { ErrorCode } from '../../../../protocol';
import type { MetadataImage } from '../../../metadata/types';
import type { MachineRecord } from '../../../replicated/machine';
import { type Assignment, NOTHING } from '../assignors/assignment';
import { FIRST_EPOCH } from '../modern/epochs';
import { ModernGroup } from '../modern/group';
import { newMember, type ShareMember } from './member';
import { groupTombstones } from './records';
import { type GroupTopics, NO_TOPICS } from './topics';
import type { ShareGroupState } from './types';

/** A group whose members share partitions (KIP-932). No member owns a partition, so each moves to its target at once. */
export class ShareGroup extends ModernGroup<ShareMember, Assignment> {
  readonly type = 'share';
  readonly emptyTarget = NOTHING;
  epoch = FIRST_EPOCH;
  /** See `hashOfTopics`; a bigint if Kafka wrote it. */
  topicsHash: number | bigint = 0;
  topics: GroupTopics = NO_TOPICS;
  /** The metadata with which `topicsHash` was last compared; null: not by this coordinator. */
  checkedImage: MetadataImage | null = null;
  /** Since when this coordinator waits for the states of `topics.initializing`; null: it does not. */
  #beginningSinceMs: number | null = null;

  override retained(): readonly unknown[] {
    return [...super.retained(), this.topics];
  }

  get state(): ShareGroupState {
    return this.memberCount === 0 ? 'Empty' : 'Stable';
  }

  /** It stays until a client deletes it: nothing else says where it has got to. */
  get isDisposable(): boolean {
    return false;
  }

  /** The states of partitions begin, or have begun. */
  waitForStates(sinceMs: number | null): void {
    this.#beginningSinceMs = sinceMs;
  }

  /** After this time they are begun again. A wall clock that was set back does not prolong it. */
  isWaitingForStates(nowMs: number, retryMs: number): boolean {
    const sinceMs = this.#beginningSinceMs;
    return sinceMs !== null && nowMs >= sinceMs && nowMs - sinceMs < retryMs;
  }

  protected newMember(memberId: string): ShareMember {
    return newMember(memberId);
  }

  isSubscribed(topicName: string): boolean {
    for (const { subscribedTopicNames } of this.members.values())
      if (subscribedTopicNames.includes(topicName)) return true;
    return false;
  }

  /** It has no committed offsets: to those who commit or delete them, it does not exist. */
  admitCommit(): ErrorCode {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  checkFetch(): ErrorCode {
    return ErrorCode.NONE;
  }

  checkOffsetDeletion(): ErrorCode {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  retainedSinceMs(): null {
    return null;
  }

  tombstones(): readonly MachineRecord[] {
    return groupTombstones(this.groupId);
  }
}
