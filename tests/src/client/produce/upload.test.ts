import { DeleteRecordsRequest, DeleteRecordsResponse } from '../../../../protocol';
import { CompressionCode } from '../../../../protocol/batch';
import { createTopic } from '../../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { findStored } from '../../../../src/client/consume/find-stored';
import { Producer } from '../../../../src/client/produce/producer';
import { type NumberedRecord, Upload } from '../../../../src/client/produce/upload';
import { Broker } from '../../../../src/embedded';
import { Ranges } from '../../../../src/text/ranges';
import { SeededRandom } from '../../../../tests/sim/random';

jest.setTimeout(120_000);

let broker: Broker;
const clusters: Cluster[] = [];
beforeAll(async () => {
  broker = await Broker.start();
});
afterEach(() => {
  for (const cluster of clusters.splice(0)) cluster.destroy();
});
afterAll(() => broker.stop());

function connect(timeoutMs = 60_000): Cluster {
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  clusters.push(new Cluster({ bootstrap, clientId: 'upload', timeoutMs }));
  return clusters.at(-1)!;
}

async function producerOfNew(topic: string, partitions: number, configs: Record<string, string> = {}) {
  const cluster = connect();
  const shape = { name: topic, partitions, replicationFactor: 1, configs: Object.entries(configs) };
  await createTopic(cluster, shape, false);
  return producerOf(topic, cluster);
}

async function producerOf(topic: string, cluster = connect()) {
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: CompressionCode.none,
    partition: null,
    allowAutoTopicCreation: true,
  });
  await producer.start();
  return { cluster, producer };
}

const recordAt = (position: number, sizeBytes = 0): NumberedRecord => ({
  timestamp: Date.now(),
  key: Buffer.from(`k${position}`),
  value: Buffer.from(`${position}`.padEnd(sizeBytes)),
  line: position + 1_000,
  position,
});

const storedIn = async (topic: string) =>
  (await broker.test.waitForRecords(topic, { count: 0 })).map(({ offset, partition, value }) => ({
    partition,
    offset,
    position: Number(value),
  }));

test('five batches are in flight once the first is acknowledged', async () => {
  const { cluster, producer } = await producerOfNew('window', 1);
  const id = broker.test.fault({ api: 'Produce', topic: 'window', silence: true, skip: 1 });
  const upload = new Upload(producer, { onWritten: () => cluster.destroy() });
  for (let position = 1; position <= 9; position++) await upload.add([recordAt(position)]);
  const { notWritten, unknown, writtenCount } = await upload.settled();
  broker.test.removeFault(id);
  expect([writtenCount, `${unknown}`, `${notWritten}`]).toEqual([1, '2-6', '7-9']);
});

test('the check agrees with the broker about keys and sizes', async () => {
  const configs = { 'cleanup.policy': 'delete,compact', 'max.message.bytes': '500' };
  const { producer } = await producerOfNew('checked', 1, configs);
  const refusalOf = await producer.recordCheck();
  const records = Array.from({ length: 12 }, (_, at) => recordAt(1, 422 + at));
  const results = new Set<string>();
  for (const record of [...records, { ...recordAt(1), key: null }]) {
    const isWritten = await producer.write([record]).then(Boolean, () => false);
    results.add(`${isWritten} ${refusalOf(record)?.replace(/\d+/, 'N') ?? 'accepted'}`);
  }
  expect([...results]).toEqual([
    'true accepted',
    'false the record makes a batch of N bytes, and max.message.bytes is 500',
    'false the record has no key, which the compacted topic checked requires',
  ]);
});

test.each([0, 1, 3, 6])('a doubt of six records is completed if the log has %i of them', async (count) => {
  const topic = `partial-${count}`;
  const { producer } = await producerOfNew(topic, 1);
  const records = Array.from({ length: 9 }, (_, position) => recordAt(position));
  await producer.write(records.slice(0, 2));
  for (const record of records.slice(2, 2 + count)) await producer.write([record]);
  const { producerId, topicMark } = producer;
  const second = await producerOf(topic);
  const upload = new Upload(second.producer);
  await upload.resume(
    [{ topicMark, producerId, partition: 0, sequence: 2, offset: 0, positions: Ranges.between(2, 7) }],
    (doubt) => findStored(second.cluster, topic, doubt),
  );
  await upload.add(records.slice(2));
  expect(await upload.settled()).toMatchObject({ failure: null, doubts: [], writtenCount: 7 });
  expect((await storedIn(topic)).map(({ position }) => position)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
});

const deleteBefore = async (cluster: Cluster, name: string, offset: number) =>
  (await cluster.any()).send(
    { request: DeleteRecordsRequest, response: DeleteRecordsResponse },
    { topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }], timeoutMs: 60_000 },
  );

