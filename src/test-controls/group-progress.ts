/** Checks whether a group of any type is stable, and whether it has consumed everything. */
import { ErrorCode } from '../../protocol';
import { findGroup, type GroupDescription } from '../client/admin/group-descriptions';
import { type GroupOffset, groupOffsets } from '../client/admin/lag';
import {
  logRanges,
  offsetsByKey,
  partitionKey,
  partitionName,
  type TopicPartition,
} from '../client/admin/offsets';
import type { Cluster } from '../client/cluster';
import { firstRecordFinder, measureLags } from '../client/status/unread';
import { counted } from '../text/counted';

/** `state` describes what was seen, whether or not the condition holds. */
export interface Observation {
  readonly holds: boolean;
  readonly state: string;
  /** The observer has waited for a change by itself, so it can be called again at once. */
  readonly hasWaited?: boolean;
}

/** Whether the members know where to read the partitions that `matters` selects. `state` continues a summary. */
export type ObservePositions = (
  found: GroupDescription,
  matters: (partition: TopicPartition) => boolean,
) => Observation;

const PARTITIONS_SHOWN = 10;

export const noGroup = (group: string): Observation => ({
  holds: false,
  state: `there is no group ${group}`,
});

async function describe(cluster: Cluster, group: string): Promise<GroupDescription | null> {
  const found = await findGroup(cluster, group);
  // Older versions of DescribeGroups report a nonexistent group as Dead.
  return found?.state === 'Dead' ? null : found;
}

const summary = ({ group, members, state, type }: GroupDescription): string =>
  `${type} group ${group} is ${state} with ${counted(members.length, 'member')}`;

/** @param memberCount  undefined: any number but 0. */
export async function observeStability(
  cluster: Cluster,
  group: string,
  memberCount: number | undefined,
  observePositions: ObservePositions,
): Promise<Observation> {
  const found = await describe(cluster, group);
  if (found === null) return memberCount === 0 ? { ...noGroup(group), holds: true } : noGroup(group);
  const { epoch, members, state, type } = found;
  if (memberCount === 0) return { holds: members.length === 0, state: summary(found) };
  if (state !== 'Stable' || members.length !== (memberCount ?? Math.max(1, members.length)))
    return { holds: false, state: summary(found) };
  // A share group is Stable from its first member on, also while assignments are on their way.
  const late = members.filter((member) => member.epoch !== epoch).map(({ memberId }) => memberId);
  if (late.length > 0)
    return { holds: false, state: `${summary(found)}; waiting for a heartbeat of ${late.join(', ')}` };
  if (type === 'share' && members.every(({ assigned }) => assigned.length === 0))
    return { holds: false, state: `${summary(found)}; no partition is assigned` };
  // The broker keeps the positions of a share group.
  const stored = offsetsByKey(type === 'share' ? await groupOffsets(cluster, group, found) : []);
  const { holds, state: note } = observePositions(found, (one) => !stored.has(partitionKey(one)));
  return { holds, state: summary(found) + note };
}

/**
 * Covers every partition of the topics for which the group has an offset or an assignment. A partition without an
 * offset lags by all its records.
 *
 * @param only  Checks this topic instead.
 */
export async function observeLag(
  cluster: Cluster,
  group: string,
  only: string | undefined,
  observePositions: ObservePositions,
): Promise<Observation> {
  const found = await describe(cluster, group);
  if (found === null) return noGroup(group);
  // During a rebalance the assignments do not show all subscribed topics.
  if (only === undefined && !['Stable', 'Empty'].includes(found.state))
    return { holds: false, state: summary(found) };
  const offsets = await groupOffsets(cluster, group, found);
  const used = [...offsets, ...partitionsOf(found)].map(({ topic }) => topic);
  const { topics } = await cluster.describe(only === undefined ? [...new Set(used)] : [only]);
  const partitions = topics
    .filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    .flatMap(({ name, partitions }) => partitions.map(({ index }) => ({ topic: name, partition: index })));
  if (partitions.length === 0) {
    const reason = only === undefined ? 'it has no offsets and no assignment' : `there is no topic ${only}`;
    return { holds: false, state: `${summary(found)}; ${reason}` };
  }
  const behind = await describeLags(cluster, partitions, offsets);
  if (behind.length > 0) return { holds: false, state: `${summary(found)}; ${listed(behind, '; ')}` };
  const stored = offsetsByKey(offsets);
  const isUnset = (one: TopicPartition) =>
    one.topic === (only ?? one.topic) && !stored.has(partitionKey(one));
  const { holds, state: note } = observePositions(found, isUnset);
  return { holds, state: `${summary(found)}; its lag is 0${note}` };
}

export const partitionsOf = ({ members }: GroupDescription): readonly TopicPartition[] =>
  members.flatMap(({ assigned }) =>
    assigned.flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition }))),
  );

export function listed(texts: readonly string[], separator: string): string {
  const more = texts.length > PARTITIONS_SHOWN ? [`and ${texts.length - PARTITIONS_SHOWN} more`] : [];
  return [...texts.slice(0, PARTITIONS_SHOWN), ...more].join(separator);
}

/** One text for each partition that has records left, or an offset beyond its end. Without an offset, it counts from `firstOffsetOf`. */
export async function describeLags(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  offsets: readonly GroupOffset[],
  firstOffsetOf: (partition: TopicPartition) => number | undefined = () => 0,
): Promise<readonly string[]> {
  const stored = offsetsByKey(offsets);
  const unset = partitions
    .filter((one) => !stored.has(partitionKey(one)))
    .map((one) => ({ ...one, offset: firstOffsetOf(one) ?? 0 }));
  const logs = await logRanges(cluster, partitions);
  const lags = await measureLags(logs, [...offsets, ...unset], firstRecordFinder(cluster));
  return [...lags].flatMap(([key, unread]) => {
    const { endOffset, lag } = unread;
    const offset = stored.get(key);
    // The group would skip the next records, or reset its position.
    if (offset !== undefined && offset > endOffset)
      return `${partitionName(unread)} has offset ${offset}, beyond its end ${endOffset}`;
    const position = offset === undefined ? 'no offset' : `offset ${offset}`;
    return lag === 0 ? [] : `${partitionName(unread)} has lag ${lag} (${position}, end ${endOffset})`;
  });
}
