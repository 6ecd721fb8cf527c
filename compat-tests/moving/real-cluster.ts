/** Three Apache Kafka brokers, and Pyralog in their place. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PeerNode, randomId } from '../../tests/differential/peer';
import { freePorts } from '../../tests/support/ports';
import {
  AUTHORIZER,
  FREQUENT_SNAPSHOTS,
  formatStorage,
  type KafkaRelease,
  kafkaServer,
  testSettings,
  zooKeeperServer,
} from './real-kafka';

export interface ClusterLayout extends KafkaRelease {
  /** Node 4 is then the only voter of a dynamic quorum (KIP-853). Otherwise the brokers are a static one. */
  readonly hasDedicatedController?: boolean;
}

export interface ClusterNode {
  readonly nodeId: number;
  /** Broker 1 has two. */
  readonly directories: readonly string[];
  readonly kafka: PeerNode;
  /** With the node's KRaft settings, and the first of its directories. */
  readonly pyralog: PeerNode;
}

const BROKER_IDS: readonly number[] = [1, 2, 3];
const CONTROLLER_ID = 4;
/** By default a broker that is killed forgets the deletions of records of its last minute. */
const FREQUENT_CHECKPOINTS = 'log.flush.start.offset.checkpoint.interval.ms=200';

export class RealCluster {
  /** The brokers come first. */
  readonly nodes: readonly ClusterNode[];
  readonly #zooKeeper: PeerNode | null;

  private constructor(nodes: readonly ClusterNode[], zooKeeper: PeerNode | null) {
    this.nodes = nodes;
    this.#zooKeeper = zooKeeper;
  }

  /** Configures and formats the nodes. */
  static async create(layout: ClusterLayout, folder: string): Promise<RealCluster> {
    const { hasDedicatedController, usesZooKeeper } = layout;
    const ports = await freePorts(8);
    const [clientPort, controllerPort] = [(id: number) => ports[id - 1]!, (id: number) => ports[id + 3]!];
    const voterIds = hasDedicatedController ? [CONTROLLER_ID] : BROKER_IDS;
    const listenersOf = (id: number): string =>
      [
        ...(id === CONTROLLER_ID ? [] : [`PLAINTEXT://127.0.0.1:${clientPort(id)}`]),
        ...(voterIds.includes(id) ? [`CONTROLLER://127.0.0.1:${controllerPort(id)}`] : []),
      ].join();
    const kraftSettings = (id: number): string[] => [
      `node.id=${id}`,
      `process.roles=${hasDedicatedController ? (id === CONTROLLER_ID ? 'controller' : 'broker') : 'broker,controller'}`,
      'controller.listener.names=CONTROLLER',
      `listeners=${listenersOf(id)}`,
      hasDedicatedController
        ? `controller.quorum.bootstrap.servers=127.0.0.1:${controllerPort(CONTROLLER_ID)}`
        : `controller.quorum.voters=${voterIds.map((voter) => `${voter}@127.0.0.1:${controllerPort(voter)}`)}`,
      FREQUENT_SNAPSHOTS,
      ...AUTHORIZER,
    ];
    const zooKeeperPort = controllerPort(CONTROLLER_ID);
    const zooKeeperSettings = (id: number): string[] => [
      `broker.id=${id}`,
      `zookeeper.connect=127.0.0.1:${zooKeeperPort}`,
      `listeners=PLAINTEXT://127.0.0.1:${clientPort(id)}`,
    ];
    const nodes = [...new Set([...BROKER_IDS, ...voterIds])].map((nodeId) => {
      const home = join(folder, `node-${nodeId}`);
      const directories = (nodeId === 1 ? ['data', 'more'] : ['data']).map((name) => join(home, name));
      const settings = (own: readonly string[], logDirs: readonly string[]): string[] => [
        ...own,
        ...testSettings(3),
        'min.insync.replicas=2',
        `log.dirs=${logDirs}`,
      ];
      const port = nodeId === CONTROLLER_ID ? controllerPort(nodeId) : clientPort(nodeId);
      const own = usesZooKeeper ? zooKeeperSettings(nodeId) : kraftSettings(nodeId);
      const kafka = kafkaServer(layout, home, port, settings([...own, FREQUENT_CHECKPOINTS], directories));
      const file = join(home, 'pyralog.properties');
      writeFileSync(file, settings(kraftSettings(nodeId), directories.slice(0, 1)).join('\n'));
      const pyralog = new PeerNode('Pyralog', [process.execPath, 'dist/pyralog.js', 'start'], file, port);
      return { nodeId, directories, kafka, pyralog };
    });
    if (usesZooKeeper) return new RealCluster(nodes, zooKeeperServer(layout, folder, zooKeeperPort));
    const clusterId = randomId();
    const quorumOf = (nodeId: number): string[] =>
      hasDedicatedController ? [nodeId === CONTROLLER_ID ? '--standalone' : '--no-initial-controllers'] : [];
    await Promise.all(
      nodes.map(({ kafka, nodeId }) => formatStorage(layout, kafka, clusterId, quorumOf(nodeId))),
    );
    return new RealCluster(nodes, null);
  }

  /** Of brokers 1 and 2. */
  get bootstrap(): string {
    return this.nodes
      .slice(0, 2)
      .map(({ kafka }) => `127.0.0.1:${kafka.port}`)
      .join();
  }

  /** Runs Kafka for the time of `use`. Then it stops the nodes one by one, or kills them all at once. */
  async whileKafkaRuns<T>(end: 'stop' | 'kill', use: () => Promise<T>): Promise<T> {
    const servers = this.nodes.map(({ kafka }) => kafka);
    try {
      await this.#zooKeeper?.start();
      await Promise.all(servers.map((server) => server.start()));
      const result = await use();
      for (const server of end === 'stop' ? servers : []) await server.stop();
      return result;
    } finally {
      await Promise.all(servers.map((server) => server.kill()));
      await this.#zooKeeper?.stop();
    }
  }

  async whilePyralogRuns<T>(use: () => Promise<T>): Promise<T> {
    const servers = this.nodes.map(({ pyralog }) => pyralog);
    try {
      await Promise.all(servers.map((server) => server.start()));
      return await use();
    } finally {
      await Promise.all(servers.map((server) => server.kill()));
    }
  }
}
