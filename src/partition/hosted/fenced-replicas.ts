/**
 * Brings back the replicas that have met another history of their log (docs/internals/decisions/0022-rollbacks.md). The
 * elected leader's history wins: the log here is set aside, and then repaired like a damaged one. While there is no
 * leader, neither history has won, and the replica rejoins with its own.
 */

import type { LogKey } from '../../../storage';
import type { Peers } from '../../cluster/types';
import type { MonotonicClock, Timer } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import { isDamage } from '../errors';
import type { PartitionReplica } from '../replica/partition';
import { type CopyState, KEYS_PER_REQUEST, requestCopyStates } from './copy-states';

const INTERVAL_MS = 250;
const RETRY_MS = 30_000;

/** The broker's part in replacing a history. */
export interface HistoryKeeper {
  /** False if an operator must choose between this replica's history and that of an only voter. */
  mayReplace(replica: PartitionReplica, voterIds: readonly number[]): boolean;
  /** Copies the log to a stray log, which is durable at `done(null)`. */
  setAside(replica: PartitionReplica, done: (error: Error | null) => void): void;
  /** The log has the leader's history now. Its state machine has not replayed it yet. */
  onReplaced(replica: PartitionReplica): void;
}

export interface FencedReplicasOptions {
  readonly clock: MonotonicClock;
  readonly peers: Pick<Peers, 'request' | 'peers'>;
  readonly logger: Logger;
  readonly keeper: HistoryKeeper;
  find(key: LogKey): PartitionReplica | undefined;
}

export class FencedReplicas {
  readonly #options: FencedReplicasOptions;
  /** Each with the earliest time at which it may be set aside. */
  readonly #fenced = new Map<PartitionReplica, number>();
  /** Not null from the first fenced replica until a round finds none. */
  #timer: Timer | null = null;

  constructor(options: FencedReplicasOptions) {
    this.#options = options;
  }

  add(replica: PartitionReplica): void {
    this.#fenced.set(replica, 0);
    this.#timer ??= this.#options.clock.after(INTERVAL_MS, this.#poll);
  }

  close(): void {
    this.#timer?.cancel();
    this.#fenced.clear();
  }

  #isFenced(replica: PartitionReplica): boolean {
    const isOpen = this.#fenced.has(replica) && this.#options.find(replica.log.key) === replica;
    return isOpen && replica.membership.isFenced;
  }

  /** One round: finds the leaders, and then handles one replica at a time. */
  readonly #poll = (): void => {
    const { peers } = this.#options;
    const replicas = [...this.#fenced.keys()].slice(0, KEYS_PER_REQUEST);
    const heard = [...peers.peers()].filter(({ isHeard }) => isHeard);
    const responses: (readonly CopyState[] | null)[] = [];
    if (heard.length === 0) this.#endRound();
    for (const { identity } of heard) {
      requestCopyStates(peers, identity.nodeId, replicas, (states) => {
        if (responses.push(states) < heard.length) return;
        const copiesOf = (at: number): CopyState[] => responses.flatMap((all) => all?.[at] ?? []);
        this.#setAside(replicas.filter((replica, at) => this.#decide(replica, copiesOf(at))));
      });
    }
  };

  /** Returns whether the replica must be set aside now. */
  #decide(replica: PartitionReplica, copies: readonly CopyState[]): boolean {
    const { clock, keeper, logger } = this.#options;
    if (!this.#isFenced(replica) || copies.length === 0) return false;
    const leaders = copies.filter(({ isElected, isLeader }) => isElected ?? isLeader);
    if (leaders.length === 0) {
      replica.rejoin();
      return false;
    }
    if (replica.membership.awaitsRepair || clock.nowMs() < this.#fenced.get(replica)!) return false;
    if (leaders.every(({ voterIds = [] }) => keeper.mayReplace(replica, voterIds))) return true;
    about(logger, { topic: replica.topicName }).error(
      `${replica.name} is fenced until an operator chooses between this copy and that of its only voter: see docs/operate/restored-disks.md`,
    );
    this.#fenced.set(replica, clock.nowMs() + RETRY_MS);
    return false;
  }

  #setAside(replicas: readonly PartitionReplica[]): void {
    const { clock, keeper, logger, peers } = this.#options;
    const [replica, ...others] = replicas.filter((one) => this.#isFenced(one));
    if (replica === undefined) return this.#endRound();
    replica.onCopyBegun();
    keeper.setAside(replica, (error) => {
      replica.onCopyEnded();
      if (!this.#isFenced(replica)) return this.#setAside(others);
      if (error !== null)
        about(logger, { topic: replica.topicName }).error(
          `${replica.name} cannot be set aside: ${error.message}`,
        );
      const nodeIds = Array.from(peers.peers(), ({ identity }) => identity.nodeId);
      // A damaged log can never be copied, and would be replaced in any case.
      if (error === null || isDamage(error) || replica.isQuarantined) replica.requestLeaderHistory(nodeIds);
      else this.#fenced.set(replica, clock.nowMs() + RETRY_MS);
      this.#timer = clock.after(0, () => this.#setAside(others));
    });
  }

  #endRound(): void {
    for (const replica of this.#fenced.keys()) if (!this.#isFenced(replica)) this.#fenced.delete(replica);
    this.#timer = this.#fenced.size === 0 ? null : this.#options.clock.after(INTERVAL_MS, this.#poll);
  }
}
