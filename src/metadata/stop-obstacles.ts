/** Decides whether a Raft group stays writable when a node stops. */

/** A Raft group as its leader reports it. Brokers of several versions share this type. */
export interface GroupState {
  readonly leaderId: number;
  /** Each set needs a majority. There are two while the voters change. */
  readonly voterSets: readonly (readonly number[])[];
  /** The voters that have stored all entries. */
  readonly caughtUp: readonly number[];
}

export interface CheckedGroup extends GroupState {
  /** The copies that a write with `acks=all` needs. */
  readonly copiesMin: number;
  /** Whether this one of two voters would get the permit of docs/internals/decisions/0020-two-replicas.md. */
  mayContinueAlone(nodeId: number): boolean;
  /** Why the replica cannot be relied on, as a text that follows "node 2"; null if it can. */
  faultOf(nodeId: number): string | null;
}

export interface PlannedStop {
  readonly nodeId: number;
  /** The nodes that may be the controller afterwards. */
  readonly controllerIds: readonly number[];
  reaches(fromId: number, toId: number): boolean;
}

/** Why the group would take no writes; null if it stays writable. */
export function obstacleOf(group: CheckedGroup, stop: PlannedStop): string | null {
  const others = [...new Set(group.voterSets.flat())].filter((id) => id !== stop.nodeId);
  const sound = soundVoters(group, stop.nodeId);
  // Any of them may win the election, so each needs all of its links.
  const unreachedBy = (id: number): number | undefined =>
    [...sound, ...stop.controllerIds].find((other) => !stop.reaches(id, other));
  const remaining = sound.filter((id) => unreachedBy(id) === undefined);
  const lost = others.filter((id) => !remaining.includes(id));
  const lack = lackOf(group, remaining) ?? (lost.includes(group.leaderId) ? 'its leader is impaired' : null);
  if (lack === null) return null;
  const causes = lost.map(
    (id) =>
      `node ${id} ${group.faultOf(id) ?? (sound.includes(id) ? `has no link to node ${unreachedBy(id)}` : 'is behind')}`,
  );
  return [lack, ...causes].join('; ');
}

/** Whether the group needs this node even while all its replicas are healthy. */
export const alwaysNeeds = (
  nodeId: number,
  replicas: readonly number[],
  copiesMin: number,
  hasPermits: boolean,
): boolean =>
  replicas.includes(nodeId) && (copiesMin === replicas.length || (replicas.length === 2 && !hasPermits));

export const soundVoters = ({ caughtUp, faultOf }: CheckedGroup, stoppedId: number): readonly number[] =>
  caughtUp.filter((id) => id !== stoppedId && faultOf(id) === null);

function lackOf(
  { copiesMin, mayContinueAlone, voterSets }: CheckedGroup,
  remaining: readonly number[],
): string | null {
  if (remaining.length === 0) return 'no replica would remain';
  const isPair = voterSets.length === 1 && voterSets[0]!.length === 2;
  const hasMajority = voterSets.every(
    (voters) => 2 * voters.filter((id) => remaining.includes(id)).length > voters.length,
  );
  if (!hasMajority && !(isPair && mayContinueAlone(remaining[0]!))) return 'no majority would remain';
  return remaining.length < copiesMin
    ? `${remaining.length} would be in sync, and min.insync.replicas requires ${copiesMin}`
    : null;
}
