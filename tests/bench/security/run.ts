/**
 * `npm run bench -- security [--rounds 5] [--only WORD] [--alone | --against COMMIT]`: what TLS, logins and ACLs cost, in
 * turns with Apache Kafka or another commit. Both brokers have the same settings, certificate and rules. Needs Go and Linux,
 * and Java and Maven for Kafka.
 */

import { join } from 'node:path';
import { runOk } from '../../../compat-tests/process';
import {
  admitAlice,
  PASSWORD,
  type Ports,
  protectedSettings,
} from '../../../compat-tests/security/protected-broker';
import { startBrokerProcess } from '../../support/broker-process';
import { certificatePath } from '../../support/certificates';
import { buildOf } from '../../support/earlier-build';
import { freePorts } from '../../support/ports';
import { cache, commandArgs, folder, restDisk, runProgram, warmPageCache } from '../brokers';
import { buildGo } from '../generator';
import { nameOfKafka, startKafka } from '../kafka';
import { type Figures, inTurns, medianOf, ratioOf } from '../turns';
import { decisionCostNs, RULE_COUNT } from './decisions';

const program = join(cache, 'security-load');
const OURS = 'Pyralog';

interface Baseline {
  readonly name: string;
  readonly pid: number;
  readonly ports: Ports;
}

interface Load {
  readonly name: string;
  /** A command of load/main.go. */
  readonly command: string;
  readonly listener: keyof Ports;
  readonly topic?: string;
  /** Requests, or new connections. */
  readonly count: number;
  readonly batchSizeBytes?: number;
}

/** Four such batches fill a fetch: Kafka would fill the rest with a part of the next one, and send that twice. */
const bulk = { listener: 'SASL_SSL', count: 1_200, batchSizeBytes: 253 * 1024 } as const;
const topics = ['alice-synced', 'alice-cached', 'alice-small'] as const;

const loads: readonly Load[] = [
  { name: 'TLS records: produce', command: 'produce', topic: topics[0], ...bulk },
  { name: 'TLS records: produce with write.caching', command: 'produce', topic: topics[1], ...bulk },
  { name: 'TLS records: fetch', command: 'fetch', listener: 'SASL_SSL', topic: topics[0], count: 1_000 },
  { name: 'TLS connects', command: 'connect', listener: 'SASL_SSL', count: 1_000 },
  { name: 'SCRAM logins', command: 'login', listener: 'SASL_PLAINTEXT', count: 4_000 },
  { name: 'SCRAM logins over TLS', command: 'login', listener: 'SASL_SSL', count: 1_000 },
  {
    name: 'requests of one record under ACLs',
    command: 'produce',
    listener: 'SASL_PLAINTEXT',
    topic: topics[2],
    count: 20_000,
    batchSizeBytes: 100,
  },
];

/** The first of five ports: an open listener, the controller, and three secured listeners. */
const firstPort = async (): Promise<number> => (await freePorts(5))[0]!;
const portsFrom = (first: number): Ports => ({
  SSL: first + 2,
  SASL_SSL: first + 3,
  SASL_PLAINTEXT: first + 4,
});
const settingsFrom = (first: number) => protectedSettings(String(first), String(first + 1), portsFrom(first));

async function ours(name: string, build: string): Promise<Baseline> {
  const port = await firstPort();
  const settings = [...settingsFrom(port), 'controller.listener.names=CONTROLLER', 'admin.port=-1'];
  const args = [
    '--data-dir',
    join(folder, `ours-${port}`),
    ...settings.flatMap((pair) => ['--override', pair]),
  ];
  const { child } = await startBrokerProcess({ args, port, command: [process.execPath, build, 'start'] });
  const open = `127.0.0.1:${port}`;
  await admitAlice(open, topics);
  await runOk(process.execPath, [
    'dist/pyralog.js',
    'topic',
    'alter',
    topics[1],
    '--set',
    'write.caching=true',
    '-b',
    open,
  ]);
  return { name, pid: child.pid!, ports: portsFrom(port) };
}

async function kafka(): Promise<Baseline> {
  const port = await firstPort();
  const name = await nameOfKafka();
  const { addresses, pids } = await startKafka('kafka', 1, settingsFrom(port), [port, port + 1]);
  await admitAlice(addresses, topics);
  return { name, pid: pids[0]!, ports: portsFrom(port) };
}

/** @param isTrial  Three times as long, for the compilers of both brokers. */
async function measure(load: Load, { pid, ports }: Baseline, isTrial: boolean): Promise<Figures> {
  const { batchSizeBytes = 0, command, count, listener, topic = '' } = load;
  const flags = {
    address: `127.0.0.1:${ports[listener]}`,
    authority: listener === 'SASL_SSL' ? certificatePath('ca') : '',
    password: PASSWORD,
    count: isTrial ? 3 * count : count,
    batch: batchSizeBytes,
    topic,
    pid,
  };
  const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
  return JSON.parse(await runOk(program, [...args, command], { timeoutMs: 300_000 })) as Figures;
}

const shown = (value: number | undefined): string =>
  value?.toLocaleString('en', { maximumSignificantDigits: 3 }) ?? '';

runProgram(async () => {
  const args = commandArgs();
  await buildGo('tests/bench/security/load', program);
  const decisionNs = decisionCostNs();
  const baselines = [await ours(OURS, 'dist/pyralog.js')];
  const commit = args.after('--against', '');
  if (commit !== '') baselines.push(await ours(commit, await buildOf(commit, 'build')));
  else if (!args.has('--alone')) baselines.push(await kafka());

  const other = baselines[1]?.name ?? '';
  const shares: string[] = [];
  console.log(`| load | figure | ${OURS} | ${other} | ratio |\n| --- | --- | --: | --: | --: |`);
  for (const load of loads.filter(({ name }) => name.includes(args.after('--only', '')))) {
    if (load.batchSizeBytes === bulk.batchSizeBytes) await warmPageCache(5_000);
    const sides = baselines.map((baseline) => ({
      name: baseline.name,
      measure: (isTrial: boolean) => measure(load, baseline, isTrial),
    }));
    const { [OURS]: own, [other]: theirs } = await inTurns(
      Number(args.after('--rounds', '5')),
      sides,
      restDisk,
    );
    const isBulk = load.command === 'fetch' || load.batchSizeBytes === bulk.batchSizeBytes;
    for (const figure of isBulk ? ['MB/s', 'CPU s per GB'] : ['per second', 'CPU µs each']) {
      const values = [medianOf(own, figure), medianOf(theirs, figure), ratioOf(own, theirs, figure)];
      console.log(`| ${load.name} | ${figure} | ${values.map(shown).join(' | ')} |`);
    }
    if (load.command === 'produce')
      shares.push(`${shown((100 * decisionNs) / (1000 * medianOf(own, 'CPU µs each')!))} % of ${load.name}`);
  }
  console.log(
    `\nThe rights of a Produce request among ${RULE_COUNT} rules: ${shown(decisionNs)} ns\n${shares.join('\n')}`,
  );
  return 0;
});
