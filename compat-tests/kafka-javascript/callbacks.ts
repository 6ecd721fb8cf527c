import assert from 'node:assert/strict';
import { once } from 'node:events';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { createTopic } from '../topics';
import type {
  CallbackConsumer,
  CallbackMessage,
  CallbackProducer,
  Done,
  KafkaJavascript,
  Settings,
} from './module';

const TIMEOUT_MS = 30_000;

/** The interface compatible with node-rdkafka: settings of librdkafka, callbacks, events and streams. */
export async function callbacks(client: KafkaJavascript, bootstrap: string, report: Report): Promise<void> {
  const server = { 'metadata.broker.list': bootstrap };
  const create = async (purpose: string, numPartitions = 1): Promise<string> => {
    const topic = freshTopic(`kafka-javascript-${purpose}`);
    await createTopic(bootstrap, topic, numPartitions);
    return topic;
  };
  const produce = async (topic: string, values: readonly string[], settings: Settings = {}) => {
    const producer = await connected(new client.Producer({ ...server, ...settings }));
    for (const [at, value] of values.entries())
      producer.produce(topic, 0, Buffer.from(value), null, 1_000 + at);
    await result((done) => producer.flush(TIMEOUT_MS, done));
    await disconnected(producer);
  };
  const consumer = (groupId: string, settings: Settings = {}): Promise<CallbackConsumer> =>
    connected(
      new client.KafkaConsumer(
        { ...server, 'group.id': groupId, 'enable.auto.commit': false, ...settings },
        { 'auto.offset.reset': 'earliest' },
      ),
    );

  await report.case('callbacks: reports of deliveries count up; keys, times and headers arrive', async () => {
    const topic = await create('deliveries');
    const producer = await connected(
      new client.Producer({ ...server, dr_cb: true, 'enable.idempotence': true, 'compression.codec': 'lz4' }),
    );
    const offsets: number[] = [];
    producer.on('delivery-report', (error: Error | null, { offset }: { offset: number }) => {
      assert.equal(error, null);
      offsets.push(offset);
    });
    producer.setPollInterval(20);
    for (let at = 0; at < 1_000; at += 1)
      producer.produce(topic, 0, Buffer.from(`v${at}`), `k${at}`, 5_000 + at, null, [{ h: `${at}` }]);
    await waitUntil('1,000 reports', () => offsets.length === 1_000);
    await disconnected(producer);
    assert.deepEqual(offsets, counted(1_000));

    const reader = await consumer(topic);
    reader.assign([{ topic, partition: 0, offset: 990 }]);
    const messages = await take(reader, 10);
    await disconnected(reader);
    assert.deepEqual(
      messages.map(({ offset, key, value, timestamp, headers }) => [
        offset,
        `${key} ${value} ${headers?.[0]?.h}`,
        timestamp,
      ]),
      counted(10).map((at) => [990 + at, `k${990 + at} v${990 + at} ${990 + at}`, 5_990 + at]),
    );
  });

  await report.case('callbacks: a high-level producer is told the offset of each record', async () => {
    const topic = await create('high-level');
    const producer = await connected(new client.HighLevelProducer(server));
    producer.setPollInterval(20);
    for (const wanted of [0, 1, 2]) {
      const send = (done: Done<number>) => producer.produce(topic, 0, Buffer.from('v'), null, null, done);
      assert.equal(await result(send), wanted);
    }
    await disconnected(producer);
  });

  await report.case('callbacks: metadata, watermarks, offsets for times, seek, commit', async () => {
    const topic = await create('consumer', 2);
    await produce(topic, counted(50).map(String));
    const reader = await consumer(topic);
    const metadata = await result<{ topics: readonly { name: string; partitions: readonly unknown[] }[] }>(
      (done) => reader.getMetadata({ topic, timeout: TIMEOUT_MS }, done),
    );
    assert.equal(metadata.topics.find(({ name }) => name === topic)?.partitions.length, 2);
    assert.deepEqual(await result((done) => reader.queryWatermarkOffsets(topic, 0, TIMEOUT_MS, done)), {
      lowOffset: 0,
      highOffset: 50,
    });
    const time = { topic, partition: 0, offset: 1_020 };
    const found = await result<readonly { offset?: number }[]>((done) =>
      reader.offsetsForTimes([time], TIMEOUT_MS, done),
    );
    assert.equal(found[0]?.offset, 20);

    reader.assign([{ topic, partition: 0, offset: 40 }]);
    assert.equal((await take(reader, 10))[0]?.offset, 40);
    await result((done) => reader.seek({ topic, partition: 0, offset: 7 }, TIMEOUT_MS, done));
    assert.equal((await take(reader, 1))[0]?.offset, 7);
    reader.commitSync([{ topic, partition: 0, offset: 8 }]);
    const committed = await result<readonly { offset?: number }[]>((done) =>
      reader.committed([{ topic, partition: 0 }], TIMEOUT_MS, done),
    );
    assert.equal(committed[0]?.offset, 8);
    await disconnected(reader);
  });

  await report.case(
    'callbacks: a transaction with the position of a group, and one that is aborted',
    async () => {
      const topic = await create('transactions');
      const producer = await connected(new client.Producer({ ...server, 'transactional.id': topic }));
      const reader = await consumer(topic);
      await result((done) => producer.initTransactions(TIMEOUT_MS, done));
      for (const [name, end] of [
        ['kept', 'commitTransaction'],
        ['dropped', 'abortTransaction'],
        ['last', 'commitTransaction'],
      ] as const) {
        await result((done) => producer.beginTransaction(done));
        producer.produce(topic, 0, Buffer.from(name), null, null);
        const position = { topic, partition: 0, offset: name.length };
        await result((done) => producer.sendOffsetsToTransaction([position], reader, TIMEOUT_MS, done));
        await result((done) => producer[end](TIMEOUT_MS, done));
      }
      const committed = await result<readonly { offset?: number }[]>((done) =>
        reader.committed([{ topic, partition: 0 }], TIMEOUT_MS, done),
      );
      assert.equal(committed[0]?.offset, 'last'.length);
      reader.assign([{ topic, partition: 0, offset: 0 }]);
      assert.deepEqual(
        (await take(reader, 2)).map(({ value }) => String(value)),
        ['kept', 'last'],
      );
      await Promise.all([disconnected(producer), disconnected(reader)]);
    },
  );

  await report.case('callbacks: what goes into a stream comes out of a stream', async () => {
    const topic = await create('streams');
    const values = counted(500).map((at) => `line ${at}`);
    const sink = client.createWriteStream(server, {}, { topic });
    for (const value of values) if (!sink.write(Buffer.from(value))) await once(sink, 'drain');
    // `close` would drop what is not sent yet.
    sink.end();
    await once(sink, 'close');
    const settings = { ...server, 'group.id': topic };
    const source = client.createReadStream(
      settings,
      { 'auto.offset.reset': 'earliest' },
      { topics: [topic] },
    );
    const read: string[] = [];
    for await (const { value } of source) {
      read.push(String(value));
      if (read.length === values.length) break;
    }
    assert.deepEqual(read, values);
  });
}

function result<Result = unknown>(request: (done: Done<Result>) => void): Promise<Result> {
  return new Promise((resolve, reject) => {
    request((error, value) => (error ? reject(error) : resolve(value)));
  });
}

async function connected<Client extends CallbackProducer | CallbackConsumer>(
  client: Client,
): Promise<Client> {
  await result((done) => client.connect({ timeout: TIMEOUT_MS }, done));
  return client;
}

const disconnected = (client: CallbackProducer | CallbackConsumer): Promise<unknown> =>
  result((done) => client.disconnect(done));

/** The next `count` messages, or those that arrive within half a minute. */
async function take(consumer: CallbackConsumer, count: number): Promise<readonly CallbackMessage[]> {
  const messages: CallbackMessage[] = [];
  const endMs = performance.now() + TIMEOUT_MS;
  while (messages.length < count && performance.now() < endMs)
    messages.push(
      ...(await result<readonly CallbackMessage[]>((done) =>
        consumer.consume(count - messages.length, done),
      )),
    );
  return messages;
}

const counted = (count: number): readonly number[] => Array.from({ length: count }, (_, at) => at);
