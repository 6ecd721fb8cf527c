import { DescribeQuorumRequest, DescribeQuorumResponse, ErrorCode } from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
});

function describe(partitions: readonly (readonly [string, readonly number[]])[], version = 2) {
  return broker.request(DescribeQuorumRequest, DescribeQuorumResponse, version, {
    topics: partitions.map(([topicName, indexes]) => ({
      topicName,
      partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
    })),
  });
}

test('every version returns the leader and the voters of the metadata log', async () => {
  const { image } = broker.broker.services.metadata;
  for (const version of servedVersions(55)) {
    const response = await describe([['__cluster_metadata', [0]]], version);
    const partition = response.topics[0]!.partitions[0]!;
    expect(partition).toMatchObject({
      errorCode: 0,
      leaderId: 1,
      leaderEpoch: 1,
      highWatermark: image.endOffset,
      observers: [],
    });
    const nowMs = broker.world.scheduler.nowMs;
    const [voter] = partition.currentVoters;
    expect(partition.currentVoters).toHaveLength(1);
    expect(voter).toMatchObject({ replicaId: 1, logEndOffset: image.endOffset });
    expect(voter!.lastFetchTimestamp === -1).toBe(version === 0);
    expect(nowMs).toBeGreaterThan(0);
    expect(voter!.replicaDirectoryId === image.brokers.get(1)!.incarnation).toBe(version >= 2);
    expect(response.nodes).toHaveLength(version >= 2 ? 1 : 0);
  }
  const { nodes } = await describe([['__cluster_metadata', [0]]]);
  expect(nodes).toEqual([
    { nodeId: 1, listeners: [{ name: 'PLAINTEXT', host: broker.machine.address, port: 9092 }] },
  ]);
});

test('any other partition, or more than one, is UNKNOWN_TOPIC_OR_PARTITION', async () => {
  const codes = async (...requested: Parameters<typeof describe>): Promise<number[]> =>
    (await describe(...requested)).topics.flatMap(({ partitions }) =>
      partitions.map(({ errorCode }) => errorCode),
    );
  expect(await codes([['nope', [0]]])).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  expect(await codes([['__cluster_metadata', [1]]])).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  expect(await codes([['__cluster_metadata', [0, 1]]])).toEqual([
    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ]);
  expect(
    await codes([
      ['__cluster_metadata', [0]],
      ['nope', [0]],
    ]),
  ).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  expect(await codes([['__cluster_metadata', []]])).toEqual([]);
  expect(await describe([])).toMatchObject({ errorCode: 0, errorMessage: '', topics: [], nodes: [] });
});
