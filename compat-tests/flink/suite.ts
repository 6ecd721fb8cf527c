/**
 * Flink's exactly-once sink keeps a transaction open from one checkpoint to the next, and its source commits offsets only
 * then. So a reader waits and a group stands still for 30 s at a time, although all is well.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { BrokerProcess } from '../../tests/support/broker-process';
import { waitUntil } from '../../tests/support/wait';
import { fastStart, fetchJars, jarFolder } from '../jvm';
import { runOk } from '../process';
import { cacheFolder, freshTopic, type Suite, type SuiteContext, sourceFolder } from '../suite';
import { createTopic } from '../topics';

const NAME = 'flink';
const CHECKPOINTS = 4;
const POLL = { timeoutMs: 300_000, intervalMs: 200 };

const classPath = (): string => [cacheFolder(NAME), join(jarFolder(NAME), '*')].join(delimiter);

export const flinkSuite: Suite = {
  name: NAME,
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 1_500_000,
  async prepare() {
    await fetchJars(NAME);
    const source = join(sourceFolder(NAME), 'Copy.java');
    await runOk('javac', ['-cp', classPath(), '-d', cacheFolder(NAME), source]);
  },
  run,
};

async function run({ bootstrap, report }: SuiteContext): Promise<void> {
  const [input, output] = [freshTopic('flink-input'), freshTopic('flink-output')];
  for (const topic of [input, output]) await createTopic(bootstrap, topic, 2);
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, connectionTimeout: 30_000 });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  // KafkaJS reads only committed records by default.
  const reader = kafka.consumer({ groupId: output });
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-flink-'));
  const job = new BrokerProcess({
    name: 'Flink',
    command: ['java', '-Xmx768M', ...fastStart(NAME), `-Djava.io.tmpdir=${folder}`, '-cp', classPath()],
    args: ['Copy', bootstrap, input, output],
  });
  const sent: string[] = [];
  const received: string[] = [];
  async function sendUntil(description: string, isDone: () => boolean): Promise<void> {
    const send = async (): Promise<boolean> => {
      sent.push(String(sent.length));
      await producer.send({ topic: input, messages: [{ value: sent.at(-1)! }] });
      return isDone() || !job.isRunning;
    };
    await waitUntil(description, send, POLL);
    assert.ok(job.isRunning, 'Flink has exited');
  }
  try {
    await producer.connect();
    await reader.subscribe({ topic: output, fromBeginning: true });
    await reader.run({ eachMessage: async ({ message }) => void received.push(String(message.value)) });
    await report.case(
      `each record arrives once through ${CHECKPOINTS} checkpoints`,
      async () => {
        // A record that is sent after one checkpoint has become visible can only arrive with a later one.
        for (let checkpoint = 1; checkpoint < CHECKPOINTS; checkpoint++) {
          const next = String(sent.length);
          await sendUntil(`checkpoint ${checkpoint}`, () => received.includes(next));
        }
        await waitUntil('the last checkpoint', () => received.length >= sent.length, POLL);
        assert.deepEqual(received.toSorted(), sent.toSorted());
      },
      CHECKPOINTS * POLL.timeoutMs,
    );
  } finally {
    await Promise.all([producer.disconnect(), reader.disconnect()]);
    await job.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}
