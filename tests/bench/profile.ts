/**
 * Shows where the processor time goes in scenarios of `npm run bench`, by Linux's `perf`:
 *
 *   npm run bench -- profile [--only NAME,NAME]
 *
 * `NAME+caching` is the scenario with `write.caching`.
 */
import { readFileSync, rmSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { isInstalled, runOk } from '../../compat-tests/process';
import { startBrokerProcess } from '../support/broker-process';
import { freePort } from '../support/ports';
import { commandArgs, folder, restDisk, runProgram, startCommand, UsageError } from './brokers';
import { buildGenerator, turn } from './generator';
import { CACHING_SETTINGS, type Scenario, scenarios } from './scenarios';
import { parts, sharesOf } from './shares';

/** One of each kind of load. */
const USUAL = `produce-4x256k,produce-long,produce-4x16k,produce-1x1m,produce-100x4k,produce-100x4k-deep,records-none,
records-lz4,records-zstd,partitions-1000,fetch-256k,fetch-4k,fetch-8x256k,
latency-1000,latency-20000,small-1,small-16,small-64,commits-1,commits-16,
produce-4x256k+caching,produce-1x1m+caching,records-none+caching,small-1+caching,small-64+caching`;
const CACHING = '+caching';
const WARM_UP_S = 10;
const SAMPLED_S = 3;
/** Linux counts processor time in hundredths of a second. */
const TICK_MS = 10;

const percent = (share: number): string => `${Math.round(100 * share)} %`;

/** Processor time so far, of the process and of all that runs. */
function usedMs(pid: number): readonly [own: number, all: number] {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ');
  const all = cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
  return [(Number(fields[11]) + Number(fields[12])) * TICK_MS, all];
}

/** The cells of one row. */
async function sample(pid: number, warmUpS: number): Promise<string[]> {
  const file = join(folder, 'perf.data');
  await pause(1000 * warmUpS);
  const record = ['record', '-q', '-e', 'cpu-clock', '-F', '1000', '-p', String(pid), '-o', file];
  await runOk('perf', [...record, '--', 'sleep', String(SAMPLED_S)]);
  // Counted without `perf`, which takes processor time too.
  const [startedMs, before] = [performance.now(), usedMs(pid)];
  await pause(1000);
  const [own, all] = usedMs(pid).map((ms, at) => (ms - before[at]!) / (performance.now() - startedMs));
  const { ofParts, top } = sharesOf(await runOk('perf', ['script', '-i', file, '-F', 'ip,sym,dso']));
  const cores = [own!, Math.max(0, all! - own!)].map((count) => count.toFixed(2)).join(', ');
  return [cores, ...ofParts.map(percent), top === null ? '' : `\`${top.name}\` ${percent(top.share)}`];
}

async function profile(scenario: Scenario, settings: readonly string[]): Promise<string[]> {
  const port = await freePort();
  const overrides = settings.flatMap((pair) => ['--override', pair]);
  const [node = '', ...args] = startCommand(port, scenario.name, ['--admin-port', '0', ...overrides]);
  const flags = ['--perf-basic-prof', '--no-logfile-per-isolate', '--logfile=/dev/null'];
  const broker = await startBrokerProcess({ command: [node, ...flags], args: args, port });
  const brokers = { addresses: `127.0.0.1:${port}`, pids: [] };
  const warmUpS = Math.max(WARM_UP_S, scenario.seconds ?? 0);
  // The first turn fills the topic that the others read.
  if (typeof scenario.load === 'object' && scenario.load.includes('--fill')) await turn(scenario, brokers, 0);
  let isSampled = false;
  const load = async (): Promise<void> => {
    // A load that reads a topic ends by itself.
    while (!isSampled) await turn(scenario, brokers, warmUpS + SAMPLED_S + 3);
  };
  const sampled = sample(broker.child.pid!, warmUpS).finally(() => {
    isSampled = true;
  });
  const [cells] = await Promise.all([sampled, load()]);
  await broker.kill();
  for (const path of [join(folder, scenario.name), `/tmp/perf-${broker.child.pid}.map`])
    rmSync(path, { recursive: true, force: true });
  await restDisk();
  return cells;
}

async function main(): Promise<number> {
  const { after } = commandArgs();
  if (!isInstalled('perf')) throw new UsageError('Profiling needs perf, which is not on the PATH');
  await buildGenerator();
  const head = ['scenario', 'cores: broker, others', ...parts, 'hottest function'];
  const add = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);
  add(head);
  add(head.map((_, at) => (at === 0 ? '---' : '--:')));
  for (const name of after('--only', USUAL).split(/,\s*/)) {
    const scenario = scenarios.find((one) => one.name === name.replace(CACHING, '') && one.setup === 'one');
    if (scenario === undefined) throw new Error(`--only ${name}: no scenario of one broker has that name`);
    add([`\`${name}\``, ...(await profile(scenario, name.endsWith(CACHING) ? CACHING_SETTINGS : []))]);
  }
  return 0;
}

runProgram(main);
