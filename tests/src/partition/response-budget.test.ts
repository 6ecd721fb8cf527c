// The accounting of `fetch-memory.ts`, without a broker.
import { FetchMemory, ResponseBudget } from '../../../src/partition/fetch-memory';
import { createWorld, SimulatedMachine } from '../../sim/host';

const KIB = 1024;

/** The limit is 8,192 KiB, of which large reservations may take 7,168. Sizes are in KiB. */
function holding(...sizes: number[]) {
  const world = createWorld(1);
  const memory = new FetchMemory(new SimulatedMachine(world).host, 8_192 * KIB);
  const held = sizes.map((size) => {
    const reservation = { reservedBytes: 0 };
    expect(memory.maybeReserve(reservation, size * KIB)).toBe(true);
    return reservation;
  });
  const use = () => ({ used: memory.usedBytes / KIB, extra: memory.extraBytes / KIB });
  return { memory, held, use, budget: new ResponseBudget(memory), scheduler: world.scheduler };
}

test.each([
  [[7_168], 7_168, 0],
  [[7_169], 7_169, 7_169],
  [[7_168, 257], 7_425, 257],
  [[7_168, 256, 256, 256, 256], 8_192, 0],
  [[7_168, 256, 256, 256, 256, 1], 8_193, 1],
])('reservations of %j KiB use %i, of which %i lie outside the limit', (sizes, used, extra) => {
  expect(holding(...sizes).use()).toEqual({ used, extra });
});

test('a response takes no more records two seconds after its first ones', () => {
  const { budget, scheduler } = holding();
  const hasRoomAfter = (durationMs: number, sizeBytes: number): boolean => {
    scheduler.advance(durationMs);
    budget.add(sizeBytes);
    return budget.leftBytes > 0;
  };
  for (let response = 0; response < 2; response++) {
    budget.begin(KIB);
    const reads = [
      hasRoomAfter(3_000, 0),
      hasRoomAfter(3_000, 1),
      hasRoomAfter(1_999, 1),
      hasRoomAfter(1, 1),
    ];
    expect(reads).toEqual([true, true, true, false]);
    budget.release();
  }
});

test.each([
  [[1_000], 500, true, 1_000, 0],
  [[1_000], 7_168, true, 7_168, 0],
  [[1_000], 9_000, true, 9_000, 9_000],
  [[9_000], 10_000, true, 10_000, 10_000],
  [[1_000, 9_000], 7_169, false, 10_000, 9_000],
  [[7_168, 256, 9_000], 7_168, true, 16_424, 9_000],
])('the first of %j KiB can have %i: %s', (sizes, size, isGranted, used, extra) => {
  const { held, memory, use } = holding(...sizes);
  expect([memory.maybeReserve(held[0]!, size * KIB), use()]).toEqual([isGranted, { used, extra }]);
});

test.each([
  [0, 3_169, 7_169, 4_000],
  [0, 3_168, 7_168, 0],
  [1, 3_000, 8_000, 3_000],
  [1, 2_000, 7_000, 0],
])('reservation %i shrinks to %i KiB: %i are used, %i outside the limit', (at, size, used, extra) => {
  const { held, memory, use } = holding(5_000, 4_000);
  memory.settle(held[at]!, size * KIB);
  expect(use()).toEqual({ used, extra });
});

test('the room outside the limit is free after its release, even if the others exceed the limit', () => {
  const { budget, held, memory } = holding(5_000, 4_000);
  memory.settle(held[0]!, 9_000 * KIB);
  memory.settle(held[1]!, 0);
  expect(budget.admitsBatch(1)).toBe(true);
});

test.each([
  [0, 5_000, 896, 896],
  [0, 300, 896, 300],
  [0, 1, 896, 256],
  [3_168, 5_000, 500, 500],
  [7_000, 5_000, 64, 256],
])('with %i KiB in use, a fetch of %i may read %i and reserves %i', (used, wanted, left, reserved) => {
  const { budget } = holding(used);
  budget.begin(wanted * KIB);
  expect([budget.leftBytes / KIB, budget.reservedBytes / KIB]).toEqual([left, reserved]);
  expect([budget.isBelow(left * KIB), budget.isBelow(left * KIB + 1), budget.isDenied]).toEqual([
    false,
    true,
    false,
  ]);
});

test.each([
  [0, { leftBytes: 896 * KIB, needsFirstBatch: true, exceedsShare: false }],
  [896, { leftBytes: 0, needsFirstBatch: false, exceedsShare: false }],
  [897, { leftBytes: 0, needsFirstBatch: false, exceedsShare: true }],
])('a response that has read %i KiB holds only that', (size, expected) => {
  const { budget, use } = holding();
  budget.begin(5_000 * KIB);
  budget.add(size * KIB);
  budget.end();
  expect(budget).toMatchObject(expected);
  expect(use().used).toBe(size);
  budget.begin(1);
  expect(budget.needsFirstBatch).toBe(true);
});

test.each([
  [0, true],
  [1, false],
])('a denial after %i bytes ends the reads; the fetch waits: %s', (readBytes, shouldWait) => {
  const { budget } = holding(9_000);
  budget.begin(1);
  budget.add(readBytes);
  expect([budget.admitsBatch(7_168 * KIB + 1 - readBytes), budget.isBelow(0)]).toEqual([false, true]);
  expect(budget).toMatchObject({ leftBytes: 0, needsFirstBatch: false, shouldWait });
});

describe('a fetch that waits', () => {
  function waiting() {
    const rig = holding(7_000, 9_000);
    const events: string[] = [];
    rig.memory.onStarved = () => events.push('starved');
    rig.budget.begin(1);
    rig.budget.admitsBatch(1_000 * KIB);
    const wait = rig.budget.wait(() => events.push(`read with ${rig.budget.reservedBytes / KIB}`));
    return { ...rig, events, wait };
  }

  test('reads once when there is room, and may wait again', () => {
    const { budget, events, held, memory, scheduler } = waiting();
    memory.settle(held[0]!, 0);
    scheduler.advance(10_000);
    expect([events, budget.shouldWait]).toEqual([['read with 1000'], true]);
  });

  test('gives up for good after five seconds', () => {
    const { budget, events, held, memory, scheduler } = waiting();
    scheduler.advance(5_010);
    memory.settle(held[0]!, 0);
    scheduler.advance(10);
    expect([events, budget.shouldWait]).toEqual([['starved', 'read with 0'], false]);
  });

  test('lets an evicted batch go first, which is not starvation', () => {
    const { events, held, memory, scheduler } = waiting();
    memory.waitToResume({ reservedBytes: 0 }, 1_000 * KIB, () => events.push('resumed'));
    memory.settle(held[1]!, 0);
    scheduler.advance(5_010);
    expect(events).toEqual(['resumed', 'read with 0']);
  });

  test.each([false, true])('can be cancelled; it has its memory already: %s', (isGranted) => {
    const { events, held, memory, scheduler, wait } = waiting();
    if (isGranted) memory.settle(held[0]!, 0);
    wait.cancel();
    scheduler.advance(10_000);
    expect(events).toEqual([]);
  });
});
