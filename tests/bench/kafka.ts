/** Apache Kafka as the benchmarks run it: its default settings, and the JVM flags of its own start script. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { MetadataRequest, MetadataResponse } from '../../protocol';
import { alterConfigs, describeConfigs, ResourceType } from '../../src/client/admin/configs';
import { ClientConnection } from '../../src/client/connection';
import { fetchKafka, formatKafka, kafkaNode, killOnFailure, PeerNode, randomId } from '../differential/peer';
import { freePort, freePorts } from '../support/ports';
import { waitUntil } from '../support/wait';
import { type Brokers, folder, LOOPBACK, type Machines } from './brokers';
import { clusterAt } from './group-load';

/** The heap of `kafka-server-start.sh` and the performance flags of `kafka-run-class.sh`. */
export const JVM_FLAGS = [
  '-Xms1g',
  '-Xmx1g',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
];
const PROBE_TIMEOUT_MS = 1_000;

/** With its version, for the tables. Downloads Kafka if necessary. @throws NoPeerError */
export const nameOfKafka = async (): Promise<string> => `Kafka ${await fetchKafka()}`;

/** The settings that all nodes share. Every voter has a replica of each topic. */
function clusterSettings(controllers: readonly string[]): readonly string[] {
  const replicas = controllers.length;
  const minIsr = Math.min(2, replicas);
  return [
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'controller.listener.names=CONTROLLER',
    `controller.quorum.bootstrap.servers=${controllers.join()}`,
    `default.replication.factor=${replicas}`,
    `min.insync.replicas=${minIsr}`,
    `offsets.topic.replication.factor=${replicas}`,
    `transaction.state.log.replication.factor=${replicas}`,
    `transaction.state.log.min.isr=${minIsr}`,
    `share.coordinator.state.topic.replication.factor=${replicas}`,
    `share.coordinator.state.topic.min.isr=${minIsr}`,
    'unstable.api.versions.enable=false',
    'unstable.feature.versions.enable=false',
  ];
}

/** Whether a new connection gets an ApiVersions response, and Metadata with a controller and enough brokers. */
async function isReady(host: string, port: number, brokerCount: number): Promise<boolean> {
  const options = { clientId: 'probe', timeoutMs: PROBE_TIMEOUT_MS };
  const connection = await ClientConnection.open({ host, port }, options);
  try {
    const exchange = { request: MetadataRequest, response: MetadataResponse };
    const { brokers, controllerId } = await connection.send(exchange, { topics: [] });
    return brokers.length >= brokerCount && controllerId >= 0;
  } finally {
    connection.close();
  }
}

interface KafkaMachines extends Machines {
  readonly advertisedHost?: string;
  readonly jvmFlags?: readonly string[];
}

/** Nodes that are both broker and controller, and brokers that are added later. Numbered from 1. */
export class KafkaCluster implements Brokers {
  /** Of the voters. */
  readonly addresses: string;
  readonly #data: string;
  readonly #machines: KafkaMachines;
  readonly #clusterId = randomId();
  readonly #settings: readonly string[];
  readonly #nodes: PeerNode[] = [];

