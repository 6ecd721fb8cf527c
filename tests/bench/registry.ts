/**
 * `npm run bench -- registry`: what the schema registry costs and achieves. Memory and CPU time need Linux.
 * `--only` takes start, full (loading, look-ups and registrations with 10,000 schemas) and stalls. It fails if a
 * target is missed.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompressionCode } from '../../protocol/batch';
import { Cluster } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { costlySchema } from '../support/costly-schema';
import { readOptions } from '../support/options';
import { agent, bodyOf, STALL_CASES, type Stall, type Stalls, stallsOf, statusOf } from './registry-stalls';

const options = readOptions({ rounds: 'number', only: 'text', stalls: 'text' });

const ROUNDS = options.rounds ?? 11;
const STALL_ROUNDS = 3;
const SCHEMAS = 10_000;
const LOOK_UPS = 60_000;
const CONNECTIONS = 32;
const REGISTRATIONS = 300;
const ON = ['--registry-port', '0'];

/** Every request passes the authorizer, which has no ACL and allows it. */
const AUTHORIZED = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
].flatMap((setting) => ['--override', setting]);

const LATER_MS_MAX = 30;
const LOAD_MS_MAX = 1000;
const LOOK_UPS_PER_SECOND_MIN = 15_000;
const STALL_MS_MAX = 20;

let work: string;
const rows: (readonly [string, string, string])[] = [];

function report(what: string, measured: string, target = '', isMet = true): void {
  rows.push([what, measured, isMet ? target : `${target}: MISSED`]);
  if (!isMet) process.exitCode = 1;
}

const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

function start(directory: string, args: readonly string[], adminPort = -1): Promise<BrokerProcess> {
  const own = ['--host', '127.0.0.1', '--port', '0', '--admin-port', String(adminPort)];
  return startBrokerProcess({ args: [...own, '--data-dir', join(work, directory), ...args] });
}

