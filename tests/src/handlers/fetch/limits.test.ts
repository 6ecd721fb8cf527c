// How the limits of a request and the fetch memory decide what a Fetch returns, and when.
import { elapse } from '../../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, produceTo, texts } from '../../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../../support/transactions';
import { type FetchFields, handleFetch, withColdLogs } from './handle';

const KIB = 1024;
/** A response gets 112 KiB of it. */
const SMALL_MEMORY = { 'fetch.unsent.bytes': String(1024 * KIB) };

/** Each partition has one batch of the given KiB, or none. */
async function brokerWith(sizes: readonly number[], settings: Record<string, string> = SMALL_MEMORY) {
  const broker = await startSimulatedBroker(settings);
  await createTopic(broker, 't', { partitions: sizes.length });
  for (const [partition, size] of sizes.entries())
    if (size > 0) await produceTo(broker, 't', batch([{ value: Buffer.alloc(size * KIB) }]), { partition });
  return broker;
}

const from = (offsets: readonly number[], limitKib = 1_000) => ({
  topics: [
    {
      topic: 't',
      partitions: offsets.map((fetchOffset, partition) => ({
        partition,
        fetchOffset,
        partitionMaxBytes: limitKib * KIB,
      })),
    },
  ],
});

/** The partitions in the order of the response, with a star for each record. */
async function served({ handled, response }: ReturnType<typeof handleFetch>): Promise<string> {
  const { responses } = await response();
  handled.sent!();
  return responses[0]!.partitions
    .map(({ partitionIndex, records }) => partitionIndex + '*'.repeat(texts(records).length))
    .join(' ');
}

describe('of batches of 60, 60 and 1 KiB', () => {
  let broker: SimulatedBroker;
  beforeAll(async () => {
    broker = await brokerWith([60, 60, 1]);
  });

  test.each<[string, FetchFields, string[]]>([
    ['the memory', from([0, 0, 0]), ['0* 1 2', '1* 0 2*']],
    [
      'the memory, below min_bytes',
      { ...from([0, 0, 0]), minBytes: 100 * KIB, maxWaitMs: 60_000 },
      ['0* 1 2'],
    ],
    ['partition_max_bytes', from([0, 0, 0], 10), ['0* 1 2*', '0* 1 2*']],
    ['max_bytes', { ...from([0, 0, 0]), maxBytes: 70 * KIB }, ['0* 1 2*', '0* 1 2*']],
    ['the end of a partition', from([1, 0, 0]), ['0 1* 2*', '0 1* 2*']],
  ])('successive responses are limited by %s', async (_, fields, expected) => {
    const connection = {};
    for (const partitions of expected)
      expect(await served(handleFetch(broker, fields, { connection }))).toBe(partitions);
    expect(broker.broker.services.fetchMemory.usedBytes).toBe(0);
  });

  test('a session keeps its own order after a short response', async () => {
    const full = handleFetch(broker, { ...from([0, 0, 0]), sessionEpoch: 0 });
    const { sessionId } = await full.response();
    expect(await served(full)).toBe('0* 1 2');
    expect(
      await served(handleFetch(broker, { sessionId, sessionEpoch: 1 }, { connection: full.connection })),
    ).toBe('0*');
  });

  test.each<[string, boolean, FetchFields]>([
    ['without a wait', true, { ...from([1]), minBytes: 2 }],
    ['with an error', true, { ...from([9]), minBytes: 2, maxWaitMs: 100 }],
    ['without records', false, { ...from([1]), maxWaitMs: 100 }],
    [
      'whose partition limit is below min_bytes',
      false,
      { ...from([0], 1), minBytes: 100 * KIB, maxWaitMs: 100 },
    ],
    [
      'whose partition limits reach min_bytes',
      true,
      { ...from([1, 0, 0], 60), minBytes: 60 * KIB, maxWaitMs: 100 },
    ],
    [
      'whose records reach min_bytes but do not fit',
      true,
      { ...from([0, 0], 40), minBytes: 70 * KIB, maxWaitMs: 100 },
    ],
  ])('a fetch %s needs no long poll: %s', async (_, expected, fields) => {
    const fetching = handleFetch(broker, fields);
    expect([fetching.isImmediate, fetching.connection.endLongPoll === undefined]).toEqual([
      expected,
      expected,
    ]);
    await served(fetching);
    expect(fetching.connection.endLongPoll).toBeUndefined();
  });
});

test.each([
  [
    [20, 50, 35, 35, 35],
    ['0* 1 2* 3* 4', '1* 0 2* 3 4'],
  ],
  [
    [35, 35, 35, 20, 50],
    ['0* 1* 2* 3 4', '0* 1* 2 3* 4', '0* 1 2 3 4*'],
  ],
])(
  'of batches of %j KiB, the one above its partition limit comes first in its turn',
  async (sizes, expected) => {
    const broker = await brokerWith(sizes);
    const connection = {};
    for (const partitions of expected)
      expect(await served(handleFetch(broker, from([0, 0, 0, 0, 0], 40), { connection }))).toBe(partitions);
  },
);

