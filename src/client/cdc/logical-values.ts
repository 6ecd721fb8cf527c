/** Turns what Kafka Connect's converters write into readable JSON: without the schema, and with decimals and dates. */
import { InputError } from '../../text/encoding';
import { type JsonNode, JsonParser, jsonBytesOf, membersOf, plainValueOf } from '../../text/json-syntax';
import type { ConnectSchema } from './connect-schema';
import { fieldsOf, parseOrNull, textOf } from './json-fields';

const DECIMAL_SIZE_BYTES_MAX = 150;
const SCALE_MAX = 1_000;
/** With more zeros than this around its digits, a decimal gets an exponent, so that a record cannot grow without bound. */
const ZEROS_MAX = 20;
/** Each level copies its text, so deeper values stay as they are. */
const DEPTH_MAX = 16;
/** Fractional digits of a second, by the start of the type's name. */
export const precisions: Readonly<Record<string, number>> = { '': 3, Micro: 6, Nano: 9 };
/** What Debezium writes for PostgreSQL's infinite dates and timestamps: pairs of the future and the past. */
export const INFINITIES: Readonly<Record<string, readonly string[]>> = {
  Date: ['2146033979', '-2147472691'],
  Timestamp: ['9223372036854775807', '-9223372036854775808', '9223372036825200000', '-9223372036832400000'],
};

const ENVELOPE_START = /^\s*\{\s*"(?:schema|payload)"\s*:/;
const START_LENGTH = 32;
/** A topic has one schema for its keys and one for its values, and others after a change of its table. */
const HEADS_MAX = 4;
const HEAD_SIZE_BYTES_MAX = 64 * 1024;

/** Whether the bytes begin like the `{"schema": …, "payload": …}` of Connect's JSON converter. */
export const mayBeEnvelope = (bytes: Buffer, at = 0, length = bytes.length): boolean =>
  length > 0 && ENVELOPE_START.test(bytes.toString('latin1', at, at + Math.min(length, START_LENGTH)));

export class ConnectJson {
  /** Recent envelopes up to their payloads. Most of a record is its schema, which need not be parsed again. */
  #heads: { readonly bytes: Buffer; readonly schema: ConnectSchema | null }[] = [];
  readonly #readable = converterOf(logicalValue);
  #latest: { readonly json: Buffer; readonly schema: ConnectSchema | undefined } | null = null;

  /** @param valuesMax  JSON with more values is not read. */
  constructor(private readonly valuesMax = Number.POSITIVE_INFINITY) {}

  /** The readable payload of an envelope; null for other bytes. */
  unwrap(bytes: Buffer): Buffer | null {
    if (!mayBeEnvelope(bytes)) return null;
    const envelope = this.#afterKnownHead(bytes) ?? this.#parse(bytes);
    return envelope && this.#json(envelope.payload, envelope.schema ?? undefined);
  }

  /** Why `unwrap` may have refused an envelope. */
  exceedsLimit(bytes: Buffer): boolean {
    return (
      bytes.length > 2 * this.valuesMax && mayBeEnvelope(bytes) && parseOrNull(bytes, this.valuesMax) === null
    );
  }

  /** For JSON whose schema is elsewhere, as with Avro. null if it has too many values. */
  convert(json: Buffer, schema: ConnectSchema): Buffer | null {
    const root = parseOrNull(json, this.valuesMax);
    return root && this.#json(root, schema);
  }

  /** The schema of the latest result of `unwrap` or `convert`; undefined for any other bytes. */
  schemaOf(json: Buffer | null): ConnectSchema | undefined {
    return this.#latest?.json === json ? this.#latest.schema : undefined;
  }

  #json(node: JsonNode, schema: ConnectSchema | undefined): Buffer {
    this.#latest = { json: Buffer.from(this.#readable(node, schema)), schema };
    return this.#latest.json;
  }

  #afterKnownHead(bytes: Buffer) {
    const head = this.#heads.find((one) => one.bytes.equals(bytes.subarray(0, one.bytes.length)));
    if (head === undefined) return null;
    const parser = new JsonParser(bytes, true, 1, this.valuesMax);
    parser.at = head.bytes.length;
    try {
      const payload = parser.value();
      return parser.at === bytes.length - 1 && bytes.at(-1) === 0x7d
        ? { payload, schema: head.schema }
        : null;
    } catch (error) {
      if (error instanceof InputError) return null;
      throw error;
    }
  }

  #parse(bytes: Buffer) {
    const root = parseOrNull(bytes, this.valuesMax);
    const fields = fieldsOf(root);
    const [payload, node] = [fields.get('payload'), fields.get('schema')];
    if (root?.children.length !== 4 || !payload || (node?.kind !== 'object' && node?.kind !== 'null'))
      return null;
    const schema = plainValueOf(node) as ConnectSchema | null;
    if (node.start < payload.start && payload.start <= HEAD_SIZE_BYTES_MAX) {
      const head = { bytes: Buffer.from(bytes.subarray(0, payload.start)), schema };
      this.#heads = [head, ...this.#heads.slice(0, HEADS_MAX - 1)];
    }
    return { payload, schema };
  }
}

/**
 * Returns a function that gives JSON other text for the values of logical types. A record may have any JSON as its schema.
 *
 * @param convert  Gets each value whose schema has a name, unless it is null. It returns null to leave the value as it is.
 */
