/** Decides where leaderships go: away from brokers that are unfit or stopping, and back to the preferred replicas. */
import { type Fitness, LeaderRank } from '../../cluster/fitness';
import type { MonotonicClock, Timer } from '../../host/host';
import { METADATA_TOPIC_ID } from '../../metadata/topic-names';
import type { PartitionRegistry } from '../../partition/hosted/partitions';
import type { PartitionReplica } from '../../partition/replica/partition';
import type { Transfers } from './transfers';

export interface SuccessionOptions {
  readonly nodeId: number;
  readonly fitness: Pick<Fitness, 'rankOf' | 'reaches' | 'reason' | 'reasonOf' | 'unlinkedIds'>;
  readonly registry: Pick<PartitionRegistry, 'all'>;
  readonly transfers: Pick<Transfers, 'moveToAny'>;
  readonly clock: MonotonicClock;
  /** `leader.imbalance.check.interval.seconds`; null: no rebalancing (`auto.leader.rebalance.enable`). */
  readonly balanceIntervalMs: number | null;
  /** How long this broker has been in contact with `nodeId` without a break. */
  readonly presentMs: (nodeId: number) => number;
}

const TRANSFER_TIMEOUT_MS = 1_000;
/** With the wait for permits, a stop still ends within the 10 s after which container runtimes kill a process. */
const STOP_TIMEOUT_MS = 3_000;
/** After its last transfer, a stopping broker names the new leaders to its clients for this long. */
const REDIRECT_MS = 100;
const STOP_CHECK_MS = 25;
/** A successor with a slow disk may lose every election, so a fit leader doubles its pause after each one that is lost. */
const PAUSE_MS_MIN = 4_000;
const PAUSE_MS_MAX = 60_000;
/**
 * Clients pause if a broker leads again soon after its return: librdkafka backs off from it for up to 10 s, and franz-go
 * keeps its broken connections for up to a minute. So the broker waits for this share of the interval, a minute by default.
 */
const RETURN_DELAY_SHARE = 0.2;

export class Succession {
  readonly #options: SuccessionOptions;
  readonly #moving = new Set<PartitionReplica>();
  readonly #pauses = new WeakMap<PartitionReplica, { readonly durationMs: number; readonly endMs: number }>();
  #movedAtMs = Number.NEGATIVE_INFINITY;
  #balanceTimer: Timer | null = null;
  #balanceIntervalMs: number | null = null;
  #isClosed = false;

  constructor(options: SuccessionOptions) {
    this.#options = options;
    this.setBalanceInterval(options.balanceIntervalMs);
  }

