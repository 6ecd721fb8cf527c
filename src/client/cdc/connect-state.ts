/** The state that the records of Kafka Connect's three topics describe. Any client may have written them. */
import { jsonBytesOf } from '../../text/json-syntax';
import type { ConnectorProblem } from './connect-names';
import { fieldsOf, parseOrNull, textOf } from './json-fields';

export interface RunState {
  /** RUNNING, FAILED, PAUSED, STOPPED, RESTARTING or UNASSIGNED. */
  readonly state: string;
  /** `host:port` */
  readonly worker: string;
  readonly trace: string | null;
}

export type Settings = Readonly<Record<string, string>>;

export interface Connector extends RunState {
  readonly name: string;
  /** Tells connectors of different Connect clusters apart. */
  readonly statusTopic: string;
  /** null without its config. */
  readonly kind: 'source' | 'sink' | null;
  readonly tasks: readonly (RunState & { readonly id: number })[];
  /** Those that it writes or reads, without its dead-letter topic. */
  readonly topics: readonly string[];
  /** The value of a setting that is a secret is null. */
  readonly config: Readonly<Record<string, string | null>> | null;
  /** The consumer group of a sink. */
  readonly group: string | null;
  readonly positions: readonly SourcePosition[];
  /** Why it does not do all its work; null if nothing is known to be wrong. */
  readonly failure: string | null;
  /** Why its data may not arrive although it has not failed: tasks that do not run, dead letters, or overdue heartbeats. */
  readonly warning: string | null;
  /** Of the failure and the warning. */
  readonly reasons: readonly ConnectorProblem['reason'][];
}

export interface ConnectorStatus {
  /** The time of the latest state of the connector or a task. */
  changedMs: number;
  own: RunState | null;
  readonly tasks: Map<number, RunState>;
  readonly topics: Set<string>;
}

interface Stored {
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

const VALUES_MAX = 10_000;
const KEY_SIZE_BYTES_MAX = 2048;
const TEXT_LENGTH_MAX = 32 * 1024;
/** A record costs this much in addition to its text. */
const ENTRY_BYTES = 300;

/** The latest value of each key, within a limit. */
export class LatestValues {
  readonly values = new Map<string, { readonly value: Buffer; readonly timestamp: number }>();
  isFull = false;
  #sizeBytes = 0;

  constructor(private readonly sizeBytesMax: number) {}

