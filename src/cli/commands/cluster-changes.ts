/** Takes nodes into a cluster and out of it, and evens it out. Each command may be interrupted and given again. */

import { alterConfigs } from '../../client/configs';
import {
  type ClusterNode,
  describeLayout,
  electPreferredLeaders,
  type Layout,
  reassign,
  setVoter,
  unregister,
} from '../../client/membership';
import { DRAINED_BROKERS } from '../../config/own-keys';
import { type PlannedMove, planMoves } from '../../metadata/controller/balance';
import { ALL_BROKERS, drainedOf, isMoving, megabytesOf, sizeOf, targetOf, watch } from './cluster-status';
import { ArgumentError } from './output';
import type { Session } from './session';

/** @throws ArgumentError */
function nodeOf({ nodes }: Layout, nodeId: number): ClusterNode {
  const node = nodes.find(({ id }) => id === nodeId);
  if (node !== undefined) return node;
  throw new ArgumentError(`There is no node ${nodeId}, only ${nodes.map(({ id }) => id).join(', ')}`);
}

async function setDrained(session: Session, nodeId: number, isDrained: boolean): Promise<void> {
  if ((await drainedOf(session)).includes(nodeId) === isDrained) return;
  const { cluster } = session;
  const change = {
    operation: isDrained ? 'append' : 'subtract',
    key: DRAINED_BROKERS,
    value: String(nodeId),
  } as const;
  await cluster.retrying(() => alterConfigs(cluster, ALL_BROKERS, [change]));
}

export async function add(session: Session, nodeId: number, isVoter: boolean): Promise<void> {
  if (!Number.isInteger(nodeId) || nodeId < 0)
    throw new ArgumentError('Specify the node by its node.id, a whole number');
  const layout = await watch(session, ({ nodes }) =>
    nodes.some(({ directoryId, id, isAlive }) => id === nodeId && isAlive && directoryId !== null)
      ? null
      : `Waiting for node ${nodeId}: start it with node.id=${nodeId} and the controller.quorum.* of the others`,
  );
  const node = nodeOf(layout, nodeId);
  if (isVoter && !node.isVoter) await setVoter(session.cluster, node, true);
  await setDrained(session, nodeId, false);
  await balance(session, false);
}

export async function drain(session: Session, nodeId: number): Promise<void> {
  await evacuate(session, nodeId);
  await session.show({ node: nodeId, result: 'drained' }, () =>
    session.line(`Broker ${nodeId} has no replicas`),
  );
}

/** The controller moves the replicas, and goes on when this command ends. */
async function evacuate(session: Session, nodeId: number): Promise<Layout> {
  const ownOf = ({ partitions }: Layout) => partitions.filter(({ replicas }) => replicas.includes(nodeId));
  const layout = await describeLayout(session.cluster);
  const { isAlive } = nodeOf(layout, nodeId);
  const drained = [nodeId, ...(await drainedOf(session))];
  const takers = layout.nodes.filter(
    (node) => node.address !== null && node.isAlive && !drained.includes(node.id),
  );
  for (const partition of ownOf(layout)) {
    const name = `${partition.name}-${partition.index}`;
    const target = targetOf(partition);
    if (!isAlive && partition.replicas.length === 1)
      throw new ArgumentError(
        `${name} has its only replica on broker ${nodeId}, which is down: start it, or delete the topic`,
      );
    if (target.includes(nodeId) && takers.every(({ id }) => target.includes(id)))
      throw new ArgumentError(
        `No broker can take the replica of ${name} from broker ${nodeId}: start another one first`,
      );
  }
  await setDrained(session, nodeId, true);
  return watch(session, (now) => {
    const own = ownOf(now);
    const stuck = own.find(({ leaderId }) => leaderId < 0);
    const why = stuck === undefined ? '' : `; ${stuck.name}-${stuck.index} is waiting for a leader`;
    return own.length === 0
      ? null
      : `${own.length} replicas with ${megabytesOf(own)} are left on broker ${nodeId}${why}`;
  });
}

