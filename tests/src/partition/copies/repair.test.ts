import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

test.each([
  ['as long as that of the leader', 0, 1, [3]],
  ['shorter', 1, 0, [3]],
  ['dropped', undefined, 0, []],
])('a request for the repair of a log that is %s', (_, lackedCount, addedCount, expectedIds) => {
  const damagedIds: number[] = [];
  const cluster = new PartitionCluster({
    registry: { onDamagedPeer: (_replica, id) => void damagedIds.push(id) },
  });
  cluster.create();
  const { log } = cluster.elected();
  cluster.append(cluster.elected(), textBatch('a=1'));
  const before = log.lastIndex;
  const lastIndex = lackedCount === undefined ? undefined : before - lackedCount;
  // The leader has no partition 1.
  for (const partition of [0, 1]) {
    const body = { key: { ...log.key, partition }, term: 1, lastIndex };
    cluster.node(3).peers!.tell(1, 'partition.repair', Buffer.from(JSON.stringify(body)));
  }
  cluster.pass(100);
  expect([log.lastIndex - before, damagedIds]).toEqual([addedCount, expectedIds]);
});
