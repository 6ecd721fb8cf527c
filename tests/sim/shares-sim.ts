/** `npm run sim -- shares`: the simulation of whole brokers, with members of share groups. See docs/internals/simulation.md. */
import { runBrokers } from './brokers/run';
import { drawSharePlan } from './brokers/share-plan';
import { runProgram, type SeedReport } from './seed-program';

const LINES_SHOWN = 80;

async function play(seed: number, isTracing: boolean): Promise<SeedReport> {
  const report = await runBrokers({ seed, isTracing, plan: drawSharePlan(seed) });
  return { ...report, counts: { ...report.counts } };
}

void runProgram({
  file: __filename,
  seedsDefault: 200,
  play,
  summary: ({ acknowledged, deliveries, elections, starts }) => [
    `${acknowledged} records written, ${deliveries} deliveries, ${starts} starts of brokers, ${elections} elections`,
  ],
  explain: async (seed) => (await play(seed, true)).lines.slice(-LINES_SHOWN),
});
