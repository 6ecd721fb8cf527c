// Dashboards add up what the brokers of a cluster say.
import { OffsetCommitRequest, OffsetCommitResponse } from '../../../../../protocol';
import type { CreatedTopic } from '../../../../../src/metadata/types';
import { type AppendOutcome, ownedMemory } from '../../../../../src/partition/types';
import { prepareMetrics } from '../../../../../src/services/admin/admin';
import { ProcessWatch } from '../../../../../src/services/admin/metrics/process-metrics';
import { ClusterWorld } from '../../../../support/cluster-world';
import { textBatch } from '../../../../support/fixtures';
import { type Scrape, scrape, sumOf } from '../scrape';

const scrapesOf = (cluster: ClusterWorld): Scrape[] => cluster.running.map(({ broker }) => scrape(broker!));

function create(cluster: ClusterWorld, name: string, numPartitions: number, replicationFactor: number) {
  const topic = { name, numPartitions, replicationFactor, assignments: null, configs: [] };
  const request = { topics: [topic], validateOnly: false, timeoutMs: 30_000, isAutomatic: false };
  return cluster.until(
    new Promise<readonly CreatedTopic[]>((done) =>
      cluster.broker(1).services.metadata.createTopics(request, done),
    ),
  );
}

/** Appends at the leader, wherever that is. */
function append(cluster: ClusterWorld, name: string, index: number, records: Buffer): Promise<AppendOutcome> {
  const { metadata } = cluster.broker(1).services;
  const { id } = metadata.image.topicsByName.get(name)!;
  const leader = cluster.broker(metadata.leadership(id, index).leaderId).services.partitions.get(id, index)!;
  const request = { records, lease: ownedMemory, acks: -1, timeoutMs: 30_000, apiVersion: 9 } as const;
  return cluster.until(
    new Promise((done) => {
      leader.append({ ...request, origin: 'client' }, { ordered() {}, done });
    }),
  );
}

/** Committed offsets of partitions 0, 1, ... */
async function commit(
  cluster: ClusterWorld,
  groupId: string,
  topic: string,
  offsets: readonly number[],
): Promise<void> {
  const { metadata } = cluster.broker(1).services;
  const { id } = metadata.image.topicsByName.get('__consumer_offsets')!;
  const partitions = offsets.map((committedOffset, partitionIndex) => ({
    partitionIndex,
    committedOffset,
    committedMetadata: null,
  }));
  const response = await cluster.request(
    metadata.leadership(id, 0).leaderId,
    OffsetCommitRequest,
    OffsetCommitResponse,
    7,
    { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics: [{ name: topic, partitions }] },
  );
  expect(response.topics.flatMap((one) => one.partitions.map(({ errorCode }) => errorCode))).toEqual(
    offsets.map(() => 0),
  );
}

test('each partition is counted once, whatever its number of replicas', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await create(cluster, 'orders', 3, 3);
  await create(cluster, 'single', 2, 1);
  await append(cluster, 'orders', 1, textBatch('a=1 b=2 c=3'));
  await append(cluster, 'single', 1, textBatch('a=1'));
  const between = scrapesOf(cluster);
  expect(sumOf(between, 'kafka_server_brokertopicmetrics_replicationbytesin_total')).toBeGreaterThan(1_000);
  const scrapes = scrapesOf(cluster);
  const sum = (name: string, labels?: Record<string, string>): number => sumOf(scrapes, name, labels);
  expect({
    partitions: sum('kafka_topic_partitions', { topic: 'orders' }),
    replicas: sum('kafka_topic_partition_replicas', { topic: 'orders' }),
    inSync: sum('kafka_topic_partition_in_sync_replica', { topic: 'orders' }),
    offset: sum('kafka_topic_partition_current_offset', { topic: 'orders', partition: '1' }),
    offsetOfSingle: sum('kafka_topic_partition_current_offset', { topic: 'single', partition: '1' }),
    messages: sum('kafka_server_brokertopicmetrics_messagesin_total', { topic: 'orders' }),
    allMessages: sum('kafka_server_brokertopicmetrics_messagesin_total', { topic: '' }),
    leaders: sum('kafka_server_replicamanager_leadercount'),
    replicasHere: sum('kafka_server_replicamanager_partitioncount'),
    replicasOfLeaders: sum('kafka_cluster_partition_replicascount', { topic: 'orders' }),
    shrinks: sum('kafka_server_replicamanager_isrshrinks_total'),
    expansions: sum('kafka_server_replicamanager_isrexpands_total'),
  }).toEqual({
    partitions: 3,
    replicas: 9,
    inSync: 9,
    offset: 3,
    offsetOfSingle: 1,
    messages: 3,
    allMessages: 4,
    leaders: 5,
    replicasHere: 11,
    replicasOfLeaders: 9,
    shrinks: 0,
    expansions: 0,
  });
}, 30_000);

