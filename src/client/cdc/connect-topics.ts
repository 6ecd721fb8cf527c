/** Finds the topics in which Kafka Connect keeps its state, by their content, and reads them. */
import { availableOffsets, type LogRange, logRanges } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { Reader, ReadLimitError, type ReadRecord } from '../consume/reader';
import { ResponseError } from '../errors';
import { LIKELY_TOPIC_NAME } from './connect-names';

export type Role = 'config' | 'status' | 'offsets';

/** By topic id. null: the topic is not one of Connect's. */
export type KnownRoles = Map<string, Role | null>;

/** The keys and values of Connect's records. */
const RECORDS: readonly (readonly [Role, key: RegExp, value: RegExp])[] = [
  ['status', /^status-(?:connector|task|topic)-./s, /"(?:worker_id|topic)":/],
  ['config', /^(?:connector-.|task-.+-\d+$)/s, /^\{"properties":/],
  ['config', /^session-key$/, /^\{"key":/],
  ['config', /^commit-./s, /^\{"tasks":\d+\}$/],
  [
    'config',
    /^(?:restart-connector|target-state|tasks-fencing|logger-cluster)-./s,
    /^\{"(?:state|task-count|level|include-tasks|only-failed)[".]/,
  ],
  ['offsets', /^(?:\{"schema":null,"payload":)?\["/, /^\{/],
];
/** For one look; a later one continues with the others if it gets the same `KnownRoles`. */
const PROBES_MAX = 200;
const KNOWN_MAX = 20_000;
/** What a reader holds at most, in its response and in a decompressed batch. */
export const READ_MEMORY_BYTES = 4 * 1024 * 1024;
const READER_OPTIONS = {
  waitMs: 0,
  limits: { batchSizeBytesMax: READ_MEMORY_BYTES / 2, headersMax: 100, pollRecordsMax: 200 },
} as const;

export interface ReadOptions {
  /** Of keys and values together. */
  readonly sizeBytesMax: number;
  readonly fetchBytes: number;
  readonly isolation?: 'read_committed' | 'read_uncommitted';
}

/** Returns false if it could not read to the end, as without the permission or behind an open transaction. */
export async function readRanges(
  cluster: Cluster,
  ranges: readonly LogRange[],
  { fetchBytes, isolation = 'read_committed', sizeBytesMax }: ReadOptions,
  visit: (record: ReadRecord) => void,
): Promise<boolean> {
  const positions = ranges.map(({ startOffset, ...range }) => ({ ...range, offset: startOffset }));
  const reader = new Reader(cluster, positions, {
    ...READER_OPTIONS,
    isolation,
    sizeBytesMax: fetchBytes,
    partitionSizeBytesMax: fetchBytes,
  });
  const progress = (): number => positions.reduce((sum, { offset }) => sum + offset, 0);
  let [sizeBytes, idlePolls] = [0, 0];
  try {
    // A poll without progress may only have used up the previous response.
    while (!reader.isAtEnd && sizeBytes < sizeBytesMax && idlePolls < 2) {
      const before = progress();
      for (const record of await reader.poll()) {
        sizeBytes += 1 + (record.key?.length ?? 0) + (record.value?.length ?? 0);
        visit(record);
      }
      idlePolls = progress() === before ? idlePolls + 1 : 0;
    }
  } catch (error) {
    if (!(error instanceof ResponseError || error instanceof ReadLimitError)) throw error;
  }
  return reader.isAtEnd;
}

export interface ConnectTopic {
  readonly name: string;
  readonly role: Role;
  readonly logs: readonly LogRange[];
  /** Some of its partitions have no leader. */
  readonly isPartial: boolean;
}

export interface Search {
  readonly known: KnownRoles;
  /** Narrows the candidates, for a caller that knows the settings and permissions of topics. */
  mayBelong?(topic: string): boolean;
  /** Called before any records are fetched. */
  beforeReading?(): Promise<void>;
}

interface Candidate {
  readonly id: string;
  readonly name: string;
  readonly partitions: readonly { readonly index: number }[];
}

function candidatesAmong(topics: readonly Candidate[], { known, mayBelong }: Search): Candidate[] {
  if (known.size > KNOWN_MAX) known.clear();
  return topics.filter(({ id, name }) => known.get(id) !== null && (mayBelong?.(name) ?? true));
}

async function probe(
  cluster: Cluster,
  { id, name, partitions }: Candidate,
  { beforeReading, known }: Search,
) {
  const indexes = partitions.map(({ index }) => ({ topic: name, partition: index }));
  const logs = await logRanges(cluster, indexes, availableOffsets);
  await beforeReading?.();
  const role = known.get(id) ?? (await roleOf(cluster, logs));
  if (role !== undefined) known.set(id, role);
  return { logs, role };
}

/** Recognizes a topic by its records; undefined if none could be read. @throws ResponseError, BrokerConnectionError */
export async function topicRole(
  cluster: Cluster,
  topic: Candidate,
  search: Search,
): Promise<Role | null | undefined> {
  if (candidatesAmong([topic], search).length === 0) return null;
  return search.known.get(topic.id) ?? (await probe(cluster, topic, search)).role;
}

/** Like `topicRole`, but reads fewer topics. */
export async function isConfigTopic(
  cluster: Cluster,
  topic: Candidate,
  search: Search,
): Promise<boolean | undefined> {
  // Connect refuses a config topic with several partitions.
  const role = topic.partitions.length === 1 ? await topicRole(cluster, topic, search) : null;
  return role === undefined ? undefined : role === 'config';
}

/** @param hasWorkers  Then topics with any name are tried, unless those with usual names have all roles. */
export async function findConnectTopics(
  cluster: Cluster,
  existing: readonly Candidate[],
  hasWorkers: boolean,
  search: Search,
): Promise<{ topics: ConnectTopic[]; untriedCount: number }> {
  const { known } = search;
  const all = candidatesAmong(existing, search);
  const found: ConnectTopic[] = [];
  let probes = 0;
  for (const isLikely of [true, false]) {
    const topics = all.filter(({ id, name }) => (known.has(id) || LIKELY_TOPIC_NAME.test(name)) === isLikely);
    const lacksRoles = new Set(found.map(({ role }) => role)).size < 3;
    if (!isLikely && !(hasWorkers && lacksRoles)) break;
    for (const topic of topics) {
      const { id, name, partitions } = topic;
      if (!known.has(id) && ++probes > PROBES_MAX) continue;
      const { logs, role } = await probe(cluster, topic, search);
      if (role) found.push({ name, role, logs, isPartial: logs.length < partitions.length });
    }
  }
  return { topics: found, untriedCount: Math.max(0, probes - PROBES_MAX) };
}

/** undefined while no record tells. */
async function roleOf(cluster: Cluster, logs: readonly LogRange[]): Promise<Role | null | undefined> {
  let result: Role | null | undefined;
  const filled = logs.filter(({ endOffset, startOffset }) => startOffset < endOffset);
  await readRanges(cluster, filled, { fetchBytes: 16 * 1024, sizeBytesMax: 4096 }, ({ key, value }) => {
    if (value !== null && !result) result = roleOfRecord(key, value);
  });
  return result;
}

/** null for a record that Connect has not written. */
export function roleOfRecord(key: Buffer | null, value: Buffer): Role | null {
  const [keyText, valueText] = [key?.toString('utf8', 0, 1024) ?? '', value.toString('utf8', 0, 1 << 20)];
  return RECORDS.find(([, keys, values]) => keys.test(keyText) && values.test(valueText))?.[0] ?? null;
}
