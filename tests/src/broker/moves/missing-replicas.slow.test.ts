import { FindCoordinatorRequest, FindCoordinatorResponse } from '../../../../protocol';
import { ClusterWorld } from '../../../support/cluster-world';

type Settings = Readonly<Record<string, string>>;

/** Starts the nodes one by one; the first broker creates the offsets topic. Returns the replica counts after each. */
async function grow(nodeCount: number, configOf: (nodeId: number) => Settings): Promise<string[]> {
  const nodeIds = Array.from({ length: nodeCount }, (_, at) => at + 1);
  const cluster = new ClusterWorld({
    nodeIds,
    config: { 'controller.quorum.voters': '1@10.0.0.1:9093' },
    configOf,
  });
  const counts: string[] = [];
  for (const nodeId of nodeIds) {
    const { listeners, services } = await cluster.until(cluster.launch(nodeId));
    if (listeners.length === 0) continue;
    await cluster.request(nodeId, FindCoordinatorRequest, FindCoordinatorResponse, 3, {
      key: 'g',
      keyType: 0,
    });
    await cluster.pass(1_500);
    const { metadata } = services;
    const { id, partitions } = metadata.image.topicsByName.get('__consumer_offsets')!;
    counts.push(partitions.map(({ index }) => metadata.leadership(id, index).inSyncReplicas.length).join(''));
  }
  return counts;
}

test('without a properties file the offsets topic grows to three replicas as brokers join', async () => {
  expect(await grow(4, () => ({}))).toEqual(['111', '222', '333', '333']);
});

test('a replication factor of 1 that the user has set is kept', async () => {
  expect(await grow(2, () => ({ 'offsets.topic.replication.factor': '1' }))).toEqual(['111', '111']);
});

test('a dedicated controller follows the setting of the brokers', async () => {
  const controller = {
    'process.roles': 'controller',
    listeners: 'CONTROLLER://:9093',
    'controller.listener.names': 'CONTROLLER',
  };
  const counts = await grow(4, (nodeId) =>
    nodeId === 1 ? controller : { 'offsets.topic.replication.factor': '2' },
  );
  expect(counts).toEqual(['111', '222', '222']);
});
