import type { MemoryDisk } from '../../../storage/disk/disk-memory';
import {
  EntryKind,
  type LogEdge,
  type LogEntry,
  type LogRebuild,
  type StoredLog,
} from '../../../storage/types';
import {
  batchEntry,
  beginCheckpoint,
  closeStore,
  entriesOf,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  payloadEntry,
  type Queue,
  readAll,
  TOPIC,
} from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };

interface Bench {
  readonly disk: MemoryDisk;
  readonly queue: Queue;
  store: ReturnType<typeof openStore>['store'];
  log: StoredLog;
}

/** A log with three batches of its own, in term 1. */
function bench(): Bench {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  log.saveHardState({ term: 3, votedFor: 2, votedForIncarnation: 'x' });
  for (let count = 0; count < 3; count++) log.append([batchEntry(log, { fill: 'old' })]);
  store.flush();
  queue.pass(20);
  return { disk, queue, store, log };
}

function reopen(bench: Bench): void {
  bench.queue.clear();
  bench.store = openStore(bench.disk, bench.queue).store;
  bench.log = bench.store.log(KEY)!;
}

/** Batches of another replica, with gaps that compaction has left. */
const others: readonly LogEntry[] = [4, 5, 9, 12].map((index) => {
  const entry = batchEntry(
    { lastIndex: index - 1, endOffset: 2 * index, lastTerm: 2 },
    { fill: `o${index}` },
  );
  return entry;
});

/** The edge lies two entries after the last one that is left. */
const edge: LogEdge = {
  index: 14,
  term: 3,
  nextOffset: 30,
  startOffset: 8,
  epochs: [
    { epoch: 2, startOffset: 6, startIndex: 3 },
    { epoch: 3, startOffset: 28, startIndex: 14 },
  ],
  state: Buffer.from('state at 14'),
  stateIndex: 14,
  compactedIndex: 14,
};

function add(rebuild: LogRebuild, entries: readonly LogEntry[], queue: Queue): void {
  let isDone = false;
  rebuild.add(entries, (error) => {
    if (error !== null) throw error;
    isDone = true;
  });
  queue.settle();
  if (!isDone) throw new Error('nothing was added');
}

const beginning = { index: 3, offset: 6, previousTerm: 1 };

/** Finishes the rebuild. `isDone` becomes true when that has completed. */
function finish(rebuild: LogRebuild, at: LogEdge): { isDone: boolean } {
  const response = { isDone: false };
  rebuild.finish(at, (error) => {
    if (error !== null) throw error;
    response.isDone = true;
  });
  return response;
}

const shown = (log: StoredLog): unknown[] => [
  [log.firstIndex, log.lastIndex, log.durableIndex, log.lastTerm],
  [log.startOffset, log.endOffset],
  log.savedState?.bytes.toString() ?? null,
];

const REBUILT = [[3, 14, 14, 3], [8, 30], 'state at 14'];

test('a rebuilt log has the entries of the other replica, and takes new ones', () => {
  const at = bench();
  const { log, queue } = at;
  const rebuild = log.rebuild(beginning);
  add(rebuild, others.slice(0, 2), queue);
  add(rebuild, others.slice(2), queue);
  expect([log.lastIndex, log.endOffset]).toEqual([3, 3]);
  const response = finish(rebuild, edge);
  queue.pass(1000);
  expect([response.isDone, ...shown(log)]).toEqual([true, ...REBUILT]);
  expect([log.termAt(2), log.termAt(13), log.termAt(14)]).toEqual([1, 2, 3]);
  const next = batchEntry(log);
  expect([next.index, next.baseOffset]).toEqual([15, 30]);
  log.append([
    next,
    payloadEntry({ lastIndex: 15, endOffset: 31, lastTerm: 3 }, EntryKind.noop, Buffer.alloc(0)),
  ]);
  at.store.flush();
  queue.settle();
  expect(readAll(log, queue)).toEqual(Buffer.concat([...others, next].map(({ bytes }) => bytes)));
  reopen(at);
  expect(shown(at.log)).toEqual([[3, 16, 16, 3], [8, 31], 'state at 14']);
  expect(at.log.hardState.term).toBe(3);
  expect(entriesOf(at.log, queue, 3).map(({ index }) => index)).toEqual([4, 5, 9, 12, 15, 16]);
  closeStore(at.store, queue);
  reopen(at);
  expect(entriesOf(at.log, queue, 12).map(({ index }) => index)).toEqual([12, 15, 16]);
});

test('the other replica may have no entries left', () => {
  const at = bench();
  const empty = { ...edge, startOffset: 30 };
  const response = finish(at.log.rebuild(beginning), empty);
  at.queue.pass(1000);
  expect([response.isDone, ...shown(at.log)]).toEqual([true, [15, 14, 14, 3], [30, 30], 'state at 14']);
  reopen(at);
  expect(shown(at.log)).toEqual([[15, 14, 14, 3], [30, 30], 'state at 14']);
  at.log.append([batchEntry(at.log)]);
  at.store.flush();
  at.queue.settle();
  reopen(at);
  expect(entriesOf(at.log, at.queue, 15).map(({ index, baseOffset }) => [index, baseOffset])).toEqual([
    [15, 30],
  ]);
});

