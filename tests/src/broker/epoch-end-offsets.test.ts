import { epochEndOffsets } from '../../../src/broker/epoch-end-offsets';
import { PartitionCluster } from '../../support/partition-cluster';
import { TOPIC_ID } from '../../support/partition-world';
import { peerGroup } from './peer-group';

test.each([
  ['a cluster', true, [0, null, 7, null, null], [0, 2, 3]],
  ['a single broker', false, [0, null, null, null, null], []],
])('in %s, only the leaders of other partitions are asked', (_name, hasPeers, expected, askedIds) => {
  const cluster = new PartitionCluster({ nodeCount: 2 });
  cluster.create(0, { replicas: [1] });
  cluster.create(3, { replicas: [2, 1] });
  const { leaderEpoch } = cluster.elected(0);
  cluster.elected(3);
  // Node 2 is still starting, and node 3 is down.
  const { peersOf, respondWith, scheduler } = peerGroup(3);
  respondWith(0, 'epoch-end-offsets', [7]);
  const requests = jest.spyOn(peersOf(1), 'request');
  const leaderIds = [1, -1, 0, 2, 3];
  const lookUp = epochEndOffsets(hasPeers ? peersOf(1) : null, cluster.node(1).partitions!, () => ({
    leadership: (_topicId, index) => ({
      leaderId: leaderIds[index]!,
      leaderEpoch,
      inSyncReplicas: [],
      offlineReplicas: [],
    }),
  }));
  const done = jest.fn();
  lookUp(
    leaderIds.map((_, index): [string, number, number] => [TOPIC_ID, index, leaderEpoch]),
    done,
  );
  scheduler.advance(100);
  expect(done.mock.calls).toStrictEqual([[expected]]);
  expect(requests.mock.calls.map(([nodeId]) => nodeId)).toEqual(askedIds);
});
