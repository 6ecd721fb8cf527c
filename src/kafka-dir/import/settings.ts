/** Checks Kafka's settings and security records. What has no equivalent here is refused or reported. */
import type { BrokerConfig } from '../../config/broker-config';
import { checkClientMetricsConfigs } from '../../config/client-metrics-config';
import { ResourceType } from '../../config/config-entry';
import { checkDynamicSettings, isSensitiveKey } from '../../config/dynamic-broker-keys';
import { checkGroupConfigs } from '../../config/group-config';
import { checkTopicConfigs } from '../../config/topic-config';
import type { Random } from '../../host/host';
import { resourceKey } from '../../metadata/image';
import { automaticTopic } from '../../metadata/internal-topics';
import type { MetadataRecord } from '../../metadata/records';
import { isInternalTopicName } from '../../metadata/topic-names';
import { DECOY_KEY_BYTES } from '../../security/sasl/scram-decoys';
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
  const values = metadata.configs.get(resourceKey(ResourceType.topic, topic))?.values ?? new Map();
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

/** @param newIds  The brokers whose own settings are kept, from Kafka's id to the one here. */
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
  const settings = [...metadata.configs.values()]
    .filter(({ type, values }) => type !== ResourceType.topic && values.size > 0)
    .flatMap((resource) => resourceRecords(resource, newIds, context));
  return [...settings, ...security];
}

function resourceRecords(
  { name, type, values }: ResourceConfigs,
  newIds: ReadonlyMap<number, number>,
  { config, warn }: SettingsContext,
): readonly MetadataRecord[] {
  const recordsOf = (
    owner: string,
    resourceName: string,
    check: (values: Settings) => string | null,
  ): MetadataRecord[] =>
    [...accepted(owner, values, check, warn)].map(([key, value]) => ({
      kind: 'resource-config',
      resourceType: type,
      resourceName,
      name: key,
      value,
    }));
  if (type === ResourceType.group)
    return recordsOf(`group ${name}`, name, (some) => checkGroupConfigs(some, config));
  if (type === ResourceType.clientMetrics)
    return recordsOf(
      `client metrics ${name}`,
      name,
      (some) => checkClientMetricsConfigs(some)?.message ?? null,
    );
  if (type !== ResourceType.broker)
    return recordsOf(name, name, () => `resources of type ${type} are not supported`);
  const layer = name === '' ? 'cluster' : 'broker';
  const newName = name === '' ? '' : newIds.get(Number(name));
  const check = (some: Settings): string | null => {
    if (newName === undefined) return 'that broker does not exist here';
    const problem = checkDynamicSettings(
      { broker: new Map(), cluster: new Map(), [layer]: some },
      layer,
      config,
    );
    // The message may quote the value.
    return problem !== null && isSensitiveKey([...some.keys()].at(-1)!) ? 'it cannot be set here' : problem;
  };
  return recordsOf(name === '' ? 'all brokers' : `broker ${name}`, String(newName), check);
}
