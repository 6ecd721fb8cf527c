// Waits, restarts of single nodes and replays, on embedded brokers.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ShareFetchRequest,
  ShareFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../protocol';
import { commitOffsets } from '../../../src/client/admin/groups';
import { describeLayout } from '../../../src/client/admin/membership';
import { endOffsets } from '../../../src/client/admin/offsets';
import { moveShareGroup } from '../../../src/client/admin/share-groups';
import { Cluster } from '../../../src/client/cluster';
import { Broker, type BrokerOptions } from '../../../src/embedded';
import { waitUntil } from '../../support/wait';
import { fetchAt } from './live/controlled-site';

const once = { timeout: 0 };
const seed = [
  { topic: 't', partitions: 1 },
  { topic: 't', value: 'a' },
  { topic: 't', value: 'b' },
];
const config = {
  'cluster.silence.limit.ms': 3_000,
  'offsets.topic.num.partitions': 3,
  'group.streams.initial.rebalance.delay.ms': 0,
};
let broker: Broker;
let cluster: Cluster;

async function start(options: BrokerOptions): Promise<void> {
  broker = await Broker.start({ ...options, config: { ...config, ...options.config } });
  cluster = new Cluster({ bootstrap: broker.nodes, clientId: 'test', timeoutMs: 60_000 });
}

afterEach(async () => {
  await cluster.close();
  await broker.stop();
});

const kafka = (): Kafka =>
  new Kafka({
    brokers: broker.bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
    retry: { initialRetryTime: 20, retries: 12 },
  });

const endsOf = (count: number): Promise<number[]> =>
  waitUntil('the end offsets', async () => {
    const partitions = Array.from({ length: count }, (_, partition) => ({ topic: 't', partition }));
    return [...(await endOffsets(cluster, partitions)).values()];
  });

test('a wait for a fault ends with its hit, or reports its counters', async () => {
  await start({ seed });
  broker.test.freeze();
  const first = broker.test.fault({ api: 'Metadata', delay: 1, times: 1 });
  const second = broker.test.fault({ api: 'Metadata', delay: 1 });
  const hit = broker.test.waitForFault(first);
  await cluster.describe([]);
  expect(await hit).toBe('fault 1 has matched 1 time and hit 1 time');
  await expect(broker.test.waitForFault(second, { timeout: '5ms' })).rejects.toMatchObject({
    code: 'WAIT_TIMEOUT',
    message: expect.stringMatching(/after 5 ms .*hit 0 times; fault 1 comes first/),
  });
  await expect(broker.test.waitForFault(first, { hits: 2 })).rejects.toThrow('expires after 1 hit');
  await expect(broker.test.waitForFault(9)).rejects.toThrow('there is no fault 9');
  await expect(broker.test.waitForFault(first, { timeoutMs: 1 } as never)).rejects.toThrow('unknown option');
  const pending = expect(broker.test.waitForFault(second)).rejects.toThrow('the broker was stopped');
  await broker.stop();
  await pending;
});

test('waits change nothing: they create no topic, hit no fault and are not recorded', async () => {
  await start({ seed });
  await expect(broker.test.waitForZeroLag('g', once)).rejects.toThrow('there is no group g');
  expect((await cluster.describe(null)).topics).toHaveLength(1);
  await commitOffsets(cluster, 'g', [{ topic: 't', partition: 0, offset: 1 }]);
  broker.test.fault({ close: true });
  broker.test.record();
  await expect(broker.test.waitForZeroLag('g', once)).rejects.toThrow('t-0 has lag 1 (offset 1, end 2)');
  expect([broker.test.faults()[0]!.seen, broker.test.recorded()]).toEqual([0, []]);
});

