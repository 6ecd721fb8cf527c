/**
 * Reads partitions in offset order: long polls to their leaders, without the records of aborted transactions.
 */
import { ErrorCode } from '../../../protocol';
import {
  batchEnd,
  type Codecs,
  type CompressionCode,
  compressionOf,
  HEADER_SIZE_BYTES,
  headersOf,
  isLogAppendTime,
  leaderEpochOf,
  nextOffsetOf,
  type PlainRecord,
  RecordCursor,
} from '../../../protocol/batch';
import { earliestTimestamp, listOffsets } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { pause } from '../cluster';
import { check, ResponseError } from '../errors';
import { BatchKinds, type FetchedPartition, fetchBatches } from './fetch-batches';

export interface ReadRecord extends PlainRecord {
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  /** The timestamp is the broker's, not the producer's. */
  readonly isAppendTime: boolean;
}

export interface Position {
  readonly topic: string;
  readonly partition: number;
  /** With it, a fetch from another topic of the same name fails with UNKNOWN_TOPIC_ID. */
  readonly topicId?: string;
  offset: number;
  /** Exclusive; null: no end. */
  readonly endOffset: number | null;
}

type Decompressor = Pick<Codecs, 'decompress' | 'hereSizeBytesMax'>;

export interface ReaderOptions {
  readonly isolation: 'read_uncommitted' | 'read_committed';
  /** Longest wait of a poll for the first record. */
  readonly waitMs: number;
  /** Limit for one partition in one fetch; 1 MiB by default. */
  readonly partitionSizeBytesMax?: number;
  /** Limit for one fetch from one broker; 8 MiB by default. */
  readonly sizeBytesMax?: number;
  readonly limits?: ReadLimits;
  /** Decompresses large batches without blocking the event loop. */
  readonly codecs?: Decompressor;
  /** Receives the size of the batches that a poll has fetched. An exception fails the poll. */
  onFetched?(sizeBytes: number): void;
  /** Called before a position that the log's start has passed moves to that start. */
  onSkip?(position: Position, startOffset: number): void;
}

/** For a process that must survive whatever a producer has written. */
export interface ReadLimits {
  /** For a compressed batch, once it is decompressed. */
  readonly batchSizeBytesMax: number;
  readonly headersMax: number;
  readonly pollRecordsMax?: number;
}

const NO_LIMITS: ReadLimits = { batchSizeBytesMax: 2 ** 31 - 1, headersMax: Number.POSITIVE_INFINITY };

export class ReadLimitError extends Error {
  override readonly name = 'ReadLimitError';
  readonly code = 'LIMIT_EXCEEDED';

  constructor({ offset, partition, topic }: Position, reason: string, nextOffset: number) {
    super(
      `Topic ${topic}, partition ${partition}, offset ${offset}: ${reason}; the next offset is ${nextOffset}`,
    );
  }
}

const FETCH_SIZE_BYTES_MAX = 8 * 1024 * 1024;
const PARTITION_SIZE_BYTES_MAX = 1024 * 1024;
const RETRY_PAUSE_MS = 100;
/** Limits for one poll; the record that reaches one of them is returned. */
const POLL_RECORDS_MAX = 10_000;
const POLL_SIZE_BYTES_MAX = 1024 * 1024;
/** The heap that one decoded record header takes. It is counted, because a header may have only two bytes on the wire. */
const HEADER_BYTES = 200;

/** The response for one partition, still compressed: decompressed batches may be a thousand times larger. */
interface Fetched {
  readonly position: Position;
  readonly records: Buffer;
  /** Position of the current batch. */
  at: number;
  /** null until that batch is opened. */
  cursor: RecordCursor | null;
  readonly kinds: BatchKinds;
}

const isUnfinished = ({ endOffset, offset }: Position): boolean => endOffset === null || offset < endOffset;
const subjectOf = ({ partition, topic }: Position): string => `Topic ${topic}, partition ${partition}`;
const noLeader = (position: Position): Error =>
  new ResponseError(ErrorCode.LEADER_NOT_AVAILABLE, subjectOf(position));

export class Reader {
  readonly #cluster: Cluster;
  readonly #options: ReaderOptions;
  readonly #positions: readonly Position[];
  readonly #fetched: Fetched[] = [];
  readonly #unavailable = new Map<Position, Error>();

  constructor(cluster: Cluster, positions: readonly Position[], options: ReaderOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#positions = [...positions];
  }

  get positions(): readonly Position[] {
    return this.#positions;
  }

  /** Every position has reached its end offset. */
  get isAtEnd(): boolean {
    return !this.#positions.some(isUnfinished);
  }

