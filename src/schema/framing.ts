/**
 * How a key or value names its schema. These are the framings, in the order of their precedence:
 *
 * - Confluent's header holds byte 0 and the id (int32), or byte 1 and the GUID.
 * - Apicurio's header holds the id (int64).
 * - The key or value begins with what Confluent's header would hold, or with byte 0 and the id as an int64 (Apicurio 2).
 * - It is the envelope of Apicurio's JSON converter: `{"schemaId":ID,"payload":…}`.
 *
 * For Protobuf, Confluent adds the indexes of the message, Apicurio its name, and KafkaJS nothing.
 */
import type { IdForm } from '../text/framing-names';
import { DEPTH_MAX } from './budget';
import { PayloadError } from './errors';
import type { MessageCandidate, MessageSelector, SchemaType } from './format';

export type Side = 'key' | 'value';
/** An id, or a GUID in the form of a UUID. */
export type SchemaName = number | string;

const headerNamesOf = (side: Side) => ({
  confluent: `__${side}_schema_id`,
  contentId: `apicurio.${side}.contentId`,
  globalId: `apicurio.${side}.globalId`,
  encoding: `apicurio.${side}.encoding`,
  messageName: side === 'key' ? 'apicurio.protobuf.type.key' : 'apicurio.protobuf.type',
});

/** All headers that affect how a key or value is read. */
export const FRAMING_HEADERS = { key: headerNamesOf('key'), value: headerNamesOf('value') } as const;

