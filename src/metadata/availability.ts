/** Finds out why a partition takes no writes or is at risk. Status, health and metrics all report this. */

import type { ReplicaFault } from '../partition/types';
import { cannotWrite, unfitTexts } from '../telemetry/unfit-reasons';
import type { Racks } from './racks';

export interface PartitionState {
  /** Excludes replicas that a reassignment is still adding. */
  readonly replicas: readonly number[];
  /** -1 without a leader. */
  readonly leaderId: number;
  readonly inSyncReplicas: readonly number[];
  readonly minInSyncCount: number;
  /** The one of two replicas that continues alone (docs/internals/decisions/0020-two-replicas.md), or -1. */
  readonly permitHolder: number;
  /** null for a replica without a known fault. */
  faultOf(nodeId: number): ReplicaFault | 'down' | null;
}

export interface Diagnosis {
  /** `degraded`: a replica on a running broker has a fault, and enough others remain. */
  readonly effect: 'no-writes' | 'one-copy' | 'degraded' | 'at-risk';
  readonly reason:
    | ReplicaFault
    | 'no-leader'
    | 'below-min-insync'
    | 'one-replica'
    | 'one-in-sync'
    | 'shared-rack';
  /** Human-readable. */
  readonly message: string;
  /** It has no leader and an empty replica, so only a lost disk may have its records. */
  readonly awaitsLostDisk?: boolean;
}

export interface PartitionProblem extends Diagnosis {
  readonly topic: string;
  readonly partition: number;
}

/** For sorting. An internal topic begins with an underscore, and must not hide one that applications name. */
export const usersTopicsFirst = (
  left: { readonly topic: string },
  right: { readonly topic: string },
): number => Number(left.topic.startsWith('_')) - Number(right.topic.startsWith('_'));

export const faultTexts: Readonly<Record<ReplicaFault | 'down', string>> = {
  down: 'is down',
  'disk-full': unfitTexts['disk-full'],
  'disk-failed': unfitTexts['disk-failed'],
  'disk-stalled': unfitTexts['disk-stalled'],
  damaged: 'has a damaged log',
  fenced: 'has fenced its replica',
  'rolled-back': 'was rolled back and waits for the other replicas',
  empty: 'has an empty replica',
};

/** null for a healthy partition. One copy is a problem only where there are several brokers. */
export function diagnose(state: PartitionState, brokerCount: number, racks?: Racks): Diagnosis | null {
  const { faultOf, inSyncReplicas, leaderId, permitHolder, replicas } = state;
  const result = (effect: Diagnosis['effect'], reason: Diagnosis['reason'], summary: string): Diagnosis => {
    // Sorted, so that partitions with the same problem have the same message.
    const causes = replicas.toSorted((left, right) => left - right).flatMap((id) => causeOf(state, id) ?? []);
    return { effect, reason, message: [summary, ...causes].join('; ') };
  };
  if (leaderId < 0) {
    const only = permitHolder < 0 ? '' : `, and only broker ${permitHolder} may lead`;
    const diagnosis = result('no-writes', 'no-leader', `no leader${only}`);
    return replicas.some((id) => faultOf(id) === 'empty')
      ? { ...diagnosis, awaitsLostDisk: true }
      : diagnosis;
  }
  const sound = replicas.filter((id) => faultOf(id) === null);
  // An empty replica of a partition that has a leader is merely catching up.
  const [fault] = [leaderId, ...replicas]
    .map(faultOf)
    .filter((one) => one !== null && one !== 'down' && one !== 'empty');
  if (fault !== undefined) {
    if (faultOf(leaderId) === fault) return result('no-writes', fault, 'the leader cannot append');
    // The leader of two replicas asks for the permit only once a write is waiting for the other one's disk.
    const mayContinueAlone =
      permitHolder < 0 ? replicas.length === 2 && cannotWrite(fault) : permitHolder === leaderId;
    if (!mayContinueAlone && sound.length * 2 <= replicas.length)
      return result('no-writes', fault, 'no majority can append');
  }
  const copies = inSyncReplicas.filter((id) => id === leaderId || faultOf(id) === null).length;
  const copiesMin = Math.min(state.minInSyncCount, replicas.length);
  if (copies < copiesMin) {
    const summary = `acks=all is rejected: ${copies} in sync, min.insync.replicas is ${state.minInSyncCount}`;
    return result('no-writes', 'below-min-insync', summary);
  }
  if (copies === 1 && brokerCount > 1) {
    return replicas.length === 1
      ? result('one-copy', 'one-replica', 'replication factor 1')
      : result('one-copy', 'one-in-sync', 'only the leader is in sync');
  }
  if (fault !== undefined) return result('degraded', fault, `${copies} of ${replicas.length} copies`);
  const risk = racks?.avoidableRisk(replicas) ?? null;
  return risk === null
    ? null
    : result('at-risk', 'shared-rack', `${risk} replicas, so its loss would stop writes`);
}

/**
 * Whether the partition takes writes, or will after an election. Otherwise it waits for a broker, a disk or a replica that is
 * behind, which can take any time.
 */
export function recoversByItself(state: PartitionState): boolean {
  const { faultOf, inSyncReplicas, leaderId, minInSyncCount, permitHolder, replicas } = state;
  const sound = replicas.filter((id) => faultOf(id) === null);
  const mayContinueAlone = permitHolder < 0 ? replicas.length === 2 : sound.includes(permitHolder);
  if (!mayContinueAlone && sound.length * 2 <= replicas.length) return false;
  const copies = sound.includes(leaderId) ? sound.filter((id) => inSyncReplicas.includes(id)) : sound;
  return copies.length >= Math.min(minInSyncCount, replicas.length);
}

function causeOf({ faultOf, inSyncReplicas, leaderId }: PartitionState, nodeId: number): string | null {
  const fault = faultOf(nodeId);
  if (fault !== null) return `broker ${nodeId} ${faultTexts[fault]}`;
  return leaderId < 0 || inSyncReplicas.includes(nodeId) ? null : `broker ${nodeId} is behind`;
}
