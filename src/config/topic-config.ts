/** Effective topic settings: the topic's own value, else the broker's, else Kafka's default. */

import type { WriteCaching } from '../../storage';
import type { BrokerConfig } from './broker-config';
import { brokerSynonyms } from './broker-synonyms';
import { type ConfigEntry, ConfigSource, type ConfigSynonym } from './config-entry';
import { isBeforeKafka4, keyInRelease } from './kafka-3-keys';
import {
  booleanValue,
  checkValue,
  configTypeCode,
  integerValue,
  listElements,
  shownValue,
  storedValue,
} from './keys';
import { MIRROR_NAME } from './mirror-config';
import { isHold, KEPT, keepingMore, retentionIn } from './retention-settings';
import { checkSchemaValidation, type PartValidation, resolveSchemaValidation } from './schema-validation';
import { removedTopicKeys, type TopicKey, topicKeyByName, topicKeys } from './topic-keys';

export type CompressionType = 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

export interface TopicConfig {
  /** See `LogConfig`. Only the metadata log has it. */
  readonly beginsSegment?: (batch: Buffer) => boolean;
  readonly cleanupPolicies: { readonly delete: boolean; readonly compact: boolean };
  /** -1: no limit. Values above 2^53 - 1 are reduced to that. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  /** Whether the topic itself or the broker's default keeps records for ever; null if they expire. */
  readonly unlimitedRetention: 'own' | 'inherited' | null;
  readonly segmentSizeBytes: number;
  readonly segmentMs: number;
  readonly segmentJitterMs: number;
  readonly fileDeleteDelayMs: number;
  /** Part of the log, from 0 to 1, that must be new since the last compaction. */
  readonly minCleanableRatio: number;
  readonly minCompactionLagMs: number;
  readonly maxCompactionLagMs: number;
  /**
   * How long compaction keeps tombstones and transaction markers after the records that they delete or end
   * are gone.
   */
  readonly deleteRetentionMs: number;
  readonly maxMessageSizeBytes: number;
  readonly minInsyncReplicas: number;
  readonly compressionType: CompressionType;
  readonly compressionLevels: { readonly gzip: number; readonly lz4: number; readonly zstd: number };
  readonly timestampType: 'CreateTime' | 'LogAppendTime';
  readonly timestampBeforeMaxMs: number;
  readonly timestampAfterMaxMs: number;
  readonly allowsDownConversion: boolean;
  /** Limits on records that are acknowledged before fsync and may be lost; null if write caching is off. */
  readonly writeCaching: WriteCaching | null;
  /** Limit on a record of a compressed batch. */
  readonly maxDecompressedSizeBytes: number;
  /** Limit on the decompressed size of a batch; -1: derived from the machine's memory. */
  readonly maxDecompressedBatchSizeBytes: number;
  /** null if neither keys nor values are validated against schemas. */
  readonly schemaValidation: readonly PartValidation[] | null;
  /** The mirror that alone writes the topic, or null. */
  readonly mirrorName: string | null;
}

/** Applications also write "for ever" as a huge time, as Debezium does. */
const CENTURY_MS = 100 * 365 * 86_400_000;

const topicKeyOf = (name: string, broker: BrokerConfig): TopicKey | undefined =>
  keyInRelease(topicKeyByName.get(name), broker.value('as.version'));

/** The value that the topic itself gives a setting. A hold gives way to a value that is written for the broker, except in a mirror. */
export function ownValue(name: string, overrides: ReadonlyMap<string, string>, broker: BrokerConfig) {
  if (!isHold(name, overrides.get(name)) || overrides.has(MIRROR_NAME)) return overrides.get(name);
  const [{ dynamic, settings }, key] = [broker, `log.${name}`];
  const isInFile = retentionIn(settings).has(key) && !dynamic.kept?.has(key);
  return isInFile || dynamic.broker.has(key) || dynamic.cluster.has(key) ? undefined : overrides.get(name);
}

export const compacts = (broker: BrokerConfig, overrides = NOTHING_SET): boolean =>
  effectiveValue(topicKeyByName.get('cleanup.policy')!, overrides, broker).includes('compact');

