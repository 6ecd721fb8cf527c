import type { Link } from '../../../../src/test-controls/live/links';
import { StalePositions } from '../../../../src/test-controls/live/stale-positions';

const at = { topic: 'orders', partition: 0 };
const KEY = 'orders 0';
const linkOf = (client: string, isOpen = true) => ({ client, isOpen, isLive: () => true }) as unknown as Link;

/** The log has the offsets 2 to 4 after the rewind. */
function withPositions(...ranges: readonly (readonly [number, number])[]): StalePositions {
  const stale = new StalePositions(() => 0);
  for (const [offsetMin, offsetMax] of ranges)
    stale.add(
      { ...at, link: linkOf('app', false), offsetMin, offsetMax, state: 'polling' },
      { ...at, startOffset: 2, endOffset: 4 },
    );
  return stale;
}

test('only an old position outside the new log is rejected', () => {
  const rejected = [0, 1, 2, 3, 4, 5, 6, 7].filter(
    (offset) => !withPositions([1, 6]).admits(linkOf('app'), KEY, offset),
  );
  expect(rejected).toEqual([1, 5, 6]);
  expect(withPositions([1, 6]).admits(linkOf('other'), KEY, 5)).toBe(true);
  expect(withPositions([1, 6]).admits(linkOf('app'), 'orders 1', 5)).toBe(true);
});

test('a position is at risk if it may be outside the new log', () => {
  const stale = withPositions([1, 3], [2, 4], [3, 5]);
  const positions = stale.all();
  expect(positions.map((one) => stale.isAtRisk(one))).toEqual([true, false, true]);
  stale.clear();
  expect(stale.isAtRisk(positions[0]!)).toBe(false);
});

test('the latest offset is that of the rewind only from the rejection to the next fetch', () => {
  const [stale, link] = [withPositions([6, 6]), linkOf('app')];
  expect(stale.latestFor(link, KEY)).toBeUndefined();
  stale.admits(link, KEY, 6);
  expect([stale.latestFor(linkOf('app'), KEY), stale.latestFor(linkOf('other'), KEY)]).toEqual([
    4,
    undefined,
  ]);
  expect(stale.admits(link, KEY, 4)).toBe(true);
  expect([stale.latestFor(link, KEY), stale.all()]).toEqual([undefined, []]);
});

test('consumers that share a client id are corrected one by one', () => {
  const stale = withPositions([6, 6], [6, 6]);
  const fetches = [linkOf('app'), linkOf('app'), linkOf('app')].map((link) => [
    stale.admits(link, KEY, 6),
    stale.admits(link, KEY, 4),
  ]);
  expect(fetches).toEqual([
    [false, true],
    [false, true],
    [true, true],
  ]);
});

test('a second rewind keeps a rejection, and covers the offsets that the first has given out', () => {
  const [first, second, link] = [withPositions([1, 1]), withPositions(), linkOf('app')];
  first.admits(link, KEY, 1);
  Object.assign(link, { isOpen: false });
  second.add(first.carriedOver()[0]!, { ...at, startOffset: 0, endOffset: 1 });
  expect(second.latestFor(linkOf('app'), KEY)).toBe(1);
  expect(second.admits(linkOf('app'), KEY, 4)).toBe(false);
});

test('a rejected position stays at risk, even if the next log contains it', () => {
  const [first, second] = [withPositions([6, 6]), withPositions()];
  first.admits(linkOf('app'), KEY, 6);
  const position = first.carriedOver()[0]!;
  second.add(position, { ...at, startOffset: 0, endOffset: 9 });
  expect([position.offsetMin, position.offsetMax, second.isAtRisk(position)]).toEqual([2, 6, true]);
});

test.each([
  [3, [6]],
  [2, [3]],
  [9, [6, 3]],
])('of the positions 6 and 3, a new connection that fetches at %d leaves %j', (offset, expected) => {
  const stale = withPositions([6, 6], [3, 3]);
  expect(stale.admits(linkOf('app'), KEY, offset)).toBe(true);
  expect(stale.all().map(({ offsetMin }) => offsetMin)).toEqual(expected);
});

test('a rejected position belongs to its connection, until that continues at any other offset', () => {
  const [stale, link] = [withPositions([6, 6]), linkOf('app')];
  expect([link, linkOf('app'), link].map((one) => stale.admits(one, KEY, 6))).toEqual([false, true, false]);
  expect([stale.all().length, stale.admits(link, KEY, 9), stale.all().length]).toEqual([1, true, 0]);
});

test('one rejected consumer decides the latest offset of its client id, as long as it runs', () => {
  const [stale, link] = [withPositions([6, 6], [7, 7]), linkOf('app')];
  stale.admits(link, KEY, 6);
  expect(stale.latestFor(link, KEY)).toBe(4);
  link.isLive = () => false;
  expect(stale.latestFor(link, KEY)).toBeUndefined();
});
