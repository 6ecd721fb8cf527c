import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';

// kafka-python's consumer fails for good on a leader that it cannot look up.
test('Metadata lists every broker that it names as a leader or in sync, also during a rolling restart', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [1, 3].map((replicationFactor) => ({
      name: `t${replicationFactor}`,
      numPartitions: 6,
      replicationFactor,
      assignments: [],
      configs: [],
    })),
    timeoutMs: 30_000,
  });
  async function checkDuring(change: Promise<unknown>, viaId: number): Promise<void> {
    let isOver = false;
    for (void change.finally(() => (isOver = true)); !isOver; ) {
      const { brokers, topics } = await cluster.request(viaId, MetadataRequest, MetadataResponse, 12, {
        topics: null,
      });
      const listed = brokers.map(({ nodeId }) => nodeId);
      const named = topics.flatMap(({ partitions }) =>
        partitions.flatMap(({ isrNodes, leaderId }) => (leaderId < 0 ? [] : [leaderId, ...isrNodes])),
      );
      expect(named.filter((nodeId) => !listed.includes(nodeId))).toEqual([]);
    }
  }
  for (const nodeId of [1, 2, 3]) {
    const viaId = (nodeId % 3) + 1;
    await checkDuring(cluster.broker(nodeId).stop(), viaId);
    cluster.crash(nodeId, 'process');
    await checkDuring(cluster.launch(nodeId), viaId);
  }
});
