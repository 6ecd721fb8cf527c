/** Finds the groups that have lost their last member while records wait for them. */
import { departureReason, type LastTimeout } from '../../telemetry/causes';
import type { GroupReport } from '../../telemetry/reports';
import { suggestedCommand } from '../../text/command-line';
import { committedOffsets } from '../admin/groups';
import { availableOffsets, type LogRange, logRanges, offsetsByKey, partitionKey } from '../admin/offsets';
import { gatherEvents } from '../admin/reports';
import { firstRecordFinder } from '../status/unread';
import type { Check } from './check';
import { aboutGroup } from './groups';

const DAY_MS = 24 * 3_600_000;
/** Each costs several requests. */
const GROUPS_MAX = 100;
/** A consumer that is being restarted is back by then. */
const RESTART_MS = 30_000;
const PARTITIONS_MAX = 10;

const committedRanges = ({ unread }: GroupReport): LogRange[] =>
  unread.map(([topic, partition, startOffset, endOffset]) => ({ topic, partition, startOffset, endOffset }));

/** A group that has offsets may have skipped the older records of its other partitions on purpose. */
async function uncommittedRanges({ cluster }: Check, { group, topics }: GroupReport, timeout: LastTimeout) {
  const names = [...new Set([...topics, ...timeout.topics])];
  if (names.length === 0) return [];
  const committed = offsetsByKey(await committedOffsets(cluster, group));
  const partitions = (await cluster.describe(names)).topics
    .flatMap(({ name, partitions: all }) => all.map(({ index }) => ({ topic: name, partition: index })))
    .filter((one) => !committed.has(partitionKey(one)));
  const sinceMs = committed.size === 0 ? 0 : Math.max(0, Math.floor(timeout.atMs - timeout.timeoutMs));
  const starts = await availableOffsets(cluster, partitions, sinceMs);
  return (await logRanges(cluster, partitions, availableOffsets))
    .map((log) => ({ ...log, startOffset: starts.get(partitionKey(log)) ?? -1 }))
    .filter(({ startOffset }) => startOffset >= 0);
}

/** A range that has more than markers, with the time of its first record if that is known; null if there is none. */
async function rangeWithRecords({ cluster, options }: Check, ranges: readonly LogRange[]) {
  const findFirst = firstRecordFinder(cluster);
  for (const range of ranges
    .filter(({ topic }) => options.mayRead?.(topic) !== false)
    .slice(0, PARTITIONS_MAX)) {
    await options.beforeReading?.();
    const first = await findFirst(range);
    if (first !== 'none') return { ...range, timestamp: first?.timestamp };
  }
  return null;
}

async function checkTimedOut(check: Check, report: GroupReport, timeout: LastTimeout): Promise<void> {
  const range =
    (await rangeWithRecords(check, committedRanges(report))) ??
    (await rangeWithRecords(check, await uncommittedRanges(check, report, timeout)));
  if (range === null) return;
  const deletion = ['group delete', [report.group]] as const;
  check.found({
    ...aboutGroup(report.group, ''),
    code: 'group-timed-out',
    cause: `Records wait for the group in topic ${range.topic}, but it has no members. The last one was removed at ${new Date(timeout.atMs).toISOString()}, because ${departureReason(timeout)}. It has crashed, hangs, or was stopped without closing its consumer.`,
    remedy: `Look for the cause in the application's log, and start it again. Only if the group will never be used again, delete it with its offsets: ${suggestedCommand(...deletion) ?? 'pyralog group delete --help'}`,
    commands: [deletion],
  });
}

/**
 * KafkaJS leaves its group in order when its handler has thrown, so a crash looks like finished work. Only records that keep
 * arriving tell them apart. A consumer that crashes again after each restart has always left a moment ago.
 */
async function checkLeft(check: Check, report: GroupReport, leftMs: number): Promise<void> {
  const ranges = committedRanges(report);
  const range = await rangeWithRecords(check, ranges);
  if (range === null) return;
  const dueMs = check.options.nowMs - RESTART_MS;
  const isOverdue = (range.timestamp ?? dueMs) < dueMs && !report.group.startsWith('console-consumer-');
  const arrivals = isOverdue
    ? await availableOffsets(check.cluster, ranges, Math.floor(Math.min(leftMs, dueMs)))
    : [];
  const keepsArriving = [...arrivals.values()].some((offset) => offset >= 0);
  const position = `topic ${range.topic}, from offset ${range.startOffset} of partition ${range.partition}`;
  check.found({
    ...aboutGroup(
      report.group,
      'If the application has crashed, look in its log for the record that it fails on. Start its consumers. For a job that runs only at times, silence this code. To see why they left, run:',
    ),
    code: 'group-stopped',
    severity: keepsArriving ? 'warning' : 'note',
    cause: `All members have left the group, and records wait for it in ${position}.${keepsArriving ? ' More have arrived since.' : ''}`,
  });
}

export async function checkStoppedGroups(check: Check): Promise<void> {
  const { emptyGroups, options } = check;
  if (emptyGroups.length === 0) return;
  const { events } = await gatherEvents(check.cluster, { kinds: ['rebalance'], limit: 1_000 });
  // Most empty groups of an old broker were given up long ago.
  const recent = events.filter(({ atMs }) => options.nowMs - atMs <= DAY_MS);
  const leftMs = new Map(
    recent.sort((one, other) => one.atMs - other.atMs).map(({ atMs, group }) => [group, atMs]),
  );
  const timedOut = emptyGroups.filter(({ lastTimeout }) => lastTimeout !== undefined);
  const left = emptyGroups.filter(
    ({ group, lastTimeout, unread }) => lastTimeout === undefined && unread.length > 0 && leftMs.has(group),
  );
  if (Math.max(timedOut.length, left.length) > GROUPS_MAX)
    check.skipped('Not all groups that have lost their members were checked, because there are too many.');
  for (const report of timedOut.slice(0, GROUPS_MAX)) await checkTimedOut(check, report, report.lastTimeout!);
  for (const report of left.slice(0, GROUPS_MAX)) await checkLeft(check, report, leftMs.get(report.group)!);
}
