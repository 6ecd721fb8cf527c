/**
 * The retention settings that each node last had in its configuration. A broker that lacks one of them uses the stored value
 * if that keeps more than the default, so that a forgotten setting deletes nothing.
 *
 * They are stored as the settings of a broker resource whose name is no node id. No request reaches such a resource, and
 * every release keeps it in its snapshots.
 */
import { ResourceType } from '../config/config-entry';
import { listElements } from '../config/keys';
import { MIRROR_NAME } from '../config/mirror-config';
import {
  CLEANUP_POLICY,
  defaultRetention,
  keepingMore,
  RETENTION_TIME,
  retentionIn,
  retentionTimeUnitsMs,
} from '../config/retention-settings';
import { configsOf } from './image';
import type { MetadataRecord } from './records';
import type { MetadataImage, TopicImage } from './types';

type Settings = ReadonlyMap<string, string>;
/** By node id. */
type Statements = ReadonlyMap<number, Settings>;

/** What a node says about its retention when it registers. */
export interface RetentionStatement {
  /** The retention settings of its configuration. */
  readonly settings: Readonly<Record<string, string>>;
  /** The topics of which the node has records that are `isLongOverdue`. */
  readonly overdueTopicIds: readonly string[];
}

const PREFIX = 'retention-';
/**
 * The entry of a node that has registered with a statement. Without it, the node's earlier settings are unknown. It is a real
 * broker key, because a backup omits unknown keys as possible secrets.
 */
const KNOWN = 'node.id';
/** Stands for the Kafka cluster from which the data was imported. */
export const IMPORT_SOURCE_ID = -1;

/** A broker with the default retention has older records only if it was down for this long. */
const OVERDUE_MS_MIN = 86_400_000;

/** Whether a segment with this largest timestamp suggests that its broker had a longer retention than the default. */
export const isLongOverdue = (timestamp: number, nowMs: number): boolean =>
  timestamp >= 0 && nowMs - timestamp > Number(defaultRetention(RETENTION_TIME)) + OVERDUE_MS_MIN;

export const isStatementResource = (type: number, name: string): boolean =>
  type === ResourceType.broker && name.startsWith(PREFIX);

export const statementRecord = (nodeId: number, name: string, value: string | null): MetadataRecord => ({
  kind: 'resource-config',
  resourceType: ResourceType.broker,
  resourceName: `${PREFIX}${nodeId}`,
  name,
  value,
});

function storedStatements({ resources }: MetadataImage): Map<number, Settings> {
  const statements = new Map<number, Settings>();
  for (const { configs, name, type } of resources.values())
    if (isStatementResource(type, name)) statements.set(Number(name.slice(PREFIX.length)), configs);
  return statements;
}

/** For a copy onto other nodes: the dynamic settings of a single broker count as its statement. */
function statementsWithOverrides(image: MetadataImage): Statements {
  const statements = storedStatements(image);
  for (const id of image.brokers.keys()) {
    const overrides = retentionIn(configsOf(image, ResourceType.broker, String(id)));
    statements.set(id, new Map([...(statements.get(id) ?? []), ...overrides]));
  }
  return statements;
}

/** A node that only the copy has continues this one. */
const firstBrokerId = ({ brokers }: MetadataImage): number => Math.min(...brokers.keys());

/** The records that a restore adds to those of its backup, so that data on another node does not expire earlier there. */
export function restoredStatements(image: MetadataImage, nodeIds: readonly number[]): MetadataRecord[] {
  const statements = statementsWithOverrides(image);
  const first = statements.get(firstBrokerId(image)) ?? [];
  const ofAbsent = [...statements].filter(([id]) => !nodeIds.includes(id));
  const ofNew = nodeIds.filter((id) => !image.nodes.has(id)).map((id) => [id, first] as const);
  return [...ofAbsent, ...ofNew].flatMap(([id, values]) =>
    Array.from(values, ([name, value]) => statementRecord(id, name, value)),
  );
}

/** `keptRetention` for one node that gets the data of all. */
export const mergedRetention = (image: MetadataImage): Map<string, string> =>
  keptRetention(statementsWithOverrides(image), firstBrokerId(image));

/** Whether some broker has last run a release that stored no statement. */
export function hasUnknownRetention(image: MetadataImage): boolean {
  const statements = storedStatements(image);
  return [...image.brokers.keys()].some((id) => statements.get(id)?.has(KNOWN) !== true);
}