/** The value in the source of a setting that decides which records a mirrored topic keeps; null for other settings. */
export function sourceValue(name: string, copied: ReadonlyMap<string, string>): string | null {
  const key = /^(?:cleanup\.policy|retention\.\w+)$/.test(name) ? topicKeyByName.get(name) : undefined;
  return key === undefined ? null : shownValue(key, copied.get(name) ?? key.defaultValue!);
}

/** The settings, as `key=value`, without which a mirrored topic would keep less than its source after the promotion. */
export function neededSettings(copied: ReadonlyMap<string, string>, broker: BrokerConfig): string[] {
  const promoted = new Map([...copied].filter(([name]) => name !== MIRROR_NAME));
  const expires = sourceValue('cleanup.policy', copied)!.includes('delete');
  return ['cleanup.policy', ...(expires ? ['retention.ms', 'retention.bytes'] : [])].flatMap((name) => {
    const ours = effectiveValue(topicKeyByName.get(name)!, promoted, broker);
    const theirs = sourceValue(name, copied)!;
    return keepingMore(`log.${name}`, ours, theirs) === ours ? [] : `${name}=${theirs}`;
  });
}

function effectiveValue(key: TopicKey, overrides: ReadonlyMap<string, string>, broker: BrokerConfig): string {
  const value = ownValue(key.name, overrides, broker) ?? inheritedValue(key, broker);
  // In the broker's settings every negative time means that there is no limit.
  return key.name === 'retention.ms' && integerValue(value) < -1 ? '-1' : value;
}

function inheritedValue(key: TopicKey, broker: BrokerConfig): string {
  const own = key.synonym === null ? null : broker.value(key.synonym);
  if (own !== null) return own;
  for (const [name, factor] of key.fallbacks) {
    if (!broker.isSet(name)) continue;
    const value = BigInt(broker.value(name)!);
    return String(value < 0n ? value : value * BigInt(factor));
  }
  return key.defaultValue!;
}

/** Whether the topic or the broker sets the key, and the release knows it. */
function isKeySet(name: string, overrides: ReadonlyMap<string, string>, broker: BrokerConfig): boolean {
  const key = topicKeyOf(name, broker);
  if (key === undefined) return false;
  return (
    overrides.has(name) ||
    (key.synonym !== null && brokerSynonyms(key.synonym, broker)[0]?.source !== ConfigSource.default)
  );
}

const DIFFERENCE = 'message.timestamp.difference.max.ms';
const TIMESTAMP_LIMITS: readonly string[] = [
  'message.timestamp.before.max.ms',
  'message.timestamp.after.max.ms',
];

/** The key whose value applies in place of `name`. */
const decidingKey = (name: string, overrides: ReadonlyMap<string, string>, broker: BrokerConfig): string =>
  TIMESTAMP_LIMITS.includes(name) &&
  isKeySet(DIFFERENCE, overrides, broker) &&
  !isKeySet(name, overrides, broker)
    ? DIFFERENCE
    : name;

