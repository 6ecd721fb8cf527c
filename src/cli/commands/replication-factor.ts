/** `pyralog topic alter --replication-factor`: adds or removes replicas, and waits until that is done. */

import { type Layout, reassign } from '../../client/admin/membership';
import { check } from '../../client/errors';
import { planMoves } from '../../metadata/controller/balance';
import { counted } from '../../text/counted';
import { balanceInputOf, MOVES_MAX } from './cluster-changes';
import { drainedOf, isMoving, megabytesOf, targetOf, watch } from './cluster-status';
import { ArgumentError } from './output';
import type { Session } from './session';

export async function setReplicationFactor(session: Session, name: string, factor: number): Promise<void> {
  const { cluster } = session;
  check((await cluster.describe([name])).topics[0]!.errorCode, `Topic ${name}`);
  const drained = await drainedOf(session);
  const stated = new Set<number>();
  let progressMs = performance.now();
  await watch(session, async (layout) => {
    const own = layout.partitions.filter((partition) => partition.name === name);
    const moving = own.filter(isMoving);
    const open = own.filter((partition) => targetOf(partition).length !== factor);
    // A partition that has this factor only for lack of brokers would otherwise grow later.
    for (const partition of own.filter((one) => targetOf(one).length === factor && !stated.has(one.index))) {
      await cluster.retrying(() => reassign(cluster, name, partition.index, targetOf(partition)));
      stated.add(partition.index);
    }
    if (moving.length + open.length === 0) return null;
    const { brokers, partitions } = balanceInputOf(layout, drained);
    const registered = brokers.filter(({ isLeaving }) => !isLeaving).length;
    if (factor > registered && open.some((partition) => targetOf(partition).length < factor))
      throw new ArgumentError(
        `Topic ${name}: ${factor} replicas need ${factor} brokers that are not drained, and there are ${registered}`,
      );
    const moves = planMoves(
      brokers,
      partitions.map((partition) => ({
        ...partition,
        isMovable: partition.isMovable && partition.name === name,
      })),
      { evens: false, movesMax: MOVES_MAX - moving.length, slackCount: 0, factorOf: () => factor },
    );
    for (const { partition, replicas } of moves)
      await cluster.retrying(() => reassign(cluster, name, partition.index, replicas));
    if (moving.length + moves.length > 0) progressMs = performance.now();
    else if (performance.now() - progressMs > cluster.timeoutMs)
      throw new ArgumentError(
        `Topic ${name}: ${counted(open.length, 'partition')} cannot be changed: ${obstacleOf(layout, name)}`,
      );
    return `${counted(moving.length, 'partition')} of ${name} with ${megabytesOf(moving)} ${moving.length === 1 ? 'is' : 'are'} moving, ${open.length} ${open.length === 1 ? 'is' : 'are'} queued`;
  });
}

function obstacleOf({ nodes, partitions }: Layout, name: string): string {
  const leaderless = partitions.find((partition) => partition.name === name && partition.leaderId < 0);
  if (leaderless !== undefined) return `${name}-${leaderless.index} has no leader`;
  const down = nodes.find(({ address, isAlive }) => address !== null && !isAlive);
  return down === undefined ? 'no broker has enough free space' : `broker ${down.id} is down`;
}
