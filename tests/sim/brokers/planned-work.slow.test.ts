import { SeededRandom } from '../random';
import { drawPlan, NO_CLIENTS } from './plan';
import { workBesideKafkaJs } from './planned-work';
import { runBrokers } from './run';

/** The workload needs one. */
const OTHER_TOPIC = { name: 'other', partitions: 1, replicas: 3, configs: {} };

test.each([1, 2, 3, 4, 5, 6, 7, 8])('planned work costs KafkaJS no record, seed %i', async (seed) => {
  const base = drawPlan(1, new SeededRandom(1), 3);
  const plan = { ...base, ...NO_CLIENTS, stormMs: 0, topics: [OTHER_TOPIC], episodes: [workBesideKafkaJs] };
  expect((await runBrokers({ seed, plan })).failure).toBeNull();
});
