// One connection writes and reads the healthy partition 0, and beside it partition 1, which takes no writes.
import { SEARCH_MS_MAX } from '../../../../src/workarounds/kafkajs/routes';
import { MovingCluster } from '../../../support/moving-cluster';
import { connectVia, fetched, OldClient } from './old-client';

interface Sickness {
  /** Of partition 1. */
  readonly replicas: readonly number[];
  readonly errors: readonly string[];
  /** False: a batch with acks 0 is stored, at once or later. */
  readonly dropsUnacknowledged?: boolean;
  begin(cluster: MovingCluster, producer: OldClient): Promise<unknown>;
}

async function fillDisks(
  cluster: MovingCluster,
  producer: OldClient,
  nodeIds: readonly number[],
): Promise<void> {
  for (const nodeId of nodeIds) {
    const { disk } = cluster.node(nodeId).machine;
    disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 1;
  }
  const isFull = (nodeId: number): boolean => cluster.broker(nodeId).services.fitness.reason === 'disk-full';
  for (let count = 0; count < 50 && !nodeIds.every(isFull); count++)
    await producer.write('x'.repeat(200_000), { indexes: [1], timeoutMs: 1_000 });
}

async function stallDisk(cluster: MovingCluster, producer: OldClient): Promise<void> {
  cluster.node(4).machine.disk.faults.isStalled = true;
  await producer.write('x', { indexes: [1], timeoutMs: 1_000 });
  await cluster.eventually(() => cluster.broker(2).services.fitness.reasonOf(4) === 'disk-stalled');
}

const SICKNESSES: Readonly<Record<string, Sickness>> = {
  'too few in-sync replicas': {
    replicas: [1, 2, 4],
    errors: ['NOT_ENOUGH_REPLICAS'],
    dropsUnacknowledged: false,
    begin: (cluster) => cluster.set('topic', { 'min.insync.replicas': '3' }).then(() => cluster.stop(4)),
  },
  'a stopped broker': {
    replicas: [4],
    errors: ['NOT_LEADER_OR_FOLLOWER'],
    begin: (cluster) => cluster.stop(4),
  },
  'a lost majority': {
    replicas: [1, 4, 5],
    errors: ['NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS'],
    begin: async (cluster) => [cluster.crash(4), cluster.crash(5)],
  },
  'a full disk': {
    replicas: [4],
    errors: ['KAFKA_STORAGE_ERROR'],
    begin: (cluster, producer) => fillDisks(cluster, producer, [4]),
  },
  'a stalled disk': {
    replicas: [4],
    errors: ['NOT_LEADER_OR_FOLLOWER'],
    dropsUnacknowledged: false,
    begin: stallDisk,
  },
  'a broker that has fallen silent': {
    replicas: [4],
    errors: ['NOT_LEADER_OR_FOLLOWER'],
    begin: async (cluster) => cluster.cut(4, [1, 2, 3, 5]),
  },
  'full disks on all replicas': {
    replicas: [4, 5],
    errors: ['KAFKA_STORAGE_ERROR', 'NOT_LEADER_OR_FOLLOWER'],
    begin: (cluster, producer) => fillDisks(cluster, producer, [4, 5]),
  },
};

test.each(Object.keys(SICKNESSES).map((name, at) => [name, at + 1] as const))(
  'a healthy partition is served at once beside one with %s, seed %i',
  async (name, seed) => {
    const { begin, dropsUnacknowledged = true, errors, replicas } = SICKNESSES[name]!;
    const cluster = await MovingCluster.with([[1, 2, 3].slice(0, replicas.length), replicas], { seed });
    const { random, scheduler } = cluster.world;
    await cluster.pass(200);
    const gatewayId = random.between(1, 3);
    const [producer, consumer] = [await connectVia(cluster, gatewayId), await connectVia(cluster, gatewayId)];
    await begin(cluster, producer);
    // The first batch with acks 0 waits for its partition, because its client would not send it again.
    if (dropsUnacknowledged) producer.send('dropped', { indexes: [1], acks: 0 });
    await cluster.pass(SEARCH_MS_MAX + 2_000);
    const sickOffset = (await consumer.beginFetch([0, 0], { maxWaitMs: 0 }, 8)()).responses[0]!.partitions[1]!
      .highWatermark;

    for (let offset = 0; offset < 12; offset++) {
      const startMs = scheduler.nowMs;
      // KafkaJS would repeat a call for both partitions, so none of it may be stored.
      const sickCount = random.between(1, 3);
      for (let count = 0; count < sickCount; count++)
        producer.send('sick', { indexes: random.chance(0.5) ? [1] : [0, 1] });
      if (dropsUnacknowledged) producer.send('dropped', { indexes: [1], acks: 0 });
      producer.send(`r${offset}`);
      const results = await producer.results();
      expect(results.pop()).toBe(offset);
      expect(errors).toEqual(expect.arrayContaining(results));
      expect(fetched(await consumer.beginFetch([offset, Math.max(0, Number(sickOffset))])(), 2)).toEqual([
        `r${offset}`,
        '',
      ]);
      expect(scheduler.nowMs - startMs).toBeLessThan(200);
      await cluster.pass(random.between(0, 2_000));
    }
  },
);

