/** Plans in which the cluster changes its shape during the storm. */
import type { SeededRandom } from '../random';
import { drawPlan, type Plan, withStormOf } from './plan';

/** Seeds from here on have such plans. */
export const CHANGING_SEED_MIN = 1_000_000_000;

export function drawChangingPlan(seed: number, random: SeededRandom): Plan {
  let plan = drawPlan(seed, random);
  while (plan.nodes.length === 1) plan = drawPlan(seed, random);
  const movedFactors = random.pick([
    [2],
    [2],
    [1],
    [1, 2, 3],
    plan.nodes.length > 3 ? [3] : [2, 3],
    [3, plan.nodes.length],
  ]);
  // A move takes several commits, so the storm is longer, and its clients slower.
  plan = withStormOf(random.between(800, 3_000), plan);
  const faultEveryMs = { ...plan.faultEveryMs };
  if (movedFactors.some((factor) => factor < 3)) faultEveryMs.wipe = 0;
  return {
    ...plan,
    movedFactors,
    faultEveryMs,
    restMs: 40,
    consumerGroups: [],
    applications: [],
    idempotentProducers: Math.max(1, plan.idempotentProducers),
    topics: plan.topics.map((topic) => ({ ...topic, replicas: random.pick(movedFactors) })),
  };
}
