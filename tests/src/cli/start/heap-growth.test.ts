import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEachCollection, HeapGrowth, YoungGrowth } from '../../../../src/cli/start/heap-growth';

test('the limit settles at about ten seconds between collections, within bounds', () => {
  const growth = new HeapGrowth(4e9);
  let atMs = 0;
  const after = (intervalMs: number): number => {
    atMs += intervalMs;
    growth.collected(atMs, 1e7);
    return growth.percent;
  };
  expect([500, 15_000, 15_000, 10_000, 60_000, 600_000, 5_000, 1_000].map(after)).toEqual([
    300, 200, 133, 133, 30, 30, 60, 300,
  ]);
  expect([100_000, 5, 95, 300, 300].map(after)).toEqual([30, 30, 300, 300, 300]);
});

test.each([10, 30, 60, 85])(
  'garbage stays within the planned heap while live data grows to %d percent of it',
  (liveMax) => {
    const growth = new HeapGrowth(100);
    let limit = 8;
    for (let collection = 1; collection < 20; collection++) {
      const live = Math.min(limit, liveMax);
      limit = live * (1 + growth.percent / 100);
      growth.collected(collection * 200, live);
      expect(limit).toBeLessThan(101);
    }
  },
);

test.each([10, 30, 60])(
  'a burst adds at most an eighth of the planned heap to %d percent of live data',
  (live) => {
    const growth = new HeapGrowth(100);
    for (let collection = 1; collection < 5; collection++) growth.collected(collection * 200, live);
    expect((live * growth.percent) / 100).toBeCloseTo(12.5, 0);
  },
);

test.each([
  [256, 8],
  [1000, 16],
])('in %d MiB the young generation stops growing at %d MiB', (totalMib, youngMib) => {
  const growth = new YoungGrowth(totalMib << 20);
  let [sizeMib, flag] = [2, growth.factor];
  for (let collection = 0; collection < 10; collection++) {
    sizeMib *= flag;
    if (growth.maybeAdjust(sizeMib << 20)) flag = growth.factor;
  }
  expect(sizeMib).toBe(youngMib);
});

test('full collections are reported, those of the young generation are not', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void;
  const heardMs: number[] = [];
  afterEachCollection((atMs) => heardMs.push(atMs));
  const spanOf = (run: () => void): readonly [number, number] => {
    const fromMs = performance.now();
    run();
    return [fromMs, performance.now()];
  };
  const countIn = ([fromMs, toMs]: readonly [number, number]): number =>
    heardMs.filter((atMs) => atMs >= fromMs && atMs <= toMs).length;
  const young = spanOf(() => collect({ type: 'minor' }));
  const full = spanOf(() => collect());
  while (countIn(full) === 0) await new Promise((over) => setImmediate(over));
  expect(countIn(young)).toBe(0);
});
