/** Slowly compares the replicas of the partitions that this broker leads, again and again. */
import type { Host, Timer } from '../../host/host';
import type { VerificationCounters } from '../../telemetry/counters';
import type { Logger } from '../../telemetry/logger';
import type { VerifyRange } from '../../telemetry/reports';
import type { PartitionReplica } from '../replica/partition';
import type { ReplicaVerifier } from './verifier';

/** A step reads about 1 MiB of each replica. */
const STEP_INTERVAL_MS = 200;
/** A follower is often a moment behind at the end of the log. */
const RETRIES_MAX = 3;

export interface BackgroundOptions {
  readonly host: Pick<Host, 'monotonic' | 'random'>;
  readonly verifier: Pick<ReplicaVerifier, 'step'>;
  readonly logger: Logger;
  readonly counters: VerificationCounters;
  /** The pause before each pass; negative: there are no passes. */
  readonly intervalMs: number;
  replicas(): Iterable<PartitionReplica>;
}

export class BackgroundVerification {
  readonly #options: BackgroundOptions;
  readonly #divergent = new Set<PartitionReplica>();
  #queue: PartitionReplica[] = [];
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: BackgroundOptions) {
    this.#options = options;
  }

  start(): void {
    const { intervalMs } = this.#options;
    if (intervalMs >= 0) this.#after(Math.max(intervalMs, STEP_INTERVAL_MS), () => this.#beginPass());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #after(delayMs: number, run: () => void): void {
    if (!this.#isClosed) this.#timer = this.#options.host.monotonic.after(delayMs, run);
  }

  #beginPass(): void {
    const { host, replicas } = this.#options;
    const led = [...replicas()].filter(({ isLeader, membership }) => isLeader && !membership.isOnlyCopy);
    // A divergent partition stays with the broker that reported it until it is found equal or deleted.
    const all = [...new Set([...led, ...this.#divergent])];
    // A broker that restarts before the end of every pass still reaches all partitions in time.
    const first = host.random.below(all.length + 1);
    this.#queue = [...all.slice(first), ...all.slice(0, first)];
    this.#next();
  }

  #next(): void {
    const replica = this.#queue.pop();
    if (replica === undefined) this.start();
    else this.#compare(replica, { fromIndex: 1 }, RETRIES_MAX);
  }

  /** @param retriesLeft  Negative once a replica has been left out. */
  #compare(replica: PartitionReplica, range: VerifyRange, retriesLeft: number): void {
    const { logger, verifier } = this.#options;
    this.#after(STEP_INTERVAL_MS, () =>
      verifier.step(replica.log.key, range, ({ findings, olderNodeIds = [], rest, unchecked = [] }) => {
        const differences = findings.filter(({ kind }) => kind === 'different');
        for (const { message } of differences)
          logger.error(`${replica.name}: ${message}. See "Verifying replicas" in docs/operate/cluster.md`);
        if (differences.length > 0) return this.#end(replica, 'different');
        const left = findings.length > 0 ? retriesLeft - 1 : retriesLeft;
        const next = findings.length > 0 && left >= 0 ? range : rest;
        const isIncomplete = left < 0 || olderNodeIds.length > 0 || unchecked.length > 0;
        if (next === null) this.#end(replica, isIncomplete ? 'incomplete' : 'equal');
        else this.#compare(replica, next, left);
      }),
    );
  }

  #end(replica: PartitionReplica, result: keyof VerificationCounters['results']): void {
    const { counters } = this.#options;
    if (result === 'different') this.#divergent.add(replica);
    if (result === 'equal') this.#divergent.delete(replica);
    counters.results[result]++;
    counters.divergentPartitions = this.#divergent.size;
    this.#next();
  }
}
