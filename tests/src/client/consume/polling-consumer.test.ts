import { ErrorCode } from '../../../../protocol';
import type { Cluster } from '../../../../src/client/cluster';
import { PollingConsumer, type PollingOptions } from '../../../../src/client/consume/polling-consumer';
import { closeLogs, serveLogs } from '../scripted-logs';

afterEach(closeLogs);

async function open(cluster: Cluster, options: Partial<PollingOptions>): Promise<PollingConsumer> {
  return PollingConsumer.open(cluster, {
    topics: [await cluster.topic('in')],
    group: 'g',
    isAutoCommit: false,
    offsetReset: 'earliest',
    reader: { isolation: 'read_uncommitted', waitMs: 0 },
    ...options,
  });
}

test('a consumer that starts at its end is there after one poll, and so waits for no records', async () => {
  const { cluster } = await serveLogs({ in: [[1, 2], []] }, { committed: [2] });
  const consumer = await open(cluster, { endsAtEnd: true });
  await consumer.poll();
  await consumer.close(5_000);
  expect(consumer.isAtEnd).toBe(true);
});

test('a position after the end of the log stays reset when the caller advances', async () => {
  const errors: Record<string, number> = { 'Fetch in': ErrorCode.OFFSET_OUT_OF_RANGE };
  const { cluster, fetches } = await serveLogs({ in: [[1, 2]] }, { committed: [9], errors });
  const consumer = await open(cluster, { resetsInvalidOffsets: true });
  consumer.advance(await consumer.poll());
  errors['Fetch in'] = ErrorCode.NONE;
  await consumer.poll();
  await consumer.close(5_000);
  expect(fetches.map(({ offset }) => offset)).toEqual([9, 0]);
});
