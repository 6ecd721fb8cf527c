import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  ErrorCode,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { textBatch } from '../../support/fixtures';

test('a load beyond the rate of one link neither breaks it nor delays another partition', async () => {
  const cluster = new ClusterWorld({ config: { 'cluster.unsent.bytes': String(4 << 20) } });
  const { network, scheduler } = cluster.world;
  await cluster.start();
  const topic = (name: string, brokerIds: number[]) => ({
    name,
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [{ partitionIndex: 0, brokerIds }],
    configs: [],
  });
  const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [topic('bulk', [1, 2, 3]), topic('light', [1, 3])],
    timeoutMs: 10_000,
  });
  const produce = async (name: string, sizeBytes: number): Promise<number> => {
    const startMs = scheduler.nowMs;
    const records = textBatch('v'.repeat(sizeBytes));
    const { responses } = await cluster.request(1, ProduceRequest, ProduceResponse, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name, partitionData: [{ index: 0, records }] }],
    });
    expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(ErrorCode.NONE);
    return scheduler.nowMs - startMs;
  };
  network.shape('10.0.0.1', '10.0.0.3', { bytesPerSecond: 4_000_000, delayMs: 30 });
  const aloneMs = await produce('light', 10);
  for (let count = 0; count < 12; count++) {
    await produce('bulk', 600_000);
    expect(await produce('light', 10)).toBeLessThan(3 * aloneMs);
  }
  const far = cluster.broker(3).services.partitions.get(topics[0]!.topicId, 0)!;
  await cluster.untilTrue(() => far.highWatermark === 12);
  expect(cluster.node(1).lines.filter((line) => /link|Lost/.test(line))).toEqual([]);
});
