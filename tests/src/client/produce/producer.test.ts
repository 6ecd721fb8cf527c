import { CompressionCode } from '../../../../protocol/batch';
import { createTopic } from '../../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { Producer } from '../../../../src/client/produce/producer';
import { Broker } from '../../../../src/embedded';

jest.setTimeout(60_000);

let broker: Broker;
let cluster: Cluster;
beforeAll(async () => {
  broker = await Broker.start();
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  cluster = new Cluster({ bootstrap, clientId: 'producer', timeoutMs: 30_000 });
});
afterAll(() => {
  cluster.destroy();
  return broker.stop();
});

test('a write after one with an unknown outcome is not taken for its retry', async () => {
  const topic = 'unknown';
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  const write = () => producer.write([{ timestamp: Date.now(), key: null, value: Buffer.from('ping') }]);
  await write();
  // The batch is stored, its response is lost, and its retry fails for good.
  broker.test.fault({ api: 'Produce', topic, times: 1, loseAnswer: true });
  broker.test.fault({ api: 'Produce', topic, times: 1, error: 'TOPIC_AUTHORIZATION_FAILED' });
  await expect(write()).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' });
  expect(await broker.test.waitForRecords(topic, { count: 0 })).toHaveLength(2);
  expect([...(await write()), ...(await write())].map(({ baseOffset }) => baseOffset)).toEqual([2, 3]);
});

test('a list that is written again after an unknown outcome is stored once', async () => {
  const topic = 'repeated';
  await createTopic(cluster, { name: topic, partitions: 2, replicationFactor: 1, configs: [] }, false);
  const options = { topic, acks: -1, compression: CompressionCode.none, partition: null } as const;
  const producer = new Producer(cluster, { ...options, allowAutoTopicCreation: true });
  await producer.start();
  const records = [{ timestamp: Date.now(), key: null, value: Buffer.from('ping') }];
  broker.test.fault({ api: 'Produce', topic, times: 1, loseAnswer: true });
  broker.test.fault({ api: 'Produce', topic, times: 1, error: 'TOPIC_AUTHORIZATION_FAILED' });
  await expect(producer.write(records)).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' });
  const written = [];
  for (const list of [records, [...records], [...records]]) written.push(...(await producer.write(list)));
  expect(written.map(({ baseOffset, partition }) => `${partition}:${baseOffset}`)).toEqual([
    '0:0',
    '1:0',
    '0:1',
  ]);
});
