import { noPeers } from '../../../../src/partition/context';
import { RepairRequest } from '../../../../src/partition/copies/repair';
import { DeadlineWheel } from '../../../../src/partition/deadlines';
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

test.each([
  ['damaged', 2],
  ['fenced', undefined],
  ['dropped', undefined],
])('a %s log tells the other replicas and possible leaders that its last index is %s', (state, lastIndex) => {
  const cluster = new PartitionCluster();
  cluster.create();
  cluster.pass(200);
  cluster.network.isolate(3);
  const replica = cluster.replica(3);
  if (state === 'dropped') replica.dropLog({ index: 9, term: 1 }, () => {});
  else if (state === 'fenced') replica.membership.fence();
  else replica.membership.leaveForCopy();
  cluster.pass(100);
  replica.membership.noteDamage(state);
  const sent: unknown[] = [];
  const tell = (id: number, _topic: string, body: Buffer) => void sent.push([id, JSON.parse(String(body))]);
  const { machine, replicaId: self } = cluster.node(3);
  new RepairRequest(
    { peers: { ...noPeers, tell }, self, wheel: new DeadlineWheel(machine.host.monotonic) },
    replica,
    [2, 4],
  );
  expect(sent).toEqual([1, 2, 4].map((id) => [id, { key: replica.log.key, term: 1, lastIndex }]));
});
