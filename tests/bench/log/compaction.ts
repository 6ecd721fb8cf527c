/** Compares how fast this broker and Apache Kafka compact a log in which each key occurs many times. */
import { buildBatch } from '../../../protocol/batch';
import { alterTopic } from '../../../src/client/admin/topics';
import { SoakBroker } from '../../soak/broker';
import { restDisk } from '../brokers';
import { figure, printedRatio } from '../figure';
import { clusterAt } from '../group-load';
import { startKafka } from '../kafka';
import { atLeast, atMost, type CheckResult, plain } from '../verdicts';
import { createTopic, forgetPeak, type Part, pause, peakBytes, produce, sizeOf } from './load';

const TOPIC = 'compacted';
const SIZE_BYTES = 256e6;
const VALUE_SIZE_BYTES = 200;
const RECORDS_PER_BATCH = 1000;
const KEYS = 250_000;
const IN_FLIGHT = 8;
const settings = ['log.cleaner.backoff.ms=100'];
/** Sizes that stay the same for this time are final. */
const STILL_MS = 3000;
/** The offset map (`log.cleaner.dedupe.buffer.size`), and the memory of the load itself. */
const MEMORY_MB_MAX = 134 + 100;

interface Cleaned {
  readonly megabytesPerS: number;
  readonly recordsPerS: number;
  readonly leftShare: number;
}

function* batches(): Generator<Buffer> {
  const value = Buffer.alloc(VALUE_SIZE_BYTES, 'x');
  for (let sizeBytes = 0, at = 0; sizeBytes < SIZE_BYTES; ) {
    const records = Array.from({ length: RECORDS_PER_BATCH }, () => ({
      // The stride has no common divisor with KEYS: each key occurs equally often, and far apart.
      key: Buffer.from(`key ${(at++ * 7919) % KEYS}`),
      timestamp: Date.now(),
      value,
    }));
    const batch = buildBatch({ records });
    sizeBytes += batch.length;
    yield batch;
  }
}

async function clean(address: string): Promise<Cleaned> {
  const cluster = clusterAt(address);
  // Delays compaction until all records are written.
  const lag = 'min.compaction.lag.ms';
  await createTopic(cluster, TOPIC, 1, [
    'cleanup.policy=compact',
    'min.cleanable.dirty.ratio=0.01',
    'segment.bytes=33554432',
    `${lag}=86400000`,
  ]);
  const connection = await cluster.any();
  const all = batches();
  let batchCount = 0;
  const lane = async (): Promise<void> => {
    for (const batch of all) {
      batchCount++;
      await produce(connection, TOPIC, [{ partition: 0, batch }]);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
  await restDisk();
  const fullBytes = await sizeOf(cluster, TOPIC);
  const startedAtMs = performance.now();
  await alterTopic(cluster, TOPIC, [{ operation: 'set', key: lag, value: '0' }]);
  let [leftBytes, changedAtMs] = [fullBytes, startedAtMs];
  while (leftBytes === fullBytes || performance.now() - changedAtMs < STILL_MS) {
    await pause(20);
    const nowBytes = await sizeOf(cluster, TOPIC);
    if (nowBytes !== leftBytes) [leftBytes, changedAtMs] = [nowBytes, performance.now()];
    if (performance.now() - startedAtMs > 120_000) throw new Error('the topic is not compacted');
  }
  await cluster.close();
  const seconds = (changedAtMs - startedAtMs) / 1000;
  return {
    megabytesPerS: fullBytes / 1e6 / seconds,
    recordsPerS: (batchCount * RECORDS_PER_BATCH) / seconds,
    leftShare: leftBytes / fullBytes,
  };
}

const told = ({ megabytesPerS, recordsPerS, leftShare }: Cleaned): string =>
  `${figure(megabytesPerS)} MB/s, ${figure(recordsPerS)} keys/s, ${figure(100 * leftShare)} % left`;

export const compaction: Part = async ({ withKafka }) => {
  const broker = await SoakBroker.start('log-compaction', 0, settings);
  const pid = broker.child.pid!;
  const restingMb = (await broker.settle()).rssBytes / 1e6;
  forgetPeak(pid);
  const ours = await clean(broker.address);
  const peakMb = peakBytes(pid) / 1e6 - restingMb;
  await broker.end('SIGTERM');
  const rows: CheckResult[] = [
    plain(`${figure(SIZE_BYTES / 1e6)} MB with ${figure(KEYS)} keys compacted`, told(ours)),
    atMost('peak memory above idle, including the load', peakMb, 'MB', MEMORY_MB_MAX),
  ];
  if (!withKafka) return rows;
  const kafka = await startKafka('log-compaction-kafka', 1, settings);
  const theirs = await clean(kafka.addresses);
  await kafka.stop();
  rows.push(plain('Apache Kafka, compacting the same data', told(theirs)));
  rows.push(
    atLeast('throughput, Pyralog ÷ Kafka', printedRatio(ours.megabytesPerS, theirs.megabytesPerS), '×', 1),
  );
  return rows;
};
