/** Adds and removes cluster nodes, and rebalances the cluster. Each command can be interrupted and rerun. */

import { alterConfigs, describeConfigs, ResourceType } from '../../client/admin/configs';
import {
  type ClusterNode,
  describeLayout,
  electPreferredLeaders,
  type Layout,
  reassign,
  setVoter,
  unregister,
} from '../../client/admin/membership';
import { checkVoterChanges } from '../../client/admin/quorum';
import { ResponseError } from '../../client/errors';
import { listElements } from '../../config/keys';
import { DRAINED_BROKERS } from '../../config/own-keys';
import {
  type BalancedBroker,
  type BalancedPartition,
  type PlannedMove,
  planMoves,
} from '../../metadata/controller/balance';
import { type RackedBroker, Racks } from '../../metadata/racks';
import { counted } from '../../text/counted';
import { ALL_BROKERS, drainedOf, isMoving, megabytesOf, sizeOf, targetOf, watch } from './cluster-status';
import { ArgumentError, tell } from './output';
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
  if (isVoter) await checkVoterChanges(session.cluster);
  if (!Number.isInteger(nodeId) || nodeId < 0)
    throw new ArgumentError('Specify the node by its node.id, a whole number');
  const layout = await watch(session, ({ hasQuorum, nodes }) =>
    nodes.some(
      ({ directoryId, id, isAlive }) => id === nodeId && isAlive && (directoryId !== null || !hasQuorum),
    )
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

/** The controller moves the replicas, and continues if this command exits. */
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
        `${name} has its only replica on broker ${nodeId}, which is down: start it. Only if its disk is lost for good, delete the topic, which loses the records of all its partitions`,
      );
    if (target.includes(nodeId) && takers.every(({ id }) => target.includes(id)))
      throw new ArgumentError(
        `No broker can take the replica of ${name} from broker ${nodeId}: start another one first`,
      );
  }
  const staying = layout.nodes.filter(({ address, id }) => address !== null && !drained.includes(id));
  const warning = drainWarning(nodeOf(layout, nodeId), staying, ownOf(layout).map(targetOf));
  if (warning !== null) tell(`warning: ${warning}\n`);
  await setDrained(session, nodeId, true);
  return watch(session, (now) => {
    const own = ownOf(now);
    const obstacle = drainObstacle(own, now);
    const why = obstacle === null ? '' : `; ${obstacle}`;
    return own.length === 0
      ? null
      : `${own.length} replicas with ${megabytesOf(own)} are left on broker ${nodeId}${why}`;
  });
}

/** Why the partitions in `own` cannot all move. A stalled move of another partition may keep them queued. */
export function drainObstacle(
  own: Layout['partitions'],
  { nodes, partitions }: Pick<Layout, 'nodes' | 'partitions'>,
): string | null {
  const lostMajority = (replicas: readonly number[]): string | null => {
    const down = nodes.filter(({ id, isAlive }) => !isAlive && replicas.includes(id)).map(({ id }) => id);
    if (down.length * 2 < replicas.length) return null;
    return down.length === 1 ? `broker ${down[0]} is down` : `brokers ${down.join(', ')} are down`;
  };
  const leaderless = own.find(({ leaderId }) => leaderId < 0);
  if (leaderless !== undefined) {
    const down = lostMajority(leaderless.replicas);
    const advice =
      down === null ? '' : `, and ${down}: if several disks are lost, see "pyralog cluster recover --help"`;
    return `${leaderless.name}-${leaderless.index} is waiting for a leader${advice}`;
  }
  for (const partition of partitions.filter((one) => isMoving(one) && one.leaderId >= 0)) {
    const down = lostMajority(targetOf(partition));
    if (down !== null)
      return `${partition.name}-${partition.index} cannot move while ${down}: start or replace each dead broker`;
  }
  return null;
}

/** Nothing reports these partitions after the drain, because no better placement exists then. */
export function drainWarning(
  leaving: RackedBroker,
  staying: readonly RackedBroker[],
  partitions: readonly (readonly number[])[],
): string | null {
  const [before, after] = [new Racks([leaving, ...staying]), new Racks(staying)];
  const exposed = partitions.filter(({ length }) => before.canSpread(length) && !after.canSpread(length));
  if (exposed.length === 0) return null;
  return `Without broker ${leaving.id}, ${counted(exposed.length, 'partition')} cannot survive the loss of a rack. Add a broker to its rack or to a new one`;
}

