/**
 * Metrics of the controller, of the replicas on this broker and of their logs, with the names that the JMX exporter
 * derives from Kafka's MBeans with the usual rules (lower case, `_total` for counters).
 */
import type { BrokerServices } from '../../handlers/handler';
import { type Family, type Sample, single } from './exposition';
import { SPELLINGS } from './spellings';
import type { Survey, SurveyedPartition } from './survey';
import { partitionSamples } from './topic-metrics';

type Name = readonly [name: string, help: string];

export function* replicaFamilies(services: BrokerServices, survey: Survey): Generator<Family> {
  yield* controllerFamilies(services, survey);
  for (const [name, help, value] of gauges) {
    yield { name, help, type: 'gauge', samples: partitionSamples(survey, value) };
  }
  const sums = counts.map(() => 0);
  for (const [at, [name, help]] of counts.entries()) {
    // The first one counts for all: the others are made after its samples were taken.
    const samples = at === 0 ? countAll(survey, sums) : [{ value: sums[at]! }];
    yield { name, help, type: 'gauge', samples };
  }
  const { inSyncExpansions, inSyncShrinks } = services.counters;
  for (const [suffix, type] of SPELLINGS) {
    const name = 'kafka_server_replicamanager_isr';
    yield single(
      `${name}shrinks${suffix}`,
      type,
      'Times that a partition led here lost a replica in sync',
      inSyncShrinks,
    );
    yield single(
      `${name}expands${suffix}`,
      type,
      'Times that a partition led here won a replica in sync',
      inSyncExpansions,
    );
  }
}

function* countAll({ partitions }: Survey, sums: number[]): Generator<Sample | null> {
  for (const partition of partitions) {
    for (const [at, [, , isCounted]] of counts.entries()) if (isCounted(partition)) sums[at]! += 1;
    yield null;
  }
  yield { value: sums[0]! };
}

function* controllerFamilies({ metadata, nodeId }: BrokerServices, { topics }: Survey): Generator<Family> {
  const brokers = [...metadata.image.brokers.values()];
  const fenced = brokers.filter(({ isFenced }) => isFenced).length;
  const isController = metadata.controllerId === nodeId;
  const gauge = (name: string, help: string, value: number): Family =>
    single(`kafka_controller_kafkacontroller_${name}`, 'gauge', help, value);
  yield gauge('activecontrollercount', '1 where the controller is', isController ? 1 : 0);
  yield gauge('activebrokercount', 'Brokers that are not fenced', brokers.length - fenced);
  yield gauge('fencedbrokercount', 'Brokers that are fenced', fenced);
  yield gauge('globaltopiccount', 'Topics of the cluster', topics.length);
}

/** Kafka's followers say 0 of what only a leader knows. */
const ifLed = (partition: SurveyedPartition, value: number): number | null =>
  partition.here === null ? null : partition.here.isLeader ? value : 0;

const isUnderReplicated = ({ here, inSyncCount, replicaCount }: SurveyedPartition): boolean =>
  here?.isLeader === true && inSyncCount < replicaCount;
const isUnderMinInSync = ({ here, inSyncCount, minInSyncCount }: SurveyedPartition): boolean =>
  here?.isLeader === true && inSyncCount < minInSyncCount;
const isAtMinInSync = ({ here, inSyncCount, minInSyncCount }: SurveyedPartition): boolean =>
  here?.isLeader === true && inSyncCount === minInSyncCount;

const gauges: readonly (readonly [...Name, value: (partition: SurveyedPartition) => number | null])[] = [
  ['kafka_log_log_size', 'Bytes of the log on this broker', ({ here }) => here?.sizeBytes ?? null],
  ['kafka_log_log_logstartoffset', 'First offset of the log', ({ here }) => here?.startOffset ?? null],
  ['kafka_log_log_logendoffset', 'Next offset of the log', ({ here }) => here?.endOffset ?? null],
  [
    'kafka_cluster_partition_replicascount',
    'Number of replicas; 0 where this broker follows',
    (partition) => ifLed(partition, partition.replicaCount),
  ],
  [
    'kafka_cluster_partition_underreplicated',
    '1 if it is led here and a replica is not in sync',
    (partition) => ifLed(partition, Number(isUnderReplicated(partition))),
  ],
  [
    'kafka_cluster_partition_underminisr',
    '1 if it is led here and fewer replicas than min.insync.replicas are in sync',
    (partition) => ifLed(partition, Number(isUnderMinInSync(partition))),
  ],
  [
    'kafka_cluster_partition_atminisr',
    '1 if it is led here and just as many replicas as min.insync.replicas are in sync',
    (partition) => ifLed(partition, Number(isAtMinInSync(partition))),
  ],
];

const counts: readonly (readonly [...Name, isCounted: (partition: SurveyedPartition) => boolean])[] = [
  ['kafka_server_replicamanager_partitioncount', 'Replicas on this broker', ({ here }) => here !== null],
  [
    'kafka_server_replicamanager_leadercount',
    'Leaders on this broker',
    ({ here }) => here?.isLeader === true,
  ],
  [
    'kafka_server_replicamanager_underreplicatedpartitions',
    'Partitions led here of which a replica is not in sync',
    isUnderReplicated,
  ],
  [
    'kafka_server_replicamanager_underminisrpartitioncount',
    'Partitions led here of which fewer replicas than min.insync.replicas are in sync',
    isUnderMinInSync,
  ],
  [
    'kafka_server_replicamanager_atminisrpartitioncount',
    'Partitions led here of which just as many replicas as min.insync.replicas are in sync',
    isAtMinInSync,
  ],
  [
    'kafka_controller_kafkacontroller_offlinepartitionscount',
    'Partitions without a leader',
    ({ leaderId }) => leaderId < 0,
  ],
  [
    'kafka_controller_kafkacontroller_preferredreplicaimbalancecount',
    'Partitions that the first of their replicas does not lead',
    ({ isLedByPreferred }) => !isLedByPreferred,
  ],
  ['kafka_controller_kafkacontroller_globalpartitioncount', 'Partitions of the cluster', () => true],
];
