/** Conditions of the machines that come and go during a storm, beside its faults. */
import { ErrorCode, errorName } from '../../../protocol';
import { isControl } from '../../../protocol/batch';
import { notAppended } from '../../../src/partition/outcomes';
import {
  during,
  laggingMetadata,
  lateVerifications,
  leaderChanges,
  lostControllers,
  slowLogs,
  slowMessages,
} from './delays';
import type { Feature } from './features';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';

type Condition = (scene: Scene, node: SimulatedNode, nodes: readonly SimulatedNode[]) => Promise<void>;

const BUSY_TURN_MS = 2;

const replicasOn = ({ broker }: SimulatedNode) => broker?.upkeep.replicas() ?? [];

/** Records that a feature has acted on everything that the node hosts. */
export function actedOn({ coverage }: Scene, node: SimulatedNode, feature: Feature): void {
  for (const { name } of replicasOn(node)) coverage.acted(feature, name);
}

const slowReads: Condition = async (scene, node) => {
  const { faults } = node.machine.disk;
  faults.readMs = scene.world.random.pick([0, 5, 20, 50]);
  await scene.rest(300);
  faults.readMs = 0;
};

/** A busy process reads requests and messages without ending its turn. */
const longTurns: Condition = async (scene, node, nodes) => {
  const { random, scheduler } = scene.world;
  // Under a steady load, all turns are a little longer.
  for (let count = random.pick([0, 0, 50]); count > 0; count--) {
    node.machine.disk.lifetime.turnEndsAtMs = scheduler.nowMs + BUSY_TURN_MS;
    await scene.pause(BUSY_TURN_MS);
  }
  const durationMs = random.pick([2, 10, 30, 100]);
  const before = replicasOn(node).map((replica) => [replica, replica.endOffset] as const);
  node.machine.disk.lifetime.turnEndsAtMs = scheduler.nowMs + durationMs;
  await scene.pause(durationMs / 2);
  for (const [replica, endOffset] of before) {
    if (replica.endOffset === endOffset) continue;
    scene.coverage.acted('longTurns', replica.name);
    if (!random.chance(0.2)) continue;
    const other = random.pick(nodes);
    const member = replicasOn(other).find(({ name }) => name === replica.name)?.membership.member;
    if (member == null || other === node || other.machine.disk.lifetime.frozenUntilMs > scheduler.nowMs)
      continue;
    // The message of a transfer that the leader has given up may arrive at any time.
    const { leader, self, term } = member.node.state;
    if (leader?.nodeId === node.plan.nodeId)
      member.step({ kind: 'timeout-now', from: leader, to: self, term });
  }
  await scene.pause(durationMs / 2 + random.exponential(100));
};

/** Another program leaves the broker little space, so that copies and compactions may not fit. */
const finiteDisks: Condition = async (scene, node) => {
  const { random } = scene.world;
  await scene.rest(1_000);
  if (scene.phase !== 'storm') return;
  const { disk } = node.machine;
  const { fullErrors } = disk.statistics;
  node.diskFails();
  disk.faults.spaceSizeBytes = disk.usedSizeBytes() + random.pick([50_000, 400_000, 2_000_000]);
  node.note(() => `has a disk of ${disk.faults.spaceSizeBytes} bytes`);
  await scene.rest(500);
  if (disk.statistics.fullErrors > fullErrors) actedOn(scene, node, 'finiteDisks');
  disk.faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
  node.diskRepaired();
};

/** One broker at a time is away for so long that the log start may pass it. */
const rebuilds: Condition = async (scene, node, nodes) => {
  await scene.pause(200);
  const isSpare = nodes.length >= 3 && nodes.every(({ broker }) => broker !== null);
  if (scene.phase !== 'storm' || !isSpare || !scene.world.random.chance(0.03)) return;
  node.kill();
  await scene.pause(scene.world.random.between(300, 900));
  node.start();
};

const RETRIABLE_ERRORS = [
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.REQUEST_TIMED_OUT,
];

/**
 * Leaders reject some markers without appending them. Other faults rarely cause that: a coordinator knows the leader, and
 * a marker that fails after its append is usually committed all the same.
 */
const refusedMarkers: Condition = async (scene, node) => {
  const { random } = scene.world;
  const replicas = node.userReplicas();
  let isRefusing = true;
  for (const replica of replicas) {
    const append = replica.append.bind(replica);
    replica.append = (request, listener) => {
      const isMarker = request.origin === 'coordinator' && isControl(request.records, 0);
      if (!isMarker || !isRefusing || !random.chance(0.3)) return append(request, listener);
      const errorCode = random.pick(RETRIABLE_ERRORS);
      node.note(() => `rejects a marker for ${replica.name} with ${errorName(errorCode)}`);
      scene.coverage.acted('refusedMarkers', replica.name);
      listener.ordered();
      listener.done(notAppended(errorCode, -1));
    };
  }
  await during(scene, 300);
  isRefusing = false;
};

const CONDITIONS = { rebuilds, slowReads, longTurns, finiteDisks, refusedMarkers } satisfies Partial<
  Record<Feature, Condition>
>;

/** One of each runs for the whole cluster. */
const CLUSTER_CONDITIONS = {
  laggingMetadata,
  lateVerifications,
  leaderChanges,
  lostControllers,
  slowLogs,
  slowMessages,
} satisfies Partial<Record<Feature, unknown>>;

export async function playConditions(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  const chosen = <T>(conditions: Readonly<Record<string, T>>): T[] =>
    Object.entries(conditions).flatMap(([feature, one]) => (scene.has(feature as Feature) ? [one] : []));
  const repeat = async (play: () => Promise<void>): Promise<void> => {
    while (scene.phase === 'storm') await play();
  };
  await Promise.all([
    ...chosen(CONDITIONS).flatMap((one) => nodes.map((node) => repeat(() => one(scene, node, nodes)))),
    ...[...chosen(CLUSTER_CONDITIONS), ...(scene.plan.conditions ?? [])].map((one) =>
      repeat(() => one(scene, nodes)),
    ),
  ]);
}