export function removalWarning(leaving: ClusterNode, nodes: readonly ClusterNode[]): string | null {
  if (!leaving.isVoter || nodes.filter(({ isVoter }) => isVoter).length !== 3) return null;
  return `Without node ${leaving.id}, two voters remain, and the cluster has no controller while either is down. Add a third with "pyralog cluster add ID --voter"`;
}

/** The node that takes a vote: of the same role if possible, and then in the rack with the fewest other voters. */
export function heirOf(
  leaving: ClusterNode,
  nodes: readonly ClusterNode[],
  drained: readonly number[],
): ClusterNode | undefined {
  const racks = new Racks(nodes);
  const voterIds = nodes.flatMap(({ id, isVoter }) => (isVoter && id !== leaving.id ? id : []));
  const heirs = nodes
    .filter(({ id, isAlive, isVoter }) => isAlive && !isVoter && !drained.includes(id))
    .sort((left, right) => racks.neighbours(voterIds, left.id) - racks.neighbours(voterIds, right.id));
  return heirs.find(({ address }) => (address === null) === (leaving.address === null)) ?? heirs[0];
}

/** The static settings of the live broker with the lowest id. */
async function brokerSettings({ cluster }: Session): Promise<ReadonlyMap<string, string | null>> {
  const [configs] = await cluster.retrying(async () => {
    const nodeId = Math.min(...(await cluster.describe([])).brokers.map(({ id }) => id));
    return describeConfigs(cluster, [{ type: ResourceType.broker, name: String(nodeId) }]);
  });
  return new Map(configs!.map(({ name, value }) => [name, value]));
}

/**
 * Whether the quorum has one voter more than its intended size, as after a `replace` that was interrupted
 * between its two changes. The size is not stored anywhere. It is odd, unless the configuration lists an even
 * number of voters.
 *
 * @param isDrained  The node to be replaced is drained. Two voters may be intentional, so that case needs
 *   this evidence too.
 */
export function hasSurplusVoter(voterCount: number, configuredCount: number, isDrained: boolean): boolean {
  const surplus = voterCount - configuredCount;
  if (configuredCount > 0 && configuredCount % 2 === 0 && (surplus === 0 || surplus === 1))
    return surplus === 1;
  return voterCount % 2 === 0 && (voterCount > 2 || isDrained);
}

async function needsHeir(session: Session, { nodes }: Layout, isDrained: boolean): Promise<boolean> {
  const settings = await brokerSettings(session);
  const configured =
    settings.get('controller.quorum.voters') || settings.get('controller.quorum.bootstrap.servers');
  const voterCount = nodes.filter(({ isVoter }) => isVoter).length;
  if (!hasSurplusVoter(voterCount, listElements(configured ?? '').length, isDrained)) return true;
  if (!session.isJson)
    await session.line(`No node is promoted: ${voterCount - 1} of the ${voterCount} voters remain`);
  return false;
}

export async function remove(session: Session, nodeId: number, isReplaced: boolean): Promise<void> {
  await checkVoterChanges(session.cluster);
  const before = await describeLayout(session.cluster);
  const drained = await drainedOf(session);
  // An interrupted command may have left only the drain marker.
  const isUnregistered = drained.includes(nodeId) && before.nodes.every(({ id }) => id !== nodeId);
  const newVoter = isUnregistered
    ? undefined
    : await retire(session, before, nodeOf(before, nodeId), drained, isReplaced);
  await setDrained(session, nodeId, false);
  await session.show({ node: nodeId, result: 'removed', newVoter }, () =>
    session.line(`Node ${nodeId} is removed`),
  );
}

