/**
 * The retention settings that each node last had in its configuration, so that a forgotten setting deletes nothing. They
 * are the settings of a broker resource whose name is no node id, which no request reaches.
 */
import type { LogConfig, LogKey, LogStore } from '../../storage';
import { ResourceType } from '../config/config-entry';
import { listElements } from '../config/keys';
import { MIRROR_NAME } from '../config/mirror-config';
import {
  CLEANUP_POLICY,
  defaultRetention,
  HOLDS,
  isOlderThanDefault,
  isRetentionKey,
  keepingMore,
  RETENTION_TIME,
  retentionDefaults,
  retentionIn,
} from '../config/retention-settings';
import { configsOf } from './image';
import type { MetadataRecord } from './records';
import { markedName } from './strays';
import { isInternalTopicName } from './topic-names';
import type { MetadataImage, TopicImage } from './types';

type Settings = ReadonlyMap<string, string>;

export interface RetentionStatement {
  /** The retention settings of its configuration. */
  readonly settings: Readonly<Record<string, string>>;
  /** The topics of which the node has records that are `isLongOverdue`. */
  readonly overdueTopicIds: readonly string[];
}

const PREFIX = 'retention-';
/** Marks a node that has made a statement. It is a real key, because a backup omits unknown ones as possible secrets. */
const KNOWN = 'node.id';
const HOURS = 'log.retention.hours';
const HOUR_MS = 3_600_000;
/** They decide which records expire together, which a restore must know. */
const SEGMENT_KEYS: readonly string[] = ['log.roll.ms', 'log.roll.hours', 'log.segment.bytes'];

const brokerConfigs = (image: MetadataImage, name: string) => configsOf(image, ResourceType.broker, name);

/** A broker with the default retention has such a segment only if it was down for more than a day. */
export const isLongOverdue = (largestTimestamp: number, nowMs: number): boolean =>
  isOlderThanDefault(largestTimestamp, nowMs - 86_400_000);

/** What this node says when it registers. Retention does not apply to stray logs. */
export function retentionStatement(settings: Settings, store: LogStore, nowMs: number): RetentionStatement {
  const overdue = [...store.logs()].filter(({ hardState, segments, startOffset }) => {
    const first = segments.find(({ nextOffset }) => nextOffset > startOffset);
    return isLongOverdue(first?.maxTimestamp ?? -1, nowMs) && markedName(hardState) === null;
  });
  const stated = [...settings].filter(([key]) => isRetentionKey(key) || SEGMENT_KEYS.includes(key));
  return {
    settings: Object.fromEntries(stated),
    overdueTopicIds: [...new Set(overdue.map(({ key }) => key.topicId))],
  };
}

export const isStatementResource = (type: number, name: string): boolean =>
  type === ResourceType.broker && name.startsWith(PREFIX);

export const statementRecord = (nodeId: number, name: string, value: string | null): MetadataRecord => ({
  kind: 'resource-config',
  resourceType: ResourceType.broker,
  resourceName: `${PREFIX}${nodeId}`,
  name,
  value,
});

/** By node id. An import of release 0.9.0 stored Kafka's retention as that of node -1. */
function storedStatements({ resources }: MetadataImage): Map<number, Settings> {
  const statements = new Map<number, Settings>();
  for (const { configs, name, type } of resources.values())
    if (isStatementResource(type, name)) statements.set(Number(name.slice(PREFIX.length)), configs);
  return statements;
}

/** Release 0.8.0 stored the 168 hours of Kafka's sample file if they were overruled, and then ignored that line. It stays ignored. */
function statedBy(stored: Settings, settings: Settings): Settings {
  const isIgnored = stored.get(HOURS) === '168' && settings.get(HOURS) === '168';
  return retentionIn(new Map([...settings].filter(([key]) => key !== HOURS || !isIgnored)));
}

/** For each key that some statement has, the value that deletes only what all of them would. */
function longest(statements: Iterable<Settings>): Map<string, string> {
  const values = new Map<string, string>();
  for (const statement of statements)
    for (const [key, value] of retentionIn(statement))
      values.set(key, keepingMore(key, values.get(key) ?? value, value));
  return values;
}

const keepsMoreThanDefault = ([key, value]: readonly [string, string]): boolean =>
  keepingMore(key, defaultRetention(key), value) !== defaultRetention(key);

/** The values that a registered node uses instead of the defaults. @param settings  Its configuration. */
export function keptRetention(image: MetadataImage, nodeId: number, settings: Settings): Settings {
  const stated = statedBy(brokerConfigs(image, PREFIX + nodeId), settings);
  const values = longest([retentionDefaults, ...storedStatements(image).values()]);
  return new Map([...values].filter((one) => !stated.has(one[0]) && keepsMoreThanDefault(one)));
}

