/** With `as.version`, the topics whose automatic creation Kafka would not have finished yet. */
import type { CreatableTopic, CreatedTopic, TopicImage } from '../../metadata/types';

/**
 * Stands for the time that Kafka takes. Here a topic can be ready within one look-up of librdkafka, which repeats its request on a
 * new connection. Clients with few retries pause for longer than this.
 */
const UNSEEN_MS = 200;
const REMEMBERED_MAX = 1_000;

export class UnseenTopics {
  /** By name. The id in the result tells the topic from a later one of that name. */
  readonly #creations = new Map<string, { readonly untilMs: number; result?: CreatedTopic }>();

  noteBegun(topics: readonly CreatableTopic[], nowMs: number): void {
    for (const [name, { untilMs }] of this.#creations) if (untilMs <= nowMs) this.#creations.delete(name);
    for (const { name } of topics)
      if (this.#creations.size < REMEMBERED_MAX)
        this.#creations.getOrInsert(name, { untilMs: nowMs + UNSEEN_MS });
  }

  noteEnded(results: readonly CreatedTopic[]): void {
    for (const result of results) {
      const creation = this.#creations.get(result.name);
      if (creation !== undefined) creation.result ??= result;
    }
  }

  /** The result of the previous attempt, which ended after its response. */
  resultOf(name: string): CreatedTopic | undefined {
    return this.#creations.get(name)?.result;
  }

  has({ id, name }: TopicImage, nowMs: number): boolean {
    const creation = this.#creations.get(name);
    return creation !== undefined && (creation.result?.topicId ?? id) === id && nowMs < creation.untilMs;
  }
}