export async function remove(session: Session, nodeId: number, passesVote: boolean): Promise<void> {
  const { cluster } = session;
  const before = await describeLayout(cluster);
  const node = nodeOf(before, nodeId);
  const drained = await drainedOf(session);
  // A controller is followed by a controller, where there is one.
  const heirs = before.nodes.filter(
    ({ id, isAlive, isVoter }) => isAlive && !isVoter && !drained.includes(id),
  );
  const heir = heirs.find(({ address }) => (address === null) === (node.address === null)) ?? heirs[0];
  if (passesVote && node.isVoter && heir === undefined)
    throw new ArgumentError(`No node can take the vote of node ${nodeId}: start another one first`);
  await evacuate(session, nodeId);
  if (passesVote && node.isVoter) await setVoter(cluster, heir!, true);
  if (node.isVoter) await setVoter(cluster, node, false);
  await watch(session, (layout) =>
    nodeOf(layout, nodeId).isAlive ? `Node ${nodeId} has no replicas and is not a voter: stop it now` : null,
  );
  await cluster.retrying(() => unregister(cluster, node));
  await setDrained(session, nodeId, false);
  await session.show({ node: nodeId, result: 'removed' }, () => session.line(`Node ${nodeId} is removed`));
}

const MOVES_MAX = 8;

/** A broker without which nothing can be evened out. */
const downOf = ({ nodes }: Layout, drained: readonly number[]): ClusterNode | undefined =>
  nodes.find(({ address, id, isAlive }) => address !== null && !isAlive && !drained.includes(id));

/** @throws ArgumentError */
function movesOf(layout: Layout, drained: readonly number[]): readonly PlannedMove[] {
  const { nodes, partitions } = layout;
  const brokers = nodes
    .filter(({ address }) => address !== null)
    .map((node) => ({ ...node, isLeaving: drained.includes(node.id), space: layout.spaces.get(node.id) }));
  const down = downOf(layout, drained);
  if (down !== undefined)
    throw new ArgumentError(`Broker ${down.id} is down: start it, or pyralog cluster remove ${down.id}`);
  const placed = partitions.map((partition) => ({
    name: partition.name,
    index: partition.index,
    replicas: targetOf(partition),
    adding: partition.adding,
    removing: partition.removing,
    // No request tells the traffic: only the controller weighs it.
    sizeBytes: sizeOf(partition),
    bytesPerSecond: 0,
    isMovable: partition.leaderId >= 0 && !isMoving(partition),
  }));
  return planMoves(brokers, placed, { evens: true, movesMax: Number.POSITIVE_INFINITY, slackCount: 1 });
}

export async function balance(session: Session, isDryRun: boolean): Promise<void> {
  const { cluster } = session;
  const drained = await drainedOf(session);
  if (isDryRun) return showMoves(session, movesOf(await describeLayout(cluster), drained));
  let wholeMs = performance.now();
  await watch(session, async (layout) => {
    // A busy broker may be silent for a moment, and moves make brokers busy.
    const down = downOf(layout, drained);
    if (down === undefined) wholeMs = performance.now();
    else if (performance.now() - wholeMs < cluster.timeoutMs)
      return `Waiting for broker ${down.id}, which is down`;
    const moving = layout.partitions.filter(isMoving);
    const moves = movesOf(layout, drained);
    for (const { partition, replicas } of moves.slice(0, Math.max(0, MOVES_MAX - moving.length)))
      await cluster.retrying(() => reassign(cluster, partition.name, partition.index, replicas));
    if (moving.length + moves.length === 0) return null;
    return `${moving.length} partitions with ${megabytesOf(moving)} are moving, ${moves.length} are queued`;
  });
  await cluster.retrying(() => electPreferredLeaders(cluster));
  await session.show({ result: 'balanced' }, () => session.line('The cluster is balanced'));
}

async function showMoves({ line, show, table }: Session, planned: readonly PlannedMove[]): Promise<void> {
  const moves = planned.map(({ partition: { index, name, replicas: from, sizeBytes }, replicas: to }) => ({
    topic: name,
    partition: index,
    from,
    to,
    sizeBytes: sizeBytes * to.filter((id) => !from.includes(id)).length,
  }));
  const rows = moves.map(({ from, partition, sizeBytes, to, topic }) => [
    topic,
    partition,
    from.join(),
    to.join(),
    sizeBytes,
  ]);
  await show(moves, () =>
    rows.length === 0 ? line('Nothing to move') : table(['TOPIC', 'PARTITION', 'FROM', 'TO', 'BYTES'], rows),
  );
}
