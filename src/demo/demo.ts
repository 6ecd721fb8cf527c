/** The topics of `pyralog start --demo`, and its clients, which run until the process exits. This is a bundle of its own. */
import type { NewRecord } from '../../protocol/batch';
import { Cluster, type ClusterOptions, pause } from '../client/cluster';
import { PollingConsumer } from '../client/consume/polling-consumer';
import { Producer } from '../client/produce/producer';
import type { Logger } from '../telemetry/logger';
import { ORDER_SCHEMA, ORDER_SCHEMA_ID, order, stockChange } from './shop';

const ORDERS = 'orders';
export const STOCK = 'shop.public.stock';

const HOUR_MS = 3_600_000;

/** Retention and compaction bound the memory of a demo that is left running. */
export const SEEDS: readonly object[] = [
  { subject: `${ORDERS}-value`, id: ORDER_SCHEMA_ID, schemaType: 'JSON', schema: ORDER_SCHEMA },
  {
    topic: ORDERS,
    partitions: 3,
    configs: { 'value.schema.validation': 'payload', 'retention.ms': HOUR_MS, 'segment.ms': HOUR_MS },
  },
  { topic: STOCK, partitions: 1, configs: { 'cleanup.policy': 'compact', 'segment.ms': HOUR_MS } },
];

type Route = Pick<ClusterOptions, 'bootstrap' | 'dial'>;
type Client = (cluster: Cluster) => Promise<never>;

const PRODUCE_INTERVAL_MS = 500;
const POLL_INTERVAL_MS = 1_000;
/** Each topic begins with the records of the last five minutes. */
const HISTORY_RECORDS = 600;
const RESTART_DELAY_MS = 3_000;
const TIMEOUT_MS = 10_000;

export function startTraffic(route: Route, logger: Logger): void {
  const clients = {
    checkout: producerOf(ORDERS, order),
    warehouse: producerOf(STOCK, stockChange),
    shipping: consumerOf('shipping', HISTORY_RECORDS),
    // This group reads half as fast as the orders arrive.
    billing: consumerOf('billing', 1),
  };
  for (const [name, client] of Object.entries(clients)) void keepRunning(name, client, route, logger);
  logger.info(`The demo writes to ${ORDERS} and ${STOCK}; the group billing falls behind on purpose`);
}

/** Users delete topics and inject faults, so a client starts again after any failure. */
async function keepRunning(name: string, client: Client, route: Route, logger: Logger): Promise<never> {
  let lastMessage = '';
  for (;;) {
    const cluster = new Cluster({ clientId: `demo-${name}`, timeoutMs: TIMEOUT_MS, ...route });
    const { message } = await client(cluster).catch((error: Error) => error);
    cluster.destroy();
    // The warning follows the delay, so that a shutdown does not log it.
    await pause(RESTART_DELAY_MS);
    if (message !== lastMessage) logger.warn(`The demo client ${name} failed and keeps trying: ${message}`);
    lastMessage = message;
  }
}

function producerOf(topic: string, recordOf: (index: number, timestamp: number) => NewRecord): Client {
  let written = 0;
  return async (cluster) => {
    const producer = new Producer(cluster, {
      topic,
      acks: -1,
      compression: 0,
      partition: null,
      allowAutoTopicCreation: false,
    });
    await producer.start();
    for (;;) {
      const length = written === 0 ? HISTORY_RECORDS : 1;
      const firstMs = Date.now() - (length - 1) * PRODUCE_INTERVAL_MS;
      await producer.write(
        Array.from({ length }, (_, at) => recordOf(written + at, firstMs + at * PRODUCE_INTERVAL_MS)),
      );
      written += length;
      await pause(PRODUCE_INTERVAL_MS);
    }
  };
}

export function consumerOf(group: string, pollRecordsMax: number): Client {
  const limits = { pollRecordsMax, batchSizeBytesMax: 16 * 1024 * 1024, headersMax: 1_000 };
  return async (cluster) => {
    const consumer = await PollingConsumer.open(cluster, {
      topics: [await cluster.topic(ORDERS, false, [])],
      group,
      offsetReset: 'earliest',
      resetsInvalidOffsets: true,
      isAutoCommit: true,
      backgroundCommitMs: 0,
      reader: { isolation: 'read_committed', waitMs: 0, limits },
    });
    try {
      for (;;) {
        consumer.advance(await consumer.poll());
        await pause(POLL_INTERVAL_MS);
      }
    } finally {
      await consumer.close(TIMEOUT_MS);
    }
  };
}
