/** Finds consumers that wait on an empty topic, because the records go to one with a misspelt or a longer name. */
import { ErrorCode, type ListOffsetsResponse, type MetadataResponse } from '../../../protocol';
import type { RequestContext } from '../../handlers/common/handler';
import type { CreatedTopic, MetadataImage, TopicImage } from '../../metadata/types';
import { isOwnClient } from './clients';
import { isSameClient, type Observer, onlyClient, remember, type Watch } from './observer';
import { containingTopics, endsAlike, similarTopics } from './similar-topics';

/** After this, a topic is taken to be intended, unless a consumer is known to wait in vain. */
const WATCHED_MS = 3_600_000;
const LASTING_MS = 3_000;
const TOPICS_PER_ROUND_MAX = 20;

type WithCreations = MetadataResponse & { readonly creations?: Promise<readonly CreatedTopic[]> };

interface Candidates {
  readonly misspelt: readonly TopicImage[];
  readonly containing: readonly TopicImage[];
}

export class TopicObserver implements Observer {
  /** By id: when a request to this broker has created the topic automatically. */
  readonly #created = new Map<string, number>();
  /** By id: when a consumer was told to begin at offset 0 of the topic, which may therefore be empty. */
  readonly #awaited = new Map<string, number>();
  /** By the id of a watched topic. A search visits all topics, so it is repeated only when they have changed. */
  readonly #candidates = new WeakMap<MetadataImage['topicsByName'], Map<string, Candidates>>();

  constructor(private readonly watch: Watch) {}

  readonly requests = {
    Metadata: (_request: unknown, response: WithCreations, { broker }: RequestContext): void => {
      void response.creations?.then((results) => {
        for (const { errorCode, topicId } of results)
          if (errorCode === ErrorCode.NONE) remember(this.#created, topicId, broker.host.monotonic.nowMs());
      });
    },
    ListOffsets: (_request: unknown, { topics }: ListOffsetsResponse, context: RequestContext): void => {
      const { broker, connection } = context;
      if (isOwnClient(connection.activity!.clientId)) return;
      for (const { name, partitions } of topics.slice(0, TOPICS_PER_ROUND_MAX)) {
        const id = broker.metadata.image.topicsByName.get(name)?.id;
        if (id !== undefined && partitions.every(({ offset }) => offset === 0))
          remember(this.#awaited, id, broker.host.monotonic.nowMs());
      }
    },
  };

  round(nowMs: number): boolean {
    const { counters, metadata } = this.watch.broker;
    const { topicsById } = metadata.image;
    const ids = [this.#created, this.#awaited].flatMap((watched) => {
      for (const [id, atMs] of watched)
        if (nowMs - atMs > WATCHED_MS || !topicsById.has(id)) watched.delete(id);
      return [...watched.keys()].slice(-TOPICS_PER_ROUND_MAX);
    });
    for (const id of new Set(ids)) this.#inspect(topicsById.get(id)!);
    return ids.length > 0 && counters.clients.open.size > 0;
  }

  #candidatesFor({ id, name }: TopicImage): Candidates {
    const { image } = this.watch.broker.metadata;
    const found = this.#candidates.get(image.topicsByName) ?? new Map<string, Candidates>();
    this.#candidates.set(image.topicsByName, found);
    if (!found.has(id))
      found.set(id, {
        misspelt: this.#created.has(id) ? similarTopics(name, image).slice(0, 2) : [],
        containing: containingTopics(name, image).slice(0, 3),
      });
    return found.get(id)!;
  }

  #inspect(topic: TopicImage): void {
    const { containing, misspelt } = this.#candidatesFor(topic);
    const wasCreated = this.#created.has(topic.id);
    const others = [...misspelt, ...containing];
    if (others.length === 0 && !this.#awaited.has(topic.id)) return;
    this.#findFilled([topic, ...others], (filled) => {
      const created = wasCreated ? topic.name : null;
      if (filled.has(topic)) {
        this.#awaited.delete(topic.id);
        for (const other of misspelt) if (!filled.has(other)) this.#reportReaders(other, topic.name, created);
        return;
      }
      const other = others.find((one) => filled.has(one));
      if (other !== undefined) this.#reportReaders(topic, other.name, created);
    });
  }

  /** Calls `done` only if all leaders respond. */
  #findFilled(topics: readonly TopicImage[], done: (filled: ReadonlySet<TopicImage>) => void): void {
    const partitions = topics.flatMap((topic) => topic.partitions.map(({ index }) => ({ topic, index })));
    this.watch.broker.endOffsets(
      partitions.map(({ index, topic }) => [topic.id, index] as const),
      this.watch.guarded((ends: readonly number[]) => {
        if (ends.every((end) => end >= 0))
          done(new Set(partitions.filter((_, at) => ends[at]! > 0).map(({ topic }) => topic)));
      }),
    );
  }

  /** @param created  Whichever of the two was created automatically. */
  #reportReaders({ id, name: empty }: TopicImage, filled: string, created: string | null): void {
    this.watch.gather({ topics: [empty, filled] }, ({ readers }) => {
      const connected = readers.filter(({ isConnected }) => isConnected);
      const ofFilled = connected.filter(({ topic }) => topic === filled);
      // A producer's misspelling leaves records that no consumer reads.
      if (created === filled && ofFilled.length > 0) return;
      const waiting = connected.filter(
        (reader) => reader.topic === empty && !ofFilled.some((other) => isSameClient(other, reader)),
      );
      for (const watched of waiting.length > 0 ? [this.#created, this.#awaited] : [])
        if (watched.has(id)) watched.set(id, this.watch.broker.host.monotonic.nowMs());
      for (const reader of waiting.slice(0, 3))
        this.watch.noteState(
          {
            ...onlyClient(reader),
            code: 'empty-similar-topic',
            // A user has made both `orders` and `orders-archive` on purpose.
            isNote: ofFilled.length > 0 || (created === null && !endsAlike(empty, filled)),
            subject: { type: 'topic', name: empty },
            cause: 'The consumer waits on an empty topic, while one with a similar name has records.',
            remedy: `Use the same name in the producer and the consumer.${created === null ? '' : ' With auto.create.topics.enable=false, a misspelt name is an error.'}`,
            hint: hintOf(filled, created),
          },
          LASTING_MS,
        );
    });
  }
}

const hintOf = (filled: string, created: string | null) => (seesTopic: (name: string) => boolean) =>
  seesTopic(filled)
    ? `That is ${filled}${created === null ? '' : `, and ${created} was created automatically when a client named it`}.`
    : null;
