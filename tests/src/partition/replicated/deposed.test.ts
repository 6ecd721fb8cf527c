import { SeededRandom } from '../../../sim/random';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { recordsIn, shown } from '../../../support/partition-world';
import { ReusedFrames } from '../../../support/reused-frames';
import { batch } from '../../../support/topics';

// After a pause, a process reads the requests of its clients and the messages of its successor in one turn.
test.each(Array.from({ length: 12 }, (_, at) => at + 1))(
  'a paused leader discards the batches that it accepts just before it learns of its successor (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const cluster = new PartitionCluster({ seed });
    cluster.create();
    const frames = new ReusedFrames();
    for (let round = 0; round < 4; round++) {
      cluster.pass(100);
      const leader = cluster.elected();
      const paused = cluster.node(leader.leaderId);
      const successor = random.pick(cluster.nodes.filter((node) => node !== paused));
      const { lifetime } = paused.machine.disk;
      if (random.chance(0.5)) cluster.request(leader, textBatch('k=before'));
      cluster.pass(random.pick([1, 20]));

      const resumesAtMs = cluster.scheduler.nowMs + 100;
      lifetime.freezeUntil(resumesAtMs);
      const responses: ReturnType<typeof cluster.request>[] = [];
      for (let count = random.between(1, 3); count > 0; count--) {
        const batch = textBatch(`k=stale${'x'.repeat(random.pick([0, 5_000]))}`);
        cluster.scheduler.at(resumesAtMs, lifetime, () =>
          frames.lend(batch, (frame) => responses.push(cluster.request(leader, frame.records, frame))),
        );
      }
      const member = cluster.replica(successor.id).membership.member!;
      const { term } = member.node;
      member.step({ kind: 'timeout-now', from: paused.replicaId, to: successor.replicaId, term });
      const next = cluster.elected(0, (id) => id === successor.id);
      cluster.pass(random.pick([0, 200]));
      cluster.request(next, textBatch('k=after'));
      cluster.pass(500);

      const outcomes = new Set(responses.map(({ value }) => shown(value!).split(' ')[0]));
      expect(outcomes).toEqual(new Set(['NOT_LEADER_OR_FOLLOWER']));
      expect(leader.membership.node?.conflict).toBeNull();
      expect([leader.endOffset, leader.highWatermark]).toEqual([next.endOffset, next.endOffset]);
      expect(cluster.committed(paused.id)).toBe(cluster.committed(successor.id));
      expect(frames.usedSizeBytes).toBe(0);
    }
  },
);

// A client that does not compare leader epochs can return from the successor, where it got further than this log reaches.
describe.each([
  ['is followed', false],
  ['has not noticed that it is cut off', true],
])('a leader that %s', (_state, isCutOff) => {
  const sequenced = (baseSequence: number) => batch(['a'], { producerId: 7, producerEpoch: 0, baseSequence });

  function prepared() {
    const cluster = new PartitionCluster();
    cluster.create();
    const leader = cluster.elected();
    expect(shown(cluster.append(leader, sequenced(0)))).toBe('NONE 0');
    if (isCutOff) cluster.network.isolate(leader.leaderId);
    return { cluster, leader };
  }

  test(`${isCutOff ? 'redirects' : 'rejects'} a fetch beyond its log`, () => {
    const { cluster, leader } = prepared();
    expect(recordsIn(cluster.fetch(leader, 2))).toBe(
      isCutOff ? 'NOT_LEADER_OR_FOLLOWER' : 'OFFSET_OUT_OF_RANGE',
    );
  });

  test(`${isCutOff ? 'redirects' : 'rejects'} a batch after a gap`, () => {
    const { cluster, leader } = prepared();
    expect(shown(cluster.append(leader, sequenced(2)))).toBe(
      isCutOff ? 'NOT_LEADER_OR_FOLLOWER' : 'OUT_OF_ORDER_SEQUENCE_NUMBER',
    );
  });
});
