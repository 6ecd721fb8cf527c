import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';

const BATCH_COUNT = 20;

/** Appends a batch every 50 ms. Returns the cluster, and the messages for each batch after the first 20. */
function written({ mayDeferCommits = true, hasStateMachine = false } = {}): [PartitionCluster, number] {
  const cluster = new PartitionCluster({ registry: { mayDeferCommits } });
  cluster.create();
  const leader = cluster.elected();
  const ignore = (): void => {};
  if (hasStateMachine)
    leader.listen({
      onLeading: ignore,
      onFollowing: ignore,
      onReplaced: ignore,
      onRecovered: ignore,
      onCommitted: ignore,
    });
  let before = 0;
  for (let offset = 0; offset < 2 * BATCH_COUNT; offset++) {
    if (offset === BATCH_COUNT) before = cluster.network.messageCount;
    expect(shown(cluster.append(leader, textBatch('a=1')))).toBe(`NONE ${offset}`);
    cluster.pass(50);
  }
  return [cluster, (cluster.network.messageCount - before) / BATCH_COUNT];
}

const watermarks = (cluster: PartitionCluster): number[] =>
  cluster.nodes.map(({ id }) => cluster.replica(id).highWatermark);

describe('messages of a partition with three replicas', () => {
  test('a batch takes four, and followers learn the last commit soon afterwards', () => {
    const [cluster, count] = written();
    expect(Math.round(count)).toBe(4);
    expect(watermarks(cluster)).toEqual([40, 39, 39]);
    cluster.pass(200);
    expect(watermarks(cluster)).toEqual([40, 40, 40]);
  });

  test.each([
    ['consumers read from followers', { mayDeferCommits: false }],
    ['the log holds a state machine', { hasStateMachine: true }],
  ])('a batch takes eight, and followers learn each commit at once, if %s', (_, options) => {
    const [cluster, count] = written(options);
    expect(Math.round(count)).toBe(8);
    expect(watermarks(cluster)).toEqual([40, 40, 40]);
  });

  test('followers learn the commit of a small batch at once if a large one preceded it', () => {
    const [cluster] = written();
    for (const text of [`a=${'x'.repeat(40_000)}`, 'a=1']) cluster.append(cluster.elected(), textBatch(text));
    cluster.pass(50);
    expect(watermarks(cluster)).toEqual([42, 42, 42]);
  });

  test('slow followers are first probed a second after an append', () => {
    const cluster = new PartitionCluster();
    cluster.create();
    const leader = cluster.elected();
    cluster.pass(1_000);
    cluster.network.silenceMs = 10_000;
    cluster.network.isolate(1);
    const before = cluster.network.messageCount;
    const response = cluster.request(leader, textBatch('a=1'));
    cluster.pass(990);
    expect(cluster.network.messageCount - before).toBe(2);
    cluster.pass(40);
    expect(cluster.network.messageCount - before).toBe(4);
    cluster.network.heal();
    cluster.until(() => response.isThere);
    expect(shown(response.value!)).toBe('NONE 0');
  });

  test('a batch that waits for its turn on an overloaded broker causes no heartbeats', () => {
    const cluster = new PartitionCluster();
    cluster.create();
    const leader = cluster.elected();
    cluster.pass(1_000);
    const before = cluster.network.messageCount;
    cluster.request(leader, textBatch('a=1'));
    for (let count = 0; count < 10; count++) leader.membership.member!.tick(false);
    cluster.pass(1_000);
    expect(cluster.network.messageCount - before).toBe(8);
  });

  test('a new leader repeats its first append only after a second', () => {
    const [cluster] = written();
    cluster.crash(1);
    cluster.until(() => [2, 3].every((id) => cluster.replica(id).leaderId > 1));
    // The follower has received the append, but its response is held up.
    cluster.network.silenceMs = 10_000;
    cluster.network.isolate(2);
    cluster.pass(30);
    const before = cluster.network.messageCount;
    cluster.pass(900);
    expect(cluster.network.messageCount).toBe(before);
    cluster.pass(200);
    expect(cluster.network.messageCount).toBeGreaterThan(before);
  });

  test('a new replica that loses its probe catches up while the others keep committing', () => {
    let openingMs = 0;
    const cluster = new PartitionCluster({ metadataDelayMs: () => openingMs });
    cluster.create(0, { replicas: [1, 2] });
    const leader = cluster.elected();
    const write = (durationMs: number): void => {
      for (let ms = 0; ms < durationMs; ms += 100) {
        cluster.append(leader, textBatch('a=1'));
        cluster.pass(100);
      }
    };
    cluster.crash(3);
    cluster.setTarget([1, 2, 3]);
    write(1_000);
    // Longer than a message waits for its replica to open.
    openingMs = 25_000;
    cluster.start(3);
    write(openingMs + 3_000);
    expect(leader.inSyncReplicas).toEqual([1, 2, 3]);
  });

  test('a new leader commits what its predecessor acknowledged last', () => {
    const [cluster] = written();
    cluster.crash(1);
    expect(cluster.elected().highWatermark).toBe(40);
  });
});
