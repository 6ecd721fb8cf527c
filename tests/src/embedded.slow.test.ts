// Embedded brokers with real sockets, in this process.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { CompressionCode } from '../../protocol/batch';
import { requestReport } from '../../src/client/admin/reports';
import { createTopics, deleteTopics } from '../../src/client/admin/topics';
import { Cluster } from '../../src/client/cluster';
import { Reader } from '../../src/client/consume/reader';
import { ResponseError } from '../../src/client/errors';
import { Producer } from '../../src/client/produce/producer';
import { Broker, type BrokerOptions, type LogEntry } from '../../src/embedded';
import { realProcess } from '../../src/host/node/globals';
import { makePackageFolder, type PackageFolder, runIn } from '../support/package-folder';
import { testIf } from '../support/platform';
import { freePort } from '../support/ports';
import { waitUntil } from '../support/wait';

const open: { stop(): Promise<void> }[] = [];
const clusters: Cluster[] = [];
let work: string;

beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-embedded-'));
});
afterAll(() => rmSync(work, { recursive: true, force: true }));
afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.close();
  for (const broker of open.splice(0)) await broker.stop();
});

async function start(options: BrokerOptions = {}): Promise<Broker> {
  const broker = await Broker.start(options);
  open.push(broker);
  return broker;
}

function clusterOf(broker: Broker, timeoutMs = 60_000): Cluster {
  const { host, port } = broker;
  const cluster = new Cluster({ bootstrap: [{ host, port }], clientId: 'test', timeoutMs });
  clusters.push(cluster);
  return cluster;
}

async function produce(
  cluster: Cluster,
  topic: string,
  ...values: readonly (string | Buffer)[]
): Promise<void> {
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: 0,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  const timestamp = Date.now();
  await producer.write(values.map((value) => ({ timestamp, key: null, value: Buffer.from(value) })));
}

async function read(cluster: Cluster, topic: string, endOffset: number): Promise<string[]> {
  await cluster.describe([topic]);
  const positions = [{ topic, partition: 0, offset: 0, endOffset }];
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
  const values: string[] = [];
  while (!reader.isAtEnd) for (const { value } of await reader.poll()) values.push(value!.toString());
  return values;
}

const problemOf = (starting: Promise<unknown>): Promise<{ code: string; message: string }> =>
  starting.then(
    () => Promise.reject(new Error('it started')),
    (error) => error,
  );

test('a broker in memory keeps no spare files of a deleted topic', async () => {
  const cluster = clusterOf(await start());
  const freeBytes = async (): Promise<number> =>
    (await requestReport(cluster, null, 'status', {}))!.diskFreeBytes;
  const beforeBytes = await freeBytes();
  for (let count = 0; count < 100; count++) await produce(cluster, 't', 'v'.repeat(500_000));
  expect(beforeBytes - (await freeBytes())).toBeGreaterThan(40_000_000);
  await deleteTopics(cluster, ['t']);
  await waitUntil('the memory is free', async () => beforeBytes - (await freeBytes()) < 20_000_000);
});

