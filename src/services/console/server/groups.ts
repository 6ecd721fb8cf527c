/** Describes groups of all types, and moves their offsets. */
import { findGroup, type GroupDescription } from '../../../client/admin/group-descriptions';
import { deleteGroup } from '../../../client/admin/groups';
import { groupOffsets } from '../../../client/admin/lag';
import { comparePartitions, partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { gatherEvents } from '../../../client/admin/reports';
import {
  applyOffsetReset,
  partitionsToReset,
  planOffsetReset,
  readGroupState,
  shiftOf,
} from '../../../client/consume/reset-offsets';
import { abandonedPartitions } from '../../../client/status/abandoned';
import { measureLags, uncommittedIn } from '../../../client/status/unread';
import { nodeIdOfInProcessHost } from '../../../config/in-process-listener';
import { optionWith } from '../../../text/command-line';
import type { GroupDetail, GroupPartition, ResetResult } from './api';
import type { Change } from './common-api';
import { type Context, changedBy, connectionOptions, seesTopic } from './context';
import { groupDenials, resetDenial } from './denials';
import { ConsoleError, invalid } from './errors';
import { ageOf, FirstUnread } from './first-unread';
import type { Input } from './input';
import { logRanges, partitionsOf } from './ranges';
import { shownCommand } from './shown-commands';

async function existingGroup(group: string, { cluster }: Context): Promise<GroupDescription> {
  const description = await findGroup(cluster, group);
  if (description === null || description.state === 'Dead')
    throw new ConsoleError('not-found', `There is no group ${group}`);
  return description;
}

export async function describeGroup(input: Input, context: Context): Promise<GroupDetail> {
  const group = input.name('group');
  const description = await existingGroup(group, context);
  const { assignor, coordinator, state, type } = description;
  const visible = (assignment: GroupDescription['members'][number]['assigned']) =>
    assignment
      .filter(({ topic }) => seesTopic(context, topic))
      .sort((left, right) => (left.topic < right.topic ? -1 : 1))
      .map(({ partitions, topic }) => ({
        topic,
        partitions: partitions.toSorted((left, right) => left - right),
      }));
  const members = description.members.map(({ clientId, host, instanceId, memberId, ...rest }) => {
    const [assigned, target] = [visible(rest.assigned), rest.target && visible(rest.target)];
    return {
      memberId,
      instanceId,
      clientId,
      host: host.replace(/^\//, ''),
      assigned,
      target: JSON.stringify(target) === JSON.stringify(assigned) ? null : target,
    };
  });
  const partitions = await partitionLags(description, members, context);
  const { events: timeline, missingBrokers } = await gatherEvents(context.cluster, { group, limit: 200 });
  const isLagPartial = partitions.some((one) => one.lag === null);
  const known = partitions.reduce((sum, one) => sum + (one.lag ?? 0), 0);
  const lag = known === 0 && (isLagPartial || partitions.length === 0) ? null : known;
  const ages = partitions.flatMap((one) => (one.lag && one.lagMs !== null ? one.lagMs : []));
  return {
    group,
    type,
    state,
    assignor,
    coordinator: nodeIdOfInProcessHost(coordinator.host) ?? -1,
    epoch: description.epoch ?? timeline.find(({ kind }) => kind === 'group-stable')?.epoch ?? null,
    members,
    partitions,
    lag,
    isLagPartial,
    lagMs: lag === 0 ? 0 : ages.length === 0 ? null : ages.reduce((max, ageMs) => Math.max(max, ageMs)),
    trend: lag === null ? [] : context.samples.lag(context.principal, group, context.nowMs, lag),
    timeline,
    denials: groupDenials(context, group),
    missingBrokers,
  };
}

async function partitionLags(
  description: GroupDescription,
  members: GroupDetail['members'],
  context: Context,
): Promise<GroupPartition[]> {
  const rows = new Map<string, GroupPartition>();
  const rowOf = ({ partition, topic }: TopicPartition): GroupPartition => {
    const key = partitionKey({ topic, partition });
    if (!rows.has(key))
      rows.set(key, {
        topic,
        partition,
        offset: null,
        endOffset: null,
        lag: null,
        lagMs: null,
        nextOffset: null,
        memberIds: [],
        note: 'The partition is deleted or has no leader',
      });
    return rows.get(key)!;
  };
  const offsets = await groupOffsets(context.cluster, description.group, description);
  for (const stored of offsets)
    Object.assign(rowOf(stored), { offset: stored.offset, lag: 'lag' in stored ? stored.lag : null });
  for (const { assigned, memberId } of members) {
    for (const { partitions, topic } of assigned)
      for (const partition of partitions) rowOf({ topic, partition }).memberIds.push(memberId);
  }
  const isBare = members.length === 0 && offsets.length === 0 && description.type !== 'share';
  for (const partitions of (
    await abandonedPartitions(context.cluster, isBare ? [description.group] : [])
  ).values())
    partitions.forEach(rowOf);
  const firstUnread = new FirstUnread(context);
  const logs = await logRanges(context, [...rows.values()]);
  const lags = await measureLags(logs, offsets, async (unread) => {
    // The record itself would keep its whole batch in memory.
    const record = await firstUnread.find(unread);
    return record === null || record === 'none'
      ? record
      : { kind: record.kind, offset: record.offset, timestamp: record.timestamp };
  });
  for (const [key, unread] of lags) {
    const { endOffset, first, lag, note } = unread;
    if (lag === null) rows.get(key)!.uncommitted = uncommittedIn(unread);
    const lagMs = lag === 0 ? 0 : first && ageOf(first.timestamp, context);
    Object.assign(rows.get(key)!, { endOffset, lag, lagMs, note, nextOffset: first?.offset ?? null });
  }
  return [...rows.values()].sort(comparePartitions);
}

export async function resetOffsets(input: Input, context: Context): Promise<ResetResult> {
  const { cluster } = context;
  const group = input.name('group');
  const point = shiftOf(input.name('to')) ?? input.point('to', context.nowMs);
  const state = await readGroupState(cluster, group);
  if (!state.exists) throw new ConsoleError('not-found', `There is no group ${group}`);
  const [topic, indexes] = [input.has('topic') ? input.name('topic') : null, input.partitions()];
  if (topic === null && indexes !== null) throw invalid('partitions: they need a topic');
  const selected =
    topic === null
      ? await partitionsToReset(cluster, state, point)
      : await partitionsOf(context, topic, indexes);
  const problems: string[] = [];
  const logs = await logRanges(context, selected, problems);
  const plan = await planOffsetReset(cluster, state, logs, point);
  const partitions = plan.moves.map(({ before, endOffset, offset, partition, topic }) => ({
    topic,
    partition,
    from: before,
    to: offset,
    endOffset,
  }));
  if (selected.length === 0) problems.push('The group has no offsets; choose a topic');
  const denial = resetDenial(context, group, logs, input.flag('execute'));
  const obstacle = denial ?? state.obstacle ?? problems[0] ?? null;
  const selection =
    topic === null ? [] : optionWith('--topic', indexes === null ? topic : `${topic}:${indexes.join()}`);
  const timestampMs = point.kind === 'time' ? point.timestampMs : null;
  // The command must mean the same later, and in another time zone.
  const to =
    timestampMs === null
      ? input.name('to')
      : timestampMs < 0
        ? 'start'
        : `@${new Date(timestampMs).toISOString()}`;
  const options = [`--to=${to}`, ...selection];
  if (input.flag('execute')) {
    // Checked here, because a commit would move the offsets of the permitted topics and refuse only the others.
    if (denial !== null) throw new ConsoleError('forbidden', denial);
    if (obstacle !== null) throw new ConsoleError('conflict', obstacle);
    await applyOffsetReset(cluster, plan);
    context.samples.forgetLag(group);
    context.changed(`run ${shownCommand('group seek', [group], options)}`, { group });
  }
  const command = shownCommand('group seek', [group], [...options, ...connectionOptions(context)]);
  return { command, partitions, timestampMs, obstacle, warnings: plan.warnings };
}

export async function removeGroup(input: Input, context: Context): Promise<Change> {
  const group = input.name('group');
  const { error } = await deleteGroup(context.cluster, group);
  if (error !== null) throw error;
  context.samples.forgetLag(group);
  return changedBy(context, 'group delete', [group], [], { group });
}
