/**
 * The time of ordinary tests with clients on their defaults, beside a warm Apache Kafka, franz-go's kfake and the last release. Exits
 * with 1 if it misses a target. The tests mostly wait, so the four brokers are measured side by side.
 *
 *   --clients A,B   by default all
 *   --rounds N      the table has the median; by default 3
 *   --release PATH  another built `dist/pyralog.js`
 *   --alone         leaves out the other brokers and the targets
 *   --write         puts the totals into docs/reference/performance.md, also if a target is missed
 *   --idle          instead: the CPU time of the broker with 200 consumers of KafkaJS, after a minute of silence. Needs Linux.
 */
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fetchJars, jarFolder, virtualMachine } from '../../../compat-tests/jvm';
import { RealKafka } from '../../../compat-tests/moving/real-kafka';
import { installPlatformatic, platformaticFolder } from '../../../compat-tests/platformatic/install';
import { runOk } from '../../../compat-tests/process';
import { prepareEnvironment, pythonOf } from '../../../compat-tests/python';
import { cacheFolder } from '../../../compat-tests/suite';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process';
import { lastReleaseProgram } from '../../support/earlier-build';
import { readOptions } from '../../support/options';
import { freePorts } from '../../support/ports';
import { folder, PROGRAM, runProgram, writeBetween } from '../brokers';
import { checkedOut, origin, thisMachine } from '../results';
import { Client } from './client';
import { type Row, renderTotals, report } from './report';
import { SCENARIOS, type ScenarioName, secondsOf } from './scenarios';

const SOURCES = 'tests/bench/waits';
const built = cacheFolder('waits');
const goProgram = join(built, 'clients');

const RUNTIMES = {
  node: {
    prepare: installPlatformatic,
    command: () => [process.execPath, join(SOURCES, 'clients.cjs'), platformaticFolder()],
  },
  python: {
    prepare: () => prepareEnvironment('live-clients'),
    command: () => [pythonOf('live-clients'), join(SOURCES, 'clients.py')],
  },
  java: {
    async prepare() {
      await fetchJars('java');
      const args = ['-cp', join(jarFolder('java'), '*'), '-d', built, join(SOURCES, 'Clients.java')];
      await runOk('javac', args, { timeoutMs: 300_000 });
    },
    command() {
      const flags = virtualMachine('java');
      const classPath = flags.at(-1) + delimiter + built;
      return ['java', `-Djava.io.tmpdir=${folder}`, ...flags.slice(0, -1), classPath, 'Clients'];
    },
  },
  go: {
    prepare: () =>
      runOk('go', ['build', '-o', goProgram, '.'], { cwd: join(SOURCES, 'go'), timeoutMs: 600_000 }),
    command: () => [goProgram],
  },
};

const allBut = (...left: readonly ScenarioName[]): readonly ScenarioName[] =>
  (Object.keys(SCENARIOS) as ScenarioName[]).filter((name) => !left.includes(name));
const USUAL = allBut('streams', 'share');
const WITHOUT_TRANSACTIONS = allBut('streams', 'share', 'transaction');

const CLIENTS: Readonly<Record<string, readonly [keyof typeof RUNTIMES, readonly ScenarioName[]]>> = {
  'kafka-go': ['go', WITHOUT_TRANSACTIONS],
  kafkajs: ['node', USUAL],
  'java-consumer': ['java', allBut()],
  'librdkafka-consumer': ['python', USUAL],
  sarama: ['go', USUAL],
  platformatic: ['node', WITHOUT_TRANSACTIONS],
  librdkafka: ['python', USUAL],
  java: ['java', allBut('share')],
  'kafka-python': ['python', USUAL],
  aiokafka: ['python', USUAL],
  'franz-go': ['go', USUAL],
};

/** More would compete for two cores. */
const CLIENTS_AT_ONCE = 3;
const IDLE_CONSUMER_COUNT = 200;
const SILENCE_MS = 60_000;

const running = new Set<Client>();
let topicCount = 0;

function startClient(name: string, address: string): Client {
  const client = new Client([...RUNTIMES[CLIENTS[name]![0]].command(), name, address]);
  running.add(client);
  return client;
}

const startOurs = (program: string): Promise<BrokerProcess> =>
  startBrokerProcess({
    command: [process.execPath, program, 'start'],
    args: ['--memory', '--test-controls', '--host', '127.0.0.1', '--port', '0'],
  });

/** A first round trip loads the client's code and warms the broker. */
async function warmClient(name: string, address: string): Promise<Client> {
  const client = startClient(name, address);
  await secondsOf('round trip', client, `t${++topicCount}`);
  return client;
}

/** The seconds of each scenario, or Infinity if it has failed. */
async function measure(name: string, broker: string, address: string, warm: Client): Promise<number[]> {
  const results: number[] = [];
  let client: Client | null = warm;
  for (const scenario of CLIENTS[name]![1]) {
    try {
      client ??= await warmClient(name, address);
      if (scenario === 'streams') await secondsOf(scenario, client, `t${++topicCount}`);
      results.push(await secondsOf(scenario, client, `t${++topicCount}`));
    } catch (error) {
      console.log(`${name}, ${scenario}, on ${broker}: ${(error as Error).message.slice(0, 160)}`);
      results.push(Number.POSITIVE_INFINITY);
      client?.kill();
      client = null;
    }
  }
  client?.kill();
  return results;
}

