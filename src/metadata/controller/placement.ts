/** Selects the brokers for the replicas of new partitions. Pure: the caller provides the random start. */
import { ErrorCode } from '../../../protocol';
import type { BrokerConfig } from '../../config/broker-config';
import { DRAINED_BROKERS, drainedBrokers } from '../../config/own-keys';
import { type ApiError, refused } from '../api-error';

export interface PlacementBroker {
  readonly id: number;
  readonly rack: string | null;
  /** The broker is unavailable. */
  readonly isFenced: boolean;
}

/**
 * The largest possible replication factor. Unavailable brokers count, so that a topic created during a
 * restart has all its replicas later, but only as many as leave a majority on available brokers, which a
 * leader needs.
 */
export function replicasMax(brokers: readonly PlacementBroker[]): number {
  const presentCount = brokers.filter(({ isFenced }) => !isFenced).length;
  return Math.min(brokers.length, Math.max(0, 2 * presentCount - 1));
}

/** Brokers that are unfit or being drained get new replicas only where the others are too few. */
export function placeable(
  brokers: ReadonlyMap<number, PlacementBroker>,
  config: Pick<BrokerConfig, 'value'>,
  replicationFactor: number,
  isUnfit: (nodeId: number) => boolean = () => false,
): readonly PlacementBroker[] {
  const drained = drainedBrokers(config.value(DRAINED_BROKERS));
  const staying = [...brokers.values()].filter(({ id }) => !drained.includes(id));
  const fit = staying.filter(({ id }) => !isUnfit(id));
  if (replicasMax(fit) >= replicationFactor) return fit;
  return replicasMax(staying) >= replicationFactor ? staying : [...brokers.values()];
}

export function tooFewBrokers(wanted: number, brokers: readonly PlacementBroker[]): ApiError {
  const present = brokers.filter(({ isFenced }) => !isFenced).length;
  const message = `${wanted} replicas of a partition need ${wanted} brokers; ${brokers.length} are registered, and ${present} of them available.`;
  return refused(ErrorCode.INVALID_REPLICATION_FACTOR, message);
}

/**
 * `[partition] -> node ids, preferred leader first`. Leaders take turns from `start` on; the distance to the
 * other replicas grows by one each round, so that the partitions of a dead leader spread over all other
 * brokers (as in Kafka's StripedReplicaPlacer). Brokers alternate between racks, so that replicas are in
 * different racks as far as possible. Unavailable brokers come last, and only where the others are too few.
 *
 * @param brokers             Any order.
 * @param replicationFactor   At most `replicasMax(brokers)`.
 * @param start               Any non-negative integer; equal starts give equal placements.
 */
export function placeReplicas(
  brokers: readonly PlacementBroker[],
  partitionCount: number,
  replicationFactor: number,
  start: number,
): readonly (readonly number[])[] {
  const ring = alternateRacks(brokers.filter(({ isFenced }) => !isFenced));
  const absent = alternateRacks(brokers.filter(({ isFenced }) => isFenced));
  const presentFactor = Math.min(replicationFactor, ring.length);
  const placed: number[][] = [];
  for (let partition = 0; partition < partitionCount; partition++) {
    const leaderAt = (start + partition) % ring.length;
    const shift = Math.floor(partition / ring.length);
    const replicas = [ring[leaderAt]!];
    for (let follower = 0; follower < presentFactor - 1; follower++) {
      const distance = 1 + ((shift + follower) % (ring.length - 1));
      replicas.push(ring[(leaderAt + distance) % ring.length]!);
    }
    for (let at = 0; replicas.length < replicationFactor; at++)
      replicas.push(absent[(partition + at) % absent.length]!);
    placed.push(replicas);
  }
  return placed;
}

/**
 * Like `placeReplicas`, but while broken links would leave a partition without a leader, it omits the broker with the
 * fewest links. If that does not help, it uses all brokers.
 */
export function placeElectable(
  brokers: readonly PlacementBroker[],
  partitionCount: number,
  replicationFactor: number,
  start: number,
  reaches: (fromId: number, toId: number) => boolean = () => true,
): readonly (readonly number[])[] {
  const linksOf = (fromId: number, ids: readonly number[]): number =>
    ids.filter((id) => reaches(fromId, id)).length;
  const isElectable = (ids: readonly number[]): boolean =>
    ids.some((id) => 2 * linksOf(id, ids) > ids.length);
  const remaining = [...brokers];
  while (replicasMax(remaining) >= replicationFactor) {
    const placed = placeReplicas(remaining, partitionCount, replicationFactor, start);
    if (placed.every(isElectable)) return placed;
    const ids = remaining.map(({ id }) => id);
    const links = ids.map((id) => linksOf(id, ids));
    remaining.splice(links.indexOf(Math.min(...links)), 1);
  }
  return placeReplicas(brokers, partitionCount, replicationFactor, start);
}

/** Ids in an order that alternates between racks as long as possible; by id within a rack. */
function alternateRacks(brokers: readonly PlacementBroker[]): readonly number[] {
  const racks = new Map<string, number[]>();
  for (const broker of [...brokers].sort((left, right) => left.id - right.id)) {
    // A broker without a rack counts as a rack of its own.
    const rack = broker.rack === null ? `\u0000${broker.id}` : broker.rack;
    const members = racks.get(rack);
    if (members === undefined) racks.set(rack, [broker.id]);
    else members.push(broker.id);
  }
  const order: number[] = [];
  for (let round = 0; order.length < brokers.length; round++) {
    for (const members of racks.values()) {
      const id = members[round];
      if (id !== undefined) order.push(id);
    }
  }
  return order;
}
