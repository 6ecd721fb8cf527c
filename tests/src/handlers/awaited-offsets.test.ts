import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../protocol';
import { OFFSETS_WAIT_MS } from '../../../src/handlers/awaited-offsets';
import { MovingCluster } from '../../support/moving-cluster';

/** A producer whose transaction and group have different coordinators. */
async function producerOf(clientSoftwareName: string, config: Record<string, string> = {}) {
  const cluster = await MovingCluster.with([[1, 2, 3]], {
    nodeIds: [1, 2, 3],
    config: { 'transaction.state.log.num.partitions': '3', ...config },
  });
  const find = async (keyType: number) => {
    const body = { keyType, coordinatorKeys: ['a', 'b', 'c'] };
    return (await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 4, body)).coordinators;
  };
  const { key: transactionalId, nodeId } = (await find(1))[0]!;
  const group = (await find(0)).find((one) => one.nodeId !== nodeId)!;
  await cluster.pass(500);
  for (const id of [nodeId, group.nodeId])
    await cluster.request(id, ApiVersionsRequest, ApiVersionsResponse, 3, {
      clientSoftwareName,
      clientSoftwareVersion: '1',
    });
  const { producerEpoch, producerId } = await cluster.request(
    nodeId,
    InitProducerIdRequest,
    InitProducerIdResponse,
    4,
    { transactionalId, transactionTimeoutMs: 60_000 },
  );
  const producer = { transactionalId, producerId, producerEpoch, groupId: group.key };
  const connection = cluster.node(nodeId).client!;
  return {
    async addOffsets(epoch = producerEpoch) {
      const body = { ...producer, producerEpoch: epoch };
      return (await cluster.request(nodeId, AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, 0, body))
        .errorCode;
    },
    async commitOffsets() {
      const topics = [
        { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }] },
      ];
      const body = { ...producer, topics };
      const response = await cluster.request(
        group.nodeId,
        TxnOffsetCommitRequest,
        TxnOffsetCommitResponse,
        3,
        body,
      );
      return response.topics[0]!.partitions[0]!.errorCode;
    },
    async isClosedAfter(durationMs: number) {
      await cluster.pass(durationMs);
      return connection.isClosed;
    },
  };
}

test.each([
  ['on', {}],
  ['off', { 'transaction.partition.verification.enable': 'false' }],
])(
  "with verification %s, librdkafka's connection closes only when announced offsets do not arrive",
  async (_name, config) => {
    const producer = await producerOf('confluent-kafka-python', config);
    // Only the first offsets of a transaction need a verification.
    for (let count = 0; count < 2; count++) {
      expect([await producer.addOffsets(), await producer.commitOffsets()]).toEqual([0, 0]);
      expect(await producer.isClosedAfter(2 * OFFSETS_WAIT_MS)).toBe(false);
    }
    expect(await producer.addOffsets(5)).toBe(ErrorCode.INVALID_PRODUCER_EPOCH);
    expect(await producer.isClosedAfter(2 * OFFSETS_WAIT_MS)).toBe(false);

    expect(await producer.addOffsets()).toBe(ErrorCode.NONE);
    expect(await producer.isClosedAfter(OFFSETS_WAIT_MS - 100)).toBe(false);
    expect(await producer.isClosedAfter(200)).toBe(true);
    expect(await producer.commitOffsets()).toBe(ErrorCode.NONE);
  },
);

test('the connection of another client stays open', async () => {
  const producer = await producerOf('apache-kafka-java');
  expect(await producer.addOffsets()).toBe(ErrorCode.NONE);
  expect(await producer.isClosedAfter(2 * OFFSETS_WAIT_MS)).toBe(false);
});
