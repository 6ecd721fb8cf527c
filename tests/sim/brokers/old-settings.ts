/**
 * Episodes in which a leader misses that a retention was raised, and gets no report: it is cut off together with other
 * brokers, or follows an only voter that was restored (docs/internals/decisions/0035-old-metadata.md). The old setting
 * deletes every record at once, so one write shows whether it still applies.
 */
import { applyRecovery } from '../../../src/data-dir/recovery-steps';
import { surveyRecovery } from '../../../src/data-dir/recovery-survey';
import { inspect } from '../operator/records';
import { check } from '../violation';
import { awaitAgreement } from './agreement';
import { DirectWriter } from './direct-writer';
import { configure, createOn, drawBrokers, leaderAmong, type Nodes, replicaOn, write } from './episode-steps';
import type { SimulatedNode } from './node';
import type { Episode } from './plan';
import type { Scene } from './scene';
import { CALM_MS_MAX, PROGRESS_MS_MAX } from './within';

/** A confirmation of the settings outlasts its link by two seconds. */
const CONFIRMATION_MS = 2_100;
/** Several checks of retention and of the links. */
const CHECKS_MS = 800;

const FORGETFUL = { 'retention.bytes': '0' };
const RAISED = { 'retention.bytes': '-1' };

/** Does nothing if no host leads: the controller may have moved the partition. */
async function checkKept(scene: Scene, hosts: Nodes, name: string): Promise<void> {
  const leader = leaderAmong(hosts, name);
  if (leader === undefined) return;
  const replica = replicaOn(leader, name)!;
  await new DirectWriter(scene).write(leader, replica, {});
  await scene.pause(CHECKS_MS);
  if (replica.highWatermark > 0) scene.count('writes under old settings');
  check(
    replica.startOffset === 0,
    () => `log-start: node ${leader.nodeId} has emptied ${name} by a retention that was raised before`,
  );
}

export const splitBrokers: Episode = async (scene, nodes) => {
  const { network, random } = scene.world;
  await awaitAgreement(scene, nodes);
  const { voterIds } = nodes[0]!.broker!.services.metadata;
  const brokers = drawBrokers(scene, nodes);
  if (brokers.length < 3) return;
  const few = brokers.slice(0, random.between(2, Math.max(2, brokers.length - 2)));
  const others = nodes.filter((node) => !few.includes(node));
  if (2 * others.filter(({ nodeId }) => voterIds.includes(nodeId)).length <= voterIds.length) return;
  await createOn(scene, nodes, 'split', few, FORGETFUL);
  scene.begin('split', `of nodes ${few.map(({ nodeId }) => nodeId)}`);

  for (const one of few) for (const other of others) network.block(one.address, other.address);
  const hearsOthers = ({ broker }: SimulatedNode): boolean =>
    others.some(({ nodeId }) => broker!.peers!.peer(nodeId)?.hearsUs);
  await scene.demand(
    'progress:',
    () => (few.some(hearsOthers) ? 'the split is unnoticed' : null),
    CALM_MS_MAX,
  );
  await Promise.all([configure(scene, others[0]!, 'split', RAISED), scene.pause(CONFIRMATION_MS)]);
  await checkKept(scene, few, 'split');
  const silent = () => few.find((node) => !node.hasLogged(/has suspended retention/));
  await scene.demand(
    'progress:',
    () => (silent() ? `node ${silent()!.nodeId} waits without a warning` : null),
    PROGRESS_MS_MAX,
  );
  network.heal();
  await awaitAgreement(scene, nodes);
};

/** Brokers that all reach each other have missed no change, so their retention continues. */
export const stopControllers: Episode = async (scene, nodes) => {
  const controllers = nodes.filter(({ isBroker }) => !isBroker);
  if (controllers.length === 0) return;
  await awaitAgreement(scene, nodes);
  await createOn(scene, nodes, 'unattended', drawBrokers(scene, nodes).slice(0, 1), FORGETFUL);
  scene.begin('stop of the controllers');
  for (const controller of controllers) controller.kill();
  await scene.pause(CONFIRMATION_MS);
  await write(scene, nodes, 'unattended', [{}]);
  const isEmptied = (): boolean => nodes.some((node) => replicaOn(node, 'unattended')?.startOffset);
  await scene.demand(
    'progress:',
    () => (isEmptied() ? null : 'retention waits for a controller'),
    PROGRESS_MS_MAX,
  );
  for (const controller of controllers) controller.start();
  await awaitAgreement(scene, nodes);
};

/** The host is the voter itself, or a broker that was down during the lost part of the history. */
export const restoreOnlyVoter: Episode = async (scene, nodes) => {
  await awaitAgreement(scene, nodes);
  const { voterIds } = nodes[0]!.broker!.services.metadata;
  const voter = nodes.find(({ nodeId }) => voterIds.includes(nodeId))!;
  const [witness, other] = scene.world.random.sample(nodes.filter((node) => node.isBroker && node !== voter));
  const host = voter.isBroker ? voter : other;
  if (voterIds.length > 1 || witness === undefined || host === undefined) return;
  await createOn(scene, nodes, 'restored', [host], FORGETFUL);
  scene.begin('restore of the only voter', `node ${voter.nodeId}`);

  // The voter stops first, so that it decides nothing about the host that the copy lacks.
  await voter.stop(true);
  await host.stop(true);
  const snapshot = voter.machine.disk.snapshot();
  voter.start();
  await configure(scene, witness, 'restored', RAISED);
  await voter.stop(true);
  scene.isTampering = true;
  voter.replaceDisk(snapshot);
  for (const node of [voter, host]) node.start();
  await scene.until(() => replicaOn(host, 'restored')?.isReady === true, CONFIRMATION_MS);
  // By then the host has asked the controller about the reports of the other nodes.
  await scene.pause(CONFIRMATION_MS);
  await checkKept(scene, [host], 'restored');

  await Promise.all(nodes.map((node) => node.stop(true)));
  for (const node of nodes) {
    const inspection = (await inspect(node.machine.host.disk))!;
    const steps = await surveyRecovery({ directory: 'data', inspection }, [], [], witness.nodeId);
    await applyRecovery(node.machine.host, steps, []);
    node.kill();
  }
  for (const node of nodes) node.start();
  await awaitAgreement(scene, nodes);
  scene.isTampering = false;
};
