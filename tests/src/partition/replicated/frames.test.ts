import { SeededRandom } from '../../../sim/random';
import { textBatch, topicConfig } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { shown } from '../../../support/partition-world';
import { ReusedFrames } from '../../../support/reused-frames';

test.each([1, 2, 3, 4, 5, 6])(
  'a leader releases every frame, and never reuses one that it sends (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const cluster = new PartitionCluster();
    const replicas = [1, 2, 3].slice(0, 1 + (seed % 3));
    cluster.create(0, { replicas, config: topicConfig() });
    const leader = cluster.elected();
    const frames = new ReusedFrames();
    const appends = Array.from({ length: 30 }, () => {
      cluster.node(random.pick(replicas)).machine.disk.faults.latencyMs = random.pick([0.1, 20]);
      cluster.pass(random.pick([0, 1, 30]));
      const acks = random.pick([0, 1, -1] as const);
      const batch = textBatch(`k=${'x'.repeat(random.pick([10, 5_000, 50_000]))}`);
      return frames.lend(batch, ({ lease, records }) => ({
        isLarge: records.length > 1000,
        records,
        response: cluster.request(leader, records, { acks, lease }),
      }));
    });
    cluster.pass(2000);
    expect(appends.map(({ response }) => shown(response.value!))).toEqual(
      appends.map((_, at) => `NONE ${at}`),
    );
    expect(frames.usedSizeBytes).toBe(0);
    // Small batches are copied for the followers.
    const intact = appends.filter(({ isLarge }) => isLarge).map(({ records }) => records.includes('xxxx'));
    expect(new Set(intact)).toEqual(new Set([replicas.length > 1]));
  },
);
