/** What the subcommands of `pyralog mirror` do. */

import { partitionKey, partitionName, type TopicPartition } from '../../client/admin/offsets';
import { type Cluster, pause } from '../../client/cluster';
import { MIRROR_GENERATION } from '../../config/mirror-config';
import { CopyError } from '../../migration/common/errors';
import { readGroups } from '../../migration/common/groups';
import { PartitionReader } from '../../migration/common/partition-reader';
import { describeSettings, isCompacted } from '../../migration/common/settings';
import {
  beginPromotion,
  defineMirror,
  describeMirror,
  listMirrors,
  type MirrorDescription,
  recordDifference,
  removeMirror,
  sourceOfMirror,
} from '../../migration/mirror/admin/control';
import { coverageOf } from '../../migration/mirror/admin/coverage';
import { compareGroups } from '../../migration/mirror/admin/group-offsets';
import { Standstill } from '../../migration/mirror/admin/standstill';
import { isStartSettled } from '../../migration/mirror/admin/start-outcome';
import { type Verification, verifyPartition } from '../../migration/mirror/admin/verify';
import { counted } from '../../text/counted';
import { printable } from '../../text/printable';
import { connectToSource, type SourceArguments, sourceProblem, sourceSettings } from './mirror-source';
import { ArgumentError, tell } from './output';
import type { Session } from './session';
import { patternsOf } from './topic-patterns';

const POLL_MS = 100;
/** Longer than a broker tries to reach the source. */
const ROUND_MS_MAX = 30_000;
const PROGRESS_INTERVAL_MS = 2_000;

interface Named {
  readonly name: string;
}

interface StartArguments extends Named, SourceArguments {
  readonly topics: string;
  readonly exclude: string;
  readonly groups: string;
  readonly replicas: number | undefined;
}

/** Returns the first description that `isDone` accepts, or the last one within the time. */
async function watch(
  cluster: Cluster,
  name: string,
  timeoutMs: number,
  isDone: (mirror: MirrorDescription, requestedMs: number) => boolean,
) {
  for (const deadlineMs = performance.now() + timeoutMs; ; await pause(POLL_MS)) {
    const requestedMs = performance.now();
    const mirror = await describeMirror(cluster, name);
    if (isDone(mirror, requestedMs) || performance.now() > deadlineMs) return mirror;
  }
}

export async function start(session: Session, argv: StartArguments): Promise<void> {
  const { cluster } = session;
  const { name } = argv;
  const settings = await sourceSettings(argv);
  for (const [key, text] of [
    ['topics', argv.topics],
    ['topics.exclude', argv.exclude],
    ['groups', argv.groups],
  ] as const)
    settings.set(key, patternsOf(text).join());
  if (argv.replicas !== undefined) settings.set('replication.factor', String(argv.replicas));
  const previous = await sourceOfMirror(cluster, name);
  await defineMirror(cluster, name, settings);
  const { timeoutMs } = cluster;
  const startedMs = performance.now();
  let isTold = false;
  const mirror = await watch(cluster, name, timeoutMs + ROUND_MS_MAX, (seen, requestedMs) => {
    if (seen.sync?.generation !== Number(seen.settings[MIRROR_GENERATION])) return false;
    if (isStartSettled(seen.sync, requestedMs - startedMs, timeoutMs)) return true;
    const [problem] = seen.sync.problems;
    if (problem === undefined || isTold) return false;
    isTold = true;
    tell(`Waiting: ${printable(problem)}\n`);
    return false;
  });
  const { partitions, sync } = mirror;
  if (sync?.error) {
    const isRemoved =
      partitions.length === 0 &&
      (await removeMirror(cluster, name).then(
        () => true,
        () => false,
      ));
    const problem = sourceProblem(sync.error, argv);
    const hasChanged = previous !== null && previous !== settings.get('bootstrap.servers');
    const change = hasChanged ? `; the previous source was ${printable(previous)}` : '';
    if (isRemoved) {
      const removal = previous === null ? '' : `. It had no topics, and is removed${change}`;
      throw new CopyError(`Mirror ${name} was not started: ${problem}${removal}`);
    }
    throw new CopyError(
      `Mirror ${name} keeps trying: ${problem}. The new settings are stored${change}. To correct them, run mirror start again with all options`,
    );
  }
  await session.show(mirror, async () => {
    await session.line(
      `Mirror ${name} is started${sync?.problems.length ? ' with problems' : ''}, and copies ${counted(partitions.length, 'partition')}. See: pyralog mirror status ${name}`,
    );
    for (const note of notesOf(mirror)) await session.line(note);
  });
  if (sync?.problems.length) process.exitCode = 1;
}

