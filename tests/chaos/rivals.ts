/**
 * `npm run chaos -- rivals`: live clients of franz-go, librdkafka and Java use one identity at the same time. The
 * scenarios run side by side on three brokers, first without faults, and then on new brokers with faults.
 *
 * - `takeovers`: 14 transactional ids on one coordinator partition are taken over from producers that never pause, until
 *   `--takeovers` (300) is reached. Each transaction must be visible whole or not at all, and none of a fenced producer.
 * - `members`: in four groups, a static or a removed member keeps committing while it is replaced, `--replacements` (6)
 *   times. None of its late commits may count.
 * - `streams`: an instance of Kafka Streams is paused inside a transaction, loses its tasks and resumes, `--pauses` (2)
 *   times. Each input must count exactly once.
 *
 * The counts hold for each of the two parts. Faults continue until they are reached, and there are at least `--faults`
 * (3); 0 leaves out that part. `--seed` chooses the faults. `--only` names scenarios, separated by commas. `--program`
 * names the `pyralog.js` of another build, and `--kafka` runs Apache Kafka instead, which tests the checks themselves.
 *
 * It needs Go, a JDK, Maven and Python. A failed run keeps its logs and data.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pause } from '../../src/client/cluster';
import { SeededRandom } from '../sim/random';
import { brokerLogs, killBrokers } from '../support/broker-process';
import { readOptions } from '../support/options';
import { clusterAt } from './clients';
import { until } from './exactly-once/pipeline';
import { type Brokers, startApacheKafka, startPyralog } from './rivals/brokers';
import { buildClients, Clients } from './rivals/clients';
import { Members } from './rivals/members';
import type { Outcome, Scenario, Setting } from './rivals/scenario';
import { StreamsRivals } from './rivals/streams';
import { Takeovers } from './rivals/takeovers';

const PROBLEMS_SHOWN_MAX = 10;

const options = readOptions({
  takeovers: 'number',
  replacements: 'number',
  pauses: 'number',
  faults: 'number',
  seed: 'number',
  only: 'text',
  program: 'text',
  kafka: 'flag',
});
const { faults = 3, program = 'dist/pyralog.js', seed = 1 } = options;

const SCENARIOS: Readonly<Record<string, (setting: Setting) => Scenario>> = {
  takeovers: (setting) => new Takeovers(setting, options.takeovers ?? 300),
  members: (setting) => new Members(setting, options.replacements ?? 6),
  streams: (setting) => new StreamsRivals(setting, options.pauses ?? 2),
};
const names = options.only?.split(',') ?? Object.keys(SCENARIOS);

function print(name: string, { problems, summary }: Outcome): void {
  console.log(`${problems.length === 0 ? 'ok' : 'not ok'} ${name}: ${summary}`);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN_MAX)) console.log(`  ${problem}`);
  if (problems.length > PROBLEMS_SHOWN_MAX) console.log(`  ${problems.length} problems in all`);
}

/** Runs the scenarios, and injects a fault whenever all that still run have committed since the last one. */
async function compete(
  brokers: Brokers,
  setting: Omit<Setting, 'hasFaultsLeft'>,
  faultCountMin: number,
): Promise<Outcome[]> {
  let faultCount = 0;
  const hasFaultsLeft = (): boolean => faultCount < faultCountMin;
  const scenarios = names.map((name) =>
    SCENARIOS[name]!({ ...setting, random: setting.random.split(), hasFaultsLeft }),
  );
  const running = new Set(scenarios);
  const runs = scenarios.map(async (scenario, at) => {
    const outcome = await scenario.run();
    running.delete(scenario);
    print(names[at]!, outcome);
    return outcome;
  });
  const outcomes = Promise.all(runs);
  const injectFaults = async (): Promise<void> => {
    for (; faultCountMin > 0; faultCount++) {
      for (const [at, scenario] of scenarios.entries()) {
        const before = await scenario.progress();
        await until(
          `${names[at]} to commit`,
          async () => !running.has(scenario) || (await scenario.progress()) > before,
        );
      }
      if (running.size === 0) return;
      const startMs = performance.now();
      await brokers.injectFault();
      // Clients back off during a fault. They get as much time again, or they would hardly compete.
      await Promise.race([outcomes, pause(performance.now() - startMs)]);
    }
  };
  return (await Promise.all([outcomes, injectFaults()]))[0];
}

/** Returns the number of scenarios that failed. */
async function runPart(programFolder: string, faultCountMin: number): Promise<number> {
  const part = faultCountMin === 0 ? 'without faults' : 'with faults';
  console.log(part);
  const folder = join(programFolder, part.replace(' ', '-'));
  mkdirSync(folder);
  const random = new SeededRandom(seed);
  const faultRandom = faultCountMin === 0 ? null : random.split();
  const brokers = await (options.kafka
    ? startApacheKafka(folder, faultRandom)
    : startPyralog(folder, program, faultRandom));
  let fail!: (error: Error) => void;
  const failure = new Promise<never>((_, reject) => {
    fail = reject;
  });
  const site = { bootstrap: brokers.bootstrap, cluster: clusterAt(brokers.bootstrap), folder, fail };
  const clients = new Clients(site, programFolder);
  const competing = compete(brokers, { ...site, clients, programFolder, random }, faultCountMin);
  const outcomes = await Promise.race([competing, failure]).finally(() => clients.close());
  await site.cluster.close();
  await brokers.stop();
  return outcomes.filter(({ problems }) => problems.length > 0).length;
}

async function main(): Promise<number> {
  if (!names.every((name) => Object.hasOwn(SCENARIOS, name))) {
    console.error(`--only takes some of: ${Object.keys(SCENARIOS).join(', ')}`);
    return 2;
  }
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-rivals-'));
  const parts = faults === 0 ? [0] : [0, faults];
  let failedCount = 0;
  try {
    await buildClients(folder);
    for (const faultCountMin of parts) failedCount += await runPart(folder, faultCountMin);
  } catch (error) {
    console.log(`${brokerLogs()}\nThe logs and data are in ${folder}\nnot ok rivals:`, error);
    return 1;
  } finally {
    await killBrokers();
  }
  if (failedCount === 0) rmSync(folder, { recursive: true, maxRetries: 5 });
  else console.log(`The logs and data are in ${folder}`);
  console.log(`rivals: ${parts.length * names.length - failedCount} passed, ${failedCount} failed`);
  return failedCount === 0 ? 0 : 1;
}

// Exit handlers kill the brokers and Streams, and the other clients end with their stdin.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(2));
// After a failure the clients retry forever, so exit explicitly, once the output has been written.
void main().then((code) => process.stdout.write('', () => process.exit(code)));
