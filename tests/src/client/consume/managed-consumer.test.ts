import { ErrorCode } from '../../../../protocol';
import { ManagedConsumer } from '../../../../src/client/consume/managed-consumer';
import { useFastClock } from '../../../support/fast-clock';
import { waitUntil } from '../../../support/wait';
import { closeLogs, type Log, serveLogs } from '../scripted-logs';

useFastClock();

const consumers: ManagedConsumer[] = [];
afterEach(async () => {
  for (const consumer of consumers.splice(0)) await consumer.close();
  await closeLogs();
});

const [LIST_OFFSETS, OFFSET_FETCH] = ['2 ', '9 '];

/** Starts at the end of a topic whose partition 0 is offline. */
async function startConsumer(way: 'subscription' | 'assignment', committed: number[] = []) {
  const logs: Log[] = [null, [1]];
  const errors: Record<string, number> = {};
  const { cluster, requests } = await serveLogs({ in: logs }, { committed, errors, isOffline: true });
  const options = {
    group: 'g',
    offsetReset: 'latest',
    isAutoCommit: false,
    metadataAgeMsMax: 5_000,
  } as const;
  const consumer = new ManagedConsumer(cluster, cluster, options);
  consumers.push(consumer);
  if (way === 'subscription') await consumer.subscribe(['in']);
  else await consumer.assign([0, 1].map((partition) => ({ topic: 'in', partition })));
  const snapshot = await consumer.snapshot();
  const awaitRequests = (api: string, count: number) => {
    const from = requests.length;
    return waitUntil(
      'more requests',
      () => requests.slice(from).filter((one) => one.startsWith(api)).length >= count,
      { intervalMs: 0 },
    );
  };
  return { awaitRequests, consumer, errors, logs, snapshot };
}

test.each(['subscription', 'assignment'] as const)(
  'a consumer with its %s gets what is written between the return of a partition and its next read',
  async (way) => {
    const { awaitRequests, consumer, logs } = await startConsumer(way);
    logs[0] = [1];
    await awaitRequests(LIST_OFFSETS, 1);
    logs[0] = [1, 2];
    expect((await consumer.snapshot()).positions.map(({ offset }) => offset)).toEqual([1, 1]);
  },
);

test('waiting for an offline partition does not cancel a read of the others', async () => {
  const { awaitRequests, snapshot } = await startConsumer('assignment');
  await awaitRequests(OFFSET_FETCH, 2);
  expect([snapshot.positions, snapshot.isStale()]).toMatchObject([
    [{ topic: 'in', partition: 1, offset: 1 }],
    false,
  ]);
});

test('a committed offset is the position even while its partition is offline', async () => {
  const { snapshot } = await startConsumer('assignment', [7]);
  expect(snapshot.positions.map(({ offset }) => offset)).toEqual([7, 1]);
});

test('the first positions include a partition whose election is under way', async () => {
  let readCount = 0;
  const { cluster } = await serveLogs({
    get t() {
      return [++readCount < 8 ? null : [1]];
    },
  });
  const options = {
    group: null,
    offsetReset: 'latest',
    isAutoCommit: false,
    metadataAgeMsMax: 5_000,
  } as const;
  consumers.push(new ManagedConsumer(cluster, cluster, options));
  await consumers[0]!.subscribe(['t']);
  expect((await consumers[0]!.snapshot()).positions).toMatchObject([{ topic: 't', partition: 0, offset: 1 }]);
});

test('a failed look-up of the position is repeated', async () => {
  const { awaitRequests, consumer, errors, logs } = await startConsumer('assignment');
  errors['ListOffsets in'] = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  logs[0] = [1];
  await awaitRequests(LIST_OFFSETS, 1);
  errors['ListOffsets in'] = ErrorCode.NONE;
  await awaitRequests(LIST_OFFSETS, 1);
  logs[0] = [1, 2];
  expect((await consumer.snapshot()).positions.map(({ offset }) => offset)).toEqual([1, 1]);
});
