import { ROLL_CALL_MS_MAX } from '../../../src/handlers/roll-call';
import { MovingCluster } from '../../support/moving-cluster';
import { OldProducer } from '../../support/old-producer';

const NOT_LEADER = 'NOT_LEADER_OR_FOLLOWER';

/** The producer is connected to broker 1, which leads `t-0`. Broker 4 is not a voter, and leads `t-1`. */
async function start(assignments = [[1], [4]], seed = 1) {
  const cluster = await MovingCluster.with(assignments, { nodeIds: [1, 2, 3, 4], seed });
  await cluster.eventually(() => cluster.leaders[0] === 1);
  await cluster.pass(500);
  return { cluster, producer: await OldProducer.connect(cluster, 1) };
}

/** Kills broker 4 when broker 1 has just received this many requests, and cannot know of the crash yet. */
async function killAfter(cluster: MovingCluster, requestCount: number): Promise<void> {
  const { traffic } = cluster.replicaOn(1)!;
  // The steps are shorter than any message takes.
  for (let step = 0; step < 10_000 && traffic.produceRequests < requestCount; step++)
    await cluster.pass(0.01);
  cluster.crash(4, 'process');
}

test.each([1, 2, 3, 4, 5, 6])(
  'a request that arrives while another broker of the topic dies is stored and fails, and the next one succeeds, seed %i',
  async (seed) => {
    const { cluster, producer } = await start(undefined, seed);
    for (let count = 0; count < seed; count++) producer.send('a b');
    await killAfter(cluster, seed);
    expect((await producer.results()).at(-1)).toBe(NOT_LEADER);
    expect(await producer.write('c')).toBe(2 * seed);
  },
);

test('the retry of an idempotent producer is not stored again', async () => {
  const { cluster, producer } = await start();
  producer.send('a b', { producer: '7/0/0' });
  await killAfter(cluster, 1);
  expect(await producer.results()).toEqual([NOT_LEADER]);
  expect([await producer.write('a b', { producer: '7/0/0' }), await cluster.read()]).toEqual([0, 'a b']);
});

test.each([
  ['of another idempotent client', undefined, { producer: '7/0/0', leaderEpoch: -1 }],
  ['of a transactional producer', undefined, { producer: '7/0/0', transactionalId: 'app' }],
  ['for a topic with one partition', [[1, 2, 4]], {}],
  ['for a topic without a replica on that broker', [[1], [2]], {}],
])('a crash does not fail a request %s', async (_name, assignments, writing) => {
  const { cluster, producer } = await start(assignments);
  producer.send('a b', writing);
  await killAfter(cluster, 1);
  expect(await producer.results()).toEqual([0]);
});

test('a crash does not fail a producer of single records, whose calls have no other requests', async () => {
  const { cluster, producer } = await start();
  producer.send('a');
  await killAfter(cluster, 1);
  expect(await producer.results()).toEqual([0]);
});

test('a broker that is only silent delays a response briefly, and does not fail it', async () => {
  const { cluster, producer } = await start();
  cluster.cut(4, [1, 2, 3]);
  const startMs = cluster.world.scheduler.nowMs;
  expect(await producer.write('a b')).toBe(0);
  expect(cluster.world.scheduler.nowMs - startMs).toBeLessThan(ROLL_CALL_MS_MAX + 50);
});

test('a graceful stop of another broker fails no request', async () => {
  const { cluster, producer } = await start();
  let isStopped = false;
  const stopped = cluster
    .broker(4)
    .stop()
    .then(() => {
      cluster.crash(4, 'process');
      isStopped = true;
    });
  await cluster.eventually(() => {
    producer.send('a b');
    return isStopped;
  });
  await stopped;
  expect(await producer.results()).not.toContain(NOT_LEADER);
});
