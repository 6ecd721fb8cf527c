/**
 * Recognizes the connections of kafka-go's `Reader`. Their requests alone do not tell, because `Conn.ReadMessage` can send the same
 * ones, and fails on an early empty response. The evidence is a commit. A member connects anew for each generation, and only then
 * starts its `Reader`. So if just one newer connection has fetched the partition, the committed records came from that one.
 * If it is already waiting for more, it is a loop that runs ahead of the application.
 */
import { asOffset, type FetchRequest, type OffsetCommitRequest } from '../../../protocol';
import type { ConnectionInfo, RequestContext } from '../../handlers/common/handler';
import { clientOf, REMEMBERED_MAX } from './clients';

export const KafkaGoVersion = { fetch: 10, offsetCommit: 2 } as const;

/** A `Reader` looks up both ends of the log twice before its first Fetch. */
const LOOK_UP_COUNT = 4;
/** What remains of the default `MaxWait` when the request is written. */
const WAIT_MS_MIN = 8_900;
const WAIT_MS_MAX = 9_000;

interface Fetcher {
  readonly id: number;
  readonly connection: WeakRef<ConnectionInfo>;
  readonly client: string;
  readonly firstOffset: number;
  /** These two describe its latest Fetch. */
  offset: number;
  isLikeReader: boolean;
  isReader: boolean;
}

/** The newest connection that has fetched a partition, and the id of the second newest. */
interface Newest {
  fetcher: Fetcher;
  rivalId: number;
}

export class KafkaGoReaders {
  readonly #lookUpCounts = new WeakMap<ConnectionInfo, number>();
  readonly #fetchers = new WeakMap<ConnectionInfo, Fetcher>();
  /** By topic and partition. */
  readonly #newest = new Map<string, Newest>();
  /** No connection that `#newest` has forgotten has a higher id. */
  #forgottenId = -1;

  onLookUp({ connection }: RequestContext): void {
    this.#lookUpCounts.set(connection, (this.#lookUpCounts.get(connection) ?? 0) + 1);
  }

  /** Returns whether the Fetch is known to come from a `Reader`. */
  onFetch(request: FetchRequest, context: RequestContext): boolean {
    const { isolationLevel, maxWaitMs, minBytes } = request;
    const [topic] = request.topics;
    const asked = topic?.partitions[0];
    if (asked === undefined) return false;
    const { connection } = context;
    const offset = asOffset(asked.fetchOffset);
    const fetcher = this.#fetchers.getOrInsertComputed(connection, () =>
      this.#add(`${topic!.topic} ${asked.partition}`, offset, context),
    );
    fetcher.offset = offset;
    fetcher.isLikeReader =
      this.#lookUpCounts.get(connection) === LOOK_UP_COUNT &&
      minBytes === 1 &&
      // Behind an open transaction, a `Reader` takes an early empty response for a broken connection.
      isolationLevel === 0 &&
      maxWaitMs >= WAIT_MS_MIN &&
      maxWaitMs <= WAIT_MS_MAX;
    return fetcher.isReader;
  }

  /** Ends the polls of the `Reader`s that the commit reveals. */
  onCommit({ generationIdOrMemberEpoch, topics }: OffsetCommitRequest, context: RequestContext): void {
    if (generationIdOrMemberEpoch < 0) return;
    for (const { name, partitions } of topics)
      for (const { committedOffset, partitionIndex } of partitions) {
        const fetcher = this.#onlyFetcherSince(context.connection, `${name} ${partitionIndex}`);
        if (!fetcher?.isLikeReader || fetcher.isReader || fetcher.client !== clientOf(context)) continue;
        const offset = asOffset(committedOffset);
        const endLongPoll = fetcher.connection.deref()?.endLongPoll;
        fetcher.isReader =
          endLongPoll !== undefined && fetcher.firstOffset < offset && offset <= fetcher.offset;
        if (fetcher.isReader) endLongPoll?.();
      }
  }

  #onlyFetcherSince({ id }: ConnectionInfo, partition: string): Fetcher | undefined {
    const newest = this.#newest.get(partition);
    return newest !== undefined && newest.rivalId < id && id < newest.fetcher.id ? newest.fetcher : undefined;
  }

  #add(partition: string, offset: number, context: RequestContext): Fetcher {
    const { id } = context.connection;
    const fetcher = {
      id,
      connection: new WeakRef(context.connection),
      client: clientOf(context),
      firstOffset: offset,
      offset,
      isLikeReader: false,
      isReader: false,
    };
    if (this.#newest.size >= REMEMBERED_MAX) {
      for (const { fetcher } of this.#newest.values())
        this.#forgottenId = Math.max(this.#forgottenId, fetcher.id);
      this.#newest.clear();
    }
    const newest = this.#newest.getOrInsert(partition, { fetcher, rivalId: this.#forgottenId });
    if (newest.fetcher !== fetcher)
      newest.rivalId = Math.max(newest.rivalId, Math.min(id, newest.fetcher.id));
    if (id > newest.fetcher.id) newest.fetcher = fetcher;
    return fetcher;
  }
}
