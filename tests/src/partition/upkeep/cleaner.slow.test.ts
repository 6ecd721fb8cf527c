import { ErrorCode, OffsetFetchRequest, OffsetFetchResponse } from '../../../../protocol';
import { commitOffsets, startGroupBroker } from '../../../support/groups';
import { elapse } from '../../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo, texts } from '../../../support/topics';

const SMALL = {
  'segment.bytes': '1048576',
  'cleanup.policy': 'compact',
  'min.cleanable.dirty.ratio': '0.01',
};
/** Four of these values do not fit into a segment of the smallest size. */
const FILLER = Buffer.alloc(300_000, '.');

let broker: SimulatedBroker;

const ROUNDS = 12;

/** Lets one log.cleaner.backoff.ms pass, on both clocks. */
async function passRound(): Promise<void> {
  broker.machine.brokerTime.advance(15_000);
  await elapse(broker.world, 40, 1);
}

/** Returns the records once the cleaner has left at most `countMax`, and fails if it does not. */
async function clean(topic: string, countMax: number): Promise<string[]> {
  for (let round = 0; ; round++) {
    const found = await readBack(topic);
    if (found.length <= countMax) return found;
    if (round === ROUNDS)
      throw new Error(`${topic} has ${found.length} records after ${ROUNDS} rounds, not at most ${countMax}`);
    await passRound();
  }
}

/** Returns the records that are left after all the rounds for which `clean` would wait. */
async function survivorsOf(topic: string): Promise<string[]> {
  for (let round = 0; round < ROUNDS; round++) await passRound();
  return readBack(topic);
}

async function produce(topic: string, ...texts: string[]): Promise<void> {
  const timestamp = broker.machine.brokerTime.nowMs();
  const records = texts.map((text) => {
    const [key, value] = text.split('=');
    return { timestamp, key: Buffer.from(key!), value: value === undefined ? null : Buffer.from(value) };
  });
  const { errorCode } = await produceTo(broker, topic, batch(records));
  expect(errorCode).toBe(0);
}

/** Appends batches that fill a segment and begin the next one. */
async function fill(topic: string): Promise<void> {
  for (let count = 0; count < 4; count++) {
    const record = {
      timestamp: broker.machine.brokerTime.nowMs(),
      key: Buffer.from('filler'),
      value: FILLER,
    };
    expect((await produceTo(broker, topic, batch([record]))).errorCode).toBe(0);
  }
}

/** All records from the start of the log, with long values shortened. */
async function readBack(topic: string): Promise<string[]> {
  const found: string[] = [];
  for (let offset = 0; ;) {
    const { records, errorCode } = await fetchFrom(broker, topic, offset);
    expect(errorCode).toBe(0);
    const read = texts(records);
    if (read.length === 0) return found;
    for (const text of read) found.push(text.length > 50 ? `${text.split(':')[0]}:filler` : text);
    offset = Number(read[read.length - 1]!.split(':')[0]) + 1;
  }
}

test('a compacted topic keeps the last record of each key, also after a restart', async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', { configs: SMALL });
  await produce('t', 'a=1', 'b=1', 'c=1');
  await produce('t', 'a=2', 'b');
  await fill('t');
  await fill('t');
  const before = await readBack('t');
  expect(before.slice(0, 5)).toEqual(['0:1', '1:1', '2:1', '3:2', '4:null']);
  const after = await clean('t', before.length - 3);
  expect(after.slice(0, 3)).toEqual(['2:1', '3:2', '4:null']);
  expect(after.length).toBeLessThan(before.length);
  expect(after.at(-1)).toBe(before.at(-1));
  broker = await broker.restart('power');
  expect(await readBack('t')).toEqual(after);
  // The first compaction after delete.retention.ms removes the tombstone.
  broker.machine.brokerTime.advance(86_400_000);
  await produce('t', 'a=3');
  await fill('t');
  const later = await clean('t', after.length);
  expect(later[0]).toBe('2:1');
  expect(later.filter((text) => text.endsWith(':null'))).toEqual([]);
}, 30_000);

test.each([
  { ratio: '0.5', outcome: 'is removed within a day', isLeft: false },
  { ratio: '0.6', outcome: 'stays for more than a day', isLeft: true },
])('with a ratio of $ratio, a large record with a small tombstone $outcome', async ({ isLeft, ratio }) => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', {
    configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': ratio },
  });
  for (const text of [`a=${'.'.repeat(5_000)}`, 'a', 'b=1']) {
    await produce('t', text);
    expect(await survivorsOf('t')).toContain('0:filler');
  }
  broker.machine.brokerTime.advance(86_400_000);
  expect((await survivorsOf('t')).includes('0:filler')).toBe(isLeft);
});

test('topics are compacted only with log.cleaner.enable and the cleanup policy compact', async () => {
  broker = await startSimulatedBroker({ 'log.cleaner.enable': 'false' });
  await createTopic(broker, 'off', { configs: SMALL });
  await produce('off', 'a=1');
  await produce('off', 'a=2');
  await fill('off');
  expect((await survivorsOf('off')).slice(0, 2)).toEqual(['0:1', '1:2']);
  broker = await startSimulatedBroker();
  await createTopic(broker, 'kept', { configs: { 'segment.bytes': '1048576' } });
  await produce('kept', 'a=1');
  await produce('kept', 'a=2');
  await fill('kept');
  expect((await survivorsOf('kept')).slice(0, 2)).toEqual(['0:1', '1:2']);
}, 30_000);

test('committed offsets survive the compaction of their topic, and a restart', async () => {
  broker = await startGroupBroker({
    'offsets.topic.segment.bytes': '1048576',
    'offsets.topic.num.partitions': '1',
  });
  // Each commit has many partitions, so few commits fill a segment.
  const partitions = 300;
  await createTopic(broker, 't', { partitions });
  const all = (offset: number): Record<number, number> =>
    Object.fromEntries(Array.from({ length: partitions }, (_, partition) => [partition, offset]));
  await commitOffsets(broker, 'once', 't', { 0: 7 });
  for (let offset = 1; offset <= 120; offset++) await commitOffsets(broker, 'g', 't', all(offset));
  const before = await readBack('__consumer_offsets');
  // All but the last segment, which still grows.
  const after = await clean('__consumer_offsets', 0.7 * before.length);
  expect(after.length).toBeLessThan(0.7 * before.length);
  expect(after.at(-1)).toBe(before.at(-1));
  broker = await broker.restart('process');
  expect(await committed('once', 2)).toEqual([7, -1]);
  expect(await committed('g', partitions)).toEqual(Object.values(all(120)));
}, 60_000);

/** Retries while the coordinator is loading, as clients do. */
async function committed(groupId: string, partitions: number): Promise<number[]> {
  const partitionIndexes = Array.from({ length: partitions }, (_, index) => index);
  for (;;) {
    const { groups } = await broker.request(OffsetFetchRequest, OffsetFetchResponse, 8, {
      groups: [{ groupId, topics: [{ name: 't', partitionIndexes }] }],
    });
    const { errorCode, topics } = groups[0]!;
    if (errorCode === ErrorCode.NONE)
      return topics.flatMap((topic) => topic.partitions.map((one) => Number(one.committedOffset)));
    expect(errorCode).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    await elapse(broker.world, 10, 5);
  }
}
