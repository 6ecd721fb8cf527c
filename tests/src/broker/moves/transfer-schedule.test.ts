// When transfers begin and end. A transfer that has begun keeps running until the test lets the cluster's time pass.
import { Transfers } from '../../../../src/broker/moves/transfers';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { manualClock } from '../manual-clock';

const WRITTEN_AT_MS = 1_000;

/** A letter for each partition: `i` is idle, `u` is in use, and `w` is in use and waits for its successor. */
function planned(kinds: string, timeoutMs = 60_000, sinceWriteMs = 500) {
  const cluster = new PartitionCluster();
  for (let index = 0; index < kinds.length; index++) cluster.create(index);
  const replicas = [...kinds].map((_, index) => cluster.elected(index));
  cluster.pass(WRITTEN_AT_MS - cluster.scheduler.nowMs);
  for (const replica of replicas)
    if (kinds[replica.index] !== 'i') cluster.request(replica, textBatch('a=1'));
  cluster.pass(100);
  const { clock, elapsedMs, scheduler } = manualClock(WRITTEN_AT_MS + sinceWriteMs);
  const transfers = new Transfers(clock);
  const results: string[] = [];
  const attempts = replicas.map((replica) => {
    const times: number[] = [];
    const successors = (): number[] => {
      if (elapsedMs() === 0) return [9, 2];
      times.push(elapsedMs());
      return kinds[replica.index] === 'w' ? [9] : [9, 2];
    };
    transfers.moveToAny(replica, successors, timeoutMs, (isMoved) =>
      results.push(`${isMoved} at ${elapsedMs()}`),
    );
    return times;
  });
  return { attempts, cluster, replica: replicas[0]!, results, scheduler, transfers };
}

test.each<[string, string, number, (number | undefined)[]]>([
  ['four run at a time, and slow ones do not count', 'uuuuu', 60_000, [5, 5, 5, 5, 105]],
  ['idle partitions leave a head start to other brokers', 'iiiii', 60_000, [130, 130, 130, 130, 230]],
  ['an idle partition waits for one in use', 'iwu', 60_000, [undefined, 5, 5]],
  ['those that wait for a successor do not count', 'wwwwu', 60_000, [5, 5, 5, 5, 5]],
  ['nor do they delay idle partitions', 'wi', 60_000, [5, 130]],
  ['those that are due begin regardless', 'uuiii', 1_600, [5, 5, 180, 190, 200]],
])('%s', (_name, kinds, timeoutMs, expected) => {
  const { attempts, scheduler } = planned(kinds, timeoutMs);
  scheduler.advance(300);
  expect(attempts.map(([first]) => first)).toEqual(expected);
});

test.each([
  [0, 5],
  [10, 90],
  [95, 5],
])('requested %d ms after the last batch, a transfer begins after %d ms', (sinceWriteMs, expected) => {
  const { attempts, scheduler } = planned('u', 60_000, sinceWriteMs);
  scheduler.advance(200);
  expect(attempts).toEqual([[expected]]);
});

test('a transfer is retried every 20 ms until its timeout, and leaves no timer', () => {
  const { attempts, results, scheduler } = planned('w', 50);
  scheduler.advance(50);
  expect([attempts, results, scheduler.step()]).toEqual([[[5, 25, 45]], ['false at 50'], false]);
});

test('a transfer ends before its turn if the leadership is lost', () => {
  const { cluster, replica, results, scheduler } = planned('i');
  cluster.network.isolate(1);
  cluster.until(() => !replica.isLeader);
  scheduler.advance(5);
  expect(results).toEqual(['false at 5']);
});

test('a transfer fails when the leader has given up on its successor', () => {
  const { cluster, replica, results, scheduler } = planned('u');
  cluster.network.isolate(2);
  scheduler.advance(10);
  cluster.until(() => !replica.isHandingOver && replica.leaderId >= 0);
  scheduler.advance(5);
  expect(results).toEqual(['false at 15']);
});

test('a transfer that has begun has no result until the next leader is known', () => {
  const { cluster, replica, results, scheduler } = planned('u');
  scheduler.advance(5);
  cluster.network.isolate(1);
  cluster.until(() => !replica.isHandingOver && !replica.isLeader);
  cluster.elected(0, (id) => id === 2);
  scheduler.advance(5);
  cluster.network.heal();
  cluster.until(() => replica.leaderId === 2);
  scheduler.advance(5);
  expect(results).toEqual(['true at 15']);
});

test('a transfer that has begun ends when its replica is removed', () => {
  const { cluster, replica, results, scheduler } = planned('u');
  scheduler.advance(5);
  cluster.node(1).partitions!.delete(replica.topicId);
  scheduler.advance(5);
  expect([results, scheduler.step()]).toEqual([['false at 10'], false]);
});

test('a close from a callback leaves no timer', () => {
  const { replica, scheduler, transfers } = planned('i');
  transfers.move(replica, 2, 5, () => transfers.close());
  scheduler.advance(5);
  expect(scheduler.step()).toBe(false);
});
