/** Finds the connectors whose data does not arrive although Connect reports no failure. */
import { ErrorCode } from '../../../protocol';
import { counted } from '../../text/counted';
import { committedOffsets } from '../admin/groups';
import { availableOffsets, type LogRange, logRanges, offsetsByKey, partitionKey } from '../admin/offsets';
import type { Cluster, Topic } from '../cluster';
import type { ReadRecord } from '../consume/reader';
import { ResponseError } from '../errors';
import type { ConnectorProblem } from './connect-names';
import { type Connector, rootCauseOf } from './connect-state';
import { readRanges } from './connect-topics';
import { deadLetterTopicOf, heartbeatTopicOf, serverNameOf } from './connector-topics';
import type { Masker } from './secrets';

const DEAD_LETTER_WINDOW_MS = 15 * 60_000;
/** Kafka's strings have a 16-bit length, and a setting may be longer. */
const GROUP_SIZE_BYTES_MAX = 32_767;
const MISSED_HEARTBEATS_MAX = 3;
const SILENCE_MS_MIN = 60_000;
/** A rebalance or a restart leaves tasks unassigned for a moment. */
export const TASK_START_MS_MAX = 60_000;
/** How many offsets are read at the end of each partition. The last one may be a transaction marker. */
const TAIL_OFFSETS = { own: 2, shared: 200 } as const;
/** A source that writes in transactions may commit its heartbeats much later. */
const READ = {
  fetchBytes: 256 * 1024,
  sizeBytesMax: 4 * 1024 * 1024,
  isolation: 'read_uncommitted',
} as const;

interface DeadLetter {
  readonly timestamp: number;
  readonly trace: string | undefined;
}

interface DeadLetters {
  readonly count: number;
  /** By the name of the sink. */
  readonly newest: ReadonlyMap<string, DeadLetter>;
  /** If false, a sink that is missing from `newest` may have recent dead letters too. */
  readonly isWhole: boolean;
}

export interface FlowContext {
  readonly cluster: Cluster;
  readonly nowMs: number;
  /** Those that the client may describe, by name. */
  readonly topics: ReadonlyMap<string, Topic>;
  readonly connectors: readonly Connector[];
  /** By topic, so that a topic is read once however many sinks share it. */
  readonly deadLetters: Map<string, DeadLetters>;
  mayRead(topic: string): boolean;
  seesGroup(group: string): boolean;
}

const partitionsOf = ({ topics }: FlowContext, names: readonly string[]) =>
  names.flatMap(
    (topic) => topics.get(topic)?.partitions.map(({ index }) => ({ topic, partition: index })) ?? [],
  );

const logsOf = async (context: FlowContext, topic: string): Promise<LogRange[]> =>
  (await logRanges(context.cluster, partitionsOf(context, [topic]), availableOffsets)).filter(
    ({ endOffset, startOffset }) => startOffset < endOffset,
  );

/** Connect adds these headers with `errors.deadletterqueue.context.headers.enable`. */
const errorHeaderOf = ({ headers }: ReadRecord, name: string): string | undefined =>
  headers
    .findLast(({ key }) => String(key) === `__connect.errors.${name}`)
    ?.value?.toString('utf8', 0, 32_768);

/** Visits the last records of each log. Returns false if it could not read them all. */
async function readTails(
  { cluster, mayRead }: FlowContext,
  logs: readonly LogRange[],
  offsets: number,
  visit: (record: ReadRecord) => void,
): Promise<boolean> {
  const ranges = logs.map((log) => ({
    ...log,
    startOffset: Math.max(log.startOffset, log.endOffset - offsets),
  }));
  return logs.every(({ topic }) => mayRead(topic)) && readRanges(cluster, ranges, READ, visit);
}

async function positionsOf({ cluster, seesGroup }: FlowContext, group: string) {
  if (Buffer.byteLength(group) > GROUP_SIZE_BYTES_MAX || !seesGroup(group)) return offsetsByKey([]);
  try {
    return offsetsByKey(await committedOffsets(cluster, group));
  } catch (error) {
    if (error instanceof ResponseError && error.code === 'GROUP_AUTHORIZATION_FAILED')
      return offsetsByKey([]);
    throw error;
  }
}

/**
 * A dead letter has the timestamp of the original record, so an old one may have been written just now. The warning
 * ends only once the sink has read much newer records in each partition that the original may have come from.
 */