test('a copy without entries keeps a start below its end, and is read from there', () => {
  const at = bench();
  finish(at.log.rebuild(beginning), edge);
  at.queue.pass(1000);
  const read = jest.fn();
  at.log.read({ offset: 8, endOffset: 30, sizeBytesMax: 1000, atLeastOne: true }, read);
  expect(read.mock.calls).toMatchObject([[null, { sizeBytes: 0 }]]);
  const entry = batchEntry(at.log);
  at.log.append([entry]);
  at.store.flush();
  at.queue.settle();
  expect([at.log.startOffset, readAll(at.log, at.queue)]).toEqual([8, entry.bytes]);
  closeStore(at.store, at.queue);
  reopen(at);
  for (const offset of [8, 29, 30]) expect(readAll(at.log, at.queue, offset)).toEqual(entry.bytes);
});

test('a checkpoint that a rebuild overtakes does not describe rows that were never written', () => {
  const { disk, log, queue, store } = bench();
  // This batch bypasses the journal, so that all entries leave memory before their rows are written.
  log.append([batchEntry(log, { valueSizeBytes: 200_000 })]);
  store.flush();
  queue.pass(20);
  beginCheckpoint(store.create({ ...KEY, partition: 1 }, LOG_CONFIG));
  const response = finish(log.rebuild(beginning), edge);
  expect(log.lastIndex).toBe(14);
  for (let step = 0; step < 1_000 && !response.isDone; step++) {
    queue.step(1);
    const other = memoryDisk().queue;
    const found = openStore(disk.copy(other.schedule), other).store.log(KEY)!;
    expect(entriesOf(found, other)).toHaveLength(found.lastIndex === 14 ? 0 : 4);
  }
  expect(response.isDone).toBe(true);
});

test('a log that was never written to can be rebuilt too', () => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  const rebuild = log.rebuild(beginning);
  add(rebuild, others, queue);
  const response = finish(rebuild, edge);
  queue.pass(1000);
  expect(response.isDone).toBe(true);
  const at = { disk, queue, store, log };
  reopen(at);
  expect(shown(at.log)).toEqual(REBUILT);
});

// A crash at any point must leave either the old log, with all that it acknowledged, or the complete new one.
test('a crash during a rebuild leaves the complete old log', () => {
  const outcomes = new Set<string>();
  for (let steps = 0; steps < 60; steps++) {
    const at = bench();
    const rebuild = at.log.rebuild(beginning);
    add(rebuild, others, at.queue);
    const response = finish(rebuild, edge);
    at.queue.step(steps);
    reopen(at);
    const { log, queue } = at;
    const isOld = log.lastIndex === 3;
    expect(isOld && response.isDone).toBe(false);
    expect(shown(log)).toEqual(isOld ? [[1, 3, 3, 1], [0, 3], null] : REBUILT);
    log.append([batchEntry(log)]);
    expect(entriesOf(log, queue, isOld ? 1 : 3)).toHaveLength(isOld ? 4 : 5);
    expect(log.hardState).toEqual({ term: 3, votedFor: 2, votedForIncarnation: 'x' });
    outcomes.add(isOld ? 'old' : 'new');
  }
  expect([...outcomes]).toEqual(['old', 'new']);
});

test('an aborted rebuild leaves the log and no files', () => {
  const at = bench();
  at.queue.pass(1000);
  const before = at.disk.paths();
  const rebuild = at.log.rebuild(beginning);
  add(rebuild, others, at.queue);
  rebuild.abort();
  at.log.append([batchEntry(at.log)]);
  at.store.flush();
  at.queue.settle();
  expect(at.disk.paths()).toEqual(before);
  expect(entriesOf(at.log, at.queue)).toHaveLength(4);
});

test('a rebuilt segment ends at its configured age, so that retention can remove it in time', () => {
  const { log, queue } = bench();
  const rebuild = log.rebuild(beginning);
  const { segmentAgeMsMax } = LOG_CONFIG;
  for (const [at, maxTimestamp] of [0, segmentAgeMsMax, segmentAgeMsMax + 1].entries())
    add(rebuild, [{ ...others[at]!, maxTimestamp }], queue);
  finish(rebuild, edge);
  queue.pass(20);
  expect(log.segments.map(({ firstTimestamp }) => firstTimestamp)).toEqual([0, segmentAgeMsMax + 1]);
});

test.each([true, false])('a manifest keeps whether the state of a copy is checked: %s', (isStateChecked) => {
  const at = bench();
  at.log.saveState(3, Buffer.from('state at 3'), !isStateChecked);
  finish(at.log.rebuild(beginning), { ...edge, isStateChecked });
  at.queue.pass(20);
  reopen(at);
  expect([at.log.savedState!.index, at.log.savedState!.isChecked === true]).toEqual([14, isStateChecked]);
});

test.each([1, 2, 3, 4])(
  'a batch that must begin a segment does so in a copy whose first piece has %d entries',
  (count) => {
    const { log, queue, store } = bench();
    store.configure(log, { ...LOG_CONFIG, beginsSegment: (batch) => batch.equals(others[2]!.bytes) });
    const rebuild = log.rebuild(beginning);
    add(rebuild, others.slice(0, count), queue);
    add(rebuild, others.slice(count), queue);
    finish(rebuild, edge);
    queue.pass(1000);
    expect(log.segments.map(({ baseOffset }) => baseOffset)).toEqual([
      beginning.offset,
      others[2]!.baseOffset,
    ]);
    const next = batchEntry(log);
    log.append([next]);
    store.flush();
    queue.settle();
    expect(readAll(log, queue)).toEqual(Buffer.concat([...others, next].map(({ bytes }) => bytes)));
  },
);
