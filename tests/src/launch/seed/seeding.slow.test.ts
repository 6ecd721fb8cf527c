import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBroker } from '../../../../src/broker/broker';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../../src/client/admin/offsets';
import { deleteTopics, describeTopicConfig } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { Reader } from '../../../../src/client/consume/reader';
import { Producer } from '../../../../src/client/produce/producer';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { Broker } from '../../../../src/embedded';
import { nodeHost } from '../../../../src/host/node/host';
import { type DirectoryBroker, startInDirectory } from '../../../../src/launch/directory-broker';
import { applySeeds } from '../../../../src/launch/seed/apply';
import { Seeding } from '../../../../src/launch/seed/seeding';
import { noSeeds, readSeeds } from '../../../../src/launch/seed/seeds';
import { objectSource } from '../../../../src/launch/seed/sources';
import { TopicWriter } from '../../../../src/launch/seed/topic-writer';
import { MemoryDisk } from '../../../../storage';
import { lineLogger } from '../../../support/fixtures';

let work: string;
beforeEach(() => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-seed-'));
});
afterEach(() => rmSync(work, { recursive: true, force: true }));

/** Starts a broker with a seed of these lines, and passes a client of it to `look`. Returns what was logged. */
async function withSeeds<T>(
  lines: readonly string[],
  look: (cluster: Cluster) => Promise<T>,
  settings: Readonly<Record<string, string>> = {},
): Promise<[seen: T, log: string]> {
  const file = join(work, 'seeds.jsonl');
  writeFileSync(file, lines.join('\n'));
  const log: string[] = [];
  const words = { variable: 'KAFKA_CREATE_TOPICS', text: 'from-variable:2:3:compact', separators: ',' };
  const seeding = Seeding.read([file], words, lineLogger(log));
  const broker: DirectoryBroker = await startInDirectory({
    directory: join(work, 'data'),
    config: defaultBrokerConfig({
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'journal.file.bytes': '1048576',
      'auto.create.topics.enable': 'false',
      ...settings,
    }),
    logger: lineLogger(),
    beforeClients: seeding.beforeClients,
  });
  const bootstrap = [{ host: '127.0.0.1', port: broker.listeners[0]!.port }];
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 60_000 });
  try {
    return [await look(cluster), log.join('\n')];
  } finally {
    await cluster.close();
    await broker.stop();
  }
}

const lines = [
  '{"topic":"orders","partitions":3,"configs":{"retention.ms":-1}}',
  ...Array.from({ length: 50 }, (_, at) => `{"topic":"orders","key":"${at}","value":"order ${at}"}`),
  '{"topic":"undeclared","value":"one"}',
  '{"topic":"of-consume","partition":3,"offset":7,"timestamp":1,"value":"one"}',
  '{"group":"shipping","topic":"orders","partition":1,"offset":4}',
];

const endsOf = async (cluster: Cluster, name: string): Promise<readonly number[]> => [
  ...(await listOffsets(cluster, await cluster.topic(name), latestTimestamp)).values(),
];
const offsetsOf = async (cluster: Cluster): Promise<readonly number[]> =>
  (await committedOffsets(cluster, 'shipping')).map(({ offset }) => offset);

