/**
 * Infers which topics were compacted, for a cluster whose settings are in ZooKeeper. A compacted topic rejects records
 * without a key, so each rule needs evidence in the files.
 */
import { batchPositions, isControl, recordsOf } from '../../../../protocol/batch';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { isExpected } from '../errors';
import type { PartitionFolder } from '../log-directory';
import { readBatches } from '../segments';

interface ConnectTopic {
  /** Matches a word that the topic's name usually contains. */
  readonly word: RegExp;
  /** Matches every key in the topic. */
  readonly key: RegExp;
  /** True of at least one record. */
  isEvidence(topic: string, key: string, value: Buffer | null): boolean;
}

/** Kafka Connect refuses these topics unless they are compacted, and Kafka's cleaner may not have listed them yet. */
const CONNECT_TOPICS: readonly ConnectTopic[] = [
  {
    word: /configs?/i,
    key: /^(?:session-key$|(?:connector|task|commit|target-state|restart-connector|tasks-fencing|logger-cluster)-)/,
    isEvidence: (_topic, key, value) =>
      value?.includes(key === 'session-key' ? '"algorithm"' : '"connector.class"') === true,
  },
  {
    word: /status(?:es)?/i,
    key: /^status-(?:connector|task|topic)-/,
    isEvidence: (_topic, _key, value) => value?.includes('"worker_id"') === true,
  },
  {
    word: /offsets?/i,
    key: /^(?:\{"schema":null,"payload":)?\["[^"]+",(?:\{.*\}|null)\]\}?$/s,
    isEvidence: (topic) => /offset/i.test(topic),
  },
];
const RECENT_RECORDS_MAX = 1_000;

/** @param topics  One replica of each partition, by topic. */
export async function compactedTopics(
  topics: ReadonlyMap<string, readonly PartitionFolder[]>,
): Promise<ReadonlySet<string>> {
  const compacted = new Set<string>();
  const ofConnect = new Map<string, ConnectTopic>();
  const empty: string[] = [];
  for (const [name, sources] of topics) {
    if (sources.every(({ segments }) => segments.every(({ sizeBytes }) => sizeBytes === 0))) empty.push(name);
    const role = await connectRole(sources);
    if (role !== null) ofConnect.set(name, role);
    if (role !== null || name === SCHEMAS_TOPIC_NAME || (await isStillCleaned(sources))) compacted.add(name);
  }
  return new Set([...compacted, ...emptyConnectTopics(empty, ofConnect)]);
}

/** A worker creates all three topics, usually with names that differ in one word. */
function emptyConnectTopics(empty: readonly string[], known: ReadonlyMap<string, ConnectTopic>): string[] {
  const stems = new Set([...known].map(([name, { word }]) => name.replace(word, '')));
  const hasWorker = [...known.values()].includes(CONNECT_TOPICS[0]!);
  return CONNECT_TOPICS.flatMap((role) => {
    const candidates = empty.filter((name) => role.word.test(name));
    const related = candidates.filter((name) => stems.has(name.replace(role.word, '')));
    const isMissing = hasWorker && ![...known.values()].includes(role);
    return isMissing && candidates.length === 1 ? candidates : related;
  });
}

async function connectRole(sources: readonly PartitionFolder[]): Promise<ConnectTopic | null> {
  let roles = CONNECT_TOPICS;
  let isConfirmed = false;
  for (const source of sources) {
    await visitRecords(source, source.segments, ({ key, value }) => {
      const text = key?.toString() ?? '';
      roles = roles.filter((role) => role.key.test(text));
      isConfirmed ||= roles[0]?.isEvidence(source.topic, text, value) === true;
      return roles.length > 0;
    });
    if (roles.length === 0) return null;
  }
  return isConfirmed ? roles[0]! : null;
}

/** The cleaner's checkpoint outlives a change of the policy. A record without a key shows that: compaction rejects it. */
async function isStillCleaned(sources: readonly PartitionFolder[]): Promise<boolean> {
  let isCleaned = sources.some(({ wasCompacted }) => wasCompacted);
  for (const source of sources) {
    if (!isCleaned) break;
    const last = source.segments.filter(({ sizeBytes }) => sizeBytes > 0).slice(-1);
    let count = 0;
    await visitRecords(source, last, ({ key }) => {
      isCleaned = key !== null;
      return isCleaned && ++count < RECENT_RECORDS_MAX;
    });
  }
  return isCleaned;
}

/** Until `visit` returns false or a batch is damaged. The copy reports the damage, and tries another replica. */
async function visitRecords(
  { startOffset }: PartitionFolder,
  segments: PartitionFolder['segments'],
  visit: (record: { readonly key: Buffer | null; readonly value: Buffer | null }) => boolean,
): Promise<void> {
  try {
    for await (const { batches } of readBatches(segments, { startOffset, chunkSizeBytes: 64 << 10 })) {
      for (const at of batchPositions(batches))
        for (const record of isControl(batches, at) ? [] : recordsOf(batches, at)) if (!visit(record)) return;
    }
  } catch (error) {
    if (!isExpected(error as Error)) throw error;
  }
}
