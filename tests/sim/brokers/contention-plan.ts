/** The part of the general plan in which clients compete, metadata lags, and single logs or messages are slow. */
import type { SeededRandom } from '../random';
import type { Feature } from './features';
import { LONG_TIMEOUT_MS, nodeAt, type Plan, type RivalGroup, votersOf } from './plan';

type Has = (feature: Feature) => boolean;

export function withContention(base: Plan, isFocused: boolean, random: SeededRandom): Plan {
  const has: Has = (feature) => base.features!.includes(feature);
  let plan = withRivals(base, has, random);
  if (has('dedicatedControllers')) plan = withControllers(plan, random.pick([1, 1, 1, 3]));
  if (has('belowMinInSync')) plan = withoutSpareReplicas(plan, base.nodes.length);
  // A topic soon has all its partitions, and from then on a broker with old metadata knows them too.
  const growingCount = has('topicChanges') ? (isFocused ? 4 : 1) : 0;
  return {
    ...plan,
    ...(has('longTimeouts') && { answerMs: LONG_TIMEOUT_MS }),
    changingTopics: [
      ...Array.from({ length: growingCount }, (_, at) => ({ name: `growing-${at + 1}`, isDeleted: false })),
      ...(has('recreatedTopics') ? [{ name: 'recreated', isDeleted: true }] : []),
    ],
  };
}

function withRivals(plan: Plan, has: Has, random: SeededRandom): Plan {
  const ids = has('crowdedCoordinator')
    ? new Array<number>(random.between(4, 8)).fill(1)
    : plan.transactionalProducers;
  const transactionalProducers = ids.map((count, at) =>
    has('rivalProducers') && (at === 0 || random.chance(0.5)) ? random.pick([2, 2, 3]) : count,
  );
  const producerCount = transactionalProducers.reduce((sum, count) => sum + count, 0);
  const group = (feature: Feature, isStatic: boolean): RivalGroup[] =>
    has(feature) ? [{ isStatic, protocol: random.pick(['classic', 'consumer'] as const) }] : [];
  const hasOldTransactions = has('rivalProducers') && plan.seed % 4 === 3;
  return {
    ...plan,
    features: plan.features!.filter((one) => one !== 'rivalShareMembers' || plan.shareGroups.length > 0),
    transactionalProducers,
    hasOldTransactions,
    rivalGroups: [...group('rivalStaticMembers', true), ...group('removedMembers', false)],
    shareGroups: plan.shareGroups.map((one) => (has('rivalShareMembers') ? { ...one, members: 3 } : one)),
    // A run has about the same number of transactions however many producers it has: they pause or wait for longer.
    contenderRestMs: has('noPauses') ? 0 : (plan.restMs * Math.max(3, producerCount)) / 3,
    ...(has('noPauses') && { latencyMs: producerCount * random.pick([0.2, 0.4]) }),
    brokerSettings: {
      ...plan.brokerSettings,
      ...(has('crowdedCoordinator') && { 'transaction.state.log.num.partitions': '1' }),
      ...(hasOldTransactions && { 'initial.feature.levels': 'transaction.version=1' }),
      ...(has('rivalRegistrars') && { 'registry.port': '0' }),
    },
  };
}

function withControllers(plan: Plan, count: number): Plan {
  const brokers = plan.nodes.map((node) => ({ ...node, roles: 'broker' as const }));
  const controllers = Array.from({ length: count }, (_, at) => ({
    ...nodeAt(brokers.length + at),
    roles: 'controller' as const,
  }));
  return {
    ...plan,
    nodes: [...brokers, ...controllers],
    // A sole controller has the only copy of the metadata that counts.
    faultEveryMs: { ...plan.faultEveryMs, ...(count === 1 && { wipe: 0 }) },
    brokerSettings: { ...plan.brokerSettings, 'controller.quorum.voters': votersOf(controllers) },
  };
}

/** Any replica that is away or slow takes its partition below `min.insync.replicas`. */
function withoutSpareReplicas(plan: Plan, brokerCount: number): Plan {
  const all = String(Math.min(3, brokerCount));
  return {
    ...plan,
    topics: plan.topics.map((topic) => ({
      ...topic,
      configs: { ...topic.configs, 'min.insync.replicas': String(topic.replicas) },
    })),
    brokerSettings: {
      ...plan.brokerSettings,
      'min.insync.replicas': all,
      'transaction.state.log.min.isr': all,
      'replica.lag.time.max.ms': '200',
    },
  };
}
