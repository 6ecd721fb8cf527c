import {
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
} from '../../../protocol';
import { RoutedOffsets } from '../../../src/broker/routed-offsets';
import { SeededRandom } from '../../sim/random';
import { Lifetime } from '../../sim/scheduler';
import { BrokerWorld } from '../../support/broker-world';
import { MovingCluster } from '../../support/moving-cluster';
import { PeerNetwork } from '../../support/simulated-peers';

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

describe('a request of another broker', () => {
  const topicId = '01234567-89ab-cdef-0123-456789abcdef';
  let receive: (name: string, request: object) => void;

  beforeAll(async () => {
    const single = new BrokerWorld();
    const { services } = await single.start();
    const identity = { nodeId: 1, incarnation: 'disk', bootId: 'boot' };
    const peers = new PeerNetwork(single.world.scheduler, new SeededRandom(1)).join(identity, new Lifetime());
    new RoutedOffsets(() => services, peers);
    receive = (name, request) => peers.take(identity, name, Buffer.from(JSON.stringify(request)), () => {});
  });

  /** Valid as a commit and as a fetch. `fields` replace those of the request, its last topic and its last partition. */
  function requestWith(fields: object): object {
    const partition = {
      partitionIndex: 0,
      committedOffset: 0,
      committedLeaderEpoch: -1,
      committedMetadata: null,
    };
    const topic = { name: 't', topicId, partitions: [partition], partitionIndexes: [0] };
    const last = { ...topic, partitions: [partition, { ...partition, ...fields }], ...fields };
    return { groupId: 'g', topics: [topic, last], ...fields };
  }

  test.each<[string, object]>([
    ['commit', { groupId: [] }],
    ['commit', { name: 1 }],
    ['commit', { topicId: 't' }],
    ['commit', { topicId: [topicId] }],
    ['commit', { partitionIndex: 2 ** 31 }],
    ['commit', { committedLeaderEpoch: 0.5 }],
    ['commit', { committedOffset: 2 ** 53 }],
    ['commit', { committedMetadata: 1 }],
    ['fetch', { groupId: 1 }],
    ['fetch', { name: null }],
    ['fetch', { partitionIndexes: [0, '1'] }],
  ])('to %s with %j is malformed', (verb, fields) => {
    expect(() => receive(`offsets.${verb}`, requestWith({}))).not.toThrow();
    expect(() => receive(`offsets.${verb}`, requestWith(fields))).toThrow(`invalid offsets to ${verb}`);
  });

  test('may fetch all topics of a group whose id fits a string of the protocol', () => {
    expect(() => receive('offsets.fetch', { groupId: 'g'.repeat(32_767) })).not.toThrow();
    expect(() => receive('offsets.fetch', { groupId: 'g'.repeat(32_768) })).toThrow('invalid offsets');
  });
});
