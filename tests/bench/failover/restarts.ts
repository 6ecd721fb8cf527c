/**
 * Restarts three brokers in turn under real clients on their defaults. It counts the transactional loops of librdkafka
 * that hang, and measures how long consumers pause when a broker gets its leaderships back.
 *
 *   npm run bench -- restarts [--rounds 20] [--signals TERM,KILL] [--clients librdkafka,franz-go] [--loops 20]
 *     [--calm SECONDS] [--against COMMIT,…] [--against-rounds N] [--kafka] [--logs FOLDER]
 *
 * A round is a rolling restart, with the signals in turn, and so has three returns. A pause is the longest time from when a
 * record was due until it was read. `--against` also takes the path of a built checkout, `--kafka` adds one round with
 * Apache Kafka, and `--logs` keeps the clients' events and logs.
 *
 * `--calm` delays each return. Within a minute of a stop, franz-go may still have a connection to the former process, and
 * sleeps for a second when that fails. No broker can prevent it, so franz-go meets the bound only with `--calm 61`.
 * After a crash, librdkafka backs off for up to ten seconds, so its pauses then count only with at least `--calm 10`.
 * Needs Go and Python. Exits with 1 if a loop or a client of this build hangs, or a pause takes a second.
 */
import { mkdirSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { readOptions } from '../../support/options';
import { median } from '../../support/statistics';
import { folder, Nodes, runProgram, UsageError } from '../brokers';
import { makeTopic, restoreLeaders, untilWhole } from '../cluster/failover';
import { nameOfKafka, startKafka } from '../kafka';
import { atMost, type CheckResult, plain, renderResults } from '../verdicts';
import { buildsOf, positive } from './arguments';
import { type Application, CLIENTS } from './clients';
import { OffsetLoops } from './offset-loops';
import { catchUp, type Subject, startApplications, withCluster } from './rounds';
import { clientsOf, SETTINGS } from './run';

const PAUSE_MS_MAX = 1_000;
/** The default of librdkafka's `reconnect.backoff.max.ms`. */
const BACK_OFF_SECONDS_MAX = 10;
const START_MS_MAX = 180_000;
/** A client that makes no progress for this long, although all brokers run, hangs. */
const HANG_MS = 30_000;
const LOOPS_TOPIC = 'offset-loops';

const options = readOptions({
  rounds: 'number',
  signals: 'text',
  clients: 'text',
  loops: 'number',
  calm: 'number',
  against: 'text',
  'against-rounds': 'number',
  kafka: 'flag',
  logs: 'text',
});

interface Plan {
  readonly clients: readonly string[];
  readonly signals: readonly NodeJS.Signals[];
  readonly loopCount: number;
}

interface Findings {
  hangingLoopCount: number;
  longestCommitGapMs: number;
  /** The roles of the other clients that hung, once for each return. */
  readonly hanging: string[];
  /** By client, one for each return that counts. */
  readonly pausesMs: Map<string, number[]>;
}

async function restart(
  subject: Subject,
  applications: readonly Application[],
  { id, signal }: { readonly id: number; readonly signal: NodeJS.Signals },
  findings: Findings,
): Promise<void> {
  await subject.end(signal, [id]);
  await catchUp(applications, HANG_MS);
  await subject.start([id]);
  await withCluster(subject.addresses, (cluster) => untilWhole(cluster, true));
  await pause(1000 * (options.calm ?? 0));
  const fromMs = Date.now();
  await restoreLeaders(subject.addresses, null);
  findings.hanging.push(...(await catchUp(applications, HANG_MS)));
  const period = { fromMs, toMs: Date.now() };
  const pauses = applications.map(({ client, history }) => {
    const pauseMs = history.longestWait('read', period);
    const mayBackOff =
      client === 'librdkafka' && signal === 'SIGKILL' && (options.calm ?? 0) < BACK_OFF_SECONDS_MAX;
    if (!mayBackOff) findings.pausesMs.getOrInsert(client, []).push(pauseMs);
    return `${client} ${pauseMs} ms (${history.longestWait('ack', period)} until acknowledged)`;
  });
  console.error(`  ${signal} to broker ${id}, return at ${fromMs}: ${pauses.join(', ')}`);
}

async function measure(build: string, subject: Subject, plan: Plan, roundCount: number): Promise<Findings> {
  const { clients, loopCount, signals } = plan;
  const logs = join(options.logs ?? folder, build.replace(/\W+/g, '-'));
  mkdirSync(logs, { recursive: true });
  const { addresses } = subject;
  await withCluster(addresses, (cluster) => makeTopic(cluster, LOOPS_TOPIC, 3));
  const workload = { clients, folder: logs, isTuned: false, partitions: 12, rate: 40 };
  const applications = await startApplications(addresses, workload);
  const loops = new OffsetLoops(addresses, LOOPS_TOPIC, loopCount, join(logs, 'loops.log'));
  if ((await catchUp(applications, START_MS_MAX)).length + (await loops.countHanging(START_MS_MAX)) > 0)
    throw new Error(`The clients have not started within ${START_MS_MAX} ms`);
  const pausesMs = new Map<string, number[]>();
  const findings: Findings = { hangingLoopCount: 0, longestCommitGapMs: 0, hanging: [], pausesMs };
  for (let round = 0; round < roundCount; round++) {
    const signal = signals[round % signals.length]!;
    loops.longestGapMs = 0;
    for (const id of [1, 2, 3]) await restart(subject, applications, { id, signal }, findings);
    const count = await loops.countHanging(HANG_MS);
    findings.hangingLoopCount += count;
    findings.longestCommitGapMs = Math.max(findings.longestCommitGapMs, loops.longestGapMs);
    const load = loadavg()[0]!.toFixed(1);
    console.error(
      `${build}, round ${round + 1}: ${count} loops hang, longest gap ${loops.longestGapMs} ms, load ${load}`,
    );
  }
  loops.stop();
  for (const application of applications) application.stop();
  await subject.end('SIGKILL');
  return findings;
}

function resultsOf(build: string, findings: Findings, roundCount: number): CheckResult[] {
  const { hanging, hangingLoopCount, longestCommitGapMs, pausesMs } = findings;
  return [
    atMost(`${build}: loops that hang after ${roundCount} rolling restarts`, hangingLoopCount, '', 0),
    plain(`${build}: longest time between two commits of a loop`, `${longestCommitGapMs} ms`),
    atMost(`${build}: other clients that hang ${[...new Set(hanging)].join(', ')}`, hanging.length, '', 0),
    ...[...pausesMs].map(([client, valuesMs]) => {
      const longCount = valuesMs.filter((ms) => ms > PAUSE_MS_MAX).length;
      const details = `median ${median(valuesMs)} ms, ${longCount} above the bound`;
      const what = `${build}: longest pause of ${client}'s consumer in ${valuesMs.length} returns (${details})`;
      return atMost(what, Math.max(...valuesMs), 'ms', PAUSE_MS_MAX);
    }),
  ];
}

function signalOf(name: string): NodeJS.Signals {
  if (name !== 'TERM' && name !== 'KILL') throw new UsageError(`--signals takes TERM and KILL, not ${name}`);
  return `SIG${name}`;
}

async function main(): Promise<number> {
  const plan: Plan = {
    clients: clientsOf(options.clients ?? 'librdkafka,franz-go'),
    signals: (options.signals ?? 'TERM').split(',').map(signalOf),
    loopCount: positive('--loops', options.loops ?? 20),
  };
  const ownCount = positive('--rounds', options.rounds ?? 20);
  const otherCount = positive('--against-rounds', options['against-rounds'] ?? ownCount);
  for (const client of new Set(['librdkafka', ...plan.clients])) await CLIENTS[client]!.prepare();
  const results: CheckResult[] = [];
  const run = async (build: string, subject: Subject, roundCount: number): Promise<void> => {
    const rows = resultsOf(build, await measure(build, subject, plan, roundCount), roundCount);
    // Only this build, which comes first, has to meet the bounds.
    results.push(...(results.length === 0 ? rows : rows.map(({ what, value }) => plain(what, value))));
  };
  for (const [build, program] of await buildsOf(options.against)) {
    const nodes = await Nodes.place('restarts', 3, SETTINGS, 3, program);
    await nodes.start();
    await run(build, nodes, results.length === 0 ? ownCount : otherCount);
    await nodes.remove();
  }
  if (options.kafka === true) await run(await nameOfKafka(), await startKafka('kafka', 3, SETTINGS), 1);
  const { isMet, text } = renderResults(results);
  console.log(text);
  return isMet ? 0 : 1;
}

runProgram(main);