export function converterOf(convert: (node: JsonNode, schema: ConnectSchema) => string | null) {
  const fieldsByName = new WeakMap<object, ReadonlyMap<unknown, ConnectSchema>>();
  const converted = (node: JsonNode, schema: ConnectSchema | null | undefined, depth = 0): string => {
    if (depth > DEPTH_MAX) return jsonBytesOf(node).toString();
    const logical = schema?.name === undefined || node.kind === 'null' ? null : convert(node, schema);
    if (logical !== null) return logical;
    if (node.kind === 'array' && schema?.items)
      return `[${node.children.map((child) => converted(child, schema.items, depth + 1))}]`;
    if (node.kind === 'object' && schema?.values)
      return `{${membersOf(node).map(([name, value]) => `${jsonBytesOf(name)}:${converted(value, schema.values, depth + 1)}`)}}`;
    // A map whose keys are not strings is a list of pairs.
    if (node.kind === 'array' && schema?.values && node.children.every(({ kind }) => kind === 'array')) {
      const part = (child: JsonNode, at: number): string =>
        converted(child, at === 0 ? schema.keys : schema.values, depth + 1);
      return `[${node.children.map((pair) => `[${pair.children.map(part)}]`)}]`;
    }
    if (node.kind !== 'object' || !Array.isArray(schema?.fields)) return jsonBytesOf(node).toString();
    const fields =
      fieldsByName.get(schema) ??
      new Map(schema.fields.map((one: ConnectSchema | null) => [one?.field, one!]));
    fieldsByName.set(schema, fields);
    const members = membersOf(node).map(
      ([name, value]) => `${jsonBytesOf(name)}:${converted(value, fields.get(textOf(name)), depth + 1)}`,
    );
    return `{${members}}`;
  };
  return converted;
}

/** Such as `Decimal` or `MicroTimestamp`. Empty for a type that is neither Connect's nor Debezium's. */
export const logicalTypeOf = ({ name }: ConnectSchema): string =>
  /^(?:io\.debezium\.(?:time|data)|org\.apache\.kafka\.connect\.data)\.(\w+)$/.exec(
    typeof name === 'string' ? name : '',
  )?.[1] ?? '';

export const TIME_TYPE = /^(Micro|Nano|)(Date|Timestamp|Time)$/;

/** The readable JSON of a stored value; null if it is shown as it is stored. */
export function logicalValue(node: JsonNode, schema: ConnectSchema): string | null {
  const type = logicalTypeOf(schema);
  const bytesOf = (text: JsonNode | undefined): Buffer =>
    Buffer.from(textOf(text), schema.hasLatin1Bytes === true ? 'latin1' : 'base64');
  if (type === 'Decimal') return decimalOf(bytesOf(node), scaleOf(schema.parameters?.scale));
  if (type === 'VariableScaleDecimal') {
    const [value, scale] = [fieldsOf(node).get('value'), fieldsOf(node).get('scale')];
    return scale?.kind === 'number' ? decimalOf(bytesOf(value), Number(`${jsonBytesOf(scale)}`)) : null;
  }
  if (node.kind !== 'number') return null;
  const digits = jsonBytesOf(node).toString('latin1', 0, 21);
  const [, unit = '', kind] = TIME_TYPE.exec(type) ?? [];
  if (kind === undefined || !/^-?\d{1,19}$/.test(digits)) return null;
  const [count, precision] = [BigInt(digits), precisions[unit]!];
  if (INFINITIES[kind]?.includes(digits)) return count < 0n ? '"-infinity"' : '"infinity"';
  if (kind === 'Time') return `"${clockOf(count, precision)}"`;
  const perDay = kind === 'Date' ? 1n : 86_400n * 10n ** BigInt(precision);
  const time = ((count % perDay) + perDay) % perDay;
  const date = new Date(Number((count - time) / perDay) * 86_400_000);
  if (Number.isNaN(date.getTime())) return null;
  const [day] = date.toISOString().split('T');
  return kind === 'Date' ? `"${day}"` : `"${day}T${clockOf(time, precision)}"`;
}

/** PostgreSQL's times include 24:00:00, and MySQL's range from -838:59:59 to 838:59:59. */
function clockOf(count: bigint, precision: number): string {
  if (count < 0n) return `-${clockOf(-count, precision)}`;
  const perSecond = 10n ** BigInt(precision);
  const [seconds, fraction] = [count / perSecond, count % perSecond];
  const clock = [seconds / 3_600n, (seconds / 60n) % 60n, seconds % 60n]
    .map((part) => `${part}`.padStart(2, '0'))
    .join(':');
  return fraction === 0n ? clock : `${clock}.${`${fraction}`.padStart(precision, '0')}`;
}

/** @param bytes  A big-endian number in two's complement. */
function decimalOf(bytes: Buffer, scale: number): string | null {
  if (
    bytes.length === 0 ||
    bytes.length > DECIMAL_SIZE_BYTES_MAX ||
    !Number.isInteger(scale) ||
    Math.abs(scale) > SCALE_MAX
  )
    return null;
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`));
  if (Math.max(-scale, scale - `${unscaled}`.length) > ZEROS_MAX) return `${unscaled}e${-scale}`;
  if (scale <= 0) return `${unscaled * 10n ** BigInt(-scale)}`;
  const digits = `${unscaled < 0n ? -unscaled : unscaled}`.padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

export const scaleOf = (value: unknown): number =>
  typeof value === 'string' || typeof value === 'number' ? Number(value) : Number.NaN;
