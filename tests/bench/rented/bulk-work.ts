/** A small producer's p99 beside the broker's bulk work, and under the same writes without it. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { reassign } from '../../../src/client/admin/membership';
import { describeLogDirs } from '../../../src/client/admin/replicas';
import { alterTopic } from '../../../src/client/admin/topics';
import { waitUntil } from '../../support/wait';
import type { Figures } from '../turns';
import { Deployment, isKafka, POLLING } from './deployment';
import { from, type Row, type Trial, upTo } from './row';
import { startProducer } from './steady-producer';
import { UNLIMITED } from './volume';

/** Starts the work, and resolves when it is complete. */
type Work = () => Promise<unknown>;

interface Kind {
  readonly name: string;
  readonly nodeCount?: number;
  prepare(deployment: Deployment, trial: Trial): Promise<Work>;
}

const TRIGGER_MB = 3;
/** A checkpoint may take a minute. */
const WORK_MS_MAX = 90_000;
const SETTINGS = [
  'log.cleaner.backoff.ms=100',
  'log.initial.task.delay.ms=500',
  'min.insync.replicas=1',
  // The balancer would move the measured topics away from node 1.
  'cluster.balance=false',
];

/** Work that writes keeps a small share of the volume, so its size follows the volume's. */
const rewrittenMb = ({ limits, megabytes }: Trial): number => Math.min(megabytes, 1.6 * limits.mbPerS);

/** All measured topics are on node 1. */
const onFirstNode = ({ volumes }: Deployment, partitions: number) =>
  volumes.length === 1 ? {} : { assignments: Array.from({ length: partitions }, () => [1]) };

const startCompaction = ({ cluster }: Deployment, topic: string) =>
  alterTopic(cluster, topic, [{ operation: 'set', key: 'cleanup.policy', value: 'compact' }]);

async function prepareCompaction(deployment: Deployment, topic: string, sizeMb: number): Promise<Work> {
  const { cluster } = deployment;
  const configs = [['segment.bytes', String(Math.max(1 << 20, sizeMb << 16))]] as const;
  await deployment.createTopic(topic, 1, { configs, ...onFirstNode(deployment, 1) });
  await deployment.fill(topic, sizeMb);
  const { leaderId } = (await cluster.topic(topic)).partitions[0]!;
  const sizeBytes = async (): Promise<number> => {
    const [directory] = await describeLogDirs(cluster, leaderId);
    return Number(directory!.topics.find(({ name }) => name === topic)!.partitions[0]!.partitionSize);
  };
  // Half of the records go, except for those whose successor is in the active segment.
  const compactedBytes = (await sizeBytes()) / 2 + Number(configs[0][1]);
  return async () => {
    await startCompaction(deployment, topic);
    await waitUntil(`the compaction of ${topic}`, async () => (await sizeBytes()) <= compactedBytes, POLLING);
  };
}

const manifestTime = ({ volume }: Deployment): number | undefined =>
  statSync(join(volume.path, 'manifest'), { throwIfNoEntry: false })?.mtimeMs;

/** A compaction begins with a checkpoint of all logs, unless an earlier one covers its records. */
async function completeCheckpoint(deployment: Deployment, { side }: Trial): Promise<void> {
  if (!isKafka(side)) await (await prepareCompaction(deployment, 'first-trigger', TRIGGER_MB))();
}

/** Kafka's counterpart is the kernel's writeback. */
async function prepareCheckpoint(deployment: Deployment, { side }: Trial): Promise<Work> {
  if (isKafka(side)) return () => deployment.volume.sync();
  await prepareCompaction(deployment, 'trigger', TRIGGER_MB);
  return async () => {
    const before = manifestTime(deployment);
    await startCompaction(deployment, 'trigger');
    await waitUntil('the checkpoint', () => manifestTime(deployment) !== before, POLLING);
  };
}

