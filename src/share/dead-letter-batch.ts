/** Builds the next record batch of dead letters (KIP-1191). */
import { buildBatch, HEADER_SIZE_BYTES, isControl, type NewRecord, RecordCursor } from '../../protocol/batch';
import type { Cause, GivenUp } from './partition/types';
import type { ShareBatch } from './read-batches';

/** A batch ends at this size, unless its first dead letter is larger. */
export const BATCH_SIZE_BYTES = 1 << 20;
/** How much is decompressed for one batch of dead letters, unless the topic accepts larger batches. */
const DECOMPRESSED_SIZE_BYTES = 4 << 20;
/** At least what a record and each of its headers need for lengths, deltas and attributes. */
const RECORD_OVERHEAD_BYTES = 24;
const HEADER_OVERHEAD_BYTES = 4;

/** Consumers of dead letters match on these texts, so they are Kafka's. */
const messages: Readonly<Record<Cause, string>> = {
  rejected: 'Offset rejected by client.',
  'delivery-limit': 'Offset delivery count exceeded the threshold.',
};

export interface LettersRequest {
  readonly groupId: string;
  readonly topicName: string;
  readonly partition: number;
  /** Ascending, and not empty. */
  readonly records: readonly GivenUp[];
  /** The log from the first record on. Empty: the dead letters have only headers. */
  readonly read: readonly ShareBatch[];
  readonly countMax: number;
  /** `max.message.bytes` of the dead-letter topic. */
  readonly sizeBytesMax: number;
  readonly nowMs: number;
}

export interface Letters {
  readonly batch: Buffer;
  readonly count: number;
  /** How many of them have the key and value of their record. */
  readonly copiedCount: number;
  /** The first offset that is left for the next batch. */
  readonly nextOffset: number;
}

type Content = Pick<NewRecord, 'key' | 'value'>;

const NO_CONTENT: Content = { key: null, value: null };

/** Finds keys and values at ascending offsets. */
class Originals {
  readonly #batches: readonly ShareBatch[];
  readonly #sizeBytesMax: number;
  readonly #cursor = new RecordCursor();
  #at = 0;
  #openedAt = -1;
  #hasRecord = false;
  #openedSizeBytes = 0;

  constructor(batches: readonly ShareBatch[], sizeBytesMax: number) {
    this.#batches = batches;
    this.#sizeBytesMax = sizeBytesMax;
  }

  /** False if the record is beyond what was read, or reaching it would exceed the decompression limit. */
  covers(offset: number): boolean {
    if (this.#batches.length === 0) return true;
    while (this.#at < this.#batches.length && this.#batches[this.#at]!.lastOffset < offset) this.#at++;
    if (this.#at === this.#batches.length) return false;
    return this.#at === this.#openedAt || this.#openedSizeBytes < this.#sizeBytesMax;
  }

  /** After `covers`. null for a transaction marker, and for a record that is gone or cannot be decompressed. */
  contentAt(offset: number): Content | null {
    const batch = this.#batches[this.#at];
    if (batch === undefined || batch.firstOffset > offset || isControl(batch.bytes, batch.at)) return null;
    const cursor = this.#cursor;
    try {
      if (this.#openedAt !== this.#at) {
        this.#openedAt = this.#at;
        cursor.open(batch.bytes, batch.at, Number.POSITIVE_INFINITY, this.#sizeBytesMax);
        this.#openedSizeBytes += cursor.remainingSizeBytes;
        this.#hasRecord = cursor.next();
      }
      while (this.#hasRecord && cursor.offset < offset) this.#hasRecord = cursor.next();
    } catch {
      this.#hasRecord = false;
      this.#openedSizeBytes = this.#sizeBytesMax;
    }
    if (!this.#hasRecord || cursor.offset !== offset) return null;
    const view = (at: number, length: number): Buffer | null =>
      length < 0 ? null : cursor.bytes.subarray(at, at + length);
    return { key: view(cursor.keyAt, cursor.keyLength), value: view(cursor.valueAt, cursor.valueLength) };
  }
}

function* eachOffset(records: readonly GivenUp[]): Generator<readonly [number, GivenUp]> {
  for (const range of records)
    for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) yield [offset, range];
}

/** Has at least one dead letter, which may be too large for the topic. Copies what it needs of `read`. */
export function buildLetters(request: LettersRequest): Letters {
  const { countMax, groupId, nowMs, partition, sizeBytesMax, topicName } = request;
  const originals = new Originals(request.read, Math.max(DECOMPRESSED_SIZE_BYTES, sizeBytesMax));
  const letters: NewRecord[] = [];
  let room = Math.min(sizeBytesMax, BATCH_SIZE_BYTES) - HEADER_SIZE_BYTES;
  let copiedCount = 0;
  let nextOffset = 0;
  for (const [offset, { cause, deliveryCount }] of eachOffset(request.records)) {
    const isCovered = originals.covers(offset);
    if (letters.length > 0 && (!isCovered || letters.length === countMax)) break;
    const headers = Object.entries({
      '__dlq.errors.topic': topicName,
      '__dlq.errors.partition': partition,
      '__dlq.errors.offset': offset,
      '__dlq.errors.group': groupId,
      '__dlq.errors.delivery.count': deliveryCount,
      '__dlq.errors.message': messages[cause],
    }).map(([key, value]) => ({ key, value: Buffer.from(String(value)) }));
    const content = originals.contentAt(offset);
    room -= RECORD_OVERHEAD_BYTES + (content?.key?.length ?? 0) + (content?.value?.length ?? 0);
    for (const { key, value } of headers) room -= HEADER_OVERHEAD_BYTES + key.length + value.length;
    if (letters.length > 0 && room < 0) break;
    letters.push({ timestamp: nowMs, ...(content ?? NO_CONTENT), headers });
    if (content !== null) copiedCount++;
    nextOffset = offset + 1;
  }
  return { batch: buildBatch({ records: letters }), count: letters.length, copiedCount, nextOffset };
}

/** The records from `offset` on. */
export const recordsFrom = (records: readonly GivenUp[], offset: number): readonly GivenUp[] =>
  records
    .filter(({ lastOffset }) => lastOffset >= offset)
    .map((range) => (range.firstOffset < offset ? { ...range, firstOffset: offset } : range));
