/** Describes groups of all types, and moves their offsets. */
import { findGroup, type GroupDescription } from '../../../client/admin/group-descriptions';
import { commitOffsets, deleteGroup } from '../../../client/admin/groups';
import { groupOffsets } from '../../../client/admin/lag';
import { comparePartitions, partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { gatherEvents } from '../../../client/admin/reports';
import { moveShareGroup } from '../../../client/admin/share-groups';
import { nodeIdOfInProcessHost } from '../../../config/in-process-listener';
import { commandLine, optionWith } from '../../../text/command-line';
import { counted } from '../../../text/counted';
import type { Change, GroupDetail, GroupPartition, ResetResult } from './api';
import { type Context, connectionOptions, seesTopic } from './context';
import { groupDenials, resetDenial } from './denials';
import { ConsoleError, invalid } from './errors';
import { ageOf, FirstUnread } from './first-unread';
import type { Input } from './input';
import { logRanges, offsetsOf, partitionsOf } from './ranges';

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
  for (const stored of await groupOffsets(context.cluster, description.group, description))
    Object.assign(rowOf(stored), { offset: stored.offset, lag: 'lag' in stored ? stored.lag : null });
  for (const { assigned, memberId } of members) {
    for (const { partitions, topic } of assigned)
      for (const partition of partitions) rowOf({ topic, partition }).memberIds.push(memberId);
  }
  const firstUnread = new FirstUnread(context);
  for (const log of await logRanges(context, [...rows.values()])) {
    const row = rowOf(log);
    const { endOffset, startOffset } = log;
    row.endOffset = endOffset;
    if (row.offset === null) {
      row.note = 'Nothing is committed yet';
      if (startOffset === endOffset) Object.assign(row, { lag: 0, lagMs: 0 });
      continue;
    }
    const from = Math.max(row.offset, startOffset);
    row.note =
      row.offset < startOffset
        ? `The records below offset ${startOffset} were deleted before the group read them`
        : row.offset > endOffset
          ? 'The committed offset is beyond the end'
          : null;
    // A share group acknowledges records out of order, so only the broker knows its lag.
    row.lag ??= Math.max(0, endOffset - from);
    const unread = row.lag > 0 ? await firstUnread.find({ ...log, startOffset: from }) : null;
    if (unread === 'none')
      Object.assign(row, { lag: 0, note: 'Only transaction markers or aborted records are left' });
    else if (unread !== null) {
      row.nextOffset = unread.offset;
      row.lagMs = ageOf(unread.timestamp, context);
      if (unread.kind === 'open') row.note = 'The next record belongs to an open transaction';
    }
    if (row.lag === 0) row.lagMs = 0;
  }
  return [...rows.values()].sort(comparePartitions);
}

export async function resetOffsets(input: Input, context: Context): Promise<ResetResult> {
  const { cluster } = context;
  const group = input.name('group');
  const point = input.point('to', context.nowMs);
  const description = await existingGroup(group, context);
  const current = await groupOffsets(cluster, group, description);
  const [topic, indexes] = [input.has('topic') ? input.name('topic') : null, input.partitions()];
  if (topic === null && indexes !== null) throw invalid('partitions: they need a topic');
  const selected = topic === null ? current : await partitionsOf(context, topic, indexes);
  const problems: string[] = [];
  const logs = await logRanges(context, selected, problems);
  const targets = await offsetsOf(context, logs, point);
  const before = new Map(current.map((one) => [partitionKey(one), one.offset]));
  const partitions = logs.map((log, at) => ({
    topic: log.topic,
    partition: log.partition,
    from: before.get(partitionKey(log)) ?? null,
    to: targets[at]!,
    endOffset: log.endOffset,
  }));
  if (selected.length === 0) problems.push('The group has no offsets; choose a topic');
  if (description.members.length > 0)
    problems.unshift(`The group has ${counted(description.members.length, 'member')}; stop them first`);
  const denial = resetDenial(context, group, logs, input.flag('execute'));
  const obstacle = denial ?? problems[0] ?? null;
  const selection =
    topic === null ? [] : optionWith('--topic', indexes === null ? topic : `${topic}:${indexes.join()}`);
  const options = [`--to=${input.name('to')}`, ...selection];
  if (input.flag('execute')) {
    // Checked here, because a commit would move the offsets of the permitted topics and refuse only the others.
    if (denial !== null) throw new ConsoleError('forbidden', denial);
    if (obstacle !== null) throw new ConsoleError('conflict', obstacle);
    const offsets = partitions.map(({ to, ...rest }) => ({ ...rest, offset: to }));
    await (description.type === 'share' ? moveShareGroup : commitOffsets)(cluster, group, offsets);
    context.changed(`run ${commandLine('group seek', [group], options)}`, { group });
  }
  const timestampMs = point.kind === 'time' ? point.timestampMs : null;
  const command = commandLine('group seek', [group], [...options, ...connectionOptions(context)]);
  return { command, partitions, timestampMs, obstacle };
}

export async function removeGroup(input: Input, context: Context): Promise<Change> {
  const group = input.name('group');
  const { error } = await deleteGroup(context.cluster, group);
  if (error !== null) throw error;
  context.changed(`run ${commandLine('group delete', [group])}`, { group });
  return { command: commandLine('group delete', [group], connectionOptions(context)) };
}
