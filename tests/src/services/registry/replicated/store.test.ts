// Stores on simulated brokers. `npm run sim -- registry` adds random faults.
import {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../../../protocol';
import { buildBatch, buildEndMarker } from '../../../../../protocol/batch';
import { NO_FLOORS } from '../../../../../src/host/id-floors';
import { LogState } from '../../../../../src/services/registry/replicated/log-state';
import { ReplicatedStore } from '../../../../../src/services/registry/replicated/store';
import type { WriteCommand } from '../../../../../src/services/registry/state/commands';
import { ClusterWorld } from '../../../../support/cluster-world';

let cluster: ClusterWorld;

async function start(nodeIds: number[], config: Record<string, string> = {}): Promise<void> {
  // Node 3 has the registry off.
  const configOf = (nodeId: number) => ({ 'registry.port': nodeId === 3 ? '-1' : '0' });
  cluster = new ClusterWorld({
    nodeIds,
    configOf,
    config: { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0', ...config },
  });
  await cluster.start();
}

const storeOn = (nodeId: number) => new ReplicatedStore(cluster.broker(nodeId).services);
const metadata = () => cluster.running[0]!.broker!.services.metadata;
const topic = () => metadata().image.topicsByName.get('_schemas');
const logged = (text: string): number =>
  cluster.running.flatMap(({ lines }) => lines).filter((line) => line.includes(text)).length;
const registration = (schema: string): WriteCommand => ({
  kind: 'register',
  subject: 's',
  content: { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null },
  id: null,
  version: null,
  isImport: false,
  basis: null,
});
const write = (store: ReplicatedStore, schema: string, withinMs?: number) =>
  cluster.until(store.write(registration(schema)), withinMs);

function createTopic(name: string, numPartitions = 1) {
  const topics = [{ name, numPartitions, replicationFactor: 1, assignments: null, configs: [] }];
  return cluster.until(
    new Promise((resolve) =>
      metadata().createTopics({ topics, validateOnly: false, timeoutMs: 9_000, isAutomatic: false }, resolve),
    ),
  );
}

async function restartWithRegistry(): Promise<ReplicatedStore> {
  cluster.crash(3, 'process');
  await cluster.until(cluster.launch(3, { 'registry.port': '0' }));
  const store = storeOn(3);
  await cluster.pass(1_200);
  return store;
}

test('the first record creates the topic, and a write without records passes its turn on at once', async () => {
  await start([1, 2, 3], { 'message.max.bytes': '2000' });
  const [one, off] = [storeOn(1), storeOn(3)];
  const read = one.catchUp();
  expect(one.catchUp()).toBe(read);
  expect([await cluster.until(one.write({ kind: 'delete-config', subject: null })), topic()]).toEqual([
    { kind: 'done' },
    undefined,
  ]);
  await write(one, 'a');
  await cluster.pass(1_000);
  expect(await write(off, 'a', 100)).toMatchObject({ id: 1 });
  await expect(write(one, 'x'.repeat(2_000), 100)).rejects.toMatchObject({ errorCode: 42209 });
  for (const schema of ['b', 'c']) {
    await write(off, schema, 100);
    await cluster.pass(30);
    expect(one.state.latest('s')!.schema.schema).toBe(schema);
  }
  expect(one.metrics()).toEqual({
    subjects: 1,
    schemas: 3,
    isUp: true,
    offset: 3,
    skippedRecords: 0,
    writes: 1,
    failedWrites: 1,
  });
  one.close();
  expect(one.metrics().isUp).toBe(false);
  await expect(one.catchUp()).rejects.toThrow('The broker is stopping');
  await cluster.pass(600);
  expect([logged('Schema registry:'), logged('has taken over')]).toEqual([0, 0]);
});

test('a log of several responses is loaded and followed to its end', async () => {
  await start([1], { 'journal.file.bytes': '8388608' });
  const writer = storeOn(1);
  for (const letter of 'abc') await write(writer, letter.repeat(600_000));
  const reader = storeOn(1);
  await cluster.untilTrue(() => reader.metrics().schemas > 0);
  expect(reader.metrics().schemas).toBe(3);
});

test.each([false, true])(
  'without a quorum, reads and writes fail in time, and then recover; the topic exists: %s',
  async (hasTopic) => {
    await start([1, 2, 3]);
    const store = storeOn(1);
    if (hasTopic) await write(store, 'a');
    for (const nodeId of [2, 3]) cluster.crash(nodeId);
    await cluster.pass(1_000);
    const pending = [store.catchUp(), store.write(registration('a')), store.write(registration('a'))];
    const codes = await cluster.until(
      Promise.all(pending.map((one) => one.catch(({ errorCode }) => errorCode))),
      14_000,
    );
    expect([codes, store.metrics().isUp, logged('Schema registry:')]).toEqual([
      hasTopic ? [50004, 50004, 50002] : [50001, 50001, 50002],
      !hasTopic,
      0,
    ]);
    const retried = store.write(registration('a'));
    await cluster.until(cluster.launch(2));
    expect(await cluster.until(retried)).toMatchObject({ id: 1 });
  },
);

test('a deletion whose response is lost takes effect once', async () => {
  await start([1, 2, 3]);
  const first = storeOn(1);
  for (const schema of 'ab') await write(first, schema);
  const { leaderId } = metadata().leadership(topic()!.id, 0);
  const [atLeader, store] = [storeOn(leaderId), storeOn((leaderId % 3) + 1)];
  await cluster.pass(600);
  cluster.world.network.faults.latencyMs = 5;
  const deletion = store.write({ kind: 'delete-version', subject: 's', version: -1, isPermanent: false });
  await cluster.untilTrue(() => atLeader.state.latest('s')!.version === 1);
  cluster.crash(leaderId);
  expect([await cluster.until(deletion), store.state.latest('s')!.version]).toEqual([
    { kind: 'deleted', versions: [2] },
    1,
  ]);
});

test("another program's topic is corrected only when the registry is on", async () => {
  await start([3]);
  await createTopic('_schemas');
  storeOn(3);
  await cluster.pass(600);
  expect(topic()!.configs.size).toBe(0);
  await restartWithRegistry();
  expect([topic()!.configs.get('cleanup.policy'), logged('has taken over')]).toEqual(['compact', 1]);
});

test('a store reports unreadable records once, and forgets a topic that is deleted', async () => {
  await start([3]);
  await createTopic('_schemas');
  const store = storeOn(3);
  const records = buildBatch({ records: [{ timestamp: 1, key: Buffer.from('x'), value: null }] });
  const topicData = [{ name: '_schemas', partitionData: [{ index: 0, records }] }];
  await cluster.pass(100);
  await cluster.request(3, ProduceRequest, ProduceResponse, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 1_000,
    topicData,
  });
  for (let count = 0; count < 2; count++) await cluster.until(store.catchUp());
  expect([store.metrics().skippedRecords, logged('are unreadable')]).toEqual([1, 1]);
  await cluster.request(3, DeleteTopicsRequest, DeleteTopicsResponse, 4, {
    topicNames: ['_schemas'],
    timeoutMs: 1_000,
  });
  await cluster.pass(10_000);
  expect(store.metrics()).toMatchObject({ offset: 0, isUp: true });
});

test('a topic with two partitions is reported once, and left as it is', async () => {
  await start([3]);
  await createTopic('_schemas', 2);
  const store = await restartWithRegistry();
  expect([store.metrics().isUp, logged('has 2 partitions'), topic()!.configs.size]).toEqual([false, 1, 0]);
  await expect(cluster.until(store.catchUp(), 100)).rejects.toThrow('has 2 partitions');
});

test('schemas are read-only on every broker while another registry has a group', async () => {
  await start([1, 2]);
  const creator = storeOn(1);
  await write(creator, 'a');
  await createTopic('__consumer_offsets');
  await cluster.pass(300);
  const join = {
    groupId: 'other',
    sessionTimeoutMs: 6_000,
    rebalanceTimeoutMs: 6_000,
    memberId: '',
    protocolType: 'sr',
    protocols: [{ name: 'v0', metadata: Buffer.alloc(0) }],
  };
  for (const nodeId of [1, 2]) await cluster.request(nodeId, JoinGroupRequest, JoinGroupResponse, 2, join);
  const stores = [storeOn(1), storeOn(2)];
  await cluster.pass(1_200);
  for (const store of stores)
    await expect(write(store, 'b')).rejects.toThrow('its group "other" has members');
  expect([logged('Another schema registry'), await write(creator, 'b')]).toMatchObject([2, { id: 2 }]);
  await cluster.pass(7_000);
  expect(await write(stores[1]!, 'c')).toMatchObject({ id: 3 });
});

describe('a state at offset 5', () => {
  const batch = (baseOffset: number, count: number, lastOffsetDelta = count - 1) =>
    buildBatch({
      baseOffset,
      lastOffsetDelta,
      leaderEpoch: 2,
      records: Array(count).fill({ timestamp: 0, key: null, value: null }),
    });
  const marker = buildEndMarker({
    baseOffset: 5,
    leaderEpoch: 2,
    producerId: 1,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    isCommit: true,
    timestampMs: 0,
  });

  test.each<[string, Buffer[], number, boolean, number[]]>([
    ['nothing new', [], 5, true, [5, 1, 0]],
    ['a known batch', [batch(4, 1)], 9, true, [5, 1, 0]],
    ['the next batch', [batch(5, 2)], 9, true, [7, 2, 2]],
    ['a marker', [marker], 9, true, [6, 2, 0]],
    ['a compacted end', [], 9, false, [9, -1, 0]],
    ['a gap', [batch(6, 1)], 9, false, [7, 2, 1]],
    ['a compacted batch', [batch(5, 1, 1)], 9, false, [7, 2, 1]],
  ])(
    'applies %s while it loads, and later only without a gap',
    (_title, batches, highWatermark, continues, expected) => {
      const [loading, loaded] = [false, true].map((isLoaded) =>
        Object.assign(new LogState('id'), { offset: 5, lastEpoch: 1, isLoaded }),
      );
      const response = { batches: Buffer.concat(batches), highWatermark, leaderEpoch: 3, cleanedOffset: 0 };
      expect([loading!.apply(response), loaded!.apply(response), loaded!.leaderEpoch]).toEqual([
        true,
        continues,
        3,
      ]);
      expect([loading!.offset, loading!.lastEpoch, loading!.state.revision]).toEqual(expected);
    },
  );
});

test('a node without a floor of its own continues above that of a restored node', async () => {
  await start([1, 2, 3]);
  cluster.crash(2, 'process');
  Object.assign(cluster.node(2).machine.host, { idFloors: { ...NO_FLOORS, schemaId: 500 } });
  await cluster.until(cluster.launch(2));
  await cluster.pass(1_200);
  expect(await write(storeOn(1), 'a')).toMatchObject({ id: 501 });
});