/** Has stored records 0 and 1, and then 4 and 5. Their timestamps are so old that the broker forgets it in between. */
async function doubtBeforeLaterBatch(topic: string, storesDoubt: boolean) {
  const { cluster, producer } = await producerOfNew(topic, 1);
  const { producerId, topicMark } = producer;
  const write = (sequence: number) =>
    producer
      .writerOf(0, { producerId, producerEpoch: 0 }, sequence)
      .write([0, 1].map((at) => ({ ...recordAt(sequence + at), timestamp: Date.now() - 2 * 86_400_000 })));
  await write(0);
  if (storesDoubt) await write(2);
  await broker.test.advance('11m');
  expect(await write(4)).toMatchObject([{ kind: 'written' }]);
  const doubt = {
    topicMark,
    producerId,
    partition: 0,
    sequence: 2,
    offset: 2,
    positions: Ranges.between(2, 3),
  };
  return { cluster, find: () => findStored(cluster, topic, doubt) };
}

test('a later batch does not prove a doubt of which the log has never had the records', async () => {
  const { find } = await doubtBeforeLaterBatch('skipped', false);
  expect(await find()).toMatchObject({
    count: 0,
    uncertainty: expect.stringContaining('has stored later records without'),
  });
});

test('a later batch proves a doubt whose records have been deleted', async () => {
  const { cluster, find } = await doubtBeforeLaterBatch('deleted', true);
  await deleteBefore(cluster, 'deleted', 4);
  expect(await find()).toEqual({ count: 2, batches: [], uncertainty: null });
});

test.each([0, 1, 3, 6])(
  'a doubt is completed after the deletion of the %i records that it had stored',
  async (count) => {
    const topic = `emptied-${count}`;
    const { cluster, producer } = await producerOfNew(topic, 1);
    const records = Array.from({ length: 8 }, (_, position) => recordAt(position));
    for (const record of records.slice(0, 2 + count)) await producer.write([record]);
    await deleteBefore(cluster, topic, 2 + count);
    const { producerId, topicMark } = producer;
    const upload = new Upload((await producerOf(topic)).producer);
    await upload.resume(
      [{ topicMark, producerId, partition: 0, sequence: 2, offset: 1, positions: Ranges.between(2, 7) }],
      (doubt) => findStored(cluster, topic, doubt),
    );
    await upload.add(records.slice(2));
    expect(await upload.settled()).toMatchObject({ failure: null, writtenCount: 6 });
    expect(await producer.endOffsets([0])).toEqual(new Map([[0, 8]]));
  },
);

test('no record of a doubt takes the sequence of one that the input lacks', async () => {
  const topic = 'lacking';
  const { producerId, topicMark } = (await producerOfNew(topic, 1)).producer;
  const doubt = {
    topicMark,
    producerId,
    partition: 0,
    sequence: 0,
    offset: 0,
    positions: Ranges.between(1, 4),
  };
  const settle = async (...lists: number[][]) => {
    const { cluster, producer } = await producerOf(topic);
    const upload = new Upload(producer);
    await upload.resume([doubt], () => findStored(cluster, topic, doubt));
    for (const list of lists) await upload.add(list.map((position) => recordAt(position)));
    return (await upload.settled()).failure?.error.message;
  };
  const failures = [await settle([1], [3, 4, 5]), await settle([1, 2, 3], [4, 5])];
  expect((await storedIn(topic)).map(({ position }) => position)).toEqual([1, 2, 3, 4, 5]);
  expect(failures).toEqual([expect.stringMatching(/^line 1003: .* is missing/), undefined]);
});

const PASSING_FAULTS = [
  { error: 'NOT_LEADER_OR_FOLLOWER' },
  { error: 'NOT_ENOUGH_REPLICAS' },
  { error: 'REQUEST_TIMED_OUT' },
  { close: true },
  { loseAnswer: true },
] as const;
const ENDINGS = ['none', 'no key', 'too large', 'denied', 'lost client', 'lost responses'] as const;

