/** A single Apache Kafka broker from Maven Central, and Java programs that talk to a broker. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { PeerNode, randomId } from '../../tests/differential/peer';
import { type BrokerProcess, startBrokerProcess } from '../../tests/support/broker-process';
import { freePorts } from '../../tests/support/ports';
import { fetchJars, jarFolder, virtualMachine } from '../jvm';
import { runOk } from '../process';
import { cacheFolder, sourceFolder } from '../suite';

export interface KafkaRelease {
  /** The suite whose pom.xml has its jars. */
  readonly jars: 'java' | 'kafka-3.9';
  readonly usesZooKeeper?: boolean;
}

const JAVA_WITHIN_MS = 240_000;

export const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
];

/** Small internal topics, and no waiting for a rebalance or for the cleaner. */
export const testSettings = (replicationFactor: number): readonly string[] => [
  `default.replication.factor=${replicationFactor}`,
  ...['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => [
    `${topic}.replication.factor=${replicationFactor}`,
    `${topic}.num.partitions=3`,
  ]),
  'transaction.state.log.min.isr=1',
  'share.coordinator.state.topic.min.isr=1',
  'group.initial.rebalance.delay.ms=0',
  'log.cleaner.backoff.ms=200',
  'log.cleaner.dedupe.buffer.size=2000000',
];

/** Kafka then writes a snapshot of its metadata after a few records instead of every hour. */
export const FREQUENT_SNAPSHOTS = 'metadata.log.max.record.bytes.between.snapshots=1000';

function server(
  { jars }: KafkaRelease,
  main: string,
  folder: string,
  port: number,
  settings: readonly string[],
): PeerNode {
  const file = join(folder, 'server.properties');
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, settings.join('\n'));
  return new PeerNode(basename(folder), ['java', ...virtualMachine(jars, 512), main], file, port);
}

/** @param folder  Gets its properties file and its log. */
export const kafkaServer = (
  release: KafkaRelease,
  folder: string,
  port: number,
  settings: readonly string[],
): PeerNode => server(release, 'kafka.Kafka', folder, port, settings);

export const zooKeeperServer = (release: KafkaRelease, folder: string, port: number): PeerNode =>
  server(release, 'org.apache.zookeeper.server.ZooKeeperServerMain', join(folder, 'zookeeper'), port, [
    `dataDir=${join(folder, 'zookeeper')}`,
    'admin.enableServer=false',
    'clientPortAddress=127.0.0.1',
    `clientPort=${port}`,
  ]);

export async function formatStorage(
  { jars }: KafkaRelease,
  { file }: PeerNode,
  clusterId: string,
  options: readonly string[] = [],
): Promise<void> {
  const args = ['kafka.tools.StorageTool', 'format', '-t', clusterId, '-c', file, ...options];
  await runOk('java', [...virtualMachine(jars), ...args], { timeoutMs: JAVA_WITHIN_MS });
}

export class RealKafka {
  readonly #release: KafkaRelease;
  readonly #node: PeerNode;
  readonly #zooKeeper: PeerNode | null;

  private constructor(release: KafkaRelease, node: PeerNode, zooKeeper: PeerNode | null) {
    this.#release = release;
    this.#node = node;
    this.#zooKeeper = zooKeeper;
  }

  /** Configures node 1, which stores its data in `directory` and everything else in `folder`. */
  static async create(
    release: KafkaRelease,
    folder: string,
    directory: string,
    settings: readonly string[] = [],
    listeners: readonly string[] = [],
  ): Promise<RealKafka> {
    const [port, other] = (await freePorts(2)) as [number, number];
    const quorum = release.usesZooKeeper
      ? ['broker.id=1', `zookeeper.connect=127.0.0.1:${other}`, `listeners=PLAINTEXT://127.0.0.1:${port}`]
      : [
          'node.id=1',
          'process.roles=broker,controller',
          'controller.listener.names=CONTROLLER',
          `controller.quorum.voters=1@127.0.0.1:${other}`,
          `listeners=${[`PLAINTEXT://127.0.0.1:${port}`, `CONTROLLER://127.0.0.1:${other}`, ...listeners]}`,
          ...AUTHORIZER,
        ];
    const node = kafkaServer(release, join(folder, 'kafka'), port, [
      ...quorum,
      `log.dirs=${directory}`,
      ...testSettings(1),
      ...settings,
    ]);
    const zooKeeper = release.usesZooKeeper ? zooKeeperServer(release, folder, other) : null;
    return new RealKafka(release, node, zooKeeper);
  }

