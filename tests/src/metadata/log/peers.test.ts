import { LeaderTable } from '../../../../src/metadata/leaders';
import { MetadataLink } from '../../../../src/metadata/log/peers';
import { Cluster, type LinkedNode } from '../../cluster/rig';

const TOPIC = '11111111-1111-4111-8111-111111111111';

function linkOf({ links }: LinkedNode, leaders: LeaderTable): MetadataLink {
  const unasked = (): never => {
    throw new Error('nobody asks for metadata here');
  };
  return new MetadataLink({
    peers: links,
    fitness: { isOutdated: false, isReachedByAllPeers: unasked, isReachedByPeer: unasked, reaches: unasked },
    leaders,
    metadata: unasked,
    transfer: unasked,
    quorum: unasked,
    epochIfLost: unasked,
    leadersPerMessage: 3,
  });
}

// A broker connects to its cluster before it has any metadata.
test('a broker knows the leaders that were reported before it had metadata', () => {
  const cluster = new Cluster(1, [1, 2]);
  const [first, second] = cluster.nodes;
  const [known, learnt] = [new LeaderTable(), new LeaderTable()];
  const link = linkOf(first!, known);
  cluster.advance(100);
  const notices = Array.from({ length: 8 }, (_, index) => {
    return { topicId: TOPIC, index, leaderId: 1, leaderEpoch: 1 + index, inSyncReplicas: [1] };
  });
  known.note(notices);
  link.tellLeaders(notices, null);
  cluster.advance(100);

  linkOf(second!, learnt);
  cluster.advance(100);
  expect([...learnt.ledBy(1)]).toEqual(notices);
});
