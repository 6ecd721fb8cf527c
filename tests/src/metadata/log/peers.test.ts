import { ErrorCode } from '../../../../protocol';
import { LeaderTable } from '../../../../src/metadata/leaders';
import type { BrokerMetadata } from '../../../../src/metadata/log/metadata';
import { decideCall, hasCall, leadersNotice } from '../../../../src/metadata/log/peer-messages';
import { MetadataLink } from '../../../../src/metadata/log/peers';
import { BrokerWorld } from '../../../support/broker-world';
import { peerGroup } from '../../broker/peer-group';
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

describe('the link of node 0 to the controller, node 1,', () => {
  const partition = { topicId: TOPIC, index: 0 };

  async function linked(isOutdated = false) {
    const single = new BrokerWorld();
    await single.start();
    const group = peerGroup(3, single.world.scheduler);
    const linkAt = (nodeId: number): MetadataLink =>
      new MetadataLink({
        peers: group.peersOf(nodeId),
        fitness: {
          isOutdated,
          isReachedByAllPeers: () => true,
          isReachedByPeer: () => true,
          reaches: () => true,
        },
        leaders: new LeaderTable(),
        metadata: () => single.metadata as BrokerMetadata,
        transfer: (_request, done) => done(true),
        quorum: () => null,
        epochIfLost: () => 7,
        leadersPerMessage: 2,
      });
    const resultsOf = (call: (done: (...results: unknown[]) => void) => void): unknown[] => {
      const all: unknown[] = [];
      call((...results) => all.push(...results));
      group.scheduler.advance(1_000);
      return all;
    };
    return { ...group, link: linkAt(0), linkAt, resultsOf };
  }

  test('tells a change that was not sent from a lost one, and allows a response 100 ms more', async () => {
    const { link, respondWith, resultsOf } = await linked();
    const forward = () => resultsOf((done) => link.forward('change', null, 500, done));
    expect(forward()).toEqual([null, 0]);
    respondWith(1, decideCall.name, { response: 'done', endOffset: 5 }, 590);
    expect(forward()).toEqual(['done', 5]);
    respondWith(1, decideCall.name, { response: 'done', endOffset: 5 }, 610);
    expect(forward()).toEqual(['lost', 0]);
  });

  test('carries transfers and questions about lost replicas', async () => {
    const { link, linkAt, resultsOf } = await linked();
    linkAt(1);
    const transfer = { ...partition, nodeId: 0, timeoutMs: 100 };
    expect([1, 2].flatMap((id) => resultsOf((done) => link.transfer(id, transfer, done)))).toEqual([
      true,
      false,
    ]);
    expect([1, 2].flatMap((id) => resultsOf((done) => link.epochIfLost(id, partition, done)))).toEqual([
      7,
      null,
    ]);
  });

  test('does not let a release that is too old wait for the log', async () => {
    const { linkAt, peersOf, resultsOf } = await linked();
    linkAt(1);
    const request = { id: 0, incarnation: TOPIC, endpoints: [], rack: null };
    const decision = {
      change: 'register-broker',
      request,
      timeoutMs: 500,
      level: 33,
      shareLevel: 1,
      mirrorLevel: 1,
    };
    expect(resultsOf((done) => decideCall.send(peersOf(0), 1, decision, 500, done))).toMatchObject([
      null,
      { endOffset: 0, response: { why: { errorCode: ErrorCode.UNSUPPORTED_VERSION } } },
    ]);
  });

  test.each([
    [true, null],
    [false, { code: 'TIMED_OUT' }],
  ])('if outdated (%s), ends a wait for missing metadata with %j', async (isOutdated, error) => {
    const { peersOf, resultsOf } = await linked(isOutdated);
    const request = { endOffset: 1_000, timeoutMs: 500, partitions: [] };
    expect(resultsOf((done) => hasCall.send(peersOf(1), 0, request, 500, done))).toMatchObject([error, null]);
  });

  test.each([
    [1, ['1: 2', '1: 1']],
    [null, ['1: 2', '1: 1', '2: 2', '2: 1']],
  ])('sends leaders to node %s in limited messages', async (nodeId, expected) => {
    const { link, peersOf, scheduler } = await linked();
    const received = [1, 2].map((id) => {
      const sizes: string[] = [];
      leadersNotice.handle(peersOf(id), ({ length }) => sizes.push(`${id}: ${length}`));
      return sizes;
    });
    link.tellLeaders(
      Array(3).fill({ ...partition, leaderId: 0, leaderEpoch: 1, inSyncReplicas: [0] }),
      nodeId,
    );
    scheduler.advance(50);
    expect(received.flat()).toEqual(expected);
  });
});
