// In a cluster, a blocked event loop costs the clients a minute. Only real files show which calls of Node a read makes.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { Broker } from '../../../src/embedded';
import { waitUntil } from '../../support/wait';

const PARTITION_COUNT = 30;
const BATCH_COUNT = 4;

/** Records the synchronous reads of segments, and holds the others while `isStalled`. */
function watchSegmentReads() {
  const disk = { isStalled: false, blockingCount: 0, held: [] as (() => void)[] };
  const { close, open, read, readSync } = fs;
  const paths = new Map<number, string>();
  const isOfTopic = (descriptor: number): boolean => paths.get(descriptor)?.endsWith('.data') === true;
  jest.spyOn(fs, 'open').mockImplementation(((path: string, ...rest: unknown[]) => {
    const done = rest.pop() as (error: Error | null, descriptor: number) => void;
    const opened: typeof done = (error, descriptor) => {
      paths.set(descriptor, path);
      done(error, descriptor);
    };
    Reflect.apply(open, fs, [path, ...rest, opened]);
  }) as never);
  // The next file gets the same descriptor, also if it is opened synchronously.
  jest.spyOn(fs, 'close').mockImplementation((descriptor, done) => {
    paths.delete(descriptor);
    close(descriptor, done);
  });
  jest.spyOn(fs, 'readSync').mockImplementation(((...args: [number]) => {
    if (isOfTopic(args[0])) disk.blockingCount++;
    return Reflect.apply(readSync, fs, args);
  }) as never);
  jest.spyOn(fs, 'read').mockImplementation(((...args: [number]) => {
    const run = (): void => Reflect.apply(read, fs, args);
    if (disk.isStalled && isOfTopic(args[0])) disk.held.push(run);
    else run();
  }) as never);
  return disk;
}

const clientOf = (broker: Broker): Kafka =>
  new Kafka({ brokers: broker.bootstrapServers.split(','), logLevel: logLevel.NOTHING });

/** Writes a batch to each partition of the topic. */
async function write(broker: Broker, topic: string, batchCount: number): Promise<void> {
  const producer = clientOf(broker).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const value = Buffer.alloc(1_000);
  const messages = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({ partition, value }));
  await producer.connect();
  for (let left = batchCount; left > 0; left--) await producer.send({ topic, messages });
  await producer.disconnect();
}

/** Reads one batch of each partition at a time. */
async function readAll(broker: Broker, groupId: string): Promise<void> {
  const consumer = clientOf(broker).consumer({ groupId, maxBytesPerPartition: 1_500, maxWaitTimeInMs: 100 });
  let count = 0;
  await consumer.subscribe({ topic: 'old', fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async () => void count++ });
  await waitUntil('all records', () => count === PARTITION_COUNT * BATCH_COUNT, { timeoutMs: 60_000 });
  await consumer.disconnect();
}

/** The records are only in files, which the brokers have read and therefore believe to be cached. */
async function withCachedFiles(nodes: number, test: (broker: Broker) => Promise<void>): Promise<void> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'pyralog-stalled-'));
  const config = {
    'num.partitions': PARTITION_COUNT,
    'disk.blocking.ms': 60_000,
    'auto.leader.rebalance.enable': false,
  };
  let broker = await Broker.start({ nodes, storage: { directory }, config });
  try {
    await write(broker, 'old', BATCH_COUNT);
    await write(broker, 'new', 1);
    await broker.stop();
    broker = await Broker.start({ nodes, storage: { directory }, config });
    await readAll(broker, 'first');
    await test(broker);
  } finally {
    await broker.stop();
    fs.rmSync(directory, { recursive: true });
  }
}

afterEach(() => jest.restoreAllMocks());

test('a single broker reads cached files on its event loop', async () => {
  const disk = watchSegmentReads();
  await withCachedFiles(1, async (broker) => {
    await readAll(broker, 'second');
    expect(disk.blockingCount).toBeGreaterThan(0);
  });
}, 120_000);

test('a cluster never does, and acknowledges records while a consumer waits for a stalled disk', async () => {
  const disk = watchSegmentReads();
  await withCachedFiles(3, async (broker) => {
    disk.isStalled = true;
    const reading = readAll(broker, 'second');
    try {
      await waitUntil('a read of a file', () => disk.held.length > 0, { timeoutMs: 60_000 });
      await write(broker, 'new', 3);
    } finally {
      disk.isStalled = false;
      for (const run of disk.held) run();
    }
    await reading;
    expect(disk.blockingCount).toBe(0);
  });
}, 120_000);
