// What the controls keep and remove. `npm run sim -- controls` covers random sequences, clusters and all group types.
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch';
import { type Acl, createAcls, describeAcls } from '../../../src/client/admin/acls';
import { alterConfigs, describeConfigs, ResourceType } from '../../../src/client/admin/configs';
import { commitOffsets, committedOffsets, listGroups } from '../../../src/client/admin/groups';
import { endOffsets, logRanges, startOffsets } from '../../../src/client/admin/offsets';
import {
  alterCredentials,
  alterQuotas,
  describeCredentials,
  describeQuotas,
} from '../../../src/client/admin/quotas';
import { shareOffsets } from '../../../src/client/admin/share-groups';
import { createTopic } from '../../../src/client/admin/topics';
import { Cluster } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { TransactionSession } from '../../../src/client/produce/transaction-session';
import { Broker, type BrokerOptions } from '../../../src/embedded';
import type { TestControls } from '../../../src/test-controls/controls';
import { say } from '../../../src/test-controls/dispatch';
import { CommittedReader } from '../../support/committed-reader';
import { waitUntil } from '../../support/wait';

let broker: Broker;
let clients: Cluster[];
let admin: Cluster;
let app: Cluster;

function connect(clientId: string): Cluster {
  clients.push(new Cluster({ bootstrap: [broker], clientId, timeoutMs: 20_000 }));
  return clients.at(-1)!;
}

async function start(options: BrokerOptions): Promise<void> {
  const config = {
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    ...options.config,
  };
  broker = await Broker.start({ log: 'silent', ...options, config });
  clients = [];
  [admin, app] = [connect('admin'), connect('app')];
}

afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await broker.stop();
});

const warningsOf = async (command: string, values = {}) =>
  (await say(broker.test as unknown as TestControls, command, values)).warnings;

async function send(
  client: Cluster,
  topic: string,
  value: string,
  transaction?: TransactionSession,
): Promise<void> {
  const producer = new Producer(client, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: 0,
    allowAutoTopicCreation: true,
    transaction,
  });
  await producer.start();
  await producer.write([{ key: Buffer.from(value), value: Buffer.from(value), timestamp: Date.now() }]);
}

async function sendAndClose(topic: string): Promise<void> {
  const client = connect('once');
  await send(client, topic, 'once');
  await client.close();
}

async function fetch(client: Cluster, topic: string, fetchOffset: number) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
  const { responses } = await (await client.any()).send(
    { request: FetchRequest, response: FetchResponse, versionMax: 12 },
    { maxWaitMs: 1, minBytes: 1, topics, forgottenTopicsData: [] },
  );
  const { errorCode, records } = responses[0]!.partitions[0]!;
  const values: string[] = [];
  const next = new CommittedReader(({ value }) => values.push(String(value))).take({
    abortedTransactions: [],
    buffers: [records!],
  });
  return { errorCode, values, next };
}

