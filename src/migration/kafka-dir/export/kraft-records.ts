/** The metadata log of an exported broker, in records that Kafka 3.9 and later read. */

import { encodeMetadataRecord as encodeKafkaRecord } from '../../../../protocol';
import { brokerKeys } from '../../../config/broker-config';
import { ResourceType } from '../../../config/config-entry';
import { removedKeys } from '../../../config/kafka-3-keys';
import { checkValue } from '../../../config/keys';
import { MIRROR_RESOURCE_TYPE, mirrorTopicKeys } from '../../../config/mirror-config';
import { ownKeys } from '../../../config/own-keys';
import { schemaValidationKeys } from '../../../config/schema-validation';
import { topicKeyByName } from '../../../config/topic-keys';
import { METADATA_VERSION } from '../../../metadata/features';
import type { ClusterImage } from '../../../metadata/image';
import { encodeMetadataRecord, type MetadataRecord } from '../../../metadata/records';
import { isStatementResource } from '../../../metadata/stated-retention';
import { isInternalTopicName } from '../../../metadata/topic-names';
import type { TopicImage } from '../../../metadata/types';
import { someOf } from '../../../text/counted';

export interface ExportedTopic {
  readonly topic: TopicImage;
  /** By partition; above the leader epochs of its batches. */
  readonly leaderEpochs: readonly number[];
}

export interface ExportedMetadata {
  /** Settings for all brokers, in addition to those of the image. */
  readonly defaults: ReadonlyMap<string, string>;
  readonly image: ClusterImage;
  readonly nextProducerId: number;
  readonly nodeId: number;
  readonly topics: readonly ExportedTopic[];
}

/** 3.9-IV0. `kafka-features upgrade` raises it; nothing lowers it. */
const KAFKA_3_9_LEVEL = 21;

const isOwnKey = (name: string): boolean =>
  ownKeys.some(([own]) => own === name) ||
  [...schemaValidationKeys, ...mirrorTopicKeys].some((key) => key.name === name);

/** Kafka 4 cannot load a value that only Kafka 3 accepts. */
function isExported(name: string, value: string): boolean {
  const key = topicKeyByName.get(name) ?? brokerKeys.get(name);
  return !isOwnKey(name) && !removedKeys.has(name) && (key === undefined || checkValue(key, value) === null);
}

/** The values of the records, in units that must stay in one batch. */
export function kraftRecords(
  { defaults, image, nextProducerId, nodeId, topics }: ExportedMetadata,
  warn: (message: string) => void,
): readonly (readonly Buffer[])[] {
  const skipped = new Set<string>();
  const general: MetadataRecord[] = [
    { kind: 'feature-level', name: METADATA_VERSION, level: KAFKA_3_9_LEVEL },
  ];
  if (nextProducerId > 0)
    general.push({ kind: 'producer-ids', brokerId: nodeId, brokerEpoch: -1, nextProducerId });
  const added = { type: ResourceType.broker, name: '', configs: defaults };
  for (const { configs, name: resourceName, type: resourceType } of [...image.resources.values(), added]) {
    if (isStatementResource(resourceType, resourceName)) continue;
    if (resourceType === MIRROR_RESOURCE_TYPE) {
      if (configs.size > 0) warn(`Skipping the mirror ${resourceName}. Its topics become ordinary ones`);
      continue;
    }
    const isOfAllBrokers = resourceType === ResourceType.broker && resourceName === '';
    for (const [name, value] of configs) {
      if (isOfAllBrokers && isExported(name, value))
        general.push({ kind: 'resource-config', resourceType, resourceName, name, value });
      else skipped.add(name);
    }
  }
  for (const record of securityRecords(image)) general.push(record);
  if ([...image.acls.values()].some(({ host }) => host.includes('/')))
    warn('Some ACLs name address ranges, which match nothing before Kafka 4.4');
  const ofTopics = topics.map(({ leaderEpochs, topic: { configs, id: topicId, name: topicName } }) => {
    const records: MetadataRecord[] = [{ kind: 'topic', name: topicName, topicId }];
    for (const [name, value] of configs) {
      if (isExported(name, value)) records.push({ kind: 'topic-config', topicName, name, value });
      else if (!isInternalTopicName(topicName)) skipped.add(name);
    }
    // As after a shutdown: the controller elects the broker when it registers.
    const assignment = {
      topicId,
      replicas: [nodeId],
      isr: [nodeId],
      removingReplicas: [],
      addingReplicas: [],
    };
    const partitions = leaderEpochs.map((leaderEpoch, partitionId) =>
      encodeKafkaRecord('PartitionRecord', { ...assignment, partitionId, leaderEpoch, partitionEpoch: 0 }, 0),
    );
    return [...records.map(encodeMetadataRecord), ...partitions];
  });
  if (skipped.size > 0) {
    warn(
      `Skipping the settings that only Pyralog has or Kafka 4 rejects, and those of single brokers, groups and client metrics: ${someOf([...skipped])}`,
    );
  }
  return [...general.map((record) => [encodeMetadataRecord(record)]), ...ofTopics];
}

export function* securityRecords(image: ClusterImage): Generator<MetadataRecord> {
  for (const { credentials, name: user } of image.users.values()) {
    for (const [mechanism, { decoyKey: _decoyKey, ...credential }] of credentials)
      yield { kind: 'scram-credential', user, mechanism, credential };
  }
  for (const acl of image.acls.values()) yield { kind: 'acl', acl };
  for (const token of image.tokens.values()) yield { kind: 'token', token };
  for (const { entity, values } of image.quotas.values()) {
    for (const [name, value] of values) yield { kind: 'quota', entity, name, value };
  }
}
