/** A simulated broker whose memory budget is so small that a few hundred entries fill it. */
import {
  apiByKey,
  ErrorCode,
  type InitProducerIdResponse,
  type ListTransactionsResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { newTopic } from '../../support/acls';
import { elapse } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { type SimulatedBroker, startOn } from '../../support/simulated-broker';

const IDLE_MS = 60_000;
const BUDGET_BYTES = 50_000;
const settings = {
  'transaction.state.log.num.partitions': '1',
  'producer.id.expiration.min.ms': `${IDLE_MS}`,
  'transactional.id.expiration.min.ms': `${IDLE_MS}`,
};

let broker: SimulatedBroker;

function send<Response>(apiKey: number, version: number, body: object): Promise<Response> {
  const { request, response } = apiByKey(apiKey)!;
  return broker.request(request, response, version, body as never) as Promise<Response>;
}

const nowMs = (): number => broker.machine.host.brokerTime.nowMs();
const expiredCount = (name: string): number =>
  broker.broker.services.memory.tables.find((table) => table.name === name)!.expiredEarlyCount;

const pass = (ms: number): Promise<void> => elapse(broker.world, ms, 100);

async function produce(producerId: number, timestamp = nowMs(), baseSequence = 0) {
  const records = buildBatch({
    producerId,
    producerEpoch: 0,
    baseSequence,
    records: [{ timestamp, key: null, value: null }],
  });
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  const { responses } = await send<ProduceResponse>(0, 9, { acks: -1, timeoutMs: 9_000, topicData });
  const { baseOffset, errorCode } = responses[0]!.partitionResponses[0]!;
  return { baseOffset, errorCode };
}

const init = (transactionalId: string) =>
  send<InitProducerIdResponse>(22, 4, {
    transactionalId,
    transactionTimeoutMs: 900_000,
    producerId: -1,
    producerEpoch: -1,
  });

async function listIds(): Promise<string[]> {
  const listed = await send<ListTransactionsResponse>(66, 0, { stateFilters: [], producerIdFilters: [] });
  return listed.transactionStates.map(({ transactionalId }) => transactionalId).sort();
}

/** Adds entries until one is refused, and returns how many were accepted. */
async function flood(add: (at: number) => Promise<{ errorCode: number }>): Promise<number> {
  for (let count = 0; count < 1_000; count++) {
    const { errorCode } = await add(count);
    if (errorCode === ErrorCode.POLICY_VIOLATION) return count;
    expect(errorCode).toBe(ErrorCode.NONE);
  }
  throw new Error('nothing was refused');
}

async function start(machine: SimulatedMachine, world: SimulatedBroker['world']): Promise<void> {
  machine.host.heapLimitBytes = () => 2 * BUDGET_BYTES;
  broker = await startOn(world, machine, settings);
}

async function restart(): Promise<void> {
  broker.machine.crash('process');
  await start(broker.machine, broker.world);
}

/** The budget is then far larger than the limits. */
async function restartWithLimits(limits: Record<string, string>): Promise<void> {
  broker.machine.crash('process');
  broker.machine.host.heapLimitBytes = () => 2 ** 30;
  broker = await startOn(broker.world, broker.machine, { ...settings, ...limits });
}

beforeEach(async () => {
  const world = createWorld(1);
  await start(new SimulatedMachine(world), world);
  await send(19, 7, { topics: [newTopic('t')] });
  await send(10, 6, { keyType: 1, coordinatorKeys: ['x'] });
});

test('an application with a new transactional id for each checkpoint displaces only its own oldest ids', async () => {
  await init('billing');
  const { producerEpoch, producerId } = await init('sink-0');
  await send(24, 3, {
    v3AndBelowTransactionalId: 'sink-0',
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: 't', partitions: [0] }],
  });
  const ids = Array.from({ length: 300 }, (_, at) => `sink-${100 + at}`);
  for (const [at, id] of ids.entries()) {
    expect((await init(id)).errorCode).toBe(ErrorCode.NONE);
    if (at % 50 === 0) await pass(IDLE_MS / 2);
  }
  const kept = ['billing', 'sink-0', ...ids.slice(expiredCount('transactions'))];
  expect(kept.length).toBeGreaterThan(150);
  expect(await listIds()).toEqual(kept);
  expect(broker.lines.join()).toContain('the longest idle transactional ids expired early');
  await restart();
  expect(await listIds()).toEqual(kept);
});

test.each<[string, (at: number) => string]>([
  ['numbered', (at) => `flood-${at}`],
  ['random', (at) => `${at}`.replace(/\d/g, (digit) => 'ghijklmnop'[Number(digit)]!)],
])(
  'a flood of %s ids is refused while they are recent, and expires before the ids of others',
  async (_kind, idOf) => {
    await init('billing');
    await pass(2 * IDLE_MS);
    const count = await flood((at) => init(idOf(at)));
    expect(await listIds()).toHaveLength(1 + count);
    await pass(2 * IDLE_MS);
    expect((await init(idOf(1_000))).errorCode).toBe(ErrorCode.NONE);
    expect(await listIds()).toContain('billing');
  },
);

