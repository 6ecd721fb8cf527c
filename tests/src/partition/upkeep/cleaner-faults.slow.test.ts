import { ErrorCode } from '../../../../protocol';
import { buildBatch, buildEndMarker } from '../../../../protocol/batch';
import { SINGLE_BROKER_GUARD } from '../../../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { Cleaner } from '../../../../src/partition/upkeep/cleaner';
import { cleanerSettingsOf } from '../../../../src/partition/upkeep/cleaning';
import { SeededRandom } from '../../../sim/random';
import { CommittedReader } from '../../../support/committed-reader';
import { lineLogger, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { TOPIC_ID } from '../../../support/partition-world';

const NODES = [1, 2, 3];
const config = topicConfig({
  'cleanup.policy': 'compact',
  'segment.bytes': '600',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '50',
  'min.compaction.lag.ms': '100',
});
const settings = cleanerSettingsOf(
  defaultBrokerConfig({ 'log.cleaner.backoff.ms': '50', 'log.cleaner.io.max.bytes.per.second': '30000' }),
);

interface Written {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

/** A producer whose transaction, if it has one, is open. */
interface Producer {
  readonly id: number;
  sequence: number;
  open: Written[] | null;
}

/** A compacted partition on three brokers with a cleaner each, and the last committed value of each key. */
class CleanedPartition {
  readonly cluster: PartitionCluster;
  readonly random: SeededRandom;
  readonly lines: string[] = [];
  /** In the order of their commits. */
  readonly committed: Written[] = [];
  readonly producers: readonly Producer[] = [0, 1, 2].map((id) => ({ id, sequence: 0, open: null }));
  readonly #cleaners = new Map<number, Cleaner>();
  writtenCount = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.cluster = new PartitionCluster({ seed, journalFileSizeBytes: 1 << 13 });
    this.cluster.create(0, { config });
    for (const id of NODES) this.clean(id);
    this.cluster.elected();
  }

  clean(id: number): void {
    const node = this.cluster.node(id);
    const cleaner = new Cleaner({
      guard: SINGLE_BROKER_GUARD,
      host: node.machine.host,
      replicas: () => [node.partitions?.get(TOPIC_ID, 0)].filter((replica) => replica !== undefined),
      bounds: node.partitions!.compactionBounds,
      settings: () => settings,
      logger: lineLogger(this.lines),
    });
    cleaner.start();
    this.#cleaners.set(id, cleaner);
  }

  stop(id: number): void {
    const { cluster, random } = this;
    if (random.chance(0.5)) cluster.crash(id, random.pick(['power', 'process']));
    else {
      this.#cleaners.get(id)!.close();
      cluster.stop(id);
    }
  }

  start(id: number): void {
    this.cluster.start(id, () => this.clean(id));
    this.cluster.until(() => this.cluster.node(id).isRunning);
  }

  write(leader: PartitionReplica): void {
    const { cluster, random } = this;
    const producer = random.pick(this.producers);
    if (producer.open !== null && random.chance(0.4)) return this.#end(leader, producer);
    if (producer.open === null && random.chance(0.3)) producer.open = [];
    const isTransactional = producer.open !== null;
    const timestamp = cluster.scheduler.nowMs;
    const key = `k${random.below(6)}`;
    const value = random.chance(0.15) ? null : `${++this.writtenCount}`;
    const batch = buildBatch({
      records: [{ timestamp, key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }],
      producerId: producer.id,
      producerEpoch: 0,
      baseSequence: producer.sequence++,
      isTransactional,
    });
    const { baseOffset, errorCode } = cluster.append(leader, batch);
    expect(errorCode).toBe(ErrorCode.NONE);
    const written = { offset: baseOffset, key, value };
    if (producer.open === null) this.committed.push(written);
    else producer.open.push(written);
  }

  #end(leader: PartitionReplica, producer: Producer): void {
    const { cluster, random } = this;
    const isCommit = random.chance(0.5);
    const marker = { producerId: producer.id, producerEpoch: 0, coordinatorEpoch: 0, isCommit };
    const batch = buildEndMarker({ ...marker, timestampMs: cluster.scheduler.nowMs });
    expect(cluster.append(leader, batch, { origin: 'coordinator' }).errorCode).toBe(ErrorCode.NONE);
    if (isCommit) this.committed.push(...producer.open!);
    producer.open = null;
  }

  /** What a reader of committed records makes of the whole partition: the number of records, and its table. */
  read(replica: PartitionReplica) {
    const table = new Map<string, string>();
    let count = 0;
    let abortedCount = 0;
    const reader = new CommittedReader(({ key, value }, isCommitted) => {
      count++;
      if (!isCommitted) return;
      if (value === null) table.delete(String(key));
      else table.set(String(key), String(value));
    });
    for (let offset = 0; offset >= 0 && offset < replica.lastStableOffset;) {
      const request = { isolation: 'read_committed', readsFollowers: true } as const;
      const outcome = this.cluster.fetch(replica, offset, request);
      expect(outcome.errorCode).toBe(ErrorCode.NONE);
      abortedCount += outcome.abortedTransactions!.length;
      offset = reader.take(outcome);
      outcome.release();
    }
    // Otherwise the marker may follow the first open transaction.
    if (replica.lastStableOffset === replica.highWatermark) expect(reader.abortedCount).toBe(0);
    return { count, table, abortedCount };
  }

  /** The last committed value of each key, as far as readers may see. */
  expected(leader: PartitionReplica): ReadonlyMap<string, string> {
    const visible = this.committed.filter(({ offset }) => offset < leader.lastStableOffset);
    const last = new Map(
      visible.sort((one, other) => one.offset - other.offset).map((one) => [one.key, one]),
    );
    return new Map([...last.values()].flatMap(({ key, value }) => (value === null ? [] : [[key, value]])));
  }

  endAll(leader: PartitionReplica): void {
    for (const producer of this.producers) if (producer.open !== null) this.#end(leader, producer);
  }

  /** Reads from all replicas, once they have the same log. */
  check(round: number): void {
    this.level();
    for (const id of NODES) {
      const replica = this.cluster.replica(id);
      expect([round, id, this.read(replica).table]).toEqual([round, id, this.expected(replica)]);
    }
  }

  /** Runs events until all replicas have the same log. */
  level(): PartitionReplica {
    const { cluster } = this;
    const isLevel = (): boolean => {
      const leader = cluster.leader();
      return (
        leader !== undefined &&
        NODES.every(
          (id) => cluster.node(id).isRunning && cluster.replica(id).highWatermark === leader.endOffset,
        )
      );
    };
    cluster.until(isLevel);
    return cluster.leader()!;
  }
}