/**
 * Kafka's sample files have `log.retention.hours=168`, which users overrule with `log.retention.ms`. If they forget the
 * latter, the former is no new statement. To recognize it, a time in another unit is stored for as long as it is overruled.
 */
function restated(before: Settings, settings: Settings): Map<string, string> {
  const after = new Map([...before, ...retentionIn(settings)]);
  const deciding = [...retentionTimeUnitsMs.keys()].find((key) => settings.has(key));
  if (deciding === undefined) return after;
  const stated = after.get(RETENTION_TIME)!;
  const time =
    before.get(deciding) === settings.get(deciding)
      ? keepingMore(RETENTION_TIME, stated, before.get(RETENTION_TIME) ?? stated)
      : stated;
  for (const key of retentionTimeUnitsMs.keys()) {
    const value = settings.get(key);
    if (value !== undefined && (key !== deciding || time !== stated)) after.set(key, value);
    else after.delete(key);
  }
  return after.set(RETENTION_TIME, time);
}

/** The statements after a node has made one. A setting that it leaves out keeps its stored value. */
export function statementsAfter(
  image: MetadataImage,
  nodeId: number,
  { overdueTopicIds, settings }: RetentionStatement,
): Statements {
  const statements = storedStatements(image);
  const stated = retentionIn(new Map(Object.entries(settings)));
  // A node that is not in the cluster cannot change its statement, so that of any other node replaces it.
  for (const [id, values] of statements)
    if (id !== nodeId && !image.nodes.has(id))
      statements.set(id, new Map([...values].filter(([key]) => !stated.has(key))));
  const own = restated(statements.get(nodeId) ?? new Map(), new Map(Object.entries(settings)));
  statements.set(nodeId, own);
  if (own.has(KNOWN)) return statements;
  own.set(KNOWN, String(nodeId));
  const effective = new Map([
    ...keptRetention(statements, nodeId),
    ...stated,
    ...configsOf(image, ResourceType.broker, ''),
    ...configsOf(image, ResourceType.broker, String(nodeId)),
  ]);
  if (overdueTopicIds.some((id) => expiresByDefault(image.topicsById.get(id), effective)))
    own.set(RETENTION_TIME, '-1');
  return statements;
}

/** The records that store a node's statement; none if it is stored already. */
export function statementRecords(
  image: MetadataImage,
  nodeId: number,
  statement: RetentionStatement,
): readonly MetadataRecord[] {
  const stored = storedStatements(image);
  return [...statementsAfter(image, nodeId, statement)].flatMap(([id, after]) => {
    const before = stored.get(id);
    return [...new Set([...(before?.keys() ?? []), ...after.keys()])]
      .filter((key) => before?.get(key) !== after.get(key))
      .map((key) => statementRecord(id, key, after.get(key) ?? null));
  });
}

/** The values that a node uses instead of the defaults, for the settings that its configuration lacks. */
export function keptRetention(statements: Statements, nodeId: number): Map<string, string> {
  const longest = new Map<string, string>();
  for (const values of statements.values())
    for (const [key, value] of retentionIn(values))
      longest.set(key, keepingMore(key, longest.get(key) ?? value, value));
  const kept = new Map<string, string>();
  for (const [key, value] of longest) {
    const fallback = defaultRetention(key);
    const safest = keepingMore(key, fallback, value);
    if (safest === fallback) continue;
    // Compaction deletes records that the default keeps, so a node does not begin it for the sake of another one.
    const hasCompacted = key === CLEANUP_POLICY && statements.get(nodeId)?.has(key) === true;
    kept.set(key, hasCompacted ? value : safest);
  }
  return kept;
}

/** Whether the topic's records expire after the default time, which the user has not stated. @param ofBroker  Without defaults. */
export function expiresByDefault(
  topic: Pick<TopicImage, 'configs' | 'isInternal'> | undefined,
  ofBroker: Settings,
): boolean {
  if (topic === undefined || topic.isInternal || retentionIn(ofBroker).has(RETENTION_TIME)) return false;
  const { configs } = topic;
  const policy = configs.get('cleanup.policy') ?? ofBroker.get(CLEANUP_POLICY) ?? 'delete';
  return !configs.has('retention.ms') && !configs.has(MIRROR_NAME) && listElements(policy).includes('delete');
}
