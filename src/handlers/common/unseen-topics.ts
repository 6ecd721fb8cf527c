/** With `as.version`, the topics whose automatic creation Kafka would not have finished yet. */
import { ErrorCode } from '../../../protocol';
import type { CreatableTopic, CreatedTopic, TopicImage } from '../../metadata/types';

/**
 * Stands for the time that Kafka takes. Here a topic can be ready within one look-up of librdkafka, which repeats its request on a
 * new connection. Clients with few retries pause for longer than this.
 */
const UNSEEN_MS = 200;
const REMEMBERED_MAX = 1_000;

export class UnseenTopics {
  /** By name. The id is known once the creation has ended, and tells the topic from a later one of that name. */
  readonly #creations = new Map<string, { readonly untilMs: number; id?: string }>();

  noteBegun(topics: readonly CreatableTopic[], nowMs: number): void {
    for (const [name, { untilMs }] of this.#creations) if (untilMs <= nowMs) this.#creations.delete(name);
    for (const { name } of topics)
      if (this.#creations.size < REMEMBERED_MAX)
        this.#creations.getOrInsert(name, { untilMs: nowMs + UNSEEN_MS });
  }

  noteEnded(results: readonly CreatedTopic[]): void {
    for (const { errorCode, name, topicId } of results) {
      const creation = this.#creations.get(name);
      if (creation !== undefined && errorCode === ErrorCode.NONE) creation.id = topicId;
    }
  }

  has({ id, name }: TopicImage, nowMs: number): boolean {
    const creation = this.#creations.get(name);
    return creation !== undefined && (creation.id ?? id) === id && nowMs < creation.untilMs;
  }
}
