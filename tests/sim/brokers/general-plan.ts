/** The plan in which everything meets: the seed switches each feature on independently (swarm testing). */
import { SHORTAGES, type ShortageCode } from '../../../src/base/shortage';
import { backUpAndRestore } from '../copies/history';
import { SeededRandom } from '../random';
import { withShortage } from '../shortage/host';
import { actedOn } from './conditions';
import { withContention } from './contention-plan';
import { withDiskTrouble } from './disk-plan';
import {
  AIMED_FEATURES,
  BASIC_FEATURES,
  CONTENTION_FEATURES,
  FEATURE_OF_FAULT,
  type Feature,
} from './features';
import { floodOnce } from './flood';
import { chanceIn, drawFocus } from './focus';
import { SMALL_MEMORY } from './held-memory';
import { withOperator } from './operator-plan';
import { brokerIdsOf, drawPlan, FAULTS, type FaultKind, type Plan } from './plan';
import { drawSharePlan } from './share-plan';
import { withTenants } from './tenants/tenants';

type Has = (feature: Feature) => boolean;

const CHANCE = 0.65;
/** These stop the clients or cost much time, and would leave little work in a run if most of them were on. */
const RARE_CHANCE = 0.3;
const FOCUSED_DISK_CHANCE = 0.15;
const RARE: readonly Feature[] = [
  'classicGroups',
  'consumerGroups',
  'streamsGroups',
  'shareGroups',
  'largeBatches',
  'retention',
  'policyChanges',
  'producerExpiry',
  'restore',
  'networkFaults',
  'diskFaults',
  'clockFaults',
  'finiteDisks',
  'shortage',
  'rivalStaticMembers',
  'removedMembers',
  'rivalRegistrars',
  'crowdedCoordinator',
  'noPauses',
  'dedicatedControllers',
  'belowMinInSync',
  'slowLogs',
  'slowMessages',
];
const DELETE_RETENTIONS = ['0', '300', '86400000'];
const MIB = String(1 << 20);

export function drawGeneralPlan(seed: number): Plan {
  // A stream of its own, so that these choices are independent of the other features.
  const random = new SeededRandom(seed).split().split();
  const focus = drawFocus(random);
  const chanceOf = (feature: Feature): number => (focus === null ? RARE_CHANCE : chanceIn(focus, feature));
  const aimed = AIMED_FEATURES.filter((feature) => random.chance(chanceOf(feature)));
  const drawn = focus === null ? drawMixedPlan(seed) : drawPlanWith(seed, chanceOf, true);
  const plan = withTenants(withAimed(drawn, aimed));
  const cached = seed % 2 === 0 ? plan : withIgnoredCaching(plan);
  const operated = withOperator({ ...cached, newProducers: 1 }, random);
  return withSmallMemory(
    withDiskTrouble(operated, focus === null ? RARE_CHANCE : FOCUSED_DISK_CHANCE),
    random,
  );
}

/** The flood comes last, because its topic is larger than all others together. */
function withSmallMemory(plan: Plan, random: SeededRandom): Plan {
  if (!plan.features!.includes('littleMemory')) return plan;
  const floods = brokerIdsOf(plan).length >= 3 && random.chance(0.5);
  return { ...plan, memory: SMALL_MEMORY, episodes: [...plan.episodes!, ...(floods ? [floodOnce] : [])] };
}

function withAimed(plan: Plan, features: readonly Feature[]): Plan {
  const isOlder = features.includes('olderTransactions');
  return {
    ...plan,
    features: [...plan.features!, ...features],
    brokerSettings: {
      ...plan.brokerSettings,
      ...(isOlder && { 'initial.feature.levels': 'transaction.version=1' }),
    },
  };
}

/**
 * Write caching must have no effect on a replicated topic, even while its replicas move or are rebuilt. It stays off if a
 * partition can have a single replica, because the checks allow no loss.
 */
function withIgnoredCaching(plan: Plan): Plan {
  if (plan.movedFactors?.includes(1)) return plan;
  const caching = { 'write.caching': 'true', 'write.caching.max.ms': '60000' };
  const topics = plan.topics.map((topic) =>
    topic.replicas === 1 ? topic : { ...topic, configs: { ...topic.configs, ...caching } },
  );
  return { ...plan, topics };
}

/** The plan of a seed without a focus. */
export function drawMixedPlan(seed: number, omitted: readonly Feature[] = []): Plan {
  const chanceOf = (feature: Feature): number => (RARE.includes(feature) ? RARE_CHANCE : CHANCE);
  return drawPlanWith(seed, (feature) => (omitted.includes(feature) ? 0 : chanceOf(feature)), false);
}

function drawPlanWith(seed: number, chanceOf: (feature: Feature) => number, isFocused: boolean): Plan {
  const draw = (all: readonly Feature[], random: SeededRandom): Feature[] =>
    all.filter((feature) => random.chance(chanceOf(feature)));
  const [random, other] = [new SeededRandom(seed), new SeededRandom(seed).split()];
  const features = [...draw(BASIC_FEATURES, random), ...draw(CONTENTION_FEATURES, other)];
  return withContention(drawBasicPlan(seed, features, isFocused, random), isFocused, other);
}

