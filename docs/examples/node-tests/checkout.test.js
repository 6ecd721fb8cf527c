const { Kafka, logLevel } = require('kafkajs');
const { Broker } = require('pyralog');
const { placeOrder } = require('./checkout');

let broker;
let kafka;

beforeEach(async () => {
  broker = await Broker.start({ seed: [{ topic: 'orders', partitions: 1 }] });
  kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
});

afterEach(() => broker.stop());

async function countOrders() {
  const admin = kafka.admin();
  await admin.connect();
  const [{ high }] = await admin.fetchTopicOffsets('orders');
  await admin.disconnect();
  return Number(high);
}

test('an order is stored', async () => {
  await placeOrder(kafka, 'two shirts');
  expect(await countOrders()).toBe(1);
});

test('an order is stored once if the response is lost', async () => {
  broker.test.fault({ api: 'Produce', loseAnswer: true, times: 1 });
  await placeOrder(kafka, 'two shirts');
  expect(await countOrders()).toBe(1);
});