/** Node 1 sends one partition to node 2, and receives another. */
async function prepareMove(deployment: Deployment, trial: Trial): Promise<Work> {
  const { cluster } = deployment;
  await deployment.createTopic('history', 2, { assignments: [[1], [2]] });
  await deployment.fill('history', rewrittenMb(trial));
  const isMoved = async (): Promise<boolean> =>
    (await cluster.describe(['history'])).topics[0]!.partitions.every(
      ({ index, replicas }) => replicas.join() === String(2 - index),
    );
  return async () => {
    for (const index of [0, 1]) await reassign(cluster, 'history', index, [2 - index]);
    await waitUntil('the move', isMoved, POLLING);
  };
}

async function prepareReader(deployment: Deployment, { megabytes }: Trial): Promise<Work> {
  await deployment.createTopic('history', 12);
  await deployment.fill('history', megabytes);
  return () => deployment.load('consume --topic history');
}

const kinds: readonly Kind[] = [
  { name: 'checkpoint', prepare: prepareCheckpoint },
  {
    name: 'compaction',
    prepare: (deployment, trial) => prepareCompaction(deployment, 'history', rewrittenMb(trial)),
  },
  { name: 'move', nodeCount: 2, prepare: prepareMove },
  { name: 'cold-reader', prepare: prepareReader },
];

async function measure({ name, nodeCount = 1, prepare }: Kind, trial: Trial): Promise<Figures> {
  const { limits, megabytes, seconds } = trial;
  const isCheckpoint = name === 'checkpoint';
  // The other producer's writes make up a checkpoint.
  const { partitions, recordBytes } = isCheckpoint
    ? { partitions: 300, recordBytes: 10_000 }
    : { partitions: 12, recordBytes: 1_000 };
  const deployment = await Deployment.start(trial, { count: nodeCount, settings: SETTINGS });
  await deployment.createTopic('small', 1, onFirstNode(deployment, 1));
  await deployment.createTopic('other', partitions, onFirstNode(deployment, partitions));
  const covered = isCheckpoint ? null : await prepare(deployment, trial);
  // The first phase must include neither the creation of files nor a checkpoint.
  await deployment.fill('other', megabytes);
  await completeCheckpoint(deployment, trial);
  const work = covered ?? (await prepare(deployment, trial));
  for (const volume of deployment.volumes) await volume.evict();
  const [stopSmall, stopOther] = await Promise.all([
    startProducer(deployment, '--topic small --rate 100'),
    startProducer(deployment, `--topic other --rate 100 --record-size ${recordBytes}`),
  ]);
  await deployment.limit(limits);
  const [startMs, manifestMs] = [Date.now(), manifestTime(deployment)];
  await pause(1_000 * seconds);
  if (manifestTime(deployment) !== manifestMs)
    throw new Error('The broker wrote a checkpoint in the phase without bulk work; lower --seconds.');
  const [meter, workMs] = [await deployment.volume.meter(), Date.now()];
  const working = work().then(() => 1);
  const complete = await Promise.race([working, pause(WORK_MS_MAX, 0, { ref: false })]);
  const [usage, endMs] = [await meter(), Date.now()];
  if (!isCheckpoint && complete === 1 && usage.readMb < rewrittenMb(trial) / 4)
    throw new Error(`The bulk work read only ${usage.readMb} MB from the measured volume.`);
  const waits = await stopSmall();
  await deployment.limit(UNLIMITED);
  await Promise.all([working, stopOther()]);
  const [alone, beside] = [waits.quantileMs(0.99, startMs, workMs), waits.quantileMs(0.99, workMs, endMs)];
  return {
    ratio: beside / alone,
    alone_p99_ms: alone,
    beside_p99_ms: beside,
    beside_max_ms: waits.quantileMs(1, workMs, endMs),
    queued_percent: (100 * usage.queuedWrites) / usage.writes,
    work_s: usage.seconds,
    complete,
    read_mb: usage.readMb,
    written_mb: usage.writtenMb,
  };
}

export const bulkWorkRows: readonly Row[] = kinds.map((kind) => ({
  name: kind.name,
  sides: ['ours'],
  optionalSides: ['earlier', 'kafka'],
  measure: (trial) => measure(kind, trial),
  judge: ({ ours }) => [
    upTo("a small producer's p99 beside it ÷ without", ours?.ratio, '×', 3),
    from(`completed within ${WORK_MS_MAX / 1_000} s`, ours && 100 * ours.complete!, '%', 100),
  ],
}));
