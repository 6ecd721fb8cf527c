/** `npm run sim -- pressure`: exactly-once delivery and agreement of replicas while idle state expires early. */
import { drawPressurePlan } from './brokers/pressure';
import { runBrokers } from './brokers/run';
import { runProgram, type SeedReport } from './seed-program';

async function play(seed: number, isTracing: boolean): Promise<SeedReport> {
  const { counts, failure, lines, traceHash } = await runBrokers({
    seed,
    isTracing,
    plan: drawPressurePlan(seed),
  });
  return { counts: { ...counts }, failure, lines, traceHash };
}

const summary = (counts: Readonly<Record<string, number>>): readonly string[] => [
  `${counts.acknowledged} records acknowledged, ${counts.transactions} transactions committed, ${counts.starts} starts of brokers`,
  `${counts.expiredProducers} producers and ${counts.expiredIds} transactional ids expired early`,
];

const explain = async (seed: number): Promise<readonly string[]> => (await play(seed, true)).lines.slice(-80);

void runProgram({ file: __filename, seedsDefault: 100, play, summary, explain });
