/** Moves leaderships away from brokers that are unfit, and keeps them from moving there. */
import { type Fitness, LeaderRank } from '../../cluster/fitness';
import { METADATA_TOPIC_ID } from '../../metadata/topic-names';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import type { PartitionReplica } from '../../partition/replica/partition';
import type { Transfers } from './transfers';

export interface SuccessionOptions {
  readonly nodeId: number;
  readonly fitness: Pick<Fitness, 'rankOf' | 'reaches' | 'reason' | 'reasonOf' | 'unlinkedIds'>;
  readonly registry: Pick<PartitionRegistry, 'all'>;
  readonly transfers: Pick<Transfers, 'hurry' | 'moveToAny'>;
}

const TRANSFER_TIMEOUT_MS = 1_000;

export class Succession {
  readonly #options: SuccessionOptions;
  readonly #moving = new Set<PartitionReplica>();

  constructor(options: SuccessionOptions) {
    this.#options = options;
  }

  /** Whether the leadership of `replica` may move to `nodeId` to balance the load or on request. */
  mayLead(replica: PartitionReplica, nodeId: number): boolean {
    const { fitness } = this.#options;
    // A leader with a broken link would cut off a replica, and a controller a whole broker.
    const followers = replica.membership.node?.state.progress ?? [];
    if (followers.some(({ id, isConnected }) => isConnected && !fitness.reaches(nodeId, id.nodeId)))
      return false;
    return fitness.reasonOf(nodeId) === null && this.#rankOf(replica, nodeId) >= this.#rankOf(replica);
  }

  /** The other replicas, the fittest first, and then in the order of the assignment as in an election. */
  successorsOf(replica: PartitionReplica): number[] {
    return replica.replicas
      .filter((id) => id !== this.#options.nodeId)
      .sort((left, right) => this.#rankOf(replica, right) - this.#rankOf(replica, left));
  }

  /** Called periodically while a broker is unfit or a link is broken: a fit leader may depend on followers that cannot write. */
  handOver(): void {
    const { fitness, registry, transfers } = this.#options;
    const countBefore = this.#moving.size;
    for (const replica of registry.all()) {
      if (!replica.isLeader || this.#moving.has(replica)) continue;
      const successors = this.#betterLeaders(replica);
      if (successors.length === 0) continue;
      this.#moving.add(replica);
      transfers.moveToAny(replica, successors, TRANSFER_TIMEOUT_MS, () => {
        this.#moving.delete(replica);
        // Without a working disk or majority, a leader may never bring a successor up to date.
        const isStuck = this.#rankOf(replica) === LeaderRank.unable && fitness.reason !== 'disk-full';
        if (replica.isLeader && isStuck && this.#betterLeaders(replica).length > 0)
          replica.membership.member!.stepDown();
      });
    }
    if (this.#moving.size > countBefore) transfers.hurry();
  }

  #betterLeaders(replica: PartitionReplica): number[] {
    const own = this.#rankOf(replica);
    if (own === LeaderRank.fit)
      return replica.topicId === METADATA_TOPIC_ID
        ? this.#betterControllers(replica)
        : this.#betterLinked(replica);
    return this.successorsOf(replica).filter((id) => this.#rankOf(replica, id) > own);
  }

  /** Without a link to one replica, every commit waits for the slowest disk of the others. */
  #betterLinked(replica: PartitionReplica): number[] {
    const { fitness } = this.#options;
    const unlinkedIds = fitness.unlinkedIds.filter((id) => replica.replicas.includes(id));
    if (unlinkedIds.length === 0) return [];
    return this.successorsOf(replica).filter(
      (id) => this.mayLead(replica, id) && unlinkedIds.some((other) => fitness.reaches(id, other)),
    );
  }

  /** A node that does not reach the controller cannot start, serve or take new partitions. */
  #betterControllers(replica: PartitionReplica): number[] {
    const { fitness, nodeId } = this.#options;
    if (fitness.unlinkedIds.length === 0) return [];
    const nodeIds = replica.membership.node?.state.progress.map(({ id }) => id.nodeId) ?? [];
    const reachedBy = (fromId: number): number => nodeIds.filter((id) => fitness.reaches(fromId, id)).length;
    return nodeIds.filter(
      (id) => this.#rankOf(replica, id) === LeaderRank.fit && reachedBy(id) > reachedBy(nodeId),
    );
  }

  #rankOf(replica: PartitionReplica, nodeId = this.#options.nodeId): LeaderRank {
    const voterIds = replica.membership.node?.membership?.voters.map((voter) => voter.nodeId) ?? [];
    return voterIds.includes(nodeId) ? this.#options.fitness.rankOf(nodeId, voterIds) : LeaderRank.unable;
  }
}
