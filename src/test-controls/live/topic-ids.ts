/** The topic ids that running clients hold at a rewind. franz-go never accepts another id for a name that it knows. */
import type { MetadataImage, TopicImage } from '../../metadata/types';

const NAMES_MAX = 10_000;

export class TopicIds {
  /** By name, oldest first. */
  readonly #ids = new Map<string, { readonly id: string; readonly partitionCount: number }>();

  /** See `Host.keptTopicId`. Under the same id, librdkafka would keep writing to partitions that are gone. */
  readonly idOf = (name: string, partitionCount: number): string | undefined => {
    const kept = this.#ids.get(name);
    return kept !== undefined && partitionCount >= kept.partitionCount ? kept.id : undefined;
  };

  keep(topics: readonly TopicImage[]): void {
    for (const { id, name, partitions } of topics)
      this.#ids.set(name, { id, partitionCount: partitions.length });
    for (const name of this.#ids.keys()) if (this.#ids.size > NAMES_MAX) this.#ids.delete(name);
  }

  /** Call before topics may be deleted: an id is used again only once. */
  forgetExisting({ topicsByName }: MetadataImage): void {
    for (const name of this.#ids.keys()) if (topicsByName.has(name)) this.#ids.delete(name);
  }
}
