/**
 * The features that depend on the system or the runtime, through the command line and kafkajs.
 *
 *   npm run compat -- scenario                  this Node and the build in dist/
 *   npm run compat -- scenario dist/pyralog     another command, such as the executable
 *
 * It needs no shell and no other program, so that it also runs on Windows and macOS. It prints the lines that
 * `Report.takeLines` reads.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import {
  type BrokerProcess,
  brokerLogs,
  killBrokers,
  startBrokerProcess,
} from '../../tests/support/broker-process';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { run, runOk } from '../process';

const isWindows = process.platform === 'win32';
const named = process.argv.slice(2).map((word) => (/[/\\]/.test(word) ? resolve(word) : word));
const command = named.length > 0 ? named : [process.execPath, resolve('dist/pyralog.js')];
const [program, ...prefix] = command as [string, ...string[]];
const work = mkdtempSync(join(tmpdir(), 'pyralog scénario-'));
const data = join(work, 'data');
const ignoresCase = existsSync(work.replace('pyralog sc', 'PYRALOG SC'));

const TOPICS = { con: 'gzip', nul: 'snappy', Orders: 'lz4', orders: 'zstd' };
const lineOf = (topic: string): string => `${topic} ${'many words '.repeat(100)}\n`;
const LOOPBACK = ['--host', '127.0.0.1', '--port', '0', '--admin-port', '0'];

let broker: BrokerProcess;

const cli = (args: readonly string[], input = ''): Promise<string> =>
  runOk(program, [...prefix, ...args], { cwd: work, input, timeoutMs: 90_000 });

async function failure(args: readonly string[]): Promise<string> {
  const { code, stderr, stdout } = await run(program, [...prefix, ...args], { cwd: work, timeoutMs: 60_000 });
  assert.equal(code, 1);
  return stdout + stderr;
}

const start = (directory: string, ...args: readonly string[]): Promise<BrokerProcess> =>
  startBrokerProcess({
    command: [...command, 'start'],
    args: [...LOOPBACK, '--data-dir', directory, ...args],
    cwd: work,
  });

const consume = (topic: string, from = broker): Promise<string> =>
  cli(['consume', topic, '-e', '-b', from.address]);

async function checkRestart(directory: string): Promise<void> {
  const copy = await start(directory);
  assert.equal(await consume('con', copy), lineOf('con'));
  await copy.kill();
}

const kafkaAt = (servers: string): Kafka =>
  new Kafka({
    brokers: servers.split(','),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 10 },
  });

async function transactionAndGroup(servers: string): Promise<void> {
  const kafka = kafkaAt(servers);
  const producer = kafka.producer({
    transactionalId: 'shop',
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  const consumer = kafka.consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 });
  const values: string[] = [];
  try {
    await producer.connect();
    for (const end of ['abort', 'commit'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'payments', messages: [{ value: end }] });
      await transaction[end]();
    }
    await consumer.subscribe({ topic: 'payments', fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void values.push(`${message.value}`) });
    await waitUntil('a record', () => values.length > 0);
    assert.deepEqual(values, ['commit']);
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

const cases: Readonly<Record<string, () => Promise<void>>> = {
  async 'topics with reserved and similar names, in every codec'() {
    const fast = ['journal.file.bytes=2097152', 'group.initial.rebalance.delay.ms=0'];
    broker = await start(
      data,
      '--test-controls',
      '--registry-port',
      '0',
      ...fast.flatMap((one) => ['--override', one]),
    );
    for (const [topic, codec] of Object.entries(TOPICS))
      await cli(['produce', topic, '-z', codec, '-b', broker.address], lineOf(topic));
    for (const topic of Object.keys(TOPICS)) assert.equal(await consume(topic), lineOf(topic));
  },
  'a transaction and a group': () => transactionAndGroup(broker.address),
  async 'the schema registry'() {
    const [, url] = await broker.waitForLog(/Schema registry on (http:[^,"]+)/);
    writeFileSync(join(work, 'order.avsc'), '"string"');
    await cli(['schema', 'add', 'orders-value', 'order.avsc', '-r', url!]);
    assert.match(await cli(['schema', 'list', '-r', url!]), /orders-value/);
  },
  async 'a second broker on the directory is refused'() {
    const spelling = isWindows ? data[0]!.toLowerCase() + data.slice(1) : 'data';
    assert.match(await failure(['start', ...LOOPBACK, '--data-dir', spelling]), /in use by another/);
  },
  async 'a listener on all interfaces is refused beside one on 127.0.0.1'() {
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const port = `${(other.address() as AddressInfo).port}`;
    const output = await failure([
      'start',
      '--port',
      port,
      '--admin-port',
      '-1',
      '--data-dir',
      'unused',
    ]).finally(() => other.close());
    assert.match(output, /Port in use/);
  },
  async 'writes continue while another program has the manifest open'() {
    const manifest = join(data, 'manifest');
    const before = readFileSync(manifest);
    const isReplaced = (): boolean => !readFileSync(manifest).equals(before);
    const isWaiting = (): boolean =>
      Date.now() - (statSync(`${manifest}.new`, { throwIfNoEntry: false })?.mtimeMs ?? Date.now()) > 500;
    const producer = kafkaAt(broker.address).producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    const messages = [{ value: Buffer.alloc(60_000) }];
    const held = openSync(manifest, 'r');
    const writing = broker.waitUntil('a checkpoint', async () => {
      if (!existsSync(`${manifest}.new`)) await producer.send({ topic: 'bulk', messages });
      return isReplaced() || isWaiting();
    });
    try {
      await writing.finally(() => closeSync(held));
      await broker.waitUntil('the new manifest', isReplaced);
      await producer.send({ topic: 'bulk', messages });
    } finally {
      await producer.disconnect();
    }
    await cli(['topic', 'delete', 'bulk', '-b', broker.address]);
  },
  async 'a snapshot is restored'() {
    const admin = ['--admin', `127.0.0.1:${await broker.adminPort()}`];
    await cli(['test', 'snapshot', 'saved', ...admin]);
    await cli(['produce', 'con', '-b', broker.address], 'later\n');
    await cli(['test', 'restore', 'saved', ...admin]);
    assert.equal(await consume('con'), lineOf('con'));
  },
  async 'a backup of the directory starts'() {
    await cli(['cluster', 'backup', 'data', 'copy']);
    await checkRestart('copy');
  },
  async 'a backup of the cluster is restored'() {
    await cli(['cluster', 'backup', 'backup', '-b', broker.address]);
    await cli(['cluster', 'restore', 'backup', 'restored']);
    await checkRestart('restored');
  },
  async 'a clone names topics that would share a folder'() {
    const both = ['clone', 'Orders', 'orders', '--to', 'clone', '-b', broker.address];
    if (ignoresCase) assert.match(await failure(both), /Orders and orders would share a folder/);
    else assert.match(await cli(both), /Cloned 2 topics, 2 records/);
    await cli(['topic', 'delete', 'Orders', '-b', broker.address]);
  },
  async 'the directory recovers from a kill'() {
    await broker.kill();
    await checkRestart(data);
  },
  async 'an export is imported'() {
    await cli(['export', 'data', '--to', 'kafka']);
    await cli(['import', 'kafka', '--data-dir', 'imported']);
    await checkRestart('imported');
  },
  async 'the settings that certificates prints work, and another authority is refused'() {
    // The second call must recognize the files of the first.
    await cli(['certificates', '--host', 'localhost']);
    const [ofBroker, ofClients] = (
      await cli(['certificates', '--host', 'localhost', '--client', 'alice'])
    ).split('# for clients');
    writeFileSync(join(work, 'server.properties'), ofBroker!.replaceAll(':9093', `:${await freePort()}`));
    writeFileSync(join(work, 'client.properties'), ofClients!);
    const secure = await startBrokerProcess({
      command: [...command, 'start'],
      args: ['server.properties', '--host', '127.0.0.1', '--admin-port', '0', '--data-dir', 'secure'],
      cwd: work,
    });
    const connection = ['-b', `localhost:${secure.port}`, '--command-config', 'client.properties'];
    await cli(['produce', 'secret', ...connection], 'one\n');
    assert.equal(await cli(['consume', 'secret', '-e', ...connection]), 'one\n');
    const foreign = await cli(['certificates', 'other', '--client', 'alice']);
    const keyStore = foreign.split('# for alice')[1]!.replace(/.*/, '');
    writeFileSync(join(work, 'client.properties'), ofClients! + keyStore);
    await failure(['consume', 'secret', '-e', ...connection]);
    await secure.waitForLog(/its certificate is not accepted/);
    await secure.kill();
  },
  async 'three nodes in memory announce themselves, and exit with standard input'() {
    const contract = [
      'start',
      '--memory',
      '--port',
      '0',
      '--ready-json',
      '--exit-with-stdin',
      '--nodes',
      '3',
    ];
    const child = spawn(program, [...prefix, ...contract, '--host', '127.0.0.1'], { cwd: work });
    let [line, log] = ['', ''];
    child.stderr.on('data', (chunk) => {
      log += chunk;
    });
    createInterface(child.stdout).once('line', (first) => {
      line = first;
    });
    try {
      await waitUntil('the first line', () => line !== '' || child.exitCode !== null, { state: () => log });
      assert.notEqual(line, '', log);
      await transactionAndGroup(JSON.parse(line).bootstrapServers);
      child.stdin.end();
      await waitUntil('the exit', () => child.exitCode !== null, { state: () => log });
      assert.equal(child.exitCode, 0, log);
    } finally {
      child.kill('SIGKILL');
    }
  },
};

async function main(): Promise<void> {
  for (const [name, body] of Object.entries(cases)) {
    try {
      await body();
      console.log(`ok ${name}`);
    } catch (error) {
      process.exitCode = 1;
      console.log(`not ok ${name}: ${(error as Error).message.replaceAll('\n', ' | ')}`);
      console.error(brokerLogs());
    }
  }
  await killBrokers();
  rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  console.log('end');
}

void main();
