// The schema registry of embedded brokers, from the package's bundles, over real sockets.
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
} from '../../../../protocol';
import { CompressionCode } from '../../../../protocol/batch';
import {
  alterTopic,
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  describeTopicConfig,
} from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { Producer } from '../../../../src/client/produce/producer';
import { backUp } from '../../../../src/data-dir/backup';
import type { Broker, BrokerOptions } from '../../../../src/embedded';
import { planMemory } from '../../../../src/host/memory-plan';
import { SchemaWorker, type WorkerLimits } from '../../../../src/services/in-broker/schema-worker';
import { openSchemaThreads } from '../../../../src/services/in-broker/task-runner';
import { costlySchema } from '../../../support/costly-schema';
import { makePackageFolder, type PackageFolder } from '../../../support/package-folder';
import { waitUntil } from '../../../support/wait';

let folder: PackageFolder;
let work: string;
let dist: string;
const open: (() => Promise<void>)[] = [];

beforeAll(() => {
  folder = makePackageFolder({ types: false });
  dist = join(folder.path, '../node_modules/pyralog/dist');
  work = mkdtempSync(join(tmpdir(), 'pyralog-registry-'));
});
afterEach(async () => {
  for (const close of open.splice(0).reverse()) await close();
});
afterAll(() => {
  folder.remove();
  rmSync(work, { recursive: true });
});

async function start(options: BrokerOptions): Promise<Broker> {
  const packaged = require(join(dist, 'index.js')) as { readonly Broker: typeof Broker };
  const config = { 'journal.file.bytes': 1 << 20, 'offsets.topic.num.partitions': 1, ...options.config };
  const broker = await packaged.Broker.start({ log: 'silent', ...options, config });
  open.push(() => broker.stop());
  return broker;
}

function clientOf({ host, port }: Pick<Broker, 'host' | 'port'>): Cluster {
  const cluster = new Cluster({ clientId: 'test', timeoutMs: 30_000, bootstrap: [{ host, port }] });
  open.push(() => cluster.close());
  return cluster;
}

type Served = Pick<Broker, 'registryUrl'>;

function http(url: string, method = 'GET', body?: object): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { method, agent: false, headers: { 'content-type': 'application/json' } };
    request(url, options, async (response) => resolve(Buffer.concat(await response.toArray()).toString()))
      .on('error', reject)
      .end(body && JSON.stringify(body));
  });
}

const call = async ({ registryUrl }: Served, path: string, method?: string, body?: object) =>
  JSON.parse(await http(`${registryUrl}${path}`, method, body));

const schemaOf = (name: string): string => `{"type":"record","name":"${name}","fields":[]}`;

const register = (broker: Served, name: string, schema = schemaOf(name)) =>
  call(broker, `/subjects/${name}/versions`, 'POST', { schema });

async function produce(cluster: Cluster, key: object, value: object): Promise<void> {
  const options = { topic: '_schemas', acks: -1, partition: 0, allowAutoTopicCreation: false } as const;
  const producer = new Producer(cluster, {
    ...options,
    compression: CompressionCode.gzip,
    isIdempotent: false,
  });
  await producer.start();
  const bytes = (json: object): Buffer => Buffer.from(JSON.stringify(json));
  await producer.write([{ timestamp: Date.now(), key: bytes(key), value: bytes(value) }]);
}

const schemasTopic = { name: '_schemas', partitions: 1, replicationFactor: 1, configs: [] };