  setBalanceInterval(intervalMs: number | null): void {
    if (intervalMs === this.#balanceIntervalMs) return;
    this.#balanceIntervalMs = intervalMs;
    this.#balanceTimer?.cancel();
    if (intervalMs !== null && !this.#isClosed) this.#planBalance(intervalMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#balanceTimer?.cancel();
  }

  /** See `Transfers.move`. It also fails if `nodeId` would be a worse leader when the transfer begins. */
  move(replica: PartitionReplica, nodeId: number, timeoutMs: number, done: (isMoved: boolean) => void): void {
    const successors = (): number[] => (this.#mayLead(replica, nodeId) ? [nodeId] : []);
    this.#options.transfers.moveToAny(replica, successors, timeoutMs, done);
  }

  /** For a stopping broker: `done` when its transfers have ended, none has succeeded for `stalledMsMax`, or time is up. */
  whenHandedOver(stalledMsMax: number, done: () => void): void {
    const { clock } = this.#options;
    const startMs = clock.nowMs();
    const check = (): void => {
      // A transfer may have failed, or a leadership may have been on its way here.
      if (this.#moving.size === 0) this.handOver();
      const endMs =
        this.#moving.size === 0
          ? this.#movedAtMs + REDIRECT_MS
          : Math.max(this.#movedAtMs, startMs) + stalledMsMax;
      if (clock.nowMs() >= Math.min(endMs, startMs + STOP_TIMEOUT_MS)) done();
      else clock.after(STOP_CHECK_MS, check);
    };
    check();
  }

  /** Called periodically while a broker is unfit or a link is broken: a fit leader may depend on followers that cannot write. */
  handOver(): void {
    const { clock, fitness, registry, transfers } = this.#options;
    const timeoutMs = fitness.reason === 'stopping' ? STOP_TIMEOUT_MS : TRANSFER_TIMEOUT_MS;
    for (const replica of registry.all()) {
      if (!replica.isLeader || this.#moving.has(replica)) continue;
      const successors = (): number[] => this.#betterLeaders(replica);
      if (successors().length === 0) continue;
      this.#moving.add(replica);
      const { leaderEpoch } = replica;
      transfers.moveToAny(replica, successors, timeoutMs, (isMoved) => {
        this.#moving.delete(replica);
        if (isMoved) this.#pauses.delete(replica);
        else if (replica.leaderEpoch > leaderEpoch) this.#pause(replica);
        if (isMoved) this.#movedAtMs = clock.nowMs();
        else if (replica.isLeader && this.#isStuck(replica) && successors().length > 0)
          replica.membership.member!.stepDown();
      });
    }
  }

  #pause(replica: PartitionReplica): void {
    const last = this.#pauses.get(replica);
    const durationMs = last === undefined ? PAUSE_MS_MIN : Math.min(2 * last.durationMs, PAUSE_MS_MAX);
    this.#pauses.set(replica, { durationMs, endMs: this.#options.clock.nowMs() + durationMs });
  }

  /** Without a working disk or majority, a leader may never bring a successor up to date. */
  #isStuck(replica: PartitionReplica): boolean {
    const { reason } = this.#options.fitness;
    return this.#rankOf(replica) === LeaderRank.unable && reason !== 'disk-full' && reason !== 'stopping';
  }

  #planBalance(balanceIntervalMs: number): void {
    const { clock, nodeId, presentMs, registry } = this.#options;
    this.#balanceTimer = clock.after(balanceIntervalMs, () => {
      for (const replica of registry.all()) {
        const preferred = replica.replicas[0]!;
        if (!replica.isLeader || preferred === nodeId) continue;
        if (presentMs(preferred) >= RETURN_DELAY_SHARE * balanceIntervalMs)
          this.move(replica, preferred, balanceIntervalMs, () => {});
      }
      this.#planBalance(balanceIntervalMs);
    });
  }

  /** Whether the leadership of `replica` may move to `nodeId` to balance the load or on request. */
  #mayLead(replica: PartitionReplica, nodeId: number): boolean {
    const { fitness } = this.#options;
    // A leader with a broken link would cut off a replica, and a controller a whole broker.
    const followers = replica.membership.node?.state.progress ?? [];
    if (followers.some(({ id, isConnected }) => isConnected && !fitness.reaches(nodeId, id.nodeId)))
      return false;
    return fitness.reasonOf(nodeId) === null && this.#rankOf(replica, nodeId) >= this.#rankOf(replica);
  }

  /** The other replicas, the fittest first, and then in the order of the assignment as in an election. */
  #successorsOf(replica: PartitionReplica): number[] {
    return replica.replicas
      .filter((id) => id !== this.#options.nodeId)
      .sort((left, right) => this.#rankOf(replica, right) - this.#rankOf(replica, left));
  }

  #betterLeaders(replica: PartitionReplica): number[] {
    const own = this.#rankOf(replica);
    if (own !== LeaderRank.fit)
      return this.#successorsOf(replica).filter((id) => this.#rankOf(replica, id) > own);
    const pause = this.#pauses.get(replica);
    if (pause !== undefined && this.#options.clock.nowMs() < pause.endMs) return [];
    return replica.topicId === METADATA_TOPIC_ID
      ? this.#betterControllers(replica)
      : this.#betterLinked(replica);
  }

  /** Without a link to one replica, every commit waits for the slowest disk of the others. */
  #betterLinked(replica: PartitionReplica): number[] {
    const { fitness } = this.#options;
    const unlinkedIds = fitness.unlinkedIds.filter((id) => replica.replicas.includes(id));
    if (unlinkedIds.length === 0) return [];
    return this.#successorsOf(replica).filter(
      (id) => this.#mayLead(replica, id) && unlinkedIds.some((other) => fitness.reaches(id, other)),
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
