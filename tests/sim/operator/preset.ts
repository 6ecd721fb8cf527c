/** A cluster is founded, and goes through some episodes while a client writes. The common workload and audit follow. */
import type { SimulatedNode } from '../brokers/node';
import { drawCalmPlan, PEER_PORT, type Plan, votersOf } from '../brokers/plan';
import { type RunReport, runBrokers } from '../brokers/run';
import type { Scene } from '../brokers/scene';
import { createWorld } from '../host';
import { Episodes } from './episodes';
import { Records } from './records';
import { Remedies } from './remedies';
import { drawScenario, type Scenario } from './scenario';

const WRITE_EVERY_MS = 250;

/** A fixed sequence of steps, which runs after the episodes of its scenario. */
export interface Script {
  readonly scenario: Partial<Scenario>;
  run(remedies: Remedies, episodes: Episodes): Promise<void>;
}

async function operate(
  scene: Scene,
  nodes: readonly SimulatedNode[],
  scenario: Scenario,
  script?: Script,
): Promise<void> {
  scene.note(() => JSON.stringify(scenario));
  scene.isTampering = true;
  const records = new Records(scene, nodes);
  const remedies = new Remedies(scene, nodes, records, scenario.layout);
  const episodes = new Episodes(scene, nodes, records, remedies);
  let isWriting = true;
  const write = async (): Promise<void> => {
    for (; isWriting; await scene.rest(WRITE_EVERY_MS)) if (!records.isPaused) await records.write();
  };
  const writes = write();
  await episodes.found(scenario);
  await remedies.settle('the first topics');
  for (const episode of scenario.episodes) {
    scene.begin(episode);
    await episodes[episode]();
    await remedies.settle(episode);
  }
  await script?.run(remedies, episodes);
  await remedies.restoreStrays();
  isWriting = false;
  await writes;
  await episodes.settleAndCompare('the last episode');
  scene.isTampering = false;
}

export function drawOperatorPlan(seed: number, script?: Script): Plan {
  const random = createWorld(seed).random.split();
  const scenario = { ...drawScenario(random), ...script?.scenario };
  const { clusterId, layout, snapshotsOften } = scenario;
  const plan = drawCalmPlan(seed, random, layout.roles);
  const { 'controller.quorum.voters': _, ...settings } = plan.brokerSettings;
  const voters = plan.nodes.filter(({ nodeId }) => layout.staticVoters?.includes(nodeId));
  return {
    ...plan,
    founding: (scene, nodes) => operate(scene, nodes, scenario, script),
    idempotentProducers: 1,
    transactionalProducers: [1],
    groups: [1],
    brokerSettings: {
      ...settings,
      'leader.imbalance.check.interval.seconds': '1',
      ...(voters.length === 0
        ? { 'controller.quorum.bootstrap.servers': `${plan.nodes[0]!.address}:${PEER_PORT}` }
        : { 'controller.quorum.voters': votersOf(voters) }),
      ...(clusterId === null ? {} : { 'cluster.id': clusterId }),
      ...(snapshotsOften ? { 'metadata.log.max.record.bytes.between.snapshots': '500' } : {}),
    },
  };
}

export const runScript = (seed: number, script: Script): Promise<RunReport> =>
  runBrokers({ seed, isTracing: true, plan: drawOperatorPlan(seed, script) });
