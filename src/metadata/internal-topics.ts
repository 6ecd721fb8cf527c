/** Topics that the broker creates for itself, as Kafka does, with their own partition counts and settings. */
import type { BrokerConfig, IntegerKey } from '../config/broker-config';
import { isProtectedSchemasTopic, SCHEMAS_TOPIC_CONFIGS, SCHEMAS_TOPIC_NAME } from './schemas-topic';
import type { CreatableTopic, MetadataImage } from './types';

/** Committed offsets and groups. */
export const CONSUMER_OFFSETS_TOPIC_NAME = '__consumer_offsets';

/** Transactional ids and their transactions. */
export const TRANSACTION_STATE_TOPIC_NAME = '__transaction_state';

/** Delivery state of share groups. */
export const SHARE_STATE_TOPIC_NAME = '__share_group_state';

/** By topic name. */
const REPLICATION_FACTOR_KEYS: ReadonlyMap<string, IntegerKey> = new Map([
  [CONSUMER_OFFSETS_TOPIC_NAME, 'offsets.topic.replication.factor'],
  [TRANSACTION_STATE_TOPIC_NAME, 'transaction.state.log.replication.factor'],
  [SHARE_STATE_TOPIC_NAME, 'share.coordinator.state.topic.replication.factor'],
  [SCHEMAS_TOPIC_NAME, 'registry.topic.replication.factor'],
]);

/** The setting whose replication factor a topic of the broker follows; null for the topics of users. */
export const factorKeyOf = (name: string, image: MetadataImage): IntegerKey | null =>
  name === SCHEMAS_TOPIC_NAME && !isProtectedSchemasTopic(name, image)
    ? null
    : (REPLICATION_FACTOR_KEYS.get(name) ?? null);

/** The replication factor that each internal topic grows to as brokers join, by topic name. */
export const internalFactors = (config: BrokerConfig): ReadonlyMap<string, number> =>
  new Map([...REPLICATION_FACTOR_KEYS].map(([name, key]) => [name, config.int(key)]));

export const schemasTopicRequest = (config: BrokerConfig): CreatableTopic => ({
  name: SCHEMAS_TOPIC_NAME,
  numPartitions: 1,
  replicationFactor: config.int('registry.topic.replication.factor'),
  assignments: null,
  configs: SCHEMAS_TOPIC_CONFIGS,
});

/** Overrides the broker's default for other topics. */
const neverCached = { name: 'write.caching', value: 'false' };

/**
 * The request that auto-creates `name`. An internal topic of a supported feature gets its own counts and
 * settings, any other topic the broker's defaults.
 *
 * @param brokerCount  The number of registered brokers, if it is known.
 */
export function automaticTopic(name: string, config: BrokerConfig, brokerCount?: number): CreatableTopic {
  const text = (key: string): string | null => config.value(key);
  // A minimum that is meant for three brokers would stop two whenever one of them is down.
  const minInSync = (key: string): string | null =>
    brokerCount !== undefined && brokerCount < 3 && !config.isSet(key) ? '1' : text(key);
  if (name === SCHEMAS_TOPIC_NAME && config.int('registry.port') >= 0) return schemasTopicRequest(config);
  switch (name) {
    case CONSUMER_OFFSETS_TOPIC_NAME:
      return {
        name,
        numPartitions: config.int('offsets.topic.num.partitions'),
        replicationFactor: config.int('offsets.topic.replication.factor'),
        assignments: null,
        configs: [
          { name: 'cleanup.policy', value: 'compact' },
          // The coordinator compresses its records itself, by offsets.topic.compression.codec.
          { name: 'compression.type', value: 'producer' },
          { name: 'segment.bytes', value: text('offsets.topic.segment.bytes') },
          neverCached,
        ],
      };
    case TRANSACTION_STATE_TOPIC_NAME:
      return {
        name,
        numPartitions: config.int('transaction.state.log.num.partitions'),
        replicationFactor: config.int('transaction.state.log.replication.factor'),
        assignments: null,
        configs: [
          { name: 'cleanup.policy', value: 'compact' },
          { name: 'compression.type', value: 'uncompressed' },
          { name: 'min.insync.replicas', value: minInSync('transaction.state.log.min.isr') },
          { name: 'segment.bytes', value: text('transaction.state.log.segment.bytes') },
          { name: 'unclean.leader.election.enable', value: 'false' },
          neverCached,
        ],
      };
    case SHARE_STATE_TOPIC_NAME:
      return {
        name,
        numPartitions: config.int('share.coordinator.state.topic.num.partitions'),
        replicationFactor: config.int('share.coordinator.state.topic.replication.factor'),
        assignments: null,
        configs: [
          // The coordinator itself deletes the records that its snapshots have made obsolete.
          { name: 'cleanup.policy', value: 'delete' },
          { name: 'compression.type', value: 'producer' },
          { name: 'min.insync.replicas', value: minInSync('share.coordinator.state.topic.min.isr') },
          { name: 'retention.ms', value: '-1' },
          { name: 'segment.bytes', value: text('share.coordinator.state.topic.segment.bytes') },
          neverCached,
        ],
      };
    default:
      return {
        name,
        numPartitions: ownCount('num.partitions', config),
        replicationFactor: ownCount('default.replication.factor', config),
        assignments: null,
        configs: [],
      };
  }
}

/** -1, which selects the controller's value, unless the user has set the key for this broker. */
const ownCount = (key: IntegerKey, config: BrokerConfig): number =>
  config.isSet(key) ? config.int(key) : -1;
