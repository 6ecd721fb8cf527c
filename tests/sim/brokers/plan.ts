/** What a seed draws: numbers of clients and topics, pace, and rates of faults (swarm testing). */

import type { Host } from '../../../src/host/host';
import type { MemoryPlan } from '../../../src/host/memory-plan';
import type { Scanner } from '../disk/windows';
import type { SeededRandom } from '../random';
import type { Feature } from './features';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';
import type { Workload } from './workload';

export type Roles = 'broker' | 'controller' | 'broker,controller';

export interface NodePlan {
  readonly nodeId: number;
  readonly address: string;
  readonly port: number;
  /** `process.roles`; by default, a broker that is also a controller if it is a voter. */
  readonly roles?: Roles | undefined;
  /** In addition to the plan's `brokerSettings`. */
  readonly settings?: Readonly<Record<string, string>>;
}

export interface TopicPlan {
  readonly name: string;
  readonly replicas: number;
  readonly partitions: number;
  /** The replicas of every partition; by default the controller chooses them. */
  readonly nodeIds?: readonly number[];
  readonly configs: Readonly<Record<string, string>>;
}

export interface ShareGroupPlan {
  readonly members: number;
  readonly lockMs: number;
  readonly deliveryCountMax: number;
  readonly recordLocksMax: number;
  readonly isCommittedOnly: boolean;
  /** Its members commit after each poll of this many records, as with `commitSync`. null: each request is different. */
  readonly pollRecords: number | null;
  /** What its dead letters contain; null if it has no dead-letter topic. */
  readonly deadLetters: 'headers' | 'records' | null;
}

/** It is created, enlarged and altered during the storm. */
export interface ChangingTopic {
  readonly name: string;
  /** It is also deleted and created again. */
  readonly isDeleted: boolean;
}

/** A group whose two members compete for one place. */
export interface RivalGroup {
  readonly protocol: 'classic' | 'consumer';
  /** They share an instance id. */
  readonly isStatic: boolean;
}

/** Longer than any run may wait for progress, so that a request fails the run unless it gets its response earlier. */
export const LONG_TIMEOUT_MS = 120_000;

/** Kinds of faults. Each has a mean time between two of them, in milliseconds; 0: none in this run. */
export const FAULTS = [
  'powerCut',
  'kill',
  'stop',
  'freeze',
  'resets',
  'latency',
  'slowDisk',
  'diskError',
  'fullDisk',
  'clockJump',
  // With several nodes: one does not hear another one, or none of them; a disk is replaced by an empty one.
  'deafness',
  'isolation',
  'wipe',
] as const;
export type FaultKind = (typeof FAULTS)[number];

export type Episode = (scene: Scene, nodes: readonly SimulatedNode[], workload: Workload) => Promise<void>;

/** It is played again and again while the storm lasts. */
export type StormCondition = (scene: Scene, nodes: readonly SimulatedNode[]) => Promise<void>;

