/**
 * Five clients read generated histories of committed and aborted transactions, and must deliver exactly the committed
 * records. SEED=NUMBER selects another history. KafkaJS fails on Apache Kafka, whose order of aborted transactions it misreads.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { SeededRandom } from '../../tests/sim/random';
import { waitUntil } from '../../tests/support/wait';
import { buildGo, programOf } from '../go';
import { fetchJars, virtualMachine } from '../jvm';
import { runOk } from '../process';
import { prepareEnvironment, pythonOf } from '../python';
import { freshTopic, type Suite, type SuiteContext, sourceFolder } from '../suite';
import { createTopic } from '../topics';
import { LAST_KEY, PARTITION_COUNT, writeHistory } from './history';

const READ_TIMEOUT_MS = 150_000;

export const abortedSuite: Suite = {
  name: 'aborted',
  programs: ['go', 'java', 'mvn', 'python3'],
  timeoutMs: 900_000,
  prepare: async () => {
    await fetchJars('java');
    await prepareEnvironment('librdkafka');
    for (const name of ['franz-go', 'sarama']) await buildGo(name, programOf(name));
  },
  run,
};

/** Returns `PARTITION OFFSET` for each record that the application got. */
type Read = () => Promise<string[]>;

async function readWithProgram(command: string, args: readonly string[]): Promise<string[]> {
  const output = await runOk(command, args, { timeoutMs: READ_TIMEOUT_MS });
  return Array.from(output.matchAll(/^record \S+ (\d+ \d+)/gm), (match) => match[1]!);
}

async function readWithKafkajs(kafka: Kafka, topic: string): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: topic });
  const read: string[] = [];
  const unfinished = new Set(Array.from({ length: PARTITION_COUNT }, (_, partition) => partition));
  // A consumer that skips the last record still reports the batch that has it.
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
    if (Number(payload.offsetLag) === 0) unfinished.delete(payload.partition);
  });
  try {
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message, partition }) => void read.push(`${partition} ${message.offset}`),
    });
    await waitUntil('the end of all partitions', () => unfinished.size === 0, { timeoutMs: READ_TIMEOUT_MS });
    return read;
  } finally {
    await consumer.disconnect();
  }
}

async function run({ bootstrap, report }: SuiteContext): Promise<void> {
  process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
  const kafka = new Kafka({ brokers: [bootstrap], connectionTimeout: 30_000, logLevel: logLevel.NOTHING });
  const topic = freshTopic('aborted');
  await createTopic(bootstrap, topic, PARTITION_COUNT);
  const seed = Number(process.env.SEED ?? 1);
  const written = await writeHistory(kafka, topic, new SeededRandom(seed));
  const committed = new Set(
    written.filter(({ isCommitted }) => isCommitted).map(({ offset, partition }) => `${partition} ${offset}`),
  );
  const args = [bootstrap, topic, 'unused'];
  const goArgs = ['read-committed', bootstrap, topic, String(PARTITION_COUNT), LAST_KEY];
  const readers: Readonly<Record<string, Read>> = {
    Java: () =>
      readWithProgram('java', [
        ...virtualMachine('java', 512),
        join(sourceFolder('java'), 'ReadCommitted.java'),
        ...args,
      ]),
    librdkafka: () =>
      readWithProgram(pythonOf('librdkafka'), [
        '-B',
        join(sourceFolder('librdkafka'), 'read_committed.py'),
        ...args,
      ]),
    'franz-go': () => readWithProgram(programOf('franz-go'), goArgs),
    Sarama: () => readWithProgram(programOf('sarama'), goArgs),
    KafkaJS: () => readWithKafkajs(kafka, topic),
  };
  for (const [client, read] of Object.entries(readers)) {
    await report.case(
      `${client} delivers the ${committed.size} committed records of ${written.length} (seed ${seed})`,
      async () => {
        const delivered = await read();
        const rightCount = new Set(delivered.filter((record) => committed.has(record))).size;
        const [skippedCount, wrongCount] = [committed.size - rightCount, delivered.length - rightCount];
        assert.ok(
          skippedCount + wrongCount === 0,
          `it skips ${skippedCount} records, and delivers ${wrongCount} aborted or repeated ones`,
        );
      },
    );
  }
}