  /**
   * Configures and formats a cluster, without starting it.
   *
   * @param data  Name of a folder for the data.
   * @param ports  The client port and the controller port of each node in turn.
   */
  static async create(
    data: string,
    count: number,
    overrides: readonly string[] = [],
    ports?: readonly number[],
    machines: KafkaMachines = LOOPBACK,
  ): Promise<KafkaCluster> {
    await fetchKafka();
    const all = ports ?? (await freePorts(2 * count));
    const clientPorts = all.filter((_, at) => at % 2 === 0);
    const controllers = all
      .filter((_, at) => at % 2 === 1)
      .map((port, at) => `${machines.hostOf(at + 1)}:${port}`);
    const cluster = new KafkaCluster(
      data,
      clientPorts,
      [...clusterSettings(controllers), ...overrides],
      machines,
    );
    const files = clientPorts.map((port, at) => cluster.#configure(port, controllers[at]).file);
    await formatKafka(files, cluster.#clusterId, controllers);
    return cluster;
  }

  static dataFolder(data: string, id: number): string {
    return join(folder, data, `node-${id}`, 'data');
  }

  private constructor(
    data: string,
    clientPorts: readonly number[],
    settings: readonly string[],
    machines: KafkaMachines,
  ) {
    this.addresses = clientPorts.map((port, at) => `${machines.hostOf(at + 1)}:${port}`).join();
    this.#data = data;
    this.#machines = machines;
    this.#settings = settings;
  }

  get pids(): readonly number[] {
    return this.#nodes.map((node) => node.process.child.pid!);
  }

  /**
   * Starts these nodes or all, on the data that they have.
   *
   * @returns Milliseconds from spawning the JVMs until each node is ready, polled every 5 ms.
   */
  start(ids?: readonly number[]): Promise<number> {
    return this.#start(this.#nodesOf(ids));
  }

  /** Sends the signal to these nodes or to all, and waits until they have exited. */
  async end(signal: NodeJS.Signals, ids?: readonly number[]): Promise<void> {
    await Promise.all(this.#nodesOf(ids).map((node) => node.process.kill(signal)));
  }

  #nodesOf(ids: readonly number[] | undefined): readonly PeerNode[] {
    return ids?.map((id) => this.#nodes[id - 1]!) ?? this.#nodes;
  }

  /** Kills a node, unless it is dead already, and starts it again. */
  async restart(id: number): Promise<void> {
    const node = this.#nodes[id - 1]!;
    await node.kill();
    await this.#start([node]);
  }

  /** Adds a broker that is not a controller. */
  async addBroker(): Promise<void> {
    const node = this.#configure(await freePort());
    await formatKafka([node.file], this.#clusterId, []);
    await this.#start([node]);
  }

  async kill(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()));
  }

  /** The data is discarded, so there is no need for a graceful stop, in which the last node waits for a quorum. */
  async stop(): Promise<void> {
    await this.kill();
    rmSync(join(folder, this.#data), { recursive: true, force: true });
  }

  #start(nodes: readonly PeerNode[]): Promise<number> {
    return killOnFailure(nodes, async () => {
      const count = this.#nodes.length;
      const hostOf = (node: PeerNode): string => this.#machines.hostOf(this.#nodes.indexOf(node) + 1);
      const startMs = performance.now();
      await Promise.all(
        nodes.map((node) =>
          node
            .spawn()
            .waitUntil(`metadata with ${count} broker(s)`, () => isReady(hostOf(node), node.port, count)),
        ),
      );
      return performance.now() - startMs;
    });
  }

  #configure(port: number, controller?: string): PeerNode {
    const id = this.#nodes.length + 1;
    const data = KafkaCluster.dataFolder(this.#data, id);
    const home = dirname(data);
    const listener = `PLAINTEXT://${this.#machines.hostOf(id)}:${port}`;
    const roles =
      controller === undefined
        ? ['process.roles=broker', `listeners=${listener}`]
        : ['process.roles=broker,controller', `listeners=${listener},CONTROLLER://${controller}`];
    const { advertisedHost = this.#machines.hostOf(id), jvmFlags = [] } = this.#machines;
    const own = [
      `node.id=${id}`,
      `advertised.listeners=PLAINTEXT://${advertisedHost}:${port}`,
      `log.dirs=${data}`,
    ];
    const file = join(home, 'server.properties');
    mkdirSync(home, { recursive: true });
    // The last line with a key wins.
    writeFileSync(file, [...roles, ...own, ...this.#settings, ''].join('\n'));
    const { command, name } = kafkaNode([...JVM_FLAGS, ...jvmFlags], file, port);
    const node = new PeerNode(name, [...this.#machines.enter(id), ...command], file, port);
    this.#nodes.push(node);
    return node;
  }
}

/** Creates a cluster and waits until it is ready. */
export async function startKafka(...args: Parameters<typeof KafkaCluster.create>): Promise<KafkaCluster> {
  const cluster = await KafkaCluster.create(...args);
  await cluster.start();
  return cluster;
}

/** Changes a dynamic setting of all brokers, and waits until each has it. null restores the default. */
export async function setKafkaDefault(
  { addresses }: Brokers,
  key: string,
  value: string | null,
): Promise<void> {
  const cluster = clusterAt(addresses);
  const change = { operation: value === null ? 'delete' : 'set', key, value } as const;
  const valueAt = async (id: number): Promise<string | null> => {
    const [configs] = await describeConfigs(cluster, [{ type: ResourceType.broker, name: String(id) }]);
    return configs!.find(({ name }) => name === key)!.value;
  };
  try {
    const before = await valueAt(1);
    await alterConfigs(cluster, { type: ResourceType.broker, name: '' }, [change]);
    for (let id = 1; id <= addresses.split(',').length; id++)
      await waitUntil(`Kafka ${id} to apply ${key}`, async () =>
        value === null ? (await valueAt(id)) !== before : (await valueAt(id)) === value,
      );
  } finally {
    await cluster.close();
  }
}
