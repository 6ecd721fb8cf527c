/** The interface that all group types implement, and how their state is replayed from the log. */

import type { ErrorCode, GroupRecord, GroupRecordName } from '../../../protocol';
import type { Retaining } from '../../config/memory-estimate';
import type { MachineRecord } from '../../replicated/machine';
import type { LastTimeout } from '../../telemetry/causes';
import type { GroupContext } from './context';
import type { CommittedOffset } from './offset-records';
import type { CommitOffsets, FetchOffsets, GroupType } from './types';

export interface Group extends Retaining {
  readonly groupId: string;
  readonly type: GroupType;
  /** null: it never had members, only committed offsets. */
  readonly protocolType: string | null;
  /** As in ListGroups responses. */
  readonly state: string;
  readonly memberCount: number;
  readonly members: ReadonlyMap<string, unknown>;
  /** null unless a timeout has removed its last member. Share groups do not keep it. */
  readonly lastTimeout: LastTimeout | null;

  /** May this client commit offsets? An accepted commit also shows that the member is alive. */
  admitCommit(context: GroupContext, request: CommitOffsets): ErrorCode;
  /** May this client read the offsets? */
  checkFetch(request: FetchOffsets): ErrorCode;
  /** May offsets be deleted? Offsets of subscribed topics are rejected individually. */
  checkOffsetDeletion(): ErrorCode;
  checkDeletion(): ErrorCode;
  isSubscribed(topicName: string): boolean;
  /** Absent or null if the group keeps no such list. */
  readonly subscribedTopics?: ReadonlySet<string> | null;
  /** Broker time from which the retention time of an offset counts; null while the group may still need it. */
  retainedSinceMs(committed: CommittedOffset): number | null;
  /** The group can be deleted once it has no offsets. */
  readonly isDisposable: boolean;
  /** Records that delete the group, but not its offsets. */
  tombstones(): readonly MachineRecord[];

  /** Fails all waiting requests with an error, after which clients look for the next coordinator. */
  respondToWaiting(errorCode: ErrorCode): void;
  /** The group was deleted or has another coordinator: cancels its deadlines. `respondToWaiting` is called next. */
  stop(context: GroupContext): void;
}

/** Groups by id, updated by replaying records. */
export interface GroupTable {
  readonly context: GroupContext;
  readonly groups: ReadonlyMap<string, Group>;
  /** Replaces a group with the same id, which is then stopped. */
  put(group: Group): void;
  remove(groupId: string): void;
}

export interface GroupKind {
  readonly type: GroupType;
  /** Names of its records in `__consumer_offsets`. */
  readonly records: readonly GroupRecordName[];
  /** Applies one of these records. Must not fail on records that this broker wrote. Buffers must be copied. */
  replay(table: GroupTable, record: GroupRecord): void;
  /** See `Machine.check`. `records` are those of one operation for this group and of this kind. */
  check(table: GroupTable, groupId: string, records: readonly GroupRecord[]): string | null;
  /** This node leads and has replayed the whole log: starts the member timeouts. */
  lead(table: GroupTable, group: Group): void;
  /**
   * Records that remove at least one member of a group that is being emptied, and that fit into one batch. Until the
   * last member goes, they are only tombstones.
   */
  evict(table: GroupTable, group: Group): readonly MachineRecord[];
  /**
   * Records that remove deleted topics from a group, apart from its committed offsets. Empty if it has none
   * of them.
   */
  forget?(group: Group, topicIds: ReadonlySet<string>): readonly MachineRecord[];
  /** The topics that `forget` would remove, and the only record that changes them. */
  readonly topics?: { readonly record: GroupRecordName; idsOf(group: Group): Iterable<string> };
}