test('seeds are there when the first client comes, and a second start changes nothing', async () => {
  const [first, log] = await withSeeds(lines, async (cluster) => {
    const { topics } = await cluster.describe(null);
    const shown = topics.filter(({ isInternal }) => !isInternal);
    const settings = await describeTopicConfig(cluster, 'orders');
    const ends = await endsOf(cluster, 'orders');
    const offsets = await offsetsOf(cluster);
    // What users do meanwhile stays.
    await commitOffsets(cluster, 'shipping', [{ topic: 'orders', partition: 1, offset: 6 }]);
    await deleteTopics(cluster, ['from-variable']);
    return {
      topics: shown.map(({ name, partitions }) => `${name} ${partitions.length}`).sort(),
      retention: settings.find(({ key }) => key === 'retention.ms')!.value,
      ends,
      offsets,
    };
  });
  expect(first).toEqual({
    topics: ['from-variable 2', 'of-consume 4', 'orders 3', 'undeclared 1'],
    retention: '-1',
    ends: expect.anything(),
    offsets: [4],
  });
  expect(first.ends.reduce((sum, end) => sum + end, 0)).toBe(50);
  expect(Math.min(...first.ends)).toBeGreaterThan(0);
  expect(log).toBe('info Seeded 4 topics, 52 records and 1 offset');
  const [second, secondLog] = await withSeeds(lines, async (cluster) => ({
    ends: await endsOf(cluster, 'orders'),
    offsets: await offsetsOf(cluster),
  }));
  expect(second).toEqual({ ends: first.ends, offsets: [6] });
  expect(secondLog).toBe('info Seeded 1 topic');
});

/** The first character of each value, by partition. */
async function valuesOf(port: number, topic: string): Promise<readonly string[]> {
  const cluster = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port }],
    clientId: 'test',
    timeoutMs: 60_000,
  });
  const ends = await listOffsets(cluster, await cluster.topic(topic), latestTimestamp);
  const positions = [...ends].map(([partition, endOffset]) => ({ topic, partition, offset: 0, endOffset }));
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
  const values: string[] = positions.map(() => '');
  while (!reader.isAtEnd)
    for (const { partition, value } of await reader.poll()) values[partition] += String(value).charAt(0);
  await cluster.close();
  return values;
}

const copied = [
  '{"topic":"s","partitions":2,"configs":{"compression.type":"gzip"}}',
  ...[1_000, 1_007, 2_000_000_000, 4_000_000_000, 6_000_000_000].map(
    (offset) => `{"topic":"s","partition":0,"offset":${offset},"value":"${offset}"}`,
  ),
  '{"topic":"s","partition":0,"value":"next"}',
  '{"group":"shipping","topic":"s","partition":0,"offset":1007}',
];
const copiedRecords = [
  '1000 1000',
  '1007 1007',
  '2000000000 2000000000',
  '4000000000 4000000000',
  '6000000000 6000000000',
  '6000000001 next',
];

/** The offset and value of each record in partition 0 of `s`, after its start offset. */
async function copiedLog(cluster: Cluster): Promise<readonly unknown[]> {
  const offset = (await listOffsets(cluster, await cluster.topic('s'), earliestTimestamp)).get(0)!;
  const position = {
    topic: 's',
    partition: 0,
    offset,
    endOffset: (await listOffsets(cluster, await cluster.topic('s'), latestTimestamp)).get(0)!,
  };
  const reader = new Reader(cluster, [position], { isolation: 'read_committed', waitMs: 100 });
  const found: unknown[] = [offset];
  while (!reader.isAtEnd)
    for (const record of await reader.poll()) found.push(`${record.offset} ${record.value}`);
  return found;
}

test('records keep their offsets, so that the offset of a group refers to the same record', async () => {
  for (const summary of ['1 offset', 'the data is already there']) {
    const [seen, log] = await withSeeds(copied, async (cluster) => [
      await copiedLog(cluster),
      await offsetsOf(cluster),
    ]);
    expect(seen).toEqual([[1_000, ...copiedRecords], [1_007]]);
    expect(log).toMatch(new RegExp(`^info Seeded .*${summary}$`));
  }
});

test('offsets that cannot be kept are an error if a group refers to them, and otherwise a warning', async () => {
  const records = [5, 3].map((offset) => `{"topic":"s","offset":${offset},"value":"${offset}"}`);
  const cause =
    'seeds.jsonl:2: offset 3 cannot be kept, because an earlier record of its partition has offset 5';
  await expect(withSeeds([...records, '{"group":"g","topic":"s","offset":5}'], copiedLog)).rejects.toThrow(
    cause,
  );
  const [seen, log] = await withSeeds(
    [...records, '{"group":"g","topic":"from-variable","offset":9}'],
    copiedLog,
  );
  expect(seen).toEqual([5, '5 5', '6 3']);
  expect(log).toContain(cause);
  expect(log).toContain('seeds.jsonl:3: offset 9 is after the end of from-variable-0, 0');
});

