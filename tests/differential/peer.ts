/**
 * Starts the two brokers with the same properties file: Apache Kafka from Maven, and this broker as built.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freePort, untilConnectable } from '../../compat-tests/broker';
import { fetchJars } from '../../compat-tests/jvm';
import { isInstalled, runOk } from '../../compat-tests/process';
import { cacheFolder } from '../../compat-tests/suite';
import type { Dialect } from './normalise';
import type { Address } from './side';

/** One process, or several as a cluster. */
export interface Broker {
  /** Of node 1, 2, ... */
  readonly addresses: readonly Address[];
  readonly dialect: Dialect;
  /** It was not started by this run. */
  readonly isForeign: boolean;
  logTail(): string;
  /** Stops it in order and starts it again on its data. */
  restart(): Promise<void>;
  /** Ends one node at once, or starts it again. */
  control(action: NodeAction, nodeId: number): Promise<void>;
  /** Returns an error message if the broker did not end properly, or null. */
  stop(): Promise<string | null>;
}

export type NodeAction = 'kill' | 'start';

/** Kafka cannot run here: Java, Maven or the network is missing. */
export class NoPeerError extends Error {
  override readonly name = 'NoPeerError';
}

/** On a busy machine the JVM takes minutes to start. */
const START_WITHIN_MS = 240_000;
const STOP_WITHIN_MS = 15_000;
const ENDED_ALONE = 'ended by itself';

const jars = () => join(cacheFolder('java'), 'lib', '*');

/** A running broker, which must have the settings of `broker.properties`. */
export async function runningKafka(bootstrap: string): Promise<Broker> {
  const [host = '', port = ''] = bootstrap.split(':');
  const leaveAlone = () => Promise.reject(new Error('a broker that was there before is left alone'));
  return {
    addresses: [{ host, port: Number(port) }],
    dialect: { ports: [Number(port), Number(port) + 1], dataFolder: null, firstLeaderEpoch: 0 },
    isForeign: true,
    logTail: () => '',
    restart: leaveAlone,
    control: leaveAlone,
    stop: async () => null,
  };
}

export async function startKafka(
  folder: string,
  config: readonly string[],
  nodeCount: number,
): Promise<Broker> {
  for (const program of ['java', 'mvn']) {
    if (!isInstalled(program)) throw new NoPeerError(`${program} is not installed`);
  }
  await fetchJars('java').catch((error: unknown) => {
    throw new NoPeerError(`Maven cannot bring Kafka: ${error instanceof Error ? error.message : error}`);
  });
  const { files, addresses, controllers, dialect } = await prepare(
    join(folder, 'kafka'),
    0,
    config,
    nodeCount,
  );
  const java = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto', ...quiet(), '-cp', jars()];
  const idOf = (): string => randomBytes(16).toString('base64url').replace(/^-/, 'A');
  const voters = controllers.map((address, at) => `${at + 1}@${address}:${idOf()}`);
  const format = ['kafka.tools.StorageTool', 'format', '-t', idOf(), '-I', voters.join(',')];
  await Promise.all(files.map((file) => runOk('java', ['-Xmx128M', ...java, ...format, '-c', file])));
  // A single long-running broker profits from the optimising compiler; three short-lived ones do not.
  const size = nodeCount === 1 ? ['-Xms512M', '-Xmx512M'] : ['-Xmx256M', '-XX:TieredStopAtLevel=1'];
  const heap = [...size, '-XX:+UseSerialGC', ...quiet(), '-cp', jars()];
  const nodes = files.map(
    (file, at) => new Node('java', [...heap, 'kafka.Kafka', file], addresses[at]!.port),
  );
  return startAll(nodes, addresses, dialect);
}

export async function startOurs(
  folder: string,
  config: readonly string[],
  nodeCount: number,
  program: string,
): Promise<Broker> {
  const { files, addresses, dialect } = await prepare(join(folder, 'ours'), 1, config, nodeCount);
  const nodes = files.map(
    (file, at) => new Node(process.execPath, [program, 'start', file], addresses[at]!.port),
  );
  return startAll(nodes, addresses, dialect);
}

function quiet(): readonly string[] {
  const settings = join(process.cwd(), 'compat-tests/java/log4j2.properties');
  return [`-Dlog4j2.configurationFile=${settings}`, '-Djava.awt.headless=true'];
}

interface Prepared {
  readonly files: readonly string[];
  readonly addresses: readonly Address[];
  readonly controllers: readonly string[];
  readonly dialect: Dialect;
}

/** Additional settings for clusters: three replicas, and no automatic change of leaders. */
const clusterConfig = [
  'default.replication.factor=3',
  'offsets.topic.replication.factor=3',
  'transaction.state.log.replication.factor=3',
  'transaction.state.log.min.isr=2',
  'transaction.state.log.num.partitions=4',
  'auto.leader.rebalance.enable=false',
  'broker.session.timeout.ms=3000',
  'broker.heartbeat.interval.ms=500',
];

