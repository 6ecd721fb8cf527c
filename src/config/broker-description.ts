/** Broker settings as DescribeConfigs shows them. */

import { withoutUserInfo } from '../text/url';
import { type BrokerConfig, brokerKeys } from './broker-config';
import { brokerKeyTexts } from './broker-key-texts';
import { brokerSynonyms } from './broker-synonyms';
import { type ConfigEntry, ConfigSource, type ConfigSynonym } from './config-entry';
import { dynamicKey, updateModeOf } from './dynamic-broker-keys';
import { isBeforeKafka4, removedKeys } from './kafka-3-keys';
import { configTypeCode, shownValue } from './keys';
import { baseKeyOfListenerKey } from './listener-keys';
import { topicKeyByName } from './topic-keys';

/** Internal keys of Kafka: shown only if they are set. */
const hiddenKeys: ReadonlySet<string> = new Set([
  'controller.performance.always.log.threshold.ms',
  'controller.performance.sample.period.ms',
  'group.consumer.assignor.offload.enable',
  'group.consumer.regex.refresh.interval.ms',
  'group.share.assignor.offload.enable',
  'group.share.dlq.manager.class.name',
  'group.share.initialize.retry.interval.ms',
  'group.share.persister.class.name',
  'group.streams.acceptable.recovery.lag',
  'group.streams.assignor.offload.enable',
  'group.streams.max.warmup.replicas',
  'group.streams.min.task.offset.interval.ms',
  'group.streams.num.warmup.replicas',
  'group.streams.task.offset.interval.ms',
  'internal.metadata.delete.delay.millis',
  'internal.metadata.log.segment.bytes',
  'internal.metadata.max.batch.size.in.bytes',
  'log.initial.task.delay.ms',
  'producer.id.expiration.check.interval.ms',
  'remote.log.index.file.cache.ttl.ms',
  'remote.log.manager.task.retry.backoff.max.ms',
  'remote.log.manager.task.retry.backoff.ms',
  'remote.log.manager.task.retry.jitter',
  'server.max.startup.time.ms',
  'share.coordinator.cold.partition.snapshot.interval.ms',
  'share.coordinator.state.topic.prune.interval.ms',
  'unclean.leader.election.interval.ms',
  'unstable.api.versions.enable',
  'unstable.feature.versions.enable',
]);

/**
 * All settings of this broker with their effective values, by name. Unknown keys are included if they are
 * set.
 */
export function describeBroker(
  config: BrokerConfig,
  withDocumentation: boolean,
  brokerCount = 1,
): readonly ConfigEntry[] {
  const { dynamic, settings } = config;
  const names = new Set([...settings.keys(), ...dynamic.cluster.keys(), ...dynamic.broker.keys()]);
  const hasRemovedKeys = isBeforeKafka4(config.value('as.version'));
  for (const name of brokerKeys.keys())
    if (!hiddenKeys.has(name) && (hasRemovedKeys || !removedKeys.has(name))) names.add(name);
  const texts = withDocumentation ? documentation() : null;
  return [...names].sort().map((name) => {
    const synonyms = brokerSynonyms(name, config);
    if (name !== 'default.replication.factor') return entryOf(name, config.value(name), synonyms, texts);
    // Some clients, such as Debezium, request this value for their topics, so the default must fit the cluster.
    const value = String(Math.min(Number(config.defaultValue(name)), Math.max(brokerCount, 1)));
    const fitted = synonyms.map((one) => (one.source === ConfigSource.default ? { ...one, value } : one));
    return entryOf(name, fitted[0]!.value, fitted, texts);
  });
}

/** The cluster-wide dynamic settings of brokers, from the metadata log. */
export function describeAllBrokers(
  settings: ReadonlyMap<string, string>,
  withDocumentation: boolean,
): readonly ConfigEntry[] {
  const texts = withDocumentation ? documentation() : null;
  return [...settings]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, value]) => {
      const synonym = { name, value, source: ConfigSource.dynamicDefaultBroker };
      return entryOf(name, value, [synonym], texts);
    });
}

/** Whether the description of this setting hides its value, or a part of it. */
export const holdsSecret = (name: string, value: string): boolean =>
  entryOf(name, value, [], null).isSensitive || withoutUserInfo(value) !== value;

function entryOf(
  name: string,
  value: string | null,
  synonyms: readonly ConfigSynonym[],
  texts: ReadonlyMap<string, string> | null,
): ConfigEntry {
  const key = dynamicKey(name) ?? dynamicKey(baseKeyOfListenerKey(name) ?? name);
  // An unknown key may hold a secret of a plug-in.
  const isSensitive = key === undefined || key.type === 'PASSWORD';
  const isUrl = /\.urls?$/.test(name);
  const shown = (text: string | null): string | null =>
    isSensitive || text === null ? null : isUrl ? withoutUserInfo(text) : text;
  const effective = shown(value ?? synonyms[0]?.value ?? null);
  return {
    name,
    value: isSensitive || effective === null ? null : shownValue(key, effective),
    isReadOnly: updateModeOf(name) === 'read-only',
    source: synonyms[0]?.source ?? ConfigSource.default,
    isSensitive,
    type: key === undefined ? 0 : configTypeCode[key.type],
    documentation: texts?.get(key?.name ?? name) ?? null,
    synonyms:
      isSensitive || isUrl
        ? synonyms.map((synonym) => ({ ...synonym, value: shown(synonym.value) }))
        : synonyms,
  };
}

function documentation(): ReadonlyMap<string, string> {
  const texts = new Map(brokerKeyTexts());
  for (const { synonym, documentation: text } of topicKeyByName.values()) {
    if (synonym !== null) texts.set(synonym, `Default for topics that do not override it. ${text}`);
  }
  return texts;
}