test('seeds that a topic will delete, restamp or apply to one partition only get a warning', async () => {
  const old = '"value":"v","timestamp":"2020-05-01T12:00:00Z"';
  const [, log] = await withSeeds(
    [
      `{"topic":"expiring",${old}}`,
      '{"topic":"kept","partitions":2,"configs":{"retention.ms":-1}}',
      `{"topic":"kept",${old}}`,
      '{"topic":"stamped","configs":{"message.timestamp.type":"LogAppendTime"}}',
      `{"topic":"stamped",${old}}`,
      '{"group":"g","topic":"kept","offset":0}',
      '{"topic":"kept","value":{"id":1},"valueFraming":"apicurio"}',
      '{"topic":"expiring","configs":{"retention.ms":604800000}}',
    ],
    async () => {},
  );
  expect(log).toContain('seeds.jsonl:1: the record is older than retention.ms=604800000 of expiring');
  expect(log).not.toContain('seeds.jsonl:3');
  expect(log).toContain('seeds.jsonl:5: the timestamp is replaced');
  expect(log).toContain('seeds.jsonl:6: no partition is named');
  expect(log).toContain('seeds.jsonl:7: the record was decoded with a schema');
});

test.each([
  [8, {}, '-1'],
  [6, {}, '604800000'],
  [8, { 'log.retention.hours': '168' }, '604800000'],
  [8, { 'log.retention.ms': '1000' }, '1000'],
])(
  'a seed that is %d days old, on a broker with %j, gives its topic the retention %s',
  async (days, settings, expected) => {
    const line = JSON.stringify({ topic: 't', value: 'v', timestamp: Date.now() - days * 86_400_000 });
    const [configs, log] = await withSeeds([line], (cluster) => describeTopicConfig(cluster, 't'), settings);
    expect(configs.find(({ key }) => key === 'retention.ms')!.value).toBe(expected);
    expect(log.includes('the record is older')).toBe(Object.keys(settings).length > 0);
  },
);

test('a client cannot skip offsets', async () => {
  const attempt = withSeeds([], async (cluster) => {
    const producer = new Producer(cluster, {
      topic: 'from-variable',
      acks: 1,
      compression: 0,
      partition: 0,
      allowAutoTopicCreation: false,
    });
    await producer.start();
    await producer.write([{ timestamp: 1, key: Buffer.from('k'), value: null, gap: 5 }]);
  });
  await expect(attempt).rejects.toThrow('INVALID_RECORD');
});

test('seeds are exempt from ACLs and connection limits', async () => {
  const log: string[] = [];
  const broker = await startBroker({
    host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
    logger: lineLogger(),
    config: defaultBrokerConfig({
      listeners: 'PLAINTEXT://127.0.0.1:0',
      'journal.file.bytes': '1048576',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'max.connections': '0',
      'max.connections.per.ip.overrides': '127.0.0.1:0',
    }),
    beforeClients: Seeding.of([{ topic: 'orders', value: 'one' }], lineLogger(log)).beforeClients,
  });
  await broker.stop();
  expect(log.join('\n')).toContain('Seeded 1 topic and 1 record');
});

