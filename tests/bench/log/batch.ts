/**
 * One batch of 100 MB in a compacted topic: how long it blocks the event loop when it is appended and when it
 * is compacted, and how much memory both take.
 */
import { randomBytes } from 'node:crypto';
import { buildBatch, CompressionCode } from '../../../protocol/batch';
import type { Cluster } from '../../../src/client/cluster';
import { SoakBroker } from '../../soak/broker';
import { waitUntil } from '../../support/wait';
import { figure } from '../figure';
import { clusterAt } from '../group-load';
import { atMost, type CheckResult, plain } from '../verdicts';
import { createTopic, forgetPeak, type Part, pause, peakBytes, produce, sizeOf } from './load';

const PLAIN_SIZE_BYTES = 100e6;
const VALUE_SIZE_BYTES = 1000;
const STALL_MS_MAX = 50;
/** The batch before and after compaction, both plain and compressed, and the memory of the codec. */
const MEMORY_MB_MAX = 700;
const COMPACTED_WITHIN_MS = 60_000;
const codecs = ['zstd', 'gzip', 'lz4', 'snappy', 'none'] as const;

/**
 * Every key twice, so that half of the records are removed. Values are hexadecimal
 * digits, which compress to half.
 */
function largeBatch(codec: (typeof codecs)[number]): Buffer {
  const count = 2 * Math.floor(PLAIN_SIZE_BYTES / (VALUE_SIZE_BYTES + 20) / 2);
  const digits = Buffer.from(randomBytes(PLAIN_SIZE_BYTES / 2).toString('hex'));
  const records = Array.from({ length: count }, (_, number) => ({
    timestamp: Date.now(),
    key: Buffer.from(String(number % (count / 2))),
    value: digits.subarray(number * VALUE_SIZE_BYTES, (number + 1) * VALUE_SIZE_BYTES),
  }));
  return buildBatch({ records, compression: CompressionCode[codec] });
}

async function untilSmaller(cluster: Cluster, topic: string, sizeBytes: number): Promise<void> {
  const isSmaller = async () => (await sizeOf(cluster, topic)) <= sizeBytes;
  await waitUntil(`${topic} to be compacted`, isSmaller, { timeoutMs: COMPACTED_WITHIN_MS, intervalMs: 100 });
}

async function measure(broker: SoakBroker, codec: (typeof codecs)[number]): Promise<readonly CheckResult[]> {
  const cluster = clusterAt(broker.address);
  const pid = broker.child.pid!;
  const topic = `large-${codec}`;
  await createTopic(cluster, topic, 1, [
    'cleanup.policy=compact',
    'min.cleanable.dirty.ratio=0.01',
    `max.message.bytes=${PLAIN_SIZE_BYTES}`,
    'segment.ms=1000',
    `segment.bytes=${2 * PLAIN_SIZE_BYTES}`,
  ]);
  const batch = largeBatch(codec);
  const connection = await cluster.any();
  const restingMb = (await broker.settle()).rssBytes / 1e6;
  forgetPeak(pid);
  broker.reset();
  const sentAtMs = performance.now();
  await produce(connection, topic, [{ partition: 0, batch }]);
  const tookMs = performance.now() - sentAtMs;
  const taking = await broker.settle();
  const takingMb = peakBytes(pid) / 1e6;
  await pause(1100);
  forgetPeak(pid);
  broker.reset();
  // The segment has reached its age limit: this record starts the next one, so that
  // the batch can be compacted.
  const records = [{ timestamp: Date.now(), key: Buffer.from('last'), value: Buffer.from('x') }];
  await produce(connection, topic, [{ partition: 0, batch: buildBatch({ records }) }]);
  await untilSmaller(cluster, topic, batch.length * 0.7);
  const compacting = await broker.settle();
  const compactingMb = peakBytes(pid) / 1e6;
  await cluster.close();
  const size = `${figure(batch.length / 1e6)} MB ${codec === 'none' ? 'uncompressed' : `of ${codec}`}`;
  return [
    atMost(`${size}, compaction: longest stall`, compacting.ownDelayMaxMs, 'ms', STALL_MS_MAX),
    atMost(`${size}, compaction: memory above idle`, compactingMb - restingMb, 'MB', MEMORY_MB_MAX),
    atMost(`${size}, produce: longest stall`, taking.ownDelayMaxMs, 'ms', STALL_MS_MAX),
    plain(
      `${size}, produce: memory above idle, time to acknowledge`,
      `${figure(takingMb - restingMb)} MB, ${figure(tookMs)} ms`,
    ),
  ];
}

export const largeBatches: Part = async () => {
  const broker = await SoakBroker.start('log-batch', 0, ['log.cleaner.backoff.ms=200']);
  const rows: CheckResult[] = [];
  for (const codec of codecs) rows.push(...(await measure(broker, codec)));
  await broker.end('SIGTERM');
  return rows;
};
