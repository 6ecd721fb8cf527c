/**
 * The plan in which the owners of a batch's memory finish in every order: the disk, the commit, the leader's tail and
 * each link is the last one in turn. Released memory is overwritten, so a release that comes too early changes a replica.
 */
import { SeededRandom } from '../random';
import { during } from './delays';
import { drawCalmPlan, type Plan, type StormCondition } from './plan';
import { workBesideKafkaJs } from './planned-work';

/** A link copies the first sizes, a follower reads the next into memory of their own, and the last bypass the journal. */
const RECORD_SIZES_BYTES = [20, 3_000, 6_000, 6_000, 20_000, 20_000, 120_000, 300_000];

/** Batches wait in the link's backlog, and go in pieces. */
const narrowLink: StormCondition = async (scene, nodes) => {
  const { network, random } = scene.world;
  await during(scene, random.exponential(100));
  const from = random.pick(nodes);
  const others = nodes.filter((node) => node !== from);
  const receivers = random.chance(0.5) ? others : [random.pick(others)];
  const shape = {
    bytesPerSecond: random.pick([1_000_000, 5_000_000]),
    delayMs: random.pick([0, 5]),
    bufferSizeBytes: random.pick([4_000, 64_000]),
  };
  from.note(() => `sends ${shape.bytesPerSecond} bytes a second to ${receivers.map(({ nodeId }) => nodeId)}`);
  for (const to of receivers) network.shape(from.address, to.address, shape);
  await during(scene, random.pick([100, 400]));
  for (const to of receivers) network.shape(from.address, to.address, null);
};

/** Batches leave the leader's tail while they still wait in the link to this follower. */
const laggingFollower: StormCondition = async (scene, nodes) => {
  const { network, random } = scene.world;
  const to = random.pick(nodes.filter((node) => !node.userReplicas().some(({ isLeader }) => isLeader)));
  to.note(() => 'receives slowly');
  const shape = { bytesPerSecond: 1_000_000, delayMs: 1, bufferSizeBytes: 4_000 };
  for (const from of nodes) network.shape(from.address, to.address, shape);
  await during(scene, scene.plan.stormMs);
  for (const from of nodes) network.shape(from.address, to.address, null);
};

/** The others commit a batch that this disk has not written yet. */
const stalledDisk: StormCondition = async (scene, nodes) => {
  const { random } = scene.world;
  await during(scene, random.exponential(150));
  const { faults } = random.pick(nodes).machine.disk;
  faults.isStalled = true;
  await during(scene, random.pick([5, 50]));
  faults.isStalled = false;
};

/** A broker steps down while its batches are on their way, and truncates those that the next leader lacks. */
const resignation: StormCondition = async (scene, nodes) => {
  const { random } = scene.world;
  await during(scene, random.exponential(200));
  const node = random.pick(nodes);
  for (const { isLeader, membership, name } of node.userReplicas()) {
    if (!isLeader || !random.chance(0.5)) continue;
    node.note(() => `steps down in ${name}`);
    membership.member?.stepDown();
  }
};

export function drawBuffersPlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const plan = drawCalmPlan(seed, random, [undefined, undefined, undefined]);
  const stormMs = 1_000;
  const every = (): number => (random.chance(0.5) ? stormMs / 2 : 0);
  const stormy: Plan = {
    ...plan,
    features: ['leaderChanges', ...(['longTurns', 'slowMessages'] as const).filter(() => random.chance(0.5))],
    conditions: [narrowLink, stalledDisk, resignation],
    // Its requests are forwarded to new leaders.
    episodes: random.chance(0.2) ? [workBesideKafkaJs] : [],
    stormMs,
    // After a reset, leaders send their batches again.
    faultEveryMs: { ...plan.faultEveryMs, resets: every(), isolation: every(), kill: every() },
    recordSizesBytes: RECORD_SIZES_BYTES,
    restMs: 15,
    idempotentProducers: 2,
    plainProducers: 2,
    readers: 1,
    answerMs: 3_000,
  };
  if (seed % 4 !== 2) return stormy;
  // Other faults would slow the producers down, and the follower would keep up.
  return {
    ...stormy,
    features: [],
    conditions: [laggingFollower],
    faultEveryMs: plan.faultEveryMs,
    stormMs: stormMs / 2,
    topics: plan.topics.map((topic) => ({ ...topic, partitions: 1 })),
  };
}
