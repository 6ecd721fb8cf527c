/** Writes and reads records whose values are numbers, with kafkajs. */
import { type EachMessagePayload, Kafka, logLevel, Partitioners } from 'kafkajs';
import { waitUntil } from './wait';

const clientOf = (bootstrap: string): Kafka =>
  new Kafka({
    brokers: bootstrap.split(','),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 50, retries: 10 },
  });

/** Calls `onWritten` with the number of acknowledged records, until it returns false. */
export async function writeNumbers(
  bootstrap: string,
  topic: string,
  onWritten: (count: number) => boolean,
  sizeBytes = 0,
): Promise<void> {
  const producer = clientOf(bootstrap).producer({
    idempotent: true,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  // Without a key kafkajs retries on another partition, and gives the same sequence number to a later record.
  for (let count = 0; onWritten(count); count++)
    await producer.send({
      topic,
      messages: [{ key: String(count), value: String(count).padEnd(sizeBytes) }],
    });
  await producer.disconnect();
}

/** All records of all partitions, ascending. */
export async function readNumbers(bootstrap: string, topic: string): Promise<number[]> {
  const client = clientOf(bootstrap);
  const admin = client.admin();
  await admin.connect();
  // kafkajs does not retry this request during an election.
  const ends = await waitUntil('the leaders of all partitions', () => admin.fetchTopicOffsets(topic));
  const total = ends.reduce((sum, { high }) => sum + Number(high), 0);
  await admin.disconnect();
  if (total === 0) return [];
  // By position: a consumer that rejoins its group reads from the beginning again.
  const numbers = new Map<string, number>();
  const consumer = client.consumer({ groupId: 'numbers', maxWaitTimeInMs: 50 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise<void>((resolve, reject) => {
    const eachMessage = async ({ message, partition }: EachMessagePayload): Promise<void> => {
      numbers.set(`${partition}/${message.offset}`, Number(message.value));
      if (numbers.size === total) resolve();
    };
    consumer.run({ autoCommit: false, eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  return [...numbers.values()].sort((left, right) => left - right);
}

export const numbersBelow = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