test.each(Array.from({ length: 60 }, (_, seed) => seed))(
  'the outcome agrees with the log, with the faults of seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const [topic, ending] = [`faults-${seed}`, ENDINGS[seed % ENDINGS.length]!];
    // Batches are split, because they are too small for the upload to read this limit.
    const configs = { 'cleanup.policy': 'compact', 'max.message.bytes': random.pick(['600', '9000']) };
    const { cluster, producer } = await producerOfNew(topic, 1 + random.below(3), configs);
    const records = Array.from({ length: 120 }, (_, at) => recordAt(at, random.below(200)));
    const bad = random.below(records.length);
    if (ending === 'no key') records[bad] = { ...recordAt(bad), key: null };
    if (ending === 'too large') records[bad] = recordAt(bad, 10_000);
    const inject = (fault: object, skip: number) =>
      broker.test.fault({ api: 'Produce', topic, skip, times: 1 + random.below(2), ...fault });
    const ids = Array.from({ length: random.below(4) }, () =>
      inject(random.pick(PASSING_FAULTS), random.below(12)),
    );
    if (ending === 'denied') ids.push(inject({ error: 'TOPIC_AUTHORIZATION_FAILED' }, random.below(10)));
    if (ending === 'lost responses')
      ids.push(
        ...[{ loseAnswer: true }, { error: 'KAFKA_STORAGE_ERROR' }].map((fault) =>
          inject(fault, random.below(4)),
        ),
        inject({ error: 'TOPIC_AUTHORIZATION_FAILED', times: 100 }, random.below(6)),
      );
    const [reported, lostAfter] = [[] as string[], random.below(60)];
    const upload = new Upload(producer, {
      onWritten({ baseOffset, count, partition }) {
        for (let at = 0; at < count; at++) reported.push(`${partition}/${baseOffset + at}`);
        if (ending === 'lost client' && reported.length > lostAfter) cluster.destroy();
      },
    });
    for (const rest = [...records]; rest.length > 0;) {
      await upload.add(rest.splice(0, 1 + random.below(12)));
      if (random.below(4) === 0) await upload.settled();
    }
    const { doubts, failure, notWritten, unknown, writtenCount } = await upload.settled();
    for (const id of ids) broker.test.removeFault(id);

    const stored = await storedIn(topic);
    const known = stored.filter(({ position }) => !unknown.has(position));
    const written = records
      .map(({ position }) => position)
      .filter((position) => !unknown.has(position) && !notWritten.has(position));
    expect(known.map(({ position }) => position).sort((left, right) => left - right)).toEqual(written);
    expect(known.map(({ offset, partition }) => `${partition}/${offset}`).sort()).toEqual(reported.sort());
    expect(writtenCount).toBe(written.length);
    // Each partition has the beginning of its records, in their order.
    for (const [partition, placed] of await producer.place(records.filter(({ key }) => key !== null))) {
      const own = stored.filter((one) => one.partition === partition).map(({ position }) => position);
      expect(own).toEqual(placed.slice(0, own.length).map(({ position }) => position));
    }
    if (ending === 'none') expect([failure, writtenCount]).toEqual([null, records.length]);
    if (ending === 'no key' || ending === 'too large') expect(failure?.line).toBe(records[bad]!.line);
    if (ending !== 'lost client' && ids.length <= (ending === 'denied' ? 1 : 0))
      expect(`${unknown}`).toBe('');

    // Another producer completes the corrected input.
    records[bad] = recordAt(bad);
    const second = await producerOf(topic);
    const retry = new Upload(second.producer);
    await retry.resume(doubts, (doubt) => findStored(second.cluster, topic, doubt));
    const left = records.filter(({ position }) => unknown.has(position) || notWritten.has(position));
    while (left.length > 0) await retry.add(left.splice(0, 1 + random.below(30)));
    expect(await retry.settled()).toMatchObject({
      failure: null,
      doubts: [],
      writtenCount: records.length - writtenCount,
    });
    const completed = await storedIn(topic);
    expect(completed.map(({ position }) => position).sort((a, b) => a - b)).toEqual(
      records.map(({ position }) => position),
    );
    for (const partition of [0, 1, 2]) {
      const own = completed
        .filter((one) => one.partition === partition && one.position !== bad)
        .map(({ position }) => position);
      expect(own).toEqual(own.toSorted((a, b) => a - b));
    }
  },
);