async function prepare(
  home: string,
  firstLeaderEpoch: number,
  config: readonly string[],
  nodeCount: number,
): Promise<Prepared> {
  const ports: number[] = [];
  while (ports.length < 2 * nodeCount) ports.push(await freePort());
  const controllers = ports.filter((_, at) => at % 2 === 1).map((port) => `127.0.0.1:${port}`);
  const template = readFileSync(join(process.cwd(), 'tests/differential/broker.properties'), 'utf8');
  const files = controllers.map((_, at) => {
    const folder = join(home, `node-${at + 1}`);
    mkdirSync(join(folder, 'data'), { recursive: true });
    const text = [template, ...(nodeCount === 1 ? [] : clusterConfig), ...config, '']
      .join('\n')
      .replaceAll('NODE_ID', String(at + 1))
      .replaceAll('ALL_CONTROLLERS', controllers.join(','))
      .replaceAll('CONTROLLER_PORT', String(ports[2 * at + 1]))
      .replaceAll('BROKER_PORT', String(ports[2 * at]))
      .replaceAll('DATA_FOLDER', join(folder, 'data'));
    const file = join(folder, 'server.properties');
    writeFileSync(file, text);
    return file;
  });
  const addresses = ports.filter((_, at) => at % 2 === 0).map((port) => ({ host: '127.0.0.1', port }));
  return { files, addresses, controllers, dialect: { ports, dataFolder: home, firstLeaderEpoch } };
}

/** One process, which may end and be started again. */
class Node {
  readonly #logFile: string;
  #child: ChildProcess | null = null;

  constructor(
    readonly command: string,
    readonly words: readonly string[],
    readonly port: number,
  ) {
    this.#logFile = join(dirname(words[words.length - 1]!), 'broker.log');
  }

  logTail(): string {
    return readFileSync(this.#logFile, 'utf8').split('\n').slice(-30).join('\n');
  }

  async start(): Promise<void> {
    this.#child = await launch(this.command, this.words, this.#logFile, this.port);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null) return;
    const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    child.kill('SIGKILL');
    await ended;
  }

  /** Returns an error message if the process did not end properly, or null. */
  async stop(): Promise<string | null> {
    const child = this.#child;
    this.#child = null;
    return child === null ? null : end(child);
  }
}

async function startAll(
  nodes: readonly Node[],
  addresses: readonly Address[],
  dialect: Dialect,
): Promise<Broker> {
  const logTail = () => nodes.map((node) => node.logTail()).join('\n');
  const startEach = async (): Promise<void> => void (await Promise.all(nodes.map((node) => node.start())));
  const stop = async (): Promise<string | null> => {
    const problems = await Promise.all(nodes.map((node) => node.stop()));
    // In a cluster the last nodes may wait in vain for a quorum.
    return problems.find((problem) => nodes.length === 1 || problem?.startsWith(ENDED_ALONE)) ?? null;
  };
  await startEach();
  return {
    addresses,
    dialect,
    isForeign: false,
    logTail,
    restart: async () => {
      const problem = await stop();
      if (problem !== null) throw new Error(`${problem}\n${logTail()}`);
      await startEach();
    },
    control: (action, nodeId) => nodes[nodeId - 1]![action](),
    stop,
  };
}

/** Resolves when the program accepts connections; its output is appended to the file. */
async function launch(
  command: string,
  words: readonly string[],
  logFile: string,
  port: number,
): Promise<ChildProcess> {
  const log = openSync(logFile, 'a');
  const child = spawn(command, words, { stdio: ['ignore', log, log] });
  closeSync(log);
  // The broker must end with this program, however that ends.
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  child.once('exit', () => process.off('exit', kill));
  try {
    await untilConnectable(port, child, START_WITHIN_MS);
  } catch (error) {
    kill();
    const tail = readFileSync(logFile, 'utf8').split('\n').slice(-30).join('\n');
    throw new Error(`${command}: ${error instanceof Error ? error.message : error}\n${tail}`);
  }
  return child;
}

async function end(child: ChildProcess): Promise<string | null> {
  const said = () => `exit ${child.exitCode}, signal ${child.signalCode}`;
  if (child.exitCode !== null || child.signalCode !== null) return `${ENDED_ALONE}: ${said()}`;
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  child.kill('SIGTERM');
  const late = setTimeout(() => child.kill('SIGKILL'), STOP_WITHIN_MS);
  await ended;
  clearTimeout(late);
  // A JVM exits with 143 after SIGTERM.
  return child.exitCode === 0 || child.exitCode === 143 ? null : `after SIGTERM: ${said()}`;
}
