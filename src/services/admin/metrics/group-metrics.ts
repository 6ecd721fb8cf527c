/** Metrics of the consumer groups that the brokers of this process coordinate, with the names of kafka_exporter. */
import type { RunningBroker } from '../../../broker/broker';
import { type ExportedGroup, ExportedGroups } from './exported-groups';
import { type Family, type Sample, single } from './exposition';

interface PartitionKey {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** -1 if the end of the partition is not known. */
  readonly lag: number;
}

export function* groupFamilies(brokers: readonly RunningBroker[]): Generator<Family> {
  const groups = new ExportedGroups(
    brokers[0]!.services.config.int('admin.metrics.empty.group.offsets'),
    lags,
  );
  function* members(): Generator<Sample | null> {
    yield* groups.choose(brokers);
    for (const { group } of groups.values())
      yield { labels: { consumergroup: group.groupId }, value: group.memberCount };
  }
  yield gauge('kafka_consumergroup_members', 'Members of the group', members());
  yield* stateFamilies(groups.countByState);
  yield single(
    'pyralog_consumergroup_omitted',
    'gauge',
    'Empty groups that this scrape omits because of admin.metrics.empty.group.offsets',
    groups.omittedCount,
  );
  const byPartition = (value: (topicPartition: PartitionKey) => number): Family['samples'] =>
    each(groups, function* ({ broker, group, hasOnlyTotals }) {
      if (hasOnlyTotals) return;
      for (const topicPartition of placesOf(broker, group)) {
        const { topic, partition } = topicPartition;
        yield { labels: { consumergroup: group.groupId, topic, partition }, value: value(topicPartition) };
      }
    });
  const byTopic = (value: (topicPartition: PartitionKey) => number): Family['samples'] =>
    each(groups, function* ({ broker, group }) {
      const sums = new Map<string, number>();
      for (const topicPartition of placesOf(broker, group))
        sums.set(topicPartition.topic, (sums.get(topicPartition.topic) ?? 0) + value(topicPartition));
      for (const [topic, sum] of sums) yield { labels: { consumergroup: group.groupId, topic }, value: sum };
    });
  const offset = (topicPartition: PartitionKey): number => topicPartition.offset;
  const lag = (topicPartition: PartitionKey): number => topicPartition.lag;
  const knownLag = (topicPartition: PartitionKey): number => Math.max(0, topicPartition.lag);
  yield gauge('kafka_consumergroup_current_offset', 'Committed offset', byPartition(offset));
  yield gauge(
    'kafka_consumergroup_current_offset_sum',
    "Sum of the group's committed offsets in the topic",
    byTopic(offset),
  );
  const lagHelp = 'End offset minus the committed offset; -1 while the end offset is unknown';
  yield gauge('kafka_consumergroup_lag', lagHelp, byPartition(lag));
  // Grafana Cloud has this name for the lag.
  yield gauge('kafka_consumergroup_uncommitted_offsets', lagHelp, byPartition(lag));
  yield gauge('kafka_consumergroup_lag_sum', "Sum of the group's lag in the topic", byTopic(knownLag));
}

/** Names of Kafka's GroupMetadataManager. */
function* stateFamilies(byState: ReadonlyMap<string, number>): Generator<Family> {
  const name = 'kafka_coordinator_group_groupmetadatamanager_numgroups';
  const all = [...byState.values()].reduce((sum, count) => sum + count, 0);
  yield single(name, 'gauge', 'Groups that this broker coordinates', all);
  for (const state of ['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty']) {
    const help = `Groups in the state ${state}`;
    yield single(`${name}${state.toLowerCase()}`, 'gauge', help, byState.get(state) ?? 0);
  }
}

const gauge = (name: string, help: string, samples: Family['samples']): Family => ({
  name,
  help,
  type: 'gauge',
  samples,
});

function* each(
  groups: ExportedGroups,
  samples: (entry: ExportedGroup) => Iterable<Sample>,
): Generator<Sample | null> {
  // The offsets of a group may change while its samples are written.
  for (const entry of groups.values()) yield* [...samples(entry), null];
}

/** Looks at every partition, because that makes the next scrape request the ends that other brokers have. */
const lags = ({ broker, group }: ExportedGroup): boolean =>
  [...placesOf(broker, group)].some(({ lag }) => lag > 0);

function* placesOf(broker: RunningBroker, group: ExportedGroup['group']): Generator<PartitionKey> {
  for (const [topic, offsets] of broker.services.groups.storedOffsets(group.groupId) ?? []) {
    const id = broker.services.metadata.image.topicsByName.get(topic)?.id;
    for (const [partition, { offset }] of offsets) {
      const end = id === undefined ? -1 : endOf(broker, id, partition);
      yield { group: group.groupId, topic, partition, offset, lag: end < 0 ? -1 : Math.max(0, end - offset) };
    }
  }
}

function endOf(
  { remoteHighWatermarks, services }: RunningBroker,
  topicId: string,
  partition: number,
): number {
  const end = services.partitions.get(topicId, partition)?.highWatermark ?? -1;
  return end < 0 && remoteHighWatermarks !== null ? remoteHighWatermarks.get(topicId, partition) : end;
}
