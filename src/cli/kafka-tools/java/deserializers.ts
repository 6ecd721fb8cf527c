/** Formats numeric and other keys and values as Java prints them. */

type Deserialize = (bytes: Buffer) => string;

const sized =
  (sizeBytes: number, read: Deserialize): Deserialize =>
  (bytes) => {
    if (bytes.length !== sizeBytes)
      throw new RangeError(`Size of data received by the deserializer is not ${sizeBytes}`);
    return read(bytes);
  };

/** By the last part of the class name. */
const deserializers: Readonly<Record<string, Deserialize>> = {
  StringDeserializer: (bytes) => bytes.toString(),
  ByteArrayDeserializer: (bytes) => bytes.toString(),
  ByteBufferDeserializer: (bytes) => bytes.toString(),
  BytesDeserializer: bytesText,
  ShortDeserializer: sized(2, (bytes) => String(bytes.readInt16BE())),
  IntegerDeserializer: sized(4, (bytes) => String(bytes.readInt32BE())),
  LongDeserializer: sized(8, (bytes) => String(bytes.readBigInt64BE())),
  FloatDeserializer: sized(4, (bytes) => floatText(bytes.readFloatBE())),
  DoubleDeserializer: sized(8, (bytes) => doubleText(bytes.readDoubleBE())),
  BooleanDeserializer: sized(1, (bytes) => String(bytes[0] !== 0)),
  UUIDDeserializer: (bytes) => bytes.toString(),
};

/** null: the class is not supported. */
export function deserializerOf(className: string): Deserialize | null {
  const [, name] = /^(?:org\.apache\.kafka\.common\.serialization\.)?(\w+)$/.exec(className) ?? [];
  return name !== undefined && Object.hasOwn(deserializers, name) ? deserializers[name]! : null;
}

/** Printable characters as they are, others as `\xHH`. */
function bytesText(bytes: Buffer): string {
  return [...bytes]
    .map((byte) =>
      byte >= 32 && byte <= 126 && byte !== 92
        ? String.fromCharCode(byte)
        : `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`,
    )
    .join('');
}

/** Java writes `1.0` and `1.0E10`. */
export function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  if (size !== 0 && (size < 1e-3 || size >= 1e7)) {
    const [digits, exponent] = value.toExponential().split('e') as [string, string];
    return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(exponent)}`;
  }
  const text = Object.is(value, -0) ? '-0' : String(value);
  return text.includes('.') ? text : `${text}.0`;
}

/** The shortest digits that round-trip as a 32-bit float. */
function floatText(value: number): string {
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return doubleText(short);
  }
  return doubleText(value);
}
