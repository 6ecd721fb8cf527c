/** Follows the commands of driver.ts with KafkaJS on its defaults. Argument: the bootstrap servers. */
import { createInterface } from 'node:readline';
import { Kafka, logLevel, type Producer } from 'kafkajs';
import type { Consume, DriverEvent, Send } from './driver';

const LABEL_SIZE_BYTES_MAX = 32;

const brokers = process.argv[2]!.split(',');
const producers = new Map<string, Promise<Producer>>();

const report = (event: DriverEvent): void => console.log(JSON.stringify(event));
const clientOf = (clientId: string): Kafka => new Kafka({ clientId, brokers, logLevel: logLevel.NOTHING });

async function send({
  acks,
  clientId,
  isIdempotent,
  label,
  partition,
  sizeBytes,
  topic,
}: Send): Promise<void> {
  const producer = await producers.getOrInsertComputed(clientId, () => {
    const created = clientOf(clientId).producer({ idempotent: isIdempotent });
    return created.connect().then(() => created);
  });
  const startMs = performance.now();
  const error = await producer
    .send({ topic, acks, messages: [{ partition, value: label.padEnd(sizeBytes) }] })
    .then(
      () => null,
      ({ message }: Error) => message,
    );
  report({ clientId, kind: 'sent', label, tookMs: performance.now() - startMs, error });
}

async function consume({ clientId, rewindAt, topics }: Consume): Promise<void> {
  const consumer = clientOf(clientId).consumer({ groupId: clientId });
  consumer.on(consumer.events.GROUP_JOIN, () => report({ clientId, kind: 'joined' }));
  // If it restarts, it joins again, which is reported.
  consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
    if (!restart) report({ clientId, kind: 'crashed', error: error.message });
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [...topics], fromBeginning: true });
  await consumer.run({
    async eachMessage({ message: { offset, value }, partition, topic }) {
      const label = value!.toString('utf8', 0, LABEL_SIZE_BYTES_MAX).trimEnd();
      report({ clientId, kind: 'read', label, topic, partition });
      if (topic === rewindAt?.topic && Number(offset) === rewindAt.offset)
        consumer.seek({ topic, partition, offset: '0' });
    },
  });
}

createInterface(process.stdin)
  .on('line', (line) => {
    const command = JSON.parse(line) as Send | Consume;
    (command.kind === 'send' ? send(command) : consume(command)).catch(({ message }: Error) =>
      report({ clientId: command.clientId, kind: 'crashed', error: message }),
    );
  })
  // The open connections of the clients would keep this process alive after the test has ended.
  .on('close', () => process.exit(0));