/** The records that store a node's statement, and that begin and end the holds of topics; none if nothing changes. */
export function statementRecords(
  image: MetadataImage,
  { id: nodeId, isControllerOnly }: { readonly id: number; readonly isControllerOnly?: boolean | undefined },
  { overdueTopicIds, settings }: RetentionStatement,
): MetadataRecord[] {
  const statements = storedStatements(image);
  const own = statements.get(nodeId) ?? new Map<string, string>();
  const stated = statedBy(own, new Map(Object.entries(settings)));
  const ofSegments = SEGMENT_KEYS.map((key) => [key, settings[key]] as const);
  const records = [...stated, ...ofSegments, [KNOWN, String(nodeId)] as const]
    .filter(([key, value]) => own.get(key) !== value)
    .map(([key, value]) => statementRecord(nodeId, key, value ?? null));
  if (own.has(HOURS) && stated.has(RETENTION_TIME)) records.push(statementRecord(nodeId, HOURS, null));
  let hasLostPolicy = false;
  for (const [id, values] of statements) {
    // A node that is not in the cluster cannot change its statement, so any broker speaks for it.
    if (id !== nodeId && (image.nodes.has(id) || isControllerOnly)) continue;
    for (const [key, value] of values) {
      // A policy is not kept for the broker, because later topics get the default.
      const isLost = key === CLEANUP_POLICY && !stated.has(key);
      if (isLost || (id !== nodeId && stated.has(key))) records.push(statementRecord(id, key, null));
      hasLostPolicy ||= isLost && keepsMoreThanDefault([key, value]);
    }
  }
  const dynamic = ['', String(nodeId)].flatMap((name) => [...brokerConfigs(image, name)]);
  const known = new Map([...longest(statements.values()), ...stated, ...dynamic]);
  const overdue = new Set(own.has(KNOWN) ? [] : overdueTopicIds);
  const isStated = (name: string): boolean => stated.has(`log.${name}`) && !isControllerOnly;
  for (const topic of image.topicsById.values())
    for (const [name, text] of Object.entries(HOLDS)) {
      const needsHold =
        name === 'cleanup.policy' ? hasLostPolicy : overdue.has(topic.id) && expiresByDefault(topic, known);
      const record = { kind: 'topic-config', topicName: topic.name, name } as const;
      if (needsHold && !topic.configs.has(name)) records.push({ ...record, value: text });
      // A mirror's hold shows what its source keeps.
      else if (topic.configs.get(name) === text && isStated(name) && !topic.configs.has(MIRROR_NAME))
        records.push({ ...record, value: null });
    }
  return records;
}

/** Whether the topic's records expire after the default time, which the user has not stated. @param ofBroker  Without defaults. */
function expiresByDefault({ configs, name }: TopicImage, ofBroker: Settings): boolean {
  if (isInternalTopicName(name) || retentionIn(ofBroker).has(RETENTION_TIME)) return false;
  const policy = configs.get('cleanup.policy') ?? ofBroker.get(CLEANUP_POLICY) ?? 'delete';
  return !configs.has('retention.ms') && !configs.has(MIRROR_NAME) && listElements(policy).includes('delete');
}

/** For a copy onto other nodes: the dynamic settings of a single broker count as its statement. */
function statementsWithOverrides(image: MetadataImage): Map<number, Settings> {
  const statements = storedStatements(image);
  for (const id of image.brokers.keys()) {
    const overrides = retentionIn(brokerConfigs(image, String(id)));
    statements.set(id, new Map([...(statements.get(id) ?? []), ...overrides]));
  }
  return statements;
}

/** The records that a restore adds to those of its backup, so that data on another node does not expire earlier there. */
export function restoredStatements(image: MetadataImage, nodeIds: readonly number[]): MetadataRecord[] {
  const statements = statementsWithOverrides(image);
  const first = statements.get(Math.min(...image.brokers.keys())) ?? new Map();
  for (const id of nodeIds)
    if (image.nodes.has(id)) statements.delete(id);
    else statements.set(id, first);
  return [...statements].flatMap(([id, values]) => Array.from(values, (one) => statementRecord(id, ...one)));
}

/**
 * The limits of a partition's segments on its first replica. Compaction joins segments, so only expiry needs their age. That is
 * at least an hour, because a tiny limit may be newer than the records, which would then each get a segment.
 */
export function originalSegmentLimits(image: MetadataImage, key: LogKey): LogConfig | undefined {
  const topic = image.topicsById.get(key.topicId);
  if (topic === undefined) return undefined;
  const id = String(topic.partitions[key.partition]!.replicas[0]);
  const broker = new Map([PREFIX + id, '', id].flatMap((name) => [...brokerConfigs(image, name)]));
  const value = (name: string, ofBroker = `log.${name}`) => topic.configs.get(name) ?? broker.get(ofBroker);
  const ageMs = value('segment.ms', 'log.roll.ms') ?? Number(broker.get('log.roll.hours') ?? 168) * HOUR_MS;
  const expires = (value('cleanup.policy') ?? 'delete').includes('delete');
  return {
    segmentAgeMsMax: Math.min(expires ? Math.max(Number(ageMs), HOUR_MS) : Infinity, Number.MAX_SAFE_INTEGER),
    segmentSizeBytesMax: Number(value('segment.bytes') ?? 1 << 30),
  };
}

/** The stated values that keep more than the defaults, for one node that gets the data of all. */
export const mergedRetention = (image: MetadataImage): Settings =>
  new Map([...longest(statementsWithOverrides(image).values())].filter(keepsMoreThanDefault));

/** Whether some broker has last run a release that stored no statement. */
export const hasUnknownRetention = (image: MetadataImage): boolean =>
  [...image.brokers.keys()].some((id) => !brokerConfigs(image, PREFIX + id).has(KNOWN));
