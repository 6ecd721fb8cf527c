const { Kafka, logLevel } = require('kafkajs');
const { Broker } = require('pyralog');
const { startCheckout } = require('./checkout');

let broker;
let stopCheckout;

beforeEach(async () => {
  broker = await Broker.start({ seed: [{ topic: 'orders' }] });
  const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
  stopCheckout = await startCheckout(kafka);
  await broker.test.waitForStableGroup('checkout');
});

afterEach(async () => {
  await stopCheckout();
  await broker.stop();
});

test('an order is shipped', async () => {
  await broker.test.send('orders', { value: 'two shirts' });
  const [shipment] = await broker.test.waitForRecords('shipments', { timeout: '4s' });
  expect(shipment.value).toBe('two shirts');
});

test('an order is shipped once if the response is lost', async () => {
  broker.test.fault({ api: 'Produce', loseAnswer: true, times: 1 });
  await broker.test.send('orders', { value: 'two shirts' });
  await broker.test.waitForZeroLag('checkout');
  const shipments = await broker.test.waitForRecords('shipments');
  expect(shipments.length).toBe(1);
});
