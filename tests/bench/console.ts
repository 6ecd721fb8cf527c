/**
 * `npm run bench -- console`: the console's cost while no page is open, the first records of a large topic in Chromium,
 * search and its effect on producers, and long lists. `--only` takes some of `rest`, `records` and `lists`.
 * It exits with 1 if a target is missed.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { launchBrowser, Tab } from '../../compat-tests/console/browser';
import { ProduceRequest, ProduceResponse } from '../../protocol';
import { buildBatch } from '../../protocol/batch';
import { commitOffsets } from '../../src/client/admin/groups';
import { createTopic, createTopics } from '../../src/client/admin/topics';
import { Cluster, parseBootstrap, pause } from '../../src/client/cluster';
import { check } from '../../src/client/errors';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { ConsoleClient } from '../support/console-client';
import { readOptions } from '../support/options';
import { median } from '../support/statistics';

const values = readOptions({ only: 'text', records: 'number', items: 'number', rounds: 'number' });
const RECORDS = values.records ?? 10_000_000;
const ROUNDS = values.rounds ?? 9;
const ITEMS = values.items ?? 10_000;
const PARTITIONS = 4;
const BATCH_RECORDS = 500;

const directory = mkdtempSync(join(tmpdir(), 'pyralog-console-'));
/** Below node_modules, so that its bundles find their dependencies. */
const bareBuild = resolve(`node_modules/.cache/pyralog/bare-${process.pid}`);

type Target = readonly [relation: '≤' | '≥', bound: number];

function show(name: string, value: number, unit: string, target?: Target): void {
  const isMet = target === undefined || (target[0] === '≤' ? value <= target[1] : value >= target[1]);
  if (!isMet) process.exitCode = 1;
  const note = target === undefined ? '' : `target ${target.join(' ')}${isMet ? '' : '  MISSED'}`;
  console.log(
    `${name.padEnd(56)}${value.toFixed(unit === '×' ? 3 : 1).padStart(9)} ${unit.padEnd(5)}${note}`,
  );
}

const start = (name: string, more: readonly string[] = [], build = 'dist'): Promise<BrokerProcess> =>
  startBrokerProcess({
    command: [process.execPath, join(build, 'pyralog.js'), 'start'],
    args: ['--port', '0', '--admin-port', '0', '--data-dir', join(directory, name), ...more],
  });

const residentMb = ({ child }: BrokerProcess): number =>
  Number(execFileSync('ps', ['-o', 'rss=', '-p', `${child.pid}`])) / 1024;

async function timed(run: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await run();
  return performance.now() - startedMs;
}

const connect = ({ address }: BrokerProcess): Cluster =>
  new Cluster({ bootstrap: parseBootstrap(address)!, clientId: 'bench', timeoutMs: 120_000 });

/** No setting turns the statistics of clients off. In this copy of the build, connections have none to update. */
function writeBareBuild(): void {
  cpSync('dist', bareBuild, { recursive: true });
  const file = join(bareBuild, 'start.js');
  const parts = readFileSync(file, 'utf8').split(/\w+\.info\.activity = .*\.clients\.opened\(.*\);/);
  assert.equal(parts.length, 2, 'start.js must create the statistics of a connection in one place');
  writeFileSync(file, parts.join(''));
}

const VARIANTS = [
  { mode: 'off', build: 'dist' },
  { mode: 'auto', build: 'dist' },
  { mode: 'off', build: bareBuild },
] as const;
const [OFF, AUTO, BARE] = [0, 1, 2];

/** Each variant has each position equally often, and none runs twice in a row, which would favour it. */
const orderOf = (round: number): number[] => VARIANTS.map((_, at) => (round + at) % VARIANTS.length);

async function eventCount(broker: BrokerProcess): Promise<number> {
  const { events } = await new ConsoleClient(await broker.adminPort()).call('events', { limit: 1_000 });
  return events.reduce((sum, { count }) => sum + count, 0);
}

