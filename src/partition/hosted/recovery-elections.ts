/**
 * Completes `cluster recover` for the partitions that it has left out. A survivor plans from its own metadata, which
 * may be behind or ahead of the metadata that the cluster continues with. So the command also marks the other logs with
 * the lost nodes. If such a partition cannot elect a leader, its most complete surviving copy continues alone.
 * Two surviving replicas must both have run first, because the recovered metadata may not know which one is ahead.
 */

import { type LogPosition, type ReplicaId, sameReplica } from '../../../raft';
import type { LogKey } from '../../../storage';
import { inOrder } from '../../base/in-order';
import type { Peers } from '../../cluster/types';
import type { MonotonicClock, Timer } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import type { RaftNode } from '../context';
import { isBefore } from '../raft/positions';
import { markedAsLost, RECOVERY_TERM_GAP } from '../raft/recovered';
import type { PartitionReplica } from '../replica/partition';
import { type CopyState, KEYS_PER_REQUEST, requestCopyStates } from './copy-states';

/** Ordinary elections and permits come first. */
const INTERVAL_MS = 1_000;

export interface RecoveryElectionsOptions {
  readonly clock: MonotonicClock;
  readonly peers: Pick<Peers, 'request' | 'peers' | 'self'>;
  readonly logger: Logger;
  find(key: LogKey): PartitionReplica | undefined;
}

export type Copy = CopyState & ReplicaId;

export class RecoveryElections {
  readonly #options: RecoveryElectionsOptions;
  /** Marked replicas that have had no leader since, with the lost nodes. */
  readonly #waiting = new Map<PartitionReplica, readonly number[]>();
  /** Also set while a round of requests is in flight. */
  #timer: Timer | null = null;

  constructor(options: RecoveryElectionsOptions) {
    this.#options = options;
  }

  /** Must be called before the replica joins its Raft group, since a new term removes the mark. */
  onCreated(replica: PartitionReplica): void {
    const lost = markedAsLost(replica.log);
    if (lost === null) return;
    this.#waiting.set(replica, lost);
    this.#timer ??= this.#options.clock.after(INTERVAL_MS, this.#poll);
  }

  onLeadershipChanged(replica: PartitionReplica): void {
    if (this.#waiting.size > 0 && replica.leaderId >= 0) this.#waiting.delete(replica);
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting.clear();
  }

  readonly #poll = (): void => {
    const { clock, peers } = this.#options;
    const some = [...this.#waiting.keys()].slice(0, KEYS_PER_REQUEST);
    const copies = some.map((): Copy[] => []);
    const heard = some.length === 0 ? [] : [...peers.peers()].filter(({ isHeard }) => isHeard);
    inOrder(
      heard,
      ({ identity }, next) =>
        requestCopyStates(peers, identity.nodeId, some, (states) => {
          for (const [at, state] of states?.entries() ?? []) copies[at]?.push({ ...state, ...identity });
          next();
        }),
      () => {
        for (const [at, replica] of some.entries()) this.#decide(replica, copies[at]!);
        this.#timer = this.#waiting.size === 0 ? null : clock.after(INTERVAL_MS, this.#poll);
      },
    );
  };

  #decide(replica: PartitionReplica, responses: readonly Copy[]): void {
    const { find, logger, peers } = this.#options;
    const lost = this.#waiting.get(replica);
    this.#waiting.delete(replica);
    if (lost === undefined || find(replica.log.key) !== replica) return;
    // At the end of the queue, so that every replica gets its turn.
    this.#waiting.set(replica, lost);
    if (!continueFromOwnCopy(replica, peers.self, responses, lost)) return;
    this.#waiting.delete(replica);
    about(logger, { topic: replica.topicName }).warn(
      `${replica.name} has no majority after the recovery, and continues from the most complete copy, which ends here at offset ${replica.log.endOffset}. Records that only nodes ${lost.join(', ')} had are lost`,
    );
  }
}

/**
 * Makes `replica` the only voter, if it is the most complete copy and no ordinary election can succeed. Returns whether
 * it has.
 *
 * @param lost  The nodes whose copies need not be among `others`.
 */
export function continueFromOwnCopy(
  replica: PartitionReplica,
  self: ReplicaId,
  others: readonly Copy[],
  lost: readonly number[],
): boolean {
  const { floor, isSuspended, member, replicas } = replica.membership;
  if (member === null || member.node.membership === null || isSuspended || replica.leaderId >= 0)
    return false;
  const { node } = member;
  const position = { index: node.lastIndex, term: node.state.log.lastTerm };
  const own: Copy = { ...self, term: node.term, position, isLeader: false };
  const found = replicas.map((id) => [own, ...others].find(({ nodeId }) => nodeId === id));
  if (replicas.some((id, at) => found[at] === undefined && !lost.includes(id))) return false;
  const copies = found.filter((copy) => copy !== undefined);
  // A dropped log has a position, but neither a membership nor records.
  const kept = copies.filter(({ voterIds }) => voterIds?.length !== 0);
  if (mostComplete(kept) !== own || canBeElected(node, position, floor, copies)) return false;
  const term = Math.max(floor?.term ?? 0, ...copies.map((copy) => copy.term));
  return member.continueAlone(term + RECOVERY_TERM_GAP);
}

/** A leader, or else the first of the longest copies. */
const mostComplete = (copies: readonly Copy[]): Copy | undefined =>
  copies.find(({ isLeader }) => isLeader) ??
  copies.find((copy) => !copies.some((other) => isBefore(copy.position, other.position)));

/** An emptied copy does not count: its floor keeps it from voting. */
function canBeElected(
  { membership }: RaftNode,
  position: LogPosition,
  floor: LogPosition | null,
  copies: readonly Copy[],
): boolean {
  if (floor !== null && isBefore(position, floor)) return false;
  const canVote = (id: ReplicaId): boolean =>
    copies.some((copy) => sameReplica(copy, id) && copy.position.index > 0);
  return [membership!.voters, membership!.outgoing].every(
    (voters) => voters.length === 0 || voters.filter(canVote).length * 2 > voters.length,
  );
}