async function hasMovedOn(context: FlowContext, sink: Connector, letterMs: number, letterCountMin: number) {
  const untilMs = letterMs + DEAD_LETTER_WINDOW_MS;
  if (context.nowMs < untilMs || letterMs < 0) return false;
  const positions = await positionsOf(context, sink.group!);
  const readCount = [...positions.values()].reduce((sum, offset) => sum + offset, 0);
  if (readCount > 0 && letterCountMin >= readCount) return false;
  const partitions = partitionsOf(context, sink.topics);
  const first = await availableOffsets(context.cluster, partitions, letterMs);
  const next = await availableOffsets(context.cluster, partitions, letterMs + 1);
  // This finds no partition if the original has been deleted, or follows a record with a later timestamp.
  const matching = partitions.filter((one) => first.get(partitionKey(one)) !== next.get(partitionKey(one)));
  const origins = matching.length > 0 ? matching : partitions;
  const later = await availableOffsets(context.cluster, origins, untilMs);
  return origins.map(partitionKey).every((key) => {
    const offset = later.get(key) ?? -1;
    return (first.get(key) ?? -1) === offset || (offset >= 0 && (positions.get(key) ?? 0) > offset);
  });
}

/** A record without headers counts for each of the sinks. */
async function readDeadLetters(
  context: FlowContext,
  topic: string,
  sinks: readonly Connector[],
): Promise<DeadLetters> {
  const logs = await logsOf(context, topic);
  const newest = new Map<string, DeadLetter>();
  const visit = (record: ReadRecord): void => {
    const sender = errorHeaderOf(record, 'connector.name');
    const letter = { timestamp: record.timestamp, trace: errorHeaderOf(record, 'exception.stacktrace') };
    for (const { name } of sinks)
      if ((sender ?? name) === name && letter.timestamp >= (newest.get(name) ?? letter).timestamp)
        newest.set(name, letter);
  };
  let isWhole = await readTails(context, logs, TAIL_OFFSETS.own, visit);
  if (isWhole && newest.size < sinks.length)
    isWhole = await readTails(context, logs, TAIL_OFFSETS.shared, visit);
  const count = logs.reduce((sum, { endOffset, startOffset }) => sum + endOffset - startOffset, 0);
  return { count, newest, isWhole };
}

async function deadLetterWarning(
  context: FlowContext,
  sink: Connector,
  mask: Masker,
): Promise<string | null> {
  const { connectors, deadLetters } = context;
  const topic = deadLetterTopicOf(sink);
  if (topic === null) return null;
  const sinks = connectors.filter((other) => deadLetterTopicOf(other) === topic);
  if (!deadLetters.has(topic)) deadLetters.set(topic, await readDeadLetters(context, topic, sinks));
  const { count, isWhole, newest } = deadLetters.get(topic)!;
  const isShared = sinks.length > 1;
  const warning = `its ${isShared ? 'shared ' : ''}dead-letter topic ${topic} has ${counted(count, 'record')}`;
  const letter = newest.get(sink.name);
  if (letter === undefined) return isWhole ? null : warning;
  if (await hasMovedOn(context, sink, letter.timestamp, isShared ? 1 : count)) return null;
  return letter.trace === undefined
    ? warning
    : `${warning}; the last error was ${rootCauseOf(mask(letter.trace))}`;
}

const isAbsent = async ({ cluster, mayRead }: FlowContext, topic: string): Promise<boolean> =>
  mayRead(topic) &&
  (await cluster.describe([topic])).topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

/** A mistyped topic is no error for Connect, whose consumer may even create it. */
async function inputWarning(
  context: FlowContext,
  sink: Connector,
  changedMs: number,
): Promise<string | null> {
  if (!isRunning(sink) || context.nowMs - changedMs < TASK_START_MS_MAX) return null;
  if (sink.topics.length === 0)
    return sink.config?.['topics.regex'] ? 'no topic was found for its topics.regex' : null;
  for (const topic of sink.topics) {
    const partitions = partitionsOf(context, [topic]);
    if (partitions.length === 0 && !(await isAbsent(context, topic))) return null;
    const logs = await logRanges(context.cluster, partitions, availableOffsets);
    if (logs.length < partitions.length || logs.some(({ endOffset }) => endOffset !== 0)) return null;
  }
  return 'none of its topics has ever had a record';
}

function ageText(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 120 ? counted(minutes, 'minute') : counted(Math.floor(minutes / 60), 'hour');
}

async function lastHeartbeatMs(
  context: FlowContext,
  source: Connector,
): Promise<number | 'none' | 'unreadable'> {
  const topic = heartbeatTopicOf(source);
  const isShared = Boolean(source.config?.['topic.heartbeat.name']);
  const others = context.connectors
    .filter((other) => heartbeatTopicOf(other) === topic)
    .map(serverNameOf)
    .filter((name) => !serverNameOf(source).includes(name));
  const offsets = TAIL_OFFSETS[isShared ? 'shared' : 'own'];
  let lastMs = -1;
  const isWhole = await readTails(context, await logsOf(context, topic), offsets, ({ key, timestamp }) => {
    // The key of a heartbeat holds the server's name, whatever the converter.
    if (!isShared || (key?.includes(serverNameOf(source)) && !others.some((name) => key.includes(name))))
      lastMs = Math.max(lastMs, timestamp);
  });
  if (!isWhole) return 'unreadable';
  return lastMs < 0 ? 'none' : lastMs;
}