test('stop ends the codec thread without waiting until it is idle', async () => {
  // Only the bundle has the program of the thread.
  const bundle: typeof import('../../src/embedded') = createRequire(__filename)('../../dist/index.js');
  const broker = await bundle.Broker.start();
  open.push(broker);
  const started = new Promise<Worker>((resolve) => realProcess.once('worker', resolve));
  const producer = new Producer(clusterOf(broker), {
    topic: 't',
    acks: -1,
    compression: CompressionCode.gzip,
    partition: 0,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  await producer.write([{ timestamp: Date.now(), key: null, value: Buffer.alloc(3_000_000) }]);
  const terminate = jest.spyOn(await started, 'terminate');
  await broker.stop();
  expect(terminate).toHaveBeenCalledTimes(1);
});

test('a broker in memory: a free port on the loopback, records, and no file', async () => {
  const folder = mkdtempSync(join(work, 'cwd-'));
  const before = process.cwd();
  process.chdir(folder);
  try {
    const broker = await start();
    expect(broker.bootstrapServers).toBe(`127.0.0.1:${broker.port}`);
    expect([broker.adminPort, broker.nodeId, broker.clusterId.length]).toEqual([null, 1, 22]);
    const cluster = clusterOf(broker);
    await produce(cluster, 'greetings', 'hello', 'world');
    expect(await read(cluster, 'greetings', 2)).toEqual(['hello', 'world']);
    await broker.stop();
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    process.chdir(before);
  }
});

test('several brokers in one process share no state', async () => {
  const brokers = await Promise.all(Array.from({ length: 12 }, () => start()));
  expect(new Set(brokers.map(({ clusterId }) => clusterId)).size).toBe(12);
  await Promise.all(
    brokers.map(async (broker, at) => {
      const cluster = clusterOf(broker);
      await produce(cluster, 'same', `of ${at}`);
      expect(await read(cluster, 'same', 1)).toEqual([`of ${at}`]);
    }),
  );
  await brokers[0]!.stop();
  expect(await read(clusterOf(brokers[1]!), 'same', 1)).toEqual(['of 1']);
});

test('a directory keeps records, is locked by one broker, and is unlocked after a stop or a failed start', async () => {
  const storage = { directory: join(work, 'kept', 'deep') };
  const first = await start({ storage });
  await produce(clusterOf(first), 't', 'kept');
  expect((await problemOf(Broker.start({ storage }))).code).toBe('DIRECTORY_LOCKED');
  await first.stop();
  const taken = createServer();
  await new Promise<void>((bound) => taken.listen(0, '127.0.0.1', () => bound()));
  const { port } = taken.address() as { port: number };
  expect((await problemOf(Broker.start({ storage, port }))).code).toBe('EADDRINUSE');
  expect((await problemOf(Broker.start({ storage, adminPort: port }))).code).toBe('EADDRINUSE');
  await new Promise((closed) => taken.close(closed));
  const second = await start({ storage });
  expect(second.clusterId).toBe(first.clusterId);
  expect(await read(clusterOf(second), 't', 1)).toEqual(['kept']);
});

test('any key of a properties file is accepted and becomes a default for topics', async () => {
  const broker = await start({
    config: {
      'num.partitions': 7,
      'auto.create.topics.enable': false,
      'log.retention.ms': 9223372036854775807n,
    },
  });
  const cluster = clusterOf(broker);
  await expect(cluster.topic('missing', false)).rejects.toThrow('Topic missing');
  const made = await createTopics(cluster, [
    { name: 't', partitions: -1, replicationFactor: -1, configs: [] },
  ]);
  expect(made).toEqual([{ name: 't', error: null }]);
  expect((await cluster.topic('t')).partitions).toHaveLength(7);
});

test('several listeners, and an IPv6 address', async () => {
  const several = await start({
    config: {
      listeners: 'PLAINTEXT://127.0.0.1:0,INSIDE://127.0.0.1:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT',
    },
  });
  expect(several.listeners.map(({ name }) => name)).toEqual(['PLAINTEXT', 'INSIDE']);
  const [first, second] = several.listeners.map(({ port }) => port);
  expect(several.bootstrapServers).toBe(`127.0.0.1:${first},127.0.0.1:${second}`);
  for (const port of [first!, second!]) {
    const cluster = new Cluster({
      bootstrap: [{ host: '127.0.0.1', port }],
      clientId: 'test',
      timeoutMs: 60_000,
    });
    clusters.push(cluster);
    expect((await cluster.describe([])).brokers).toMatchObject([{ host: '127.0.0.1', port }]);
  }
});

const hasLoopback6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

testIf(hasLoopback6)('a broker listens on an IPv6 address', async () => {
  const newer = await start({ host: '::1' });
  expect([newer.host, newer.bootstrapServers]).toEqual(['::1', `[::1]:${newer.port}`]);
  await clusterOf(newer).describe([]);
});

test('all invalid options are named in one error', async () => {
  const messages: string[] = [];
  for (const options of [
    { port: 99_999, storage: { memoryBytesMax: 1 } },
    { config: { 'num.partitons': 3, 'log.dirs': '/tmp/x', 'num.partitions': 'many' } },
    { port: 1, config: { listeners: 'PLAINTEXT://:0' } },
    { storage: 'disk' as 'memory' },
  ]) {
    const { code, message } = await problemOf(Broker.start(options));
    messages.push(`${code}: ${message}`);
  }
  expect(messages.join('\n')).toBe(
    `BROKER_OPTIONS: option port: 99999: expected a whole number from 0 to 65535
option storage: {"memoryBytesMax":1}: expected 'memory', { memoryBytesMax } of at least 33554432, or { directory }
BROKER_OPTIONS: config log.dirs: use the option storage: { directory } instead
Unknown configuration key num.partitons; did you mean num.partitions?
Invalid value many for configuration num.partitions: Not a number of type INT
BROKER_OPTIONS: config listeners: cannot be combined with the options host and port
BROKER_OPTIONS: option storage: "disk": expected 'memory', { memoryBytesMax } of at least 33554432, or { directory }`,
  );
});

test('at the memory limit appends are refused, reads go on, and other brokers are not affected', async () => {
  const broker = await start({ storage: { memoryBytesMax: 32 * 1024 * 1024 }, log: 'silent' });
  // The error is retriable, so the client retries until its timeout.
  const impatient = clusterOf(broker, 500);
  const cluster = clusterOf(broker);
  await produce(cluster, 't', 'first');
  const large = Buffer.alloc(900_000, 1);
  // On a busy machine the short timeout may also end a request that the broker has not rejected.
  const failure = await waitUntil('the broker to reject an append', async () => {
    const error = await problemOf(
      (async () => {
        for (let count = 0; count < 100; count++) await produce(impatient, 't', large);
      })(),
    );
    if (error instanceof ResponseError) return error;
    throw error;
  });
  expect(failure.code).toBe('KAFKA_STORAGE_ERROR');
  expect(await read(cluster, 't', 1)).toEqual(['first']);
  await produce(clusterOf(await start()), 't', large);
});

test('log entries go to the function of the program, whose errors do not affect the broker', async () => {
  const entries: LogEntry[] = [];
  const broker = await start({
    log: (entry) => void entries.push(entry),
    config: { 'max.connections.per.ip': 1 },
  });
  const cluster = clusterOf(broker);
  await cluster.describe([]);
  await expect(clusterOf(broker, 5_000).describe([])).rejects.toThrow();
  expect(entries).toContainEqual({
    level: 'warn',
    message: 'Refusing a connection from 127.0.0.1: max.connections.per.ip=1 are open',
    fields: { problem: 'too-many-connections' },
  });
});

test('await using stops the broker at the end of the block, and a second stop returns the same result', async () => {
  const port = await freePort();
  {
    await using broker = await Broker.start({ port });
    await clusterOf(broker).describe([]);
  }
  const gone = new Cluster({ bootstrap: [{ host: '127.0.0.1', port }], clientId: 'test', timeoutMs: 1_000 });
  await expect(gone.any()).rejects.toThrow('connection refused');
  const broker = await Broker.start();
  await Promise.all([broker.stop(), broker.stop()]);
});

test('a stop does not wait for a long poll', async () => {
  const broker = await start();
  const cluster = clusterOf(broker);
  await produce(cluster, 't', 'a');
  const positions = [{ topic: 't', partition: 0, offset: 1, endOffset: null }];
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 600_000 });
  // This fault affects no request; it only counts the fetches that have arrived.
  broker.test.fault({ api: 'Fetch', close: true, skip: 1_000 });
  const polled = reader.poll().catch(() => []);
  await waitUntil('the fetch to arrive', () => broker.test.faults()[0]!.seen > 0);
  await broker.stop();
  expect(await polled).toEqual([]);
});

