/** Checks Kafka's settings and security records. What has no equivalent here is refused or reported. */
import type { BrokerConfig } from '../../../config/broker-config';
import { checkClientMetricsConfigs } from '../../../config/client-metrics-config';
import { ResourceType } from '../../../config/config-entry';
import { checkDynamicSettings, isSensitiveKey } from '../../../config/dynamic-broker-keys';
import { checkGroupConfigs } from '../../../config/group-config';
import { mirrorTopicKeys } from '../../../config/mirror-config';
import { checkTopicConfigs } from '../../../config/topic-config';
import type { Random } from '../../../host/host';
import { resourceKey } from '../../../metadata/image';
import { automaticTopic } from '../../../metadata/internal-topics';
import type { MetadataRecord } from '../../../metadata/records';
import { isInternalTopicName } from '../../../metadata/topic-names';
import { DECOY_KEY_BYTES } from '../../../security/sasl/scram-decoys';
import { KafkaDirectoryError } from '../errors';
import type { KraftMetadata, ResourceConfigs } from '../kraft-metadata';

export interface SettingsContext {
  readonly config: BrokerConfig;
  readonly random: Random;
  warn(message: string): void;
}

type Settings = ReadonlyMap<string, string>;

/** Without such a setting the import would lack records, or the broker would delete them. */
const KEEPS_RECORDS =
  /^remote\.storage\.enable$|cleanup\.policy$|retention\.(ms|bytes)$|min\.compaction\.lag/;

/** The settings that pass `check`. @throws KafkaDirectoryError  if records depend on one that does not. */
function accepted(
  owner: string,
  values: Settings,
  check: (values: Settings) => string | null,
  warn: SettingsContext['warn'],
): Map<string, string> {
  if (check(values) === null) return new Map(values);
  const kept = new Map<string, string>();
  for (const [name, value] of values) {
    const problem = check(new Map(kept).set(name, value));
    if (problem === null) kept.set(name, value);
    else if (KEEPS_RECORDS.test(name)) throw new KafkaDirectoryError(`${owner}: ${problem}`);
    else warn(`Skipping the setting ${name} of ${owner}: ${problem}`);
  }
  return kept;
}

export function topicConfigs(
  topic: string,
  metadata: KraftMetadata,
  { config, warn }: Omit<SettingsContext, 'random'>,
): Settings {
  const values = new Map(metadata.configs.get(resourceKey(ResourceType.topic, topic))?.values);
  // An earlier export may have written these, and the topic would belong to a mirror that does not exist.
  for (const { name } of mirrorTopicKeys) values.delete(name);
  const check = (some: Settings): string | null =>
    checkTopicConfigs(
      [...some].map(([name, value]) => ({ name, value })),
      config,
    );
  return new Map([...internalConfigs(topic, config), ...accepted(`topic ${topic}`, values, check, warn)]);
}

/** The settings with which the broker would create an internal topic; empty for other topics. */
export function internalConfigs(topic: string, config: BrokerConfig): Settings {
  const configs = isInternalTopicName(topic) ? automaticTopic(topic, config).configs : [];
  return new Map(configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
}

/** @param newIds  Of the brokers that are imported, from Kafka's id to the one here. Several may become one. */
export function clusterRecords(
  metadata: KraftMetadata,
  newIds: ReadonlyMap<number, number>,
  context: SettingsContext,
): readonly MetadataRecord[] {
  const decoyKey = context.random.bytes(DECOY_KEY_BYTES);
  const security = [...metadata.security.values()].map((record) =>
    record.kind === 'scram-credential'
      ? { ...record, credential: { ...record.credential, decoyKey } }
      : record,
  );
  const resources = [...metadata.configs.values()].filter(({ type }) => type !== ResourceType.topic);
  const isOfOneBroker = ({ name, type }: ResourceConfigs): boolean =>
    type === ResourceType.broker && name !== '';
  const settings = [
    ...resources.filter((resource) => !isOfOneBroker(resource)),
    ...brokerResources(resources.filter(isOfOneBroker), newIds, context),
  ].flatMap((resource) => resourceRecords(resource, context));
  return [...settings, ...security];
}

/** The settings of single brokers, under their new ids. A merged broker keeps those on which all agree. */
function brokerResources(
  resources: readonly ResourceConfigs[],
  newIds: ReadonlyMap<number, number>,
  { warn }: SettingsContext,
): readonly ResourceConfigs[] {
  const valuesOf = (id: number): Settings | undefined =>
    resources.find(({ name }) => name === String(id))?.values;
  const kept = new Map<number, Map<string, string>>();
  for (const { name: id, values } of resources) {
    const newId = newIds.get(Number(id));
    const merged = [...newIds.keys()].filter((other) => newIds.get(other) === newId);
    for (const [name, value] of values) {
      // Kafka keeps the settings of a broker that was removed.
      if (newId === undefined) warn(`Skipping the setting ${name} of broker ${id}, which has no partitions`);
      else if (merged.every((other) => valuesOf(other)?.get(name) === value))
        kept.set(newId, (kept.get(newId) ?? new Map()).set(name, value));
      else if (!KEEPS_RECORDS.test(name))
        warn(`Skipping the setting ${name} of broker ${id}: the other brokers do not have that value`);
      else {
        throw new KafkaDirectoryError(
          `the brokers differ in ${name}, so they cannot become one. Give all the same value in Kafka, or import without --data-dir`,
        );
      }
    }
  }
  return [...kept].map(([id, values]) => ({ type: ResourceType.broker, name: String(id), values }));
}

function resourceRecords(
  { name, type, values }: ResourceConfigs,
  { config, warn }: SettingsContext,
): readonly MetadataRecord[] {
  const recordsOf = (owner: string, check: (values: Settings) => string | null): MetadataRecord[] =>
    [...accepted(owner, values, check, warn)].map(([key, value]) => ({
      kind: 'resource-config',
      resourceType: type,
      resourceName: name,
      name: key,
      value,
    }));
  if (type === ResourceType.group)
    return recordsOf(`group ${name}`, (some) => checkGroupConfigs(some, config));
  if (type === ResourceType.clientMetrics)
    return recordsOf(`client metrics ${name}`, (some) => checkClientMetricsConfigs(some)?.message ?? null);
  if (type !== ResourceType.broker)
    return recordsOf(name, () => `resources of type ${type} are not supported`);
  const layer = name === '' ? 'cluster' : 'broker';
  const check = (some: Settings): string | null => {
    const problem = checkDynamicSettings(
      { broker: new Map(), cluster: new Map(), [layer]: some },
      layer,
      config,
    );
    // The message may quote the value.
    return problem !== null && isSensitiveKey([...some.keys()].at(-1)!) ? 'it cannot be set here' : problem;
  };
  return recordsOf(name === '' ? 'all brokers' : `broker ${name}`, check);
}