test('the coordinator of a group knows the ends of partitions that others have', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await create(cluster, 'single', 6, 1);
  await create(cluster, '__consumer_offsets', 1, 3);
  for (let index = 0; index < 6; index++) await append(cluster, 'single', index, textBatch('a=1 b=2 c=3'));
  await commit(cluster, 'readers', 'single', [1, 1, 1, 1, 1, 1]);
  const lag = (): number => sumOf(scrapesOf(cluster), 'kafka_consumergroup_lag');
  // The first scrape tells the brokers what to ask for.
  expect(lag()).toBeLessThan(12);
  await cluster.until(
    prepareMetrics({
      brokers: () => cluster.running.map(({ broker }) => broker!),
      process: new ProcessWatch(),
    }),
  );
  expect(lag()).toBe(12);
}, 30_000);

test('of the groups without members, those that committed last have series, and all are counted', async () => {
  const cluster = new ClusterWorld({ config: { 'admin.metrics.empty.group.offsets': '4' } });
  await cluster.start();
  await create(cluster, 'orders', 2, 3);
  await create(cluster, '__consumer_offsets', 1, 3);
  for (const group of 'abcdefgb') {
    await commit(cluster, group, 'orders', [0, 0]);
    await cluster.pass(10);
  }
  const pages = scrapesOf(cluster);
  const groups = pages.flatMap(({ samples }) => samples.flatMap(({ labels }) => labels.consumergroup ?? []));
  expect(new Set(groups)).toEqual(new Set('bg'));
  expect(sumOf(pages, 'pyralog_consumergroup_omitted')).toBe(5);
  expect(sumOf(pages, 'kafka_coordinator_group_groupmetadatamanager_numgroupsempty')).toBe(7);
}, 30_000);

test('groups that lag keep their totals beyond the limit', async () => {
  const cluster = new ClusterWorld({ config: { 'admin.metrics.empty.group.offsets': '4' } });
  await cluster.start();
  await create(cluster, 'orders', 2, 3);
  await create(cluster, '__consumer_offsets', 1, 3);
  await append(cluster, 'orders', 1, textBatch('a=1'));
  for (const group of 'abcwxyz') {
    await commit(cluster, group, 'orders', [0, group < 'w' ? 0 : 1]);
    await cluster.pass(500);
  }
  const samples = scrapesOf(cluster).flatMap((page) => page.samples);
  const groupsOf = (metric: string) =>
    new Set(
      samples
        .filter(({ name }) => name === `kafka_consumergroup_${metric}`)
        .map(({ labels }) => labels.consumergroup),
    );
  expect(groupsOf('lag')).toEqual(new Set('yz'));
  for (const metric of ['lag_sum', 'current_offset_sum', 'members'])
    expect(groupsOf(metric)).toEqual(new Set('abcyz'));
}, 30_000);

test('several brokers in one process tell of all partitions and groups on one page', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await create(cluster, 'orders', 6, 3);
  const page = scrape(...cluster.running.map(({ broker }) => broker!));
  expect(sumOf([page], 'kafka_topic_partition_replicas', { topic: 'orders' })).toBe(18);
  expect(sumOf([page], 'kafka_server_replicamanager_partitioncount')).toBe(6);
  const series = page.samples.map(({ labels, name }) => name + JSON.stringify(labels));
  expect(new Set(series).size).toBe(series.length);
}, 30_000);

test('a broker that dies leaves partitions under-replicated and under min.insync.replicas', async () => {
  const cluster = new ClusterWorld({ config: { 'min.insync.replicas': '3' } });
  await cluster.start();
  await create(cluster, 'orders', 4, 3);
  cluster.crash(3);
  await cluster.pass(15_000);
  const scrapes = scrapesOf(cluster);
  for (const name of [
    'kafka_server_replicamanager_underreplicatedpartitions',
    'kafka_server_replicamanager_underminisrpartitioncount',
    'kafka_cluster_partition_underreplicated',
    'kafka_cluster_partition_underminisr',
    'kafka_topic_partition_under_replicated_partition',
  ])
    expect([name, sumOf(scrapes, name)]).toEqual([name, 4]);
  expect(sumOf(scrapes, 'kafka_cluster_partition_atminisr')).toBe(0);
  expect(sumOf(scrapes, 'kafka_server_replicamanager_isrshrinks_total')).toBe(4);
}, 30_000);