test('the registry creates its topic with the first write, and protects it', async () => {
  const broker = await start({ registry: true, adminPort: 0 });
  const cluster = clientOf(broker);
  expect(await call(broker, '/subjects')).toEqual([]);
  expect((await cluster.describe(null)).topics).toEqual([]);
  const [created] = await createTopics(cluster, [{ ...schemasTopic, partitions: 2 }]);
  expect(created!.error?.message).toContain('exactly one partition');

  expect(await register(broker, 'a')).toMatchObject({ id: 1 });
  const accented = '{"type":"int","note":"é€😀"}';
  const { id } = await register(broker, 'accented', accented);
  // The second response comes from the cache.
  const lookUp = () => call(broker, `/schemas/ids/${id}`);
  expect([await lookUp(), await lookUp()]).toMatchObject([{ schema: accented }, { schema: accented }]);
  for (const query of ['', '?permanent=true']) await call(broker, `/subjects/accented${query}`, 'DELETE');
  expect(await lookUp()).toMatchObject({ error_code: 40403 });

  await expect(produce(cluster, {}, {})).rejects.toThrow('clients cannot write to it');
  await expect(createPartitions(cluster, '_schemas', 2)).rejects.toThrow('exactly one partition');
  const set = (key: string, value: string) =>
    alterTopic(cluster, '_schemas', [{ operation: 'set', key, value }]);
  await expect(set('cleanup.policy', 'compact,delete')).rejects.toThrow('must keep cleanup.policy=compact');
  expect((await deleteTopics(cluster, ['_schemas']))[0]!.error?.message).toContain('cannot be deleted');
  const [trimmed] = await deleteRecords(cluster, await cluster.topic('_schemas'), new Map([[0, -1]]));
  expect(trimmed!.error?.code).toBe('INVALID_TOPIC_EXCEPTION');
  await set('max.message.bytes', '2000');
  expect(await register(broker, 'large', costlySchema('large', 100))).toMatchObject({ error_code: 42209 });
  const metrics = await http(`http://127.0.0.1:${broker.adminPort}/metrics`);
  expect(metrics.match(/^pyralog_registry_(up|schemas|writes_total|failed_writes_total) .*/gm)).toEqual([
    'pyralog_registry_up 1',
    'pyralog_registry_schemas 1',
    'pyralog_registry_writes_total 4',
    'pyralog_registry_failed_writes_total 1',
  ]);
});

test("another registry's topic is taken over with its ids, backed up, and released again", async () => {
  const storage = { directory: join(work, 'taken') };
  const before = await start({ storage });
  expect(before.registryUrl).toBeNull();
  const first = clientOf(before);
  await createTopics(first, [schemasTopic]);
  const key = { keytype: 'SCHEMA', subject: 'old', version: 1, magic: 1 };
  await produce(first, key, { subject: 'old', version: 1, id: 41, schema: schemaOf('old'), deleted: false });
  await before.stop();

  const full = await start({ storage, registry: true, config: { 'max.registry.memory.bytes': 1 } });
  expect(await call(full, '/subjects')).toEqual(['old']);
  expect((await register(full, 'new')).message).toContain('max.registry.memory.bytes is 1,');
  await full.stop();

  const broker = await start({ storage, registry: true });
  expect(await call(broker, '/schemas/ids/41')).toMatchObject({ schema: schemaOf('old') });
  expect(await register(broker, 'new')).toMatchObject({ id: 42 });
  const settings = await describeTopicConfig(clientOf(broker), '_schemas');
  expect(settings.find(({ key }) => key === 'cleanup.policy')?.value).toBe('compact');
  await backUp(storage.directory, join(work, 'copy'));
  await broker.stop();

  const copy = await start({ storage: { directory: join(work, 'copy') }, registry: true });
  expect(await call(copy, '/subjects')).toEqual(['new', 'old']);
  const off = await start({ storage });
  expect(await deleteTopics(clientOf(off), ['_schemas'])).toEqual([{ name: '_schemas', error: null }]);
});

