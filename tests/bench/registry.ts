/**
 * `npm run bench -- registry`: what the schema registry costs and achieves. Memory and CPU time need Linux.
 * `--only` takes start, full (loading, look-ups and registrations with 10,000 schemas) and stalls.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompressionCode } from '../../protocol/batch';
import { Cluster } from '../../src/client/cluster';
import { Producer } from '../../src/client/producer';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { costlySchema } from '../support/costly-schema';
import { agent, bodyOf, STALL_CASES, type Stalls, stallsOf, statusOf } from './registry-stalls';

const option = (name: string): string | undefined => process.argv.find((_, at, all) => all[at - 1] === name);

const ROUNDS = Number(option('--rounds') ?? 11);
const STALL_ROUNDS = 3;
const SCHEMAS = 10_000;
const LOOK_UPS = 60_000;
const CONNECTIONS = 32;
const REGISTRATIONS = 300;
const ON = ['--registry-port', '0'];

let work: string;
const rows: (readonly [string, string, string])[] = [];

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

function start(directory: string, args: readonly string[]): Promise<BrokerProcess> {
  const own = [
    '--host',
    '127.0.0.1',
    '--port',
    '0',
    '--admin-port',
    '-1',
    '--data-dir',
    join(work, directory),
  ];
  return startBrokerProcess({ args: [...own, ...args] });
}

const urlOf = (broker: BrokerProcess): string => /Schema registry on (http:[^,"]+)/.exec(broker.log())![1]!;
const startMsOf = (broker: BrokerProcess): number => Number(/"startMs":(\d+)/.exec(broker.log())![1]);

/** NaN without /proc. */
function procNumber({ child }: BrokerProcess, file: string, pattern: RegExp): number {
  return process.platform === 'linux'
    ? Number(pattern.exec(readFileSync(`/proc/${child.pid}/${file}`, 'utf8'))![1])
    : Number.NaN;
}
const rssMbOf = (broker: BrokerProcess): number => procNumber(broker, 'status', /VmRSS:\s+(\d+)/) / 1024;
/** Of the main thread. */
const cpuMsOf = (broker: BrokerProcess): number => procNumber(broker, 'schedstat', /^(\d+)/) / 1e6;

async function measureStarts(): Promise<void> {
  const variants = { off: [], on: ON, 'on, with the HTTP API': [...ON, '--rest-port', '0'] };
  const samples = new Map(Object.keys(variants).map((name) => [name, [] as number[][]]));
  await (await start('empty', [])).stop();
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, args] of Object.entries(variants)) {
      const broker = await start('empty', args);
      samples.get(name)!.push([startMsOf(broker), cpuMsOf(broker), rssMbOf(broker)]);
      await broker.stop();
    }
  }
  for (const [name, all] of samples) {
    const [wall, cpu, rss] = [0, 1, 2].map((column) => median(all.map((one) => one[column]!)).toFixed(0));
    rows.push([
      `start, registry ${name}`,
      `${wall} ms, ${cpu} ms of CPU, ${rss} MB`,
      name === 'on' ? '30 ms more' : '',
    ]);
  }
}

/** Writes the topic as another registry would have. */
async function fillTopic(): Promise<void> {
  const broker = await start('full', []);
  const cluster = new Cluster({
    clientId: 'bench',
    timeoutMs: 60_000,
    bootstrap: [{ host: '127.0.0.1', port: broker.port }],
  });
  const producer = new Producer(cluster, {
    topic: '_schemas',
    acks: -1,
    compression: CompressionCode.none,
    partition: 0,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  for (let first = 1; first <= SCHEMAS; first += 50) {
    const records = Array.from({ length: 50 }, (_, index) => {
      const id = first + index;
      const name = { subject: `topic-${id % 2000}-value`, version: Math.ceil(id / 2000) };
      const key = { keytype: 'SCHEMA', ...name, magic: 1 };
      const value = { ...name, id, schema: costlySchema(`r${id}`, 15), deleted: false };
      return {
        timestamp: Date.now(),
        key: Buffer.from(JSON.stringify(key)),
        value: Buffer.from(JSON.stringify(value)),
      };
    });
    await producer.write(records);
  }
  await cluster.close();
  await broker.stop();
}

/** One request at a time, on a bare socket: Node's HTTP client would be slower than the server. */
function lookUp(port: number, count: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1').setNoDelay().setEncoding('latin1').on('error', reject);
    let [left, received] = [count, ''];
    const send = (): void => {
      if (left-- === 0) return void socket.end(resolve);
      socket.write(
        `GET /schemas/ids/${1 + Math.floor(Math.random() * SCHEMAS)} HTTP/1.1\r\nHost: localhost\r\n\r\n`,
      );
    };
    socket.on('data', (chunk: string) => {
      received += chunk;
      const bodyAt = received.indexOf('\r\n\r\n') + 4;
      if (bodyAt < 4 || received.length < bodyAt + Number(/content-length: (\d+)/i.exec(received)![1]))
        return;
      if (!received.startsWith('HTTP/1.1 200')) return reject(new Error(received));
      received = '';
      send();
    });
    send();
  });
}

