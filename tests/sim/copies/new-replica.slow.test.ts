import { FEATURES } from '../brokers/features';
import { drawMixedPlan } from '../brokers/general-plan';
import type { Episode, Plan } from '../brokers/plan';
import { runBrokers } from '../brokers/run';
import { backUpAndRestore } from './history';

// Its first entry has the index 1, like that of a new log, but does not continue an empty one.
test('a restored log that starts after offset 0 gets a new replica', async () => {
  const firstOffsets: number[] = [];
  const replaceDisk: Episode = async (_scene, nodes) => {
    for (const { log, topicName } of nodes[0]!.broker!.upkeep.replicas())
      if (topicName === 'events' && log.firstIndex === 1) firstOffsets.push(log.segments[0]!.baseOffset);
    nodes[0]!.wipe();
  };
  let base = drawMixedPlan(1, FEATURES);
  while (base.nodes.length !== 3) base = drawMixedPlan(base.seed + 1, FEATURES);
  const plan: Plan = {
    ...base,
    features: ['deleteRecords'],
    stormMs: 1_500,
    restMs: 100,
    transactionalProducers: [],
    topics: [{ name: 'events', partitions: 1, replicas: 3, configs: { 'file.delete.delay.ms': '600000' } }],
    episodes: [backUpAndRestore, replaceDisk],
  };
  expect((await runBrokers({ seed: base.seed, plan })).failure).toBeNull();
  expect(firstOffsets[0]).toBeGreaterThan(0);
});
