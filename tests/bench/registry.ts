/** `npm run bench -- registry`: what the schema registry costs and achieves. Memory and CPU time need Linux. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { connect } from 'node:net';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompressionCode } from '../../protocol/batch';
import { Cluster } from '../../src/client/cluster';
import { Producer } from '../../src/client/producer';
import type { Broker } from '../../src/embedded';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { costlySchema } from '../support/costly-schema';

const at = process.argv.indexOf('--rounds');
const ROUNDS = at < 0 ? 11 : Number(process.argv[at + 1]);
const SCHEMAS = 10_000;
const LOOK_UPS = 60_000;
const CONNECTIONS = 32;
const REGISTRATIONS = 300;
const ON = ['--registry-port', '0'];

const work = mkdtempSync(join(tmpdir(), 'pyralog-registry-bench-'));
const agent = new Agent({ keepAlive: true });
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

function statusOf(url: string, body?: Buffer, contentType = 'application/json'): Promise<number> {
  const options = { agent, method: body ? 'POST' : 'GET', headers: { 'content-type': contentType } };
  return new Promise((resolve, reject) => {
    request(url, options, (response) => response.resume().on('end', () => resolve(response.statusCode!)))
      .on('error', reject)
      .end(body);
  });
}

const bodyOf = (schema: string, schemaType = 'AVRO'): Buffer =>
  Buffer.from(JSON.stringify({ schema, schemaType }));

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
  await lookUps(LOOK_UPS / 6)();
  rows.push([
    `look-ups by id, ${CONNECTIONS} connections`,
    rate(LOOK_UPS, await timed(lookUps(LOOK_UPS))),
    '15000 a second',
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

/** Two versions of each format, of some hundred KB. */
function* costlyBodies(): Generator<readonly [string, Buffer]> {
  for (const count of [10_000, 10_001]) {
    const numbers = Array.from({ length: count }, (_, index) => index + 1);
    const properties = Object.fromEntries(
      numbers.map((index) => [`p${index}`, { type: 'string', maxLength: index }]),
    );
    const message = `syntax = "proto3"; message M { ${numbers.map((index) => `string f${index} = ${index};`).join(' ')} }`;
    yield ['AVRO', bodyOf(costlySchema('costly', count))];
    yield [
      'JSON',
      bodyOf(JSON.stringify({ type: 'object', properties, additionalProperties: false }), 'JSON'),
    ];
    yield ['PROTOBUF', bodyOf(message, 'PROTOBUF')];
  }
}

/** The longest time between two runs of a timer during `work`: on the clock, and in CPU time of this thread. */
async function longestStall(work: () => Promise<unknown>): Promise<string> {
  const now = (): number[] => [
    performance.now(),
    process.platform === 'linux'
      ? Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'utf8'), 10) / 1e6
      : Number.NaN,
  ];
  let [last, longest] = [now(), [0, 0]];
  const tick = (): void => {
    const current = now();
    longest = longest.map((most, at) => Math.max(most, current[at]! - last[at]!));
    last = current;
  };
  const timer = setInterval(tick, 1);
  await work().finally(() => clearInterval(timer));
  tick();
  return `${longest[0]!.toFixed(0)} ms (${longest[1]!.toFixed(0)} ms of CPU)`;
}

async function measureStalls(): Promise<void> {
  const built = require(join(process.cwd(), 'dist/index.js')) as { readonly Broker: typeof Broker };
  const broker = await built.Broker.start({ registry: true });
  const stalls = new Map<string, string[]>();
  for (const [type, body] of costlyBodies()) {
    const url = `${broker.registryUrl}/subjects/${type}/versions`;
    const stall = await longestStall(async () => assert.equal(await statusOf(url, body), 200));
    stalls.set(type, [...(stalls.get(type) ?? []), stall]);
  }
  for (const [type, [first, second]] of stalls)
    rows.push([
      `longest stall, ${type} with 10,000 fields`,
      `${second}; ${first} while its code loads`,
      '20 ms',
    ]);
  await broker.stop();
}

/** What is sent, its format, and the body. */
function* largeRequests(): Generator<readonly [string, string, object]> {
  const times = <T>(length: number, make: (index: number) => T): T[] =>
    Array.from({ length }, (_, index) => make(index));
  const one = (value: unknown, schema?: string) => ({ value_schema: schema, records: [{ value }] });
  yield [
    '50,000 records',
    'json',
    { records: times(50_000, (id) => ({ key: id, value: { id, note: 'é'.repeat(40) } })) },
  ];
  yield ['8 records of 700 KB', 'binary', { records: times(8, () => ({ value: 'AAAA'.repeat(240_000) })) }];
  const items = times(30_000, (id) => ({ id, sku: `s${id}` }));
  yield ['a record of 90,000 values', 'json', one(items)];
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'sku', type: 'string' },
  ];
  yield [
    'a record of 90,000 values',
    'avro',
    one(items, JSON.stringify({ type: 'array', items: { type: 'record', name: 'I', fields } })),
  ];
  const message =
    'syntax = "proto3"; message M { repeated I items = 1; } message I { int64 id = 1; string sku = 2; }';
  yield ['a record of 90,000 values', 'protobuf', one({ items }, message)];
  const properties = Object.fromEntries(times(10_000, (index) => [`p${index}`, { type: 'string' }]));
  yield ['a schema of 10,000 fields', 'jsonschema', one({ p1: 'a' }, JSON.stringify({ properties }))];
}

async function measureHttpStalls(): Promise<void> {
  const built = require(join(process.cwd(), 'dist/index.js')) as { readonly Broker: typeof Broker };
  const broker = await built.Broker.start({ registry: true, rest: true, config: { 'num.partitions': 8 } });
  for (const [index, [what, format, json]] of [...largeRequests()].entries()) {
    const body = Buffer.from(JSON.stringify(json));
    const url = `${broker.restUrl}/topics/t${index}`;
    const produce = async () =>
      assert.equal(await statusOf(url, body, `application/vnd.kafka.${format}.v2+json`), 200);
    const read = async () => assert.equal(await statusOf(`${url}/records?format=${format}`), 200);
    // The first run loads and compiles the code.
    await produce().then(read);
    const stalls = `produce ${await longestStall(produce)}, read ${await longestStall(read)}`;
    rows.push([`longest stall, HTTP API, ${format}, ${what}`, stalls, '20 ms']);
  }
  await broker.stop();
}

async function main(): Promise<void> {
  try {
    await measureStarts();
    await measureFull();
    await measureStalls();
    await measureHttpStalls();
  } finally {
    agent.destroy();
    rmSync(work, { recursive: true, force: true });
    console.log(`Node ${process.version}, ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'})\n`);
    console.log('| what | measured | target |\n| --- | --- | --- |');
    for (const row of rows) console.log(`| ${row.join(' | ')} |`);
  }
}

void main();
