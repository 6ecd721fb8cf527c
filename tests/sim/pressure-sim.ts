/**
 * `npm run sim -- pressure`. Each seed has two runs: a crowd of consumers on a broker with small buffers, and exactly-once
 * delivery and agreement of replicas while idle state expires early. `--crowd` leaves out the second.
 */
import { runCrowd } from './brokers/crowd';
import { drawPressurePlan } from './brokers/pressure';
import { runBrokers } from './brokers/run';
import { runProgram, type SeedReport } from './seed-program';

async function play(seed: number, isTracing: boolean): Promise<SeedReport> {
  const crowd = await runCrowd(seed);
  if (crowd.failure !== null || process.argv.includes('--crowd')) return crowd;
  const { counts, failure, lines, traceHash } = await runBrokers({
    seed,
    isTracing,
    plan: drawPressurePlan(seed),
  });
  return { counts: { ...counts, ...crowd.counts }, failure, lines, traceHash };
}

const summary = (counts: Readonly<Record<string, number>>): readonly string[] => [
  `${counts.crowdFetches} fetches of ${counts.crowdConsumers} consumers in crowds, which paused ${counts.crowdPauses} times`,
  `${counts.acknowledged ?? 0} records acknowledged, ${counts.transactions ?? 0} transactions committed, ${counts.starts ?? 0} starts of brokers`,
  `${counts.expiredProducers ?? 0} producers and ${counts.expiredIds ?? 0} transactional ids expired early`,
];

const explain = async (seed: number): Promise<readonly string[]> => (await play(seed, true)).lines.slice(-80);

void runProgram({ file: __filename, seedsDefault: 100, flags: ['--crowd'], play, summary, explain });