const NO_GROUPS =
  'No group of the source has offsets for these topics, or the source does not allow describing its groups';

const LOSS = 'this cluster would delete or compact records that the source keeps. To keep them, first run:';

function notesOf({ neededCommands, settings, state, sync }: MirrorDescription): readonly string[] {
  if (state !== 'mirroring') return [];
  if (sync === null || (sync.ageMs < 0 && sync.error === null))
    return ['The topics and groups have not been read yet'];
  const lists = [
    ['Patterns that match no topic (only * is special)', sync.unmatched],
    ['Settings that are not copied', sync.skippedKeys],
    ['Groups whose offsets wait for records that are not copied yet', sync.groupsBehind],
    ['Groups whose offsets are higher here than in the source', sync.groupsAhead],
    ['Groups whose offsets were moved back here', sync.groupsRewound],
    ['Groups with members in the source', sync.groupsInSource],
  ] as const;
  return [
    ...[sync.error ?? [], sync.problems].flat().map((problem) => `Problem: ${problem}`),
    ...(settings.groups && sync.ageMs >= 0 && sync.groupCount === 0 ? [NO_GROUPS] : []),
    ...lists.filter(([, names]) => names.length > 0).map(([title, names]) => `${title}: ${names.join(', ')}`),
    ...neededCommands.map((command) => `After a promotion, ${LOSS} ${command}`),
  ];
}

/** The exit code is 1 if a partition is stopped, or topics and groups cannot be copied. */
export async function status(
  { cluster, line, show, table }: Session,
  name: string | undefined,
): Promise<void> {
  const names = name === undefined ? await listMirrors(cluster) : [name];
  const mirrors = await Promise.all(names.map((one) => describeMirror(cluster, one)));
  await show(name === undefined ? mirrors : mirrors[0], async () => {
    if (mirrors.length === 0) await line('There are no mirrors');
    for (const mirror of mirrors) {
      const { partitions, settings, state, sync } = mirror;
      const groups = sync === null || state !== 'mirroring' ? '' : `, ${counted(sync.groupCount, 'group')}`;
      await line(`${mirror.name}: ${state}, source ${settings['bootstrap.servers']}${groups}`);
      const rows = partitions.map(({ sealedOffset, status: one, ...at }) => {
        if (sealedOffset !== null) return [partitionName(at), 'promoted', sealedOffset, null, null];
        const sourceEnd = one === null || one.sourceEndOffset < 0 ? null : one.sourceEndOffset;
        return [
          partitionName(at),
          one?.state ?? 'offline',
          one?.endOffset ?? null,
          sourceEnd,
          sourceEnd === null ? null : sourceEnd - one!.endOffset,
        ];
      });
      if (rows.length > 0) await table(['PARTITION', 'STATE', 'END', 'SOURCE-END', 'LAG'], rows);
      for (const one of partitions)
        for (const text of [one.status?.reason, one.difference])
          if (text) await line(`${partitionName(one)}: ${text}`);
      for (const note of notesOf(mirror)) await line(note);
    }
  });
  const hasProblem = ({ partitions, sync }: MirrorDescription): boolean =>
    Boolean(sync?.error || sync?.problems.length) ||
    partitions.some((one) => one.status?.state === 'stopped' || one.difference !== undefined);
  if (mirrors.some(hasProblem)) process.exitCode = 1;
}

