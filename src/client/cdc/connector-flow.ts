/** Finds the connectors whose data does not arrive although Connect reports no failure. */
import { ErrorCode } from '../../../protocol';
import { counted } from '../../text/counted';
import { committedOffsets } from '../admin/groups';
import { availableOffsets, type LogRange, logRanges, offsetsByKey, partitionKey } from '../admin/offsets';
import type { Cluster, Topic } from '../cluster';
import type { ReadRecord } from '../consume/reader';
import { ResponseError } from '../errors';
import { type Connector, rootCauseOf } from './connect-state';
import { readRanges } from './connect-topics';
import { deadLetterTopicOf, heartbeatTopicOf, serverNameOf } from './connector-topics';
import type { Masker } from './secrets';

const DEAD_LETTER_WINDOW_MS = 15 * 60_000;
/** Kafka's strings have a 16-bit length, and a setting may be longer. */
const GROUP_SIZE_BYTES_MAX = 32_767;
const MISSED_HEARTBEATS_MAX = 3;
/** On an idle MySQL server, Debezium may send a heartbeat only every 48 seconds, whatever its interval. */
const SILENCE_MS_MIN = 60_000;
/** The offsets at the end of a partition that are read. The second is for a topic that connectors share. */
const TAILS: readonly number[] = [2, 200];
/** A source that writes in transactions may commit its heartbeats much later. */
const READ = {
  fetchBytes: 256 * 1024,
  sizeBytesMax: 4 * 1024 * 1024,
  isolation: 'read_uncommitted',
} as const;

export interface FlowContext {
  readonly cluster: Cluster;
  readonly nowMs: number;
  /** Those that the client may describe, by name. */
  readonly topics: ReadonlyMap<string, Topic>;
  readonly connectors: readonly Connector[];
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

/** The newest of what `pick` returns for the last records of each log. */
async function newestIn<T extends { readonly timestamp: number }>(
  { cluster, mayRead }: FlowContext,
  logs: readonly LogRange[],
  pick: (record: ReadRecord) => T | null,
): Promise<T | 'none' | 'unreadable'> {
  if (!logs.every(({ topic }) => mayRead(topic))) return 'unreadable';
  for (const tail of TAILS) {
    let newest = null as T | null;
    const ranges = logs.map((log) => ({
      ...log,
      startOffset: Math.max(log.startOffset, log.endOffset - tail),
    }));
    const isWhole = await readRanges(cluster, ranges, READ, (record) => {
      if (newest === null || record.timestamp >= newest.timestamp) newest = pick(record) ?? newest;
    });
    if (!isWhole) return 'unreadable';
    if (newest !== null) return newest;
  }
  return 'none';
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
 * A dead letter has the timestamp of the original record, so an old one may have been written just now. It is a thing
 * of the past only once the sink has gone on to much newer records, in each partition that it may have come from.
 */
async function hasMovedOn(context: FlowContext, sink: Connector, letterMs: number, letterCount: number) {
  const untilMs = letterMs + DEAD_LETTER_WINDOW_MS;
  if (context.nowMs < untilMs || letterMs < 0) return false;
  const positions = await positionsOf(context, sink.group!);
  const readCount = [...positions.values()].reduce((sum, offset) => sum + offset, 0);
  if (readCount > 0 && letterCount >= readCount) return false;
  const partitions = partitionsOf(context, sink.topics);
  const first = await availableOffsets(context.cluster, partitions, letterMs);
  const later = await availableOffsets(context.cluster, partitions, untilMs);
  return partitions.map(partitionKey).every((key) => {
    const offset = later.get(key) ?? -1;
    return (first.get(key) ?? -1) === offset || (offset >= 0 && (positions.get(key) ?? 0) > offset);
  });
}

export async function deadLetterWarning(
  context: FlowContext,
  sink: Connector,
  mask: Masker,
): Promise<string | null> {
  const topic = deadLetterTopicOf(sink);
  if (topic === null) return null;
  const logs = await logsOf(context, topic);
  const count = logs.reduce((sum, { endOffset, startOffset }) => sum + endOffset - startOffset, 0);
  const letter = await newestIn(context, logs, (record) =>
    (errorHeaderOf(record, 'connector.name') ?? sink.name) === sink.name
      ? { timestamp: record.timestamp, trace: errorHeaderOf(record, 'exception.stacktrace') }
      : null,
  );
  if (letter === 'none') return null;
  const isShared = context.connectors.some((other) => other !== sink && deadLetterTopicOf(other) === topic);
  const warning = `its ${isShared ? 'shared ' : ''}dead-letter topic ${topic} has ${counted(count, 'record')}`;
  if (letter === 'unreadable') return warning;
  if (await hasMovedOn(context, sink, letter.timestamp, count)) return null;
  return letter.trace === undefined
    ? warning
    : `${warning}; the last error was ${rootCauseOf(mask(letter.trace))}`;
}

const isAbsent = async ({ cluster, mayRead }: FlowContext, topic: string): Promise<boolean> =>
  mayRead(topic) &&
  (await cluster.describe([topic])).topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

function ageText(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 120 ? counted(minutes, 'minute') : counted(Math.floor(minutes / 60), 'hour');
}

/** @param startedMs  When the state of the source or of one of its tasks last changed. */
export async function heartbeatWarning(
  context: FlowContext,
  source: Connector,
  startedMs: number,
): Promise<string | null> {
  const intervalMs = Number(source.config?.['heartbeat.interval.ms']);
  if (!(intervalMs > 0) || source.state !== 'RUNNING' || source.failure !== null) return null;
  const silenceMsMax = Math.max(MISSED_HEARTBEATS_MAX * intervalMs, SILENCE_MS_MIN);
  const dueMs = Math.floor(context.nowMs - silenceMsMax);
  const topic = heartbeatTopicOf(source);
  const others = context.connectors
    .filter((other) => heartbeatTopicOf(other) === topic)
    .map(serverNameOf)
    .filter((name) => !serverNameOf(source).includes(name));
  // The key of a heartbeat holds the server's name, whatever the converter.
  const isOwn = (key: Buffer | null): boolean =>
    !source.config?.['topic.heartbeat.name'] ||
    (key?.includes(serverNameOf(source)) === true && !others.some((name) => key.includes(name)));
  const last = await newestIn(context, await logsOf(context, topic), ({ key, timestamp }) =>
    isOwn(key) ? { timestamp } : null,
  );
  const warning = (age: string): string =>
    `it has sent no heartbeat for ${age}, although heartbeat.interval.ms is ${intervalMs}`;
  if (typeof last !== 'string')
    return last.timestamp < dueMs ? warning(ageText(context.nowMs - last.timestamp)) : null;
  // The first snapshot has no heartbeats, and a transform may route them elsewhere. Then any record is a sign of life.
  if (startedMs >= dueMs) return null;
  for (const name of new Set([topic, ...source.topics])) {
    // A topic that the client cannot see may exist all the same.
    if (!context.topics.has(name) && !(await isAbsent(context, name))) return null;
    if (name === topic && last === 'none') continue;
    const offsets = await availableOffsets(context.cluster, partitionsOf(context, [name]), dueMs);
    if ([...offsets.values()].some((offset) => offset >= 0)) return null;
  }
  return warning(`more than ${ageText(silenceMsMax)}`);
}
