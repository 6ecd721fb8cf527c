/** A broker with the data and the clients of a small online shop. */
import { CompressionTypes, Partitioners } from 'kafkajs';
import { type ConsoleBroker, startBroker } from './browser';

export const producerOptions = { createPartitioner: Partitioners.DefaultPartitioner };

const NAMES = [
  'Ada Okafor',
  'Jonas Weber',
  'Mei Tanaka',
  'Lucía Romero',
  'Sam Patel',
  'Noor Haddad',
  'Erik Lund',
];
const COUNTRIES = ['GB', 'DE', 'JP', 'ES', 'US', 'NL', 'SE'];
const STATES = ['placed', 'paid', 'packed', 'shipped', 'paid', 'cancelled', 'placed', 'delivered'];
const SKUS = ['TEE-NAVY-M', 'MUG-330', 'CAP-OLIVE', 'SOCK-3PK', 'HOODIE-L'];

/** Scatters consecutive numbers. */
const mixed = (number: number): number => (Math.imul(number + 7, 2654435761) >>> 8) % 100_003;
const pick = (from: readonly string[], number: number): string => from[mixed(number) % from.length]!;

export function order(number: number) {
  const total = (9 + (mixed(number) % 24_000) / 100).toFixed(2);
  const customer = JSON.stringify({ name: pick(NAMES, number), country: pick(COUNTRIES, number) });
  const items = JSON.stringify([{ sku: pick(SKUS, number), quantity: 1 + (number % 3) }]);
  const id = 9007199254740993n + BigInt(number);
  return {
    key: `order-${48_000 + number}`,
    value: `{"status":"${pick(STATES, number)}","total":${total},"customer":${customer},"items":${items},"gift":${number % 5 === 0},"id":${id}}`,
    headers: {
      source: number % 3 === 0 ? 'app' : 'web',
      trace: (mixed(number) * 7919 + 2 ** 32).toString(16),
    },
  };
}

const paymentSchema = (...more: object[]) => ({
  type: 'record',
  name: 'Payment',
  namespace: 'shop.billing',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'amount', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
    ...more,
  ],
});

/** Avro with schema 1: the id 2^53 + 1, and the amount 12.50. */
const PAYMENT = Buffer.from('000000000182808080808080200404e2', 'hex');
/** Protobuf with schema 3: the id 2^53 + 1, and the carrier DHL. */
const SHIPMENT = Buffer.from('000000000300088180808080808010120344484c', 'hex');

function customerChanges(startMs: number): object[] {
  const rows = new Map<number, object>();
  return Array.from({ length: 42 }, (_, at) => {
    const id = 1001 + (at < 7 ? at : mixed(at) % 7);
    const name = NAMES[id - 1001]!;
    const before = rows.get(id) ?? null;
    const fresh = {
      id,
      name,
      email: `${name.split(' ')[1]!.toLowerCase()}@example.com`,
      tier: 'basic',
      points: 0,
    };
    const changed = { points: 10 * at, ...(at % 3 === 0 ? { tier: at % 2 === 0 ? 'gold' : 'silver' } : {}) };
    const after = before === null ? fresh : at % 13 === 0 ? null : { ...before, ...changed };
    if (after === null) rows.delete(id);
    else rows.set(id, after);
    const source = { connector: 'postgresql', db: 'shop', schema: 'public', table: 'customers' };
    const op = after === null ? 'd' : before === null ? 'c' : 'u';
    const timestamp = startMs + at * 61_373;
    return {
      topic: 'shop.public.customers',
      timestamp,
      key: { id },
      value: { before, after, source, op, ts_ms: timestamp },
    };
  });
}

function seed(): object[] {
  const startMs = Date.now() - 3_000_000;
  const times = (count: number, record: (at: number) => object) =>
    Array.from({ length: count }, (_, at) => ({
      timestamp: startMs + Math.floor((at * 2_900_000) / count) + (mixed(at) % 900),
      ...record(at),
    }));
  return [
    { subject: 'payments-value', id: 1, version: 1, schema: paymentSchema() },
    {
      subject: 'payments-value',
      id: 2,
      version: 2,
      schema: paymentSchema({ name: 'currency', type: 'string', default: 'EUR' }),
    },
    {
      subject: 'shipments-value',
      id: 3,
      schemaType: 'PROTOBUF',
      schema: 'syntax = "proto3"; message Shipment { int64 id = 1; string carrier = 2; }',
    },
    { topic: 'orders', partitions: 6, configs: { 'retention.ms': 1_209_600_000 } },
    { topic: 'inventory', partitions: 3, configs: { 'cleanup.policy': 'compact' } },
    { topic: 'emails', partitions: 2, configs: { 'max.message.bytes': 2048 } },
    { topic: 'page-views', partitions: 12 },
    { topic: 'orders.dead-letter' },
    { topic: 'ledger' },
    ...times(1200, (at) => ({ topic: 'orders', ...order(at) })),
    ...times(60, (at) => ({ topic: 'inventory', key: pick(SKUS, at), value: { stock: mixed(at) % 400 } })),
    ...times(900, (at) => ({ topic: 'page-views', value: `GET /products/${pick(SKUS, at)} 200` })),
    ...times(30, () => ({ topic: 'payments', valueBase64: PAYMENT.toString('base64') })),
    ...times(12, () => ({ topic: 'shipments', valueBase64: SHIPMENT.toString('base64') })),
    ...customerChanges(startMs),
    ...[0, 1, 2, 3, 4, 5].map((partition) => ({
      group: 'analytics',
      topic: 'orders',
      partition,
      offset: 40 + 17 * partition,
    })),
    { group: 'invoicing', topic: 'payments', partition: 0, offset: 30 },
  ];
}

export const startShop = (
  more: readonly object[] = [],
  args: readonly string[] = [],
): Promise<ConsoleBroker> =>
  startBroker([...seed(), ...more], ['--registry-port', '0', '--test-controls', ...args]);

/** Starts consumers, has a record rejected, and leaves a transaction open. */
export async function startClients(broker: ConsoleBroker) {
  const consumers = ['shipping-1', 'shipping-2', 'shipping-3'].map((clientId) =>
    broker.client(clientId).consumer({ groupId: 'shipping', heartbeatInterval: 200, maxWaitTimeInMs: 200 }),
  );
  for (const consumer of consumers) {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachBatch: async () => {} });
  }
  await consumers.pop()!.disconnect();

  const [checkout, mailer] = ['checkout', 'mailer'].map((name) =>
    broker.client(name).producer(producerOptions),
  );
  const ledger = broker
    .client('ledger')
    .producer({ ...producerOptions, transactionalId: 'ledger-1', transactionTimeout: 600_000 });
  const producers = [checkout!, mailer!, ledger];
  await Promise.all(producers.map((producer) => producer.connect()));
  // The broker rejects this one.
  await mailer!.send({ topic: 'emails', messages: [{ value: 'x'.repeat(5000) }] }).catch(() => null);
  await (await ledger.transaction()).send({ topic: 'ledger', messages: [{ value: 'debit 12.50' }] });

  let number = 1200;
  const sell = (count: number) =>
    checkout!.send({
      topic: 'orders',
      compression: CompressionTypes.GZIP,
      messages: Array.from({ length: count }, () => order(number++)),
    });
  await sell(1);
  return { sell, stop: () => Promise.all([...consumers, ...producers].map((client) => client.disconnect())) };
}