  /** Exports Pyralog's directories, and configures Kafka with the settings that the command prints. */
  static async onExport(
    release: KafkaRelease,
    folder: string,
    directories: readonly string[],
  ): Promise<RealKafka> {
    const [port, other] = (await freePorts(2)) as [number, number];
    const command = ['dist/pyralog.js', 'export', ...directories, '--to', join(folder, 'exported')];
    const printed = (await runOk(process.execPath, command))
      .replaceAll('localhost:9092', `127.0.0.1:${port}`)
      .replaceAll('localhost:9093', `127.0.0.1:${other}`);
    const settings = [...printed.match(/(?<=^ {2})\S+=.*/gm)!, ...AUTHORIZER];
    return new RealKafka(release, kafkaServer(release, join(folder, 'on-export'), port, settings), null);
  }

  get port(): number {
    return this.#node.port;
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.port}`;
  }

  async format(): Promise<void> {
    if (this.#zooKeeper === null) await formatStorage(this.#release, this.#node, randomId());
  }

  /** Runs it for the time of `use`, and then stops it gracefully. */
  async whileRunning<T>(use: () => Promise<T>): Promise<T> {
    try {
      await this.#zooKeeper?.start();
      await this.#node.start();
      return await use();
    } finally {
      await this.#node.stop();
      await this.#zooKeeper?.stop();
    }
  }
}

/** The arguments that start Pyralog on one of Kafka's directories, whose ACLs need an authorizer. */
export const startArguments = (directory: string, port = 0): string[] => [
  '--host',
  '127.0.0.1',
  '--port',
  String(port),
  '--admin-port',
  '-1',
  '--data-dir',
  directory,
  ...AUTHORIZER.flatMap((setting) => ['--override', setting]),
];

/** Runs Pyralog on a directory for the time of `use`. */
export async function whilePyralogRuns<T>(
  directory: string,
  use: (broker: BrokerProcess) => Promise<T>,
  port = 0,
): Promise<T> {
  const broker = await startBrokerProcess({
    args: startArguments(directory, port),
    timeoutMs: JAVA_WITHIN_MS,
  });
  try {
    return await use(broker);
  } finally {
    await broker.stop();
  }
}

export async function compileJava(name: string): Promise<void> {
  await fetchJars('java');
  const args = ['-cp', join(jarFolder('java'), '*'), '-d', cacheFolder('moving')];
  const file = join(sourceFolder('moving'), `${name}.java`);
  await runOk('javac', ['-J-XX:TieredStopAtLevel=1', ...args, file], { timeoutMs: JAVA_WITHIN_MS });
}

/** The arguments of `java` for a compiled class of this folder, with Kafka's Java client. */
export function javaArguments(name: string): readonly string[] {
  const flags = virtualMachine('java');
  return [...flags.slice(0, -1), flags.at(-1) + delimiter + cacheFolder('moving'), name];
}

/** Returns the output of the class. */
export const runJava = (name: string, args: readonly string[]): Promise<string> =>
  runOk('java', [...javaArguments(name), ...args], { timeoutMs: JAVA_WITHIN_MS });

/** Runs steps of `Moving.java`, and returns their output without the client's warnings. */
export const runSteps = async (address: string, ...steps: readonly string[]): Promise<string> =>
  (await runJava('Moving', [address, ...steps])).replace(/^.*\b(?:WARN|ERROR)\b.*\n/gm, '');
