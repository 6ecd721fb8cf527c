/**
 * Measures embedded brokers: the time of a start, the memory left after many starts, the cost of a scrape
 * with 10,000 partitions. `npm run bench -- embed` builds the package first and uses it as installed.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTopics } from '../../src/client/admin/topics';
import { Cluster } from '../../src/client/cluster';
import type { Broker as BrokerClass } from '../../src/embedded';

const ROUNDS = 100;
const LEAK_ROUNDS = 500;
const TARGET_MS = 50;

const quantile = (sorted: readonly number[], part: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))]!;
const ms = (value: number): string => `${value.toFixed(1)} ms`;
const mb = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

function memory(): { rss: number; heapUsed: number; arrayBuffers: number } {
  (globalThis as { gc?: () => void }).gc?.();
  return process.memoryUsage();
}

async function main(): Promise<void> {
  const beforeImportMs = performance.now();
  const { Broker } = require(join(process.cwd(), 'dist/index.js')) as { readonly Broker: typeof BrokerClass };
  const importedMs = performance.now() - beforeImportMs;
  const firstAtMs = performance.now();
  const first = await Broker.start();
  const firstMs = performance.now() - firstAtMs;
  await first.stop();

  const starts: number[] = [];
  const stops: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const atMs = performance.now();
    const broker = await Broker.start();
    const startedMs = performance.now();
    await broker.stop();
    starts.push(startedMs - atMs);
    stops.push(performance.now() - startedMs);
  }
  starts.sort((left, right) => left - right);
  stops.sort((left, right) => left - right);

  const before = memory();
  for (let round = 0; round < LEAK_ROUNDS; round++) await (await Broker.start()).stop();
  await new Promise((turn) => setTimeout(turn, 100));
  const after = memory();
  const handles = process.getActiveResourcesInfo().filter((name) => !/^(TTY|Pipe)Wrap$/.test(name));

  const many = await Promise.all(Array.from({ length: 50 }, () => Broker.start()));
  const withMany = memory();
  await Promise.all(many.map((broker) => broker.stop()));

  console.log(`Node ${process.version}, ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'})\n`);
  const rows = [
    ['loading the package', ms(importedMs)],
    ['first start of the process', ms(firstMs)],
    [
      `start in a warm process, p50 / p90 / max of ${ROUNDS} (target: ${TARGET_MS} ms)`,
      `${ms(quantile(starts, 0.5))} / ${ms(quantile(starts, 0.9))} / ${ms(starts.at(-1)!)}`,
    ],
    ['stop, p50 / max', `${ms(quantile(stops, 0.5))} / ${ms(stops.at(-1)!)}`],
    [
      `left behind by ${LEAK_ROUNDS} starts and stops: heap / buffers / handles`,
      `${mb(after.heapUsed - before.heapUsed)} / ${mb(after.arrayBuffers - before.arrayBuffers)} / ${handles.length}`,
    ],
    [
      'each of 50 brokers at once: heap / resident memory',
      `${mb((withMany.heapUsed - after.heapUsed) / 50)} / ${mb((withMany.rss - after.rss) / 50)}`,
    ],
    ...(await states(Broker)),
    ...(await advance(Broker)),
    ...(await scrape(Broker)),
  ];
  for (const [what, value] of rows) console.log(`| ${what} | ${value} |`);
  if (quantile(starts, 0.5) > TARGET_MS || handles.length > 0) process.exitCode = 1;
}

/**
 * The most processor time of one turn of the event loop: how long it would delay clients on an idle machine.
 * Wall clock time would include other programs.
 */
class LongestTurn {
  longestMs = 0;
  #isOn = false;