  /** The partitions that the last fetch could not read. Later polls try them again. */
  get unavailable(): readonly Position[] {
    return [...this.#unavailable.keys()];
  }

  /** Why reading cannot go on, if only unavailable partitions are left to read; otherwise null. */
  get outage(): Error | null {
    const unfinished = this.#positions.filter(isUnfinished);
    if (unfinished.length === 0 || unfinished.some((one) => !this.#unavailable.has(one))) return null;
    return this.#unavailable.get(unfinished[0]!)!;
  }

  /**
   * Returns some of the available records, after waiting up to `waitMs`; `[]` if there are none. Positions
   * advance past the returned records. @throws ResponseError, BrokerConnectionError
   */
  async poll(waitMs = this.#options.waitMs): Promise<readonly ReadRecord[]> {
    if (this.#fetched.length === 0) {
      try {
        await this.#fetchAll(waitMs);
      } catch (error) {
        // Stale topic metadata may be the cause.
        this.#cluster.forget();
        this.#cluster.rotate();
        throw error;
      }
      this.#options.onFetched?.(this.#fetched.reduce((sum, one) => sum + one.records.length, 0));
    }
    const records: ReadRecord[] = [];
    const { codecs, limits = NO_LIMITS } = this.#options;
    const recordsMax = limits.pollRecordsMax ?? POLL_RECORDS_MAX;
    for (let sizeBytes = 0; records.length < recordsMax && sizeBytes < POLL_SIZE_BYTES_MAX;) {
      const [fetched] = this.#fetched;
      if (fetched === undefined) break;
      try {
        const recordSizeBytes = takeRecord(fetched, records, limits, codecs);
        if (recordSizeBytes === null) this.#fetched.shift();
        else if (recordSizeBytes !== 'large') sizeBytes += recordSizeBytes;
        else if (records.length > 0) break;
        else fetched.cursor = await openLargeBatch(fetched, limits, codecs!);
      } catch (error) {
        // The next poll fails in the same place.
        if (error instanceof ReadLimitError && records.length > 0) break;
        throw error;
      }
    }
    return records;
  }

  async #fetchAll(waitMs: number): Promise<void> {
    this.#unavailable.clear();
    const open = this.#positions.filter(isUnfinished);
    if (open.length === 0) return;
    const topics = [...new Set(open.map(({ topic }) => topic))];
    const view = await this.#cluster.describeOnce(topics);
    const byLeader = new Map<number, Position[]>();
    for (const position of open) {
      const topic = view.topics.find(({ name }) => name === position.topic);
      check(topic?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `Topic ${position.topic}`);
      const leaderId = topic!.partitions[position.partition]?.leaderId ?? -1;
      if (!byLeader.has(leaderId)) byLeader.set(leaderId, []);
      byLeader.get(leaderId)!.push(position);
    }
    for (const position of byLeader.get(-1) ?? []) this.#unavailable.set(position, noLeader(position));
    if (byLeader.delete(-1)) {
      this.#cluster.forget();
      this.#cluster.rotate();
      if (byLeader.size === 0) await pause(RETRY_PAUSE_MS);
    }
    // With several leaders, one without new records must not delay those of the others.
    const fetchWaitMs = byLeader.size > 1 ? Math.min(waitMs, RETRY_PAUSE_MS) : waitMs;
    const failures = await Promise.all(
      [...byLeader].map(async ([leaderId, positions]) => {
        try {
          return await this.#fetch(leaderId, positions, fetchWaitMs);
        } catch (error) {
          // Another broker will soon lead these partitions.
          if (!this.#cluster.isReplaceable(error)) throw error;
          for (const position of positions) this.#unavailable.set(position, error as Error);
          this.#cluster.forget();
          await pause(RETRY_PAUSE_MS);
          return null;
        }
      }),
    );
    // The records of the other partitions come first. A later fetch meets the error again.
    const failure = failures.find((one) => one !== null);
    if (failure !== undefined && this.#fetched.length === 0) throw failure;
  }

  /** Returns the first retriable error of a partition, such as that of a damaged log. */
  async #fetch(
    leaderId: number,
    positions: readonly Position[],
    waitMs: number,
  ): Promise<ResponseError | null> {
    const connection = await this.#cluster.broker(leaderId);
    const { isolation, partitionSizeBytesMax = PARTITION_SIZE_BYTES_MAX, sizeBytesMax } = this.#options;
    const { partitions } = await fetchBatches(connection, positions, {
      isCommittedOnly: isolation === 'read_committed',
      waitMs,
      sizeBytesMax: sizeBytesMax ?? Math.max(FETCH_SIZE_BYTES_MAX, partitionSizeBytesMax),
      partitionSizeBytesMax,
    });
    let failure: ResponseError | null = null;
    for (const data of partitions) {
      if (data.position === undefined) continue;
      try {
        await this.#take(data.position, data);
      } catch (error) {
        if (!(error instanceof ResponseError && error.isRetriable)) throw error;
        this.#unavailable.set(data.position, error);
        failure ??= error;
      }
    }
    return failure;
  }

  async #take(position: Position, data: FetchedPartition): Promise<void> {
    const about = subjectOf(position);
    switch (data.errorCode) {
      case ErrorCode.NONE:
        break;
      case ErrorCode.NOT_LEADER_OR_FOLLOWER:
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.UNKNOWN_LEADER_EPOCH:
      case ErrorCode.LEADER_NOT_AVAILABLE:
      case ErrorCode.REPLICA_NOT_AVAILABLE:
      case ErrorCode.OFFSET_NOT_AVAILABLE:
      // A deleted topic is missing in the next view too.
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
        this.#unavailable.set(position, noLeader(position));
        this.#cluster.forget();
        await pause(RETRY_PAUSE_MS);
        return;
      case ErrorCode.OFFSET_OUT_OF_RANGE: {
        await this.#moveIntoLog(position, about);
        return;
      }
      default:
        check(data.errorCode, about);
    }
    const { aborted, records } = data;
    if (records.length > 0)
      this.#fetched.push({ position, records, at: 0, cursor: null, kinds: new BatchKinds(aborted) });
  }

  /** If the log start offset has passed the position, continues from there. A position beyond the end is an error. */
  async #moveIntoLog(position: Position, about: string): Promise<void> {
    const topic = await this.#cluster.topic(position.topic, false, [position.partition]);
    const first = (await listOffsets(this.#cluster, topic, earliestTimestamp, [position.partition])).get(
      position.partition,
    )!;
    if (position.offset >= first) check(ErrorCode.OFFSET_OUT_OF_RANGE, `${about}, offset ${position.offset}`);
    this.#options.onSkip?.(position, first);
    position.offset = first;
  }
}

/**
 * Adds the next record to `into` and moves the position past it. Returns its size; null: there are no more; `large`: its
 * batch must be opened with the codecs.
 */
function takeRecord(
  fetched: Fetched,
  into: ReadRecord[],
  limits: ReadLimits,
  codecs: Decompressor | undefined,
): number | null | 'large' {
  const { position, records, kinds } = fetched;
  const { topic, partition, endOffset } = position;
  for (;;) {
    const { at } = fetched;
    const end = batchEnd(records, at);
    if (end < 0 || (endOffset !== null && position.offset >= endOffset)) return null;
    if (fetched.cursor === null && kinds.of(records, at) === 'record') {
      fetched.cursor = openBatch(fetched, codecs?.hereSizeBytesMax ?? limits.batchSizeBytesMax);
      if (fetched.cursor === null && codecs === undefined) throw batchTooLarge(fetched, limits);
      if (fetched.cursor === null) return 'large';
    }
    const { cursor } = fetched;
    while (cursor?.next()) {
      const { bytes, headerCount, keyAt, keyLength, offset, timestamp, valueAt, valueLength } = cursor;
      if (offset < position.offset) continue;
      if (endOffset !== null && offset >= endOffset) break;
      if (headerCount > limits.headersMax) {
        fetched.cursor = null;
        throw new ReadLimitError(position, `a record has more than ${limits.headersMax} headers`, offset + 1);
      }
      into.push({
        offset,
        timestamp,
        key: keyLength < 0 ? null : bytes.subarray(keyAt, keyAt + keyLength),
        value: valueLength < 0 ? null : bytes.subarray(valueAt, valueAt + valueLength),
        headers: headersOf(cursor),
        topic,
        partition,
        leaderEpoch: leaderEpochOf(records, at),
        isAppendTime: isLogAppendTime(records, at),
      });
      position.offset = offset + 1;
      // Records that compaction has removed from the batch's end are passed with the last one.
      if (cursor.remainingSizeBytes === 0) position.offset = Math.max(offset + 1, nextOffsetOf(records, at));
      return cursor.endAt - cursor.startAt + headerCount * HEADER_BYTES;
    }
    position.offset = Math.max(position.offset, nextOffsetOf(records, at));
    fetched.at = end;
    fetched.cursor = null;
  }
}

const isTooLarge = (error: unknown): boolean => (error as { readonly code?: string }).code === 'TOO_LARGE';

const batchTooLarge = ({ at, position, records }: Fetched, { batchSizeBytesMax }: ReadLimits): Error =>
  new ReadLimitError(
    position,
    `a batch decompresses to more than ${batchSizeBytesMax} bytes`,
    nextOffsetOf(records, at),
  );

/** null if the batch decompresses to more than `sizeBytesMax`. */
function openBatch({ at, records }: Fetched, sizeBytesMax: number): RecordCursor | null {
  const cursor = new RecordCursor();
  try {
    cursor.open(records, at, Number.POSITIVE_INFINITY, sizeBytesMax);
  } catch (error) {
    if (isTooLarge(error)) return null;
    throw error;
  }
  return cursor;
}

async function openLargeBatch(
  fetched: Fetched,
  limits: ReadLimits,
  codecs: Decompressor,
): Promise<RecordCursor> {
  const { at, records } = fetched;
  // The codecs take over the whole ArrayBuffer.
  const own = Buffer.from(
    new Uint8Array(records.subarray(at + HEADER_SIZE_BYTES, batchEnd(records, at))).buffer,
  );
  const plain = await new Promise<Buffer>((resolve, reject) =>
    codecs.decompress(
      compressionOf(records, at) as CompressionCode,
      own,
      limits.batchSizeBytesMax,
      (error, bytes) =>
        error === null ? resolve(bytes) : reject(isTooLarge(error) ? batchTooLarge(fetched, limits) : error),
    ),
  );
  const cursor = new RecordCursor();
  cursor.openPlain(records, at, plain, Number.POSITIVE_INFINITY);
  return cursor;
}
