import { stampCrc } from '../../../../protocol/batch';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { partitionKey } from '../../../../src/client/admin/offsets';
import { deleteRecords } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { InProcessSocket } from '../../../../src/client/in-process-socket';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { inProcessEndpoint } from '../../../../src/config/in-process-listener';
import { nodeHost } from '../../../../src/host/node/host';
import { loadClone } from '../../../../src/migration/clone/load';
import { segmentName } from '../../../../src/migration/kafka-dir/segments';
import { brokerCaller } from '../../../../src/security/principal';
import { MemoryDisk } from '../../../../storage';
import { lineLogger } from '../../../support/fixtures';
import { logOf, partitionText } from '../common/source';
import { create, warn, warnings } from '../kafka-dir/support/work';

let broker: RunningBroker;
let client: Cluster;
/** Each test has a topic and a group of this name. */
let name = '';

beforeAll(async () => {
  const config = defaultBrokerConfig({
    'journal.file.bytes': '1048576',
    'offsets.topic.num.partitions': '1',
    listeners: 'PLAINTEXT://127.0.0.1:0',
  });
  broker = await startBroker({
    host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
    config,
    logger: lineLogger(),
  });
  const dial = () =>
    InProcessSocket.open(
      (stream) => broker.connect(broker.nodeId, stream, brokerCaller),
      (run) => void setImmediate(run),
    );
  client = new Cluster({
    bootstrap: [inProcessEndpoint(broker.nodeId)],
    clientId: 'test',
    timeoutMs: 30_000,
    dial,
  });
});
beforeEach(() => {
  name += 't';
});
afterAll(() => {
  client.destroy();
  return broker.stop();
});

/** @param text  As `partitionText` prints it. Each batch gets a segment. */
function load(
  text: string,
  { hasClients = false, topic = {} } = {},
  remains?: Parameters<typeof loadClone>[4],
) {
  const [startOffset, endOffset] = text.split(/\.\.| /).map(Number);
  const batches = logOf(text);
  const partitions = [{ startOffset, endOffset, sizeBytes: Buffer.concat(batches).length }];
  const groups = [
    { group: name, offsets: [{ topic: name, partition: 0, offset: startOffset, metadata: null }] },
  ];
  const manifest = { version: 1, topics: [{ name, configs: {}, partitions, ...topic }], groups };
  const segments = batches.map((batch) => ({
    [`${name}-0/${segmentName(Number(batch.readBigInt64BE()))}`]: batch,
  }));
  return loadClone(
    client,
    create({ 'clone.json': JSON.stringify(manifest), [`${name}-0/other`]: '' }, ...segments),
    hasClients,
    warn,
    remains,
  );
}

const topicHere = () => broker.services.metadata.image.topicsByName.get(name);

test.each([
  ['0..0', '0..0', 0],
  ['5..5', '5..5', 0],
  ['1..3 0:ab 2:c', '1..3 0:ab 2:c', 3],
  ['2..7 3:a/1 4:COMMIT/1', '2..7 3:a/1 4:COMMIT/1 5:__', 1],
])('the clone %s is loaded as %s, and only once', async (clone, log, records) => {
  expect(await load(clone)).toEqual({ topics: 1, records, offsets: 1 });
  await commitOffsets(client, name, [{ topic: name, partition: 0, offset: 99 }]);
  expect(await load(clone)).toEqual({ topics: 0, records: 0, offsets: 0 });
  expect([await partitionText(client, name), warnings]).toEqual([log, []]);
  expect(await committedOffsets(client, name)).toMatchObject([{ offset: 99 }]);
  expect(Object.fromEntries(topicHere()!.configs)).toEqual({ 'retention.ms': '-1', 'retention.bytes': '-1' });
});

test.each([
  ['0..1 0:a', true, 0],
  ['0..3 0:a 1:bc', true, 0],
  ['0..1 0:x', false, 1],
  ['0..2 0:ab', false, 1],
  ['0..4 0:a 1:bc 3:x', false, 1],
  ['0..5 0:abcde', false, 0],
  ['1..1', false, 0],
])('the log %s is continued: %s', async (before, isContinued, warningCount) => {
  await load(before);
  const clone = '0..4 0:a 1:bc 3:d';
  await load(clone);
  expect([await partitionText(client, name), warnings.length]).toEqual([
    isContinued ? clone : before,
    warningCount,
  ]);
});