export async function promote(
  { cluster, line, show }: Session,
  {
    force,
    name,
    quietMs,
    waitMs,
  }: Named & { readonly force: boolean; readonly quietMs: number; readonly waitMs: number },
): Promise<void> {
  if (!(quietMs >= 0 && waitMs >= 0))
    throw new ArgumentError('--quiet-ms and --wait-ms: expected milliseconds');
  const standstill = new Standstill(quietMs);
  let obstacle = null as string | null;
  let toldMs = performance.now();
  const before = await watch(cluster, name, waitMs, (mirror, requestedMs) => {
    const nowMs = performance.now();
    obstacle = force || mirror.state !== 'mirroring' ? null : standstill.observe(mirror, requestedMs, nowMs);
    if (obstacle === null || nowMs - toldMs < quietMs + PROGRESS_INTERVAL_MS) return obstacle === null;
    toldMs = nowMs;
    tell(`Waiting: ${printable(obstacle)}\n`);
    return false;
  });
  if (before.state === 'mirroring' && before.neededCommands.length > 0)
    throw new CopyError(
      `Mirror ${name} is not promoted, because ${LOSS} ${before.neededCommands.join(' && ')}`,
    );
  if (obstacle !== null)
    throw new CopyError(
      `Mirror ${name} is not promoted after ${waitMs} ms: ${obstacle}. It goes on copying; --force does not wait and leaves behind what is not yet copied, so use it only if the source is lost or no longer needed`,
    );
  const differing =
    force || before.state !== 'mirroring'
      ? undefined
      : before.partitions.find(({ difference }) => difference);
  if (differing !== undefined)
    throw new CopyError(
      `Mirror ${name} is not promoted, because verify has found a difference in ${partitionName(differing)}: ${differing.difference}. Correct it and run verify again. If the source still has all records that you need, you can delete the topic here to copy it again. --force accepts the difference for good`,
    );
  for (const note of notesOf(before)) tell(`${printable(note)}\n`);
  await beginPromotion(cluster, name);
  const after = await watch(
    cluster,
    name,
    Math.max(waitMs, cluster.timeoutMs),
    ({ state }) => state === 'promoted',
  );
  if (after.state !== 'promoted') {
    const open = after.partitions.find(({ sealedOffset }) => sealedOffset === null);
    throw new CopyError(
      `The promotion of ${name} goes on in the background${open ? `: ${partitionName(open)} cannot be written yet` : ''}`,
    );
  }
  await show(after, async () => {
    await line(
      `Mirror ${name} is promoted: clients can write to its ${counted(after.partitions.length, 'partition')}`,
    );
    if (force)
      await line('Open transactions were aborted, and one that spans partitions may be here in part');
  });
}

export async function remove({ cluster, line, show }: Session, name: string): Promise<void> {
  await removeMirror(cluster, name);
  await show({ name }, () => line(`Mirror ${name} is removed`));
}

