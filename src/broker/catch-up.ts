/**
 * Detects when the replicas of this broker have caught up after its start, for the readiness probe `/syncz`.
 * The result never reverts: otherwise one broker that lags could make all of them
 * unready.
 */
import { sameReplica } from '../../raft';
import type { Peers } from '../cluster/types';
import type { BrokerConfig } from '../config/broker-config';
import type { MonotonicClock } from '../host/host';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../metadata/topic-names';
import { originOf, without } from '../metadata/transitions';
import type { Metadata } from '../metadata/types';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import type { RemoteHighWatermarks } from './remote-high-watermarks';

export interface CatchUpOptions {
  readonly config: BrokerConfig;
  readonly clock: Pick<MonotonicClock, 'nowMs'>;
  readonly peers: Pick<Peers, 'peer' | 'self'>;
  readonly registry: Pick<PartitionRegistry, 'get'>;
  readonly metadata: Pick<Metadata, 'image' | 'leadership'>;
  readonly remoteHighWatermarks: Pick<RemoteHighWatermarks, 'request'>;
}

/**
 * A partition may lack a leader only because an election is under way, or its leader has not been heard yet. After
 * this time it may be ignored: its other replicas may be on brokers that start only when this one is ready.
 */
const LEADERLESS_GRACE_MS = 5_000;

interface Pending {
  readonly name: string;
  readonly topicId: string;
  readonly index: number;
  /** The high watermark that the leader has reported; -1 until then. */
  targetOffset: number;
  /** null if it had a leader at the last check. */
  leaderlessSinceMs: number | null;
}

/** Created when the broker begins to serve. It works only while it is being checked. */
export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #startMs: number;
  /** null before the first check. */
  #pending: readonly Pending[] | null = null;
  #isDone = false;

  constructor(options: CatchUpOptions) {
    this.#options = options;
    this.#startMs = options.clock.nowMs();
  }

  /** `done` gets the names of the replicas that are not in sync yet. */
  check(done: (behind: readonly string[]) => void): void {
    if (this.#isDone) return done([]);
    this.#pending ??= this.#ownReplicas();
    const unknown = this.#pending.filter(({ targetOffset }) => targetOffset < 0);
    this.#options.remoteHighWatermarks.request(
      unknown.map(({ index, topicId }) => [topicId, index]),
      (ends) => {
        for (const [at, one] of unknown.entries()) one.targetOffset = Math.max(one.targetOffset, ends[at]!);
        this.#pending = this.#pending!.filter((one) => !this.#isInSync(one));
        const behind = this.#pending.filter((one) => !this.#isIgnored(one)).map(({ name }) => name);
        if (this.#awaitsVote()) behind.push(`${METADATA_TOPIC_NAME}-0`);
        if (behind.length === 0) {
          this.#isDone = true;
          this.#pending = [];
        }
        done(this.#isDone ? [] : behind);
      },
    );
  }

  /** Excludes replicas that a reassignment is adding: no partition depends on them yet. */
  #ownReplicas(): readonly Pending[] {
    const { config, metadata } = this.#options;
    return [...metadata.image.topicsById.values()].flatMap(({ id, name, partitions }) =>
      partitions
        .filter((partition) => originOf(partition).includes(config.nodeId))
        .map(({ index }) => ({
          name: `${name}-${index}`,
          topicId: id,
          index,
          targetOffset: -1,
          leaderlessSinceMs: this.#startMs,
        })),
    );
  }

  #isInSync({ index, targetOffset, topicId }: Pending): boolean {
    const { config, metadata, registry } = this.#options;
    const partition = metadata.image.topicsById.get(topicId)?.partitions[index];
    // Deleted, or moved away.
    if (partition?.replicas.includes(config.nodeId) !== true) return true;
    const replica = registry.get(topicId, index);
    if (replica === undefined) return false;
    if (replica.isReady) return true;
    const { inSyncReplicas, leaderId } = metadata.leadership(topicId, index);
    if (leaderId < 0 || !inSyncReplicas.includes(config.nodeId)) return false;
    // A full disk still serves reads and deletions, and whether clients should avoid it is a matter of fitness.
    if (replica.fault !== null && replica.fault !== 'disk-full') return false;
    // An in-sync replica may still lag, so the offsets are compared too.
    return targetOffset >= 0 && replica.highWatermark >= targetOffset;
  }

  #isIgnored(pending: Pending): boolean {
    const { clock, metadata } = this.#options;
    if (metadata.leadership(pending.topicId, pending.index).leaderId >= 0) {
      pending.leaderlessSinceMs = null;
      return false;
    }
    pending.leaderlessSinceMs ??= clock.nowMs();
    return clock.nowMs() - pending.leaderlessSinceMs >= LEADERLESS_GRACE_MS && !this.#mayLackRecords(pending);
  }

  /** The replica is on a new disk and has not been rebuilt yet, or a broker that this one cannot reach may lead it. */
  #mayLackRecords({ index, topicId }: Pending): boolean {
    const { config, metadata, peers, registry } = this.#options;
    const { brokers, topicsById } = metadata.image;
    const others = without(originOf(topicsById.get(topicId)!.partitions[index]!), [config.nodeId]);
    if (others.length === 0) return false;
    const voters = registry.get(topicId, index)?.membership.node?.membership?.voters ?? [];
    return (
      !voters.some((voter) => sameReplica(voter, peers.self)) ||
      others.some((id) => brokers.get(id)?.isFenced === false && peers.peer(id)?.hearsUs !== true)
    );
  }

  /**
   * A voter on a new disk has the metadata by the time it serves, but cannot vote until it replaces its
   * previous incarnation.
   */
  #awaitsVote(): boolean {
    const node = this.#options.registry.get(METADATA_TOPIC_ID, 0)?.membership.node;
    if (!node?.membership) return true;
    const { self } = node.state;
    return [...node.membership.voters, ...node.membership.outgoing].some(
      ({ incarnation, nodeId }) => nodeId === self.nodeId && incarnation !== self.incarnation,
    );
  }
}
