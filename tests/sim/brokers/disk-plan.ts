/** The part of the general plan in which disks fail as they do in the storage simulation. */
import type { DiskOperation } from '../disk/faults';
import { drawScanner } from '../disk/windows';
import { SeededRandom } from '../random';
import { type Call, withShortage } from '../shortage/host';
import { actedOn } from './conditions';
import { damageReplica } from './damaged-replica';
import { during } from './delays';
import { DISK_FEATURES } from './features';
import type { SimulatedNode } from './node';
import type { Plan, StormCondition } from './plan';

type WrapHost = NonNullable<Plan['wrapHost']>;

/** The store's pool has four. The others are for the journal, the manifest and the broker's small files. */
const DESCRIPTORS_MAX = 16;
const COMPACTION_WAIT_MS = 300;
const NEED_DESCRIPTOR: readonly Call[] = ['open', 'openDirectory', 'list', 'connect', 'accept'];

/** The storm's own errors meet only writes and syncs of files. */
const FAILING: readonly DiskOperation[] = [
  'read',
  'read',
  'read',
  'open',
  'truncate',
  'size',
  'makeDirectory',
  'list',
  'rename',
  'remove',
  'syncDirectory',
];

/** The nodes whose descriptors another program has taken for the moment. */
const exhausted = new WeakSet<SimulatedNode>();

/** The process has a hard limit, so a leaked descriptor stops it. A file that is closed before its sync loses its writes. */
const limitDescriptors: WrapHost = (host, node, scene) => {
  const { disk } = node.machine;
  disk.faults.closeErrorRate = 1;
  return withShortage(host, (call) => {
    const isAtLimit = call === 'open' && disk.openHandleCount >= DESCRIPTORS_MAX;
    if (!isAtLimit && !(exhausted.has(node) && NEED_DESCRIPTOR.includes(call))) return null;
    actedOn(scene, node, 'fewDescriptors');
    return isAtLimit ? 'EMFILE' : 'ENFILE';
  });
};

const exhaustDescriptors: StormCondition = async (scene, nodes) => {
  const { random } = scene.world;
  await during(scene, random.exponential(500));
  const node = random.pick(nodes);
  node.note(() => 'gets no descriptors');
  exhausted.add(node);
  await during(scene, random.pick([5, 50, 400]));
  exhausted.delete(node);
};

/** Every run ends with a restart, so this sees the files that were held during its storm. */
const noteHeldFiles: WrapHost = (host, node, scene) => {
  if (node.machine.disk.statistics.heldFiles > 0) scene.coverage.acted('heldFiles', null);
  return host;
};

/** The broker runs on for a while after the errors, and one that is starting meets them too. */
const failOperations: StormCondition = async (scene, nodes) => {
  const { random } = scene.world;
  if (await during(scene, random.exponential(400))) return;
  const node = random.pick(nodes);
  const operation = random.pick(FAILING);
  // A compaction takes only a moment, and replaces what it has read.
  if (scene.has('compaction') && random.chance(0.5))
    await scene.until(() => node.broker?.upkeep.isCompacting === true, COMPACTION_WAIT_MS, 1);
  if (scene.phase !== 'storm') return;
  const { faults } = node.machine.disk;
  node.note(() => `its disk will fail to ${operation}`);
  node.diskFails();
  const fault = { operation, path: /./, code: 'EIO' } as const;
  const isFailingOften = operation === 'read' && random.chance(0.5);
  if (isFailingOften) faults.readErrorRate = 0.3;
  faults.failNext.push(fault);
  await during(scene, random.exponential(400));
  faults.readErrorRate = 0;
  const at = faults.failNext.indexOf(fault);
  if (at >= 0) faults.failNext.splice(at, 1);
  else actedOn(scene, node, 'failedOperations');
  node.diskRepaired();
  if (at < 0 && node.hasDiskTrouble) node.crash(random.pick(['power', 'process'] as const));
};

const stickDisk: StormCondition = async (scene, nodes) => {
  const { random } = scene.world;
  if (await during(scene, random.exponential(1_000))) return;
  const node = random.pick(nodes);
  const durationMs = random.pick([30, 300, 3_000]);
  node.note(() => `its disk is stuck for ${durationMs} ms`);
  actedOn(scene, node, 'stuckDisks');
  node.machine.disk.getStuck(durationMs);
  await scene.pause(durationMs);
};

export function withDiskTrouble(plan: Plan, chance: number): Plan {
  // A stream of its own, so that the rest of the plan does not depend on these choices.
  const random = new SeededRandom(~plan.seed).split();
  const features = DISK_FEATURES.filter(() => random.chance(chance));
  const chosen = <T>(parts: Partial<Record<(typeof features)[number], T>>): T[] =>
    features.flatMap((feature) => parts[feature] ?? []);
  const wrappers = [
    ...chosen({ heldFiles: noteHeldFiles }),
    ...chosen({ fewDescriptors: limitDescriptors }),
    ...(plan.wrapHost ? [plan.wrapHost] : []),
  ];
  return {
    ...plan,
    features: [...plan.features!, ...features],
    conditions: [
      ...(plan.conditions ?? []),
      ...chosen({
        fewDescriptors: exhaustDescriptors,
        failedOperations: failOperations,
        stuckDisks: stickDisk,
      }),
    ],
    episodes: [...plan.episodes!, ...chosen({ damage: damageReplica })],
    wrapHost: (host, node, scene) => wrappers.reduce((inner, wrap) => wrap(inner, node, scene), host),
    ...(features.includes('heldFiles') && { scanner: { ...drawScanner(plan.seed), meanHoldMs: 2 } }),
  };
}