export function resolveTopicConfig(
  overrides: ReadonlyMap<string, string>,
  broker: BrokerConfig,
): TopicConfig {
  const text = (name: string): string => {
    const key = topicKeyByName.get(name)!;
    return storedValue(key, effectiveValue(key, overrides, broker));
  };
  const integer = (name: string): number => integerValue(text(name));
  const isSet = (name: string): boolean => isKeySet(name, overrides, broker);
  const timestampLimit = (name: string): number => integer(decidingKey(name, overrides, broker));
  const conversion = 'message.downconversion.enable';
  const policies = listElements(text('cleanup.policy'));
  const retentionMs = integer('retention.ms');
  const isOwn = overrides.has('retention.ms') && !isHold('retention.ms', overrides.get('retention.ms'));
  const retentionOrigin = isOwn ? 'own' : 'inherited';
  return {
    cleanupPolicies: { delete: policies.includes('delete'), compact: policies.includes('compact') },
    retentionMs,
    unlimitedRetention: retentionMs < 0 || retentionMs >= CENTURY_MS ? retentionOrigin : null,
    retentionBytes: integer('retention.bytes'),
    segmentSizeBytes: integer(isSet('internal.segment.bytes') ? 'internal.segment.bytes' : 'segment.bytes'),
    segmentMs: integer('segment.ms'),
    segmentJitterMs: integer('segment.jitter.ms'),
    fileDeleteDelayMs: integer('file.delete.delay.ms'),
    minCleanableRatio: Number(text('min.cleanable.dirty.ratio')),
    minCompactionLagMs: integer('min.compaction.lag.ms'),
    maxCompactionLagMs: integer('max.compaction.lag.ms'),
    deleteRetentionMs: integer('delete.retention.ms'),
    maxMessageSizeBytes: integer('max.message.bytes'),
    minInsyncReplicas: integer('min.insync.replicas'),
    compressionType: text('compression.type') as CompressionType,
    compressionLevels: {
      gzip: integer('compression.gzip.level'),
      lz4: integer('compression.lz4.level'),
      zstd: integer('compression.zstd.level'),
    },
    timestampType: text('message.timestamp.type') as TopicConfig['timestampType'],
    timestampBeforeMaxMs: timestampLimit('message.timestamp.before.max.ms'),
    timestampAfterMaxMs: timestampLimit('message.timestamp.after.max.ms'),
    allowsDownConversion: !isSet(conversion) || booleanValue(text(conversion)),
    writeCaching: booleanValue(text('write.caching'))
      ? { msMax: integer('write.caching.max.ms'), sizeBytesMax: integer('write.caching.max.bytes') }
      : null,
    maxDecompressedSizeBytes: integer('max.decompressed.message.bytes'),
    maxDecompressedBatchSizeBytes: broker.maxDecompressedBatchSizeBytes,
    schemaValidation: resolveSchemaValidation(overrides),
    mirrorName: overrides.get(MIRROR_NAME) ?? null,
  };
}

/** `resolveTopicConfig` with shared results: one for each map of overrides, and one for all topics without any. */
export function topicConfigResolver(
  broker: BrokerConfig,
): (overrides: ReadonlyMap<string, string>) => TopicConfig {
  const known = new WeakMap<object, TopicConfig>();
  return (overrides) => {
    const key = overrides.size > 0 ? overrides : broker;
    if (!known.has(key)) known.set(key, resolveTopicConfig(overrides, broker));
    return known.get(key)!;
  };
}

/** null if the settings are valid, else the message of INVALID_CONFIG. */
export function checkTopicConfigs(
  configs: readonly { readonly name: string; readonly value: string | null }[],
  broker: BrokerConfig,
): string | null {
  const values = new Map<string, string>();
  for (const { name, value } of configs) {
    const key = topicKeyOf(name, broker);
    if (key === undefined) return `Unknown topic config name: ${name}`;
    if (value === null) return `Null value not supported for topic configs: ${name}`;
    const wrong = checkValue(key, value);
    if (wrong !== null) return wrong;
    values.set(name, value);
  }
  return checkTogether(values, broker) ?? checkSchemaValidation(values);
}

const throttledReplicas = /^(\*|\d+:\d+(,\d+:\d+)*)?$/;

function checkTogether(values: ReadonlyMap<string, string>, broker: BrokerConfig): string | null {
  for (const name of ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas']) {
    const value = values.get(name);
    if (value !== undefined && !throttledReplicas.test(value.replace(/\s/g, ''))) {
      return `Invalid value ${value} for configuration ${name}: expected * or partition:broker pairs`;
    }
  }
  const format = values.get('message.format.version');
  if (format !== undefined && !/^[0-4]\.\d+(?:$|\.|-IV\d$)/.test(format.trim()))
    return `Invalid value ${format} for configuration message.format.version: expected a Kafka version, such as 2.8`;
  if (booleanValue(values.get('remote.storage.enable') ?? 'false')) {
    return 'Invalid value true for configuration remote.storage.enable: tiered storage is not supported';
  }
  // As in Kafka, a topic without its own settings is not rejected because of the broker's.
  if (values.size === 0) return null;
  const [minLag, maxLag] = ['min.compaction.lag.ms', 'max.compaction.lag.ms'].map((name) =>
    effectiveValue(topicKeyByName.get(name)!, values, broker),
  ) as [string, string];
  if (BigInt(minLag) > BigInt(maxLag)) {
    return `Invalid value ${maxLag} for configuration max.compaction.lag.ms: must not be below min.compaction.lag.ms (${minLag})`;
  }
  return null;
}

