import { runStorage } from './run';
import { KNOWN_SEEDS } from './seeds';

test('all guarantees of the log store hold for the known seeds', () => {
  let crashes = 0;
  for (const seed of KNOWN_SEEDS) {
    const report = runStorage({ seed });
    expect(`seed ${seed}: ${report.failure}`).toBe(`seed ${seed}: null`);
    crashes += report.crashes;
  }
  expect(crashes).toBeGreaterThan(2 * KNOWN_SEEDS.length);
}, 60_000);
