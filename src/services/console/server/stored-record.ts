/** One record within a fetched batch. It keeps that batch in memory. */
import { headersOf, type PlainRecord, type RecordCursor } from '../../../../protocol/batch';
import type { TopicPartition } from '../../../client/admin/offsets';
import type { RecordRow } from './api';

/** A record can have millions of empty headers. */
export const HEADERS_MAX = 10_000;
/** The most of one record that is turned into text at once: the names of its headers, or a line of a download. */
export const TEXT_SIZE_BYTES_MAX = 4 * 1024 * 1024;

const CACHED_HEADERS_MAX = 8;

export class StoredRecord implements PlainRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly headerCount: number;
  readonly sizeBytes: number;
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
      endAt,
      headerCount,
      headersAt,
      keyAt,
      keyLength,
      offset,
      startAt,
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
    this.sizeBytes = endAt - startAt;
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

  /** The first `HEADERS_MAX`, or as many as have `TEXT_SIZE_BYTES_MAX` of names. */
  get headers(): PlainRecord['headers'] {
    const headers =
      this.#headers ??
      headersOf({
        bytes: this.#bytes,
        headersAt: this.#headersAt,
        headerCount: this.#decodedHeaderCount(),
      } as RecordCursor);
    // A scan holds thousands of records, and a header of two bytes becomes an object.
    if (this.headerCount <= CACHED_HEADERS_MAX) this.#headers = headers;
    return headers;
  }

  #decodedHeaderCount(): number {
    const countMax = Math.min(this.headerCount, HEADERS_MAX);
    if (this.sizeBytes <= TEXT_SIZE_BYTES_MAX) return countMax;
    let at = this.#headersAt;
    /** Skips a name or a value. Its length is a zigzag varint, which is odd for null. */
    const skipField = (): number => {
      let zigzag = 0;
      for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
        byte = this.#bytes[at++]!;
        zigzag |= (byte & 0x7f) << shift;
      }
      const length = zigzag & 1 ? 0 : zigzag >>> 1;
      at += length;
      return length;
    };
    for (let count = 0, namesBytes = 0; count < countMax; count++) {
      namesBytes += skipField();
      if (namesBytes > TEXT_SIZE_BYTES_MAX) return count;
      skipField();
    }
    return countMax;
  }
}