/**
 * All topic settings with their effective values, by name.
 *
 * @param form  `written`: the text as it was set (CreateTopics); `understood`: the normalized value
 *              (DescribeConfigs).
 */
export function describeTopicConfigs(
  overrides: ReadonlyMap<string, string>,
  broker: BrokerConfig,
  form: 'written' | 'understood' = 'written',
): readonly ConfigEntry[] {
  return topicDescriber(broker, form)(overrides);
}

/** `describeTopicConfigs` for many topics of one broker: inherited settings are computed once. */
export function topicDescriber(
  broker: BrokerConfig,
  form: 'written' | 'understood',
): (overrides: ReadonlyMap<string, string>) => readonly ConfigEntry[] {
  const isKafka3 = isBeforeKafka4(broker.value('as.version'));
  const always = [
    ...topicKeys,
    ...removedTopicKeys.filter(({ name }) => isKafka3 || isKeySet(name, NOTHING_SET, broker)),
  ];
  const others = [...topicKeyByName.values()].filter((key) => !always.includes(key));
  const inherited = always.map((key) => entryOf(key, NOTHING_SET, broker, form));
  return (overrides) =>
    overrides.size === 0
      ? inherited
      : [...always, ...others.filter(({ name }) => overrides.has(name))].map((key, at) =>
          overrides.has(key.name) || overrides.has(DIFFERENCE)
            ? entryOf(key, overrides, broker, form)
            : inherited[at]!,
        );
}

const NOTHING_SET: ReadonlyMap<string, string> = new Map();

function entryOf(
  key: TopicKey,
  overrides: ReadonlyMap<string, string>,
  broker: BrokerConfig,
  form: 'written' | 'understood',
): ConfigEntry {
  const show = (value: string): string => (form === 'written' ? value : shownValue(key, value));
  const synonyms = synonymsOf(key, overrides, broker, show);
  // Kafka 3 shows its defaults, which set no limit. The default of Kafka 4 would look like a limit that applies.
  const shown = isBeforeKafka4(broker.value('as.version'))
    ? key.name
    : decidingKey(key.name, overrides, broker);
  return {
    name: key.name,
    value: show(effectiveValue(topicKeyByName.get(shown)!, overrides, broker)),
    isReadOnly: false,
    source: synonyms[0]?.source ?? inheritedSource(key, broker, form),
    isSensitive: false,
    type: configTypeCode[key.type],
    documentation: key.documentation,
    synonyms,
  };
}

/**
 * As in Kafka, a value from a key in a coarser unit (`log.retention.hours`) has the source STATIC_BROKER in
 * CreateTopics, but DEFAULT in DescribeConfigs.
 */
function inheritedSource(key: TopicKey, broker: BrokerConfig, form: 'written' | 'understood'): number {
  const isOfFile = form === 'written' && key.fallbacks.some(([name]) => broker.isSet(name));
  return isOfFile ? ConfigSource.staticBroker : ConfigSource.default;
}

function synonymsOf(
  key: TopicKey,
  overrides: ReadonlyMap<string, string>,
  broker: BrokerConfig,
  show: (value: string) => string,
): readonly ConfigSynonym[] {
  const inherited = key.synonym === null ? [] : brokerSynonyms(key.synonym, broker);
  const own = ownValue(key.name, overrides, broker);
  if (own === undefined) return inherited;
  // Tools that manage topics would delete a topic setting that they do not know.
  if (isHold(key.name, own))
    return [{ name: KEPT + key.name, value: show(own), source: ConfigSource.staticBroker }, ...inherited];
  return [{ name: key.name, value: show(own), source: ConfigSource.topic }, ...inherited];
}
