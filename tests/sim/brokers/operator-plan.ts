/** The part of the general plan in which an operator caps the logs, upgrades a broker or restores its disk. */
import type { SeededRandom } from '../random';
import { crashBesideCache } from './cached-topic';
import { OPERATOR_FEATURES } from './features';
import { missPromotion } from './missed-promotion';
import { restoreOnlyVoter, splitBrokers, stopControllers } from './old-settings';
import { moveOverwrittenLog } from './overwritten-log';
import { brokerIdsOf, type Episode, type Plan } from './plan';
import { workBesideKafkaJs } from './planned-work';
import { capOneBroker } from './refused-cap';
import { rollBackBroker } from './rollback';
import { upgradeBroker } from './upgrade';

/** They hardly hold clients up, so they apply to seeds with a focus too. Most clusters allow no rollback. */
const CHANCES = { sizeCap: 0.4, oldStates: 0.35, rollbacks: 0.5 };

/** These touch only topics of their own, so they are no features. Those that few clusters allow have a high chance. */
function drawEpisodes(plan: Plan, random: SeededRandom): Episode[] {
  const chances: readonly (readonly [Episode, number])[] = [
    [capOneBroker, 0.1],
    [missPromotion, 0.1],
    [moveOverwrittenLog, 0.1],
    // A coordinator takes its shortcut only if its log has one replica.
    [crashBesideCache, brokerIdsOf(plan).length === 1 ? 1 : 0.05],
    [stopControllers, 0.3],
    [splitBrokers, 0.5],
    [restoreOnlyVoter, 0.5],
    [workBesideKafkaJs, 0.2],
  ];
  return chances.filter(([, chance]) => random.chance(chance)).map(([episode]) => episode);
}

export function withOperator(plan: Plan, random: SeededRandom): Plan {
  const features = OPERATOR_FEATURES.filter((feature) => random.chance(CHANCES[feature]));
  return {
    ...plan,
    features: [...plan.features!, ...features],
    episodes: [
      ...(plan.episodes ?? []),
      ...(features.includes('oldStates') ? [upgradeBroker] : []),
      ...(features.includes('rollbacks') ? [rollBackBroker] : []),
      ...drawEpisodes(plan, random),
    ],
    // The cap would delete dead letters that the audit expects.
    ...(features.includes('sizeCap') && {
      shareGroups: plan.shareGroups.map((group) => ({ ...group, deadLetters: null })),
    }),
  };
}
