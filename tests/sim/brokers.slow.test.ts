import { runBrokers } from './brokers/run';
import { KNOWN_SEEDS } from './brokers/seeds';
import { drawSharePlan } from './brokers/share-plan';

/** Short storms, to notice a broken harness or broker early; CI runs whole ones (`npm run sim`). */
const short = { stormMs: 200, restMs: 10 };

test('all invariants hold for whole brokers over some seeds of storms', async () => {
  let acknowledged = 0;
  for (const seed of KNOWN_SEEDS) {
    const { failure } = await runBrokers({ seed });
    expect(`seed ${seed}: ${failure}`).toBe(`seed ${seed}: null`);
  }
  for (let seed = 1; seed <= 2; seed++) {
    const { counts, failure } = await runBrokers({ seed, plan: short });
    expect(`seed ${seed}: ${failure}`).toBe(`seed ${seed}: null`);
    acknowledged += counts.acknowledged;
  }
  expect(acknowledged).toBeGreaterThan(10);
}, 120_000);

test('a seed repeats itself byte by byte, with and without tracing', async () => {
  const first = await runBrokers({ seed: 3, plan: short });
  const second = await runBrokers({ seed: 3, plan: short, isTracing: true });
  expect(second.traceHash).toBe(first.traceHash);
}, 60_000);

test('members of share groups get every record, and none that was settled', async () => {
  const { counts, failure } = await runBrokers({ seed: 15, plan: drawSharePlan(15) });
  expect(failure).toBeNull();
  expect(counts.deliveries).toBeGreaterThan(10);
}, 120_000);
