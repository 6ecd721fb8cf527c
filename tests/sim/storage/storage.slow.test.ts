import { runStorage } from './run';
import { KNOWN_SEEDS } from './seeds';

// A few seeds, to notice a broken harness or engine early.
// A full run is `npm run sim -- storage`, with 20,000 seeds.
test('all guarantees of the log store hold over some seeds of crashes', () => {
  let seed = 1;
  let crashes = 0;
  const check = (number: number): void => {
    const report = runStorage({ seed: number });
    expect(`seed ${number}: ${report.failure}`).toBe(`seed ${number}: null`);
    crashes += report.crashes;
  };
  for (const number of KNOWN_SEEDS) check(number);
  for (; seed <= 30; seed++) check(seed);
  expect(crashes).toBeGreaterThan(2 * (seed - 1));
}, 60_000);
