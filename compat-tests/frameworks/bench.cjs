// The counterpart of bench.py for the Node kit and KafkaJS. It measures one pair, so that each starts with cold code.
const assert = require('node:assert/strict');
const { Kafka, logLevel } = require('kafkajs');
const { Broker } = require('pyralog');

async function connect(broker, groupId, topic, received) {
  const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId })];
  await producer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => received(String(message.value), producer) });
  return producer;
}

async function startApplication() {
  const broker = await Broker.start({ liveClients: true, seed: [{ topic: 'orders' }, { topic: 'shipments' }] });
  await connect(broker, 'shipping', 'orders', (value, producer) =>
    producer.send({ topic: 'shipments', messages: [{ value }] }),
  );
  return broker;
}

const withCalls = (broker) => async (value) => {
  await broker.test.reset();
  await broker.test.send('orders', { value });
  const records = await broker.test.waitForRecords('shipments');
  assert.deepEqual(records.map((record) => record.value), [value]);
};

async function withClients(broker) {
  let deliver;
  const producer = await connect(broker, 'check', 'shipments', (value) => deliver(value));
  return async (value) => {
    await broker.test.reset();
    const shipment = new Promise((resolve) => {
      deliver = resolve;
    });
    await producer.send({ topic: 'orders', messages: [{ value }] });
    assert.equal(await shipment, value);
  };
}

async function measurePair(testCount) {
  const [first, second] = [await startApplication(), await startApplication()];
  const joiningMs = performance.now();
  const tests = [withCalls(first), await withClients(second)];
  const seconds = [0, 0, (performance.now() - joiningMs) / 1_000];
  for (const run of tests) await run('the clients connect');
  for (let number = 0; number < testCount; number++) {
    for (const index of [number % 2, 1 - (number % 2)]) {
      const startMs = performance.now();
      await tests[index](`order ${number}`);
      seconds[index] += (performance.now() - startMs) / 1_000;
    }
  }
  return seconds;
}

void measurePair(Number(process.argv[2])).then((seconds) =>
  process.stdout.write(JSON.stringify(seconds), () => process.exit()),
);
