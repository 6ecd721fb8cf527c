/** The brokers of one measurement, each on a modelled volume. They are removed when it ends. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { createTopic, type NewTopic } from '../../../src/client/admin/topics';
import type { Cluster } from '../../../src/client/cluster';
import { waitUntil } from '../../support/wait';
import { folder, LOOPBACK, type Machines, Nodes, startFloor } from '../brokers';
import { generate } from '../generator';
import { clusterAt } from '../group-load';
import { KafkaCluster } from '../kafka';
import type { Figures } from '../turns';
import { defer } from './cleanup';
import { type Limits, Volume } from './volume';

/** `synced` is Kafka with an fsync for every batch. */
export const SIDES = ['floor', 'ours', 'earlier', 'synced', 'kafka'] as const;
export type Side = (typeof SIDES)[number];

export interface Subject {
  readonly side: Side;
  /** The build of Pyralog, for `ours` and `earlier`. */
  readonly program: string;
}

export interface Shape {
  readonly count?: number;
  readonly settings?: readonly string[];
  readonly machines?: Machines;
}

/** Nodes are numbered from 1. */
interface Processes {
  readonly addresses: string;
  readonly pids: readonly number[];
  start(ids?: readonly number[]): Promise<unknown>;
  end(signal: NodeJS.Signals, ids?: readonly number[]): Promise<void>;
}

/** The memory of a broker in the Helm chart. */
const OWN_SETTINGS = ['total.memory.bytes=536870912'];
const LOAD_TIMEOUT_MS = 600_000;
export const POLLING = { timeoutMs: 180_000, intervalMs: 100 } as const;

export const isKafka = (side: Side): boolean => side === 'kafka' || side === 'synced';

export class Deployment {
  readonly cluster: Cluster;

  /** The volumes have no limits yet, so that the preparation is quick. */
  static async start({ program, side }: Subject, shape: Shape = {}): Promise<Deployment> {
    const { count = 1, machines = LOOPBACK, settings = [] } = shape;
    const data = randomUUID();
    const volumes: Volume[] = [];
    const mount = async (pathOf: (id: number) => string): Promise<void> => {
      for (let id = 1; id <= count; id++) volumes.push(await Volume.create(pathOf(id)));
    };
    let processes: Processes;
    if (side === 'floor') {
      await mount(() => join(folder, data));
      const floor = await startFloor(undefined, volumes[0]!.path);
      processes = { ...floor, start: async () => {}, end: floor.kill };
    } else if (isKafka(side)) {
      await mount((id) => KafkaCluster.dataFolder(data, id));
      const flush = side === 'synced' ? ['log.flush.interval.messages=1'] : [];
      processes = await KafkaCluster.create(data, count, [...settings, ...flush], undefined, machines);
    } else {
      const nodes = await Nodes.place(data, count, [...OWN_SETTINGS, ...settings], count, program);
      nodes.machines = machines;
      await mount((id) => nodes.folder(id));
      processes = nodes;
    }
    defer(() => processes.end('SIGKILL'));
    await processes.start();
    const deployment = new Deployment(processes, volumes);
    await deployment.untilInSync();
    return deployment;
  }

  private constructor(
    readonly processes: Processes,
    readonly volumes: readonly Volume[],
  ) {
    this.cluster = clusterAt(processes.addresses);
    defer(() => this.cluster.close());
  }

  /** That of node 1. */
  get volume(): Volume {
    return this.volumes[0]!;
  }

  async limit(limits: Limits): Promise<void> {
    await Promise.all(this.volumes.map((volume) => volume.limit(limits)));
  }

  /** By default, every node has a replica. */
  async createTopic(name: string, partitions: number, more: Partial<NewTopic> = {}): Promise<void> {
    const size = more.assignments
      ? { partitions: -1, replicationFactor: -1 }
      : { partitions, replicationFactor: this.volumes.length };
    await createTopic(this.cluster, { name, configs: [], ...size, ...more }, false);
    await this.untilInSync([name]);
  }

  /** Waits until all brokers are registered, and these topics have their leaders and all their replicas. */
  async untilInSync(names: readonly string[] = []): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      const { brokers, topics } = await this.cluster.describe(names);
      const isWhole = topics.every(
        ({ partitions }) =>
          partitions.length > 0 &&
          partitions.every((one) => one.leaderId >= 0 && one.inSyncReplicas.length === one.replicas.length),
      );
      return isWhole && brokers.length === this.volumes.length;
    };
    await waitUntil('all brokers and replicas', isReady, POLLING);
  }

  /** Runs a command line of the load generator. */
  load(line: string): Promise<Figures> {
    return generate(line.split(' '), this.processes, LOAD_TIMEOUT_MS);
  }

  /** Writes records of 10 kB, with each key twice. */
  async fill(topic: string, sizeMb: number): Promise<void> {
    const keys = Math.ceil(50 * sizeMb);
    const sizes = '--record-size 10000 --batch-bytes 64K --buffered 500';
    await this.load(`produce --topic ${topic} --records ${2 * keys} --keys ${keys} ${sizes} --duration 10m`);
  }
}
