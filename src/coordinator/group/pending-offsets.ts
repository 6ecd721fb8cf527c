/** Offsets that were committed in transactions which are still open (KIP-98). */
import type { CommittedOffset } from './offset-records';

/** The key of a committed offset. */
interface PartitionKey {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
}

interface Pending extends PartitionKey {
  readonly committed: CommittedOffset;
}

const keyOf = ({ groupId, topic, partition }: PartitionKey): string =>
  JSON.stringify([groupId, topic, partition]);

/** Group id and topic are in the entry and in its key. */
export const pendingBytes = (groupId: string, topic: string, metadata: string): number =>
  800 + 4 * (groupId.length + topic.length) + 2 * metadata.length;

const bytesOf = (pending: Pending | undefined): number =>
  pending === undefined ? 0 : pendingBytes(pending.groupId, pending.topic, pending.committed.metadata);

/** Offsets by producer, and the producers of each offset by group. Contains no empty maps. */
export class PendingOffsets {
  readonly #byProducer = new Map<number, Map<string, Pending>>();
  readonly #byGroup = new Map<string, Map<string, Set<number>>>();
  #sizeBytes = 0;

  /** Estimated memory use. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  put(producerId: number, pending: Pending): void {
    const key = keyOf(pending);
    let topicPartitions = this.#byProducer.get(producerId);
    if (topicPartitions === undefined) {
      topicPartitions = new Map();
      this.#byProducer.set(producerId, topicPartitions);
    }
    this.#sizeBytes += bytesOf(pending) - bytesOf(topicPartitions.get(key));
    topicPartitions.set(key, pending);
    let group = this.#byGroup.get(pending.groupId);
    if (group === undefined) {
      group = new Map();
      this.#byGroup.set(pending.groupId, group);
    }
    const producers = group.get(key);
    if (producers === undefined) group.set(key, new Set([producerId]));
    else producers.add(producerId);
  }

  /** Removes and returns the offsets of a producer whose transaction has ended. */
  take(producerId: number): Iterable<Pending> {
    const topicPartitions = this.#byProducer.get(producerId);
    if (topicPartitions === undefined) return [];
    this.#byProducer.delete(producerId);
    for (const [key, { groupId }] of topicPartitions) this.#forget(groupId, key, producerId);
    for (const pending of topicPartitions.values()) this.#sizeBytes -= bytesOf(pending);
    return topicPartitions.values();
  }

  /** The committed offset was deleted, so the pending ones are deleted too. */
  remove(topicPartition: PartitionKey): void {
    const key = keyOf(topicPartition);
    for (const producerId of [...(this.#byGroup.get(topicPartition.groupId)?.get(key) ?? [])]) {
      const topicPartitions = this.#byProducer.get(producerId)!;
      this.#sizeBytes -= bytesOf(topicPartitions.get(key));
      topicPartitions.delete(key);
      if (topicPartitions.size === 0) this.#byProducer.delete(producerId);
      this.#forget(topicPartition.groupId, key, producerId);
    }
  }

  hasGroup(groupId: string): boolean {
    return this.#byGroup.has(groupId);
  }

  has(topicPartition: PartitionKey): boolean {
    const group = this.#byGroup.get(topicPartition.groupId);
    return group?.has(keyOf(topicPartition)) === true;
  }

  /** One offset for each transaction that has one for this partition. */
  of(topicPartition: PartitionKey): readonly CommittedOffset[] {
    const key = keyOf(topicPartition);
    const producerIds = this.#byGroup.get(topicPartition.groupId)?.get(key) ?? [];
    return Array.from(producerIds, (producerId) => this.#byProducer.get(producerId)!.get(key)!.committed);
  }

  /** An offset occurs once for each transaction that contains it. */
  *all(groupId?: string): Generator<Pending> {
    for (const topicPartitions of this.#byProducer.values()) {
      for (const pending of topicPartitions.values()) {
        if (groupId === undefined || pending.groupId === groupId) yield pending;
      }
    }
  }

  clear(): void {
    this.#byProducer.clear();
    this.#byGroup.clear();
    this.#sizeBytes = 0;
  }

  #forget(groupId: string, key: string, producerId: number): void {
    const group = this.#byGroup.get(groupId)!;
    const producers = group.get(key)!;
    producers.delete(producerId);
    if (producers.size > 0) return;
    group.delete(key);
    if (group.size === 0) this.#byGroup.delete(groupId);
  }
}
