// Repair of a damaged log from other replicas. Until then the damaged replica does not serve, vote or
// acknowledge.

import assert from 'node:assert/strict';
import { ErrorCode, errorName } from '../../../../protocol';
import { BackgroundScan } from '../../../../src/partition/verify/scan';
import { VerificationCounters } from '../../../../src/telemetry/counters';
import { lineLogger, textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { recordsIn, shown } from '../../../support/partition-world';

const value = (i: number): string => `k${i}=${'x'.repeat(300_000)}`;

/**
 * Three replicas, led by node 1, with five batches that are large enough to be written to the segments
 * directly.
 */
function started(): PartitionCluster {
  const cluster = new PartitionCluster();
  cluster.create();
  cluster.elected();
  for (let i = 0; i < 5; i++)
    expect(shown(cluster.append(cluster.leader()!, textBatch(value(i))))).toBe(`NONE ${i}`);
  cluster.pass(60_000);
  return cluster;
}

/** Changes one bit of a batch on the disk of a node that is down. */
function damage(cluster: PartitionCluster, id: number, offset = 3): void {
  const { disk } = cluster.node(id).machine;
  const [path] = disk
    .files()
    .find(([name, { sizeBytes }]) => name.endsWith('.data') && sizeBytes > 1_500_000)!;
  expect(disk.damage.flipBit(path, offset * 300_100 + 10_000, 3)).toBe(true);
}

function restart(cluster: PartitionCluster, id: number): void {
  cluster.start(id);
  cluster.until(() => cluster.node(id).isRunning);
}

/** Reads the damaged batch from a follower. */
const find = (cluster: PartitionCluster, id: number): string => {
  const outcome = cluster.fetch(cluster.replica(id), 3, { readsFollowers: true, sizeBytesMax: 1 });
  return outcome.errorCode === ErrorCode.NONE ? recordsIn(outcome).slice(0, 4) : errorName(outcome.errorCode);
};

const linesOf = (cluster: PartitionCluster): readonly string[] =>
  cluster.lines
    .filter((line) => /damaged here|whole again/.test(line))
    .map((line) => line.replace(/: .*/, ''));

test.each([1, 30, 100])('the scan after a start finds damage on a disk that takes %d ms', (delayMs) => {
  const cluster = started();
  cluster.crash(3);
  damage(cluster, 3);
  const node = cluster.node(3);
  node.machine.disk.faults.latencyMs = delayMs;
  restart(cluster, 3);
  const replica = cluster.replica(3);
  // With a slow disk, the scan reaches the replica before its state is recovered.
  expect(replica.membership.isOpening).toBe(true);
  new BackgroundScan({
    host: node.machine.host,
    verifier: { step: () => assert.fail('comparisons are turned off') },
    logger: lineLogger([]),
    counters: new VerificationCounters(),
    isSingleBroker: false,
    intervalMs: -1,
    rate: 20 << 20,
    replicas: () => [replica],
    find: () => replica,
  }).start();
  cluster.until(() => linesOf(cluster).length === 2);
  expect(linesOf(cluster)[1]).toBe('info t-0 is whole again, up to offset 5');
});

test('a damaged follower gets a new copy of the log and can lead afterwards', () => {
  const cluster = started();
  cluster.crash(3);
  damage(cluster, 3);
  cluster.append(cluster.leader()!, textBatch('while=down'));
  restart(cluster, 3);
  cluster.until(() => cluster.replica(3).highWatermark === 6);
  expect(find(cluster, 3)).toBe('KAFKA_STORAGE_ERROR');
  cluster.until(() => cluster.replica(3).membership.awaitsRepair);
  expect(shown(cluster.append(cluster.leader()!, textBatch('while=damaged')))).toBe('NONE 6');
  cluster.until(() => cluster.replica(3).highWatermark === 7 && cluster.replica(3).leaderId > 0);
  expect(find(cluster, 3)).toBe('3:k3');
  expect(cluster.committed(3)).toBe(cluster.committed(1));
  expect(linesOf(cluster)).toMatchInlineSnapshot(`
[
  "warn t-0 is damaged here and takes no part in its Raft group until it has a new copy of the log",
  "info t-0 is whole again, up to offset 7",
]
`);

  // The copy survives a power cut, and the replica can lead.
  cluster.crash(3);
  restart(cluster, 3);
  cluster.crash(1);
  cluster.elected(0, (id) => id !== 1);
  expect(cluster.committed(3)).toBe(cluster.committed(2));
});

test('a damaged leader hands leadership over and is repaired by the next leader', () => {
  const cluster = started();
  cluster.crash(1);
  damage(cluster, 1);
  restart(cluster, 1);
  cluster.until(() => cluster.leader()?.transferLeadership(1) === true);
  cluster.elected(0, (id) => id === 1);
  expect(errorName(cluster.fetch(cluster.replica(1), 3).errorCode)).toBe('KAFKA_STORAGE_ERROR');
  const leader = cluster.elected(0, (id) => id !== 1);
  expect(shown(cluster.append(leader, textBatch('a=1')))).toBe('NONE 5');
  cluster.until(() => !cluster.replica(1).isQuarantined && cluster.replica(1).highWatermark === 6);
  expect(cluster.committed(1)).toBe(cluster.committed(2));
});

test('a leader with damage in a batch that no follower has resigns as soon as the others can elect', () => {
  const cluster = started();
  cluster.crash(2);
  cluster.crash(3);
  expect(shown(cluster.append(cluster.replica(1), textBatch(value(5))))).toBe('NOT_LEADER_OR_FOLLOWER');
  cluster.pass(60_000);
  cluster.crash(1);
  damage(cluster, 1, 5);
  restart(cluster, 1);
  restart(cluster, 2);
  cluster.until(() => cluster.replica(1).isQuarantined);
  // Node 3 might have the batch too, and then it would be committed.
  cluster.pass(5_000);
  expect(cluster.replica(1).isLeader).toBe(true);

  restart(cluster, 3);
  const leader = cluster.elected(0, (id) => id !== 1);
  expect(shown(cluster.append(leader, textBatch('a=1')))).toBe('NONE 5');
  cluster.until(() => !cluster.replica(1).isQuarantined && cluster.replica(1).highWatermark === 6);
  expect(cluster.committed(1)).toBe(cluster.committed(2));
});

// After a failed sync the page cache may have data that is not on the disk, and the next process reads it.
test('a replica whose disk failed a sync takes part after a restart, and keeps its records after a power cut', () => {
  const cluster = new PartitionCluster({ journalFileSizeBytes: 32 << 10 });
  cluster.create();
  cluster.elected();
  const { faults } = cluster.node(3).machine.disk;
  faults.failNext.push({ operation: 'sync', path: /\.data$/, code: 'EIO' });
  for (let i = 0; i < 100; i++)
    expect(shown(cluster.append(cluster.leader()!, textBatch(`k${i}=${'x'.repeat(3_000)}`)))).toBe(
      `NONE ${i}`,
    );
  cluster.pass(10_000);
  expect(faults.failNext).toHaveLength(0);
  expect(cluster.replica(3).endOffset).toBeLessThanOrEqual(100);
  cluster.crash(3, 'process');
  restart(cluster, 3);
  cluster.until(() => cluster.replica(3).highWatermark === 100);
  expect(shown(cluster.append(cluster.leader()!, textBatch('a=1')))).toBe('NONE 100');
  cluster.pass(10_000);
  cluster.crash(3, 'power');
  restart(cluster, 3);
  cluster.until(() => cluster.replica(3).highWatermark === 101);
  expect(cluster.committed(3)).toBe(cluster.committed(1));
});
