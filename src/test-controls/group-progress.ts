/** Checks whether a group of any type is stable, and whether it has consumed everything. */
import { ErrorCode } from '../../protocol';
import { findGroup, type GroupDescription } from '../client/admin/group-descriptions';
import { type GroupOffset, groupOffsets } from '../client/admin/lag';
import {
  endOffsets,
  partitionKey,
  partitionName,
  startOffsets,
  type TopicPartition,
} from '../client/admin/offsets';
import type { Cluster } from '../client/cluster';
import { Reader } from '../client/consume/reader';
import { counted } from '../text/counted';

/** `state` describes what was seen, whether or not the condition holds. */
export interface Observation {
  readonly holds: boolean;
  readonly state: string;
}

/** A longer distance to the end is not searched for transaction markers. */
const MARKERS_MAX = 1_000;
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
  return { holds: true, state: summary(found) };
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
): Promise<Observation> {
  const found = await describe(cluster, group);
  if (found === null) return noGroup(group);
  // During a rebalance the assignments do not show all subscribed topics.
  if (only === undefined && !['Stable', 'Empty'].includes(found.state))
    return { holds: false, state: summary(found) };
  const offsets = await groupOffsets(cluster, group, found);
  const used = [...offsets, ...found.members.flatMap(({ assigned }) => assigned)].map(({ topic }) => topic);
  const { topics } = await cluster.describe(only === undefined ? [...new Set(used)] : [only]);
  const partitions = topics
    .filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    .flatMap(({ name, partitions }) => partitions.map(({ index }) => ({ topic: name, partition: index })));
  if (partitions.length === 0) {
    const reason = only === undefined ? 'it has no offsets and no assignment' : `there is no topic ${only}`;
    return { holds: false, state: `${summary(found)}; ${reason}` };
  }
  const behind = await describeLags(cluster, partitions, offsets);
  const more = behind.length > PARTITIONS_SHOWN ? [`and ${behind.length - PARTITIONS_SHOWN} more`] : [];
  const details = behind.length === 0 ? ['its lag is 0'] : [...behind.slice(0, PARTITIONS_SHOWN), ...more];
  return { holds: behind.length === 0, state: [summary(found), ...details].join('; ') };
}

/** One text for each partition that has records left, or an offset beyond its end. */
async function describeLags(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  offsets: readonly GroupOffset[],
): Promise<readonly string[]> {
  const starts = await startOffsets(cluster, partitions);
  const ends = await endOffsets(cluster, partitions);
  const stored = new Map(offsets.map((offset) => [partitionKey(offset), offset]));
  const texts: string[] = [];
  for (const partition of partitions) {
    const key = partitionKey(partition);
    const own = stored.get(key);
    const endOffset = ends.get(key)!;
    // The group would skip the next records, or reset its position.
    if (own !== undefined && own.offset > endOffset) {
      texts.push(`${partitionName(partition)} has offset ${own.offset}, beyond its end ${endOffset}`);
      continue;
    }
    const offset = Math.max(own?.offset ?? 0, starts.get(key)!);
    // A share group acknowledges records out of order, so only the broker knows its lag.
    const lag = (own !== undefined && 'lag' in own ? own.lag : null) ?? endOffset - offset;
    if (lag <= 0 || !(await hasRecords(cluster, partition, offset, endOffset))) continue;
    const position = own === undefined ? 'no offset' : `offset ${own.offset}`;
    texts.push(`${partitionName(partition)} has lag ${lag} (${position}, end ${endOffset})`);
  }
  return texts;
}

/** Many clients commit the offset after their last record, which leaves the marker of its transaction as lag. */
async function hasRecords(
  cluster: Cluster,
  partition: TopicPartition,
  offset: number,
  endOffset: number,
): Promise<boolean> {
  if (endOffset - offset > MARKERS_MAX) return true;
  const position = { ...partition, offset, endOffset };
  const options = { isolation: 'read_uncommitted', waitMs: 0, partitionSizeBytesMax: 4_096 } as const;
  const reader = new Reader(cluster, [position], options);
  while (!reader.isAtEnd) {
    const before = position.offset;
    if ((await reader.poll()).length > 0 || position.offset === before) return true;
  }
  return false;
}