async function measureFull(): Promise<void> {
  await fillTopic();
  const broker = await start('full', ON);
  const url = urlOf(broker);
  const timed = async (run: () => Promise<unknown>): Promise<readonly [wallMs: number, cpuMs: number]> => {
    const [wallMs, cpuMs] = [performance.now(), cpuMsOf(broker)];
    await run();
    return [performance.now() - wallMs, cpuMsOf(broker) - cpuMs];
  };
  const rate = (count: number, [wallMs, cpuMs]: readonly [number, number]): string =>
    `${Math.round((1000 * count) / wallMs)} a second, ${Math.round((1000 * count) / cpuMs)} a second of CPU`;
  const [loadMs] = await timed(async () =>
    assert.equal(await statusOf(`${url}/schemas/ids/${SCHEMAS}`), 200),
  );
  const loaded = `${loadMs.toFixed(0)} ms after the start; ${cpuMsOf(broker).toFixed(0)} ms of CPU with it, ${rssMbOf(broker).toFixed(0)} MB`;
  rows.push([`${SCHEMAS} schemas of 1 KB are loaded`, loaded, '1000 ms']);
  const lookUps = (count: number) => () =>
    Promise.all(
      Array.from({ length: CONNECTIONS }, () =>
        lookUp(Number(new URL(url).port), Math.ceil(count / CONNECTIONS)),
      ),
    );
  for (const [what, target] of [
    ['the first', ''],
    ['further', '15000 a second'],
  ] as const)
    rows.push([
      `${what} ${LOOK_UPS} look-ups by id, ${CONNECTIONS} connections`,
      rate(LOOK_UPS, await timed(lookUps(LOOK_UPS))),
      target,
    ]);
  const registrations = await timed(async () => {
    for (let index = 0; index < REGISTRATIONS; index++)
      assert.equal(
        await statusOf(`${url}/subjects/new-${index}/versions`, bodyOf(costlySchema(`n${index}`, 15))),
        200,
      );
  });
  rows.push(['registrations, one at a time', rate(REGISTRATIONS, registrations), '']);
  await broker.stop();
}

/** Each case runs in a new process, whose code is not compiled yet. A figure is the median of the rounds. */
function measureStalls(): void {
  for (const name of Object.keys(STALL_CASES)) {
    const rounds = Array.from({ length: Math.min(ROUNDS, STALL_ROUNDS) }, () => {
      const output = execFileSync(process.execPath, ['--expose-gc', __filename, '--stalls', name]);
      return JSON.parse(output.toString()) as Stalls;
    });
    const steps = Object.keys(rounds[0]!).map(
      (step) => `${step} ${median(rounds.map((one) => one[step]!)).toFixed(0)}`,
    );
    rows.push([`longest stall in ms, ${name}`, steps.join(', '), '20']);
  }
}

async function main(): Promise<void> {
  work = mkdtempSync(join(tmpdir(), 'pyralog-registry-bench-'));
  try {
    for (const [name, measure] of Object.entries({
      start: measureStarts,
      full: measureFull,
      stalls: measureStalls,
    }))
      if (option('--only')?.split(',').includes(name) ?? true) await measure();
  } finally {
    agent.destroy();
    rmSync(work, { recursive: true, force: true });
    console.log(`Node ${process.version}, ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'})\n`);
    console.log('| what | measured | target |\n| --- | --- | --- |');
    for (const row of rows) console.log(`| ${row.join(' | ')} |`);
  }
}

const stallCase = option('--stalls');
if (stallCase === undefined) void main();
else void stallsOf(stallCase).then((stalls) => console.log(JSON.stringify(stalls)));
