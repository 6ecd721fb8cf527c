/**
 * Ten thousand partitions with one record per second each: latency of acknowledgements during and between
 * checkpoints, size of the journal, and time to recover after `kill -9`.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildBatch } from '../../../protocol/batch';
import { SoakBroker } from '../../soak/broker';
import { folder } from '../brokers';
import { figure, printedRatio } from '../figure';
import { clusterAt } from '../group-load';
import { atMost, type CheckResult, plain } from '../verdicts';
import { createTopic, type Part, pause, produce } from './load';

const DATA = 'log-partitions';
const TOPIC = 'one-a-second';
const PARTITIONS = 10_000;
/** Partitions in a request of a producer with a linger of 10 ms. */
const PARTITIONS_PER_REQUEST = 100;
const JOURNAL_FILE_SIZE_BYTES = 64 << 20;
/** Makes a checkpoint every half minute. */
const SHORT_JOURNAL_FILE_SIZE_BYTES = 16 << 20;
const SHORT_S = 300;
const WARM_UP_S = 40;
const JOURNAL_FILES_MAX = 8;
const WINDOW_MS = 1000;
const QUIET_MS = 3000;
const READY_MS_MAX = 5000;
const RATIO_MAX = 2;

interface Window {
  readonly waitsMs: number[];
  /** False right after a checkpoint: the journal has space again, and the next one has not begun. */
  readonly hasCheckpoint: boolean;
}

const p99 = (windows: readonly Window[]): number => {
  const waitsMs = windows.flatMap((each) => each.waitsMs).sort((a, b) => a - b);
  return waitsMs[Math.floor(waitsMs.length * 0.99)] ?? 0;
};

class Watched {
  readonly windows: Window[] = [];
  journalBytes = 0;
  #manifest = 0;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  at(ms: number): Window {
    const number = Math.floor(ms / WINDOW_MS);
    while (this.windows.length <= number) {
      const sinceMs = this.windows.length * WINDOW_MS - this.#endedAtMs;
      this.windows.push({ waitsMs: [], hasCheckpoint: sinceMs < 0 || sinceMs > QUIET_MS });
    }
    return this.windows[number]!;
  }

  look(ms: number): void {
    const data = join(folder, DATA);
    const { ino } = statSync(join(data, 'manifest'));
    if (this.#manifest !== 0 && ino !== this.#manifest) this.#endedAtMs = ms;
    this.#manifest = ino;
    const files = readdirSync(data).filter((name) => name.startsWith('journal-'));
    this.journalBytes = files.reduce((sum, name) => sum + statSync(join(data, name)).size, 0);
  }
}

async function load(broker: SoakBroker, seconds: number): Promise<Watched> {
  const cluster = clusterAt(broker.address);
  const connection = await cluster.any();
  const records = [{ timestamp: Date.now(), key: null, value: Buffer.alloc(100, 'x') }];
  const batch = buildBatch({ records });
  const watched = new Watched();
  const startedAtMs = performance.now();
  const now = (): number => performance.now() - startedAtMs;
  const everyMs = (1000 * PARTITIONS_PER_REQUEST) / PARTITIONS;
  const sending = new Set<Promise<void>>();
  for (let request = 0; now() < seconds * 1000; request++) {
    // Counted from the time when it was due, so that a delayed request does not hide
    // the wait of those behind it.
    const dueAtMs = request * everyMs;
    if (dueAtMs > now()) await pause(dueAtMs - now());
    const first = (request * PARTITIONS_PER_REQUEST) % PARTITIONS;
    const portions = Array.from({ length: PARTITIONS_PER_REQUEST }, (_, at) => ({
      partition: first + at,
      batch,
    }));
    const sentAtMs = now();
    const sent: Promise<void> = produce(connection, TOPIC, portions).then(() => {
      watched.at(sentAtMs).waitsMs.push(now() - sentAtMs);
      sending.delete(sent);
    });
    sending.add(sent);
    if (request % 10 === 0) watched.look(now());
  }
  await Promise.all(sending);
  await cluster.close();
  return watched;
}

export const manyPartitions: Part = async ({ seconds }) => {
  const fileSizeBytes = seconds < SHORT_S ? SHORT_JOURNAL_FILE_SIZE_BYTES : JOURNAL_FILE_SIZE_BYTES;
  const settings = [`journal.file.bytes=${fileSizeBytes}`];
  const broker = await SoakBroker.start(DATA, 0, settings);
  const cluster = clusterAt(broker.address);
  await createTopic(cluster, TOPIC, PARTITIONS, []);
  await cluster.close();
  // Until the first checkpoint, which creates the files of all partitions.
  await load(broker, WARM_UP_S);
  await broker.settle();
  broker.reset();
  const { windows, journalBytes } = await load(broker, seconds);
  const { ownDelayMaxMs } = await broker.settle();
  const during = windows.filter((each) => each.hasCheckpoint);
  const others = windows.filter((each) => !each.hasCheckpoint);
  await broker.end('SIGKILL');
  const again = await SoakBroker.start(DATA, 0, settings);
  await again.end('SIGTERM');
  const ratio = printedRatio(p99(during), p99(others));
  const rows: CheckResult[] = [
    plain(
      `acknowledgement p99 in ${during.length} s with checkpoints, in ${others.length} s right after one`,
      `${figure(p99(during))} ms, ${figure(p99(others))} ms`,
    ),
    atMost('p99 with checkpoints ÷ p99 right after one', ratio, '×', RATIO_MAX, others.length >= 4),
    plain('longest stall', `${figure(ownDelayMaxMs)} ms`),
    atMost('journal size', journalBytes / 1e6, 'MB', (JOURNAL_FILES_MAX * fileSizeBytes) / 1e6),
    atMost('startup after `kill -9`', again.readyMs, 'ms', READY_MS_MAX),
  ];
  return rows;
};