describe('as an installed package', () => {
  let folder: PackageFolder;
  beforeAll(() => {
    folder = makePackageFolder({ types: true });
  });
  afterAll(() => folder.remove());

  test('the package works with require and import, and the process ends by itself after a stop', () => {
    const body =
      'const broker = await Broker.start({ adminPort: 0 }); await broker.stop(); console.log(typeof broker.port, process.getActiveResourcesInfo().filter((name) => name !== "PipeWrap" && name !== "TTYWrap").join());';
    folder.write('a.cjs', `const { Broker } = require('pyralog'); (async () => { ${body} })();`);
    folder.write('a.mjs', `import { Broker } from 'pyralog'; ${body}`);
    for (const file of ['a.cjs', 'a.mjs']) expect(runIn(folder, process.execPath, file)).toBe('number \n');
  });

  // Test environments such as jsdom have other globals than Node, and lack some. Fake timers replace ticks too.
  test('the package works where the globals are not those of Node', () => {
    folder.write(
      'foreign.cjs',
      `const { readFileSync } = require('node:fs');
       const { dirname } = require('node:path');
       const vm = require('node:vm');
       const { Kafka, logLevel } = require('kafkajs');
       const file = require.resolve('pyralog').replace(/index.js$/, 'embedded.js');
       const words = ['exports', 'require', 'module', '__filename', '__dirname'];
       const faked = Object.create(process, { nextTick: { value: () => {} } });
       const context = vm.createContext({ process: faked, Buffer, console, setTimeout: () => 1 });
       const code = '(function (' + words.join() + ') {' + readFileSync(file, 'utf8') + '\\n})';
       const own = { exports: {} };
       vm.runInContext(code, context)(own.exports, require, own, file, dirname(file));
       (async () => {
         const broker = await own.exports.Broker.start({ adminPort: 0 });
         const kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING });
         const producer = kafka.producer();
         await producer.connect();
         const [written] = await producer.send({ topic: 't', messages: [{ value: 'v' }] });
         await producer.disconnect();
         await broker.stop();
         console.log(written.errorCode);
       })();`,
    );
    expect(runIn(folder, process.execPath, 'foreign.cjs')).toBe('0\n');
  });

  test('the broker and the bundles that it loads later keep running under the mock timers of node:test', () => {
    folder.write(
      'mocked.cjs',
      `const { Broker } = require('pyralog');
       require('node:test').mock.timers.enable();
       (async () => {
         const seed = [{ topic: 't', value: 'v' }, { subject: 's', schema: '"string"' }];
         const broker = await Broker.start({ registry: true, seed });
         await broker.test.reset();
         await broker.stop();
         console.log('stopped');
       })();`,
    );
    expect(runIn(folder, process.execPath, 'mocked.cjs')).toBe('stopped\n');
  });

  // The tag is a hash of the flags. `pyralog start` changes some of them after garbage collections.
  test('a load changes no flag of V8 but that of fast API calls', () => {
    folder.write(
      'flags.cjs',
      `const { cachedDataVersionTag, setFlagsFromString } = require('node:v8');
       setFlagsFromString('--no-turbo-fast-api-calls');
       const tags = new Set([cachedDataVersionTag()]);
       const { Kafka, logLevel } = require('kafkajs');
       (async () => {
         const broker = await require('pyralog').Broker.start();
         const producer = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING }).producer();
         await producer.connect();
         for (let count = 0; count < 300; count++) {
           await producer.send({ topic: 't', messages: [{ value: 'v' }] });
           tags.add(cachedDataVersionTag());
         }
         await producer.disconnect();
         await broker.stop();
         console.log(tags.size);
       })();`,
    );
    expect(runIn(folder, process.execPath, 'flags.cjs')).toBe('1\n');
  });

  // Each start constructs and drops a whole broker: a leak would add up here.
  test('repeated starts do not leak memory', () => {
    folder.write(
      'leak.cjs',
      `const { Broker } = require('pyralog');
       const round = async (count) => {
         for (let at = 0; at < count; at++) await (await Broker.start({ adminPort: at % 2 ? 0 : undefined })).stop();
         // Buffers are freed some turns after the garbage collection: the smallest of
         // several readings counts.
         const least = { heapUsed: Infinity, arrayBuffers: Infinity };
         for (let look = 0; look < 20; look++) {
           await new Promise((turn) => setTimeout(turn, 10));
           gc();
           const { heapUsed, arrayBuffers } = process.memoryUsage();
           least.heapUsed = Math.min(least.heapUsed, heapUsed);
           least.arrayBuffers = Math.min(least.arrayBuffers, arrayBuffers);
         }
         return least;
       };
       (async () => {
         await round(20);
         const before = await round(20);
         const after = await round(60);
         const handles = process.getActiveResourcesInfo().filter((name) => name !== 'PipeWrap' && name !== 'TTYWrap');
         console.log(JSON.stringify({
           heap: after.heapUsed - before.heapUsed, buffers: after.arrayBuffers - before.arrayBuffers, handles,
         }));
       })();`,
    );
    const result = JSON.parse(runIn(folder, process.execPath, '--expose-gc', 'leak.cjs')) as {
      readonly heap: number;
      readonly buffers: number;
      readonly handles: readonly string[];
    };
    expect(result.handles).toEqual([]);
    // One broker takes more than a megabyte of heap and buffers, so 60 leaked ones would exceed this by far.
    expect(result.heap).toBeLessThan(2_000_000);
    expect(result.buffers).toBeLessThan(8_000_000);
  });

  test.each([
    ['node16', ['a.mts', 'a.cts']],
    ['bundler', ['a.ts']],
  ])(
    'its types hold without this project, resolved by %s from %p',
    (resolution, names) => {
      const text = `
      import { Broker, BrokerOptionsError, type BrokerOptions, type LogEntry } from 'pyralog';
      const options: BrokerOptions = { port: 0, storage: 'memory', config: { 'num.partitions': 3 } };
      export async function run(): Promise<string> {
        await using broker = await Broker.start({ ...options, log: (entry: LogEntry) => void entry.message });
        const port: number = broker.port;
        const admin: number | null = broker.adminPort;
        return \`\${broker.bootstrapServers} \${port} \${admin} \${broker instanceof BrokerOptionsError}\`;
      }
      // @ts-expect-error no such storage
      void Broker.start({ storage: 'tape' });
      // @ts-expect-error only start makes one
      void new Broker();
    `;
      const files = names.map((name) => folder.write(name, text));
      const module = resolution === 'bundler' ? 'esnext' : resolution;
      const words = [
        '--noEmit',
        '--strict',
        '--exactOptionalPropertyTypes',
        '--ignoreConfig',
        '--target',
        'es2022',
      ];
      const rest = ['--module', module, '--moduleResolution', resolution, '--types', '', ...files];
      expect(runIn(folder, join(__dirname, '../../node_modules/.bin/tsc'), ...words, ...rest)).toBe('');
    },
    30_000,
  );
});

test('several nodes form a cluster that survives the stop of one', async () => {
  const broker = await start({ nodes: 3, log: 'silent' });
  expect(broker.nodes.map(({ nodeId }) => nodeId)).toEqual([0, 1, 2]);
  expect(broker.bootstrapServers.split(',')).toHaveLength(3);
  const bootstrap = broker.nodes.map(({ host, port }) => ({ host, port }));
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 60_000 });
  clusters.push(cluster);
  await produce(cluster, 'orders', 'before');
  await broker.nodes[0]!.stop();
  await produce(cluster, 'orders', 'after');
});
