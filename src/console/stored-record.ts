/** One record within a fetched batch. It keeps that batch in memory. */
import { headersOf, type PlainRecord, type RecordCursor } from '../../protocol/batch';
import type { TopicPartition } from '../client/offsets';
import type { RecordRow } from './api';

/** A record can have millions of empty headers. */
export const HEADERS_MAX = 10_000;

export class StoredRecord implements PlainRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly headerCount: number;
  readonly #bytes: Buffer;
  readonly #keyAt: number;
  readonly #keyLength: number;
  readonly #valueAt: number;
  readonly #valueLength: number;
  readonly #headersAt: number;
  #headers: PlainRecord['headers'] | null = null;

  constructor(
    { partition, topic }: TopicPartition,
    readonly kind: RecordRow['kind'],
    readonly batch: Buffer,
    {
      bytes,
      headerCount,
      headersAt,
      keyAt,
      keyLength,
      offset,
      timestamp,
      valueAt,
      valueLength,
    }: RecordCursor,
  ) {
    const isMarker = kind === 'commit' || kind === 'abort';
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.timestamp = timestamp;
    this.#keyAt = keyAt;
    this.#keyLength = isMarker ? -1 : keyLength;
    this.#valueAt = valueAt;
    this.#valueLength = isMarker ? -1 : valueLength;
    this.headerCount = headerCount;
    this.#bytes = bytes;
    this.#headersAt = headersAt;
  }

  /** Views are made on demand, because a search looks at millions of records and often at one field. */
  get key(): Buffer | null {
    return this.#keyLength < 0 ? null : this.#bytes.subarray(this.#keyAt, this.#keyAt + this.#keyLength);
  }

  get value(): Buffer | null {
    return this.#valueLength < 0
      ? null
      : this.#bytes.subarray(this.#valueAt, this.#valueAt + this.#valueLength);
  }

  /** The first `HEADERS_MAX`. */
  get headers(): PlainRecord['headers'] {
    const headerCount = Math.min(this.headerCount, HEADERS_MAX);
    this.#headers ??= headersOf({
      bytes: this.#bytes,
      headersAt: this.#headersAt,
      headerCount,
    } as RecordCursor);
    return this.#headers;
  }
}
