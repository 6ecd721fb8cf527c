/** Lists the groups of all types, with their lag in records and in time. */
import { partitionKey } from '../../../client/admin/offsets';
import { gatherReports, joined } from '../../../client/admin/reports';
import { sharePartitions } from '../../../client/admin/share-groups';
import { Operation } from '../../../security/authorizer/actions';
import type { GroupReport } from '../../../telemetry/reports';
import type { Calls, GroupSummary } from './api';
import { type Context, seesTopic } from './context';
import { unlessExpected } from './errors';
import { ageOf, FirstUnread } from './first-unread';
import type { Input } from './input';
import { logRanges, type Range } from './ranges';

/** Each costs a request to its coordinator. */
const SHARE_GROUPS_MAX = 200;
/** A longer list would displace the trends of the groups that a page shows. */
const SAMPLED_GROUPS_MAX = 200;
/** Up to this many positions, every request reads their records again. */
const UNCACHED_POSITIONS_MAX = 50;

type GroupList = Calls['groups']['response'];

/** What one group has not read in one partition. */
interface Position extends Range {
  readonly summary: GroupSummary;
  /** 0 for the partition in which the group has the largest lag. */
  readonly rank: number;
}

export async function listGroups(_input: Input, context: Context): Promise<GroupList> {
  const list = await groupSummaries(context, {});
  if (list.groups.length <= SAMPLED_GROUPS_MAX)
    for (const { group, lag } of list.groups)
      if (lag !== null) context.samples.lag(context.principal, group, context.nowMs, lag);
  return list;
}

/** With `topic`: only the lag in that topic. */
export async function groupSummaries(context: Context, query: { topic?: string }): Promise<GroupList> {
  const gathered = await gatherReports(context.cluster, 'groups', query);
  // While a group moves to another coordinator, both may report it.
  const reports = [...new Map(joined(gathered).map((report) => [report.group, report])).values()];
  for (const report of reports.filter(({ type }) => type === 'share').slice(0, SHARE_GROUPS_MAX))
    await addShareOffsets(report, query.topic, context);
  const groups: GroupSummary[] = [];
  const positions: Position[] = [];
  for (const { unread, hasMoreUnread, ...report } of reports) {
    const summary = { ...report, lagMs: null, isLagMsPartial: hasMoreUnread };
    groups.push(summary);
    for (const [rank, [topic, partition, startOffset, endOffset]] of unread.entries())
      positions.push({ summary, rank, topic, partition, startOffset, endOffset });
  }
  await context.pause();
  await skipDeletedRecords(positions, context);
  const open = positions.filter(({ endOffset, startOffset }) => startOffset < endOffset);
  await readFirstRecords(open, context);
  for (const summary of groups) if (summary.lag === 0 && !summary.isLagMsPartial) summary.lagMs = 0;
  groups.sort((left, right) => (left.group < right.group ? -1 : 1));
  return { groups, missingBrokers: gathered.missingBrokers };
}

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
    if (lag > 0 && offset >= 0) report.unread.push([topic, partition, offset, Number.MAX_SAFE_INTEGER]);
  }
}

/** A share group acknowledges records out of order, so only the broker knows its lag. */
function reduceLag({ summary }: Position, offsets: number): void {
  if (summary.type !== 'share') summary.lag! -= offsets;
}

async function skipDeletedRecords(positions: readonly Position[], context: Context): Promise<void> {
  const partitions = [...new Map(positions.map((one) => [partitionKey(one), one])).values()];
  const logs = new Map((await logRanges(context, partitions)).map((log) => [partitionKey(log), log]));
  for (const position of positions) {
    const log = logs.get(partitionKey(position));
    if (log === undefined) continue;
    if (position.summary.type === 'share') position.endOffset = log.endOffset;
    const startOffset = Math.min(Math.max(position.startOffset, log.startOffset), position.endOffset);
    reduceLag(position, startOffset - position.startOffset);
    position.startOffset = startOffset;
  }
}

/** Every group gets its first look-up before any gets a second. Later requests continue where the budget ended. */
async function readFirstRecords(positions: readonly Position[], context: Context): Promise<void> {
  const { broker, samples } = context;
  const { topicsByName } = broker.services.metadata.image;
  const usesCache = positions.length > UNCACHED_POSITIONS_MAX;
  const firstUnread = new FirstUnread(context);
  const onlyMarkers = new Set<string>();
  const timestampAt = async (position: Position): Promise<number | 'none' | null> => {
    const { endOffset, partition, startOffset, topic } = position;
    if (!seesTopic(context, topic, Operation.read)) return null;
    const key = `${topicsByName.get(topic)?.id} ${partition} ${startOffset}`;
    if (onlyMarkers.has(`${key} ${endOffset}`)) return 'none';
    const known = usesCache ? samples.timestamps.get(key) : undefined;
    if (known !== undefined) return known;
    const record = await firstUnread.find({ topic, partition, startOffset, endOffset });
    if (record === 'none') onlyMarkers.add(`${key} ${endOffset}`);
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
    if (timestamp === 'none') reduceLag(position, position.endOffset - position.startOffset);
    else if (ageMs === null) summary.isLagMsPartial = true;
    else summary.lagMs = Math.max(summary.lagMs ?? 0, ageMs);
  }
}
