const { Kafka, logLevel } = require('kafkajs');
const { Broker } = require('pyralog');
const { placeOrder, startShipping } = require('./checkout');

let broker;
let kafka;
let shipping;
let shipped;

beforeAll(async () => {
  broker = await Broker.start({ liveClients: true, seed: [{ topic: 'orders', partitions: 1 }] });
  kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
  shipping = await startShipping(kafka, (order) => shipped.push(order));
});

beforeEach(async () => {
  await broker.test.reset();
  shipped = [];
});

afterAll(async () => {
  await shipping.disconnect();
  await broker.stop();
});

test('an order is shipped', async () => {
  await placeOrder(kafka, 'two shirts');
  await broker.test.waitForZeroLag('shipping');
  expect(shipped.length).toBe(1);
});

test('an order is shipped once if the response is lost', async () => {
  broker.test.fault({ api: 'Produce', loseAnswer: true, times: 1 });
  await placeOrder(kafka, 'two shirts');
  await broker.test.waitForZeroLag('shipping');
  expect(shipped.length).toBe(1);
});
