/** After every entry of a random log, a replica's saved state plus the replay of its log must equal the leader's state. */
import assert from 'node:assert/strict';
import { copyLog } from '../../../../src/partition/copies/local-copy';
import { recoverState } from '../../../../src/partition/log/recovery';
import { decodeSnapshot } from '../../../../src/partition/producers/producer-snapshot';
import type { ProducerState } from '../../../../src/partition/producers/producer-state';
import { PartitionCluster } from '../../../support/partition-cluster';
import { OTHER_TOPIC_ID, Reply } from '../../../support/partition-world';
import { compact, RANDOM_LOG_CONFIG, RandomLog } from '../../../support/random-log';

export function start(cluster: PartitionCluster): void {
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning);
}

/** Compaction, which each replica runs at its own time, drops aborted transactions that end before `compactedOffset`. */
function assertSame(one: ProducerState, other: ProducerState, compactedOffset: number): void {
  const [actual, expected] = [one, other].map((producers) => {
    const { aborted, entries, startOffset } = decodeSnapshot(producers.encode());
    return {
      startOffset,
      entries,
      aborted: aborted.filter(({ lastOffset }) => lastOffset >= compactedOffset),
    };
  });
  assert.deepEqual(actual, expected);
}

/** Gives node 3 a new disk, and returns as soon as it has installed a copy, or has all entries. */
export function copyToNewDisk(cluster: PartitionCluster): void {
  cluster.crash(3);
  cluster.replaceDisk(3);
  start(cluster);
  cluster.setTarget([1, 2, 3]);
  const replica = cluster.replica(3);
  cluster.until(
    () => replica.isProvisional || replica.membership.appliedIndex === cluster.replica(1).log.lastIndex,
  );
}

/** What happens to the replica on node 3. */
export const WAYS = {
  'a copy to a new replica': copyToNewDisk,
  'a crash after a copy'(cluster: PartitionCluster): void {
    copyToNewDisk(cluster);
    cluster.crash(3);
    start(cluster);
  },
  'a whole copy over a dropped log'(cluster: PartitionCluster): void {
    const replica = cluster.replica(3);
    const dropped = new Reply<true>();
    replica.dropLog({ index: replica.log.lastIndex, term: replica.log.lastTerm }, () => dropped.take(true));
    cluster.until(() => dropped.isThere && !replica.log.isDropped);
  },
  'a clean restart'(cluster: PartitionCluster): void {
    cluster.stop(3);
    start(cluster);
  },
  'a crash'(cluster: PartitionCluster): void {
    cluster.crash(3, cluster.world.random.pick(['power', 'process']));
    start(cluster);
  },
  'a local copy'(cluster: PartitionCluster): void {
    const { log: from, producers } = cluster.replica(3);
    const store = cluster.node(3).store!;
    const to = store.create(
      { topicId: OTHER_TOPIC_ID, partition: cluster.world.random.below(1 << 30) },
      from.config,
    );
    to.saveHardState(from.hardState);
    store.flush();
    const copied = new Reply<ProducerState>();
    copyLog({ from, to }, null, (error) => {
      assert.ifError(error);
      recoverState(to, (_, state) => copied.take(state!.producers));
    });
    cluster.until(() => copied.isThere);
    copied.value!.applyTo(to.lastIndex);
    assertSame(copied.value!, producers, from.compacted.nextOffset);
    store.delete(to.key);
  },
};

/** @param isExact  If false, the states need only give readers the same results. */
export function checkEveryCut(
  way: (cluster: PartitionCluster) => void,
  seed: number,
  stepCount: number,
  isExact = true,
): void {
  const cluster = new PartitionCluster({ seed, journalFileSizeBytes: 256 << 10 });
  cluster.create(0, { config: RANDOM_LOG_CONFIG });
  const leader = cluster.elected();
  const history = new RandomLog(cluster, seed);
  const compare = (): void => {
    const replica = cluster.replica(3);
    cluster.pass(300);
    cluster.until(() => replica.leaderId === 1 && replica.membership.appliedIndex === leader.log.lastIndex);
    const compactedOffset = Math.max(leader.log.compacted.nextOffset, replica.log.compacted.nextOffset);
    if (isExact) assertSame(replica.producers, leader.producers, compactedOffset);
    history.check(replica);
  };
  for (let step = 0; step < stepCount; step++) {
    history.step(leader);
    compare();
    for (const id of [1, 3]) {
      if (history.random.chance(0.15)) compact(cluster, cluster.node(id).machine.host, cluster.replica(id));
      if (history.random.chance(0.3)) cluster.replica(id).freeBelowStart();
    }
    cluster.pass(300);
    way(cluster);
    compare();
  }
}
