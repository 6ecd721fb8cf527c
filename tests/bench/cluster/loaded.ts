/**
 * Measures failover while every partition is written to. Three brokers hold three replicas of each partition, and each
 * partition has a producer with its own connection. Every round starts a new cluster.
 *
 *   npm run bench -- failover [--partitions 300,3000] [--signals KILL,TERM] [--rate 6000] [--rounds 3]
 *     [--before 5] [--after 3] [--against COMMIT,…]
 *
 * `--before` and `--after` are the seconds of load around the signal; by default `--after` grows with the partitions.
 * `--against` also takes the path of a built `pyralog.js`, and alternates between the builds.
 * Exits with 1 if a partition gets no acknowledgement after the fault.
 */
import { buildOf } from '../../support/earlier-build';
import { readOptions } from '../../support/options';
import { median } from '../../support/statistics';
import { Nodes, PROGRAM, runProgram, UsageError } from '../brokers';
import { figure } from '../figure';
import { buildGenerator, report } from '../generator';
import { clusterAt } from '../group-load';
import { busiest, type Gap, highest, makeTopic, untilWhole } from './failover';

const SIGNALS = ['KILL', 'TERM', 'STOP'];
/** As in the Java client. With the generator's 1 s, thousands of writers give up and dial again before their turn. */
const DIAL_TIMEOUT = '--dial-timeout=10s';

interface Load {
  readonly partitions: number;
  readonly signal: string;
  /** Records per second, over all partitions. */
  readonly rate: number;
  readonly beforeSeconds: number;
  readonly afterSeconds: number;
}

/** Milliseconds. The first two are of the partitions that the signalled broker led. */
interface Round {
  readonly medianMs: number;
  readonly longestMs: number;
  /** The longest pause of the median partition that kept its leader. */
  readonly othersMs: number;
  /** The longest pause of any partition before the signal. */
  readonly beforeMs: number;
}

interface Outcome {
  readonly round: Round;
  /** What was not acknowledged after the fault, or null. */
  readonly failure: string | null;
}

function failureOf(found: Readonly<Record<string, unknown>>, signal: string): string | null {
  const silentCount = found.never_acked_again as number;
  if (silentCount > 0) return `${silentCount} partitions got no acknowledgement after the signal`;
  // A broker that stops still acknowledges. A partition that fails afterwards shows in the batch that its writer gave up.
  const recordCount = (found.unknown_present as number) + (found.unknown_absent as number);
  return signal === 'TERM' && recordCount > 0 ? `${recordCount} records were never acknowledged` : null;
}

async function measure(program: string, load: Load): Promise<Outcome> {
  const { afterSeconds, beforeSeconds, partitions, rate, signal } = load;
  const nodes = await Nodes.place('loaded', 3, ['auto.leader.rebalance.enable=false'], 3, program);
  await nodes.start();
  const cluster = clusterAt(nodes.addresses);
  await makeTopic(cluster, 'written', partitions);
  await untilWhole(cluster, true);
  const id = await busiest(cluster);
  await cluster.close();
  const writes = ['failover', '--client', 'raw', '--topic', 'written', '--rate', String(rate)];
  const times = ['--duration', `${beforeSeconds + afterSeconds}s`, '--at', `${beforeSeconds}s`];
  const args = [...writes, ...times, DIAL_TIMEOUT, `--kill-cmd=kill -${signal} ${nodes.pid(id)}`];
  const found = await report(args, { addresses: nodes.addresses, pids: [] });
  await nodes.end('SIGKILL');
  await nodes.remove();
  const gaps = found.partitions as readonly Gap[];
  // After SIGTERM the broker goes on acknowledging, so the first acknowledgement says nothing.
  const waitMs = (gap: Gap): number =>
    signal === 'TERM' ? gap.longest_gap_ms : (gap.first_ack_ms ?? Number.POSITIVE_INFINITY);
  const moved = gaps.filter((gap) => gap.leader_from === id).map(waitMs);
  const round = {
    medianMs: median(moved),
    longestMs: highest(moved),
    othersMs: median(gaps.filter((gap) => gap.leader_from !== id).map((gap) => gap.longest_gap_ms)),
    beforeMs: found.longest_gap_before_kill_ms as number,
  };
  return { round, failure: failureOf(found, signal) };
}

const COLUMNS: Readonly<Record<keyof Round, string>> = {
  medianMs: 'median partition',
  longestMs: 'slowest partition',
  othersMs: 'pause of the other partitions',
  beforeMs: 'longest pause before',
};

/** The median over the rounds, and their range. */
function cells(rounds: readonly Round[]): string[] {
  return (Object.keys(COLUMNS) as (keyof Round)[]).map((column) => {
    const values = rounds.map((round) => round[column]);
    const range = ` (${figure(Math.min(...values))} to ${figure(Math.max(...values))})`;
    return `${figure(median(values))} ms${values.length > 1 ? range : ''}`;
  });
}

function positive(flag: string, text: string | number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1)
    throw new UsageError(`${flag} takes whole numbers above 0, not ${text}`);
  return value;
}

const options = readOptions({
  partitions: 'text',
  signals: 'text',
  rate: 'number',
  rounds: 'number',
  before: 'number',
  after: 'number',
  against: 'text',
});

function loadsOf(): Load[] {
  const signals = (options.signals ?? 'KILL,TERM').split(',');
  const unknown = signals.find((signal) => !SIGNALS.includes(signal));
  if (unknown !== undefined) throw new UsageError(`--signals takes ${SIGNALS.join(', ')}, not ${unknown}`);
  const counts = (options.partitions ?? '300,3000').split(',');
  return counts.flatMap((count) => {
    const partitions = positive('--partitions', count);
    return signals.map((signal) => ({
      partitions,
      signal,
      rate: positive('--rate', options.rate ?? 6000),
      beforeSeconds: positive('--before', options.before ?? 5),
      afterSeconds: positive('--after', options.after ?? Math.max(3, Math.ceil(partitions / 300))),
    }));
  });
}

async function main(): Promise<number> {
  const loads = loadsOf();
  const roundCount = positive('--rounds', options.rounds ?? 3);
  const builds = new Map([['this build', PROGRAM]]);
  for (const against of (options.against ?? '').split(',').filter(Boolean))
    builds.set(against, against.endsWith('.js') ? against : await buildOf(against));
  await buildGenerator();
  const rows = [['partitions', 'signal', 'build', ...Object.values(COLUMNS)]];
  const failures: string[] = [];
  for (const load of loads) {
    const rounds = new Map([...builds.keys()].map((name) => [name, [] as Round[]]));
    for (let count = 0; count < roundCount; count++) {
      for (const [name, program] of count % 2 === 0 ? builds : [...builds].reverse()) {
        const { round, failure } = await measure(program, load);
        rounds.get(name)!.push(round);
        const title = `${load.partitions} partitions, ${load.signal}, ${name}`;
        console.error(`${title}: ${cells([round]).join(', ')}`);
        if (failure !== null) failures.push(`${title}: ${failure}`);
      }
    }
    for (const [name, all] of rounds) rows.push([String(load.partitions), load.signal, name, ...cells(all)]);
  }
  rows.splice(1, 0, ['--:', '---', '---', ...Object.keys(COLUMNS).map(() => '--:')]);
  for (const row of rows) console.log(`| ${row.join(' | ')} |`);
  for (const failure of failures) console.error(`FAILED ${failure}`);
  return failures.length === 0 ? 0 : 1;
}

runProgram(main);