test('a start that is interrupted among its records is continued by the next one', async () => {
  // Two batches for one partition, one for the other.
  const values = [0, 1, 2, 3].map(
    (at) => `{"topic":"a","partition":${at % 3 && 1},"value":"${at}${'x'.repeat(140_000)}"}`,
  );
  writeFileSync(join(work, 'seeds.jsonl'), ['{"topic":"a","partitions":2}', ...values].join('\n'));
  const read = (): Seeding => Seeding.read([join(work, 'seeds.jsonl')], null, lineLogger());
  const common = {
    config: defaultBrokerConfig({ listeners: 'PLAINTEXT://127.0.0.1:0', 'journal.file.bytes': '2097152' }),
    logger: lineLogger(),
  };
  const found: string[] = [];
  // The first answers are about the topic.
  for (let responses = 8, wasCut = true; wasCut; responses++) {
    const host = nodeHost(new MemoryDisk((run) => void setImmediate(run)));
    let left = responses;
    const first = startBroker({
      ...common,
      host,
      beforeClients: (connect) =>
        read().beforeClients((stream, caller) => {
          if (left <= 0) throw new Error('cut');
          const write: typeof stream.write = (buffers, written) =>
            left-- > 0 ? stream.write(buffers, written) : stream.destroy();
          return connect({ ...stream, write }, caller);
        }),
    });
    wasCut = await first.then(
      (broker) => broker.stop().then(() => false),
      () => true,
    );
    const next = await startBroker({ ...common, host, beforeClients: read().beforeClients });
    found.push((await valuesOf(next.listeners[0]!.port, 'a')).join());
    await next.stop();
  }
  expect(found.length).toBeGreaterThan(3);
  expect(new Set(found)).toEqual(new Set(['03,12']));
});

const plain = {
  interBrokerListenerName: 'PLAINTEXT',
  listeners: [{ name: 'PLAINTEXT', securityProtocol: 'PLAINTEXT' }],
};

test('the brokers of a cluster have the same seeds, and they come once', async () => {
  const file = join(work, 'seeds.jsonl');
  const records = Array.from(
    { length: 300 },
    (_, at) => `{"topic":"a","value":"${at % 10}${'x'.repeat(2_000)}"}`,
  );
  writeFileSync(file, ['{"topic":"a","partitions":2,"replicas":3}', ...records].join('\n'));
  const cluster = await Broker.start({ nodes: 3 });
  const log: string[] = [];
  await Promise.all(
    cluster.nodes.map((node) =>
      Seeding.read([file], null, lineLogger(log)).afterStart(plain, [{ ...node, name: 'PLAINTEXT' }]),
    ),
  );
  const values = await valuesOf(cluster.port, 'a');
  await cluster.stop();
  expect(values).toEqual(['02468'.repeat(30), '13579'.repeat(30)]);
  expect(log.filter((line) => !line.startsWith('info Seeded '))).toEqual([]);
});

test('seeds of a cluster that takes no client without certificate are left out', async () => {
  const protectedOnes = { ...plain, listeners: [{ name: 'PLAINTEXT', securityProtocol: 'SSL' }] };
  const address = { name: 'PLAINTEXT', host: '127.0.0.1', port: 1 };
  await expect(Seeding.of([], lineLogger()).afterStart(protectedOnes, [address])).rejects.toThrow(
    'Seed data was not loaded: in a cluster it needs a PLAINTEXT listener',
  );
});

