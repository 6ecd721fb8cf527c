/** A cluster of this broker and one of Apache Kafka, each changed in the way of its operators. */
import { runOk } from '../../../compat-tests/process';
import { describeLayout, electPreferredLeaders, reassign } from '../../../src/client/admin/membership';
import { waitUntil } from '../../support/wait';
import { Nodes, PROGRAM } from '../brokers';
import { clusterAt } from '../group-load';
import { startKafka } from '../kafka';

/** Three brokers that vote, and room for a fourth. */
export interface ChangingCluster {
  /** Of the first three. */
  readonly addresses: string;
  pid(id: number): number;
  /** Seconds of load in which it gets over a broker that is killed after 2. */
  readonly failoverS: number;
  /** Starts broker 4, which gets no replicas yet. */
  startFourth(): Promise<void>;
  /** Resolves when an empty broker has its share of the replicas. */
  fill(id: number): Promise<void>;
  /** Resolves when the broker has no replicas. */
  drain(id: number): Promise<void>;
  /** Starts a broker that was killed. */
  restart(id: number): Promise<void>;
  remove(): Promise<void>;
}

/** @param data  Name of a folder for the data. */
export type StartCluster = (data: string) => Promise<ChangingCluster>;

const MOVED_WITHIN_MS = 1_800_000;

export const ofOurs: StartCluster = async (data) => {
  const nodes = await Nodes.place(data, 4, ['cluster.balance=false'], 3);
  const started = [1, 2, 3];
  await nodes.start(started);
  // The start of the command must not take the brokers' cores: an operator has a machine of their own.
  const operate = async (word: string, id: number): Promise<void> => {
    const command = [process.execPath, PROGRAM, 'cluster', word, String(id), '-b', nodes.address(1)];
    await runOk('nice', ['-n', '19', ...command], { timeoutMs: MOVED_WITHIN_MS });
  };
  return {
    addresses: started.map((id) => nodes.address(id)).join(),
    pid: (id) => nodes.pid(id),
    failoverS: 4,
    startFourth: () => nodes.start([4]),
    fill: (id) => operate('add', id),
    drain: (id) => operate('drain', id),
    async restart(id) {
      await nodes.end('SIGKILL', [id]);
      await nodes.start([id]);
    },
    remove: () => nodes.remove(),
  };
};

/** Replicas move by the requests of `kafka-reassign-partitions`, without a throttle and as few as will do. */
export const ofKafka: StartCluster = async (data) => {
  const kafka = await startKafka(data, 3, ['min.insync.replicas=1', 'log.segment.delete.delay.ms=0']);
  return {
    addresses: kafka.addresses,
    pid: (id) => kafka.pids[id - 1]!,
    failoverS: 16,
    startFourth: () => kafka.addBroker(),
    // Three of four partitions give up one replica, each time another one.
    fill: (id) =>
      moveAll(kafka.addresses, (replicas, index) => replicas.map((old, at) => (at === index % 4 ? id : old))),
    drain: (id) =>
      moveAll(kafka.addresses, (replicas) => {
        const free = [1, 2, 3, 4].find((each) => !replicas.includes(each))!;
        return replicas.map((old) => (old === id ? free : old));
      }),
    restart: (id) => kafka.restart(id),
    remove: () => kafka.stop(),
  };
};

async function moveAll(
  addresses: string,
  targetOf: (replicas: readonly number[], index: number) => readonly number[],
): Promise<void> {
  const cluster = clusterAt(addresses);
  const { partitions } = await describeLayout(cluster);
  const moves = partitions
    .map(({ name, index, replicas }) => ({ name, index, replicas, target: targetOf(replicas, index) }))
    .filter(({ replicas, target }) => target.join() !== replicas.join());
  await Promise.all(moves.map(({ name, index, target }) => reassign(cluster, name, index, target)));
  const areMoved = async (): Promise<boolean> => {
    const { topics } = await cluster.describe(null);
    const replicasOf = (name: string, index: number) =>
      topics.find((topic) => topic.name === name)!.partitions.find((each) => each.index === index)!.replicas;
    return moves.every(({ name, index, target }) => replicasOf(name, index).join() === target.join());
  };
  await waitUntil('Kafka to move the replicas', areMoved, { timeoutMs: MOVED_WITHIN_MS, intervalMs: 250 });
  await electPreferredLeaders(cluster);
  await cluster.close();
}
