import { ErrorCode } from '../../../protocol';
import { RoutedShareStates } from '../../../src/broker/share-states';
import { elapse, elapseUntil } from '../../support/memory-client';
import { startShareBroker } from '../../support/share-groups';
import { createTopic } from '../../support/topics';

test.each([1, 2, 20])('%i concurrent requests wait for one creation of the state topic', async (count) => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't', { partitions: count });
  const { services } = broker.broker;
  const { disk, host } = broker.machine;
  const states = new RoutedShareStates({
    host,
    local: services.shareStates,
    services: () => services,
    peers: null,
  });
  // Each creation that times out is logged.
  disk.faults.latencyMs = 20_000;
  const errorCodes: ErrorCode[] = [];
  for (let partition = 0; partition < count; partition++)
    states.request('summarize', { groupId: 'g', topicId, partition }, null, ({ errorCode }) =>
      errorCodes.push(errorCode),
    );
  await elapse(broker.world, 5_500);
  expect(broker.lines.filter((line) => line.includes('could not be created'))).toHaveLength(1);

  disk.faults.latencyMs = 0;
  await elapseUntil(broker.world, () => errorCodes.length === count, 30_000);
  expect(errorCodes).toEqual(Array(count).fill(ErrorCode.NONE));
});
