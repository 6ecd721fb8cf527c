import assert from 'node:assert/strict';
import { Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { freshTopic } from '../suite';
import { createAndWait, untilJoined } from '../topics';

type Security = Pick<KafkaConfig, 'sasl' | 'ssl'>;

/** A client outside of all containers, which reaches the broker by published ports alone. */
export function clientOf(bootstrap: string, security: Security = {}): Kafka {
  return new Kafka({
    ...security,
    brokers: [bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 2_000,
    retry: { initialRetryTime: 100, maxRetryTime: 1_000, retries: 30 },
  });
}

/** Creates a topic, writes to each of its partitions and reads it as a member of a group. */
export async function roundTrip(
  bootstrap: string,
  replicationFactor = 1,
  security: Security = {},
): Promise<void> {
  const kafka = clientOf(bootstrap, security);
  const topic = freshTopic('containers');
  const admin = kafka.admin();
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: topic });
  try {
    await admin.connect();
    await untilJoined(admin, replicationFactor);
    await createAndWait(admin, { topic, numPartitions: 3, replicationFactor });
    await producer.connect();
    const messages = [0, 1, 2].map((partition) => ({ partition, value: `to ${partition}` }));
    await producer.send({ topic, messages });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    const read: string[] = [];
    await new Promise<void>((resolve, reject) => {
      const eachMessage = async ({ message }: { message: { value: Buffer | null } }): Promise<void> => {
        read.push(String(message.value));
        if (read.length === messages.length) resolve();
      };
      consumer.run({ eachMessage }).catch(reject);
    });
    assert.deepEqual(read.sort(), ['to 0', 'to 1', 'to 2']);
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect(), consumer.disconnect()]);
  }
}
