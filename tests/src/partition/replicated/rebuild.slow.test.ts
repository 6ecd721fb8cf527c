// Followers that need entries which the leader has deleted or compacted.

import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { proposeLogStart } from '../../../../src/partition/replica/commands';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { cleanerSettingsOf } from '../../../../src/partition/upkeep/cleaning';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';

/** Three replicas with small segments, led by node 1. */
function started(config: Readonly<Record<string, string>>): PartitionCluster {
  const cluster = new PartitionCluster();
  cluster.create(0, { replicas: [1, 2, 3], config: topicConfig({ 'segment.bytes': '2000', ...config }) });
  cluster.elected();
  return cluster;
}

function append(
  cluster: PartitionCluster,
  from: number,
  to: number,
  word = (i: number): string => `v${i}`,
): void {
  const leader = cluster.leader()!;
  for (let i = from; i < to; i++) {
    const records = textBatch(word(i), { producer: `${5 + (i % 2)}/0/${Math.floor(i / 2)}` });
    expect(shown(cluster.append(leader, records))).toBe(`NONE ${i}`);
  }
}

/** Deletes everything below `offset`, with its files, as retention does. */
function drop(cluster: PartitionCluster, replica: PartitionReplica, offset: number): void {
  proposeLogStart(replica, offset);
  cluster.pass(200);
  replica.freeBelowStart();
  cluster.node(replica.leaderId).driver!.schedule();
  cluster.pass(200);
}

test('a follower that is behind the start of the log continues at the start', () => {
  const cluster = started({});
  append(cluster, 0, 10);
  cluster.crash(3, 'process');
  append(cluster, 10, 100);
  const leader = cluster.leader()!;
  drop(cluster, leader, 90);
  expect(leader.log.firstIndex).toBeGreaterThan(50);
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning && cluster.replica(3).highWatermark === 100);
  cluster.pass(100);
  const follower = cluster.replica(3);
  expect([follower.startOffset, follower.endOffset]).toEqual([90, 100]);
  expect(cluster.committed(3)).toBe(cluster.committed(1));
  expect(follower.log.firstIndex).toBe(leader.log.firstIndex);
  expect(cluster.lines.filter((line) => line.includes('rebuilt'))).toHaveLength(1);

  // The follower also knows the producers whose records were deleted, and it can lead.
  cluster.crash(1, 'process');
  cluster.crash(2, 'process');
  cluster.start(1);
  cluster.elected(0, (id) => id !== 2);
  cluster.crash(3, 'power');
  cluster.start(3);
  cluster.start(2);
  cluster.pass(2000);
  expect([cluster.replica(3).startOffset, cluster.committed(3)]).toEqual([90, cluster.committed(2)]);
});

// Otherwise its log would have entries of a term that it does not know, and its next start would fail.
test('a follower that missed an election stores the new term not later than the copied log', () => {
  const cluster = started({});
  append(cluster, 0, 10);
  cluster.crash(3);
  expect(cluster.leader()!.transferLeadership(2)).toBe(true);
  const leader = cluster.elected(0, (id) => id === 2);
  append(cluster, 10, 100);
  drop(cluster, leader, 90);
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning && cluster.replica(3).highWatermark >= 80);
  cluster.crash(3);
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning && cluster.replica(3).highWatermark === 100);
  expect(cluster.committed(3)).toBe(cluster.committed(2));
});

test('a compacted log is copied with its gaps, and the rest is replicated', () => {
  const cluster = started({ 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' });
  append(cluster, 0, 200, (i) => `k${i % 7}=${i}`);
  const leader = cluster.leader()!;
  const { limits } = cleanerSettingsOf(defaultBrokerConfig());
  const { segments } = leader.log;
  const endOffset = segments[segments.length - 2]!.nextOffset;
  let isCleaned = false;
  leader.log.compact(
    {
      firstDirtyOffset: 0,
      endOffset,
      nowMs: 0,
      deleteRetentionMs: 0,
      aborted: [],
      lastOfProducers: leader.producers.lastOfProducers(),
      isStateNew: false,
      segmentSizeBytesMax: 2000,
      limits,
    },
    (error) => {
      expect(error).toBe(null);
      isCleaned = true;
    },
  );
  cluster.until(() => isCleaned);
  const words = cluster.committed(1);
  expect(words.split(' ').length).toBeLessThan(100);

  cluster.crash(3);
  cluster.replaceDisk(3);
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning);
  cluster.setTarget([1, 2, 3]);
  cluster.until(() => cluster.replica(3).highWatermark === 200);
  expect(cluster.committed(3)).toBe(words);
  append(cluster, 200, 210, (i) => `k${i % 7}=${i}`);
  cluster.pass(100);
  expect(cluster.committed(3)).toBe(cluster.committed(1));
  cluster.crash(3, 'power');
  cluster.start(3);
  cluster.until(() => cluster.node(3).isRunning && cluster.replica(3).highWatermark === 210);
  expect(cluster.committed(3)).toBe(cluster.committed(1));
});