  start(): void {
    this.#isOn = true;
    let before = process.cpuUsage();
    const turn = (): void => {
      if (!this.#isOn) return;
      const { user, system } = process.cpuUsage(before);
      this.longestMs = Math.max(this.longestMs, (user + system) / 1000);
      before = process.cpuUsage();
      setImmediate(turn);
    };
    setImmediate(turn);
  }

  stop(): void {
    this.#isOn = false;
  }
}

/** How long a test waits for a known state, with a topic of a few records. */
async function states(Broker: typeof BrokerClass): Promise<string[][]> {
  const rows: string[][] = [];
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-bench-'));
  const seed = [
    { topic: 'orders', partitions: 3 },
    ...Array.from({ length: 100 }, () => ({ topic: 'orders', value: 'x' })),
  ];
  for (const storage of ['memory', { directory }] as const) {
    const broker = await Broker.start({ storage, seed });
    await broker.test.snapshot('base');
    for (const [word, act] of [
      ['snapshot', () => broker.test.snapshot('base')],
      ['restore', () => broker.test.restore('base')],
      ['reset', () => broker.test.reset()],
    ] as const) {
      const times: number[] = [];
      for (let round = 0; round < 40; round++) {
        const atMs = performance.now();
        await act();
        times.push(performance.now() - atMs);
      }
      times.sort((left, right) => left - right);
      const where = storage === 'memory' ? 'in memory (target: 5 ms)' : 'in a directory (target: 100 ms)';
      rows.push([
        `${word} ${where}, p50 / p90 of 40`,
        `${ms(quantile(times, 0.5))} / ${ms(quantile(times, 0.9))}`,
      ]);
    }
    await broker.stop();
  }
  rmSync(directory, { recursive: true, force: true });
  return rows;
}

/** How long a year takes on an idle broker with ten topics, their records, and a group that has offsets. */
async function advance(Broker: typeof BrokerClass): Promise<string[][]> {
  const rows: string[][] = [];
  const seed = Array.from({ length: 10 }, (_, at) => `t${at}`).flatMap((topic) => [
    { topic, partitions: 3 },
    { topic, partition: 0, value: 'x' },
    { group: 'shipping', topic, partition: 0, offset: 1 },
  ]);
  for (const nodes of [1, 3]) {
    const times: number[] = [];
    for (let round = 0; round < 5; round++) {
      const broker = await Broker.start({ nodes, seed });
      const atMs = performance.now();
      await broker.test.advance('365d');
      times.push(performance.now() - atMs);
      await broker.stop();
    }
    times.sort((left, right) => left - right);
    const where = nodes === 1 ? 'one broker (target: 100 ms)' : 'three brokers';
    rows.push([
      `advance by a year, ${where}, p50 / max of 5`,
      `${ms(quantile(times, 0.5))} / ${ms(times.at(-1)!)}`,
    ]);
  }
  return rows;
}

async function scrape(Broker: typeof BrokerClass): Promise<string[][]> {
  const broker = await Broker.start({ adminPort: 0 });
  const { host, port } = broker;
  const cluster = new Cluster({ bootstrap: [{ host, port }], clientId: 'bench', timeoutMs: 120_000 });
  const topics = Array.from({ length: 100 }, (_, at) => ({
    name: `t${at}`,
    partitions: 100,
    replicationFactor: 1,
    configs: [],
  }));
  for (const topic of topics) await createTopics(cluster, [topic]);
  await cluster.close();
  // Waits for the writes that follow the creation, and for the garbage of earlier rounds.
  await new Promise((turn) => setTimeout(turn, 3_000));
  memory();
  const times: number[] = [];
  let sizeBytes = 0;
  const turns = new LongestTurn();
  for (let round = 0; round < 6; round++) {
    // The first round compiles the code.
    if (round === 1) turns.start();
    const atMs = performance.now();
    sizeBytes = await body(broker.adminPort!);
    if (round > 0) times.push(performance.now() - atMs);
  }
  turns.stop();
  await broker.stop();
  times.sort((left, right) => left - right);
  return [
    ['scrape of 10,000 partitions, p50 of 5, size', `${ms(quantile(times, 0.5))}, ${mb(sizeBytes)}`],
    ['longest turn of the event loop meanwhile, in CPU time', ms(turns.longestMs)],
  ];
}

function body(port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path: '/metrics', agent: false }, (response) => {
      let sizeBytes = 0;
      response.on('data', (chunk: Buffer) => {
        sizeBytes += chunk.length;
      });
      response.on('end', () => resolve(sizeBytes));
    }).on('error', reject);
  });
}

void main();
