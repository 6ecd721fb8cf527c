/** The partitions of a consumer, with its position and its last commit in each. */
import { type Offsets, partitionKey, type TopicPartition } from '../admin/offsets';

export interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

interface Entry extends TopicPartition {
  /** null: not known yet. */
  offset: number | null;
  committedOffset: number | null;
  /** Reading starts here unless the group has committed a later offset. null: the consumer's reset policy applies. */
  readonly offsetMin: number | null;
}

const entryOf = ({ partition, topic }: TopicPartition, offsetMin: number | null): Entry => ({
  topic,
  partition,
  offset: null,
  committedOffset: null,
  offsetMin,
});

const positionsOf = (entries: readonly Entry[]): readonly PartitionOffset[] =>
  entries.flatMap(({ offset, partition, topic }) => (offset === null ? [] : [{ topic, partition, offset }]));

export class Assignment {
  /** By `partitionKey`. It is replaced whenever a partition loses its position. */
  #entries: ReadonlyMap<string, Entry> = new Map();

  get partitions(): readonly TopicPartition[] {
    return Array.from(this.#entries.values(), ({ partition, topic }) => ({ topic, partition }));
  }

  get positions(): readonly PartitionOffset[] {
    return positionsOf([...this.#entries.values()]);
  }

  get uncommitted(): readonly PartitionOffset[] {
    return positionsOf([...this.#entries.values()].filter((one) => one.offset !== one.committedOffset));
  }

  get withoutPosition(): readonly TopicPartition[] {
    return [...this.#entries.values()].filter(({ offset }) => offset === null);
  }

  has(partition: TopicPartition): boolean {
    return this.#entries.has(partitionKey(partition));
  }

  /**
   * @param keeps  What remains of the positions of partitions that stay. With `uncommitted`, those that were not committed
   *   remain unless the group is further on.
   * @param isNew  Whether a partition is to be read from its start.
   */
  replace(
    partitions: readonly TopicPartition[],
    keeps: 'all' | 'uncommitted' | 'none',
    isNew: (partition: TopicPartition) => boolean,
  ): void {
    const next = (partition: TopicPartition): Entry => {
      const before = this.#entries.get(partitionKey(partition));
      if (before === undefined) return entryOf(partition, isNew(partition) ? 0 : null);
      if (keeps === 'all' || before.offset === null) return before;
      const isKept = keeps === 'uncommitted' && before.offset !== before.committedOffset;
      return entryOf(partition, isKept ? before.offset : null);
    };
    this.#entries = new Map(partitions.map((one) => [partitionKey(one), next(one)]));
  }

  /** Drops the positions in a topic that no longer exists, because they do not apply to another one of that name. */
  forget(topic: string, offsetMin: number | null): void {
    this.#entries = new Map(
      Array.from(this.#entries, ([key, one]) => [key, one.topic === topic ? entryOf(one, offsetMin) : one]),
    );
  }

  /** Sets the positions that need no request to a leader. */
  resume(partitions: readonly TopicPartition[], committed: Offsets): void {
    for (const key of partitions.map(partitionKey)) {
      const entry = this.#entries.get(key)!;
      entry.committedOffset = committed.get(key) ?? null;
      entry.offset =
        entry.committedOffset === null
          ? entry.offsetMin
          : Math.max(entry.committedOffset, entry.offsetMin ?? 0);
    }
  }

  /** Returns a function that moves positions. It does not affect a partition that loses its position before the call. */
  mover(isOnlyBack = false): (targets: readonly PartitionOffset[]) => void {
    const entries = this.#entries;
    return (targets) => {
      for (const target of targets) {
        const entry = entries.get(partitionKey(target))!;
        if (!isOnlyBack || target.offset < (entry.offset ?? 0)) entry.offset = target.offset;
      }
    };
  }

  markCommitted(offsets: readonly PartitionOffset[]): void {
    for (const one of offsets) {
      const entry = this.#entries.get(partitionKey(one));
      if (entry !== undefined) entry.committedOffset = one.offset;
    }
  }
}
