import { commitOffsets, committedOffsets, findCoordinator } from '../../../support/groups';
import { elapse } from '../../../support/memory-client';
import type { SimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../../support/transactions';

/** Makes each record take 10 kB. */
const LONG_ID = 'x'.repeat(10_000);

const sizesOf = ({ broker }: SimulatedBroker): number[] =>
  ['__consumer_offsets', '__transaction_state', 'compacted'].map((name) =>
    broker.upkeep
      .replicas()
      .reduce((sum, { log, topicName }) => sum + (topicName === name ? log.sizeBytes : 0), 0),
  );

test('the idle logs of coordinators shrink to their live records long before segment.bytes', async () => {
  const old = await startTransactionBroker({ 'log.cleaner.enable': 'false' });
  await createTopic(old, 'compacted', { configs: { 'cleanup.policy': 'compact' } });
  for (let offset = 1; offset <= 30; offset++) {
    await commitOffsets(old, LONG_ID, 'compacted', { 0: offset });
    await new TransactionalWriter(old, LONG_ID).init();
    await produceTo(old, 'compacted', batch([`key=${LONG_ID}`]));
  }
  const recordCounts = (broker: SimulatedBroker) => sizesOf(broker).map((size) => Math.floor(size / 10_000));
  expect(recordCounts(old)).toEqual([30, 30, 30]);

  const cleaning = await old.restart('power', {
    'log.cleaner.enable': 'true',
    'log.cleaner.backoff.ms': '200',
  });
  await elapse(cleaning.world, 2_000, 10);
  expect(recordCounts(cleaning)).toEqual([1, 1, 30]);

  const restarted = await cleaning.restart('power');
  await findCoordinator(restarted, LONG_ID);
  await elapse(restarted.world, 100);
  expect(await committedOffsets(restarted, LONG_ID)).toEqual(['compacted-0: 30']);
  const writer = new TransactionalWriter(restarted, LONG_ID);
  expect([await writer.init(), writer.producerEpoch]).toEqual(['NONE', 30]);
});
