/** Some calls fail during a storm, then many for seconds, and then none. */
import { SHORTAGES, type ShortageCode } from '../../../src/base/shortage';
import { Administrator } from '../brokers/administrator';
import { LARGE_SIZE_BYTES, targetOf } from '../brokers/direct-writer';
import { readiness, untilReady } from '../brokers/health';
import type { SimulatedNode } from '../brokers/node';
import { drawPlan, type Plan } from '../brokers/plan';
import type { Target } from '../brokers/producer';
import { Reader } from '../brokers/reader';
import type { Scene } from '../brokers/scene';
import { inTime, PROGRESS_MS_MAX } from '../brokers/within';
import { Probe } from '../liveness/probe';
import { TransactionProbe } from '../liveness/transaction-probe';
import { SeededRandom } from '../random';
import { CALLS, type Call, withShortage } from './host';

const CODES = Object.keys(SHORTAGES) as ShortageCode[];
const TOPIC = 'written';

async function createTargets(scene: Scene, nodes: readonly SimulatedNode[], name: string): Promise<Target[]> {
  const topic = { name, partitions: 3, replicas: nodes.length, configs: {} };
  await new Administrator(scene, `creator-of-${name}`).create(topic);
  const { id, partitions } = nodes.flatMap(
    ({ broker }) => broker?.services.metadata.image.topicsByName.get(name) ?? [],
  )[0]!;
  return partitions.map(({ index }) => targetOf(scene, { topicName: name, topicId: id, index }));
}

export function drawShortagePlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const plan = drawPlan(seed, random, random.pick([1, 3]));
  const nodeIds = plan.nodes.map(({ nodeId }) => nodeId);
  let failing = { rate: random.pick([0.02, 0.1]), calls: CALLS as readonly Call[], nodeIds };

  const lastingShortage = async (scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> => {
    await untilReady(scene, nodes);
    const targets = await createTargets(scene, nodes, TOPIC);
    const durationMs = random.pick([300, 3_000, 12_000]);
    const write = (name: string, to: readonly Target[]): Promise<unknown> => {
      const probe = new Probe(scene, name, random.pick(nodeIds), () => nodeIds, durationMs + PROGRESS_MS_MAX);
      return Promise.all(to.map((target) => probe.write(target, LARGE_SIZE_BYTES)));
    };
    failing = {
      rate: random.pick([0.5, 1, 1]),
      calls: CALLS.filter(() => random.chance(0.6)),
      nodeIds: random.chance(0.7) ? nodeIds : [random.pick(nodeIds)],
    };
    scene.note(() => `a shortage of ${durationMs} ms begins: ${JSON.stringify(failing)}`);
    const during = write('during', targets);
    if (random.chance(0.3)) random.pick(nodes).crash('process');
    await scene.pause(durationMs);
    failing.rate = 0;
    scene.note(() => 'the shortage ends');
    const serve = async (): Promise<void> => {
      await Promise.all([during, untilReady(scene, nodes)]);
      await write('after', [...targets, ...(await createTargets(scene, nodes, 'later'))]);
      await new TransactionProbe(scene, 'transactions', () => nodeIds).commit(targets, 'positions');
      await new Reader(scene, 'shortage-auditor').readAll(TOPIC);
    };
    await inTime(scene, serve(), 'full service does not return', () => readiness(nodes));
  };

  return {
    ...plan,
    // Without other faults of disks, any error in a broker's log fails the run.
    faultEveryMs: { ...plan.faultEveryMs, diskError: 0, fullDisk: 0 },
    episodes: [lastingShortage],
    wrapHost: (host, { plan: { nodeId } }, scene) =>
      withShortage(host, (call) => {
        if (!failing.nodeIds.includes(nodeId) || !failing.calls.includes(call)) return null;
        if (!random.chance(failing.rate)) return null;
        scene.count(`failed ${call}`);
        return random.pick(CODES);
      }),
  };
}