const MAGIC_ID = 0;
export const MAGIC_GUID = 1;
const LONG_BYTES = 8;
/** Each with its magic byte. */
const PREFIX_BYTES = { id: 5, longId: 9, guid: 17 } as const;
/** No Protobuf message begins with a smaller byte, because field numbers begin at 1. */
const TAG_MIN = 8;
/** Of field 1 with a length. */
export const NAME_TAG = 0x0a;
const [OPENING_BRACE, CLOSING_BRACE] = [0x7b, 0x7d];
const ENVELOPE_START = /^\{\s*"schemaId"\s*:\s*([1-9]\d{0,9})\s*,\s*"payload"\s*:/;
const ENVELOPE_START_BYTES_MAX = 80;

/** A quick test of undecoded records. If it is false, none of them names a schema in a header or an envelope. */
export const mayHaveHeaderOrEnvelope = (records: Buffer): boolean =>
  records.includes('_schema_id') || records.includes('apicurio.') || records.includes('"schemaId"');

/** A quick test of the key or value at this position. If it is false, its first bytes name no schema. */
export const mayHavePrefix = (bytes: Buffer, at: number, length: number): boolean =>
  length >= PREFIX_BYTES.id && (bytes[at] === MAGIC_ID || bytes[at] === MAGIC_GUID);

/** One way to read a key or value. */
export interface Frame {
  readonly schema: SchemaName;
  readonly form: IdForm;
  /** 0 if a header names the schema. */
  readonly prefixLength: number;
  /** Only an envelope has bytes after its payload. */
  readonly suffixLength?: number;
  /** Data without a schema that often begins like this frame. `likelihoodOf` decides such cases. */
  readonly resembles: 'long key' | 'binary' | 'json' | null;
  /** What follows the id or GUID in Confluent's header. */
  readonly indexBytes?: Buffer;
  /** From Apicurio's headers. */
  readonly messageName?: string | undefined;
  readonly isAvroJson?: boolean;
}

export type Headers = readonly { readonly key: string; readonly value: Buffer | null }[];

/**
 * The ways to read a key or value, the most likely first; none if it names no schema.
 *
 * @param expectsSchema  Also reads the id 0, which only an import can assign, and which every small long begins with.
 */
export function readFrames(
  bytes: Buffer,
  headers: Headers,
  side: Side,
  expectsSchema = false,
): readonly Frame[] {
  const prefixes =
    bytes[0] === OPENING_BRACE ? readEnvelope(bytes) : readPrefixes(bytes, side, expectsSchema);
  if (headers.length === 0) return prefixes;
  const names = FRAMING_HEADERS[side];
  const last = (name: string): Buffer | null => headers.findLast(({ key }) => key === name)?.value ?? null;
  const confluent = last(names.confluent);
  if (confluent !== null) {
    return readPrefixes(confluent, side, expectsSchema).map(({ prefixLength, schema }) => ({
      schema,
      form: typeof schema === 'number' ? 'confluent-header' : 'confluent-header-guid',
      prefixLength: 0,
      resembles: null,
      indexBytes: confluent.subarray(prefixLength),
    }));
  }
  const apicurio = last(names.contentId) ?? last(names.globalId);
  const id = apicurio?.length === LONG_BYTES ? readLongId(apicurio, 0) : null;
  if (id === null) return prefixes;
  const messageName = last(names.messageName)?.toString();
  const isAvroJson = last(names.encoding)?.toString() === 'JSON';
  // Kafka Streams copies headers to its output, and Confluent's serializers leave those of Apicurio in place.
  const rewritten = prefixes.map((prefix) => ({ ...prefix, resembles: prefix.resembles ?? 'binary' }));
  const form = last(names.contentId) === null ? 'apicurio-header' : 'apicurio-header-content';
  return [{ schema: id, form, prefixLength: 0, resembles: null, messageName, isAvroJson }, ...rewritten];
}

function readPrefixes(bytes: Buffer, side: Side, allowsZero: boolean): readonly Frame[] {
  if (bytes[0] === MAGIC_GUID && bytes.length >= PREFIX_BYTES.guid) {
    const guid = formatGuid(bytes.toString('hex', 1, PREFIX_BYTES.guid));
    return [{ schema: guid, form: 'confluent-guid', prefixLength: PREFIX_BYTES.guid, resembles: 'binary' }];
  }
  if (bytes[0] !== MAGIC_ID || bytes.length < PREFIX_BYTES.id) return [];
  const frames: Frame[] = [];
  const longId = bytes.length >= PREFIX_BYTES.longId ? readLongId(bytes, 1) : null;
  if (longId !== null)
    frames.push({ schema: longId, form: 'apicurio', prefixLength: PREFIX_BYTES.longId, resembles: 'binary' });
  const id = bytes.readInt32BE(1);
  if (id > 0 || (id === 0 && allowsZero)) {
    const long = side === 'key' ? 'long key' : 'binary';
    frames.push({
      schema: id,
      form: 'confluent',
      prefixLength: PREFIX_BYTES.id,
      resembles: bytes.length === LONG_BYTES ? long : null,
    });
  }
  return frames;
}

function readEnvelope(bytes: Buffer): readonly Frame[] {
  const [start, id] = ENVELOPE_START.exec(bytes.toString('latin1', 0, ENVELOPE_START_BYTES_MAX)) ?? [];
  if (start === undefined || Number(id) >= 2 ** 31) return [];
  const end = bytes.findLastIndex((byte) => byte > 0x20);
  if (bytes[end] !== CLOSING_BRACE) return [];
  return [
    {
      schema: Number(id),
      form: 'apicurio-json',
      prefixLength: start.length,
      suffixLength: bytes.length - end,
      resembles: 'json',
    },
  ];
}

export const isEnvelope = ({ form }: Frame): boolean => form === 'apicurio-json';

/** null unless the int64 is in the range of ids. */
function readLongId(bytes: Buffer, at: number): number | null {
  const id = bytes.readInt32BE(at + 4);
  return bytes.readInt32BE(at) === 0 && id > 0 ? id : null;
}

export const formatGuid = (hex: string): string =>
  [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');

/** The message indexes of a file's first message. */
export const FIRST_MESSAGE: readonly number[] = [0];

export interface Content {
  /** Selects the codec. */
  readonly message: MessageSelector;
  /** The part of the key or value that this codec reads. */
  readonly payload: Buffer;
}

/** Reads the rest of a frame, which depends on the type of its schema. @throws PayloadError */
export function contentOf(bytes: Buffer, frame: Frame, type: SchemaType): Content {
  const payload = bytes.subarray(frame.prefixLength, bytes.length - (frame.suffixLength ?? 0));
  if (isEnvelope(frame) && type !== 'JSON')
    throw new PayloadError(`a JSON envelope cannot have a schema of the type ${type}`);
  if (type === 'AVRO' && frame.isAvroJson)
    throw new PayloadError(
      "Avro's JSON encoding is not supported; set apicurio.registry.avro.encoding=BINARY in the producer",
    );
  if (type !== 'PROTOBUF') return { message: FIRST_MESSAGE, payload };
  if (frame.indexBytes !== undefined)
    return { message: (readMessageIndexes(frame.indexBytes) ?? failOnIndexes()).message, payload };
  const [indexed, named] = [readMessageIndexes(payload), readMessageName(payload)];
  const bare = mayBeMessage(payload)
    ? { message: frame.messageName ?? FIRST_MESSAGE, prefixLength: 0 }
    : null;
  if (named !== null || bare !== null)
    return { message: { candidates: [indexed, named, bare].filter((one) => one !== null) }, payload };
  const { message, prefixLength } = indexed ?? failOnIndexes();
  return { message, payload: payload.subarray(prefixLength) };
}

const mayBeMessage = (bytes: Buffer): boolean => bytes.length === 0 || bytes[0]! >= TAG_MIN;

function failOnIndexes(): never {
  throw new PayloadError(`the message indexes are truncated, negative or more than ${DEPTH_MAX}`);
}

/** Reads a count and that many indexes, all zigzag varints. A count of 0 is the first message. */
function readMessageIndexes(bytes: Buffer): { message: readonly number[]; prefixLength: number } | null {
  let at = 0;
  const readIndex = (): number | null => {
    for (let shift = 0, zigzag = 0; shift < 35 && at < bytes.length; shift += 7) {
      const byte = bytes[at++]!;
      zigzag += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return zigzag % 2 === 0 ? zigzag / 2 : null;
    }
    return null;
  };
  const count = readIndex();
  if (count === null || count > DEPTH_MAX) return null;
  const indexes: number[] = [];
  while (indexes.length < count) {
    const index = readIndex();
    if (index === null) return null;
    indexes.push(index);
  }
  return { message: count === 0 ? FIRST_MESSAGE : indexes, prefixLength: at };
}

/** Apicurio writes a length and a message whose field 1 is the name. Version 3 can write the indexes after that. */
export function readMessageName(bytes: Buffer): MessageCandidate | null {
  if (bytes[1] !== NAME_TAG) return null;
  const end = 1 + bytes[0]!;
  if (end > bytes.length || bytes[2] !== end - 3) return null;
  const [message, rest] = [bytes.toString('latin1', 3, end), bytes.subarray(end)];
  if (!/^\w+$/.test(message)) return null;
  const indexed = mayBeMessage(rest) ? null : readMessageIndexes(rest);
  return { message, prefixLength: end + (indexed?.prefixLength ?? 0) };
}

export function writeMessageIndexes(indexes: readonly number[]): number[] {
  if (indexes.length === 1 && indexes[0] === 0) return [0];
  const bytes: number[] = [];
  for (const index of [indexes.length, ...indexes]) {
    let zigzag = index * 2;
    for (; zigzag >= 0x80; zigzag >>>= 7) bytes.push((zigzag & 0x7f) | 0x80);
    bytes.push(zigzag);
  }
  return bytes;
}

/** Puts Confluent's prefix before a payload. `messageIndexes` is null except for Protobuf. */
export function frame(id: number, messageIndexes: readonly number[] | null, payload: Buffer): Buffer {
  const prefix = [MAGIC_ID, id >>> 24, (id >>> 16) & 0xff, (id >>> 8) & 0xff, id & 0xff];
  if (messageIndexes !== null) prefix.push(...writeMessageIndexes(messageIndexes));
  return Buffer.concat([Buffer.from(prefix), payload]);
}
