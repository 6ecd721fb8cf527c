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
const GROUPS_MAX = { timedOut: 100, left: 20 };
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

/** A topic in which one of the ranges has more than markers; null if there is none. */
async function topicWithRecords({ cluster, options }: Check, ranges: readonly LogRange[]) {
  const findFirst = firstRecordFinder(cluster);
  for (const range of ranges
    .filter(({ topic }) => options.mayRead?.(topic) !== false)
    .slice(0, PARTITIONS_MAX)) {
    await options.beforeReading?.();
    if ((await findFirst(range)) !== 'none') return range.topic;
  }
  return null;
}

async function checkTimedOut(check: Check, report: GroupReport, timeout: LastTimeout): Promise<void> {
  const topic =
    (await topicWithRecords(check, committedRanges(report))) ??
    (await topicWithRecords(check, await uncommittedRanges(check, report, timeout)));
  if (topic === null) return;
  const deletion = ['group delete', [report.group]] as const;
  check.found({
    ...aboutGroup(report.group, ''),
    code: 'group-timed-out',
    cause: `Records wait for the group in topic ${topic}, but it has no members. The last one was removed at ${new Date(timeout.atMs).toISOString()}, because ${departureReason(timeout)}. It has crashed, hangs, or was stopped without closing its consumer.`,
    remedy: `Look for the cause in the application's log, and start it again. Only if the group will never be used again, delete it with its offsets: ${suggestedCommand(...deletion) ?? 'pyralog group delete --help'}`,
    commands: [deletion],
  });
}

/** Only a note, because the consumers may have finished their work. */
async function checkLeft(check: Check, report: GroupReport): Promise<void> {
  const topic = await topicWithRecords(check, committedRanges(report).slice(0, 1));
  if (topic !== null)
    check.found({
      ...aboutGroup(report.group, 'Start its consumers. To see why they left, run:'),
      code: 'group-stopped',
      severity: 'note',
      cause: `All members have left the group, and records wait for it in topic ${topic}.`,
    });
}

export async function checkStoppedGroups(check: Check): Promise<void> {
  const { emptyGroups, options } = check;
  if (emptyGroups.length === 0) return;
  const { events } = await gatherEvents(check.cluster, { kinds: ['rebalance'], limit: 1_000 });
  // Most empty groups of an old broker were given up long ago.
  const recent = new Set(
    events.filter(({ atMs }) => options.nowMs - atMs <= DAY_MS).map(({ group }) => group),
  );
  const timedOut = emptyGroups.filter(({ lastTimeout }) => lastTimeout !== undefined);
  const left = emptyGroups.filter(
    ({ group, lastTimeout, unread }) => lastTimeout === undefined && unread.length > 0 && recent.has(group),
  );
  if (timedOut.length > GROUPS_MAX.timedOut)
    check.skipped('Not all groups whose last member timed out were checked, because there are too many.');
  for (const report of timedOut.slice(0, GROUPS_MAX.timedOut))
    await checkTimedOut(check, report, report.lastTimeout!);
  for (const report of left.slice(0, GROUPS_MAX.left)) await checkLeft(check, report);
}
