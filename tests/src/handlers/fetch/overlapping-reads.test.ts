// The reads of many partitions overlap, and no client can tell that from the response.
import { SeededRandom } from '../../../sim/random';
import { elapse } from '../../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';
import { batch, createTopic, produceTo, texts } from '../../../support/topics';
import { handleFetch, withColdLogs } from './handle';

/** The batches of each partition have values of these sizes. */
async function brokerWith(sizes: readonly (readonly number[])[]): Promise<SimulatedBroker> {
  const broker = await startSimulatedBroker();
  await createTopic(broker, 't', { partitions: sizes.length });
  for (const [partition, ofPartition] of sizes.entries())
    for (const size of ofPartition)
      await produceTo(broker, 't', batch([{ value: Buffer.alloc(size) }]), { partition });
  return broker;
}

const topicsOf = (positions: readonly (readonly [offset: number, limit: number])[]) => [
  {
    topic: 't',
    partitions: positions.map(([fetchOffset, partitionMaxBytes], partition) => ({
      partition,
      fetchOffset,
      partitionMaxBytes,
    })),
  },
];

/** Calls `onRead` for each read of a partition, with the number of those that are running, itself included. */
function watchReads({ broker }: SimulatedBroker, onRead: (runningCount: number) => void) {
  const counts = { running: 0, unreleased: 0 };
  for (const replica of broker.services.partitions.all()) {
    const fetch = replica.fetch.bind(replica);
    replica.fetch = (request, done) => {
      onRead(counts.running + 1);
      counts.running++;
      fetch(request, (outcome) => {
        counts.running--;
        counts.unreleased++;
        const release = (): void => {
          counts.unreleased--;
          outcome.release();
        };
        done({ ...outcome, release });
      });
    };
  }
  return counts;
}

test('a fetch from files returns what it returns from memory, where each read ends before the next begins', async () => {
  const random = new SeededRandom(1);
  const some = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);
  const sizes = some(30, () => some(random.below(5), () => 1 << random.below(14)));
  const requests = some(100, () => ({
    maxBytes: (1 << random.below(20)) + random.below(50_000),
    topics: topicsOf(sizes.map(({ length }) => [random.below(length + 2), 1 << (7 + random.below(14))])),
  }));
  const responsesOf = async (broker: SimulatedBroker) => {
    let mostCount = 0;
    watchReads(broker, (count) => (mostCount = Math.max(mostCount, count)));
    const all: string[] = [];
    for (const fields of requests) {
      const { handled, response } = handleFetch(broker, fields);
      const { partitions } = (await response()).responses[0]!;
      handled.sent!();
      all.push(
        partitions.map((one) => `${one.partitionIndex}:${one.errorCode}:${one.records!.length}`).join(),
      );
    }
    expect(broker.broker.services.fetchMemory.usedBytes).toBe(0);
    return { all, overlaps: mostCount > 1 };
  };
  const broker = await brokerWith(sizes);
  const { all, overlaps } = await responsesOf(broker);
  expect(overlaps).toBe(false);
  expect(await responsesOf(await withColdLogs(broker))).toEqual({ all, overlaps: true });
});

describe('of 200 partitions in files', () => {
  let broker: SimulatedBroker;
  const topics = topicsOf(Array(200).fill([0, 1 << 20]));
  beforeAll(async () => {
    broker = await withColdLogs(await brokerWith(Array(200).fill([100])));
  });

  test.each([
    [128 << 20, 64],
    [16 << 20, 13],
    [1 << 20, 1],
  ])('with %i bytes for responses, %i are read at once', async (sizeBytes, expected) => {
    broker = await broker.restart('process', { 'fetch.unsent.bytes': String(sizeBytes) });
    const counts: number[] = [];
    watchReads(broker, (count) => counts.push(count));
    const { partitions } = (await handleFetch(broker, { topics }).response()).responses[0]!;
    expect(partitions.flatMap(({ records }) => texts(records))).toHaveLength(200);
    expect([counts.slice(0, 2), Math.max(...counts)]).toEqual([[1, 1], expected]);
  });

  test('a failure releases the reads that have ended, and those that end later', async () => {
    broker = await broker.restart('process', {});
    const counts = watchReads(broker, (count) => {
      if (count === 20) throw new Error('a bug');
    });
    const { handled } = handleFetch(broker, { topics });
    const failure = expect(handled.response).rejects.toThrow('a bug');
    await elapse(broker.world, 1_000);
    await failure;
    expect([counts, broker.broker.services.fetchMemory.usedBytes]).toEqual([
      { running: 0, unreleased: 0 },
      0,
    ]);
  });
});
