/** Writes overlapping transactions to many partitions, each of which gets a history of its own. */
import type { Kafka, Transaction } from 'kafkajs';
import type { SeededRandom } from '../../tests/sim/random';

export const PARTITION_COUNT = 40;
/** The key of each partition's last record, which is committed. */
export const LAST_KEY = 'end';
const WRITER_COUNT = 5;
const STEP_COUNT = 150;
/** A few such headers fill a response of any client's default size, so that the next one begins inside transactions. */
const PADDING = 'x'.repeat(300_000);

export interface WrittenRecord {
  readonly partition: number;
  readonly offset: number;
  readonly isCommitted: boolean;
}

/** Returns the records that are left after the start of each partition has moved to a random offset. */
export async function writeHistory(
  kafka: Kafka,
  topic: string,
  random: SeededRandom,
): Promise<WrittenRecord[]> {
  const partitions = Array.from({ length: PARTITION_COUNT }, (_, partition) => partition);
  const written: WrittenRecord[] = [];
  const writers = Array.from({ length: WRITER_COUNT }, (_, id) => ({
    producer: kafka.producer({ transactionalId: `${topic}-${id}`, transactionTimeout: 600_000 }),
    transaction: null as Transaction | null,
    records: [] as WrittenRecord[],
  }));
  type Writer = (typeof writers)[number];

  const send = async (writer: Writer, counts: readonly number[], key: string): Promise<void> => {
    writer.transaction ??= await writer.producer.transaction();
    const messages = counts.flatMap((count, partition) =>
      Array.from({ length: count }, () => ({
        partition,
        key,
        value: 'v',
        headers: { padding: random.chance(0.04) ? PADDING : '' },
      })),
    );
    for (const { baseOffset, partition } of await writer.transaction.send({ topic, messages }))
      for (let at = 0; at < counts[partition]!; at++)
        writer.records.push({ partition, offset: Number(baseOffset) + at, isCommitted: false });
  };
  const end = async (writer: Writer, isCommitted: boolean): Promise<void> => {
    await (isCommitted ? writer.transaction?.commit() : writer.transaction?.abort());
    written.push(...writer.records.map((record) => ({ ...record, isCommitted })));
    writer.transaction = null;
    writer.records = [];
  };

  const admin = kafka.admin();
  const clients = [admin, ...writers.map(({ producer }) => producer)];
  try {
    await Promise.all(clients.map((client) => client.connect()));
    for (let step = 0; step < STEP_COUNT; step++) {
      const writer = random.pick(writers);
      if (writer.transaction !== null && random.chance(0.35)) await end(writer, random.chance(0.4));
      else
        await send(
          writer,
          partitions.map(() => random.pick([0, 0, 1, 1, 2])),
          'k',
        );
    }
    for (const writer of writers) await end(writer, false);
    const starts = partitions.map(() => random.below(40));
    await send(
      writers[0]!,
      partitions.map(() => 1),
      LAST_KEY,
    );
    await end(writers[0]!, true);
    // KafkaJS deletes only in topics whose metadata it has.
    await admin.fetchTopicOffsets(topic);
    await admin.deleteTopicRecords({
      topic,
      partitions: starts.map((start, partition) => ({ partition, offset: String(start) })),
    });
    return written.filter(({ offset, partition }) => offset >= starts[partition]!);
  } finally {
    await Promise.all(clients.map((client) => client.disconnect()));
  }
}