export interface Plan {
  /** What clients and conditions do beyond their basic behaviour. */
  readonly features?: readonly Feature[];
  /** In addition to those of the features. */
  readonly conditions?: readonly StormCondition[];
  /** The first record of each batch has one of these sizes. By default, most records are tiny. */
  readonly recordSizesBytes?: readonly number[];
  /** Starts the nodes in its own way, before the topics are created. By default all start at once. */
  readonly founding?: Episode;
  /** They run in this order between the storm and the audit. */
  readonly episodes?: readonly Episode[];
  /** Adds faults to the host of each process. */
  readonly wrapHost?: (host: Host, node: SimulatedNode, scene: Scene) => Host;
  /** The disks follow the file rules of Windows, with this virus scanner. */
  readonly scanner?: Scanner;
  /** The memory plan of each broker, which is checked after every event. No run reaches the limits of the default one. */
  readonly memory?: MemoryPlan;
  readonly seed: number;
  readonly nodes: readonly NodePlan[];
  /** Topics that exist during the whole run. */
  readonly topics: readonly TopicPlan[];
  /** Names of topics that are created and deleted. */
  readonly fleetingNames: readonly string[];
  readonly changingTopics?: readonly ChangingTopic[];
  readonly stormMs: number;
  readonly faultEveryMs: Readonly<Record<FaultKind, number>>;
  readonly idempotentProducers: number;
  /** Idempotent producers that take a new id after a few batches. */
  readonly newProducers?: number;
  readonly plainProducers: number;
  /** The cluster has transaction version 1, so its coordinators fence in another way, and all clients use that version. */
  readonly hasOldTransactions?: boolean;
  /** Producers for each transactional id: with several, each fences the others. */
  readonly transactionalProducers: readonly number[];
  readonly readers: number;
  /** Each node has a client that follows all its partitions in one fetch session. */
  readonly hasWideReaders?: boolean;
  /** Members of each consumer group. */
  readonly groups: readonly number[];
  /** Members of each group whose partitions the broker assigns. */
  readonly consumerGroups: readonly number[];
  /** Instances of each application whose tasks the broker assigns. */
  readonly applications: readonly number[];
  /** They read the first topic, in runs of their own (share-plan.ts). */
  readonly shareGroups: readonly ShareGroupPlan[];
  readonly rivalGroups?: readonly RivalGroup[];
  /** Session timeout of the members of all groups: some end during the storm. */
  readonly sessionMs: number;
  /** Members of each group that commits its positions in transactions. */
  readonly copiers: readonly number[];
  /** Mean pause of a client between two actions. Milliseconds. */
  readonly restMs: number;
  /** The same for transactional producers and rival members, if it differs. */
  readonly contenderRestMs?: number;
  /** The mean travel time of a message during the storm, if it is not the network's default. */
  readonly latencyMs?: number;
  readonly brokerSettings: Readonly<Record<string, string>>;
  /** How long clients wait for an answer before they close the connection. Milliseconds. */
  readonly answerMs: number;
  /** Names of topics whose administrators ask once and do not care for the answer. */
  readonly hastyNames: readonly string[];
  /** See `BrokerOptions`. */
  readonly replicasPerTurn: number | undefined;
  /** Numbers of replicas to which partitions are reassigned; absent: the cluster keeps its shape. */
  readonly movedFactors?: readonly number[];
  /** The nodes whose memory budget is always nearly used up (pressure.ts). */
  readonly fullNodeIds?: readonly number[];
}

/** The functions of a plan may share state, so each run needs a plan of its own. */
export type Preset = (seed: number) => Plan;

const PORT = 9092;
export const PEER_PORT = 9093;
/** Larger clusters have nodes without a vote on metadata. */
export const VOTERS_MAX = 3;
const ONLY_AMONG_SEVERAL: ReadonlySet<FaultKind> = new Set<FaultKind>(['deafness', 'isolation', 'wipe']);

export function drawPlan(seed: number, random: SeededRandom, nodeCount = random.pick([1, 3, 3, 5])): Plan {
  const replicas = Math.min(3, nodeCount);
  const nodes = Array.from({ length: nodeCount }, (_, at) => nodeAt(at));
  const topics = Array.from({ length: random.between(1, 3) }, (_, at) => ({
    name: `steady-${at + 1}`,
    replicas,
    partitions: random.between(1, 3),
    configs: {
      ...(random.chance(0.3) ? { 'segment.ms': String(random.between(50, 2000)) } : {}),
      ...(random.chance(0.5) ? { 'min.insync.replicas': String(Math.min(2, replicas)) } : {}),
    },
  }));
  const stormMs = random.pick([60, 120, 250, 500, 1000]) * (0.5 + random.fraction());
  const isCalm = random.chance(0.05);
  const every = (kind: FaultKind): number => {
    if (isCalm || random.chance(0.55) || (nodeCount === 1 && ONLY_AMONG_SEVERAL.has(kind))) return 0;
    // A clock that jumps is noticed only by what waits at that moment, so it jumps often.
    return stormMs * (0.3 + 1.5 * random.fraction()) * (kind === 'clockJump' ? 0.1 : 1);
  };
  const plan = {
    seed,
    nodes,
    topics,
    fleetingNames: ['fleeting-1', 'fleeting-2'].slice(0, random.below(3)),
    stormMs,
    faultEveryMs: Object.fromEntries(FAULTS.map((kind) => [kind, every(kind)])) as Record<FaultKind, number>,
    idempotentProducers: random.between(0, 2),
    plainProducers: random.between(0, 2),
    transactionalProducers: Array.from({ length: random.below(3) }, () => random.pick([1, 1, 2])),
    readers: random.between(0, 2),
    groups: Array.from({ length: random.below(3) }, () => random.between(1, 3)),
    shareGroups: [],
    sessionMs: random.pick([200, 6000]),
    copiers: random.chance(0.4) ? [random.between(1, 3)] : [],
    restMs: random.pick([2, 5, 10, 30]),
    brokerSettings: {
      // A simulated disk writes all of a new journal file, as a real one does.
      'journal.file.bytes': '1048576',
      // Simulated clocks jump: by default Kafka refuses timestamps too far in the future.
      'log.message.timestamp.after.max.ms': '9000000000000',
      'group.min.session.timeout.ms': '100',
      'group.initial.rebalance.delay.ms': random.pick(['0', '50']),
      'offsets.topic.num.partitions': random.pick(['1', '3']),
      'offsets.topic.replication.factor': String(replicas),
      'transaction.state.log.num.partitions': random.pick(['1', '3']),
      'transaction.state.log.replication.factor': String(replicas),
      'transaction.state.log.min.isr': String(Math.min(2, replicas)),
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
      ...(nodeCount === 1 ? {} : { 'controller.quorum.voters': votersOf(nodes) }),
    },
    answerMs: random.pick([3_000, 3_000, 3_000, 300]),
    hastyNames: random.chance(0.3) ? ['hasty-1', 'hasty-2'] : [],
    replicasPerTurn: random.pick([undefined, undefined, 3]),
  };
  // Drawn last, so that the rest of a plan is what it was without these groups.
  const consumerGroups = Array.from({ length: random.below(2) }, () => random.between(1, 4));
  const brokerSettings = {
    ...plan.brokerSettings,
    'group.consumer.min.session.timeout.ms': '100',
    'group.consumer.session.timeout.ms': String(plan.sessionMs),
    'group.consumer.min.heartbeat.interval.ms': '10',
    'group.consumer.heartbeat.interval.ms': '10',
    'group.consumer.assignment.interval.ms': random.pick(['0', '20']),
    'group.streams.min.session.timeout.ms': '100',
    'group.streams.session.timeout.ms': String(plan.sessionMs),
    'group.streams.min.heartbeat.interval.ms': '10',
    'group.streams.heartbeat.interval.ms': '10',
    'group.streams.initial.rebalance.delay.ms': random.pick(['0', '20']),
    'group.streams.assignment.interval.ms': random.pick(['0', '20']),
    'group.streams.num.standby.replicas': random.pick(['0', '1']),
  };
  const applications = Array.from({ length: random.below(2) }, () => random.between(1, 4));
  return { ...plan, consumerGroups, applications, brokerSettings };
}