async function hasRecordsSince(
  context: FlowContext,
  topics: Iterable<string>,
  sinceMs: number,
): Promise<boolean> {
  for (const topic of topics) {
    const offsets = await availableOffsets(context.cluster, partitionsOf(context, [topic]), sinceMs);
    if ([...offsets.values()].some((offset) => offset >= 0)) return true;
  }
  return false;
}

/** 0 if the source is not known to send heartbeats, and null if it stops after its snapshot. */
export const heartbeatIntervalMsOf = ({ config }: Pick<Connector, 'config'>): number | null =>
  config?.['snapshot.mode']?.toLowerCase() === 'initial_only'
    ? null
    : Math.max(0, Number(config?.['heartbeat.interval.ms']) || 0);

/** A snapshot has no heartbeats, and a transform may route them elsewhere, so the source's other records count too. */
async function heartbeatWarning(
  context: FlowContext,
  source: Connector,
  changedMs: number,
): Promise<string | null> {
  const intervalMs = heartbeatIntervalMsOf(source);
  if (!intervalMs || !isRunning(source)) return null;
  // On an idle MySQL server, Debezium sends a heartbeat only after 80% of this interval, by default a minute.
  const keepAliveMs = Number(source.config?.['connect.keep.alive.interval.ms']) || 0;
  const silenceMsMax = Math.max(MISSED_HEARTBEATS_MAX * intervalMs, keepAliveMs, SILENCE_MS_MIN);
  const dueMs = Math.floor(context.nowMs - silenceMsMax);
  // A restarted task waits a whole interval before its first heartbeat.
  if (changedMs >= dueMs) return null;
  const last = await lastHeartbeatMs(context, source);
  const isKnown = typeof last === 'number';
  if (isKnown && last >= dueMs) return null;
  const topics = new Set([heartbeatTopicOf(source), ...source.topics]);
  if (isKnown) {
    // Where shards are merged into one topic, the others keep writing to it.
    for (const other of context.connectors)
      if (other !== source && other.kind !== 'sink') for (const topic of other.topics) topics.delete(topic);
  } else {
    // A topic that the client cannot see may exist all the same.
    for (const topic of topics)
      if (!context.topics.has(topic) && !(await isAbsent(context, topic))) return null;
  }
  if (last !== 'unreadable') topics.delete(heartbeatTopicOf(source));
  if (await hasRecordsSince(context, topics, dueMs)) return null;
  const age = isKnown ? ageText(context.nowMs - last) : `more than ${ageText(silenceMsMax)}`;
  return `it has sent no heartbeat for ${age}, although heartbeat.interval.ms is ${intervalMs}`;
}

export const isRunning = ({ failure, state }: Connector): boolean => state === 'RUNNING' && failure === null;

/** After a worker has shut down, Connect by default waits five minutes before it reassigns the worker's tasks. */
function taskWarning({ nowMs }: FlowContext, connector: Connector, changedMs: number): string | null {
  if (!isRunning(connector) || nowMs - changedMs < TASK_START_MS_MAX) return null;
  const idle = connector.tasks.find(({ state }) => state !== 'RUNNING');
  if (idle !== undefined) return `task ${idle.id} is ${idle.state}`;
  // MirrorMaker has no tasks while there is nothing to mirror.
  const needsTasks = connector.config?.['connector.class']?.includes('Mirror') === false;
  return needsTasks && connector.tasks.length === 0 ? 'it has no tasks' : null;
}

/** @param changedMs  When the state of the connector or of one of its tasks last changed. */
export async function flowWarning(
  context: FlowContext,
  connector: Connector,
  mask: Masker,
  changedMs: number,
): Promise<ConnectorProblem | null> {
  const problem = (reason: ConnectorProblem['reason'], message: string | null) =>
    message === null ? null : { reason, message };
  return (
    problem('task-not-running', taskWarning(context, connector, changedMs)) ??
    (connector.kind === 'sink'
      ? (problem('dead-letters', await deadLetterWarning(context, connector, mask)) ??
        problem('no-input', await inputWarning(context, connector, changedMs)))
      : problem('no-heartbeat', await heartbeatWarning(context, connector, changedMs)))
  );
}
