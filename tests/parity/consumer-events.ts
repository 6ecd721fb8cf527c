/**
 * One list of events that happen, in this order, while consumers follow the topic `orders`. The parity test runs it through
 * our front ends, and the suite `consumer-events` of compat-tests beside Kafka's console consumer.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { commitOffsets } from '../../src/client/admin/groups';
import {
  alterTopic,
  createPartitions,
  createTopic,
  deleteRecords,
  deleteTopics,
} from '../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { TransactionSession } from '../../src/client/produce/transaction-session';
import { Broker } from '../../src/embedded';
import { waitUntil } from '../support/wait';

/** The values that a consumer must print because of an event. */
export interface Expected {
  readonly values: readonly string[];
  /** Only for a consumer of the pattern `orders.*`. */
  readonly matching?: readonly string[];
  /** Only for a consumer that reads uncommitted records. */
  readonly aborted?: readonly string[];
}

export interface ConsumerEvent extends Expected {
  readonly name: string;
  /** No group can commit until the next event. */
  readonly blocksCommits?: boolean;
  /** Kafka's consumer keeps its position by the topic's name, so only the last value is certain to arrive. */
  readonly kafkaMaySkip?: boolean;
  apply(site: Site): Promise<unknown>;
}

const setMinInSync = ({ cluster }: Site, value: string) =>
  alterTopic(cluster, '__consumer_offsets', [{ operation: 'set', key: 'min.insync.replicas', value }]);

/** More records than the first topic of the name has in partition 0. */
const RECREATED = Array.from({ length: 12 }, (_, index) => `recreated-${index}`);

export const consumerEvents: readonly ConsumerEvent[] = [
  // `Site.start` has trimmed the log past the offset of each group.
  { name: 'a trimmed log', values: ['kept'], apply: (site) => site.write(['kept']) },
  {
    name: 'a new partition',
    values: ['in-new-partition'],
    apply: async (site) => {
      await createPartitions(site.cluster, 'orders', 2, [[site.broker.nodes[2]!.nodeId]]);
      await site.write(['in-new-partition'], { partition: 1 });
    },
  },
  {
    name: 'a new topic that matches the pattern',
    values: ['after-new-topic'],
    matching: ['in-new-topic'],
    apply: async (site) => {
      for (const name of ['other', 'orders-eu']) await site.create(name);
      await site.write(['unrelated'], { topic: 'other' });
      await site.write(['in-new-topic'], { topic: 'orders-eu' });
      await site.write(['after-new-topic']);
    },
  },
  {
    name: 'an aborted transaction',
    values: ['after-abort'],
    aborted: ['aborted'],
    apply: async (site) => {
      await site.write(['aborted'], {
        transaction: await TransactionSession.open(site.cluster, 'tx', 600_000),
      });
      // The next session of the id aborts the transaction.
      await TransactionSession.open(site.cluster, 'tx', 600_000);
      await site.write(['after-abort']);
    },
  },
  {
    name: 'an offline leader',
    values: ['beside-offline'],
    apply: async (site) => {
      await site.broker.nodes[2]!.stop();
      await site.write(['beside-offline']);
    },
  },
  {
    name: 'a cluster below min.insync.replicas',
    values: ['uncommitted'],
    blocksCommits: true,
    apply: async (site) => {
      await setMinInSync(site, '3');
      await site.write(['uncommitted']);
    },
  },
  {
    name: 'the return of the leader',
    values: ['after-return'],
    apply: async (site) => {
      await site.broker.nodes[2]!.start();
      await setMinInSync(site, '2');
      await site.write(['after-return'], { partition: 1 });
    },
  },
  {
    name: 'a recreated topic',
    values: RECREATED,
    kafkaMaySkip: true,
    apply: async (site) => {
      await deleteTopics(site.cluster, ['orders']);
      await site.create('orders');
      await site.write(RECREATED);
    },
  },
];

export interface Reads {
  readonly hasPattern?: boolean;
  readonly isUncommitted?: boolean;
}

/** Sorted, because the order between partitions is not defined. */
export const valuesFor = (events: readonly Expected[], { hasPattern, isUncommitted }: Reads): string[] =>
  events
    .flatMap(({ aborted = [], matching = [], values }) => [
      ...values,
      ...(hasPattern ? matching : []),
      ...(isUncommitted ? aborted : []),
    ])
    .sort();

/** Three brokers, and the consumer processes that read from them. */
export class Site {
  readonly cluster: Cluster;
  readonly #children: ChildProcess[] = [];

  private constructor(readonly broker: Broker) {
    const bootstrap = parseBootstrap(broker.bootstrapServers)!;
    this.cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 60_000 });
  }

  static async start(groups: readonly string[]): Promise<Site> {
    const config = { 'auto.create.topics.enable': false, 'offsets.topic.num.partitions': 1 };
    const site = new Site(await Broker.start({ nodes: 3, rest: true, config }));
    const { cluster } = site;
    await site.create('orders');
    await site.write(['trimmed']);
    for (const group of groups)
      await commitOffsets(cluster, group, [{ topic: 'orders', partition: 0, offset: 0 }]);
    await deleteRecords(cluster, await cluster.topic('orders'), new Map([[0, 1]]));
    return site;
  }

  /** The topic's only partition is on the first broker, which never stops. */
  async create(name: string): Promise<void> {
    const assignments = [[this.broker.nodes[0]!.nodeId]];
    await createTopic(
      this.cluster,
      { name, partitions: -1, replicationFactor: -1, configs: [], assignments },
      false,
    );
  }

  async write(
    values: readonly string[],
    {
      partition = 0,
      topic = 'orders',
      ...more
    }: { partition?: number; topic?: string; transaction?: TransactionSession } = {},
  ): Promise<void> {
    const { cluster } = this;
    await waitUntil(
      'a leader',
      async () => (await cluster.topic(topic, false, [partition])).partitions[partition],
    );
    const options = { topic, partition, acks: -1, compression: 0, allowAutoTopicCreation: false } as const;
    const producer = new Producer(cluster, { ...options, ...more });
    await producer.start();
    await producer.write(
      values.map((value) => ({ timestamp: Date.now(), key: null, value: Buffer.from(value) })),
    );
  }

  run(program: string, args: readonly string[]) {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#children.push(child);
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const)
      child[name].on('data', (chunk) => {
        output[name] += chunk;
      });
    const values = (): string[] => output.stdout.split('\n').slice(0, -1).sort();
    return { child, output, values, exitCode: once(child, 'close').then(([code]) => code as number | null) };
  }

  /** Runs a command line of `pyralog` against the brokers. */
  runOwn(line: string) {
    const address = [line.startsWith('kafka-') ? '--bootstrap-server' : '-b', this.broker.bootstrapServers];
    return this.run(process.execPath, ['dist/pyralog.js', ...line.split(' '), ...address]);
  }

  async stop(): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL');
    this.cluster.destroy();
    await this.broker.stop();
  }
}