/** The variants take turns of 100 ms, so that a change in the machine's speed affects all. */
async function atRest(): Promise<void> {
  writeBareBuild();
  const samples = VARIANTS.map(() => ({ times: [] as number[], sizes: [] as number[] }));
  const turns: number[][] = [];
  let events = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const brokers: BrokerProcess[] = [];
    for (const at of orderOf(round)) {
      const { build, mode } = VARIANTS[at]!;
      const broker = await start(`${at}-${round}`, ['--override', `console.mode=${mode}`], build);
      await broker.adminPort();
      samples[at]!.times.push(Number((await broker.waitForLog(/"startMs":(\d+)/))[1]));
      samples[at]!.sizes.push(residentMb(broker));
      brokers[at] = broker;
    }
    const clusters = brokers.map(connect);
    for (const at of orderOf(round)) {
      await createTopic(
        clusters[at]!,
        { name: 'probe', partitions: 1, replicationFactor: 1, configs: [] },
        false,
      );
      await produceRate(clusters[at]!, 700);
    }
    for (let turn = 0; turn < 21; turn++) {
      const rates: number[] = [];
      for (const at of orderOf(turn)) rates[at] = await produceRate(clusters[at]!, 100);
      turns.push(rates);
    }
    // Only now, because counting loads the console.
    const before = await eventCount(brokers[AUTO]!);
    await produceRate(clusters[AUTO]!, 100);
    events += (await eventCount(brokers[AUTO]!)) - before;
    for (const cluster of clusters) cluster.destroy();
    await Promise.all(brokers.map((broker) => broker.kill()));
    for (const at of VARIANTS.keys()) rmSync(join(directory, `${at}-${round}`), { recursive: true });
  }
  const [offMs, offMb] = [median(samples[OFF]!.times), median(samples[OFF]!.sizes)];
  show('start, console.mode=off', offMs, 'ms');
  show('  auto against off', median(samples[AUTO]!.times) / offMs, '×', ['≤', 1.1]);
  show('memory, console.mode=off', offMb, 'MB');
  show('  auto against off', median(samples[AUTO]!.sizes) / offMb, '×', ['≤', 1.02]);
  const against = (other: number): number => median(turns.map((rates) => rates[AUTO]! / rates[other]!));
  show(`produce, auto against off, median of ${turns.length} turns`, against(OFF), '×', ['≥', 0.98]);
  show('  against a build without the statistics of clients', against(BARE), '×', ['≥', 0.98]);
  show('  events recorded while producing', events, '', ['≤', 0]);
}

/** Of small requests, in which a cost per request shows most. */
async function produceRate(cluster: Cluster, durationMs: number): Promise<number> {
  const batch = batchOf(10);
  const endMs = performance.now() + durationMs;
  let count = 0;
  const loop = async (): Promise<void> => {
    for (; performance.now() < endMs; count++) await send(cluster, 'probe', 0, batch);
  };
  await Promise.all(Array.from({ length: 64 }, loop));
  return (1000 * count) / (durationMs + performance.now() - endMs);
}

const batchOf = (count: number): Buffer =>
  buildBatch({
    records: Array.from({ length: count }, (_, at) => ({
      timestamp: Date.now(),
      key: Buffer.from(`order-${at}`),
      value: Buffer.from(
        JSON.stringify({
          id: at,
          customer: `customer-${at * 7919}`,
          state: 'shipped',
          total: at / 4,
          city: 'Lisbon',
        }),
      ),
    })),
  });

async function send(cluster: Cluster, name: string, index: number, records: Buffer): Promise<void> {
  const { responses } = await (await cluster.any()).send(
    { request: ProduceRequest, response: ProduceResponse, versionMax: 12 },
    {
      transactionalId: null,
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name, partitionData: [{ index, records }] }],
    },
  );
  check(responses[0]!.partitionResponses[0]!.errorCode, name);
}

/** Of single records with acks=all, sent while `work` runs. */
async function producerP99(cluster: Cluster, work: Promise<unknown>): Promise<number> {
  let isOver = false;
  const ended = work.finally(() => {
    isOver = true;
  });
  const record = batchOf(1);
  const times: number[] = [];
  do {
    times.push(await timed(() => send(cluster, 'probe', 0, record)));
    await pause(1);
  } while (!isOver);
  await ended;
  return times.sort((left, right) => left - right)[Math.floor(0.99 * times.length)]!;
}

async function withTab(broker: BrokerProcess, use: (tab: Tab) => Promise<void>): Promise<void> {
  const browser = await launchBrowser();
  try {
    await use(await Tab.open(browser, `http://localhost:${await broker.adminPort()}/`));
  } finally {
    await browser.close();
  }
}

/** In the page: the time from `action` to the frame after `condition` has become true. */
const untilShown = (tab: Tab, action: string, condition: string): Promise<number> =>
  tab.page.evaluate(`new Promise((resolve) => {
    const startMs = performance.now();
    ${action};
    const check = () => requestAnimationFrame(${condition} ? () => resolve(performance.now() - startMs) : check);
    check();
  })`);

const untilRows = (tab: Tab, path: string, table: string): Promise<number> =>
  untilShown(
    tab,
    `location.hash = '#/${path}'`,
    `document.querySelector('.table[aria-label=${table}] tbody tr')`,
  );

