import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { compact } from '../../../support/random-log';

// Compaction keeps its last batch, but not all records of it. Only a copy also removes what those had replaced.
test.each([
  [0, 0],
  [1, 1],
  [2, 1],
])('a follower that lacks the last %i compacted entries gets %i copies', (lackedCount, copyCount) => {
  const cluster = new PartitionCluster();
  cluster.create(0, { config: topicConfig({ 'cleanup.policy': 'compact' }) });
  const leader = cluster.elected();
  for (let count = 3; count > lackedCount; count--) cluster.append(leader, textBatch('k=1 k=2'));
  cluster.pass(100);
  cluster.stop(3);
  cluster.pass(100);
  for (let count = 0; count < lackedCount; count++) cluster.append(leader, textBatch('k=3 k=4'));
  cluster.pass(100);
  for (const id of [1, 2]) cluster.replica(id).log.roll();
  cluster.append(leader, textBatch('other=1'));
  cluster.pass(100);
  for (const id of [1, 2]) {
    compact(cluster, cluster.node(id).machine.host, cluster.replica(id));
    // A leader that still had the entries in memory would send them as they were written.
    cluster.stop(id);
  }
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.until(() => cluster.node(3).isRunning && cluster.replica(3).highWatermark === 7);
  expect(cluster.lines.filter((line) => line.includes('is rebuilt'))).toHaveLength(copyCount);
});
