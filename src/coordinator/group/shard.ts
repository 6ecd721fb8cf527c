/** The groups of one partition of `__consumer_offsets`. */

import {
  decodeGroupRecord,
  ErrorCode,
  type GroupRecord,
  type GroupRecordName,
  type Int64,
  saturate,
  zeroUuid,
} from '../../../protocol';
import type { Machine, MachineRecord } from '../../replicated/machine';
import { Multimap } from '../multimap';
import type { GroupContext } from './context';
import type { Group, GroupKind, GroupTable } from './group';
import { OffsetStore } from './offset-store';
import type { OffsetState } from './offsets';
import { PendingOffsets } from './pending-offsets';
import { GroupSizes } from './sizes';
import type { GroupType } from './types';

export interface GroupKinds {
  readonly all: readonly GroupKind[];
  /** A group that has only committed offsets. */
  readonly simpleGroup: (groupId: string) => Group;
}

/** About how much larger a record is in memory than in the log. */
const DECODED_FACTOR = 8;
/** The first two bytes of a key are its type. Offsets, which have no epochs to check, have the types up to this one. */
const OFFSET_TYPE_MAX = 1;

export class GroupShard implements Machine, OffsetState, GroupTable {
  readonly isMoreThanItsLog = true;
  readonly groups = new Map<string, Group>();
  readonly offsets: OffsetStore;
  readonly pendingOffsets = new PendingOffsets();
  readonly sizes = new GroupSizes();
  readonly context: GroupContext;
  /** Groups whose members were last stored before the data went back in time: see `rewound-members.ts`. */
  readonly rewoundGroupIds = new Set<string>();
  /** The batch that is being replayed was written before the data went back in time. */
  #isBatchRewound = false;
  /** See `GroupKind.topics`. */
  readonly #groupIdsByTopicId = new Multimap();
  readonly #simpleGroup: GroupKinds['simpleGroup'];
  readonly #byType: ReadonlyMap<GroupType, GroupKind>;
  readonly #byRecord: ReadonlyMap<GroupRecordName, GroupKind>;

