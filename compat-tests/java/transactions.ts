import assert from 'node:assert/strict';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { Running } from './running';
import { lines, programOk, type Tools } from './tools';

/** Each case starts several processes, which takes long on a busy machine. */
const CASE_MS_MAX = 600_000;

/** Transactions of the Java clients, the tools that look after them, and Kafka Streams. */
export async function transactions(tools: Tools, report: Report): Promise<void> {
  const cases: readonly (readonly [string, (tools: Tools) => Promise<void>])[] = [
    ['a transactional copier that aborts at random copies each record once', copies],
    ['kafka-transactions: an open transaction is listed, described, not hanging, aborted', administers],
    ['Kafka Streams counts each word exactly once, though it dies on the way', countsWords],
  ];
  for (const [name, body] of cases) await report.case(name, () => body(tools), CASE_MS_MAX);
}

async function copies(tools: Tools): Promise<void> {
  const [source, sink] = [freshTopic('java-copied'), freshTopic('java-copy')];
  await tools.create(source, 1);
  await tools.create(sink, 1);
  const values = Array.from({ length: 1_000 }, (_, at) => String(at));
  await tools.produce(
    source,
    values.map((value) => `key|${value}`),
  );
  await tools.copy([
    '--input-topic',
    source,
    '--input-partition',
    '0',
    '--output-topic',
    sink,
    '--consumer-group',
    sink,
    '--transactional-id',
    sink,
    '--transaction-size',
    '50',
    '--enable-random-aborts',
    '--use-group-metadata',
  ]);
  assert.deepEqual(await committed(tools, sink, values.length), values);
}

async function countsWords(tools: Tools): Promise<void> {
  const [source, sink] = [freshTopic('java-words'), freshTopic('java-word-counts')];
  await tools.create(source, 2);
  await tools.create(sink, 2);
  const words = ['to', 'be', 'or', 'not', 'to', 'be'];
  const times = 50;
  await tools.produce(
    source,
    Array.from({ length: times }, (_, at) => `${at}|${words.join(' ')}`),
  );
  const count = (total: number, end: 'halt' | 'close') =>
    programOk('WordCount.java', [tools.bootstrap, source, sink, String(total), end]);
  await count(words.length * 10, 'halt');
  const counted = lines(await count(words.length * times, 'close'));
  for (const word of new Set(words)) {
    const total = times * words.filter((other) => other === word).length;
    assert.deepEqual(
      counted.filter((line) => line.startsWith(`${word} `)),
      Array.from({ length: total }, (_, at) => `${word} ${at + 1}`),
    );
  }
}

async function committed(tools: Tools, topic: string, count: number): Promise<readonly string[]> {
  return lines(
    await tools.ok('kafka-console-consumer', [
      '--topic',
      topic,
      '--from-beginning',
      '--isolation-level',
      'read_committed',
      '--max-messages',
      String(count),
      '--timeout-ms',
      '30000',
    ]),
  );
}

async function administers(tools: Tools): Promise<void> {
  const topic = freshTopic('java-transactions');
  await tools.create(topic, 1);
  const request = (...args: readonly string[]) => tools.command('kafka-transactions', args);
  const writer = new Running(tools, 'kafka-producer-perf-test', [
    '--topic',
    topic,
    '--num-records',
    '100000',
    '--record-size',
    '100',
    '--throughput',
    '50',
    '--transactional-id',
    topic,
    '--transaction-duration-ms',
    '600000',
    '--command-property',
    'transaction.timeout.ms=600000',
  ]);
  try {
    const producers = async () =>
      lines(await request('describe-producers', '--topic', topic, '--partition', '0'));
    const opened = await waitUntil('an open transaction', async () => {
      const [, row] = await producers();
      // ProducerId, ProducerEpoch, LatestCoordinatorEpoch, LastSequence, LastTimestamp,
      // CurrentTransactionStartOffset
      const start = row?.trim().split(/\s+/).at(-1);
      return start === undefined || start === 'None' ? null : start;
    });
    assert.equal(opened, '0');
    assert.match(await request('list'), new RegExp(`${topic}\\s+\\d+\\s+\\d+\\s+Ongoing`));
    assert.match(
      await request('describe', '--transactional-id', topic),
      new RegExp(`${topic}\\s.*Ongoing\\s+600000\\s.*${topic}-0`),
    );
    // An open transaction that its coordinator knows does not count as hanging.
    const hanging = await request('find-hanging', '--topic', topic, '--max-transaction-timeout', '0');
    assert.doesNotMatch(hanging, new RegExp(`${topic}\\s+0\\s`));
    await request('abort', '--topic', topic, '--partition', '0', '--start-offset', opened);
    await waitUntil('an aborted transaction', async () => {
      const [, row] = await producers();
      const start = row?.trim().split(/\s+/).at(-1);
      return start === opened ? null : true;
    });
  } finally {
    writer.kill();
  }
  await request('forceTerminateTransaction', '--transactionalId', topic);
  await waitUntil('no open transaction any more', async () =>
    /Empty|Complete/.test(await request('describe', '--transactional-id', topic)) ? true : null,
  );
}
