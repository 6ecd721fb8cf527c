import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  ErrorCode,
  ListOffsetsRequest,
  ListOffsetsResponse,
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
} from '../../../../protocol';
import { MovingCluster } from '../../../support/moving-cluster';
import { connectToGateway, connectVia, INDEXES, type OldClient, threeLeaders } from './old-client';

const versionsOf = ({ versions: [, last] }: { readonly versions: readonly [number, number] }): number[] =>
  Array.from({ length: last + 1 }, (_, version) => version);

async function endOffsets(client: OldClient, version: number): Promise<number[]> {
  const partitions = INDEXES.map((partitionIndex) => ({ partitionIndex, timestamp: -1, maxNumOffsets: 1 }));
  const body = { replicaId: -1, topics: [{ name: 't', partitions }] };
  const { topics } = await client.begin(ListOffsetsRequest, ListOffsetsResponse, version, body)();
  return topics[0]!.partitions.map(({ offset, oldStyleOffsets }) => oldStyleOffsets?.[0] ?? offset);
}

test('every version of ListOffsets, OffsetForLeaderEpoch and DeleteRecords reaches all leaders', async () => {
  const [client] = await connectToGateway(await threeLeaders());
  await client.write('a b c d', { indexes: INDEXES });
  await client.write('e', { indexes: [1] });
  for (const version of versionsOf(ListOffsetsRequest))
    expect(await endOffsets(client, version)).toEqual([4, 5, 4]);
  for (const version of versionsOf(OffsetForLeaderEpochRequest)) {
    const body = {
      topics: [{ topic: 't', partitions: INDEXES.map((partition) => ({ partition, leaderEpoch: 0 })) }],
    };
    const { topics } = await client.begin(
      OffsetForLeaderEpochRequest,
      OffsetForLeaderEpochResponse,
      version,
      body,
    )();
    expect(topics[0]!.partitions.map(({ endOffset }) => endOffset)).toEqual([4, 5, 4]);
  }
  for (const version of versionsOf(DeleteRecordsRequest)) {
    const offset = version + 1;
    const partitions = [...INDEXES, 3].map((partitionIndex) => ({ partitionIndex, offset }));
    const body = { timeoutMs: 5_000, topics: [{ name: 't', partitions }] };
    const { topics } = await client.begin(DeleteRecordsRequest, DeleteRecordsResponse, version, body)();
    expect(topics[0]!.partitions.map(({ errorCode, lowWatermark }) => errorCode || lowWatermark)).toEqual([
      ...INDEXES.map(() => offset),
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
  }
});

test('a request waits for the successor of a leader that has crashed', async () => {
  const cluster = await threeLeaders();
  const [client, gatewayId] = await connectToGateway(cluster);
  await client.write('a', { indexes: INDEXES });
  cluster.crash((gatewayId % 3) + 1);
  expect(await endOffsets(client, 3)).toEqual([1, 1, 1]);
});

test('a request waits for a partition that is offline, so that a consumer does not rejoin without pause', async () => {
  const cluster = await MovingCluster.with([[1], [2], [4]], { nodeIds: [1, 2, 3, 4] });
  const client = await connectVia(cluster, 2);
  await cluster.stop(4);
  const startMs = cluster.world.scheduler.nowMs;
  expect(await endOffsets(client, 3)).toEqual([0, 0, -1]);
  expect(cluster.world.scheduler.nowMs - startMs).toBeGreaterThan(5_000);
});