  /** @param unpackedBytesMax  See `OffsetStore`. */
  constructor(context: GroupContext, { all, simpleGroup }: GroupKinds, unpackedBytesMax = 0) {
    this.offsets = new OffsetStore(unpackedBytesMax);
    this.context = context;
    this.#simpleGroup = simpleGroup;
    this.#byType = new Map(all.map((kind) => [kind.type, kind]));
    this.#byRecord = new Map(all.flatMap((kind) => kind.records.map((name) => [name, kind] as const)));
  }

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.sizes.totalBytes + this.offsets.sizeBytes + this.pendingOffsets.sizeBytes;
  }

  beginBatch(leaderEpoch: number): void {
    const { fencedLeaderEpoch = 0 } = this.context;
    this.#isBatchRewound = fencedLeaderEpoch > 0 && leaderEpoch <= fencedLeaderEpoch;
  }

  endBatch(): void {
    this.#isBatchRewound = false;
  }

  check(records: readonly MachineRecord[]): string | null {
    let byGroup: Map<string, GroupRecord[]> | undefined;
    for (const { key, value } of records) {
      if (key!.readInt16BE(0) <= OFFSET_TYPE_MAX) continue;
      const record = decodeGroupRecord(key!, value)!;
      const groupId = 'groupId' in record.key ? record.key.groupId : record.key.group;
      byGroup ??= new Map();
      if (byGroup.get(groupId)?.push(record) === undefined) byGroup.set(groupId, [record]);
    }
    for (const [groupId, all] of byGroup ?? []) {
      for (const kind of this.#byType.values()) {
        const own = all.filter(({ name }) => this.#byRecord.get(name) === kind);
        const broken = own.length === 0 ? null : kind.check(this, groupId, own);
        if (broken !== null) return `in group ${JSON.stringify(groupId)}, ${broken}`;
      }
    }
    return null;
  }

  /** Skips records of unsupported group types and of newer brokers. */
  replay({ key, value }: MachineRecord, offset: number, producerId: number): void {
    if (key === null) return;
    const record = decodeGroupRecord(key, value);
    if (record === null) return;
    switch (record.name) {
      case 'OffsetCommit':
        this.#replayOffset(record.key, record.value, offset, producerId);
        return;
      case 'LegacyOffsetCommit': {
        const older = record.value;
        this.#replayOffset(
          record.key,
          older === null ? null : { ...older, leaderEpoch: -1, expireTimestamp: -1, topicId: zeroUuid },
          offset,
          producerId,
        );
        return;
      }
      default: {
        const groupId = 'groupId' in record.key ? record.key.groupId : record.key.group;
        const kind = this.#byRecord.get(record.name);
        const changesTopics = kind?.topics?.record === record.name;
        if (changesTopics) this.#indexTopics('delete', this.groups.get(groupId));
        kind?.replay(this, record);
        if (changesTopics) this.#indexTopics('add', this.groups.get(groupId));
        if (!this.groups.get(groupId)?.memberCount) this.rewoundGroupIds.delete(groupId);
        else if (this.#isBatchRewound) this.rewoundGroupIds.add(groupId);
        else if (value !== null && !changesTopics) this.rewoundGroupIds.delete(groupId);
        this.sizes.changed(this.groups.get(groupId), DECODED_FACTOR * (key.length + (value?.length ?? 0)));
      }
    }
  }

  /** The offset that was written last wins, even if its transaction ends before that of an older one. */
  endTransaction(producerId: number, isCommit: boolean): void {
    for (const { groupId, topic, partition, committed } of this.pendingOffsets.take(producerId)) {
      if (!isCommit) continue;
      const present = this.offsets.group(groupId)?.get(topic)?.get(partition);
      if (present !== undefined && present.recordOffset > committed.recordOffset) continue;
      this.offsets.put(groupId, topic, partition, committed);
    }
  }

  /** Leadership ended: waiting clients are sent to the next coordinator. */
  reset(): void {
    const groups = [...this.groups.values()];
    this.groups.clear();
    this.rewoundGroupIds.clear();
    this.#groupIdsByTopicId.clear();
    this.sizes.clear();
    this.offsets.clear();
    this.pendingOffsets.clear();
    for (const group of groups) this.#stop(group);
  }

  simpleGroup(groupId: string): void {
    if (!this.groups.has(groupId)) this.put(this.#simpleGroup(groupId));
  }

  /** This node leads and has replayed everything. */
  lead(): void {
    for (const group of [...this.groups.values()])
      if (!this.rewoundGroupIds.has(group.groupId)) this.#byType.get(group.type)?.lead(this, group);
  }

  /** See `GroupKind.evict`. */
  evictionRecords(groupId: string): readonly MachineRecord[] {
    const group = this.groups.get(groupId)!;
    return this.#byType.get(group.type)!.evict(this, group);
  }

  /**
   * Records that remove deleted topics from groups, apart from their offsets. `recordsMax` is an approximate
   * limit.
   */
  forget(topicIds: ReadonlySet<string>, recordsMax: number): readonly MachineRecord[] {
    const records: MachineRecord[] = [];
    const visited = new Set<string>();
    for (const topicId of topicIds) {
      for (const groupId of this.#groupIdsByTopicId.get(topicId)) {
        if (records.length >= recordsMax) return records;
        if (visited.has(groupId)) continue;
        visited.add(groupId);
        const group = this.groups.get(groupId)!;
        records.push(...(this.#byType.get(group.type)?.forget?.(group, topicIds) ?? []));
      }
    }
    return records;
  }

  put(group: Group): void {
    this.remove(group.groupId);
    this.groups.set(group.groupId, group);
    this.sizes.add(group);
  }

  remove(groupId: string): void {
    const group = this.groups.get(groupId);
    if (group === undefined) return;
    this.groups.delete(groupId);
    this.sizes.remove(group);
    this.#indexTopics('delete', group);
    this.#stop(group);
  }

  #replayOffset(
    {
      group,
      topic,
      partition,
    }: { readonly group: string; readonly topic: string; readonly partition: number },
    value: {
      readonly offset: Int64;
      readonly leaderEpoch: number;
      readonly metadata: string;
      readonly commitTimestamp: Int64;
      readonly expireTimestamp: Int64;
      readonly topicId: string;
    } | null,
    recordOffset: number,
    producerId: number,
  ): void {
    if (value === null) {
      this.offsets.remove(group, topic, partition);
      this.pendingOffsets.remove({ groupId: group, topic, partition });
      return;
    }
    const { topicId, leaderEpoch, metadata } = value;
    this.simpleGroup(group);
    const committed = {
      topicId,
      offset: saturate(value.offset),
      leaderEpoch,
      metadata,
      commitTimestampMs: saturate(value.commitTimestamp),
      expireTimestampMs: saturate(value.expireTimestamp),
      recordOffset,
    };
    if (producerId < 0) this.offsets.put(group, topic, partition, committed);
    else this.pendingOffsets.put(producerId, { groupId: group, topic, partition, committed });
  }

  #indexTopics(change: 'add' | 'delete', group: Group | undefined): void {
    if (group === undefined) return;
    for (const topicId of this.#byType.get(group.type)?.topics?.idsOf(group) ?? [])
      this.#groupIdsByTopicId[change](topicId, group.groupId);
  }

  #stop(group: Group): void {
    group.stop(this.context);
    group.respondToWaiting(ErrorCode.NOT_COORDINATOR);
  }
}