export async function verify(session: Session, argv: Named & SourceArguments): Promise<void> {
  const { cluster } = session;
  const mirror = await describeMirror(cluster, argv.name);
  const source = await connectToSource(argv, mirror.settings['bootstrap.servers'] ?? null, cluster.timeoutMs);
  try {
    const { topics: sourceTopics } = await source.describe(null).catch((error: Error) => {
      throw new CopyError(`The source: ${sourceProblem(error.message, argv)}`);
    });
    const topics = [...new Set(mirror.partitions.map(({ topic }) => topic))];
    const settings = await describeSettings(cluster, topics);
    const patterns = patternsOf(mirror.settings.groups ?? '');
    // Before the records, so that the copy has had time to reach these offsets.
    const { groups, problems } = await readGroups(source, patterns, (name) => topics.includes(name));
    let waitedMs = 0;
    const wait = async (): Promise<boolean> => {
      waitedMs += POLL_MS;
      if (waitedMs <= cluster.timeoutMs && mirror.state === 'mirroring') await pause(POLL_MS);
      return waitedMs <= cluster.timeoutMs;
    };
    const partitions: (Verification & TopicPartition)[] = [];
    const sourceCounts = new Map(sourceTopics.map((one) => [one.name, one.partitions.length]));
    const surplus: string[] = [];
    for (const { partition, sealedOffset, topic } of mirror.partitions) {
      const [at, own] = [{ topic, partition }, settings.get(topic)!];
      if (own instanceof Error) throw own;
      if (partition >= (sourceCounts.get(topic) ?? 0)) {
        surplus.push(
          `${partitionName(at)}: the source has no such partition, or does not allow describing it`,
        );
        continue;
      }
      const sides = {
        source: new PartitionReader(source, at),
        here: new PartitionReader(cluster, at),
        isCompacted: isCompacted(own.copied),
        sealedOffset,
        wait,
      };
      partitions.push({ ...at, ...(await verifyPartition(sides)) });
    }
    const isPromoted = mirror.state !== 'mirroring';
    const offsets = await compareGroups({ source, here: cluster, isPromoted, wait }, groups);
    if (!isPromoted) await recordResults(cluster, mirror, partitions, offsets.lasting);
    const otherNames = (await listMirrors(cluster)).filter((name) => name !== argv.name);
    const coverage = await coverageOf(
      source,
      mirror,
      await Promise.all(otherNames.map((name) => describeMirror(cluster, name))),
    );
    const notCompared = [
      ...partitions.flatMap((one) =>
        one.notCompared === null ? [] : [`${partitionName(one)}: ${one.notCompared}`],
      ),
      ...offsets.notCompared,
      ...coverage.notCompared,
    ];
    const differences = [
      ...(topics.length === 0 ? ['The mirror has no topics'] : []),
      ...new Set([...(mirror.sync?.problems ?? []), ...problems]),
      ...coverage.differences,
      ...partitions.flatMap((one) =>
        one.difference === null ? [] : [`${partitionName(one)}: ${one.difference}`],
      ),
      ...surplus,
      ...offsets.differences,
    ];
    await session.show({ partitions, groups: groups.length, differences, notCompared }, async () => {
      for (const text of notCompared) tell(`Not compared: ${printable(text)}\n`);
      const rows = partitions.map((one) => [
        partitionName(one),
        one.startOffset,
        one.endOffset,
        one.equalBatches,
        one.compactedBatches,
      ]);
      await session.table(['PARTITION', 'START', 'END', 'EQUAL-BATCHES', 'COMPACTED-BATCHES'], rows);
      for (const difference of differences) await session.line(difference);
      if (patterns.length > 0 && groups.length === 0) await session.line(NO_GROUPS);
      const found = differences.length === 0 ? 'No difference' : counted(differences.length, 'difference');
      await session.line(
        `${found} in ${counted(partitions.length, 'partition')} and ${counted(groups.length, 'group')}`,
      );
    });
    if (differences.length > 0) process.exitCode = 1;
  } finally {
    await source.close();
  }
}

/** Stores the lasting differences for `promote`, and removes those of partitions that are equal now. */
async function recordResults(
  cluster: Cluster,
  mirror: MirrorDescription,
  results: readonly (Verification & TopicPartition)[],
  ofGroups: ReadonlyMap<string, string>,
): Promise<void> {
  const known = new Map(mirror.partitions.map((one) => [partitionKey(one), one.difference ?? null]));
  for (const result of results) {
    const key = partitionKey(result);
    const lasting = result.isLasting ? result.difference : (ofGroups.get(key) ?? null);
    if (lasting === known.get(key) || (lasting === null && result.difference !== null)) continue;
    await recordDifference(cluster, mirror.name, result, lasting).catch((error: Error) =>
      tell(`pyralog: warning: promote will not know this result: ${printable(error.message)}\n`),
    );
  }
}
