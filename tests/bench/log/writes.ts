/**
 * Measures how many bytes the broker writes to disk for each byte from clients, by the counters of the
 * system; and the storage engine alone: synced batches per second into one, a hundred and a thousand logs.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runOk } from '../../../compat-tests/process';
import { SoakBroker } from '../../soak/broker';
import { batchOf } from '../../soak/overload-load';
import { folder, restDisk } from '../brokers';
import { figure, printedRatio } from '../figure';
import { clusterAt } from '../group-load';
import { atLeast, type CheckResult, plain } from '../verdicts';
import { createTopic, type Part, produce } from './load';

const IN_FLIGHT = 64;
const WARM_UP_S_MAX = 10;
const BATCHES_MIN = 100_000;
const MANY_AGAINST_ONE_MIN = 0.7;

/** Bytes that a process has written, including those still in the page cache. */
const writtenBytes = (pid: number): number =>
  Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1]);

async function amplification(
  seconds: number,
  partitions: number,
  sizeBytes: number,
  max: number,
): Promise<CheckResult> {
  const broker = await SoakBroker.start('log-writes');
  const cluster = clusterAt(broker.address);
  const topic = `of-${partitions}`;
  await createTopic(cluster, topic, partitions, []);
  const connection = await cluster.any();
  const batch = batchOf(sizeBytes);
  const load = async (durationS: number): Promise<number> => {
    const untilMs = performance.now() + durationS * 1000;
    let count = 0;
    const lane = async (): Promise<void> => {
      while (performance.now() < untilMs)
        await produce(connection, topic, [{ partition: count++ % partitions, batch }]);
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
    await restDisk();
    return count * batch.length;
  };
  // Journal files are filled with zeros only once, when they are created.
  await load(Math.min(WARM_UP_S_MAX, seconds));
  const before = writtenBytes(broker.child.pid!);
  const sentBytes = await load(seconds);
  const ratio = (writtenBytes(broker.child.pid!) - before) / sentBytes;
  await cluster.close();
  await broker.end('SIGTERM');
  return {
    what: `write amplification, ${partitions} partitions × ${sizeBytes / 1024} KiB, ${figure(sentBytes / 1e6)} MB`,
    value: `${ratio.toFixed(2)} ×`,
    bound: `≤ ${max} ×`,
    isMet: ratio <= max,
  };
}

/** Synced batches of 4 KiB per second. */
async function storageAlone(logs: number, inFlight: number, seconds: number): Promise<number> {
  const directory = join(folder, `storage-${logs}-${inFlight}`);
  const args = ['--logs', String(logs), '--in-flight', String(inFlight), '--seconds', String(seconds)];
  const told = await runOk(
    'node',
    ['tests/support/run.cjs', 'tests/bench/log/storage-append.ts', directory, ...args],
    { timeoutMs: 300_000 },
  );
  return Number(/^(\d+) appends\/s/m.exec(told)![1]);
}

export const writes: Part = async ({ seconds }) => {
  const shareS = Math.min(20, seconds / 4);
  const rows = [
    await amplification(shareS, 100, 4 << 10, 2.3),
    await amplification(shareS, 4, 256 << 10, 1.1),
  ];
  const hundred = await storageAlone(100, 16, shareS / 2);
  const one = await storageAlone(1, 2000, shareS / 2);
  const thousand = await storageAlone(1000, 2, shareS / 2);
  return [
    ...rows,
    atLeast('engine alone, 100 logs, 4 KiB batches', hundred, 'batches/s', BATCHES_MIN),
    plain(
      'engine alone, 2,000 batches in flight: batches/s with 1 log, with 1,000 logs',
      `${figure(one)}, ${figure(thousand)}`,
    ),
    atLeast('engine alone, 1,000 logs ÷ 1 log', printedRatio(thousand, one), '×', MANY_AGAINST_ONE_MIN),
  ];
};