const urlOf = (broker: BrokerProcess): string => /Schema registry on (http:[^,"]+)/.exec(broker.log())![1]!;

/** Until the last port is open. The admin port opens after the line that has `startMs`. */
async function startMsOf(broker: BrokerProcess, hasAdminPort: boolean): Promise<number> {
  const entryOf = async (pattern: RegExp): Promise<{ time: string | number; startMs: number }> =>
    JSON.parse((await broker.waitForLog(pattern))[0]);
  const serving = await entryOf(/^.*"startMs".*$/m);
  const last = hasAdminPort ? await entryOf(/^.*Health and metrics on.*$/m) : serving;
  return serving.startMs + Math.max(0, new Date(last.time).getTime() - new Date(serving.time).getTime());
}

/** NaN without /proc. */
function procNumber({ child }: BrokerProcess, file: string, pattern: RegExp): number {
  return process.platform === 'linux'
    ? Number(pattern.exec(readFileSync(`/proc/${child.pid}/${file}`, 'utf8'))![1])
    : Number.NaN;
}
const rssMbOf = (broker: BrokerProcess): number => procNumber(broker, 'status', /VmRSS:\s+(\d+)/) / 1024;
/** Of the main thread. */
const cpuMsOf = (broker: BrokerProcess): number => procNumber(broker, 'schedstat', /^(\d+)/) / 1e6;

async function measureStarts(hasAdminPort: boolean): Promise<void> {
  const variants = { off: [], on: ON, 'on, with the HTTP API': [...ON, '--rest-port', '0'] };
  const samples = new Map(Object.keys(variants).map((name) => [name, [] as number[][]]));
  await (await start('empty', [])).stop();
  for (let round = 0; round < ROUNDS; round++) {
    for (const [name, args] of Object.entries(variants)) {
      const broker = await start('empty', args, hasAdminPort ? 0 : -1);
      samples.get(name)!.push([await startMsOf(broker, hasAdminPort), cpuMsOf(broker), rssMbOf(broker)]);
      await broker.stop();
    }
  }
  const mediansOf = (name: string): number[] =>
    [0, 1, 2].map((column) => median(samples.get(name)!.map((one) => one[column]!)));
  for (const name of samples.keys()) {
    const [wall, cpu, rss] = mediansOf(name).map((value) => value.toFixed(0));
    const what = `start ${hasAdminPort ? 'with' : 'without'} an admin port, registry ${name}`;
    // Within each round, because the machine's speed drifts between rounds.
    const laterMs = median(samples.get(name)!.map(([ms], round) => ms! - samples.get('off')![round]![0]!));
    const measured = `${wall} ms${name === 'off' ? '' : ` (${laterMs} more)`}, ${cpu} ms of CPU, ${rss} MB`;
    if (name === 'on') report(what, measured, `${LATER_MS_MAX} ms more`, laterMs <= LATER_MS_MAX);
    else report(what, measured);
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

type Times = readonly [wallMs: number, cpuMs: number];

async function timed(broker: BrokerProcess, run: () => Promise<unknown>): Promise<Times> {
  const [wallMs, cpuMs] = [performance.now(), cpuMsOf(broker)];
  await run();
  return [performance.now() - wallMs, cpuMsOf(broker) - cpuMs];
}

const rate = (count: number, [wallMs, cpuMs]: Times): string =>
  `${Math.round((1000 * count) / wallMs)} a second, ${Math.round((1000 * count) / cpuMs)} a second of CPU`;

/** The first ones fill the cache, and run before V8 has optimized the code. */
async function measureLookUps(broker: BrokerProcess, condition: string): Promise<void> {
  const port = Number(new URL(urlOf(broker)).port);
  for (const which of ['the first', 'further']) {
    const times = await timed(broker, () =>
      Promise.all(Array.from({ length: CONNECTIONS }, () => lookUp(port, Math.ceil(LOOK_UPS / CONNECTIONS)))),
    );
    const what = `${which} ${LOOK_UPS} look-ups by id, ${CONNECTIONS} connections${condition}`;
    const isMet = (1000 * LOOK_UPS) / times[0] >= LOOK_UPS_PER_SECOND_MIN;
    if (which === 'further')
      report(what, rate(LOOK_UPS, times), `${LOOK_UPS_PER_SECOND_MIN} a second`, isMet);
    else report(what, rate(LOOK_UPS, times));
  }
}

async function measureFull(): Promise<void> {
  await fillTopic();
  const broker = await start('full', ON);
  const url = urlOf(broker);
  const [loadMs] = await timed(broker, async () =>
    assert.equal(await statusOf(`${url}/schemas/ids/${SCHEMAS}`), 200),
  );
  const loaded = `${loadMs.toFixed(0)} ms after the start; ${cpuMsOf(broker).toFixed(0)} ms of CPU with it, ${rssMbOf(broker).toFixed(0)} MB`;
  report(`${SCHEMAS} schemas of 1 KB are loaded`, loaded, `${LOAD_MS_MAX} ms`, loadMs < LOAD_MS_MAX);
  await measureLookUps(broker, '');
  const registrations = await timed(broker, async () => {
    for (let index = 0; index < REGISTRATIONS; index++)
      assert.equal(
        await statusOf(`${url}/subjects/new-${index}/versions`, bodyOf(costlySchema(`n${index}`, 15))),
        200,
      );
  });
  report('registrations, one at a time', rate(REGISTRATIONS, registrations));
  await broker.stop();
  const authorized = await start('full', [...ON, ...AUTHORIZED]);
  assert.equal(await statusOf(`${urlOf(authorized)}/schemas/ids/${SCHEMAS}`), 200);
  await measureLookUps(authorized, ', with an authorizer');
  await authorized.stop();
}

/**
 * Each case runs in a new process, whose code is not compiled yet. A figure is the median of the rounds.
 * The one in parentheses includes the time for which the event loop waited for a core.
 */
function measureStalls(): void {
  for (const name of Object.keys(STALL_CASES)) {
    const rounds = Array.from({ length: Math.min(ROUNDS, STALL_ROUNDS) }, () => {
      const output = execFileSync(process.execPath, ['--expose-gc', __filename, '--stalls', name]);
      return JSON.parse(output.toString()) as Stalls;
    });
    const steps = Object.keys(rounds[0]!);
    const medianOf = (step: string, clock: keyof Stall): number =>
      median(rounds.map((one) => one[step]![clock]));
    report(
      `longest stall in ms, ${name}`,
      steps
        .map(
          (step) => `${step} ${medianOf(step, 'ownMs').toFixed(0)} (${medianOf(step, 'wallMs').toFixed(0)})`,
        )
        .join(', '),
      String(STALL_MS_MAX),
      steps.every((step) => medianOf(step, 'ownMs') <= STALL_MS_MAX),
    );
  }
}

async function main(): Promise<void> {
  work = mkdtempSync(join(tmpdir(), 'pyralog-registry-bench-'));
  try {
    for (const [name, measure] of Object.entries({
      start: () => measureStarts(false).then(() => measureStarts(true)),
      full: measureFull,
      stalls: measureStalls,
    }))
      if (options.only?.split(',').includes(name) ?? true) await measure();
  } finally {
    agent.destroy();
    rmSync(work, { recursive: true, force: true });
    console.log(`Node ${process.version}, ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'})\n`);
    console.log('| what | measured | target |\n| --- | --- | --- |');
    for (const row of rows) console.log(`| ${row.join(' | ')} |`);
  }
}

const stallCase = options.stalls;
if (stallCase === undefined) void main();
else void stallsOf(stallCase).then((stalls) => console.log(JSON.stringify(stalls)));
