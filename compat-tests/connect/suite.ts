import assert from 'node:assert/strict';
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Admin, ConfigResourceTypes, Kafka, logLevel } from 'kafkajs';
import { waitUntil } from '../../tests/support/wait';
import { fetchJars } from '../jvm';
import { Member } from '../kafkajs/members';
import type { Report } from '../report';
import { freshTopic, type Suite, type SuiteContext } from '../suite';
import { createAndWait, untilServed } from '../topics';
import { Worker } from './worker';

/**
 * Kafka Connect: a distributed worker with exactly-once sources, its file
 * connectors and those of MirrorMaker.
 */
export const connectSuite: Suite = {
  name: 'connect',
  expectedProblems: { 'member-disconnected': 'a case kills the worker, and with it the consumer of a sink' },
  programs: ['java', 'mvn'],
  timeoutMs: 900_000,
  prepare: () => fetchJars('connect'),
  run,
};

/** An open transaction of a killed worker may delay readers for a minute. */
const MOVED_WITHIN_MS = 120_000;

async function run({ bootstrap, report }: SuiteContext): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, retry: { retries: 3 } });
  const admin = kafka.admin();
  const worker = new Worker(bootstrap, freshTopic('connect'));
  const folder = mkdtempSync(join(tmpdir(), 'compat-connect-files-'));
  try {
    await admin.connect();
    await worker.start();
    await makesItsTopics(worker, admin, report);
    await movesFiles(worker, kafka, folder, report);
    await mirrors(worker, kafka, admin, report);
  } finally {
    await admin.disconnect();
    await worker.dispose();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function makesItsTopics(worker: Worker, admin: Admin, report: Report): Promise<void> {
  await report.case('the worker makes its three topics, which are compacted', async () => {
    const names = ['config', 'offset', 'status'].map((purpose) => `${worker.name}-${purpose}`);
    const partitions: number[] = [];
    for (const name of names) partitions.push(await untilServed(admin, name));
    assert.deepEqual(partitions, [1, 25, 5]);
    const { resources } = await admin.describeConfigs({
      includeSynonyms: false,
      resources: names.map((name) => ({ type: ConfigResourceTypes.TOPIC, name })),
    });
    for (const { configEntries } of resources) {
      const policy = configEntries.find(({ configName }) => configName === 'cleanup.policy');
      assert.equal(policy?.configValue, 'compact');
    }
  });
}

/** Copies a file into a topic, and the topic into another file, while the worker is restarted. */
async function movesFiles(worker: Worker, kafka: Kafka, folder: string, report: Report): Promise<void> {
  const topic = freshTopic('connect-lines');
  const [source, sink] = [join(folder, 'source.txt'), join(folder, 'sink.txt')];
  const written: string[] = [];
  const write = (count: number): void => {
    const lines = Array.from({ length: count }, (_, at) => `line ${written.length + at}`);
    written.push(...lines);
    appendFileSync(source, `${lines.join('\n')}\n`);
  };
  const moved = () => (existsSync(sink) ? readFileSync(sink, 'utf8').split('\n').slice(0, -1) : []);
  const arrives = () =>
    waitUntil('all lines', () => moved().length >= written.length, { timeoutMs: MOVED_WITHIN_MS });

  await report.case('a file source and a file sink move every line once', async () => {
    writeFileSync(source, '');
    write(5_000);
    const file = { 'connector.class': 'FileStreamSource', file: source, topic };
    await worker.connect('from-file', { ...file, 'exactly.once.support': 'required' });
    const isolation = { 'consumer.override.isolation.level': 'read_committed' };
    await worker.connect('to-file', {
      'connector.class': 'FileStreamSink',
      file: sink,
      topics: topic,
      ...isolation,
    });
    await arrives();
    assert.deepEqual(moved(), written);
  });

  await report.case('stopped and started again, the worker goes on where it was', async () => {
    await worker.stop();
    write(1_000);
    await worker.start();
    await arrives();
    assert.deepEqual(moved(), written);
  });

  await report.case('killed while it works, the worker leaves each line in the topic once', async () => {
    for (let turn = 0; turn < 100; turn++) {
      write(20);
      await delay(10);
      if (turn === 60) await worker.kill();
    }
    await worker.start();
    const reader = await Member.start(kafka, topic, { topics: [topic] });
    await waitUntil('all lines', () => reader.seen.length >= written.length, { timeoutMs: MOVED_WITHIN_MS });
    await reader.stop();
    assert.deepEqual(reader.values(), written);
  });
}

/** Mirrors topics within one cluster: the copies have other names. */
async function mirrors(worker: Worker, kafka: Kafka, admin: Admin, report: Report): Promise<void> {
  const topic = freshTopic('connect-mirrored');
  const copy = `primary.${topic}`;
  const common = {
    'source.cluster.alias': 'primary',
    'source.cluster.bootstrap.servers': worker.bootstrap,
    'target.cluster.alias': 'backup',
    'target.cluster.bootstrap.servers': worker.bootstrap,
    'key.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
    'value.converter': 'org.apache.kafka.connect.converters.ByteArrayConverter',
    'offset-syncs.topic.replication.factor': '1',
  };

  await report.case('MirrorMaker copies a topic, its partitions and its configs', async () => {
    const configEntries = [{ name: 'retention.ms', value: '123456789' }];
    await createAndWait(admin, { topic, numPartitions: 3, configEntries });
    const producer = kafka.producer();
    await producer.connect();
    const messages = Array.from({ length: 300 }, (_, at) => ({ partition: at % 3, value: `${at}` }));
    await producer.send({ topic, messages });
    await producer.disconnect();
    await worker.connect('mirror', {
      ...common,
      'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
      topics: topic,
      'replication.factor': '1',
      'offset.lag.max': '0',
    });
    const reader = await Member.start(kafka, copy, { topics: [copy] });
    await waitUntil('300 copies', () => reader.seen.length >= 300, { timeoutMs: MOVED_WITHIN_MS });
    await reader.stop();
    const topicPartition = ({ partition, value }: { partition: number; value: string }) =>
      `${partition} ${value}`;
    assert.deepEqual(reader.seen.map(topicPartition).sort(), messages.map(topicPartition).sort());
    const { resources } = await admin.describeConfigs({
      includeSynonyms: false,
      resources: [{ type: ConfigResourceTypes.TOPIC, name: copy }],
    });
    const retention = resources[0]?.configEntries.find(({ configName }) => configName === 'retention.ms');
    assert.equal(retention?.configValue, '123456789');
  });

  await report.case('MirrorMaker translates the positions of a group', async () => {
    const group = freshTopic('connect-mirrored-group');
    const reader = await Member.start(kafka, group, { topics: [topic] });
    await waitUntil('300 records', () => reader.seen.length >= 300);
    await reader.stop();
    const every = ['refresh.groups', 'sync.group.offsets', 'emit.checkpoints'];
    await worker.connect('checkpoints', {
      ...common,
      'connector.class': 'org.apache.kafka.connect.mirror.MirrorCheckpointConnector',
      groups: group,
      'sync.group.offsets.enabled': 'true',
      'checkpoints.topic.replication.factor': '1',
      ...Object.fromEntries(every.map((name) => [`${name}.interval.seconds`, '1'])),
    });
    const positions = async () => {
      const [translated] = await admin.fetchOffsets({ groupId: group, topics: [copy] });
      return translated!.partitions.map(({ offset }) => offset).join(' ');
    };
    await waitUntil('the positions', async () => (await positions()) === '100 100 100', {
      timeoutMs: MOVED_WITHIN_MS,
    });
  });
}