test('an id that is used while ids with random names arrive does not expire with them', async () => {
  const idOf = (at: number): string =>
    `${1_000 + at}`.replace(/\d/g, (digit) => 'ghijklmnop'[Number(digit)]!);
  await init('billing');
  for (let at = 0; at < 300; at++) {
    expect((await init(idOf(at))).errorCode).toBe(ErrorCode.NONE);
    if (at === 40) await init('billing');
    if (at % 50 === 0) await pass(IDLE_MS);
  }
  const ids = await listIds();
  expect(ids).not.toContain(idOf(41));
  expect(ids).toContain('billing');
});

test('a producer that a flood has displaced continues while new ones are refused', async () => {
  await produce(5_000);
  await pass(2 * IDLE_MS);
  await flood((at) => produce(at));
  expect(expiredCount('producers')).toBe(1);
  expect((await produce(5_000, nowMs(), 1)).errorCode).toBe(ErrorCode.NONE);
});

test('a producer that backfills old records shields idle producers only until the next regular expiry', async () => {
  await restartWithLimits({
    'max.producer.memory.bytes': '5000',
    'producer.id.expiration.check.interval.ms': `${2.25 * IDLE_MS}`,
  });
  await pass(0.6 * IDLE_MS);
  await produce(9_000, 0);
  await produce(8_000);
  await flood((at) => produce(at));
  for (let sequence = 1; sequence <= 3; sequence++) {
    await pass(IDLE_MS / 2);
    expect((await produce(9_000, 0, sequence)).errorCode).toBe(ErrorCode.NONE);
  }
  const recent = await produce(8_000, nowMs(), 1);
  expect(expiredCount('producers')).toBe(0);
  await pass(IDLE_MS / 4);
  expect(expiredCount('producers')).toBeGreaterThan(20);
  expect((await produce(7_000)).errorCode).toBe(ErrorCode.NONE);
  expect(await produce(8_000, nowMs(), 1)).toEqual(recent);
});

test('a burst of producers that fit once they are packed is not refused', async () => {
  for (let at = 0; at < 125; at++) await init(`sink-${at}`);
  for (let at = 0; at < 30; at++) await produce(1_000 + at);
  await pass(1_100);
  expect((await init('sink-125')).errorCode).toBe(ErrorCode.NONE);
  for (let at = 0; at < 40; at++) expect((await produce(2_000 + at)).errorCode).toBe(ErrorCode.NONE);
});

test('producers that write to many partitions can fill a small limit of their own', async () => {
  const limitBytes = 60_000;
  await restartWithLimits({ 'max.producer.memory.bytes': `${limitBytes}` });
  await send(19, 7, { topics: [{ ...newTopic('wide'), numPartitions: 40 }] });
  const table = broker.broker.services.memory.table('max.producer.memory.bytes');
  await flood(async (producerId) => {
    // The table is measured again after this pause, with the producers that are not packed yet.
    if (producerId === 5) await pass(1_100);
    const record = { timestamp: nowMs(), key: null, value: null };
    const records = buildBatch({ producerId, producerEpoch: 0, baseSequence: 0, records: [record] });
    const topicData = [
      { name: 'wide', partitionData: Array.from({ length: 40 }, (_, index) => ({ index, records })) },
    ];
    const { responses } = await send<ProduceResponse>(0, 9, { acks: -1, timeoutMs: 9_000, topicData });
    return responses[0]!.partitionResponses.at(-1)!;
  });
  await pass(IDLE_MS / 2);
  expect(table.usedBytes / limitBytes).toBeGreaterThan(0.95);
  expect(table.usedBytes / limitBytes).toBeLessThan(1.1);
});

test('a full table with a limit of its own does not delay the expiry in another', async () => {
  await restartWithLimits({ 'max.producer.memory.bytes': '2000', 'max.transaction.memory.bytes': '5000' });
  await flood((at) => init(`sink-${at}`));
  await pass(2 * IDLE_MS);
  await flood((at) => produce(1_000 + at));
  for (let at = 100; at < 120; at++) expect((await init(`sink-${at}`)).errorCode).toBe(ErrorCode.NONE);
});

test('a producer expires early only when its batch arrived long ago, whatever its timestamp', async () => {
  const timestamp = nowMs() - 3_600_000;
  const first = await produce(5_000, timestamp);
  await flood((at) => produce(at));
  await pass(IDLE_MS / 2);
  expect(await produce(5_000, timestamp)).toEqual(first);
  // A retry is most likely after an outage.
  await restart();
  await pass(IDLE_MS * 0.9);
  expect(await produce(5_000, timestamp)).toEqual(first);
  await flood((at) => produce(1_000 + at));
  expect(expiredCount('producers')).toBe(0);
  await pass(2 * IDLE_MS);
  expect(expiredCount('producers')).toBeGreaterThan(0);
  expect((await produce(5_001)).errorCode).toBe(ErrorCode.NONE);
});