test.each([
  ['0..2 0:ab', 1],
  ['0..3 0:abc', 0],
  ['0..1 0:a', 0],
])('after two records were deleted, the clone %s adds %i group offsets', async (clone, offsets) => {
  await load('0..2 0:ab');
  await deleteRecords(client, await client.topic(name), new Map([[0, 2]]));
  await commitOffsets(client, name, [{ topic: name, partition: 0, offset: -1 }]);
  expect(await load(clone)).toEqual({ topics: 0, records: 0, offsets });
});

test('two loads at the same time write each record once', async () => {
  const clone = '0..2 0:a 1:b';
  await load('0..0');
  const [one, other] = await Promise.all([load(clone), load(clone)]);
  expect([one.records + other.records, await partitionText(client, name)]).toEqual([2, clone]);
});

test.each([false, true])(
  'a failed load keeps its new topic only if there are clients: %s',
  async (hasClients) => {
    await expect(load('0..1 0:ab', { hasClients })).rejects.toThrow(
      'end at offset 2, after the end of the clone, 1',
    );
    expect(topicHere() !== undefined).toBe(hasClients);
  },
);

test('invalid settings and too few partitions are errors, which keep an existing topic', async () => {
  await expect(load('0..0', { topic: { configs: { unknown: '1' } } })).rejects.toThrow('INVALID_CONFIG');
  await load('0..0');
  const partitions = Array(2).fill({ startOffset: 0, endOffset: 0, sizeBytes: 0 });
  await expect(load('0..0', { topic: { partitions } })).rejects.toThrow(
    '2 partitions in the clone, but 1 here',
  );
  expect(topicHere()).toBeDefined();
});

test.each([
  [0, 0, 'the batch at offset 0 has impossible offsets'],
  [2, 0, 'the batch at offset 2 has impossible offsets'],
  [-1, 1, /its files have \d+ bytes, but \d+ were cloned/],
])(
  'a segment with damage in batch %i and %i missing bytes is rejected: %s',
  async (index, missing, message) => {
    const batches = logOf('0:a 1:b 2:c');
    // The record count exceeds the offsets of the batch, but the checksum is valid.
    if (index >= 0) stampCrc(batches[index]!.fill(9, 60, 61), 0);
    const bytes = Buffer.concat(batches);
    const partitions = [{ startOffset: 0, endOffset: 3, sizeBytes: bytes.length + missing }];
    const folder = create({
      'clone.json': JSON.stringify({ version: 1, topics: [{ name, configs: {}, partitions }], groups: [] }),
      [`${name}-0/${segmentName(0)}`]: bytes,
    });
    await expect(loadClone(client, folder, false, warn)).rejects.toThrow(message);
    expect(topicHere()).toBeUndefined();
  },
);

test.each(['0..1 0:x', '0..2 0:xy'])(
  'the log %s gets no group offsets from another clone',
  async (before) => {
    await load(before);
    await commitOffsets(client, name, [{ topic: name, partition: 0, offset: -1 }]);
    expect(await load('0..2 0:a 1:b')).toEqual({ topics: 0, records: 0, offsets: 0 });
  },
);

test('a load leaves no producer state', async () => {
  await load('0..2 0:a/1 1:COMMIT/1');
  expect([...broker.services.partitions.get(topicHere()!.id, 0)!.describeProducers()]).toEqual([]);
});

test('the topic of the registry is compacted', async () => {
  name = '_schemas';
  await load('0..0');
  expect(topicHere()!.configs.get('cleanup.policy')).toBe('compact');
});

test.each([
  [false, [11]],
  [true, []],
])(
  'an emptied partition continues with the clone, and a group that is live (%s) gets the offsets %j',
  async (isLive, offsets) => {
    const earlier = { starts: new Map<string, number>(), liveGroupIds: new Set([name]) };
    await load('10..10', {}, earlier);
    const starts = new Map([[partitionKey({ topic: name, partition: 0 }), 10]]);
    await load('1..3 0:ab 2:c', {}, { starts, liveGroupIds: new Set(isLive ? [name] : []) });
    expect([await partitionText(client, name), warnings]).toEqual(['10..13 10:ab 12:c', []]);
    expect((await committedOffsets(client, name)).map(({ offset }) => offset)).toEqual(offsets);
  },
);

test('an interrupted load into an emptied partition is resumed', async () => {
  const liveGroupIds = new Set([name]);
  await load('10..10', {}, { starts: new Map(), liveGroupIds });
  const starts = new Map([[partitionKey({ topic: name, partition: 0 }), 10]]);
  await load('1..2 0:ab', {}, { starts, liveGroupIds });
  await load('1..3 0:ab 2:c', {}, { starts, liveGroupIds });
  expect([await partitionText(client, name), warnings]).toEqual(['10..13 10:ab 12:c', []]);
});
