import { ErrorCode } from '../../../../protocol';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { SeededRandom } from '../../../sim/random';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';

const ALL = [1, 2, 3, 4, 5];

/**
 * A batch reaches two of five replicas before its leader dies. The other one is elected: only its log is long enough.
 */
function withUnfinishedBatch(
  seed: number,
  { isRestarted, isSaved }: { readonly isRestarted: boolean; readonly isSaved: boolean },
): [PartitionCluster, PartitionReplica] {
  const cluster = new PartitionCluster({ nodeCount: 5, seed });
  cluster.create();
  expect(shown(cluster.append(cluster.elected(), textBatch('a=1', { producer: '0/0/0' })))).toBe('NONE 0');
  const isCommitted = (): boolean => cluster.node(2).isRunning && cluster.replica(2).highWatermark === 1;
  cluster.until(isCommitted);
  if (isSaved) {
    cluster.stop(2);
    cluster.start(2);
    cluster.until(isCommitted);
  }
  cluster.pass(20);
  for (const id of [3, 4, 5]) cluster.network.isolate(id);
  cluster.request(cluster.replica(1), textBatch('b=2', { producer: '0/0/1' }));
  cluster.until(() => cluster.replica(2).endOffset === 2);
  cluster.pass(10);
  cluster.crash(1);
  cluster.crash(3);
  if (isRestarted) {
    cluster.crash(2);
    cluster.start(2);
  }
  cluster.network.heal();
  cluster.until(() => cluster.node(2).isRunning && cluster.replica(2).isLeader);
  return [cluster, cluster.replica(2)];
}

/** The client repeats its request whenever it is refused. */
function isAcknowledgedWithin(
  cluster: PartitionCluster,
  leader: PartitionReplica,
  durationMs: number,
): boolean {
  const untilMs = cluster.scheduler.nowMs + durationMs;
  const send = () => cluster.request(leader, textBatch('b=2', { producer: '0/0/1' }));
  let response = send();
  while (cluster.scheduler.nowMs < untilMs) {
    if (response.value?.errorCode === ErrorCode.NONE) return true;
    if (response.isThere) response = send();
    cluster.pass(0.1);
  }
  return response.value?.errorCode === ErrorCode.NONE;
}

// The new leader has the batch, but does not know whether any other replica has it. If it takes the batch for
// committed because it is in its log, the client goes on, and the record is lost with that leader.
test.each([
  ['in memory', { isRestarted: false, isSaved: false }],
  ['read from its disk', { isRestarted: true, isSaved: false }],
  ['read from its disk behind a saved state', { isRestarted: true, isSaved: true }],
])(
  'a batch that is sent again to a new leader, which has it %s, is acknowledged once it is safe',
  (_how, restarts) => {
    let early = 0;
    let late = 0;
    for (let seed = 1; seed <= 12; seed++) {
      const [cluster, leader] = withUnfinishedBatch(seed, restarts);
      const isAcknowledged = isAcknowledgedWithin(cluster, leader, new SeededRandom(seed).fraction() * 3);
      if (isAcknowledged) early++;
      else late++;
      cluster.crash(2);
      cluster.start(3);
      const next = cluster.elected(0, (id) => id > 2);
      if (isAcknowledged) expect([seed, next.endOffset]).toEqual([seed, 2]);
      expect(shown(cluster.append(next, textBatch('b=2', { producer: '0/0/1' })))).toBe('NONE 1');
      expect(shown(cluster.append(next, textBatch('c=3', { producer: '0/0/2' })))).toBe('NONE 2');
      cluster.start(1);
      cluster.start(2);
      cluster.until(() =>
        ALL.every((id) => cluster.node(id).isRunning && cluster.replica(id).highWatermark === 3),
      );
      expect(ALL.map((id) => cluster.committed(id))).toEqual(Array(5).fill('0:a=1 1:b=2 2:c=3'));
    }
    // Both sides of the moment at which the batch becomes safe.
    expect(Math.min(early, late)).toBeGreaterThan(2);
  },
);
