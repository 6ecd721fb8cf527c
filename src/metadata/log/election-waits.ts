/**
 * Holds back requests for the leaders of partitions while those are being elected
 * (docs/internals/decisions/0036-requests-wait-for-elections.md). A client that is told the dead leader, or none, backs
 * off for much longer than an election takes.
 */
import type { Peers } from '../../cluster/types';
import type { MemoryBudget, MemoryTable } from '../../config/memory-limits';
import type { Host, Timer } from '../../host/host';
import type { Partition } from '../../partition/types';
import type { LeaderInfo, LeaderTable } from '../leaders';
import type { Elections, PartitionImage, TopicImage, WantedLeaders } from '../types';
import { LostNodes, type Ping } from './lost-nodes';

/** No request waits longer, and none waits for a loss that is older. */
export const ELECTION_WAIT_MS = 1_000;
/** The same for topics that no client writes to. They elect last, and thousands of them must not delay the others. */
export const IDLE_ELECTION_WAIT_MS = 400;
/** A waiting request with its context, and each topic or partition that it names. */
const REQUEST_BYTES = 2_048;
const NAME_BYTES = 100;
/** Responses for about this many partitions are built in one turn, so that the links' heartbeats stay punctual. */
const PARTITIONS_PER_TURN = 10_000;

type Replica = Pick<Partition, 'index' | 'isHandingOver' | 'leaderEpoch' | 'leaderId' | 'topicId'>;

export interface ElectionWaitsOptions {
  readonly host: Pick<Host, 'endOfTurn' | 'monotonic'>;
  readonly peers: Pick<Peers, 'onRequest' | 'peer' | 'request' | 'self'>;
  readonly memory: Pick<MemoryBudget, 'table'>;
  readonly leaders: LeaderTable;
  readonly replicas: {
    get(topicId: string, index: number): (Replica & { readonly isInUse: boolean }) | undefined;
  };
}

interface Waiter {
  /** Yields, for each thing that is still awaited, the time until which it is worth waiting for. */
  readonly steps: Iterator<number>;
  readonly deadlineMs: number;
  readonly sizeBytes: number;
  readonly partitionCount: number;
  readonly done: () => void;
}

export class ElectionWaits implements Elections {
  readonly lostNodes: LostNodes;
  readonly #options: ElectionWaitsOptions;
  readonly #memory: MemoryTable;
  /** When an entry of the leader table stopped being true. The next leader's notice replaces the entry. */
  readonly #outdatedAtMs = new WeakMap<LeaderInfo, number>();
  #latestOutdatedMs = Number.NEGATIVE_INFINITY;
  readonly #waiters = new Set<Waiter>();
  #usedBytes = 0;
  #timer: Timer | null = null;
  #isSweepPlanned = false;
  #isClosed = false;

