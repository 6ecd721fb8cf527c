/** Faults of one broker. Each leaves the other two healthy and connected. */
import type { SeededRandom } from '../../sim/random';
import type { DiskFault } from '../disk-shim';
import type { Machine } from './machine';
import { DELAYS_MS, type Network } from './network';

interface Scene {
  readonly network: Network;
  readonly random: SeededRandom;
  readonly victim: Machine;
  readonly otherIds: readonly number[];
  /** Checks the cluster while the fault lasts. With `isUnfit`, the victim must not be ready. */
  hold(description: string, isUnfit: boolean): Promise<void>;
}

function cutBothWays({ network, victim }: Scene, otherId: number): void {
  network.cut(victim.nodeId, otherId);
  network.cut(otherId, victim.nodeId);
}

async function holdDiskFault(
  { victim: { disk }, hold }: Scene,
  faults: Partial<Record<DiskFault, number>>,
  description: string,
  isUnfit: boolean,
): Promise<void> {
  const names = Object.keys(faults) as DiskFault[];
  const count = (): number => names.reduce((sum, name) => sum + disk.count(name), 0);
  const before = count();
  for (const name of names) disk.set(name, faults[name]!);
  await hold(description, isUnfit);
  if (count() === before) throw new Error('The disk fault has affected no operation.');
  disk.repair();
}

/** The caller heals the network afterwards. */
export const lastingFaults: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  link(scene) {
    const otherId = scene.random.pick(scene.otherIds);
    cutBothWays(scene, otherId);
    return scene.hold(`has no link to broker ${otherId}`, false);
  },

  oneWay({ network, random, victim, otherIds, hold }) {
    const otherId = random.pick(otherIds);
    network.cut(victim.nodeId, otherId);
    return hold(`cannot send to broker ${otherId}`, false);
  },

  async isolation(scene) {
    const isRestarted = scene.random.chance(0.3);
    for (const otherId of scene.otherIds) cutBothWays(scene, otherId);
    if (isRestarted) {
      await scene.victim.kill();
      scene.victim.start();
    }
    await scene.hold(isRestarted ? 'is isolated and restarted' : 'is isolated', true);
  },

  delay({ network, random, victim, otherIds, hold }) {
    const delayMs = random.pick(DELAYS_MS);
    for (const otherId of otherIds) {
      network.delay(victim.nodeId, otherId, delayMs);
      network.delay(otherId, victim.nodeId, delayMs);
    }
    return hold(`has a round trip of ${2 * delayMs} ms to the others`, false);
  },

  fullDisk: (scene) => holdDiskFault(scene, { isFull: 1, reportsFull: 1 }, 'has a full disk', true),

  async failedDisk(scene) {
    await holdDiskFault(scene, { isFailed: 1 }, 'has a failed disk', true);
    await scene.victim.kill();
    scene.victim.start();
  },

  stalledDisk: (scene) => holdDiskFault(scene, { isStalled: 1 }, 'has a stalled disk', true),

  slowDisk(scene) {
    const syncMs = scene.random.pick([200, 600, 2_000]);
    return holdDiskFault(scene, { syncMs }, `needs ${syncMs} ms for an fsync`, false);
  },

  async kill({ victim, hold }) {
    await victim.kill();
    await hold('is killed', true);
    victim.start();
  },

  async pause({ victim, hold }) {
    victim.broker!.child.kill('SIGSTOP');
    await hold('is paused', true);
    victim.broker!.child.kill('SIGCONT');
  },
};
