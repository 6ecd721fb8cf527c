/** The checks at the end of every run. */

import { leakedBytes } from '../../support/leaked-bytes';
import { check } from '../violation';
import { disagreement, producerDisagreement } from './agreement';
import { LeaderTurns } from './leader-turns';
import type { SimulatedNode } from './node';
import { brokerIdsOf, topicNamesOf } from './plan';
import { Reader } from './reader';
import { compareReplicas } from './replicas';
import type { Scene } from './scene';
import type { ShareGroup } from './share-group';
import { ShareMember } from './share-member';
import { verifyReplicas } from './verification';
import { CALM_MS_MAX, within } from './within';

const POLL_MS = 20;

export async function audit(
  scene: Scene,
  nodes: readonly SimulatedNode[],
  shareGroups: readonly ShareGroup[],
): Promise<void> {
  const { plan } = scene;
  const agreed = async (): Promise<void> => {
    while (disagreement(nodes) !== null) await scene.pause(POLL_MS);
  };
  if (plan.movedFactors !== undefined || plan.changingTopics?.length)
    await within(scene, agreed(), () => `all moves and changes of topics end: ${disagreement(nodes)}`);
  if (plan.features?.length) await scene.demand('hanging:', () => openTransactionIn(nodes), CALM_MS_MAX);
  const auditor = new Reader(scene, 'auditor');
  for (const name of topicNamesOf(plan)) await within(scene, auditor.readAll(name), () => `${name} is read`);
  for (const group of shareGroups) {
    const drained = new ShareMember(group, `${group.groupId}.last`).drain();
    await within(scene, drained, () => `${group.groupId} gets ${group.firstOwed()}`);
  }
  for (const nodeId of brokerIdsOf(plan)) {
    for (const { name } of plan.topics)
      await within(scene, auditor.findLeaders(name, nodeId), () => `node ${nodeId} knows who leads ${name}`);
  }
  await within(scene, agreed(), () => `all brokers have the same metadata: ${disagreement(nodes)}`);
  scene.topics.check(nodes[0]!.broker!.services.metadata.image, scene.nowMs);
  for (const finalCheck of scene.finalChecks) await within(scene, finalCheck(), () => 'a final check ends');
  const difference = producerDisagreement(nodes);
  check(difference === null, () => `agreement: ${difference}`);
  await compareReplicas(
    nodes.map(({ broker }) => broker!),
    (durationMs) => scene.pause(durationMs),
  );
  scene.transactions.close(scene.world.scheduler.nowMs);
  const turns = new LeaderTurns(scene, nodes);
  await turns.run();
  await verifyReplicas(scene, nodes);
  // A restart would hide what the faults have left in the accounts.
  for (const { broker } of nodes) {
    if (broker === null) continue;
    const leaks = await leakedBytes(broker.services.counters, (durationMs) => scene.pause(durationMs));
    check(
      leaks.length === 0,
      () => `memory: node ${broker.services.config.nodeId} still holds ${leaks.join(', ')}`,
    );
  }
  await restartAll(scene, nodes);
  await within(scene, agreed(), () => `the brokers return after a restart: ${disagreement(nodes)}`);
  await turns.run();
}

/** Also in the offsets topic, where no reader would notice it. */
function openTransactionIn(nodes: readonly SimulatedNode[]): string | null {
  for (const replica of nodes.flatMap(({ broker }) => broker?.upkeep.replicas() ?? [])) {
    if (!replica.isReady) continue;
    const open = [...replica.describeProducers()].find(
      ({ transactionStartOffset }) => transactionStartOffset >= 0,
    );
    if (open !== undefined)
      return `the transaction of producer ${open.producerId} from offset ${open.transactionStartOffset} of ${replica.name} never ends`;
  }
  return null;
}

async function restartAll(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  const restarts = nodes.map((node) => {
    const kind = scene.world.random.pick(['graceful', 'process', 'power'] as const);
    return kind === 'graceful' ? node.restart() : node.crash(kind);
  });
  await within(scene, Promise.all(restarts), () => 'all brokers stop');
}