async function largeTopic(broker: BrokerProcess, cluster: Cluster): Promise<void> {
  for (const name of ['orders', 'probe'])
    await createTopic(cluster, { name, partitions: PARTITIONS, replicationFactor: 1, configs: [] }, false);
  for (let sent = 0; sent < RECORDS; sent += 40 * BATCH_RECORDS) {
    const batch = batchOf(BATCH_RECORDS);
    await Promise.all(Array.from({ length: 40 }, (_, at) => send(cluster, 'orders', at % PARTITIONS, batch)));
  }
  await withTab(broker, async (tab) => {
    await tab.visit('topics');
    // Chromium is still starting its other processes.
    await pause(2_000);
    const times: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await untilRows(tab, 'topics', 'Topics');
      times.push(await untilRows(tab, 'topics/orders', 'Records'));
    }
    show(`records visible in a topic of ${RECORDS}, first time`, times[0]!, 'ms', ['≤', 300]);
    show('  median', median(times), 'ms');
  });
  const api = new ConsoleClient(await broker.adminPort());
  const idleMs = await producerP99(cluster, pause(3_000));
  show("producer's p99 without a search", idleMs, 'ms');
  for (const query of ['refunded', 'key:1000', 'value.total>1000', 'value.city:Porto']) {
    let bytes = 0;
    const searching = timed(async () => {
      bytes = (await api.stream('search', { query, topics: ['orders'] })).at(-1)!.progress.scannedBytes;
    });
    const p99 = await producerP99(cluster, searching);
    show(`search for ${query}`, bytes / 1000 / (await searching), 'MB/s', ['≥', 200]);
    show("  added to the producer's p99", p99 - idleMs, 'ms', ['≤', 5]);
  }
}

/** Scrolls by three rows in each frame, for long enough that the list is refreshed meanwhile. */
const FRAME_TIMES = `new Promise((resolve) => {
  const times = [];
  let lastMs = performance.now();
  const step = () => {
    times.push(performance.now() - lastMs);
    lastMs = performance.now();
    document.querySelector('.table.main').scrollTop += 84;
    if (times.length < 300) requestAnimationFrame(step);
    else resolve(times.sort((left, right) => left - right));
  };
  requestAnimationFrame(step);
})`;

async function longLists(broker: BrokerProcess, cluster: Cluster): Promise<void> {
  const batch = batchOf(BATCH_RECORDS);
  for (let first = 0; first < ITEMS; first += 500) {
    const numbers = Array.from({ length: 500 }, (_, at) => first + at);
    await createTopics(
      cluster,
      numbers.map((at) => ({ name: `topic-${at}`, partitions: 1, replicationFactor: 1, configs: [] })),
    );
    await send(cluster, `topic-${first}`, 0, batch);
    // Each group stands at a record of its own.
    await Promise.all(
      numbers.map((at) =>
        commitOffsets(cluster, `group-${at}`, [
          { topic: `topic-${first}`, partition: 0, offset: at - first },
        ]),
      ),
    );
  }
  await withTab(broker, async (tab) => {
    await tab.visit('search');
    await tab.sees('h1', 'Search');
    for (const table of ['Topics', 'Groups']) {
      show(`${ITEMS} ${table.toLowerCase()} visible`, await untilRows(tab, table.toLowerCase(), table), 'ms');
      const frames = await tab.page.evaluate<number[]>(FRAME_TIMES);
      show('  frame while scrolling, median', median(frames), 'ms', ['≤', 20]);
      show('  frame while scrolling, p99', frames[Math.floor(0.99 * frames.length)]!, 'ms');
      const type = `const box = document.querySelector('[type=search]'); box.value = '-4'; box.dispatchEvent(new Event('input'))`;
      const isFiltered = `!document.querySelector('.status').textContent.replace(',', '').startsWith('${ITEMS} ')`;
      show('  filter', await untilShown(tab, type, isFiltered), 'ms');
    }
  });
}

async function main(): Promise<void> {
  const isChosen = (name: string): boolean => values.only?.split(',').includes(name) ?? true;
  if (isChosen('rest')) await atRest();
  for (const [name, run] of Object.entries({ records: largeTopic, lists: longLists })) {
    if (!isChosen(name)) continue;
    const broker = await start(name);
    const cluster = connect(broker);
    try {
      await run(broker, cluster);
    } finally {
      cluster.destroy();
      await broker.kill();
    }
  }
}

void main().finally(() => {
  for (const folder of [directory, bareBuild]) rmSync(folder, { recursive: true, force: true });
});