test('a classic group becomes stable and catches up, although a transaction marker ends the log', async () => {
  await start({ seed });
  const producer = kafka().producer({ transactionalId: 'x' });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 't', messages: [{ value: 'c' }] });
  await transaction.commit();
  await producer.disconnect();
  await commitOffsets(cluster, 'before-marker', [{ topic: 't', partition: 0, offset: 3 }]);
  expect(await broker.test.waitForZeroLag('before-marker')).toContain('its lag is 0');

  const consumer = kafka().consumer({ groupId: 'g', maxWaitTimeInMs: 10 });
  const stable = broker.test.waitForStableGroup('g', { members: 1 });
  await consumer.subscribe({ topic: 't', fromBeginning: true });
  const values: string[] = [];
  await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });
  expect(await stable).toBe('classic group g is Stable with 1 member');
  await broker.test.waitForZeroLag('g');
  expect(values).toEqual(['a', 'b', 'c']);
  await expect(broker.test.waitForStableGroup('g', { members: 2, ...once })).rejects.toThrow('with 1 member');
  await consumer.disconnect();
  await broker.test.waitForStableGroup('g', { members: 0 });
});

test.each(['consumer', 'share', 'streams'] as const)(
  'a %s group is stable and has lag in frozen time',
  async (type) => {
    await start({ seed });
    broker.test.freeze();
    if (type === 'share') await moveShareGroup(cluster, 'g', [{ topic: 't', partition: 0, offset: 0 }]);
    const connection = await cluster.coordinator('g');
    const member = { groupId: 'g', memberId: 'm' };
    const subscribed = { ...member, subscribedTopicNames: ['t'], rebalanceTimeoutMs: 60_000 };
    const topics = {
      sourceTopics: ['t'],
      sourceTopicRegex: [],
      repartitionSinkTopics: [],
      repartitionSourceTopics: [],
    };
    const subtopologies = [
      { subtopologyId: '0', ...topics, stateChangelogTopics: [], copartitionGroups: [] },
    ];
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
    const joining = {
      ...tasks,
      rebalanceTimeoutMs: 60_000,
      processId: 'p',
      topology: { epoch: 0, subtopologies },
    };
    const heartbeats = {
      consumer: (memberEpoch: number) =>
        connection.send(
          { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
          { ...subscribed, memberEpoch, topicPartitions: memberEpoch === 0 ? [] : null },
        ),
      share: (memberEpoch: number) =>
        connection.send(
          { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
          { ...subscribed, memberEpoch },
        ),
      streams: (memberEpoch: number) =>
        connection.send(
          { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse },
          { ...member, memberEpoch, endpointInformationEpoch: 0, ...(memberEpoch === 0 && joining) },
        ),
    };
    const first = { partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 };
    let epoch = 0;
    const state = await waitUntil('a stable group', async () => {
      const { errorMessage, memberEpoch } = await heartbeats[type](epoch);
      expect(errorMessage).toBeNull();
      epoch = memberEpoch;
      if (type !== 'share') await fetchAt(cluster, [0], { topics: [{ topic: 't', partitions: [first] }] });
      return broker.test.waitForStableGroup('g', once);
    });
    expect(state).toBe(`${type} group g is Stable with 1 member`);
    await expect(broker.test.waitForZeroLag('g', once)).rejects.toThrow('t-0 has lag 2');

    if (type === 'share') {
      const id = Buffer.from((await cluster.topic('t')).id, 'base64url').toString('hex');
      const topicId = id.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
      const limits = { minBytes: 1, maxBytes: 1 << 20, maxRecords: 9, batchSize: 9, forgottenTopicsData: [] };
      const accepted = { firstOffset: 0, lastOffset: 1, acknowledgeTypes: [1] };
      for (const [shareSessionEpoch, acknowledgementBatches] of [[], [accepted]].entries())
        await connection.send(
          { request: ShareFetchRequest, response: ShareFetchResponse },
          {
            ...member,
            ...limits,
            maxWaitMs: shareSessionEpoch === 0 ? 10_000 : 0,
            shareSessionEpoch,
            topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
          },
        );
      // The session remembers the partition, so later requests do not name it.
      broker.test.fault({ api: 'ShareFetch', topic: 'other', error: 'UNKNOWN_SERVER_ERROR' });
      broker.test.fault({ api: 'ShareFetch', topic: 't', partition: 0, throttle: 7 });
      const response = await connection.send(
        { request: ShareFetchRequest, response: ShareFetchResponse },
        { ...member, ...limits, maxWaitMs: 0, shareSessionEpoch: 2, topics: [] },
      );
      expect(response).toMatchObject({ errorCode: 0, throttleTimeMs: 7 });
    } else
      await commitOffsets(cluster, 'g', [{ topic: 't', partition: 0, offset: 2 }], {
        generationId: epoch,
        memberId: 'm',
      });
    expect(await broker.test.waitForZeroLag('g')).toContain('its lag is 0');
  },
);

test('a single broker starts again on its port and data, but not after the whole broker was stopped', async () => {
  await start({ seed });
  const [node] = broker.nodes;
  await node!.stop();
  await expect(broker.test.explain({ topic: 't' })).rejects.toThrow('every node is stopped');
  await Promise.all([node!.start(), node!.start()]);
  expect([broker.port, await endsOf(1)]).toEqual([node!.port, [2]]);
  await broker.stop();
  await expect(node!.start()).rejects.toThrow('the whole broker was stopped');
});

test('a node starts again on its directory after its disk has failed', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-'));
  try {
    await start({ seed, storage: { directory }, log: 'silent' });
    const producer = kafka().producer({ retry: { retries: 0 } });
    await producer.connect();
    broker.test.fault({ disk: 'failing' });
    await expect(producer.send({ topic: 't', messages: [{ value: 'c' }] })).rejects.toThrow('Disk error');
    await producer.disconnect();
    await expect(broker.nodes[0]!.stop()).rejects.toThrow('EIO');
    broker.test.removeFault();
    await broker.nodes[0]!.start();
    expect((await endsOf(1))[0]).toBeGreaterThanOrEqual(2);
    await broker.stop();
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test('controls that have less effect than they ask for succeed and log it', async () => {
  const errors: string[] = [];
  await start({ seed, log: ({ level, message }) => level === 'error' && errors.push(message) });
  await broker.test.compact('t');
  broker.test.fault({ api: ['Produce', 'Heartbeat'], topic: 't', close: true });
  expect(errors).toEqual([
    'Topic t was not compacted: its cleanup.policy does not include compact',
    'fault 1: topic: Heartbeat requests cannot be selected by topic',
  ]);
});

test('in a cluster, a replay follows the leaders, and nodes stop and start in any order', async () => {
  await start({ nodes: 3, config: { 'as.version': '3.2' } });
  broker.test.record();
  const admin = kafka().admin();
  await admin.createTopics({ topics: [{ topic: 't', numPartitions: 3, replicationFactor: 3 }] });
  await admin.disconnect();
  const producer = kafka().producer();
  await producer.connect();
  await producer.send({ topic: 't', messages: [0, 1, 2].map((partition) => ({ partition, value: 'x' })) });
  await producer.disconnect();
  const ends = await endsOf(3);
  await commitOffsets(
    cluster,
    'g',
    ends.map((offset, partition) => ({ topic: 't', partition, offset })),
  );
  // With all requests on one node, most are on the wrong one, wherever the leaders end up.
  const recording = broker.test.recorded().map((line) => ('node' in line ? { ...line, node: 0 } : line));
  await broker.test.reset();
  await broker.test.replay(recording, { strict: true });
  expect(await endsOf(3)).toEqual(ends);
  await expect(broker.test.replay(recording, { strict: true })).rejects.toThrow('TOPIC_ALREADY_EXISTS');
  await expect(broker.test.replay([{}])).rejects.toThrow('entry 1 is not a recorded request');
  const doubled = await endsOf(3);
  await commitOffsets(
    cluster,
    'g',
    doubled.map((offset, partition) => ({ topic: 't', partition, offset })),
  );

  const { nodes } = broker;
  await nodes[0]!.stop();
  await broker.test.waitForZeroLag('g');
  // This release cannot describe its quorum or list a broker that is down.
  await waitUntil('node 0 to be down', async () => {
    const layout = await describeLayout(cluster);
    expect(layout).toMatchObject({ hasQuorum: false, nodes: [{ isAlive: false }, { isAlive: true }, {}] });
    return true;
  });
  await Promise.all(nodes.map((node) => node.stop()));
  for (const node of nodes) await node.start();
  expect(broker.nodes.map(({ port }) => port)).toEqual(nodes.map(({ port }) => port));
  expect(await endsOf(3)).toEqual(doubled);
});
