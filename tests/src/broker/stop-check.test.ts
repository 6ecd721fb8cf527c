// What a leader reports about its voters. stop-check.slow.test.ts has the conclusions.
import { StopCheck, type StopCheckOptions } from '../../../src/broker/stop-check';
import { textBatch } from '../../support/fixtures';
import { PartitionCluster } from '../../support/partition-cluster';
import { manualClock } from './manual-clock';

function started(nodeCount = 3) {
  const cluster = new PartitionCluster({ nodeCount });
  cluster.create(0, { replicas: [1, 2, 3] });
  const leader = cluster.elected();
  cluster.pass(100);
  const stall = (nodeId: number): void => {
    cluster.node(nodeId).machine.disk.faults.isStalled = true;
  };
  const survey = (nodeId = 1, meanwhile = (): void => {}): unknown[] => {
    const { clock, elapsedMs, scheduler } = manualClock();
    const { partitions: registry, peers } = cluster.node(nodeId);
    const options: Partial<StopCheckOptions> = { clock, peers, registry: registry! };
    new StopCheck(options as StopCheckOptions);
    const result: unknown[] = [];
    peers!.take(peers!.self, 'partition.voters', Buffer.alloc(0), (body) =>
      result.push(elapsedMs(), ...new Map(JSON.parse(String(body))).values()),
    );
    meanwhile();
    scheduler.advance(2_000);
    return result;
  };
  const untilJoint = (): void => cluster.until(() => leader.membership.node!.membership!.outgoing.length > 0);
  return { cluster, leader, stall, survey, untilJoint };
}

const group = (caughtUp: number[], ...newVoters: number[][]) => ({
  leaderId: 1,
  voterSets: [...newVoters, [1, 2, 3]],
  caughtUp,
});

test('only the leader reports a partition', () => {
  const { survey } = started();
  expect([survey(1), survey(2)]).toEqual([[0, group([1, 2, 3])], [0]]);
});

test('one voter that lags in one partition is awaited for a second', () => {
  const { cluster, leader, stall, survey } = started();
  cluster.create(1);
  cluster.pass(200);
  stall(3);
  cluster.append(leader, textBatch('a=1'));
  expect(survey()).toEqual([1_000, group([1, 2]), group([1, 2, 3])]);
});

test('a voter that is down has not caught up, although it has every entry', () => {
  const { cluster, survey } = started();
  cluster.crash(3);
  cluster.pass(50);
  expect(survey()).toEqual([0, group([1, 2])]);
});

test('a leadership that is lost during the survey is left out', () => {
  const { cluster, leader, stall, survey } = started();
  stall(3);
  cluster.append(leader, textBatch('a=1'));
  cluster.network.isolate(1);
  expect(survey(1, () => cluster.until(() => !leader.isLeader)).slice(1)).toEqual([]);
});

test('a learner is neither awaited nor counted', () => {
  const { cluster, stall, survey } = started(4);
  stall(4);
  cluster.setTarget([1, 2, 4]);
  cluster.pass(100);
  expect(survey()).toEqual([0, group([1, 2, 3])]);
});

test('during a change of voters, the old and the new ones count', () => {
  const { cluster, stall, survey, untilJoint } = started(5);
  cluster.setTarget([1, 4, 5]);
  untilJoint();
  stall(4);
  stall(5);
  cluster.pass(50);
  expect(survey()).toEqual([1_000, group([1, 2, 3], [1, 4, 5])]);
});

test('a new disk does not count while the old one still has a vote', () => {
  const { cluster, stall, survey, untilJoint } = started();
  cluster.crash(3);
  cluster.replaceDisk(3);
  cluster.start(3);
  cluster.setTarget([1, 2, 3]);
  untilJoint();
  stall(2);
  cluster.pass(50);
  expect(survey()).toEqual([1_000, group([1], [1, 2, 3])]);
});
