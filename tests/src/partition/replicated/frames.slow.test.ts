import { SeededRandom } from '../../../sim/random';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';
import { ReusedFrames } from '../../../support/reused-frames';

test.each([1, 2, 3, 4, 5, 6])(
  'a leader reuses every frame, but only after its followers have it (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const cluster = new PartitionCluster();
    const replicas = [1, 2, 3].slice(0, 1 + (seed % 3));
    cluster.create(0, { replicas, config: topicConfig() });
    const leader = cluster.elected();
    const frames = new ReusedFrames();
    let textLength = 0;
    const appends = Array.from({ length: 30 }, () => {
      cluster.node(random.pick(replicas)).machine.disk.faults.latencyMs = random.pick([0.1, 20]);
      cluster.pass(random.pick([0, 1, 30]));
      const acks = random.pick([0, 1, -1] as const);
      const text = 'x'.repeat(random.pick([10, 5_000, 50_000]));
      textLength += text.length;
      return frames.lend(textBatch(`k=${text}`), ({ lease, records }) => ({
        records,
        response: cluster.request(leader, records, { acks, lease }),
      }));
    });
    cluster.pass(2000);
    expect(appends.map(({ response }) => shown(response.value!))).toEqual(
      appends.map((_, at) => `NONE ${at}`),
    );
    expect(frames.usedSizeBytes).toBe(0);
    expect(appends.filter(({ records }) => records.includes('xxxx'))).toHaveLength(0);
    const committed = replicas.map((id) => cluster.committed(id));
    expect([new Set(committed).size, committed[0]!.replace(/[^x]/g, '').length]).toEqual([1, textLength]);
  },
);

// A batch can share its turn with the entry that adds the first follower, or precede the one that removes the last.
test.each(Array.from({ length: 24 }, (_, at) => at + 1))(
  'followers get intact batches while replicas come and go (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const cluster = new PartitionCluster();
    cluster.create(0, { replicas: [1] });
    const leader = cluster.elected();
    const frames = new ReusedFrames();
    for (let step = 0; step < 30; step++) {
      for (let count = random.below(3); count > 0; count--) {
        const batch = textBatch(`k${step}=${'x'.repeat(random.pick([10, 5_000, 300_000]))}`);
        frames.lend(batch, (frame) => cluster.request(leader, frame.records, frame));
      }
      if (random.chance(0.4)) cluster.setTarget(random.pick([[1], [1], [1, 2], [1, 2, 3]]));
      cluster.pass(random.pick([0, 0.2, 1, 30, 300]));
    }
    cluster.setTarget([1, 2, 3]);
    cluster.pass(3000);
    const records = cluster.committed(1);
    expect([2, 3].map((id) => cluster.committed(id) === records)).toEqual([true, true]);
    expect([leader.highWatermark, frames.usedSizeBytes]).toEqual([leader.endOffset, 0]);
  },
);

test('a follower gets an intact batch if the leader sends it and steps down in the same turn', () => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  cluster.pass(100);
  const frames = new ReusedFrames();
  const text = `k=${'x'.repeat(5_000)}`;
  frames.lend(textBatch(text), (frame) => cluster.request(leader, frame.records, frame));
  const node = leader.membership.node!;
  node.transferLeadership(cluster.node(2).replicaId);
  node.stepDown();
  cluster.pass(3000);
  expect([cluster.replica(2).endOffset, frames.usedSizeBytes]).toEqual([1, 0]);
  expect(cluster.committed(2)).toContain(text);
});

test('a fenced leader releases the frames that it has not synced', () => {
  const cluster = new PartitionCluster();
  cluster.create();
  const leader = cluster.elected();
  const frames = new ReusedFrames();
  frames.lend(textBatch(`k=${'x'.repeat(5_000)}`), (frame) => cluster.request(leader, frame.records, frame));
  expect(frames.usedSizeBytes).toBeGreaterThan(0);
  leader.membership.node!.fence('another history');
  cluster.until(() => leader.membership.isFenced);
  expect(frames.usedSizeBytes).toBe(0);
});