async function compare(names: readonly string[], brokers: Record<string, string>, rounds: number) {
  const rows: Row[] = names.flatMap((client) =>
    CLIENTS[client]![1].map((scenario) => ({ client, scenario, seconds: {} })),
  );
  const queue = Array.from({ length: rounds }, () => names).flat();
  async function work(): Promise<void> {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      const own = rows.filter(({ client }) => client === name);
      // A process that is still starting would slow the first cases of the others.
      const warm = await Promise.all(Object.values(brokers).map((address) => warmClient(name, address)));
      await Promise.all(
        Object.entries(brokers).map(async ([broker, address], at) => {
          for (const [index, seconds] of (await measure(name, broker, address, warm[at]!)).entries())
            own[index]!.seconds[broker] = [...(own[index]!.seconds[broker] ?? []), seconds];
        }),
      );
    }
  }
  await Promise.all(Array.from({ length: CLIENTS_AT_ONCE }, work));
  return rows;
}

function publish(table: string, rounds: number): void {
  const run = origin({
    date: new Date().toISOString().slice(0, 10),
    ...checkedOut(),
    machine: thisMachine(),
  });
  writeBetween('docs/reference/performance.md', 'waits', `${table}\n\nMeasured ${run}, in ${rounds} rounds.`);
}

/** The share of one core. The consumers are in groups of ten, and each has a partition. */
async function idleShareOf(program: string): Promise<number> {
  const broker = await startOurs(program);
  const client = startClient('kafkajs', broker.address);
  for (let group = 0; group < IDLE_CONSUMER_COUNT / 10; group++) {
    await client.run('create', `idle${group}`, 10);
    const consumers = await Promise.all(
      Array.from({ length: 10 }, () => client.run('consume', `idle${group}`)),
    );
    await client.until(() => consumers.every(({ partitionCount }) => partitionCount > 0));
  }
  const usedMs = (): number =>
    Number(readFileSync(`/proc/${broker.child.pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;
  await delay(SILENCE_MS);
  const beforeMs = usedMs();
  await delay(SILENCE_MS / 2);
  return (usedMs() - beforeMs) / (SILENCE_MS / 2);
}

async function main(): Promise<boolean> {
  const flags = { alone: 'flag', idle: 'flag', write: 'flag' } as const;
  const options = readOptions({ clients: 'text', rounds: 'number', release: 'text', ...flags });
  const { alone, clients, idle, release, rounds = 3, write } = options;
  if (write && (alone || idle || clients !== undefined))
    throw new Error('--write needs all clients and brokers, so leave out --alone, --clients and --idle');
  if (idle) {
    const [ours, earlier] = await Promise.all([PROGRAM, await lastReleaseProgram(release)].map(idleShareOf));
    console.log(
      `Of one core: ${(100 * ours!).toFixed(2)} %, and ${(100 * earlier!).toFixed(2)} % in the last release`,
    );
    return ours! <= 1.5 * earlier!;
  }
  const names = clients?.split(',') ?? Object.keys(CLIENTS);
  for (const name of names)
    if (!Object.hasOwn(CLIENTS, name)) throw new Error(`--clients takes ${Object.keys(CLIENTS).join(', ')}`);
  const runtimes = new Set([
    ...names.map((name) => CLIENTS[name]![0]),
    ...(alone ? [] : (['go', 'java'] as const)),
  ]);
  for (const runtime of runtimes) await RUNTIMES[runtime].prepare();
  const Pyralog = (await startOurs(PROGRAM)).address;
  if (alone) return report(await compare(names, { Pyralog }, rounds), ['Pyralog']);
  const earlier = await startOurs(await lastReleaseProgram(release));
  const [port] = await freePorts(1);
  const kfake = await startBrokerProcess({
    command: [goProgram],
    args: ['kfake', String(port)],
    port: port!,
  });
  // These are the differences between the tests' Kafka and that of Testcontainers.
  const settings = [
    'authorizer.class.name=',
    'offsets.topic.num.partitions=1',
    'log.cleaner.backoff.ms=15000',
  ];
  const kafka = await RealKafka.create({ jars: 'java' }, folder, join(folder, 'kafka-data'), settings);
  await kafka.format();
  const brokers = { Pyralog, Kafka: kafka.bootstrap, kfake: kfake.address, 'last release': earlier.address };
  const rows = await kafka.whileRunning(() => compare(names, brokers, rounds));
  const meetsTargets = report(rows, Object.keys(brokers));
  if (write) publish(renderTotals(rows, Object.keys(brokers)), rounds);
  return meetsTargets;
}

runProgram(
  async () => ((await main()) ? 0 : 1),
  async () => {
    for (const client of running) client.kill();
  },
);