const heartbeat = async (client: Cluster, groupId: string, memberEpoch = 0) =>
  (await client.coordinator(groupId)).send(
    { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
    {
      groupId,
      memberId: 'member',
      memberEpoch,
      subscribedTopicNames: ['orders'],
      rebalanceTimeoutMs: 30_000,
      topicPartitions: [],
    },
  );

const create = (name: string, partitions = 1) =>
  createTopic(connect('admin'), { name, partitions, replicationFactor: 1, configs: [] }, false);
const groupIds = async () => (await listGroups(connect('admin'))).map(({ group }) => group).sort();
const offsetsOf = async (group: string) =>
  (await committedOffsets(connect('admin'), group)).map(({ offset }) => offset);

/** The start and end of the first partition of each topic. */
async function logs() {
  const client = connect('admin');
  const topics = (await client.describe(null)).topics.filter(({ name }) => !name.startsWith('__'));
  const ranges = await logRanges(
    client,
    topics.map(({ name }) => ({ topic: name, partition: 0 })),
  );
  return Object.fromEntries(
    ranges.map(({ endOffset, startOffset, topic }) => [topic, [startOffset, endOffset]]),
  );
}

describe('with live clients', () => {
  test('reset empties what is in use, and deletes the rest', async () => {
    await start({ liveClients: true });
    for (const topic of ['orders', 'read', 'unused', 'live-store-changelog', 'killed-store-changelog'])
      await sendAndClose(topic);
    await send(app, 'written', 'a');
    await fetch(app, 'read', 0);
    const { memberEpoch } = await heartbeat(app, 'live');
    const killed = connect('killed');
    await heartbeat(killed, 'killed');
    await killed.close();
    const handled = [{ topic: 'orders', partition: 0, offset: 1 }];
    await commitOffsets(admin, 'idle', handled);
    await commitOffsets(app, 'live', handled, { generationId: memberEpoch, memberId: 'member' });

    expect(await warningsOf('reset')).toBeUndefined();
    expect(await logs()).toEqual({
      orders: [1, 1],
      read: [1, 1],
      written: [1, 1],
      'live-store-changelog': [1, 1],
    });
    expect([await groupIds(), await offsetsOf('live')]).toEqual([['live'], [1]]);
    expect((await heartbeat(app, 'live', memberEpoch)).errorCode).toBe(ErrorCode.NONE);
    expect((await heartbeat(connect('killed'), 'killed', 2)).errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  test('reset waits for a consumer that is choosing its first position', async () => {
    await start({ liveClients: true });
    await create('orders');
    await heartbeat(app, 'live');
    await committedOffsets(app, 'live');
    const order: string[] = [];
    const resetting = broker.test.reset().then(() => order.push('reset'));
    await waitUntil(
      'the offsets of the group',
      async () => (await committedOffsets(admin, 'live')).length > 0,
    );
    order.push('fetch');
    await Promise.all([fetch(app, 'orders', 0), resetting]);
    expect(order).toEqual(['fetch', 'reset']);
  });

  test('reset aborts open transactions, but gives a connected producer time to commit', async () => {
    await start({ liveClients: true });
    const begin = async (client: Cluster, id: string) => {
      const transaction = await TransactionSession.open(client, id, 600_000);
      await send(client, 'orders', id, transaction);
      return transaction;
    };
    const killed = connect('killed');
    await begin(killed, 'killed');
    await killed.close();
    const [busy, stuck] = [await begin(connect('busy'), 'busy'), await begin(app, 'stuck')];
    const warnings = warningsOf('reset');
    await waitUntil('the first abort marker', async () => (await logs()).orders![1]! > 3);
    await busy.commit();
    expect(await warnings).toEqual([expect.stringMatching(/transaction of stuck.*"app"/)]);
    await expect(stuck.commit()).rejects.toThrow();
    expect(await logs()).toEqual({ orders: [6, 6] });
  });

  test('a consumer that lags skips the deleted records without an error', async () => {
    await start({ liveClients: true });
    for (const value of ['a', 'b']) await send(app, 'orders', value);
    await broker.test.reset();
    expect(await fetch(app, 'orders', 0)).toEqual({ errorCode: 0, values: [], next: 2 });
    await send(app, 'orders', 'c');
    expect(await fetch(app, 'orders', 0)).toEqual({ errorCode: 0, values: ['c'], next: 3 });
  });

  test.each([1, 3])('seeds return on %d nodes, after the old end of a topic in use', async (nodes) => {
    const seed = ['orders', 'unused'].flatMap((topic) => [
      { topic, configs: { 'cleanup.policy': 'compact' } },
      { topic, key: 'a', value: 'a' },
      { topic, key: 'b', value: 'b' },
      { group: `of-${topic}`, topic, offset: 1 },
    ]);
    await start({ liveClients: true, nodes, seed });
    for (const offset of [3, 6]) {
      await sendAndClose('unused');
      await send(app, 'orders', 'c');
      await broker.test.reset();
      expect(await logs()).toEqual({ orders: [offset, offset + 2], unused: [0, 2] });
      expect([await offsetsOf('of-orders'), await offsetsOf('of-unused')]).toEqual([[offset + 1], [1]]);
    }
    const { id } = await admin.topic('unused');
    await app.close();
    await broker.test.reset();
    expect((await logs()).orders).toEqual([0, 2]);
    expect((await connect('admin').topic('unused')).id).toBe(id);
  });

  test('a running group keeps its offset instead of the seeded one, and the seeds are logged once', async () => {
    const lines: string[] = [];
    const seed = [
      { topic: 'orders', value: 'a' },
      { group: 'live', topic: 'orders', offset: 1 },
    ];
    await start({ liveClients: true, seed, log: ({ message }) => void lines.push(message) });
    await heartbeat(app, 'live');
    await broker.test.reset();
    expect([await logs(), await offsetsOf('live')]).toEqual([{ orders: [1, 2] }, [1]]);
    expect(lines.filter((line) => line.startsWith('Seeded'))).toHaveLength(1);
  });

  test('reset leaves the topic of the schema registry alone', async () => {
    await start({ liveClients: true, registry: true, seed: [{ subject: 'a', schema: '"string"' }] });
    const { id } = await admin.topic('_schemas');
    await broker.test.reset();
    expect((await connect('admin').topic('_schemas')).id).toBe(id);
  });

  test('reset restores settings, quotas and the clock, and keeps only the access of running clients', async () => {
    const config = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    };
    await start({
      liveClients: true,
      config,
      seed: [{ topic: 'orders', configs: { 'min.insync.replicas': 1 } }],
    });
    await send(app, 'orders', 'a');
    const resources = [
      { type: ResourceType.topic, name: 'orders' },
      { type: ResourceType.broker, name: '' },
    ];
    const before = await describeConfigs(admin, resources);
    for (const resource of resources)
      await alterConfigs(admin, resource, [{ operation: 'set', key: 'compression.type', value: 'gzip' }]);
    await alterQuotas(admin, [{ type: 'client-id', name: 'app' }], [['producer_byte_rate', 1]]);
    const secret = {
      mechanism: 1,
      iterations: 4096,
      salt: Buffer.alloc(16),
      saltedPassword: Buffer.alloc(32),
    };
    await alterCredentials(admin, {
      deletions: [],
      upsertions: ['ANONYMOUS', 'bob'].map((name) => ({ name, ...secret })),
    });
    const needed: Acl = {
      resourceType: 'TOPIC',
      name: 'orders',
      patternType: 'LITERAL',
      principal: 'User:ANONYMOUS',
      host: '*',
      operation: 'READ',
      permission: 'ALLOW',
    };
    await createAcls(admin, [
      needed,
      { ...needed, permission: 'DENY' },
      { ...needed, principal: 'User:bob' },
    ]);
    await broker.test.advance('1d');

    await broker.test.reset();
    expect(await describeConfigs(admin, resources)).toEqual(before);
    expect(await describeQuotas(admin, [], false)).toEqual([]);
    expect(await describeAcls(admin, [{}])).toEqual([needed]);
    expect((await describeCredentials(admin, [])).map(({ user }) => user)).toEqual(['ANONYMOUS']);
    expect(broker.test.now()).toBeLessThanOrEqual(Date.now());
  });

  test.each([{ silence: true }, { delay: '1h' }])(
    'reset ends the wait of a request with the fault %j',
    async (rule) => {
      await start({ liveClients: true });
      await send(app, 'orders', 'a');
      const id = broker.test.fault({ api: 'Produce', ...rule });
      const sending = send(app, 'orders', 'b');
      await broker.test.waitForFault(id);
      await broker.test.reset();
      await sending;
      expect((await logs()).orders![1]).toBe(2);
    },
  );

  test('advance ends the session of a member whose heartbeats a fault blocks', async () => {
    await start({ liveClients: true });
    const { memberEpoch } = await heartbeat(app, 'live');
    await heartbeat(app, 'blocked');
    broker.test.fault({ group: 'blocked', silence: true });
    expect(await warningsOf('advance', { duration: '1h' })).toBeUndefined();
    broker.test.removeFault();
    expect((await heartbeat(app, 'live', memberEpoch)).errorCode).toBe(ErrorCode.NONE);
    expect((await heartbeat(app, 'blocked', memberEpoch)).errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  test('stop-node warns about running members, and reset starts the node with their group', async () => {
    await start({ liveClients: true });
    await heartbeat(app, 'live');
    expect(await warningsOf('stop-node', { node: 1 })).toEqual([
      expect.stringMatching(/"app".*may get records twice/),
    ]);
    await broker.test.reset();
    expect(await groupIds()).toEqual(['live']);
  });
});

test.each([true, false])(
  'a topic that outlives a reset can be created once more (liveClients: %s)',
  async (liveClients) => {
    await start({ liveClients });
    await create('orders', 2);
    await heartbeat(app, 'live');
    await broker.test.reset();
    if (liveClients) await expect(create('orders', 1)).rejects.toThrow('a running client uses it');
    await create('orders', 3);
    expect((await connect('admin').topic('orders')).partitions).toHaveLength(3);
    await expect(create('orders', 3)).rejects.toMatchObject({ code: 'TOPIC_ALREADY_EXISTS' });
  },
);

test.each([
  [true, 'committed'],
  [false, 'INVALID_PRODUCER_ID_MAPPING'],
])(
  'with liveClients %s, a transaction after an advance of 8 days ends as %s',
  async (liveClients, outcome) => {
    await start({ liveClients });
    const transaction = await TransactionSession.open(app, 'shop', 60_000);
    await broker.test.advance('8d');
    const committing = send(app, 'orders', 'a', transaction).then(() => transaction.commit());
    expect(
      await committing.then(
        () => 'committed',
        ({ code }) => code,
      ),
    ).toBe(outcome);
  },
);

describe('without the option', () => {
  test.each([
    ['consumer', 1],
    ['consumer', -1],
    ['producer', 1],
    ['producer', -1],
  ])(
    'the topic of a running %s can shrink to one partition (requested: %d), under a new id',
    async (role, count) => {
      await start({});
      await create('orders', 2);
      await (role === 'consumer' ? heartbeat(app, 'live') : send(app, 'orders', 'a'));
      const before = await app.topic('orders');
      await broker.test.reset();
      await create('orders', count);
      const after = await connect('admin').topic('orders');
      expect(after.partitions).toHaveLength(1);
      expect(after.id).not.toBe(before.id);
    },
  );

  test('a kept topic with new records is not replaced', async () => {
    await start({});
    await create('orders', 2);
    await heartbeat(app, 'live');
    await broker.test.reset();
    await sendAndClose('orders');
    await expect(create('orders', 1)).rejects.toMatchObject({ code: 'TOPIC_ALREADY_EXISTS' });
    expect(await logs()).toEqual({ orders: [0, 1] });
  });

  test('reset names a connected producer that asks for no acknowledgements', async () => {
    await start({ seed: [{ topic: 'orders' }] });
    await send(admin, 'orders', 'a');
    const producer = new Producer(app, {
      topic: 'orders',
      acks: 0,
      compression: CompressionCode.none,
      partition: 0,
      allowAutoTopicCreation: false,
    });
    await producer.start();
    await producer.write([{ key: null, value: null, timestamp: Date.now() }]);
    await waitUntil('the record', async () => (await logs()).orders![1] === 2);
    expect(await warningsOf('reset')).toEqual([expect.stringMatching(/^Producer "app".*acks=0/)]);
    expect(await warningsOf('reset')).toBeUndefined();
  });

  test('reset names a consumer that gives up when its position is rejected', async () => {
    await start({});
    await sendAndClose('orders');
    await fetch(app, 'orders', 1);
    const warnings = warningsOf('reset');
    await waitUntil('the rejection', () =>
      fetch(app, 'orders', 1).then(
        ({ errorCode }) => errorCode === ErrorCode.OFFSET_OUT_OF_RANGE,
        () => false,
      ),
    );
    expect(await warnings).toContainEqual(expect.stringMatching(/"app".*OFFSET_OUT_OF_RANGE for orders-0/));
  });

  test('reset keeps nothing for clients that have ended or left', async () => {
    await start({});
    await send(app, 'orders', 'a');
    await fetch(app, 'orders', 1);
    await heartbeat(app, 'killed');
    const { id } = await app.topic('orders');
    await app.close();
    await heartbeat(admin, 'left');
    await heartbeat(admin, 'left', -1);
    expect(await warningsOf('reset')).toBeUndefined();
    expect([await logs(), await groupIds()]).toEqual([{}, []]);
    await create('orders');
    expect((await connect('admin').topic('orders')).id).not.toBe(id);
  });

  test('the topic of a running producer goes, and gets its id back when it is created again', async () => {
    await start({});
    await send(app, 'orders', 'a');
    const { id } = await app.topic('orders');
    await broker.test.reset();
    await broker.test.reset();
    expect(await logs()).toEqual({});
    await create('orders');
    expect((await connect('admin').topic('orders')).id).toBe(id);
  });

  test.each([
    ['reset', {}],
    ['advance', { duration: '1m' }],
  ])('%s names a disturbed member and the option, once', async (command, values) => {
    await start({});
    await heartbeat(app, 'live');
    expect(await warningsOf(command, values)).toEqual([
      expect.stringMatching(/"app" at 127.*--live-clients/),
    ]);
    await heartbeat(connect('app'), 'live');
    expect(await warningsOf(command, values)).toBeUndefined();
  });

  test.each([
    ['earliest', startOffsets, endOffsets, 0],
    ['latest', endOffsets, startOffsets, 1],
  ])(
    'a group that started at the %s offset does so after each reset',
    async (_policy, lookUp, inspect, offset) => {
      await start({ seed: [{ topic: 'orders', value: 'a' }] });
      for (const list of [lookUp, inspect]) {
        const client = connect('app');
        await heartbeat(client, 'live');
        await committedOffsets(client, 'live');
        await list(client, [{ topic: 'orders', partition: 0 }]);
        await broker.test.reset();
        expect(await offsetsOf('live')).toEqual([offset]);
      }
    },
  );

  test('a group that started at the earliest offset does so even if it looks up its lag before a commit', async () => {
    await start({ seed: [{ topic: 'orders', value: 'a' }] });
    await heartbeat(app, 'live');
    for (const list of [startOffsets, endOffsets]) {
      await committedOffsets(app, 'live');
      await list(app, [{ topic: 'orders', partition: 0 }]);
    }
    await broker.test.reset();
    expect(await offsetsOf('live')).toEqual([0]);
  });

  test.each([
    ['latest', [1]],
    ['earliest', []],
  ])('restore gives a share group with %s the offsets %j', async (value, offsets) => {
    await start({
      seed: [{ topic: 'orders', value: 'a' }],
      config: { 'share.coordinator.state.topic.num.partitions': 1 },
    });
    await alterConfigs(admin, { type: ResourceType.group, name: 'live' }, [
      { operation: 'set', key: 'share.auto.offset.reset', value },
    ]);
    await broker.test.snapshot('backlog');
    const join = async () =>
      (await connect('app').coordinator('live')).send(
        { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
        { groupId: 'live', memberId: 'member', memberEpoch: 0, subscribedTopicNames: ['orders'] },
      );
    await join();
    await broker.test.restore('backlog');
    await join();
    expect((await shareOffsets(connect('admin'), 'live')).map(({ offset }) => offset)).toEqual(offsets);
  });

  test('restore names a consumer that does not return, and still rejects its position later', async () => {
    await start({ seed: [{ topic: 'orders' }] });
    await broker.test.snapshot('empty');
    await sendAndClose('orders');
    await fetch(app, 'orders', 1);
    expect(await warningsOf('restore', { name: 'empty' })).toEqual([
      expect.stringMatching(/"app".*may miss records.*orders-0/),
    ]);
    await sendAndClose('orders');
    expect((await fetch(connect('app'), 'orders', 1)).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE);
  });
});

// After 30 days its group has expired too.
test.each(['1m', '30d'])(
  'a member whose session ends in an advance of %s gets no fatal error',
  async (duration) => {
    await start({});
    await send(app, 'orders', 'a');
    const member = { groupId: 'shipping', memberId: 'member' };
    const coordinator = await app.retrying(() => app.coordinator(member.groupId));
    const sendHeartbeat = (memberEpoch: number) =>
      coordinator.send(
        { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
        {
          ...member,
          memberEpoch,
          rebalanceTimeoutMs: 60_000,
          subscribedTopicNames: ['orders'],
          topicPartitions: [],
        },
      );
    const memberEpoch = await waitUntil('the member to join', async () => {
      const response = await sendHeartbeat(0);
      return response.errorCode === ErrorCode.NONE && response.memberEpoch;
    });

    await broker.test.advance(duration);
    const { groups } = await coordinator.send(
      { request: OffsetFetchRequest, response: OffsetFetchResponse },
      { groups: [{ ...member, memberEpoch, topics: null }] },
    );
    expect(groups[0]!.errorCode).toBe(ErrorCode.NONE);
    expect((await sendHeartbeat(memberEpoch)).errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  },
);
