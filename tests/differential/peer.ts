/**
 * Runs Apache Kafka from its jars on Maven Central. For the differential test, starts it and this broker with the
 * same properties file. The benchmarks use the same parts with their own settings (tests/bench/kafka.ts).
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fastStart, fetchJars, jarFolder, kafkaVersion, virtualMachine } from '../../compat-tests/jvm';
import { isInstalled, runOk } from '../../compat-tests/process';
import { BrokerProcess } from '../support/broker-process';
import { freePorts } from '../support/ports';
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

/** The folder of compat-tests whose pom.xml names a release of Kafka. */
export type KafkaJars = 'java' | 'kafka-3.9';

export type NodeAction = 'kill' | 'start';

/** Kafka cannot run here: Java, Maven or the network is missing. */
export class NoPeerError extends Error {
  override readonly name = 'NoPeerError';
}

/** On a busy machine the JVM takes minutes to start. */
const START_WITHIN_MS = 240_000;
const STOP_WITHIN_MS = 15_000;
const ENDED_ALONE = 'ended by itself';

/** Downloads Kafka's jars unless they are cached, and returns its version. @throws NoPeerError */
export async function fetchKafka(jars: KafkaJars = 'java'): Promise<string> {
  for (const [program, name] of Object.entries({ java: 'Java 25', mvn: 'Maven 3.10' })) {
    if (!isInstalled(program))
      throw new NoPeerError(`Apache Kafka needs ${name}, but ${program} is not on the PATH`);
  }
  await fetchJars(jars).catch((error: unknown) => {
    throw new NoPeerError(`Maven cannot download Kafka: ${error instanceof Error ? error.message : error}`);
  });
  return kafkaVersion(jars);
}

/** A cluster or directory id. A leading hyphen would be read as an option. */
export const randomId = (): string => randomBytes(16).toString('base64url').replace(/^-/, 'A');

/**
 * Formats the storage of the nodes with these properties files.
 *
 * @param controllers  host:port of the initial voters, which are nodes 1, 2, ... Empty for brokers that join later.
 */
export async function formatKafka(
  files: readonly string[],
  clusterId: string,
  controllers: readonly string[],
  jars: KafkaJars = 'java',
): Promise<void> {
  const voters = controllers.map((address, at) => `${at + 1}@${address}:${randomId()}`);
  const quorum = voters.length === 0 ? [] : ['-I', voters.join()];
  const args = [
    ...virtualMachine(jars, 128),
    'kafka.tools.StorageTool',
    'format',
    '-t',
    clusterId,
    ...quorum,
  ];
  await Promise.all(
    files.map((file) => runOk('java', [...args, '-c', file], { timeoutMs: START_WITHIN_MS })),
  );
}

/** A Kafka node that is not started yet. It logs warnings and errors. */
export function kafkaNode(
  jvmFlags: readonly string[],
  file: string,
  port: number,
  jars: KafkaJars = 'java',
): PeerNode {
  const logging = `-Dlog4j2.configurationFile=${join(process.cwd(), 'compat-tests/java/log4j2.properties')}`;
  const java = ['java', ...jvmFlags, '-Djava.awt.headless=true', logging];
  return new PeerNode('Kafka', [...java, '-cp', join(jarFolder(jars), '*'), 'kafka.Kafka'], file, port);
}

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
  jars: KafkaJars = 'java',
): Promise<Broker> {
  await fetchKafka(jars);
  const { files, addresses, controllers, dialect } = await prepare(
    join(folder, 'kafka'),
    0,
    config,
    nodeCount,
  );
  await formatKafka(files, randomId(), controllers, jars);
  const flags = [nodeCount === 1 ? '-Xmx512M' : '-Xmx256M', ...fastStart(jars)];
  const nodes = files.map((file, at) => kafkaNode(flags, file, addresses[at]!.port, jars));
  return startAll(nodes, addresses, dialect);
}

