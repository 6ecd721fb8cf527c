/** `npm run bench -- console`: the first page of a large topic, search and its effect on producers, and the cost at rest. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ProduceRequest, ProduceResponse } from '../../protocol';
import { buildBatch } from '../../protocol/batch';
import { Cluster, parseBootstrap, pause } from '../../src/client/cluster';
import { check } from '../../src/client/errors';
import { createTopic } from '../../src/client/topics';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { ConsoleClient } from '../support/console-client';
import { median } from '../support/statistics';

const { values } = parseArgs({ options: { records: { type: 'string' }, rounds: { type: 'string' } } });
const RECORDS = Number(values.records ?? 10_000_000);
const ROUNDS = Number(values.rounds ?? 3);
const PARTITIONS = 4;
const BATCH_RECORDS = 500;

const directory = mkdtempSync(join(tmpdir(), 'pyralog-console-'));
const show = (name: string, value: number, unit: string): void =>
  console.log(`${name.padEnd(56)}${value.toFixed(1).padStart(9)} ${unit}`);

const start = (name: string, ...more: string[]): Promise<BrokerProcess> =>
  startBrokerProcess({
    args: ['--port', '0', '--admin-port', '0', '--data-dir', join(directory, name), ...more],
  });

const residentMb = ({ child }: BrokerProcess): number =>
  Number(execFileSync('ps', ['-o', 'rss=', '-p', `${child.pid}`])) / 1024;

async function timed(run: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await run();
  return performance.now() - startedMs;
}

async function atRest(): Promise<void> {
  for (const mode of ['off', 'auto']) {
    const [times, sizes] = [[], []] as [number[], number[]];
    for (let round = 0; round < ROUNDS; round++) {
      const broker = await start(`${mode}-${round}`, '--override', `console.mode=${mode}`);
      await broker.adminPort();
      times.push(Number((await broker.waitForLog(/"startMs":(\d+)/))[1]));
      sizes.push(residentMb(broker));
      await broker.stop();
    }
    show(`start, console.mode=${mode}`, median(times), 'ms');
    show(`memory, console.mode=${mode}`, median(sizes), 'MB');
  }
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

async function underLoad(broker: BrokerProcess, cluster: Cluster): Promise<void> {
  for (const name of ['orders', 'probe'])
    await createTopic(cluster, { name, partitions: PARTITIONS, replicationFactor: 1, configs: [] }, false);
  const batch = batchOf(BATCH_RECORDS);
  for (let sent = 0; sent < RECORDS; sent += 40 * BATCH_RECORDS)
    await Promise.all(Array.from({ length: 40 }, (_, at) => send(cluster, 'orders', at % PARTITIONS, batch)));
  const api = new ConsoleClient(await broker.adminPort());
  const page = () => api.call('records', { topic: 'orders' });
  show(`first page of ${RECORDS} records, loading the console`, await timed(page), 'ms');
  show('the same again', await timed(page), 'ms');
  show("producer's p99 without a search", await producerP99(cluster, pause(3_000)), 'ms');
  for (const query of ['refunded', 'key:order-none', 'value.total>1000']) {
    let bytes = 0;
    const searching = timed(async () => {
      bytes = (await api.stream('search', { query, topics: ['orders'] })).at(-1)!.progress.scannedBytes;
    });
    const p99 = await producerP99(cluster, searching);
    show(`search for ${query}`, bytes / 1000 / (await searching), 'MB/s');
    show("  producer's p99 meanwhile", p99, 'ms');
  }
}

async function main(): Promise<void> {
  await atRest();
  const broker = await start('large');
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.address)!,
    clientId: 'bench',
    timeoutMs: 30_000,
  });
  try {
    await underLoad(broker, cluster);
  } finally {
    cluster.destroy();
    await broker.stop();
  }
}

void main().finally(() => rmSync(directory, { recursive: true, force: true }));