test("schemas are read-only while another registry's group has members", async () => {
  const broker = await start({ registry: true });
  const cluster = clientOf(broker);
  const groupId = 'schema-registry';
  const connection = await cluster.retrying(() => cluster.coordinator(groupId));
  const protocols = [{ name: 'v0', metadata: Buffer.from('{}') }];
  const member = { groupId, groupInstanceId: 'one', memberId: '' };
  const joining = {
    ...member,
    sessionTimeoutMs: 300_000,
    rebalanceTimeoutMs: 300_000,
    protocolType: 'sr',
    protocols,
  };
  await waitUntil('the join', async () => {
    const exchange = { request: JoinGroupRequest, response: JoinGroupResponse };
    return (await connection.send(exchange, joining, 30_000)).errorCode === 0;
  });
  await createTopics(cluster, [schemasTopic]);

  expect(await register(broker, 'a')).toEqual({
    error_code: 50001,
    message: expect.stringContaining('its group "schema-registry" has members'),
  });
  expect(await call(broker, '/subjects')).toEqual([]);
  await connection.send(
    { request: LeaveGroupRequest, response: LeaveGroupResponse },
    { groupId, members: [member] },
    30_000,
  );
  expect(await register(broker, 'a')).toMatchObject({ id: 1 });
});

test('reset and restore keep the URL and the ids of seeds, and never reuse another id', async () => {
  const seed = [
    { subject: 'first', schema: JSON.parse(schemaOf('first')) },
    { subject: 'fixed', schema: schemaOf('fixed'), id: 7 },
  ];
  const broker = await start({ registry: true, seed });
  const { registryUrl } = broker;
  const ids = async () =>
    (await call({ registryUrl }, '/schemas'))
      .map(({ id }: { id: number }) => id)
      .toSorted((a: number, b: number) => a - b);
  await register(broker, 'saved');
  await broker.test.snapshot('s');
  await register(broker, 'lost');
  await broker.test.restore('s');
  await register(broker, 'later');
  expect(await ids()).toEqual([1, 7, 8, 10]);
  await broker.test.reset();
  await register(broker, 'last');
  expect(await ids()).toEqual([1, 7, 11]);
});

test.each([
  [{ seed: [{ subject: 'a', schema: '"int"' }] }, 'seed[0]: a schema needs the schema registry'],
  [{ registry: true, seed: [{ subject: 'a', schema: '"nothing"' }] }, 'seed[0]: Invalid schema'],
  [
    { registry: true, seed: [{ subject: 'a', schema: '"int"', id: 0 }] },
    'seed[0]: id: expected a whole number',
  ],
  [
    { registry: true, seed: ['"int"', '"long"'].map((schema) => ({ subject: 'a', schema, id: 1 })) },
    'seed[1]: ',
  ],
  [
    { registry: true, seed: [1, 2].map((id) => ({ subject: 'a', schema: '"int"', id })) },
    'seed[1]: subject a already has this schema with id 1, not 2',
  ],
  [
    {
      registry: true,
      seed: [
        { subject: 't-value', schema: '"int"' },
        { topic: 't', configs: { 'value.schema.validation': 'id' } },
        { topic: 't', key: 'a', value: null },
        { topic: 't', key: 'b', value: 'unframed' },
      ],
    },
    'seed[3]: ',
  ],
])('the start fails with %j', async (options, message) => {
  await expect(start(options)).rejects.toThrow(message);
});

test('a port that is in use fails the start, and releases the directory', async () => {
  const port = Number(new URL((await start({ rest: true })).restUrl!).port);
  const storage = { directory: join(work, 'released') };
  await expect(start({ storage, registry: { port } })).rejects.toMatchObject({ code: 'EADDRINUSE' });
  await start({ storage });
});

test('every node serves all schemas, the topic grows to three replicas, and it survives its leader', async () => {
  const config = { 'cluster.balance': false, 'cluster.balance.interval.ms': 100 };
  const broker = await start({ nodes: 3, registry: true, config });
  const { nodes } = broker;
  const cluster = clientOf(broker);
  await createTopics(cluster, [schemasTopic]);
  const registered = (node: Served, name: string) =>
    waitUntil(name, async () => (await register(node, name)).id);
  const ids = await Promise.all(nodes.map((node) => registered(node, `n${node.nodeId}`)));
  expect(ids.toSorted()).toEqual([1, 2, 3]);
  const { leaderId } = await waitUntil('three in-sync replicas', async () => {
    const [partition] = (await cluster.describe(['_schemas'])).topics[0]!.partitions;
    return partition!.inSyncReplicas.length === 3 && partition;
  });

  await nodes[leaderId]!.stop();
  expect(await registered(nodes[(leaderId + 1) % 3]!, 'next')).toBe(4);
  await nodes[leaderId]!.start();
  expect(await call(nodes[leaderId]!, '/subjects')).toEqual(['n0', 'n1', 'n2', 'next']);
});

