import { ElectLeadersRequest, ElectLeadersResponse, errorName } from '../../../../protocol';
import { MovingCluster } from '../../../support/moving-cluster';

async function electUnclean(cluster: MovingCluster, via = 1): Promise<string> {
  const { replicaElectionResults } = await cluster.request(
    via,
    ElectLeadersRequest,
    ElectLeadersResponse,
    2,
    {
      electionType: 1,
      topicPartitions: [{ topic: 't', partitions: [0] }],
      timeoutMs: 5_000,
    },
  );
  const { errorCode, errorMessage } = replicaElectionResults[0]!.partitionResult[0]!;
  return `${errorName(errorCode)}: ${errorMessage}`;
}

test('the other of two replicas is promoted after the one that continued alone has lost its disk', async () => {
  const cluster = await MovingCluster.with([[4, 5]]);
  await cluster.write('a');
  cluster.crash(5);
  await cluster.pass(1_000);
  expect(await cluster.write('b')).toBe('NONE');
  const { machine } = cluster.node(4);
  cluster.wipe(4);
  await cluster.until(cluster.launch(5));
  expect(await electUnclean(cluster)).toMatch(/^ELIGIBLE_LEADERS_NOT_AVAILABLE: Broker 4 is down/);
  await cluster.until(cluster.launch(4));
  expect(await electUnclean(cluster)).toBe('NONE: t-0 continues from the copy on broker 5, at offset 1');
  await cluster.write('c');
  await cluster.settled();
  cluster.crash(5);
  expect(await cluster.read()).toBe('a c');

  // The disk that was given up does not bring its history back.
  await cluster.until(cluster.launch(5));
  await cluster.settled();
  cluster.wipe(4);
  await cluster.eventually(() => cluster.leaders.includes(5));
  Object.assign(cluster.node(4), { machine });
  await cluster.until(cluster.launch(4));
  await cluster.pass(1_000);
  expect(await cluster.read()).toBe('a c');
});

test('of several survivors the most complete one is promoted, and only when all have responded', async () => {
  const cluster = await MovingCluster.with([[4, 2, 3, 5]]);
  await cluster.write('a');
  cluster.crash(2);
  await cluster.write('b');
  await cluster.pass(100);
  for (const nodeId of [4, 5]) cluster.wipe(nodeId);
  for (const nodeId of [2, 4]) await cluster.until(cluster.launch(nodeId));
  expect(await electUnclean(cluster)).toMatch(/^ELIGIBLE_LEADERS_NOT_AVAILABLE: Broker 5 is down/);
  await cluster.until(cluster.launch(5));
  expect(await electUnclean(cluster, 3)).toBe('NONE: t-0 continues from the copy on broker 3, at offset 2');
  await cluster.eventually(() => cluster.replicaOn(3)!.membership.node!.membership!.voters.length === 4);
  await cluster.write('c');
  cluster.crash(3);
  expect(await cluster.read()).toBe('a b c');
});