test('a read from the disk reserves what the request allows, and then keeps what it has read', async () => {
  const broker = await withColdLogs(await brokerWith([1, 1], {}));
  const { fetchMemory } = broker.broker.services;
  const { response } = handleFetch(broker, from([0, 0], 300));
  expect(fetchMemory.usedBytes).toBe(600 * KIB);
  const { records } = (await response()).responses[0]!.partitions[0]!;
  expect(fetchMemory.usedBytes).toBe(2 * records!.length);
});

test.each([3, 12])(
  'slow reads of many partitions end a response early in version %i, and the next one continues',
  async (apiVersion) => {
    const broker = await withColdLogs(await brokerWith(Array(100).fill(1), {}));
    broker.machine.disk.faults.latencyMs = 100;
    const options = { apiVersion, connection: {} };
    const offsets = Array<number>(100).fill(0);
    const order: number[] = [];
    for (let count = 0; count < 100 && order.length < 100; count++) {
      const startMs = broker.world.scheduler.nowMs;
      const { handled, response } = handleFetch(broker, { ...from(offsets), maxWaitMs: 500 }, options);
      const { responses, throttleTimeMs } = await response();
      handled.sent!();
      expect([broker.world.scheduler.nowMs - startMs < 4_000, throttleTimeMs]).toEqual([true, 0]);
      for (const { partitionIndex, records } of responses[0]!.partitions) {
        if (records!.length === 0) continue;
        offsets[partitionIndex]!++;
        order.push(partitionIndex);
      }
    }
    expect(order).toEqual([...offsets.keys()]);
  },
);

test('slow reads of batches that do not fit end a response early too', async () => {
  const broker = await withColdLogs(await brokerWith(Array(100).fill(2), {}));
  broker.machine.disk.faults.latencyMs = 100;
  const fetching = handleFetch(broker, { ...from(Array(100).fill(0)), maxBytes: 3 * KIB });
  expect((await served(fetching)).match(/\d+\*/g)).toEqual(['0*']);
});

test('a long poll does not read records that are below min_bytes', async () => {
  const broker = await withColdLogs(await brokerWith([1]));
  const fetching = handleFetch(broker, { ...from([0]), minBytes: 2 * KIB, maxWaitMs: 60_000 });
  expect(fetching.connection.endLongPoll).toBeDefined();
  fetching.connection.endLongPoll!();
  // A close comes too late for the read that has now begun, whose buffers must still be released.
  fetching.handled.cancelled!();
  expect(await served(fetching)).toBe('0*');
});

test.each([
  [100, 12, 0],
  [120, 12, 1],
  [120, 3, 0],
])(
  '%i KiB beside an empty partition in version %i make %i evictable batches',
  async (size, apiVersion, count) => {
    const broker = await brokerWith([0, size]);
    const { fetchMemory } = broker.broker.services;
    const { handled, response } = handleFetch(broker, from([0, 0]), { apiVersion });
    await response();
    expect(fetchMemory.offered.size).toBe(count);
    handled.sent!();
    expect([fetchMemory.offered.size, fetchMemory.usedBytes, fetchMemory.evictedBytes]).toEqual([0, 0, 0]);
  },
);

describe('while other responses hold all memory', () => {
  let broker: SimulatedBroker;
  const holder = { reservedBytes: 0 };
  beforeAll(async () => {
    broker = await startTransactionBroker(SMALL_MEMORY);
    await createTopic(broker, 't');
    await produceTo(broker, 't', batch(['stable']));
    const writer = new TransactionalWriter(broker, 'w');
    await writer.init();
    await writer.write('t', 'open');
    broker.broker.services.fetchMemory.maybeReserve({ reservedBytes: 0 }, 2048 * KIB);
  });
  beforeEach(() => broker.broker.services.fetchMemory.settle(holder, 1024 * KIB));

  test.each([
    [1, 0, true],
    [2, 0, false],
    [0, 1, true],
    [1, 1, false],
  ])(
    'a fetch at offset %i with isolation level %i waits and is throttled: %s',
    async (offset, isolationLevel, waits) => {
      const fetching = handleFetch(broker, { ...from([offset]), isolationLevel });
      await elapse(broker.world, 5_000, 1_000);
      const { throttleTimeMs } = await fetching.response();
      expect([fetching.isImmediate, throttleTimeMs, await served(fetching)]).toEqual([
        !waits,
        Number(waits),
        '0',
      ]);
    },
  );

  test('a fetch that gets room returns its records, and has skipped nothing', async () => {
    const fetching = handleFetch(broker, from([0]));
    broker.broker.services.fetchMemory.settle(holder, 0);
    expect([await served(fetching), fetching.connection.skippedPartition]).toEqual(['0**', undefined]);
  });
});
