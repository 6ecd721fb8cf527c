/** `npm run sim -- presets`: the presets of whole brokers in turn. The seed chooses one, and a failure names it. */
import { runPreset } from './brokers/preset';
import { presetOf } from './brokers/presets';
import { runBrokers } from './brokers/run';

const drawPlan = (seed: number) => presetOf(seed).draw(seed);

void runPreset(drawPlan, {
  file: __filename,
  seedsDefault: 200,
  async play(seed, isTracing) {
    const { name } = presetOf(seed);
    const { counts, failure, ...report } = await runBrokers({ seed, isTracing, plan: drawPlan(seed) });
    return {
      ...report,
      counts: { ...counts, [`runs of ${name}`]: 1 },
      failure: failure && `${failure} (${name})`,
    };
  },
});