test('batches with acks 0 outlast a short restart of their only replica, also after a long one', async () => {
  const cluster = await MovingCluster.with([[4]], { nodeIds: [1, 2, 3, 4] });
  const producer = await connectVia(cluster, 2);
  await cluster.stop(4);
  producer.send('lost', { acks: 0 });
  await cluster.pass(SEARCH_MS_MAX + 100);
  await cluster.until(cluster.launch(4));
  await cluster.pass(SEARCH_MS_MAX);
  await cluster.stop(4);
  for (const text of 'ab') producer.send(text, { acks: 0 });
  await cluster.pass(2_000);
  await cluster.until(cluster.launch(4));
  await cluster.pass(2_000);
  expect(await cluster.read()).toBe('a b');
});

test.each([
  ['KafkaJS, which has written,', (client: OldClient) => client.write('a'), true],
  ['KafkaJS, which has read,', (client: OldClient) => client.beginFetch([0], { maxWaitMs: 0 })(), true],
  [
    'KafkaJS with acks 0',
    async (client: OldClient) => [client.send('a', { acks: 0 }), await client.write('b')],
    false,
  ],
  ['Java 2.0', (client: OldClient) => client.beginFetch([0], { maxWaitMs: 0 }, 8)(), false],
])(
  'when its gateway stops, %s is told of a partition without a leader only if it can go on',
  async (_name, use, isHidden) => {
    const cluster = await MovingCluster.with([[1], [4]], { nodeIds: [1, 2, 3, 4] });
    const client = await connectVia(cluster, 4);
    await use(client);
    await cluster.stop(2);
    await cluster.until(cluster.launch(2));
    await cluster.pass(1_000);
    await use(client);
    await cluster.stop(4);
    await cluster.pass(1_000);
    const refreshing = await OldClient.connect(cluster, 2);
    refreshing.client.clientId = client.client.clientId;
    const [gatewayId, other] = await refreshing.leaderIds();
    expect([gatewayId! > 0, other]).toEqual([true, isHidden ? gatewayId : -1]);
    refreshing.isAdmin = true;
    expect(await refreshing.leaderIds()).toEqual([gatewayId, -1]);
  },
);

test('a broker that is cut off names no leaders to KafkaJS', async () => {
  const cluster = await MovingCluster.with([[1]], { nodeIds: [1, 2, 3] });
  const client = await connectVia(cluster, 3);
  await client.write('a');
  cluster.cut(3, [1, 2]);
  await cluster.eventually(() => cluster.broker(3).services.fitness.isOutdated);
  expect(await client.leaderIds()).toEqual([-1]);
});

test('a leader with a stalled disk still serves reads', async () => {
  const cluster = await MovingCluster.with([[4], [4]], { nodeIds: [1, 2, 3, 4] });
  const client = await connectVia(cluster, 2);
  await client.write('a');
  await stallDisk(cluster, client);
  expect(fetched(await client.beginFetch([0])())).toEqual(['a']);
});

test('a batch with acks 0 waits for a stalled disk', async () => {
  const cluster = await MovingCluster.with([[4], [4]], { nodeIds: [1, 2, 3, 4] });
  const producer = await connectVia(cluster, 2);
  await stallDisk(cluster, producer);
  producer.send('a', { acks: 0 });
  await cluster.pass(1_000);
  cluster.node(4).machine.disk.faults.isStalled = false;
  await cluster.pass(1_000);
  expect(await cluster.read()).toBe('a');
});

test('a call for several partitions is stored once if the one that was expected to fail succeeds', async () => {
  const cluster = await MovingCluster.with([[1], [4]], { nodeIds: [1, 2, 3, 4] });
  const producer = await connectVia(cluster, 2);
  await fillDisks(cluster, producer, [4]);
  const reasonAt = (nodeId: number) => cluster.broker(nodeId).services.fitness.reasonOf(4);
  await cluster.eventually(() => reasonAt(2) === 'disk-full');
  for (const id of [1, 2, 3])
    cluster.world.network.shape('10.0.0.4', `10.0.0.${id}`, { bytesPerSecond: 1e9, delayMs: 100 });
  cluster.node(4).machine.disk.faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
  await cluster.eventually(() => reasonAt(4) === null, 60_000);
  expect(reasonAt(2)).toBe('disk-full');
  producer.send('a', { indexes: [0, 1] });
  expect([await producer.results(), await cluster.read()]).toEqual([[0, expect.any(Number)], 'a']);
});
