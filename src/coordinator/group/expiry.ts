/** Deletion of committed offsets and groups: by age (KIP-211), on request, and with their topics. */
import { ErrorCode } from '../../../protocol';
import type { MachineRecord, Outcome } from '../../replicated/machine';
import { Multimap } from '../multimap';
import type { Group } from './group';
import { type CommittedOffset, offsetTombstone } from './offset-records';
import { isOf, type OffsetState } from './offsets';
import type { DeletedGroup } from './types';

/** Tombstones of expired offsets, and of the group when it is empty without them. */
export function expireGroup(
  { groups, offsets, pendingOffsets }: OffsetState,
  groupId: string,
  retentionMs: number,
  nowMs: number,
): readonly MachineRecord[] {
  const group = groups.get(groupId);
  if (group === undefined) return [];
  const records: MachineRecord[] = [];
  let isAnyLeft = pendingOffsets.hasGroup(groupId);
  for (const [topic, partitions] of offsets.group(groupId) ?? []) {
    const isWanted = group.isSubscribed(topic);
    for (const [partition, committed] of partitions) {
      const isPending = pendingOffsets.has({ groupId, topic, partition });
      if (!isWanted && !isPending && isExpired(group, committed, retentionMs, nowMs)) {
        records.push(offsetTombstone(groupId, topic, partition));
      } else {
        isAnyLeft = true;
      }
    }
  }
  if (!isAnyLeft && group.isDisposable) records.push(...group.tombstones());
  return records;
}

/** A retention time from the client takes precedence. */
function isExpired(group: Group, committed: CommittedOffset, retentionMs: number, nowMs: number): boolean {
  const sinceMs = group.retainedSinceMs(committed);
  if (sinceMs === null) return false;
  const { expireTimestampMs } = committed;
  return expireTimestampMs === -1 ? nowMs - sinceMs >= retentionMs : nowMs >= expireTimestampMs;
}

export function deleteGroup(
  { groups, offsets, pendingOffsets }: OffsetState,
  groupId: string,
): Outcome<DeletedGroup> {
  const group = groups.get(groupId);
  const wrong = group?.checkDeletion() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  if (group === undefined || wrong !== ErrorCode.NONE) {
    return { records: [], response: { groupId, errorCode: wrong } };
  }
  const records: MachineRecord[] = [];
  const known = offsets.group(groupId);
  for (const [topic, partitions] of known ?? []) {
    for (const partition of partitions.keys()) records.push(offsetTombstone(groupId, topic, partition));
  }
  for (const { topic, partition } of pendingOffsets.all(groupId)) {
    if (known?.get(topic)?.has(partition) === true) continue;
    records.push(offsetTombstone(groupId, topic, partition));
  }
  records.push(...group.tombstones());
  return { records, response: { groupId, errorCode: ErrorCode.NONE } };
}

export interface DeletedTopicName {
  readonly name: string;
  readonly id: string;
}

/**
 * Deletes offsets of deleted topics. At most `recordsMax` tombstones; call again for the rest. A tombstone removes the
 * committed offset and all pending ones, so none is written if one of them belongs to a later topic with that name.
 */
export function tombstonesOf(
  { offsets, pendingOffsets }: OffsetState,
  deletedTopics: readonly DeletedTopicName[],
  recordsMax: number,
): readonly MachineRecord[] {
  const idsByName = new Multimap();
  for (const { name, id } of deletedTopics) idsByName.add(name, id);
  const isDeleted = (topic: string, committed: CommittedOffset): boolean =>
    [...idsByName.get(topic)].some((id) => isOf(committed, id));
  const isSpared = (groupId: string, topic: string, partition: number): boolean =>
    pendingOffsets.of({ groupId, topic, partition }).some((committed) => !isDeleted(topic, committed));
  const records: MachineRecord[] = [];
  for (const name of new Set(deletedTopics.map((topic) => topic.name))) {
    for (const groupId of offsets.groupIdsOf(name)) {
      for (const [partition, committed] of offsets.group(groupId)!.get(name)!) {
        if (!isDeleted(name, committed) || isSpared(groupId, name, partition)) continue;
        if (records.length === recordsMax) return records;
        records.push(offsetTombstone(groupId, name, partition));
      }
    }
  }
  for (const { groupId, topic, partition, committed } of pendingOffsets.all()) {
    if (!isDeleted(topic, committed) || isSpared(groupId, topic, partition)) continue;
    const present = offsets.group(groupId)?.get(topic)?.get(partition);
    if (present !== undefined && !isDeleted(topic, present)) continue;
    if (records.length === recordsMax) return records;
    records.push(offsetTombstone(groupId, topic, partition));
  }
  return records;
}
