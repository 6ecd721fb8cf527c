import { renderSoak, type Sample, type SoakResult } from './table';

const CONTROL_MS = 1;

function sample(records: number, rssMb: number, loopP999Ms: number): Sample {
  return {
    records,
    rssBytes: rssMb * 1e6,
    rssFileBytes: 50e6,
    heapUsedBytes: 20e6,
    externalBytes: 30e6,
    arrayBuffersBytes: 30e6,
    elapsedMs: 1_000_000,
    cpuMs: 250_000,
    gcMs: 10_000,
    loopDelayCount: 100_000,
    loopDelayMs: { p50: 0.2, p99: 3, p999: 70, max: 80 },
    ownDelayP999Ms: loopP999Ms,
    ownDelayMaxMs: 40,
  };
}

function result(samples: readonly Sample[], violations: readonly string[] = []): SoakResult {
  const counts = { topics: 1, groups: 2, commits: 3, configs: 4, trims: 5 };
  const members = { rebalances: 6, commits: 7, departures: 8 };
  return { ...counts, minutes: 10, records: 12e6, samples, violations, recheckedRecords: 9, members };
}

const results = (soak: SoakResult): string[] =>
  renderSoak(soak, CONTROL_MS)
    .text.split('\n')
    .filter((line) => /\| (met|missed|too short to judge) \|$/.test(line))
    .map((line) => line.split(' | ').slice(0, 3).join(' | '));

test('a soak run within its bounds passes', () => {
  const soak = result([sample(0, 100, 12), sample(10e6, 100.5, 12), sample(20e6, 101, 12)]);
  expect(results(soak)).toEqual([
    '| growth of RSS without mapped files | 0.50 ± 0.00 MB | ≤ 1 MB',
    "| event loop delay caused by the broker's own work, p99.9 | 12 ms | ≤ 30 ms",
    '| violated guarantees; records verified after `kill -9` | 0; 9 | 0',
  ]);
  expect(renderSoak(soak, CONTROL_MS).isMet).toBe(true);
});

test.each([
  ['memory that grows', [sample(0, 100, 12), sample(10e6, 102, 12), sample(20e6, 104, 12)], []],
  ['a late event loop', [sample(0, 100, 31), sample(10e6, 100, 31), sample(20e6, 100, 31)], []],
  ['a broken promise', [], ['lost']],
] as const)('%s is a failure', (_, samples, violations) => {
  expect(renderSoak(result(samples, violations), CONTROL_MS).isMet).toBe(false);
});

test('a short run is not judged by its slope', () => {
  const soak = result([sample(0, 100, 12), sample(1e6, 120, 12), sample(2e6, 140, 12)]);
  expect(renderSoak(soak, CONTROL_MS).isMet).toBe(true);
  expect(renderSoak(soak, CONTROL_MS).text).toContain('too short to judge');
});