describe('the thread for costly schemas', () => {
  const job = {
    type: 'AVRO',
    source: { text: '"int"', references: [] },
    isNew: true,
    style: 'plain',
    digestStyles: [],
    check: null,
  } as const;
  const container = planMemory({ totalBytes: 2 ** 28, heapLimitBytes: 2 ** 28, isHeapLimitSet: false });
  const workerOf = (file: string, limits: Partial<WorkerLimits> = {}): SchemaWorker => {
    const worker = new SchemaWorker(container, limits, file);
    open.push(async () => worker.close());
    return worker;
  };

  test('registers a schema that exceeds the budget of the event loop', async () => {
    const broker = await start({ registry: true });
    expect(await register(broker, 'costly', costlySchema('costly'))).toMatchObject({ id: 1 });
  });

  test('runs jobs in order, and rejects those beyond its limit', async () => {
    const { run } = workerOf(join(dist, 'schema-thread.js'), { jobsMax: 2 });
    const accepted = [run(job), run({ ...job, source: { text: '"long"', references: [] } })];
    await expect(run(job)).rejects.toThrow('The limit of 2 jobs');
    expect(await Promise.all(accepted)).toMatchObject([{ printed: '"int"' }, { printed: '"long"' }]);
  });

  test('lets topics take turns, and has room for a topic although another has filled the queue', async () => {
    const { run } = workerOf(join(dist, 'schema-thread.js'), { jobsMax: 5 });
    let order = '';
    await Promise.all(
      [...'aaabbc'].map(async (topic) => {
        await run(job, topic);
        order += topic;
      }),
    );
    expect(order).toBe('abcaba');
  });

  test.each([
    [256, 1],
    [1024, 1],
    [2048, 2],
  ])('in %i MiB, schemas and records run on %i thread(s)', async (mib, count) => {
    const file = folder.write(
      'naming.js',
      `const { parentPort, threadId } = require('node:worker_threads');
      parentPort.on('message', () => parentPort.postMessage({ result: threadId }));`,
    );
    const threads = openSchemaThreads(
      planMemory({ totalBytes: mib * 2 ** 20, heapLimitBytes: 2 ** 32, isHeapLimitSet: false }),
      file,
    );
    open.push(async () => threads.close());
    const ids = [
      ...Object.values((await threads.runJob(job))!),
      await threads.runTask(null, {} as never, 't'),
    ];
    expect(new Set(ids).size).toBe(count);
  });

  test('rejects a job that does not fit into a new thread as too large', async () => {
    const file = folder.write('greedy.js', 'for (let list = null; ; ) globalThis.list = list = { list };');
    await expect(workerOf(file).run(job)).rejects.toMatchObject({
      errorCode: 42209,
      message: expect.stringContaining('needs more than the 48 MiB'),
    });
  });

  test('repeats a job on a new thread if earlier ones have filled the memory', async () => {
    const file = folder.write(
      'leaking.js',
      `const { parentPort } = require('node:worker_threads');
      let count = 0;
      parentPort.on('message', () => {
        if (count++ > 0) for (let list = null; ; ) globalThis.list = list = { list };
        parentPort.postMessage('done');
      });`,
    );
    const { run } = workerOf(file);
    expect(await Promise.all([run(job), run(job)])).toEqual(['done', 'done']);
  });

  test('ends a job at its timeout, and reports a thread that fails', async () => {
    const silent = workerOf(folder.write('silent.js', 'setInterval(() => {}, 1000)'), { timeoutMs: 1 });
    await expect(silent.run(job)).rejects.toMatchObject({
      errorCode: 50001,
      message: 'The schema thread did not finish within 1 ms; try again',
    });
    await expect(workerOf(join(dist, 'missing.js')).run(job)).rejects.toThrow('has failed');
  });
});