  add({ key, timestamp, value }: Stored): void {
    if (key === null || key.length > KEY_SIZE_BYTES_MAX) return;
    const name = key.toString();
    const sizeOf = (bytes: Buffer | null | undefined): number =>
      bytes ? ENTRY_BYTES + key.length + bytes.length : 0;
    const previous = this.values.get(name)?.value;
    if (previous && value && name.startsWith('status-task-') && isStale(value, previous)) return;
    this.#sizeBytes -= sizeOf(previous);
    this.values.delete(name);
    if (value === null) return;
    if (this.#sizeBytes + sizeOf(value) > this.sizeBytesMax) this.isFull = true;
    else {
      this.#sizeBytes += sizeOf(value);
      // Copied, because a view would keep the whole response in memory.
      this.values.set(name, { value: Buffer.from(value), timestamp });
    }
  }
}

const membersOf = (value: Buffer) => fieldsOf(parseOrNull(value, VALUES_MAX));

/** A worker may report that it has given up a task after the next worker has started it (KAFKA-12525). */
function isStale(status: Buffer, previous: Buffer): boolean {
  if (!status.includes('"UNASSIGNED"')) return false;
  const read = (value: Buffer) => {
    const fields = membersOf(value);
    const generation = fields.get('generation');
    return {
      state: textOf(fields.get('state')),
      worker: textOf(fields.get('worker_id')),
      generation: Number(generation && jsonBytesOf(generation)),
    };
  };
  const [late, current] = [read(status), read(previous)];
  if (late.state !== 'UNASSIGNED' || current.state !== 'RUNNING') return false;
  return (
    late.generation < current.generation ||
    (late.generation === current.generation && late.worker !== current.worker)
  );
}

/** The causes are at the end of a trace. */
const clipped = (text: string): string =>
  text.length <= TEXT_LENGTH_MAX
    ? text
    : `${text.slice(0, TEXT_LENGTH_MAX / 2)}\n…\n${text.slice(-TEXT_LENGTH_MAX / 2)}`;

/** By connector. */
export function statusesIn({ values }: LatestValues): Map<string, ConnectorStatus> {
  const statuses = new Map<string, ConnectorStatus>();
  const statusOf = (name: string): ConnectorStatus =>
    statuses.get(name) ??
    statuses.set(name, { changedMs: 0, own: null, tasks: new Map(), topics: new Set() }).get(name)!;
  for (const [key, { timestamp, value }] of values) {
    const [, topic, user] = /^status-topic-([^:]+):connector-(.+)$/s.exec(key) ?? [];
    if (topic !== undefined) statusOf(user!).topics.add(topic);
    const [, own, ofTask, task] = /^status-(?:connector-(.+)|task-(.+)-(\d{1,9}))$/s.exec(key) ?? [];
    if ((own ?? ofTask) === undefined) continue;
    const fields = membersOf(value);
    const text = (name: string): string => clipped(textOf(fields.get(name)));
    const run = { state: text('state'), worker: text('worker_id'), trace: text('trace') || null };
    const status = statusOf(own ?? ofTask!);
    status.changedMs = Math.max(status.changedMs, timestamp);
    if (own !== undefined) status.own = run;
    else status.tasks.set(Number(task), run);
  }
  return statuses;
}

/**
 * Like `statusesIn`, for the states since a change of the connector's settings. Only the restarted connector passes them on to its
 * tasks, so a task that has failed before that had the old ones, and is left out.
 */
export function statusAfterUpdate(latest: LatestValues, name: string): ConnectorStatus | undefined {
  const status = statusesIn(latest).get(name);
  const recordedMs = (key: string): number => latest.values.get(key)?.timestamp ?? 0;
  const startedMs =
    status?.own?.state === 'RUNNING' ? recordedMs(`status-connector-${name}`) : Number.POSITIVE_INFINITY;
  for (const [id, { state }] of status?.tasks ?? [])
    if (state === 'FAILED' && recordedMs(`status-task-${name}-${id}`) < startedMs) status!.tasks.delete(id);
  return status;
}

/** The settings of each connector. */
export function configsIn({ values }: LatestValues): Map<string, Record<string, string>> {
  const configs = new Map<string, Record<string, string>>();
  for (const [key, { value }] of values) {
    if (!key.startsWith('connector-')) continue;
    const properties = [...fieldsOf(membersOf(value).get('properties'))];
    configs.set(
      key.slice('connector-'.length),
      Object.fromEntries(properties.map(([name, node]) => [name, textOf(node)])),
    );
  }
  return configs;
}

export function kindOf(config: Settings): 'source' | 'sink' {
  const isSource = /SourceConnector$|\bMirror\w+$/.test(config['connector.class']?.slice(-100) ?? '');
  return !isSource && (config.topics || config['topics.regex']) ? 'sink' : 'source';
}

/** Both as JSON, such as `{"server":"shop"}` and `{"lsn":24023128}`. */
export interface SourcePosition {
  readonly partition: string;
  readonly offset: string;
}

/** By connector. */
export function positionsIn({ values }: LatestValues): Map<string, SourcePosition[]> {
  const positions = new Map<string, SourcePosition[]>();
  for (const [key, { value }] of values) {
    const root = parseOrNull(Buffer.from(key), VALUES_MAX);
    const [connector, partition] =
      (root?.kind === 'array' ? root : fieldsOf(root).get('payload'))?.children ?? [];
    if (connector?.kind !== 'string' || partition === undefined) continue;
    const list = positions.get(textOf(connector)) ?? [];
    list.push({ partition: jsonBytesOf(partition).toString(), offset: clipped(value.toString()) });
    positions.set(textOf(connector), list);
  }
  return positions;
}

/** The innermost exception of a Java stack trace, on one line. Debezium prints its state first and the reason last. */
export function rootCauseOf(trace: string): string {
  const start = trace.lastIndexOf('\nCaused by: ');
  const cause = trace.slice(start < 0 ? 0 : start + '\nCaused by: '.length).split(/\n[ \t]{1,16}at /, 1)[0]!;
  const line = cause
    .replace(/^[\w.]+\.(?=[A-Z])/, '')
    // A registry ends its rejection with the whole old schema, which would displace the reason.
    .replace(/, \{oldSchema: .*/s, ']')
    .replace(/\s+/g, ' ')
    .trim();
  return line.length > 600 ? `${line.slice(0, 200)} … ${line.slice(-400)}` : line;
}