test('idle producers make room for another table, and go before transactional ids', async () => {
  for (let at = 0; at < 50; at++) await init(`sink-${at}`);
  for (let at = 0; at < 130; at++) await produce(1_000 + at);
  await pass(2 * IDLE_MS);
  expect(expiredCount('producers')).toBe(0);
  for (const name of ['a', 'b']) {
    expect(await send(19, 7, { topics: [newTopic(name)] })).toMatchObject({ topics: [{ errorCode: 0 }] });
    await pass(1_000);
  }
  expect(expiredCount('producers')).toBeGreaterThan(0);
  expect(await listIds()).toHaveLength(50);
});

test('a follower without room has the leader expire the producers of the partitions that it holds', async () => {
  const cluster = await MovingCluster.with(
    [
      [1, 3],
      [1, 2],
    ],
    {
      nodeIds: [1, 2, 3],
      config: { 'producer.id.expiration.min.ms': '1000' },
    },
  );
  await cluster.write('first');
  const records = buildBatch({
    producerId: 7,
    producerEpoch: 0,
    baseSequence: 0,
    records: [{ timestamp: nowMs(), key: null, value: null }],
  });
  const topicData = [{ name: 't', partitionData: [0, 1].map((index) => ({ index, records })) }];
  await cluster.request(1, ProduceRequest, ProduceResponse, 9, { acks: -1, timeoutMs: 9_000, topicData });
  const withProducer = (): string[] =>
    cluster.running
      .flatMap((node) => node.broker!.upkeep.replicas())
      .flatMap(({ name, producers }) => (producers.isEmpty ? [] : name))
      .sort();
  await cluster.pass(3_000);
  expect(withProducer()).toEqual(['t-0', 't-0', 't-1', 't-1']);
  const { memory } = cluster.broker(3).services;
  memory.table('max.group.memory.bytes', () => memory.bytes);
  await cluster.pass(3_000);
  expect(withProducer()).toEqual(['t-1', 't-1']);
});

// Kafka Connect retries without a time limit.
test('a producer is not idle while its partition cannot take a retry', async () => {
  const config = { 'producer.id.expiration.min.ms': '3000' };
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3], config });
  await cluster.write('first');
  const records = buildBatch({
    producerId: 7,
    producerEpoch: 0,
    baseSequence: 0,
    records: [{ timestamp: nowMs(), key: null, value: Buffer.from('once') }],
  });
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  const request = { acks: -1, timeoutMs: 9_000, topicData };
  await cluster.request(cluster.leaders[0]!, ProduceRequest, ProduceResponse, 9, request);
  for (const { broker } of cluster.running) {
    const { memory } = broker!.services;
    memory.table('max.group.memory.bytes', () => 0.95 * memory.bytes);
  }
  cluster.cut(1, [2, 3]);
  cluster.cut(2, [3]);
  await cluster.pass(12_000);
  cluster.world.network.heal();
  await cluster.write('second');
  const leaderId = cluster.leaders[0]!;
  for (let count = 0; count < 15; count++) {
    cluster.broker(leaderId).services.memory.onPressure!();
    await cluster.pass(100);
  }
  await cluster.request(leaderId, ProduceRequest, ProduceResponse, 9, request);
  expect(await cluster.read()).toBe('first once second');
  await cluster.eventually(() => cluster.replicaOn(leaderId)!.producers.isEmpty, 15_000);
});

test('early expiry is logged when it happens, at most once a minute, through several floods', async () => {
  await restartWithLimits({
    'max.transaction.memory.bytes': '10000',
    'transactional.id.expiration.min.ms': '10000',
  });
  const warnings = () => broker.lines.filter((line) => line.includes('expired early'));
  await flood((at) => init(`first-${at}`));
  expect(warnings()).toEqual([]);
  const counts: number[] = [];
  for (const round of 'abcd') {
    await pass(25_000);
    expect(await flood((at) => init(`${round}-${at}`))).toBeGreaterThan(0);
    counts.push(warnings().length);
  }
  expect([counts[0], counts[1], counts[3]]).toEqual([1, 1, 2]);
  expect(warnings()[0]).toMatch(
    /max\.transaction\.memory\.bytes \(10000\).* transactional ids expired early: (\d+) now, \1 since/,
  );
});

test('nothing expires early until a table is nine tenths full', async () => {
  await restartWithLimits({ 'max.transaction.memory.bytes': '30000' });
  const table = broker.broker.services.memory.table('max.transaction.memory.bytes');
  let count = 0;
  const fillTo = async (share: number): Promise<void> => {
    while (table.usedBytes < share * table.bytes && table.expiredEarlyCount === 0)
      await init(`id-${count++}`);
    await pass(2 * IDLE_MS);
  };
  await fillTo(0.86);
  expect(table.expiredEarlyCount).toBe(0);
  await fillTo(0.91);
  expect(table.usedBytes).toBeLessThanOrEqual(0.85 * table.bytes);
});