// What compaction removes is gone. It must leave the last committed value of each key, nothing that was aborted may come
// back, and a broker that was away for a moment must find the entries that follow its own.
test.each([1, 2, 3])('readers find the last committed value of each key (seed %i)', (seed) => {
  const partition = new CleanedPartition(seed);
  const { cluster, random } = partition;
  for (let round = 0; round < 12; round++) {
    const away = random.pick([0, ...NODES]);
    const isStopped = random.chance(0.5);
    if (away > 0 && isStopped) partition.stop(away);
    else if (away > 0) cluster.network.isolate(away);
    const leader = cluster.elected(0, (id) => id !== away);
    for (let count = random.between(5, 50); count > 0; count--) {
      partition.write(leader);
      if (random.chance(0.2)) cluster.pass(random.below(100));
    }
    cluster.pass(random.below(300));
    if (away > 0 && isStopped) partition.start(away);
    cluster.network.heal();
    if (random.chance(0.5)) partition.endAll(partition.level());
    partition.check(round);
    if (random.chance(0.5)) cluster.pass(random.below(500));
  }
  partition.endAll(partition.level());
  cluster.pass(2_000);
  partition.check(12);
  // The newest segment is left as it is, and the one before it may be.
  for (const id of NODES) {
    const { count, abortedCount } = partition.read(cluster.replica(id));
    expect([id, count < 20, abortedCount < 20]).toEqual([id, true, true]);
  }
  const isNews = (line: string): boolean => !line.startsWith('debug');
  expect(partition.lines.filter(isNews)).toEqual([]);
  expect(cluster.lines.filter((line) => line.includes('rebuilt'))).toEqual([]);
  partition.lines.length = 0;
  cluster.pass(1_000);
  expect(partition.lines).toEqual([]);
});
