import { runBrokers } from './brokers/run';
import { KNOWN_SEEDS } from './brokers/seeds';

test('all invariants hold for whole brokers over the known seeds', async () => {
  for (const seed of KNOWN_SEEDS) {
    const { failure } = await runBrokers({ seed });
    expect(`seed ${seed}: ${failure}`).toBe(`seed ${seed}: null`);
  }
}, 120_000);
