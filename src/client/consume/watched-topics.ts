/**
 * What a consumer knows about its topics from successive Metadata responses. A broker may lag behind the others, so a
 * topic that one response lacks is only missing. It counts as deleted once it has been missing for some time.
 */
import type { TopicPartition } from '../admin/offsets';
import type { Topic } from '../cluster';

export interface TopicChange {
  readonly topic: string;
  readonly kind: 'grown' | 'missing' | 'returned' | 'recreated' | 'deleted';
}

interface Watched {
  readonly id: string;
  /** The id of the topic that this one has replaced. */
  readonly formerId: string | null;
  partitionCount: number;
  /** The partitions from this index on were created while the consumer was watching. */
  firstNewIndex: number;
  missingSinceMs: number | null;
}

export class WatchedTopics {
  readonly #topics = new Map<string, Watched>();
  #isFirstUpdate = true;

  constructor(private readonly missingMsMax: number) {}

  /** Includes the missing topics. */
  get partitionCounts(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#topics, ([name, { partitionCount }]) => [name, partitionCount]));
  }

  get hasMissing(): boolean {
    return [...this.#topics.values()].some(({ missingSinceMs }) => missingSinceMs !== null);
  }

  /** The id of the partition's topic; null if the partition is missing or has not been seen. */
  idOf({ partition, topic }: TopicPartition): string | null {
    const known = this.#topics.get(topic);
    return known?.missingSinceMs === null && partition < known.partitionCount ? known.id : null;
  }

  /** Whether the partition appeared after both the first update and the last call of `markAssigned`. */
  isNew({ partition, topic }: TopicPartition): boolean {
    return partition >= (this.#topics.get(topic)?.firstNewIndex ?? 0);
  }

  markAssigned(): void {
    for (const known of this.#topics.values()) known.firstNewIndex = known.partitionCount;
  }

  /** The next update is for another subscription, so the topics that it adds or lacks are neither new nor missing. */
  restart(): void {
    this.#isFirstUpdate = true;
  }

  /** @param described  The subscribed topics that a response lists without an error. */
  update(described: readonly Topic[], nowMs: number): readonly TopicChange[] {
    const changes: TopicChange[] = [];
    const absent = new Map(this.#topics);
    for (const { id, name, partitions } of described) {
      const known = this.#topics.get(name);
      const partitionCount = partitions.length;
      // This broker has not yet learned of a change that another one has reported.
      if (id === known?.formerId || (id === known?.id && partitionCount < known.partitionCount)) continue;
      absent.delete(name);
      if (id === known?.id) {
        if (known.missingSinceMs !== null) changes.push({ topic: name, kind: 'returned' });
        if (partitionCount > known.partitionCount) changes.push({ topic: name, kind: 'grown' });
        known.partitionCount = partitionCount;
        known.missingSinceMs = null;
        continue;
      }
      const firstNewIndex = this.#isFirstUpdate && known === undefined ? partitionCount : 0;
      const formerId = known?.id ?? null;
      this.#topics.set(name, { id, formerId, partitionCount, firstNewIndex, missingSinceMs: null });
      changes.push({ topic: name, kind: known === undefined ? 'grown' : 'recreated' });
    }
    for (const [topic, known] of absent) {
      if (this.#isFirstUpdate) this.#topics.delete(topic);
      else if (known.missingSinceMs === null) {
        known.missingSinceMs = nowMs;
        changes.push({ topic, kind: 'missing' });
      } else if (nowMs - known.missingSinceMs >= this.missingMsMax) {
        this.#topics.delete(topic);
        changes.push({ topic, kind: 'deleted' });
      }
    }
    this.#isFirstUpdate = false;
    return changes;
  }
}
