import { Gathering } from '../../../storage/journal/gathering';
import { batchEntry, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

const at = (nowMs: number) => ({ nowMs: () => nowMs });

/** A journal write of `count` entries was formed and acknowledged. */
function after(count: number): Gathering {
  const gathering = new Gathering();
  gathering.added(count, at(0));
  gathering.formed();
  gathering.stored(count);
  return gathering;
}

test('a write waits for as many entries as were just acknowledged, at first 0.1 ms', () => {
  const gathering = after(5);
  expect(gathering.isWorthWaiting(1)).toBe(false);
  gathering.added(1, at(1));
  expect(gathering.isWorthWaiting(1.05)).toBe(true);
  gathering.added(3, at(1.06));
  expect([gathering.isWorthWaiting(1.07), gathering.isWorthWaiting(1.11)]).toEqual([true, false]);
  gathering.added(1, at(1.08));
  expect(gathering.isWorthWaiting(1.09)).toBe(false);
});

test.each([
  { writeMs: 0.05, waitsMs: 0.1 },
  { writeMs: 0.4, waitsMs: 0.3 },
  { writeMs: 10, waitsMs: 0.4 },
])('where a write takes $writeMs ms, it waits $waitsMs ms', ({ waitsMs, writeMs }) => {
  const gathering = after(5);
  for (let write = 0; write < 50; write++) gathering.written(writeMs);
  gathering.added(1, at(1));
  const waits = [0.99, 1.01].map((share) => gathering.isWorthWaiting(1 + share * waitsMs));
  expect(waits).toEqual([true, false]);
});

test('one slow write changes the wait little', () => {
  const gathering = after(5);
  gathering.written(5_000);
  gathering.added(1, at(1));
  expect(gathering.isWorthWaiting(1.15)).toBe(false);
});

test('an entry that comes alone does not wait', () => {
  const gathering = after(1);
  gathering.added(1, at(1));
  expect(gathering.isWorthWaiting(1)).toBe(false);
});

test('clients that take turns share a journal write after some time', () => {
  const gathering = new Gathering();
  const waits: number[] = [];
  for (let write = 1; write <= 32; write++) {
    gathering.stored(2);
    gathering.added(3, at(write - 0.5));
    gathering.idle(at(write));
    if (gathering.isWorthWaiting(write)) waits.push(write);
    gathering.formed();
  }
  expect(waits).toEqual([16, 32]);
});

test('a clock that stands still does not stop the journal', () => {
  const { disk, queue } = memoryDisk();
  const { store, events } = openStore(disk, queue, { endOfTurn: queue.schedule });
  const log = store.create({ topicId: TOPIC, partition: 0 }, LOG_CONFIG);
  for (const count of [5, 1]) {
    for (let number = 0; number < count; number++) log.append([batchEntry(log)]);
    store.flush();
    queue.settle();
  }
  expect(events.lines).toEqual(['stored p0 5 term 1', 'stored p0 6 term 1']);
});
