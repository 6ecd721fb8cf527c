/** What administrators were told about the topics that change during a storm. They delete topics only by id. */
import type { MetadataImage } from '../../../src/metadata/types';
import { check } from '../violation';
import { CommitRegisters } from './commits';

/** Each change of a topic gives this setting a new value, which then names the last change. */
export const TAG_KEY = 'max.message.bytes';

export class TopicLedger {
  /** By topic id and partition, the offsets that a group has committed. */
  readonly positions = new CommitRegisters();
  /** Acknowledged changes of any kind. */
  changeCount = 0;
  /** By topic id. */
  readonly #known = new Map<string, { readonly name: string; readonly partitionCount: number }>();
  /** The ids whose deletion was requested, and whether it was acknowledged. */
  readonly #deletions = new Map<string, boolean>();

  /** @param tags  By topic name, the values of `TAG_KEY`. */
  constructor(readonly tags = new CommitRegisters('topics')) {}

  /** A restored cluster may have any of the earlier topics, with any of their settings. */
  afterRestore(): TopicLedger {
    this.tags.doubtSince(0);
    return new TopicLedger(this.tags);
  }

  /** A broker has said that the topic exists with at least this many partitions. */
  exists(topicId: string, name: string, partitionCount: number): void {
    if (partitionCount > (this.#known.get(topicId)?.partitionCount ?? 0))
      this.#known.set(topicId, { name, partitionCount });
  }

  willDelete(topicId: string): void {
    if (!this.#deletions.has(topicId)) this.#deletions.set(topicId, false);
  }

  deleted(topicId: string, name: string): void {
    check(this.#deletions.get(topicId) !== true, () => `topics: ${name} (${topicId}) was deleted twice`);
    this.#deletions.set(topicId, true);
  }

  mayBeDeleted(topicId: string): boolean {
    return this.#deletions.has(topicId);
  }

  /** @param image  The metadata on which all brokers agree after the storm. */
  check({ topicsById }: MetadataImage, nowMs: number): void {
    const tagged = new Set(this.tags.keys());
    for (const [topicId, { name, partitionCount }] of this.#known) {
      const topic = topicsById.get(topicId);
      const what = `topics: ${name} (${topicId})`;
      check(
        topic !== undefined || this.mayBeDeleted(topicId),
        () => `${what} is gone, and nobody deleted it`,
      );
      if (topic === undefined) continue;
      check(this.#deletions.get(topicId) !== true, () => `${what} was deleted and is there`);
      check(
        topic.partitions.length >= partitionCount,
        () => `${what} has ${topic.partitions.length} of its ${partitionCount} partitions`,
      );
      const tag = topic.configs.get(TAG_KEY) ?? '-1';
      if (tagged.has(name)) this.tags.check(name, { offset: Number(tag), metadata: tag }, nowMs);
    }
  }
}
