import { Segment } from '../../../storage/log/segment';
import { type Fill, ReadAhead, RUNNING_COUNT_MAX } from '../../../storage/read/read-ahead';
import { ReadBuffers } from '../../../storage/read/read-buffers';
import { SeededRandom } from '../../sim/random';
import {
  batchEntry,
  closeStore,
  JOURNAL,
  LOG_CONFIG,
  memoryDisk,
  noteFileCalls,
  openStore,
  Queue,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };
const PATH = `logs/${TOPIC}-0/0000000001.data`;

/** Eight batches of one size that only the data file has. */
function oldRecords(unsentSizeBytesMax = 64 << 20, valueSizeBytes = 200_000) {
  const { disk, queue } = memoryDisk();
  const { store: first } = openStore(disk, queue);
  const written = first.create(KEY, LOG_CONFIG);
  const batches: Buffer[] = [];
  for (const fill of 'abcdefgh') {
    const entry = batchEntry(written, { valueSizeBytes, fill });
    batches.push(entry.bytes);
    written.append([entry]);
  }
  closeStore(first, queue);
  const calls = noteFileCalls(disk, '.data');
  const { store, events } = openStore(disk, queue, { journal: { ...JOURNAL, unsentSizeBytesMax } });
  const log = store.log(KEY)!;
  const size = batches[0]!.length;
  /** The numbers of the batches in the answer, and of those at which reads of the file began meanwhile. */
  const read = (offset: number, count = 1): { got: number[] | string; reads: number[] } => {
    calls.length = 0;
    let got: number[] | string = 'no answer';
    const request = { offset, endOffset: log.endOffset, sizeBytesMax: count * size, atLeastOne: true };
    log.read(request, (error, result) => {
      const bytes = Buffer.concat(result.buffers);
      result.release();
      const numberAt = (at: number) =>
        batches.findIndex((each) => each.equals(bytes.subarray(at, at + size)));
      got = error?.name ?? Array.from({ length: bytes.length / size }, (_, at) => numberAt(at * size));
    });
    queue.settle();
    return { got, reads: calls.map((call) => Number(call.replace('read at ', '')) / size) };
  };
  return { batches, disk, queue, store, events, log, size, read };
}

test('from its second read on, a consumer finds the next batches in memory; nothing is read twice', () => {
  const { read } = oldRecords();
  expect(read(0, 2).got).toEqual([0, 1]);
  expect([read(2, 2), read(4, 2), read(6, 2)]).toEqual([
    { got: [2, 3], reads: [2, 4] },
    { got: [4, 5], reads: [6] },
    { got: [6, 7], reads: [] },
  ]);
});

test('a consumer that takes little at a time gets several fetches from one read', () => {
  const { read } = oldRecords(64 << 20, 30_000);
  read(0);
  const all = [1, 2, 3, 4, 5, 6, 7].map((offset) => read(offset));
  expect(all.map(({ got }) => got)).toEqual([[1], [2], [3], [4], [5], [6], [7]]);
  expect(all.map(({ reads }) => reads)).toEqual([[1, 2], [], [], [], [6], [], []]);
});

test('with little memory, only the next fetch is read ahead', () => {
  const { read } = oldRecords(600_000, 30_000);
  read(0);
  expect([1, 2, 3].map((offset) => read(offset).reads)).toEqual([[1, 2], [3], [4]]);
});

test.each([
  ['plenty of', 64 << 20],
  ['scarce', 1 << 20],
])('with %s memory, responses that share a read keep their bytes until each is released', (_, sizeBytes) => {
  const { batches, log, queue, size } = oldRecords(sizeBytes, 30_000);
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SeededRandom(seed);
    const offsets = [0, 0, 0];
    const held: (() => void)[] = [];
    for (let step = 0; step < 40; step++) {
      const reader = random.below(offsets.length);
      const offset = offsets[reader]!;
      const count = Math.min(1 + random.below(2), batches.length - offset);
      offsets[reader] = (offset + count) % batches.length;
      log.read(
        { offset, endOffset: log.endOffset, sizeBytesMax: count * size, atLeastOne: true },
        (_, result) =>
          held.push(() => {
            const expected = Buffer.concat(batches.slice(offset, offset + count));
            expect([seed, Buffer.concat(result.buffers).equals(expected)]).toEqual([seed, true]);
            result.release();
          }),
      );
      queue.settle();
      if (random.below(3) > 0) held.splice(random.below(held.length), 1)[0]!();
      if (random.below(20) === 0) queue.pass(4_000);
    }
    for (const checkAndRelease of held) checkAndRelease();
  }
});

