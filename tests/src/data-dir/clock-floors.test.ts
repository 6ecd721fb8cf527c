import { floorsAt } from '../../../src/data-dir/clock-floors';
import { NO_FLOORS } from '../../../src/host/id-floors';

const NOW_MS = Date.UTC(2027, 0, 1);
const ahead = floorsAt(Date.UTC(2030, 0, 1), NO_FLOORS);

test.each([
  ['new data', NOW_MS, NO_FLOORS],
  ['data that is ahead of the clock', NOW_MS, ahead],
  ['a clock that was never set', 0, NO_FLOORS],
])('with %s, a restore a minute later skips a minute of ids', (_title, nowMs, known) => {
  const [first, second] = [floorsAt(nowMs, known), floorsAt(nowMs + 60_000, known)];
  for (const [kind, count] of [
    ['producerId', 4e6],
    ['leaderEpoch', 60],
    ['schemaId', 6_000],
  ] as const) {
    expect(first[kind]).toBeGreaterThan(known[kind]);
    expect(second[kind] - first[kind]).toBeGreaterThanOrEqual(count);
  }
  expect(first.schemaId).toBeGreaterThanOrEqual(known.schemaId + 1e6);
});

test('epochs and producer ids do not depend on which backup is restored', () => {
  const newer = floorsAt(NOW_MS, floorsAt(NOW_MS - 60_000, NO_FLOORS));
  expect({ ...newer, schemaId: 0 }).toEqual({ ...floorsAt(NOW_MS, NO_FLOORS), schemaId: 0 });
});

test('floors stay within the ranges of their types', () => {
  const floors = floorsAt(Date.UTC(2059, 0, 1), {
    ...NO_FLOORS,
    producerId: 2 ** 50,
    schemaId: 2 ** 31 - 1_001,
  });
  expect(floors.leaderEpoch).toBeLessThan(2 ** 30);
  expect(Math.floor(Math.log2(floors.producerId))).toBe(50);
  expect(floors.schemaId).toBe(2 ** 31 - 501);
});

test.each([2060, 2099, 9999])('a clock that shows the year %i leaves room for more epochs', (year) => {
  const floors = floorsAt(Date.UTC(year, 0, 1), ahead);
  expect(floors.leaderEpoch).toBeGreaterThan(ahead.leaderEpoch);
  expect(floors.leaderEpoch).toBeLessThan(2 ** 30);
  expect(floors.producerId).toBeLessThan(2 ** 52);
});
