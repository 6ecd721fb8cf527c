// Broker processes with few descriptors, against clients that leak connections and against a limit that drops.

import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CompressionTypes, Kafka, logLevel } from 'kafkajs';
import { planDescriptors } from '../../../src/base/descriptor-plan';
import { BrokerProcess, killBrokers } from '../../support/broker-process';
import { isLinux, testIf } from '../../support/platform';
import { freePorts } from '../../support/ports';
import { waitUntil } from '../../support/wait';

jest.setTimeout(180_000);

const LIMIT = 512;
const PARTITIONS = 300;
let directory: string;
const cleanups: (() => unknown)[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-descriptors-'));
});
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
  await killBrokers();
  rmSync(directory, { recursive: true, force: true });
});

function launch(nodeId: number, settings: Record<string, unknown>, limit = LIMIT): BrokerProcess {
  const all = { 'node.id': nodeId, 'log.dirs': join(directory, `${nodeId}`), 'admin.port': 0, ...settings };
  return new BrokerProcess({
    command: ['prlimit', `--nofile=${limit}`, process.execPath, 'dist/pyralog.js', 'start'],
    args: Object.entries(all).flatMap(([key, value]) => ['--override', `${key}=${value}`]),
  });
}

async function leak(port: number): Promise<void> {
  for (let count = 0; count < LIMIT + 20; count++) {
    const socket: Socket = connect(port, '127.0.0.1');
    cleanups.push(() => socket.destroy());
    await new Promise((resolve) => socket.on('connect', resolve).on('error', resolve));
  }
}

/** Returns a function that writes a record of a size to each of the first partitions. */
async function writerOf({ address }: BrokerProcess) {
  const producer = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  cleanups.push(() => producer.disconnect());
  const write = (length: number, sizeBytes: number, compression = CompressionTypes.None) =>
    producer.send({
      topic: 'orders',
      compression,
      messages: Array.from({ length }, (_, partition) => ({ partition, value: Buffer.alloc(sizeBytes) })),
    });
  await write(1, 1);
  return write;
}

const statusOf = async (broker: BrokerProcess, path: string): Promise<number> =>
  (await fetch(`http://127.0.0.1:${await broker.adminPort()}${path}`)).status;

testIf(isLinux).each([
  [800, {}],
  [899, { 'max.connections': 900 }],
])('1,024 open files suffice for %d clients and a producer with %j', async (count, settings) => {
  const [port] = await freePorts(1);
  const listeners = `PLAINTEXT://127.0.0.1:${port}`;
  const broker = launch(1, { listeners, 'num.partitions': PARTITIONS, ...settings }, 1_024);
  await broker.serving();
  const write = await writerOf(broker);
  const apiVersions = Buffer.from('0000000a0012000000000001ffff', 'hex');
  let servedCount = 0;
  for (let at = 0; at < count; at++) {
    const socket = connect(port!, '127.0.0.1').once('data', () => servedCount++);
    cleanups.push(() => socket.destroy());
    await new Promise((resolve) => socket.on('error', resolve).write(apiVersions, resolve));
  }
  await waitUntil('a response to every client', () => servedCount === count);
  expect(await write(PARTITIONS, 110_000)).toHaveLength(PARTITIONS);
  expect(await statusOf(broker, '/readyz')).toBe(200);
  await broker.stop();
  expect(broker.log()).not.toContain('EMFILE');
});

testIf(isLinux).each(['first', 'last'])(
  'the storage and the probes work while connections leak on every port, on the Kafka port %s',
  async (order) => {
    const [port, registry, rest] = await freePorts(3);
    const broker = launch(1, {
      listeners: `PLAINTEXT://127.0.0.1:${port}`,
      'registry.port': registry,
      'rest.port': rest,
      'num.partitions': PARTITIONS,
    });
    await broker.serving();
    await broker.waitForLog(/HTTP API on/);
    const write = await writerOf(broker);
    const ports = [registry!, rest!, await broker.adminPort(), port!];
    for (const one of order === 'last' ? ports : ports.reverse()) await leak(one);
    const [, count] = await broker.waitForLog(/(\d+)(?: of max\.connections=\d+)? are open, .* open files/);
    expect(Number(count)).toBeGreaterThan(planDescriptors(LIMIT - 64, 2).connections);
    expect(await write(PARTITIONS, 110_000)).toHaveLength(PARTITIONS);
    for (const path of ['/livez', '/readyz', '/healthz']) expect(await statusOf(broker, path)).toBe(200);
    expect(await (await fetch(`http://127.0.0.1:${rest}/topics`)).json()).toContain('orders');
    const health = ['dist/pyralog.js', 'health', '-b', broker.address, '--timeout', '30000'];
    expect((await promisify(execFile)(process.execPath, health)).stdout).toContain('is healthy');
    expect(readdirSync(`/proc/${broker.child.pid}/fd`).length).toBeLessThan(LIMIT);
    await broker.stop();
    expect(broker.log()).not.toContain('EMFILE');
  },
);

testIf(isLinux)('a broker joins one whose listener is full of leaked connections', async () => {
  const ports = await freePorts(2);
  const start = (at: number): BrokerProcess =>
    launch(at + 1, {
      listeners: `PLAINTEXT://127.0.0.1:${ports[at]}`,
      'controller.quorum.voters': `1@127.0.0.1:${ports[0]}`,
    });
  const first = start(0);
  await first.serving();
  await leak(ports[0]!);
  await first.waitForLog(/connections already wait/);
  const second = start(1);
  await second.serving();
  expect(await statusOf(second, '/readyz')).toBe(200);
});

testIf(isLinux)('a write that finds no descriptor completes when there is one again', async () => {
  const broker = launch(1, { listeners: 'PLAINTEXT://127.0.0.1:0', 'num.partitions': 3 });
  await broker.serving();
  const write = await writerOf(broker);
  const limit = (count: number) =>
    execFileSync('prlimit', [`--pid=${broker.child.pid}`, `--nofile=${count}:`]);
  limit(3);
  // A batch of this size is validated on a thread, which needs descriptors to start.
  const compressed = write(1, 4 << 20, CompressionTypes.GZIP);
  await broker.waitForLog(/compression thread is unavailable.*EMFILE/);
  const written = write(3, 200_000);
  await broker.waitForLog(/limit on open files .*EMFILE/);
  limit(LIMIT);
  expect(await compressed).toHaveLength(1);
  expect(await written).toHaveLength(3);
  expect(await statusOf(broker, '/readyz')).toBe(200);
  await broker.stop();
});
