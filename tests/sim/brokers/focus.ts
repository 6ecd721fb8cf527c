/**
 * With most features on, clients spend a storm waiting and commit a few dozen transactions. A race that needs several steps of
 * healthy clients is then out of reach. So some seeds focus on a few related features, and leave nearly all others off.
 */
import type { SeededRandom } from '../random';
import type { Feature } from './features';

export interface Focus {
  readonly always: readonly Feature[];
  readonly often: readonly Feature[];
}

const FOCUSED_SHARE = 0.6;
const OFTEN_CHANCE = 0.4;
const OTHER_CHANCE = 0.03;

const RIVALS: Focus = {
  always: ['rivalProducers', 'crowdedCoordinator', 'noPauses', 'parallelWrites'],
  often: [
    'abortedTransactions',
    'slowLogs',
    'slowMessages',
    'lateVerifications',
    'bundledBatches',
    'olderTransactions',
    'refusedMarkers',
  ],
};

const CRASHES: Focus = {
  always: ['aimedFaults', 'bundledBatches', 'crowdedCoordinator', 'noPauses', 'parallelWrites'],
  often: [
    'abortedTransactions',
    'transactionalOffsets',
    'leaderChanges',
    'lateVerifications',
    'refusedMarkers',
  ],
};

const OLD_METADATA: Focus = {
  always: [
    'laggingMetadata',
    'leaderChanges',
    'topicChanges',
    'crowdedCoordinator',
    'longTransactions',
    'parallelWrites',
  ],
  often: [
    'abortedTransactions',
    'abandonedTransactions',
    'dedicatedControllers',
    'lostControllers',
    'policyChanges',
    'recreatedTopics',
    'refusedMarkers',
  ],
};

/** null: the seed mixes all features. */
export function drawFocus(random: SeededRandom): Focus | null {
  return random.chance(FOCUSED_SHARE) ? random.pick([RIVALS, OLD_METADATA, CRASHES]) : null;
}

export function chanceIn({ always, often }: Focus, feature: Feature): number {
  if (always.includes(feature)) return 1;
  return often.includes(feature) ? OFTEN_CHANCE : OTHER_CHANCE;
}
