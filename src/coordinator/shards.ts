import { coordinatorPartition } from '../../protocol';
import type { Host, Timer } from '../host/host';
import type { Machine, Rejection } from '../replicated/machine';
import { LogRuntime, type MachineLog } from '../replicated/runtime';
import type { Logger } from '../telemetry/logger';

/** A partition of the coordinator's topic on this node. */
export interface CoordinatorShard<M extends Machine, Log extends MachineLog = MachineLog> {
  readonly partitionIndex: number;
  readonly log: Log;
  readonly runtime: LogRuntime<M>;
}

export interface CoordinatorShardsOptions<M extends Machine, Log extends MachineLog> {
  readonly host: Pick<Host, 'brokerTime' | 'monotonic'>;
  readonly logger: Logger;
  /** See `RuntimeOptions.waitLimit`. */
  readonly timeoutMs: number;
  readonly refusals: { readonly notLeader: Rejection; readonly loading: Rejection };
  readonly newMachine: (partitionIndex: number) => M;
  /** Called each time this node leads a partition and has replayed its log. */
  readonly onReady: (shard: CoordinatorShard<M, Log>) => void;
  readonly onFailed: (partitionIndex: number, error: Error) => void;
}

/**
 * The state of a coordinator, divided as its topic is: one machine for each partition that has a replica on
 * this node. Iteration yields these partitions in ascending order.
 */
export class CoordinatorShards<M extends Machine, Log extends MachineLog = MachineLog> {
  readonly #options: CoordinatorShardsOptions<M, Log>;
  /** By partition index. */
  #shards: (CoordinatorShard<M, Log> | undefined)[] = [];
  #partitionCount = 0;

  constructor(options: CoordinatorShardsOptions<M, Log>) {
    this.#options = options;
  }

  /**
   * Starts to load a partition; no effect on one that is attached already. The first partition count is kept until
   * `detach`, because it determines the partition of each id.
   *
   * @param batchSizeBytesMax  `max.message.bytes` of the topic, which may change at any time.
   */
  attach(partitionIndex: number, partitionCount: number, log: Log, batchSizeBytesMax: () => number): void {
    if (this.#partitionCount === 0) this.#partitionCount = partitionCount;
    if (this.#shards[partitionIndex] !== undefined) return;
    const { host, logger, newMachine, onFailed, onReady, refusals, timeoutMs } = this.#options;
    const ready = (): void => {
      const shard = this.#shards[partitionIndex];
      // A runtime that is ready inside its constructor is reported below.
      if (shard !== undefined) onReady(shard);
    };
    const runtime = new LogRuntime({
      machine: newMachine(partitionIndex),
      log,
      nowMs: () => host.brokerTime.nowMs(),
      batchSizeBytesMax,
      refusals,
      waitLimit: { timeoutMs, clock: host.monotonic },
      onReady: ready,
      onInvalid: (rule) =>
        logger.error(`A record was not written, because of a bug in the coordinator: ${rule}`),
      onFailed: (error) => onFailed(partitionIndex, error),
    });
    this.#shards[partitionIndex] = { partitionIndex, log, runtime };
    if (runtime.isReady) ready();
  }

  /** This node no longer hosts the partition. Without an index, the topic was deleted, and all state with it. */
  detach(partitionIndex?: number): void {
    if (partitionIndex !== undefined) {
      const shard = this.#shards[partitionIndex];
      this.#shards[partitionIndex] = undefined;
      shard?.runtime.close();
      return;
    }
    const shards = this.#shards;
    this.#shards = [];
    this.#partitionCount = 0;
    for (const shard of shards) shard?.runtime.close();
  }

  /** Runs `sweep` on every shard that is ready, at this interval of broker time. See `PeriodicCheck`. */
  repeat(
    intervalMs: number,
    sweep: {
      run(shard: CoordinatorShard<M, Log>): void;
      hasWorkIn(shard: CoordinatorShard<M, Log>, aheadMs: number): boolean;
    },
  ): Timer {
    const { brokerTime } = this.#options.host;
    const hasWorkIn = (aheadMs: number): boolean =>
      [...this].some((shard) => shard.runtime.isReady && sweep.hasWorkIn(shard, aheadMs));
    const run = (): void => {
      timer = brokerTime.after(intervalMs, run, { intervalMs, hasWorkIn });
      for (const shard of this) if (shard.runtime.isReady) sweep.run(shard);
    };
    let timer = brokerTime.after(intervalMs, run, { intervalMs, hasWorkIn });
    return { cancel: () => timer.cancel() };
  }

  /** The partition that stores the state of `id`; null before the first `attach`. */
  partitionFor(id: string): number | null {
    return this.#partitionCount === 0 ? null : coordinatorPartition(id, this.#partitionCount);
  }

  /** The shard of `id`, if this node has a replica of its partition. */
  shardOf(id: string): CoordinatorShard<M, Log> | undefined {
    return this.#shards[this.partitionFor(id) ?? -1];
  }

  at(partitionIndex: number): CoordinatorShard<M, Log> | undefined {
    return this.#shards[partitionIndex];
  }

  sum(measure: (machine: M) => number): number {
    let total = 0;
    for (const shard of this.#shards) if (shard !== undefined) total += measure(shard.runtime.machine);
    return total;
  }

  *[Symbol.iterator](): Generator<CoordinatorShard<M, Log>> {
    for (const shard of this.#shards) if (shard !== undefined) yield shard;
  }
}
