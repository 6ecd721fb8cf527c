// A request that waits for a change ends as soon as another request has made that change impossible.
import { DeleteTopicsRequest, DeleteTopicsResponse, errorName } from '../../../../protocol';
import { MovingCluster } from '../../../support/moving-cluster';

const timeoutMs = 30_000;

test.each<[string, string, (cluster: MovingCluster) => Promise<unknown>]>([
  [
    'its topic is deleted',
    'UNKNOWN_TOPIC_OR_PARTITION',
    (cluster) =>
      cluster.request(1, DeleteTopicsRequest, DeleteTopicsResponse, 5, { topicNames: ['t'], timeoutMs }),
  ],
  ['another replica becomes the preferred one', 'NONE', (cluster) => cluster.move([4, 5, 3])],
  [
    'the leadership moves on',
    'NONE',
    async (cluster) => expect(cluster.replicaOn(5)!.transferLeadership(3)).toBe(true),
  ],
])(
  'an election ends when %s before the broker has heard of the new leader',
  async (_how, expected, change) => {
    const cluster = await MovingCluster.with([[4, 5, 3]]);
    await cluster.move([5, 4, 3]);
    await cluster.settled();
    expect(cluster.leaders).toEqual([4]);
    cluster.cut(2, [5]);
    const results: string[] = [];
    const request = { topicId: cluster.topic.id, index: 0, nodeId: 5, timeoutMs };
    cluster
      .broker(2)
      .services.metadata.electLeader(request, (errorCode) => results.push(errorName(errorCode)));
    await cluster.eventually(() => cluster.leaders.includes(5));
    await cluster.pass(20);
    expect(results).toEqual([]);
    await change(cluster);
    await cluster.untilTrue(() => results.length > 0, 1_000);
    expect(results).toEqual([expected]);
  },
);

test('an election ends if the leadership has moved on before the old leader responds', async () => {
  const cluster = await MovingCluster.with([[4, 5, 3]]);
  await cluster.move([5, 4, 3]);
  await cluster.settled();
  const { metadata } = cluster.broker(2).services;
  const results: string[] = [];
  const request = { topicId: cluster.topic.id, index: 0, nodeId: 5, timeoutMs };
  metadata.electLeader(request, (errorCode) => results.push(errorName(errorCode)));
  cluster.world.scheduler.runUntil(() => cluster.replicaOn(4)!.isHandingOver, 100_000);
  cluster.cut(2, [4]);
  await cluster.eventually(() => cluster.leaders.includes(5));
  await cluster.pass(20);
  expect(cluster.replicaOn(5)!.transferLeadership(3)).toBe(true);
  await cluster.eventually(() => metadata.leadership(request.topicId, 0).leaderId === 3);
  expect(results).toEqual([]);
  cluster.world.network.heal();
  await cluster.untilTrue(() => results.length > 0, 1_000);
  expect(results).toEqual(['NONE']);
});

test('an election succeeds although the broker first hears of an earlier one', async () => {
  // With about half of all seeds, the leadership does not move, and the broker rightly reports that.
  const cluster = await MovingCluster.with([[4, 5, 3]], { seed: 2 });
  await cluster.move([5, 4, 3]);
  await cluster.settled();
  const { metadata } = cluster.broker(2).services;
  const results: string[] = [];
  const request = { topicId: cluster.topic.id, index: 0, nodeId: 5, timeoutMs };
  const before = metadata.leadership(request.topicId, 0);
  cluster.cut(2, [3, 4, 5]);
  metadata.electLeader(request, (errorCode) => results.push(errorName(errorCode)));
  for (const [from, to] of [
    [4, 3],
    [3, 4],
  ] as const) {
    expect(cluster.replicaOn(from)!.transferLeadership(to)).toBe(true);
    cluster.world.scheduler.runUntil(() => cluster.leaders.includes(to), 100_000);
    await cluster.pass(5);
  }
  expect(metadata.leadership(request.topicId, 0).leaderEpoch).toBe(before.leaderEpoch);
  expect(results).toEqual([]);
  cluster.world.network.heal();
  cluster.cut(2, [5]);
  await cluster.untilTrue(() => results.length > 0, 1_000);
  expect([results, cluster.leaders]).toEqual([['NONE'], [5]]);
});

test('the addition of a voter ends when another request removes the voter again', async () => {
  const cluster = await MovingCluster.with([[1]]);
  const { metadata } = cluster;
  const voter = { nodeId: 4, incarnation: cluster.voter(4).voterDirectoryId, timeoutMs };
  const results: string[] = [];
  for (const isVoter of [true, false])
    metadata.changeVoter({ ...voter, isVoter }, ({ errorCode }) =>
      results.push(`${isVoter} ${errorName(errorCode)}`),
    );
  await cluster.untilTrue(() => results.length === 2, 5_000);
  expect(results.sort()).toEqual(['false NONE', 'true VOTER_NOT_FOUND']);
});