/** Returns the id of the node that became a voter, if any. */
async function retire(
  session: Session,
  before: Layout,
  node: ClusterNode,
  drained: readonly number[],
  isReplaced: boolean,
): Promise<number | undefined> {
  const { cluster } = session;
  const nodeId = node.id;
  const passesVote =
    isReplaced && node.isVoter && (await needsHeir(session, before, drained.includes(nodeId)));
  const heirIn = ({ nodes }: Layout): ClusterNode => {
    const heir = heirOf(node, nodes, drained);
    if (heir !== undefined) return heir;
    throw new ArgumentError(`No node can take the vote of node ${nodeId}: start another one first`);
  };
  // Fails before any replica moves. The choice is made afterwards, because nodes may have failed or been promoted by then.
  if (passesVote) heirIn(before);
  const warning = isReplaced ? null : removalWarning(node, before.nodes);
  if (warning !== null) tell(`warning: ${warning}\n`);
  const after = await evacuate(session, nodeId);
  const heir = passesVote ? heirIn(after) : undefined;
  if (heir !== undefined) {
    await setVoter(cluster, heir, true);
    if (!session.isJson) await session.line(`Node ${heir.id} is now a voter in place of node ${nodeId}`);
  }
  if (node.isVoter) await setVoter(cluster, node, false);
  await watch(session, (layout) =>
    nodeOf(layout, nodeId).isAlive ? `Node ${nodeId} has no replicas and is not a voter: stop it now` : null,
  );
  await cluster.retrying(() => unregister(cluster, node));
  return heir?.id;
}

export const MOVES_MAX = 8;

/** A broker that is down and blocks rebalancing. */
const downOf = ({ nodes }: Layout, drained: readonly number[]): ClusterNode | undefined =>
  nodes.find(({ address, id, isAlive }) => address !== null && !isAlive && !drained.includes(id));

export function balanceInputOf(
  layout: Layout,
  drained: readonly number[],
): { readonly brokers: readonly BalancedBroker[]; readonly partitions: readonly BalancedPartition[] } {
  const { nodes, partitions } = layout;
  const brokers = nodes
    .filter(({ address }) => address !== null)
    .map((node) => ({
      ...node,
      isLeaving: drained.includes(node.id),
      isCordoned: layout.spaces.get(node.id)?.isCordoned,
      space: layout.spaces.get(node.id),
    }));
  const placed = partitions.map((partition) => ({
    name: partition.name,
    index: partition.index,
    replicas: targetOf(partition),
    inSyncReplicas: partition.inSyncReplicas,
    adding: partition.adding,
    removing: partition.removing,
    // No API reports traffic, so only the controller takes it into account.
    sizeBytes: sizeOf(partition),
    bytesPerSecond: 0,
    isMovable: partition.leaderId >= 0 && !isMoving(partition),
  }));
  return { brokers, partitions: placed };
}

/** @throws ArgumentError */
function movesOf(layout: Layout, drained: readonly number[]): readonly PlannedMove[] {
  const down = downOf(layout, drained);
  if (down !== undefined)
    throw new ArgumentError(
      `Broker ${down.id} is down: start it. Removing it gives up its copies of the records, so only if it will never return, run: pyralog cluster remove ${down.id}`,
    );
  const { brokers, partitions } = balanceInputOf(layout, drained);
  return planMoves(brokers, partitions, {
    evens: true,
    movesMax: Number.POSITIVE_INFINITY,
    slackCount: 1,
  });
}

/** The controller may have added replicas since the plan was made. Then the move is left to the next plan. */
async function startMove({ cluster }: Session, { partition, replicas }: PlannedMove): Promise<void> {
  try {
    await cluster.retrying(() => reassign(cluster, partition.name, partition.index, replicas, false));
  } catch (error) {
    if (!(error instanceof ResponseError && error.code === 'INVALID_REPLICATION_FACTOR')) throw error;
  }
}

export async function balance(session: Session, isDryRun: boolean): Promise<void> {
  const { cluster } = session;
  const drained = await drainedOf(session);
  if (isDryRun) return showMoves(session, movesOf(await describeLayout(cluster), drained));
  let wholeMs = performance.now();
  await watch(session, async (layout) => {
    // A busy broker may be briefly unresponsive, and reassignments make brokers busy.
    const down = downOf(layout, drained);
    if (down === undefined) wholeMs = performance.now();
    else if (performance.now() - wholeMs < cluster.timeoutMs)
      return `Waiting for broker ${down.id}, which is down`;
    const moving = layout.partitions.filter(isMoving);
    const moves = movesOf(layout, drained);
    for (const move of moves.slice(0, Math.max(0, MOVES_MAX - moving.length))) await startMove(session, move);
    if (moving.length + moves.length === 0) return null;
    return `${counted(moving.length, 'partition')} with ${megabytesOf(moving)} ${moving.length === 1 ? 'is' : 'are'} moving, ${moves.length} ${moves.length === 1 ? 'is' : 'are'} queued`;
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