function drawBasicPlan(
  seed: number,
  features: readonly Feature[],
  isFocused: boolean,
  random: SeededRandom,
): Plan {
  const has: Has = (feature) => features.includes(feature);
  const nodeCount = isFocused ? 3 : random.pick([1, 2, 3, 3, 3, 4, 4, 5]);
  const base = drawPlan(seed, random, nodeCount);
  const shares = drawSharePlan(seed);
  // A partition that is on all nodes cannot move.
  const factorMin = Math.min(
    has('moves') ? Math.max(1, nodeCount - 1) : nodeCount,
    random.pick([1, 1, 2, 3, 3]),
  );
  const factorMax = random.between(factorMin, nodeCount);
  const factors = [factorMin, random.between(factorMin, factorMax), factorMax];
  const stormMs = random.between(1_000, 3_000);
  const every = (kind: FaultKind): number => {
    const feature = FEATURE_OF_FAULT[kind];
    // With fewer than three replicas, a lost disk may have the only copy of a record.
    if (kind === 'wipe') return has(feature) && factorMin >= 3 ? stormMs / 2 : 0;
    return has(feature) && random.chance(0.6) ? stormMs * (0.3 + 1.5 * random.fraction()) : 0;
  };
  const members = (feature: Feature): number[] => (has(feature) ? [random.between(1, 2)] : []);
  return {
    ...base,
    features,
    stormMs,
    restMs: random.pick([20, 40, 80]),
    faultEveryMs: Object.fromEntries(FAULTS.map((kind) => [kind, every(kind)])) as Plan['faultEveryMs'],
    // Few partitions, so that the features meet in them. With a focus, a transaction can write to every broker at once.
    topics: base.topics.slice(0, random.pick([1, 1, 2])).map((topic) => ({
      ...topic,
      partitions: isFocused ? 3 : random.pick([1, 1, 2]),
      replicas: random.pick(factors),
      configs: {
        ...topic.configs,
        'min.compaction.lag.ms': random.pick(['0', '0', '300']),
        'delete.retention.ms': random.pick(DELETE_RETENTIONS),
        'segment.ms': random.pick(['40', '100', '300']),
        'cleanup.policy': has('compaction')
          ? random.pick(['compact', 'compact,delete', 'compact,delete'])
          : 'delete',
      },
    })),
    fleetingNames: random.chance(0.2) ? base.fleetingNames : [],
    hastyNames: [],
    idempotentProducers: 1,
    plainProducers: random.below(2),
    transactionalProducers: Array.from({ length: random.between(2, 3) }, () => random.pick([1, 1, 1, 1, 2])),
    readers: random.between(1, 2),
    hasWideReaders: !isFocused && seed % 2 === 0,
    groups: members('classicGroups'),
    copiers: has('transactionalOffsets') ? members('classicGroups') : [],
    consumerGroups: members('consumerGroups'),
    applications: members('streamsGroups'),
    shareGroups: members('shareGroups').map((count) => ({ ...shares.shareGroups[0]!, members: count })),
    ...(has('moves') && nodeCount > 1 && { movedFactors: factors }),
    ...(has('littleMemory') && has('producerExpiry') && random.chance(0.5) && { fullNodeIds: [1] }),
    ...(has('restore') && { episodes: [backUpAndRestore] }),
    ...(has('shortage') && { wrapHost: failSomeCalls }),
    brokerSettings: {
      ...Object.fromEntries(
        Object.entries(shares.brokerSettings).filter(([key]) => has('shareGroups') && key.includes('share.')),
      ),
      ...base.brokerSettings,
      ...drawSettings(has, random),
      'share.coordinator.state.topic.replication.factor': String(Math.min(3, nodeCount)),
      'share.coordinator.state.topic.min.isr': String(Math.min(2, nodeCount)),
    },
  };
}

/** Everything that takes hours or days by default happens several times in a storm, also in the internal topics. */
function drawSettings(has: Has, random: SeededRandom): Record<string, string> {
  return {
    'offsets.topic.num.partitions': random.pick(['1', '1', '2']),
    'transaction.state.log.num.partitions': random.pick(['1', '1', '2']),
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': '200',
    'cluster.verify.interval.ms': random.pick(['300', '-1', '-1']),
    'log.initial.task.delay.ms': '0',
    'log.retention.check.interval.ms': '100',
    'log.segment.delete.delay.ms': random.pick(['0', '0', '200']),
    'log.cleaner.backoff.ms': random.pick(['100', '300']),
    'log.cleaner.min.cleanable.ratio': random.pick(['0', '0.3']),
    'log.cleaner.delete.retention.ms': random.pick(DELETE_RETENTIONS),
    ...(has('compaction') && { 'log.roll.ms': random.pick(['100', '300']) }),
    ...(has('producerExpiry') && {
      'producer.id.expiration.ms': random.pick(['100', '500', '5000']),
      'producer.id.expiration.min.ms': '1000',
      'producer.id.expiration.check.interval.ms': '100',
    }),
    ...(has('littleMemory') && {
      'journal.bypass.bytes': '4096',
      'journal.recent.bytes': '0',
      'journal.lazy.bytes': MIB,
      'fetch.unsent.bytes': MIB,
      'queued.request.bytes': MIB,
      'log.cleaner.dedupe.buffer.size': '512',
      'log.cleaner.io.buffer.size': '8192',
    }),
  };
}

/** With few descriptors, files are closed all the time. One that is closed before its sync loses its writes, as on NFS. */
const failSomeCalls: NonNullable<Plan['wrapHost']> = (host, node, scene) => {
  node.machine.disk.faults.closeErrorRate = 1;
  return withShortage(host, () => {
    const { random } = scene.world;
    if (scene.phase !== 'storm' || !random.chance(0.01)) return null;
    actedOn(scene, node, 'shortage');
    return random.pick(Object.keys(SHORTAGES) as ShortageCode[]);
  });
};