test.each([1, 3])('a program gives seeds to its %d brokers', async (nodes) => {
  const broker = await Broker.start({
    nodes,
    seed: [
      { topic: 'a', partitions: 2 },
      { topic: 'a', partition: 1, value: Buffer.from('1'), headers: { of: Buffer.of(0xff) } },
      ...copied.map((line) => JSON.parse(line)),
      { topic: 'a', partition: 0, key: 7, value: { of: 'JSON' } },
    ],
  });
  expect(await valuesOf(broker.port, 'a')).toEqual(['{', '1']);
  const cluster = new Cluster({ bootstrap: [broker], clientId: 'test', timeoutMs: 60_000 });
  expect(await copiedLog(cluster)).toEqual([1_000, ...copiedRecords]);
  await cluster.close();
  await broker.test.reset();
  expect(await valuesOf(broker.port, 'a')).toEqual(['{', '1']);
  await broker.stop();
  const wrong = [{ topic: 'a', partition: 3, value: '1' }, { topic: 'a' }];
  await expect(
    Broker.start({ nodes, seed: [wrong[1]!, { topic: 'b', offset: 1 } as never] }),
  ).rejects.toThrow(/^seed\[1\]: offset: unknown field/);
  await expect(Broker.start({ nodes, seed: [...wrong, { topic: 'a', partitions: 1 }] })).rejects.toThrow(
    /^seed\[2\]: topic: a is already defined at seed\[1\]$/,
  );
  await expect(
    Broker.start({ nodes, seed: [{ topic: 'a', partitions: 1 }, wrong[0]!] }),
  ).rejects.toMatchObject({
    code: 'SEED',
    message: 'seed[1]: partition: a has no partition 3, only 0 to 0',
  });
});

test('a seed that the broker refuses ends the start and names its line', async () => {
  const fails = (...some: readonly string[]) => expect(withSeeds(some, async () => null)).rejects;
  await fails('{"topic":"a"}', '{"topic":"b","configs":{"retention":1}}').toThrow(
    /seeds\.jsonl:2: Topic b: /,
  );
  await fails('{"topic":"a"}', '{"topic":"a","partition":3,"value":"1"}').toThrow(
    /seeds\.jsonl:2: partition: a has no partition 3, only 0 to 0/,
  );
  await fails('{"group":"g","topic":"missing","offset":1}').toThrow(/seeds\.jsonl:1: Group g, topic missing/);
  // A record that is too large comes after others. The corrected file begins anew.
  const small = ['{"topic":"c","configs":{"max.message.bytes":200}}', '{"topic":"c","value":"first"}'];
  await fails(...small, `{"topic":"c","value":"${'x'.repeat(500)}"}`).toThrow(
    /seeds\.jsonl:3: Topic c: the record makes a batch of \d+ bytes, and max\.message\.bytes is 200/,
  );
  const [ends] = await withSeeds([...small, '{"topic":"c","value":"second"}'], (cluster) =>
    endsOf(cluster, 'c'),
  );
  expect(ends).toEqual([2]);
});

test("the start of a seed's log does not pass the records that a client has written meanwhile", async () => {
  const [starts] = await withSeeds(['{"topic":"s"}'], async (cluster) => {
    const summary = { where: 'seed', checksum: 1, ends: new Map([[0, 2]]), hasGaps: true };
    const writer = await TopicWriter.open(cluster, 's', summary);
    const options = {
      topic: 's',
      acks: -1,
      compression: 0,
      partition: 0,
      allowAutoTopicCreation: false,
    } as const;
    const producer = new Producer(cluster, options);
    await producer.start();
    await producer.write([{ timestamp: Date.now(), key: null, value: Buffer.from('kept') }]);
    await writer.startAt(new Map([[0, 1]]));
    return listOffsets(cluster, await cluster.topic('s'), earliestTimestamp);
  });
  expect([...starts.values()]).toEqual([0]);
});

test.each([
  [false, ['old']],
  [true, ['new', 'old']],
])(
  'failed seeds delete only the topics that they created, and none if there are clients: %s',
  async (hasClients, kept) => {
    const seeds = noSeeds(0);
    readSeeds(
      seeds,
      objectSource([{ topic: 'old' }, { topic: 'new' }, { topic: 'new', partition: 3, value: '1' }]),
      () => {},
    );
    const [names] = await withSeeds(['{"topic":"old"}'], async (cluster) => {
      await expect(applySeeds(cluster, seeds, hasClients, () => {}, false)).rejects.toThrow(
        'has no partition 3',
      );
      return (await cluster.describe(null)).topics.map(({ name }) => name);
    });
    expect(names.filter((name) => name !== 'from-variable').sort()).toEqual(kept);
  },
);