/** A preset begins with this, and adds the clients that it wants. */
export const NO_CLIENTS = {
  idempotentProducers: 0,
  newProducers: 0,
  plainProducers: 0,
  transactionalProducers: [],
  readers: 0,
  groups: [],
  consumerGroups: [],
  applications: [],
  shareGroups: [],
  copiers: [],
  fleetingNames: [],
  changingTopics: [],
  rivalGroups: [],
  hastyNames: [],
} as const satisfies Partial<Plan>;

/** The same number of faults, in a storm of another length. */
export function withStormOf(stormMs: number, plan: Plan): Plan {
  const faultEveryMs = { ...plan.faultEveryMs };
  for (const kind of FAULTS) faultEveryMs[kind] *= stormMs / plan.stormMs;
  return { ...plan, stormMs, faultEveryMs };
}

/** For presets that bring their own faults and moves: one node for each of `roles`, one topic, and no clients. */
export function drawCalmPlan(
  seed: number,
  random: SeededRandom,
  roles: readonly (Roles | undefined)[],
): Plan {
  const plan = drawPlan(seed, random, roles.filter((one) => one !== 'controller').length);
  const nodes = roles.map((one, at) => ({ ...nodeAt(at), roles: one }));
  return {
    ...withStormOf(0, plan),
    ...NO_CLIENTS,
    nodes,
    topics: plan.topics.slice(0, 1),
    features: [],
    stormMs: 200,
    restMs: 20,
    answerMs: 300,
    brokerSettings: {
      ...plan.brokerSettings,
      'controller.quorum.voters': votersOf(nodes),
      'cluster.balance': 'false',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
    },
  };
}

/** The nodes that serve clients. */
export const brokerIdsOf = ({ nodes }: Plan): number[] =>
  nodes.filter(({ roles }) => roles !== 'controller').map(({ nodeId }) => nodeId);

export const topicNamesOf = ({ changingTopics = [], fleetingNames, topics }: Plan): string[] => [
  ...[...topics, ...changingTopics].map(({ name }) => name),
  ...fleetingNames,
];

export const nodeAt = (at: number): NodePlan => ({ nodeId: at + 1, address: `10.0.0.${at + 1}`, port: PORT });

export function votersOf(nodes: readonly NodePlan[]): string {
  const voters = nodes.slice(0, VOTERS_MAX);
  return voters.map(({ nodeId, address }) => `${nodeId}@${address}:${PEER_PORT}`).join();
}
