/** Selects the brokers for the replicas of new partitions. Pure: the caller provides the random start. */
import { ErrorCode } from '../../../protocol';
import type { BrokerConfig } from '../../config/broker-config';
import { DRAINED_BROKERS, drainedBrokers } from '../../config/own-keys';
import { type ApiError, refused } from '../api-error';
import { minorityOf, type RackedBroker, Racks } from '../racks';

export interface PlacementBroker extends RackedBroker {
  /** The broker is unavailable. */
  readonly isFenced?: boolean;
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

/**
 * Like `replicasMax`, but a pair needs only one available broker, which gets the permit of
 * docs/internals/decisions/0020-two-replicas.md.
 */
export function canPlace(brokers: readonly PlacementBroker[], replicationFactor: number): boolean {
  const mayLeadAlone = replicationFactor === 2 && brokers.length >= 2;
  return replicasMax(brokers) >= (mayLeadAlone ? 1 : replicationFactor);
}

export function undrained(
  brokers: ReadonlyMap<number, PlacementBroker>,
  config: Pick<BrokerConfig, 'value'>,
): readonly PlacementBroker[] {
  const drained = drainedBrokers(config.value(DRAINED_BROKERS));
  return [...brokers.values()].filter(({ id }) => !drained.includes(id));
}

/** Omits brokers that are being drained, and marks unfit ones as unavailable, unless the others are too few. */
export function placeable(
  brokers: ReadonlyMap<number, PlacementBroker>,
  config: Pick<BrokerConfig, 'value'>,
  replicationFactor: number,
  isUnfit: (nodeId: number) => boolean = () => false,
): readonly PlacementBroker[] {
  const staying = undrained(brokers, config);
  const marked = staying.map((broker) => (isUnfit(broker.id) ? { ...broker, isFenced: true } : broker));
  if (replicasMax(marked) >= replicationFactor) return marked;
  if (replicasMax(staying) >= replicationFactor) return staying;
  const all = [...brokers.values()];
  const isPairWithOneAbsent = replicationFactor === 2 && replicasMax(all) === 1 && replicasMax(staying) === 1;
  return isPairWithOneAbsent && staying.length >= 2 ? staying : all;
}

export function tooFewBrokers(wanted: number, brokers: readonly PlacementBroker[]): ApiError {
  const present = brokers.filter(({ isFenced }) => !isFenced).length;
  const message = `${wanted} replicas of a partition need ${wanted} brokers; ${brokers.length} are registered and not cordoned, and ${present} of them available.`;
  return refused(ErrorCode.INVALID_REPLICATION_FACTOR, message);
}

/**
 * `[partition] -> node ids, preferred leader first`. Leaders take turns from `start` on; the distance to the
 * other replicas grows by one each round, so that the partitions of a dead leader spread over all other
 * brokers (as in Kafka's StripedReplicaPlacer). Each follower goes to a rack that has the fewest replicas so far.
 * Unavailable brokers get a minority of the replicas at most, or one of a pair, and only where the others are too few or
 * share a rack.
 *
 * @param brokers             Any order.
 * @param replicationFactor   See `canPlace`.
 * @param start               Any non-negative integer; equal starts give equal placements.
 */
export function placeReplicas(
  brokers: readonly PlacementBroker[],
  partitionCount: number,
  replicationFactor: number,
  start: number,
): readonly (readonly number[])[] {
  const racks = new Racks(brokers);
  const present = new Racks(brokers.filter(({ isFenced }) => !isFenced));
  const ring = present.alternating;
  const absent = new Racks(brokers.filter(({ isFenced }) => isFenced)).alternating;
  const followerCounts = new Map(ring.map((id) => [id, 0]));
  return Array.from({ length: partitionCount }, (_, partition) => {
    const replicas = [ring[(start + partition) % ring.length]!];
    if (replicationFactor === 1) return replicas;
    const shift = Math.floor(partition / ring.length);
    const followers = rotated(rotated(ring, start + partition).slice(1), shift);
    let absentLeft = Math.max(minorityOf(replicationFactor), replicationFactor - ring.length);
    while (replicas.length < replicationFactor) {
      const candidates = absentLeft > 0 ? followers.concat(rotated(absent, partition)) : followers;
      let next = cheapest(candidates, replicas, (id) => racks.neighbours(replicas, id));
      if (absent.includes(next)) absentLeft--;
      else {
        // The ring chooses only the rack. With racks of different sizes, it would favour some of their brokers.
        const members = rotated(present.membersWith(next), Math.floor(start / brokers.length) + shift);
        next = cheapest(members, replicas, (id) => followerCounts.get(id)!);
        followerCounts.set(next, followerCounts.get(next)! + 1);
      }
      replicas.push(next);
    }
    return replicas;
  });
}

const rotated = (ids: readonly number[], by: number): readonly number[] =>
  ids.map((_, at) => ids[(at + by) % ids.length]!);

/** The first of the candidates that are not taken and have the lowest cost. */
function cheapest(
  candidates: readonly number[],
  taken: readonly number[],
  costOf: (id: number) => number,
): number {
  let best = { id: -1, cost: Number.POSITIVE_INFINITY };
  for (const id of candidates) {
    if (taken.includes(id)) continue;
    const cost = costOf(id);
    if (cost === 0) return id;
    if (cost < best.cost) best = { id, cost };
  }
  return best.id;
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