test('a reader that jumps causes no read ahead', () => {
  const { read } = oldRecords();
  read(0);
  expect([read(5), read(3)]).toEqual([
    { got: [5], reads: [5] },
    { got: [3], reads: [3] },
  ]);
});

test('a read may ask for more or for less than was read ahead', () => {
  const { read } = oldRecords();
  read(0);
  read(1);
  expect([read(2, 3).got, read(5).got, read(6, 5).got]).toEqual([[2, 3, 4], [5], [6, 7]]);
});

test('bytes that no reader asks for are given up', () => {
  const { queue, read } = oldRecords();
  read(0);
  read(1);
  queue.pass(4_000);
  expect(read(2)).toEqual({ got: [2], reads: [2, 3] });
});

test('reading ahead takes at most a quarter of the memory for answers', () => {
  // A quarter holds two batches, but not their buffer of 512 KiB.
  const { read } = oldRecords(2_000_000);
  read(0, 2);
  expect(read(2, 2)).toEqual({ got: [2, 3], reads: [2] });
});

test('batches that were truncated after they were read ahead are not served', () => {
  const { log, queue, read, store } = oldRecords();
  read(0, 2);
  read(2, 2);
  log.truncateSuffix(6);
  store.flush();
  queue.settle();
  expect(read(4, 2).got).toEqual([4]);
});

test('damage in bytes that were read ahead is found when they are asked for', () => {
  const { disk, queue, read, size } = oldRecords();
  read(0);
  disk.open(PATH, { create: 'never' }, (_error, file) =>
    file.write((2.5 * size) | 0, [Buffer.from('?')], () => {}),
  );
  queue.settle();
  expect([read(1).got, read(2).got]).toEqual([[1], 'CorruptEntryError']);
});

describe('memory', () => {
  const segment = new Segment({ directory: 'logs/t-0' }, 1, 1, 0);

  /** One read in flight, whose buffer is by default all that may be in use. */
  function reading(sizeBytesMax = 16_384) {
    const queue = new Queue();
    const timers = { nowMs: () => queue.nowMs, after: queue.after };
    const buffers = new ReadBuffers(sizeBytesMax, timers);
    const ahead = new ReadAhead(buffers, sizeBytesMax, timers);
    const ends: Parameters<Fill>[1][] = [];
    ahead.begin(segment, 7, 10_000, (_into, done) => ends.push(done));
    return { ahead, buffers, end: ends[0]!, queue };
  }

  test('a failed read leaves the reader to read by itself, whether it waits already or not', () => {
    const taken: unknown[] = [];
    const [early, late] = [reading(), reading()];
    early.ahead.take(segment, 7, (bytes) => taken.push(bytes));
    expect(taken).toEqual([]);
    for (const { end } of [early, late]) end(null);
    late.ahead.take(segment, 7, (bytes) => taken.push(bytes));
    expect([taken, early.buffers.isFull, late.buffers.isFull]).toEqual([[null, null], false, false]);
  });

  test('a buffer whose rest is kept stays in use until both holders have given it back', () => {
    const { ahead, buffers, end, queue } = reading(1 << 20);
    end(true);
    ahead.take(segment, 7, (taken) => {
      const other = buffers.take(16_384);
      buffers.give(other);
      ahead.keep(segment, 8, taken!);
      buffers.give(taken!.buffer);
      expect(buffers.take(16_384)).toBe(other);
      queue.pass(4_000);
      expect(buffers.take(16_384)).toBe(taken!.buffer);
    });
    expect.assertions(2);
  });

  test('only running reads are limited in number, so each of many partitions can have its bytes', () => {
    const { ahead, end } = reading(1 << 30);
    end(true);
    const ends: Parameters<Fill>[1][] = [];
    const counts = [1, 2].map((round) => {
      for (let at = 0; at < 100; at++) {
        const other = new Segment({ directory: `logs/t-${at}` }, round, 1, 0);
        ahead.begin(other, 0, 1, (_into, done) => ends.push(done));
      }
      return ends.splice(0).map((each) => each(true)).length;
    });
    expect(counts).toEqual([RUNNING_COUNT_MAX, RUNNING_COUNT_MAX]);
  });

  test('the buffer of a read in flight comes back only when it ends, however late and after a stop', () => {
    const { ahead, buffers, end, queue } = reading();
    queue.pass(60_000);
    ahead.stop();
    expect(buffers.isFull).toBe(true);
    end(true);
    expect(buffers.isFull).toBe(false);
  });
});
