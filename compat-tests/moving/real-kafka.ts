/** A single Apache Kafka broker from Maven Central, and Java programs that talk to a broker. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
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
  static async create(release: KafkaRelease, folder: string, directory: string): Promise<RealKafka> {
    const [port, other] = (await freePorts(2)) as [number, number];
    const nodeOf = (name: string, main: string, listens: number, settings: readonly string[]): PeerNode => {
      const file = join(folder, name, 'server.properties');
      mkdirSync(join(folder, name), { recursive: true });
      writeFileSync(file, settings.join('\n'));
      return new PeerNode(name, ['java', ...virtualMachine(release.jars, 512), main], file, listens);
    };
    const quorum = release.usesZooKeeper
      ? ['broker.id=1', `zookeeper.connect=127.0.0.1:${other}`, `listeners=PLAINTEXT://127.0.0.1:${port}`]
      : [
          'node.id=1',
          'process.roles=broker,controller',
          'controller.listener.names=CONTROLLER',
          `controller.quorum.voters=1@127.0.0.1:${other}`,
          `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${other}`,
          ...AUTHORIZER,
        ];
    const node = nodeOf('kafka', 'kafka.Kafka', port, [
      ...quorum,
      `log.dirs=${directory}`,
      ...['offsets.topic', 'transaction.state.log'].flatMap((topic) => [
        `${topic}.replication.factor=1`,
        `${topic}.num.partitions=3`,
      ]),
      'transaction.state.log.min.isr=1',
      'group.initial.rebalance.delay.ms=0',
      'log.cleaner.backoff.ms=200',
      'log.cleaner.dedupe.buffer.size=2000000',
    ]);
    const zooKeeper = release.usesZooKeeper
      ? nodeOf('zookeeper', 'org.apache.zookeeper.server.ZooKeeperServerMain', other, [
          `dataDir=${join(folder, 'zookeeper')}`,
          'admin.enableServer=false',
          'clientPortAddress=127.0.0.1',
          `clientPort=${other}`,
        ])
      : null;
    return new RealKafka(release, node, zooKeeper);
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.#node.port}`;
  }

  async format(): Promise<void> {
    if (this.#zooKeeper !== null) return;
    const args = ['kafka.tools.StorageTool', 'format', '-t', randomId(), '-c', this.#node.file];
    await runOk('java', [...virtualMachine(this.#release.jars), ...args], { timeoutMs: JAVA_WITHIN_MS });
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

/** Runs Pyralog on a directory for the time of `use`. */
export async function whilePyralogRuns<T>(
  directory: string,
  use: (broker: BrokerProcess) => Promise<T>,
  port = 0,
): Promise<T> {
  const settings = AUTHORIZER.flatMap((setting) => ['--override', setting]);
  const args = ['--host', '127.0.0.1', '--port', String(port), '--admin-port', '-1', '--data-dir', directory];
  const broker = await startBrokerProcess({ args: [...args, ...settings], timeoutMs: JAVA_WITHIN_MS });
  try {
    return await use(broker);
  } finally {
    await broker.stop();
  }
}

export async function compileJava(name: string): Promise<void> {
  await fetchJars('java');
  const args = ['-cp', join(jarFolder('java'), '*'), '-proc:none', '-d', cacheFolder('moving')];
  const file = join(sourceFolder('moving'), `${name}.java`);
  await runOk('javac', ['-J-XX:TieredStopAtLevel=1', ...args, file], { timeoutMs: JAVA_WITHIN_MS });
}

/** Runs a compiled class of this folder with Kafka's Java client, and returns its output. */
export function runJava(name: string, args: readonly string[]): Promise<string> {
  const flags = virtualMachine('java');
  const classPath = flags.at(-1) + delimiter + cacheFolder('moving');
  return runOk('java', [...flags.slice(0, -1), classPath, name, ...args], { timeoutMs: JAVA_WITHIN_MS });
}