  constructor(options: ElectionWaitsOptions) {
    const { host, leaders, memory, peers } = options;
    this.#options = options;
    this.#memory = memory.table('max.request.memory.bytes', () => this.#usedBytes);
    this.lostNodes = new LostNodes({ peers, clock: host.monotonic, onChanged: () => this.#planSweep() });
    leaders.onNoted = (entry) => {
      if (entry.leaderId < 0) this.#outdate(entry);
      this.#planSweep();
    };
  }

  maybeWait(wanted: WantedLeaders, done: () => void): boolean {
    const sizeBytes = REQUEST_BYTES + NAME_BYTES * (wanted.topics.length + (wanted.indexes?.length ?? 0));
    if (this.#isClosed || this.#memory.usedBytes + sizeBytes > this.#memory.bytes) return false;
    const steps = this.#steps(wanted);
    if (steps.next().done === true) return false;
    const deadlineMs = this.#nowMs + ELECTION_WAIT_MS;
    let partitionCount = 0;
    for (const topic of wanted.topics) partitionCount += (wanted.indexes ?? topic.partitions).length;
    this.#waiters.add({ steps, deadlineMs, sizeBytes, partitionCount, done });
    this.#usedBytes += sizeBytes;
    this.#planSweep();
    return true;
  }

  /** A local replica knows of a transfer or an election before any leader has announced it. */
  onLeadershipChanged(replica: Replica): void {
    const entry = this.#options.leaders.get(replica.topicId, replica.index);
    if (entry !== undefined && (replica.isHandingOver || replica.leaderEpoch > entry.leaderEpoch))
      this.#outdate(entry);
    this.#planSweep();
  }

  /** Ends all waits, and begins no more. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const waiter of this.#waiters) this.#release(waiter);
  }

  get #nowMs(): number {
    return this.#options.host.monotonic.nowMs();
  }

  #outdate(entry: LeaderInfo): void {
    if (this.#outdatedAtMs.has(entry)) return;
    this.#latestOutdatedMs = this.#nowMs;
    this.#outdatedAtMs.set(entry, this.#latestOutdatedMs);
  }

  *#steps(wanted: WantedLeaders): Generator<number> {
    for (const ping of this.#pingLeaders(wanted)) {
      const untilMs = ping.sentAtMs + ELECTION_WAIT_MS;
      while (ping.isPending && this.#nowMs < untilMs) yield untilMs;
    }
    if (this.#nowMs >= Math.max(this.#latestOutdatedMs, this.lostNodes.latestMs) + ELECTION_WAIT_MS) return;
    for (const topic of wanted.topics) {
      let waitMs: number | undefined;
      for (const partition of partitionsOf(topic, wanted)) {
        for (let sinceMs = this.#electsSinceMs(topic, partition); sinceMs !== undefined;) {
          waitMs ??= this.#isIdle(topic) ? IDLE_ELECTION_WAIT_MS : ELECTION_WAIT_MS;
          if (this.#nowMs >= sinceMs + waitMs) break;
          yield sinceMs + waitMs;
          sinceMs = this.#electsSinceMs(topic, partition);
        }
      }
    }
  }

  /** Leaves out partitions with one replica, since nothing could replace their leader. */
  #pingLeaders(wanted: WantedLeaders): Ping[] {
    const leaderIds = new Set<number>();
    for (const topic of wanted.topics) {
      for (const { index, replicas } of partitionsOf(topic, wanted)) {
        if (replicas.length > 1) leaderIds.add(this.#options.leaders.get(topic.id, index)?.leaderId ?? -1);
      }
    }
    return [...leaderIds].flatMap((nodeId) => this.lostNodes.ping(nodeId) ?? []);
  }

  /** When the partition lost its leader. undefined: it has one, has never had one, or cannot elect one. */
  #electsSinceMs(topic: TopicImage, { index, replicas }: PartitionImage): number | undefined {
    const { lostNodes } = this;
    const entry = this.#options.leaders.get(topic.id, index);
    if (entry === undefined) return undefined;
    const sinceMs = this.#outdatedAtMs.get(entry) ?? lostNodes.sinceMs(entry.leaderId);
    if (sinceMs === undefined) return undefined;
    // A replica knows the next leader before that has announced itself. But a coordinator is of no use until then.
    const replica = topic.isInternal ? undefined : this.#options.replicas.get(topic.id, index);
    const isCurrent = replica !== undefined && replica.leaderEpoch >= entry.leaderEpoch;
    if (isCurrent && !replica.isHandingOver && lostNodes.isPresent(replica.leaderId)) return undefined;
    // Half is enough: the survivor of two replicas continues alone.
    const presentCount = replicas.filter((nodeId) => lostNodes.isPresent(nodeId)).length;
    return 2 * presentCount >= replicas.length ? sinceMs : undefined;
  }

  /** A broker without a replica of the topic cannot tell, and takes it to be in use. */
  #isIdle({ id, partitions }: TopicImage): boolean {
    const replicas = partitions.flatMap(({ index }) => this.#options.replicas.get(id, index) ?? []);
    return replicas.length > 0 && !replicas.some(({ isInUse }) => isInUse);
  }

  #planSweep(): void {
    if (this.#isSweepPlanned || this.#waiters.size === 0) return;
    this.#isSweepPlanned = true;
    this.#options.host.endOfTurn(() => this.#sweep());
  }

  #sweep(): void {
    this.#isSweepPlanned = false;
    this.#timer?.cancel();
    const nowMs = this.#nowMs;
    let nextMs = Number.POSITIVE_INFINITY;
    let releasedCount = 0;
    for (const waiter of this.#waiters) {
      if (releasedCount >= PARTITIONS_PER_TURN) return this.#planSweep();
      const step = nowMs < waiter.deadlineMs ? waiter.steps.next() : null;
      if (step !== null && step.done !== true) nextMs = Math.min(nextMs, step.value, waiter.deadlineMs);
      else {
        releasedCount += waiter.partitionCount;
        this.#release(waiter);
      }
    }
    if (this.#waiters.size > 0 && Number.isFinite(nextMs))
      this.#timer = this.#options.host.monotonic.after(Math.ceil(nextMs - nowMs), () => this.#planSweep());
  }

  #release(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    this.#usedBytes -= waiter.sizeBytes;
    waiter.done();
  }
}

const partitionsOf = ({ partitions }: TopicImage, { indexes }: WantedLeaders): readonly PartitionImage[] =>
  indexes?.flatMap((index) => partitions[index] ?? []) ?? partitions;