export async function startOurs(
  folder: string,
  config: readonly string[],
  nodeCount: number,
  program: string,
): Promise<Broker> {
  // As long as Kafka's session timeout, so that a broker that stalls on a loaded machine keeps its leaderships.
  const own = nodeCount > 1 ? [...config, 'cluster.silence.limit.ms=3000'] : config;
  const { files, addresses, dialect } = await prepare(join(folder, 'ours'), 1, own, nodeCount);
  const nodes = files.map(
    (file, at) => new PeerNode('Pyralog', [process.execPath, program, 'start'], file, addresses[at]!.port),
  );
  return startAll(nodes, addresses, dialect);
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
  const ports = await freePorts(2 * nodeCount);
  const nodeIds = Array.from({ length: nodeCount }, (_, at) => at + 1);
  const dedicatedIds = nodeIds.filter((id) => config.includes(`${id}:process.roles=controller`));
  const controllers = (dedicatedIds.length > 0 ? dedicatedIds : nodeIds).map(
    (id) => `127.0.0.1:${ports[2 * id - 1]}`,
  );
  const template = readFileSync(join(process.cwd(), 'tests/differential/broker.properties'), 'utf8');
  const files = nodeIds.map((id, at) => {
    const folder = join(home, `node-${id}`);
    mkdirSync(join(folder, 'data'), { recursive: true });
    const text = linesOf(id, [
      ...template.split('\n'),
      ...(nodeCount === 1 ? [] : clusterConfig),
      ...config,
      '',
    ])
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
  const addresses = nodeIds.map((id, at) => {
    const isController = dedicatedIds.includes(id);
    return { host: '127.0.0.1', port: ports[2 * at + Number(isController)]!, isController };
  });
  const dialect = { ports, dataFolder: home, firstLeaderEpoch };
  // Scenarios with dedicated controllers have a static quorum.
  return { files, addresses, controllers: dedicatedIds.length > 0 ? [] : controllers, dialect };
}

/** The lines of one node's file; see `Scenario.config`. */
function linesOf(nodeId: number, all: readonly string[]): readonly string[] {
  const own = all
    .map((line) => line.replace(new RegExp(`^${nodeId}:`), ''))
    .filter((line) => !/^\d:/.test(line));
  return own.filter((line, at) => !own.includes(`${line.split('=')[0]}=`, at));
}

/** One process, which may be stopped and started again. It logs to `broker.log` beside its properties file. */
export class PeerNode {
  #process: BrokerProcess | null = null;
  #isStopped = true;

  constructor(
    readonly name: string,
    readonly command: readonly string[],
    readonly file: string,
    readonly port: number,
  ) {}

  /** The latest process, which may have exited. */
  get process(): BrokerProcess {
    if (this.#process === null) throw new Error(`${this.name} has not been started on port ${this.port}`);
    return this.#process;
  }

  /** Starts the process without waiting for it. */
  spawn(): BrokerProcess {
    this.#isStopped = false;
    this.#process = new BrokerProcess({
      name: `${this.name} on port ${this.port}`,
      command: this.command,
      args: [this.file],
      logFile: join(dirname(this.file), 'broker.log'),
      timeoutMs: START_WITHIN_MS,
    });
    return this.#process;
  }

  /** Resolves when the process accepts connections. Otherwise rejects with the end of its log. */
  async start(): Promise<void> {
    await this.spawn().listening(this.port);
  }

  async kill(): Promise<void> {
    this.#isStopped = true;
    await this.#process?.kill();
  }

  /** Returns an error message if the process did not stop cleanly, or null. */
  async stop(): Promise<string | null> {
    if (this.#isStopped) return null;
    this.#isStopped = true;
    const broker = this.process;
    const hadExited = !broker.isRunning;
    const timer = setTimeout(() => void broker.kill(), STOP_WITHIN_MS);
    const { code, signal } = await broker.kill('SIGTERM');
    clearTimeout(timer);
    const status = `exit ${code}, signal ${signal}`;
    if (hadExited) return `${ENDED_ALONE}: ${status}`;
    // A JVM exits with 143 after SIGTERM.
    return code === 0 || code === 143 ? null : `after SIGTERM: ${status}`;
  }
}

/** Runs `start`, and kills all nodes if it fails. */
export async function killOnFailure<T>(nodes: readonly PeerNode[], start: () => Promise<T>): Promise<T> {
  try {
    return await start();
  } catch (error) {
    await Promise.all(nodes.map((node) => node.kill()));
    throw error;
  }
}

async function startAll(
  nodes: readonly PeerNode[],
  addresses: readonly Address[],
  dialect: Dialect,
): Promise<Broker> {
  const logTail = () => nodes.map((node) => node.process.describe()).join('\n');
  const startEach = () => killOnFailure(nodes, () => Promise.all(nodes.map((node) => node.start())));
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
