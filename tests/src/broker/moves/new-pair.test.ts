import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
} from '../../../../protocol';
import { MovingCluster } from '../../../support/moving-cluster';

test('while one of two brokers is down, partitions with two replicas are created and take writes', async () => {
  const config = { 'controller.quorum.voters': '1@10.0.0.1:9093', 'replication.factor.clamp': 'false' };
  const cluster = new MovingCluster({ nodeIds: [1, 2], config });
  await cluster.start();
  await cluster.stop(2);
  await cluster.eventually(() => cluster.metadata.image.brokers.get(2)!.isFenced);
  const created = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name: 't', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] }],
    timeoutMs: 5_000,
  });
  const grown = await cluster.request(1, CreatePartitionsRequest, CreatePartitionsResponse, 3, {
    topics: [{ name: 't', count: 2, assignments: null }],
    timeoutMs: 5_000,
    validateOnly: false,
  });
  expect([...created.topics, ...grown.results]).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);
  expect(cluster.topic.partitions.map(({ replicas }) => replicas.join())).toEqual(['1,2', '1,2']);
  expect(await cluster.write('one')).toBe('NONE');
  await cluster.until(cluster.launch(2));
  await cluster.settled();
  await cluster.eventually(() => cluster.replicaOn(2)?.highWatermark === 1);
});
