import {
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import { MovingCluster } from '../../support/moving-cluster';

async function commit(
  cluster: MovingCluster,
  nodeId: number,
  committedOffset: number | bigint,
): Promise<number> {
  const { topics } = await cluster.request(nodeId, OffsetCommitRequest, OffsetCommitResponse, 0, {
    groupId: 'g',
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: null }] }],
  });
  return topics[0]!.partitions[0]!.errorCode;
}

async function committed(cluster: MovingCluster, nodeId: number): Promise<string> {
  const { topics } = await cluster.request(nodeId, OffsetFetchRequest, OffsetFetchResponse, 0, {
    groupId: 'g',
    topics: [{ name: 't', partitionIndexes: [0] }],
  });
  const { committedOffset, errorCode } = topics[0]!.partitions[0]!;
  return errorCode === 0 ? `${committedOffset}` : `error ${errorCode}`;
}

test('every broker serves version 0 without FindCoordinator, also while the coordinator fails over', async () => {
  const nodeIds = [1, 2, 3];
  const cluster = await MovingCluster.with([nodeIds], {
    nodeIds,
    config: { 'offsets.topic.num.partitions': '1' },
  });
  expect(await committed(cluster, 1)).toBe('-1');
  for (const nodeId of nodeIds) {
    for (const offset of [2n ** 63n - 1n, -(2n ** 63n), nodeId])
      expect(await commit(cluster, nodeId, offset)).toBe(0);
    for (const otherId of nodeIds) expect(await committed(cluster, otherId)).toBe(`${nodeId}`);
  }
  const { metadata } = cluster;
  cluster.crash(metadata.leadership(metadata.image.topicsByName.get('__consumer_offsets')!.id, 0).leaderId);
  expect(await commit(cluster, cluster.via, 7)).toBe(0);
  expect(await committed(cluster, cluster.via)).toBe('7');

  cluster.crash(cluster.via);
  expect([15, 16]).toContain(await commit(cluster, cluster.via, 8));
});
