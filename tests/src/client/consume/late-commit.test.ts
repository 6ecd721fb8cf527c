import { committedOffsets } from '../../../../src/client/admin/groups';
import { createTopics, deleteTopics } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { ManagedConsumer } from '../../../../src/client/consume/managed-consumer';
import { Broker } from '../../../../src/embedded';

test.each([
  ['its topic', false, [1]],
  ['no new topic of the same name', true, []],
])('an automatic commit that had to be retried applies to %s', async (_name, isRecreated, offsets) => {
  await using broker = await Broker.start({ seed: [{ topic: 'orders', value: 'a' }] });
  const [host, port] = broker.bootstrapServers.split(':');
  const connect = () =>
    new Cluster({ bootstrap: [{ host: host!, port: Number(port) }], clientId: 'app', timeoutMs: 60_000 });
  const admin = connect();
  const options = {
    group: 'g',
    offsetReset: 'latest',
    isAutoCommit: true,
    metadataAgeMsMax: 60_000,
  } as const;
  const consumer = new ManagedConsumer(connect(), connect(), options);
  await consumer.assign([{ topic: 'orders', partition: 0 }]);
  await consumer.snapshot();

  const fault = broker.test.fault({ api: 'OffsetCommit', error: 'COORDINATOR_NOT_AVAILABLE' });
  const closed = consumer.close(60_000);
  await broker.test.waitForFault(fault);
  if (isRecreated) {
    await deleteTopics(admin, ['orders']);
    await createTopics(admin, [{ name: 'orders', partitions: 1, replicationFactor: 1, configs: [] }]);
  }
  await broker.test.removeFault(fault);
  await closed;
  expect((await committedOffsets(admin, 'g')).map(({ offset }) => offset)).toEqual(offsets);
  await admin.close();
});
