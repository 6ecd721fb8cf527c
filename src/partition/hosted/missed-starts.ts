/**
 * Frees space on a follower whose disk is full. The entry that moves the log start does not reach it, because it cannot store
 * the batches before that entry. So it asks the leaders where their logs start.
 */
import type { Peers } from '../../cluster/types';
import type { PartitionReplica } from '../replica/partition';
import { KEYS_PER_REQUEST, requestCopyStates } from './copy-states';

export class MissedStarts {
  readonly #peers: Pick<Peers, 'request'>;
  #pendingCount = 0;

  constructor(peers: Pick<Peers, 'request'>) {
    this.#peers = peers;
  }

  /** Does nothing while an earlier call still awaits a response. */
  request(replicas: Iterable<PartitionReplica>): void {
    if (this.#pendingCount > 0) return;
    const blocked = [...replicas].filter((replica) => replica.isBlockedFollower);
    for (const leaderId of new Set(blocked.map((replica) => replica.leaderId))) {
      const followers = blocked.filter((replica) => replica.leaderId === leaderId);
      while (followers.length > 0) this.#requestFrom(leaderId, followers.splice(0, KEYS_PER_REQUEST));
    }
  }

  #requestFrom(leaderId: number, followers: readonly PartitionReplica[]): void {
    this.#pendingCount++;
    requestCopyStates(this.#peers, leaderId, followers, (states) => {
      this.#pendingCount--;
      for (const [at, replica] of followers.entries()) {
        const state = states?.[at];
        if (state?.isLeader && state.term === replica.leaderEpoch && replica.isBlockedFollower)
          replica.adoptStart(state.startOffset ?? 0);
      }
    });
  }
}
