/**
 * The payload of PushTelemetry (KIP-714): `MetricsData` of OpenTelemetry protocol 1, as protobuf. Kafka
 * clients send gauges and sums of single numbers; other kinds of data are skipped.
 */

export interface ClientMetric {
  readonly name: string;
  readonly kind: 'gauge' | 'sum';
  /** The value is the increase since the last push. */
  readonly isDelta: boolean;
  readonly value: number;
  /** Attributes of both the client and the data point. */
  readonly attributes: ReadonlyMap<string, string>;
}

export class ClientMetricsFormatError extends Error {
  override readonly name = 'ClientMetricsFormatError';
  readonly code = 'CLIENT_METRICS_FORMAT';
}

enum Wire {
  varint = 0,
  fixed64 = 1,
  bytes = 2,
  fixed32 = 5,
}

/** A varint of 64 bits. */
const VARINT_SIZE_BYTES_MAX = 10;
const DELTA = 1;

/** A cursor over the fields of one message. It allocates nothing for a field that is skipped. */
class Fields {
  #number = 0;
  #wire = 0;
  /** The value of the current field is `#bytes[#start, #at)`. */
  #start = 0;
  #at: number;
  readonly #bytes: Buffer;
  readonly #end: number;

  constructor(bytes: Buffer, start: number, end: number) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** Moves to the next field; false at the end of the message. */
  next(): boolean {
    if (this.#at === this.#end) return false;
    const tag = this.#varint();
    this.#number = Math.floor(tag / 8);
    this.#wire = tag % 8;
    this.#start = this.#at;
    if (this.#wire === Wire.varint) this.#varint();
    else if (this.#wire === Wire.bytes) this.#take(this.#varint());
    else if (this.#wire === Wire.fixed64) this.#take(8);
    else if (this.#wire === Wire.fixed32) this.#take(4);
    else throw new ClientMetricsFormatError(`a field has the unknown wire type ${this.#wire}`);
    return true;
  }

  /** As in protobuf, a field with another wire type than its declared one is an unknown field. */
  is(number: number, wire = Wire.bytes): boolean {
    return this.#number === number && this.#wire === wire;
  }

  /** Moves to the next string or message with this number; false if there is none. */
  find(number: number): boolean {
    while (this.next()) if (this.is(number)) return true;
    return false;
  }

  message(): Fields {
    return new Fields(this.#bytes, this.#start, this.#at);
  }

  text(): string {
    return this.#bytes.toString('utf8', this.#start, this.#at);
  }

  double(): number {
    return this.#bytes.readDoubleLE(this.#start);
  }

  integer(): bigint {
    if (this.#wire === Wire.fixed64) return this.#bytes.readBigInt64LE(this.#start);
    let value = 0n;
    for (let at = this.#at - 1; at >= this.#start; at--)
      value = (value << 7n) | BigInt(this.#bytes[at]! & 0x7f);
    return BigInt.asIntN(64, value);
  }

  /** Inexact above 2^53, which is beyond any valid tag or length. */
  #varint(): number {
    let value = 0;
    for (let count = 0, scale = 1; count < VARINT_SIZE_BYTES_MAX; count++, scale *= 128) {
      if (this.#at === this.#end) throw new ClientMetricsFormatError('a number is cut off');
      const byte = this.#bytes[this.#at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new ClientMetricsFormatError(`a varint is longer than ${VARINT_SIZE_BYTES_MAX} bytes`);
  }

  #take(sizeBytes: number): void {
    if (sizeBytes > this.#end - this.#at) throw new ClientMetricsFormatError('a field is cut off');
    this.#start = this.#at;
    this.#at += sizeBytes;
  }
}

/**
 * Yields the data points of the metrics for which `isWanted` is true. Each point gets a copy of the attributes of its
 * resource, so the output can be far larger than the input: the caller must stop at a limit.
 *
 * @throws ClientMetricsFormatError
 */
export function* decodeClientMetrics(
  bytes: Buffer,
  isWanted: (name: string) => boolean = () => true,
): Generator<ClientMetric> {
  for (const resources = new Fields(bytes, 0, bytes.length); resources.find(1);) {
    const common = new Map<string, string>();
    for (const resource = resources.message(); resource.find(1);)
      addAttributes(common, resource.message(), 1);
    for (const scopes = resources.message(); scopes.find(2);) {
      for (const metrics = scopes.message(); metrics.find(2);) {
        const names = metrics.message();
        if (!names.find(1)) continue;
        const name = names.text();
        if (isWanted(name)) yield* pointsOf(name, metrics.message(), common);
      }
    }
  }
}

function* pointsOf(
  name: string,
  metric: Fields,
  common: ReadonlyMap<string, string>,
): Generator<ClientMetric> {
  while (metric.next()) {
    const kind = metric.is(5) ? 'gauge' : metric.is(7) ? 'sum' : null;
    if (kind === null) continue;
    let isDelta = false;
    for (const data = metric.message(); kind === 'sum' && data.next();)
      if (data.is(2, Wire.varint)) isDelta = Number(data.integer()) === DELTA;
    for (const points = metric.message(); points.find(1);) {
      const attributes = new Map(common);
      addAttributes(attributes, points.message(), 7);
      yield { name, kind, isDelta, value: numberIn(points.message()), attributes };
    }
  }
}

function numberIn(point: Fields): number {
  while (point.next()) {
    if (point.is(4, Wire.fixed64)) return point.double();
    if (point.is(6, Wire.fixed64)) return Number(point.integer());
  }
  return 0;
}

function addAttributes(attributes: Map<string, string>, message: Fields, number: number): void {
  while (message.find(number)) {
    let key = '';
    let value = '';
    for (const pair = message.message(); pair.next();) {
      if (pair.is(1)) key = pair.text();
      else if (pair.is(2)) value = textOf(pair.message());
    }
    attributes.set(key, value);
  }
}

/** The text of a value of any type; '' for lists and maps. */
function textOf(value: Fields): string {
  while (value.next()) {
    if (value.is(1)) return value.text();
    if (value.is(2, Wire.varint)) return String(value.integer() === 1n);
    if (value.is(3, Wire.varint)) return String(value.integer());
    if (value.is(4, Wire.fixed64)) return String(value.double());
  }
  return '';
}
