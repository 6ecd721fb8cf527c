/**
 * Converts request bodies to and from readable, editable JSON. Bytes that are text become strings, and record
 * batches become their records.
 */
import {
  baseSequenceOf,
  batchEnd,
  buildBatch,
  type CompressionCode,
  compressionOf,
  isTransactional,
  producerEpochOf,
  producerIdOf,
  recordsOf,
} from '../../../protocol/batch';

type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };
export type JsonObject = Readonly<Record<string, Json>>;

/** Substitutes a value that a broker issued, such as a producer id. */
export type Translate = (field: string, value: unknown) => unknown;

export function toJson(value: unknown, field = ''): Json {
  if (value === null || value === undefined) return null;
  if (typeof value === 'bigint') return { int64: String(value) };
  if (typeof value !== 'object') return value as Json;
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    // Message sets of old clients stay bytes.
    return field === 'records' && batchEnd(bytes, 0) > 0
      ? { batches: [...batchesOf(bytes)] }
      : bytesToJson(bytes);
  }
  if (Array.isArray(value)) return value.map((each) => toJson(each, field));
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, toJson(each, name)]));
}

export function fromJson(value: Json | undefined, translate: Translate, field = ''): unknown {
  if (value === null || value === undefined || typeof value !== 'object') return translate(field, value);
  if (Array.isArray(value)) return value.map((each) => fromJson(each, translate, field));
  const fields = value as JsonObject;
  const [name] = Object.keys(fields);
  if (name === 'int64') return BigInt(fields.int64 as string);
  if (name === 'text' || name === 'base64') return bytesFromJson(fields);
  if (name === 'batches')
    return Buffer.concat(
      (fields.batches as readonly JsonObject[]).map((batch) => batchFromJson(batch, translate)),
    );
  return Object.fromEntries(
    Object.entries(fields).map(([key, each]) => [key, fromJson(each, translate, key)]),
  );
}

function bytesToJson(bytes: Buffer): JsonObject {
  const text = bytes.toString('utf8');
  return Buffer.from(text).equals(bytes) ? { text } : { base64: bytes.toString('base64') };
}

const bytesFromJson = ({ base64, text }: JsonObject): Buffer =>
  text === undefined ? Buffer.from(base64 as string, 'base64') : Buffer.from(text as string);

const orNull = (bytes: Buffer | null): Json => (bytes === null ? null : bytesToJson(bytes));

function* batchesOf(bytes: Buffer): Generator<JsonObject> {
  for (let at = 0; at < bytes.length; at = batchEnd(bytes, at)) {
    yield {
      producerId: producerIdOf(bytes, at),
      producerEpoch: producerEpochOf(bytes, at),
      baseSequence: baseSequenceOf(bytes, at),
      isTransactional: isTransactional(bytes, at),
      compression: compressionOf(bytes, at),
      records: Array.from(recordsOf(bytes, at), ({ headers, key, timestamp, value }) => ({
        timestamp,
        key: orNull(key),
        value: orNull(value),
        headers: headers.map((header) => ({ key: header.key, value: orNull(header.value) })),
      })),
    };
  }
}

function batchFromJson(batch: JsonObject, translate: Translate): Buffer {
  const bytes = (value: Json | undefined): Buffer | null =>
    value === null || value === undefined ? null : bytesFromJson(value as JsonObject);
  return buildBatch({
    producerId: translate('producerId', batch.producerId) as number,
    producerEpoch: translate('producerEpoch', batch.producerEpoch) as number,
    baseSequence: batch.baseSequence as number,
    isTransactional: batch.isTransactional as boolean,
    compression: batch.compression as CompressionCode,
    records: (batch.records as readonly JsonObject[]).map(({ headers, key, timestamp, value }) => ({
      timestamp: timestamp as number,
      key: bytes(key),
      value: bytes(value),
      headers: (headers as readonly JsonObject[]).map((header) => ({
        key: header.key as string,
        value: bytes(header.value),
      })),
    })),
  });
}
