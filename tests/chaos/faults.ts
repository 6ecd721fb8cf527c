/** The faults of a chaos run. When the promise of a fault resolves, it is over and everything works again. */
import { setTimeout as delay } from 'node:timers/promises';
import { runOk } from '../../compat-tests/process';
import { reassign } from '../../src/client/admin/membership';
import type { SeededRandom } from '../sim/random';
import type { Fleet } from '../support/fleet';
import { clusterAt, persist } from './clients';
import { damageSegment } from './damage';

export interface Scene {
  readonly fleet: Fleet;
  readonly random: SeededRandom;
  /** Resolves when every replica is complete: only then a disk may be lost. */
  whole(): Promise<void>;
  /** Logs the fault. */
  say(message: string): void;
}

const REPAIRED_WITHIN_MS = 30_000;
/** An idle disk is read at twice this rate to look for damage. */
const READ_BYTES_PER_MS_MIN = 10_000;

type Fault = (scene: Scene) => Promise<void>;

const between = (random: SeededRandom, least: number, most: number): number =>
  least + random.below(most - least + 1);

function pick(random: SeededRandom, nodeIds: readonly number[], count: number): number[] {
  const left = [...nodeIds];
  return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)[0]!);
}

/** Nodes whose loss leaves a majority. */
const minority = ({ fleet, random }: Scene): number[] =>
  pick(random, fleet.nodeIds, between(random, 1, Math.floor((fleet.nodeIds.length - 1) / 2)));

async function cut(scene: Scene, directions: readonly { isCut: boolean }[]): Promise<void> {
  for (const direction of directions) direction.isCut = true;
  await delay(between(scene.random, 200, 3_000));
  for (const direction of directions) direction.isCut = false;
}

export const faults: Readonly<Record<string, Fault>> = {
  async kill(scene) {
    const victims = minority(scene);
    scene.say(`kill -9 ${victims}`);
    await scene.fleet.kill(victims);
    await delay(between(scene.random, 0, 3_000));
    await scene.fleet.start(victims);
  },

  async pause(scene) {
    const { fleet, random } = scene;
    const victims = minority(scene);
    scene.say(`SIGSTOP ${victims}`);
    for (const nodeId of victims) fleet.pause(nodeId);
    await delay(between(random, 100, 4_000));
    for (const nodeId of victims) fleet.resume(nodeId);
  },

  async isolate(scene) {
    const { fleet, random } = scene;
    const [victim] = pick(random, fleet.nodeIds, 1);
    scene.say(`${victim} is cut off from all others`);
    await cut(scene, fleet.wires.of(victim!));
  },

  async oneWay(scene) {
    const { fleet, random } = scene;
    const [from, to] = pick(random, fleet.nodeIds, 2);
    scene.say(`nothing arrives from ${from} at ${to}`);
    await cut(scene, [fleet.wires.direction(from!, to!)]);
  },

  async slow(scene) {
    const { fleet, random } = scene;
    const [victim] = pick(random, fleet.nodeIds, 1);
    const delayMs = between(random, 5, 100);
    scene.say(`everything from and to ${victim} takes ${delayMs} ms more`);
    for (const direction of fleet.wires.of(victim!)) direction.delayMs = delayMs;
    await delay(between(random, 1_000, 4_000));
    for (const direction of fleet.wires.of(victim!)) direction.delayMs = 0;
  },

  async storm(scene) {
    const { fleet, random } = scene;
    const victims = Array.from({ length: between(random, 3, 5) }, () => pick(random, fleet.nodeIds, 1)[0]!);
    scene.say(`kill -9 and start, one after the other: ${victims}`);
    for (const nodeId of victims) {
      await fleet.kill([nodeId]);
      await fleet.start([nodeId]);
      await delay(random.below(300));
    }
  },

  async wipe(scene) {
    const { fleet, random } = scene;
    await scene.whole();
    const [victim] = pick(random, fleet.nodeIds, 1);
    scene.say(`${victim} loses its disk`);
    await fleet.kill([victim!]);
    fleet.wipe(victim!);
    await fleet.start([victim!]);
    await scene.whole();
  },

  async damage(scene) {
    const { fleet, random } = scene;
    await scene.whole();
    const [victim] = pick(random, fleet.nodeIds, 1);
    await fleet.stop([victim!]);
    const { name, allSizeBytes } = await damageSegment(fleet.directory(victim!));
    scene.say(`${victim} is stopped in order, ${name} is damaged, and it starts again`);
    const repairs = fleet.countOf('is whole again', victim!);
    await fleet.start([victim!]);
    // The broker finds the damage by reading through its disk, and then repairs it from other replicas.
    const untilMs = performance.now() + REPAIRED_WITHIN_MS + allSizeBytes / READ_BYTES_PER_MS_MIN;
    while (fleet.countOf('is whole again', victim!) === repairs) {
      if (performance.now() > untilMs) throw new Error(`${victim} has not repaired its log`);
      await delay(100);
    }
    await scene.whole();
  },

  async power(scene) {
    const { fleet, random } = scene;
    scene.say('all lose power');
    await fleet.kill(fleet.nodeIds);
    await delay(random.below(500));
    await fleet.start(fleet.nodeIds);
  },

  async restart(scene) {
    const { fleet, random } = scene;
    const [victim] = pick(random, fleet.nodeIds, 1);
    scene.say(`${victim} is stopped in order and started`);
    await fleet.stop([victim!]);
    await fleet.start([victim!]);
  },
};

const operate = ({ fleet }: Scene, ...message: readonly string[]): Promise<string> =>
  runOk(
    process.execPath,
    ['dist/pyralog.js', 'cluster', ...message, '-b', fleet.addresses, '--timeout', '30000'],
    { timeoutMs: 300_000 },
  );

/** A fault that needs no complete replicas. */
const meanwhile = (scene: Scene): Promise<void> =>
  faults[scene.random.pick(['kill', 'pause', 'isolate', 'oneWay', 'power'])]!(scene);

/** For clusters with more brokers than a partition has replicas. */
export const changes: Readonly<Record<string, Fault>> = {
  async move(scene) {
    const { fleet, random } = scene;
    const cluster = clusterAt(fleet.addresses);
    scene.say('all partitions move');
    for (const { name, partitions } of (await persist(() => cluster.describe(null))).topics) {
      for (const { index } of partitions) {
        const replicas = pick(random, fleet.nodeIds, 3);
        await persist(() => reassign(cluster, name, index, replicas));
      }
    }
    await cluster.close();
    await meanwhile(scene);
    await scene.whole();
  },

  async drain(scene) {
    await scene.whole();
    const nodeId = String(scene.random.pick(scene.fleet.nodeIds));
    scene.say(`${nodeId} is drained and taken back`);
    await operate(scene, 'drain', nodeId);
    await meanwhile(scene);
    await scene.whole();
    await operate(scene, 'add', nodeId);
  },

  async replace(scene) {
    const { fleet, random } = scene;
    await scene.whole();
    const nodeId = random.pick(fleet.nodeIds);
    scene.say(`${nodeId} is lost and removed, and a new one is added`);
    await fleet.kill([nodeId]);
    fleet.wipe(nodeId);
    await operate(scene, 'remove', String(nodeId));
    await fleet.start([nodeId]);
    await operate(scene, 'add', String(nodeId), '--voter');
    await scene.whole();
  },
};
