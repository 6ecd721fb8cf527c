/** Lists the groups of all types, with their lag in records and in time. */
import { partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { gatherReports, joined } from '../../../client/admin/reports';
import { sharePartitions } from '../../../client/admin/share-groups';
import { abandonedPartitions } from '../../../client/status/abandoned';
import { applyFirstRecord, type Unread, uncommittedIn, unreadIn } from '../../../client/status/unread';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../../metadata/internal-topics';
import { Operation } from '../../../security/authorizer/actions';
import type { GroupReport } from '../../../telemetry/reports';
import type { Calls, GroupSummary } from './api';
import { type Context, seesTopic } from './context';
import { unlessExpected } from './errors';
import { ageOf, FirstUnread } from './first-unread';
import type { Input } from './input';
import { logRanges } from './ranges';

/** Each costs a request to its coordinator. */
const SHARE_GROUPS_MAX = 200;
/** A longer list would displace the trends of the groups that a page shows. */
const SAMPLED_GROUPS_MAX = 200;
const LAGGING_GROUPS_MAX = 5;
/** Up to this many positions, every request reads their records again. */
const UNCACHED_POSITIONS_MAX = 50;
/** For one request. */
const LOOK_UPS_MAX = 200;

type GroupList = Calls['groups']['response'];

/** What one group has not read in one partition. */
interface Position extends Unread {
  readonly summary: GroupSummary;
  /** 0 for the partition in which the group has the largest lag. */
  readonly rank: number;
}

export async function listGroups(input: Input, context: Context): Promise<GroupList> {
  const list = await groupSummaries(context, {});
  const sample = ({ group, lag }: GroupSummary) =>
    lag === null ? [] : context.samples.lag(context.principal, group, context.nowMs, lag);
  if (list.groups.length <= SAMPLED_GROUPS_MAX) list.groups.forEach(sample);
  if (!input.flag('mostLagging')) return list;
  const groups = list.groups
    .filter(({ lag }) => lag)
    .sort((left, right) => right.lag! - left.lag!)
    .slice(0, LAGGING_GROUPS_MAX)
    .map((summary) => ({ ...summary, trend: sample(summary) }));
  const hasUnknownLag = list.groups.some(({ isLagEstimate, lag }) => isLagEstimate && !lag);
  return { ...list, groups, ...(hasUnknownLag && { isIncomplete: true }) };
}

/** With `topic`: only the lag in that topic. */
export async function groupSummaries(
  context: Context,
  { hasMembers, ...query }: { topic?: string; hasMembers?: true },
): Promise<GroupList> {
  await context.memory.reserveListing('groups');
  const gathered = await gatherReports(context.cluster, 'groups', query);
  // While a group moves to another coordinator, both may report it.
  const reports = [...new Map(joined(gathered).map((report) => [report.group, report])).values()].filter(
    ({ members }) => !hasMembers || members > 0,
  );
  for (const report of reports.filter(({ type }) => type === 'share').slice(0, SHARE_GROUPS_MAX))
    await addShareOffsets(report, query.topic, context);
  const bare = reports.filter(
    ({ members, topics, type }) => members === 0 && topics.length === 0 && type !== 'share',
  );
  const abandoned = await abandonedPartitions(
    context.cluster,
    bare.map(({ group }) => group),
    bare,
  );
  const uncommittedOf = ({ group, uncommitted = [] }: GroupReport): TopicPartition[] =>
    abandoned.get(group) ??
    uncommitted.flatMap(([topic, indexes]) => indexes.map((partition) => ({ topic, partition })));
  const partitions = reports.flatMap((report) => [
    ...report.unread.map(([topic, partition]) => ({ topic, partition })),
    ...uncommittedOf(report),
  ]);
  await context.pause();
  const logs = byKey(await logRanges(context, [...byKey(partitions).values()]));
  const groups: GroupSummary[] = [];
  const positions: Position[] = [];
  for (const report of reports) {
    const { unread, hasMoreUnread, uncommitted: _, ...rest } = report;
    const uncommitted = uncommittedOf(report);
    const unknown = uncommitted
      .flatMap((one) => logs.get(partitionKey(one)) ?? [])
      .reduce((sum, log) => sum + uncommittedIn(unreadIn(log, undefined)), 0);
    const summary = {
      ...rest,
      topics: [...new Set([...report.topics, ...uncommitted.map(({ topic }) => topic)])],
      ...(unknown > 0 && { uncommitted: unknown }),
      lagMs: null,
      isLagMsPartial: hasMoreUnread || unknown > 0,
      isLagEstimate: hasMoreUnread,
    };
    groups.push(summary);
    for (const [rank, [topic, partition, offset, end]] of unread.entries()) {
      const log = logs.get(partitionKey({ topic, partition }));
      if (log === undefined) {
        Object.assign(summary, { isLagMsPartial: true, isLagEstimate: true });
        continue;
      }
      const lag = report.type === 'share' ? end - offset : null;
      positions.push({ summary, rank, ...unreadIn(log, { topic, partition, offset, lag }) });
      // The measured lag replaces the reported one.
      summary.lag! -= end - offset;
    }
  }
  await readFirstRecords(
    positions.filter(({ lag }) => lag),
    context,
  );
  for (const { lag, summary } of positions) summary.lag! += lag!;
  for (const summary of groups) if (summary.lag === 0 && !summary.isLagMsPartial) summary.lagMs = 0;
  groups.sort((left, right) => (left.group < right.group ? -1 : 1));
  const { missingBrokers } = gathered;
  return {
    groups,
    missingBrokers,
    ...(missingBrokers.length > 0 || lacksCoordinator(context) ? { isIncomplete: true } : {}),
  };
}

function lacksCoordinator({ broker }: Context): boolean {
  const { metadata } = broker.services;
  const topic = metadata.image.topicsByName.get(CONSUMER_OFFSETS_TOPIC_NAME);
  return topic?.partitions.some(({ index }) => metadata.leadership(topic.id, index).leaderId < 0) === true;
}

const byKey = <T extends TopicPartition>(list: readonly T[]): Map<string, T> =>
  new Map(list.map((one) => [partitionKey(one), one]));

/** Only the broker knows the lag of a share group, so each unread range gets that lag as its length. */
async function addShareOffsets(
  report: GroupReport,
  only: string | undefined,
  { cluster }: Context,
): Promise<void> {
  const all = (await sharePartitions(cluster, report.group).catch(unlessExpected)) ?? [];
  const partitions = all.filter(({ topic }) => (only ?? topic) === topic);
  report.topics = [...new Set(partitions.map(({ topic }) => topic))];
  for (const { lag, offset, partition, topic } of partitions) {
    if (lag === null) continue;
    report.lag = (report.lag ?? 0) + lag;
    if (lag > 0 && offset >= 0) report.unread.push([topic, partition, offset, offset + lag]);
  }
}

/** Every group gets its first look-up before any gets a second. Later requests continue where the budget ended. */
async function readFirstRecords(positions: readonly Position[], context: Context): Promise<void> {
  const { broker, samples } = context;
  const { topicsByName } = broker.services.metadata.image;
  const usesCache = positions.length > UNCACHED_POSITIONS_MAX;
  const firstUnread = new FirstUnread(context, LOOK_UPS_MAX);
  const timestampAt = async (position: Position): Promise<number | 'none' | null> => {
    const { endOffset, partition, startOffset, topic } = position;
    if (!seesTopic(context, topic, Operation.read)) return null;
    const key = `${topicsByName.get(topic)?.id} ${partition} ${startOffset}`;
    const rangeKey = `${key} ${endOffset}`;
    const known = usesCache ? (samples.timestamps.get(key) ?? samples.timestamps.get(rangeKey)) : undefined;
    if (known !== undefined) return known;
    const record = await firstUnread.find({ topic, partition, startOffset, endOffset });
    if (record === null) position.summary.isLagEstimate = true;
    if (usesCache && record === 'none') samples.timestamps.set(rangeKey, record);
    if (record === null || record === 'none') return record;
    // An open transaction may still be aborted.
    if (usesCache && record.kind === 'record') samples.timestamps.set(key, record.timestamp);
    return record.timestamp;
  };
  samples.timestamps.expire(broker.services.host.monotonic.nowMs());
  for (const position of positions.toSorted((left, right) => left.rank - right.rank)) {
    if (context.isSliceOver()) await context.pause();
    const { summary } = position;
    const timestamp = await timestampAt(position);
    const ageMs = typeof timestamp === 'number' ? ageOf(timestamp, context) : null;
    if (timestamp === 'none') applyFirstRecord(position, timestamp);
    else if (ageMs === null) summary.isLagMsPartial = true;
    else summary.lagMs = Math.max(summary.lagMs ?? 0, ageMs);
  }
}
