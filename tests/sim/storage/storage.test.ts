import { DAMAGE_RUN, runStorage } from './run';
import { KNOWN_DAMAGE_SEEDS } from './seeds';

// A sample: `npm run sim -- storage` runs more seeds.
test.each([1, 2, 3])('all guarantees of the log store hold over the crashes of seed %d', (seed) => {
  expect(runStorage({ seed }).failure).toBeNull();
});

test.each([1, 4])('they hold with the file rules of Windows and a virus scanner: seed %d', (seed) => {
  const { failure, statistics } = runStorage({ seed, isWindows: true, operationsMax: 100 });
  expect(failure).toBeNull();
  expect(statistics.heldFiles).toBeGreaterThan(0);
});

test.each([1, 2, 3])(
  'they hold if files are closed often, and a close loses unsynced writes: seed %d',
  (seed) => {
    expect(runStorage({ seed, hasFewDescriptors: true }).failure).toBeNull();
  },
);

test('damaged data is never served or ignored', () => {
  for (const seed of KNOWN_DAMAGE_SEEDS) {
    const { failure } = runStorage({ seed, ...DAMAGE_RUN });
    expect(`seed ${seed}: ${failure}`).toBe(`seed ${seed}: null`);
  }
});

test('a seed repeats itself event by event', () => {
  for (const seed of [3, 77]) expect(runStorage({ seed }).traceHash).toBe(runStorage({ seed }).traceHash);
});
