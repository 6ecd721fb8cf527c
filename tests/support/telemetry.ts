/** Writes metrics as clients do: `MetricsData` of OpenTelemetry's protocol 1, as protobuf. */

const varint = (value: number): Buffer => {
  const bytes: number[] = [];
  for (let left = value; ; left = Math.floor(left / 128)) {
    if (left < 128) return Buffer.from([...bytes, left]);
    bytes.push((left % 128) | 128);
  }
};

export const message = (number: number, ...parts: readonly Buffer[]): Buffer => {
  const body = Buffer.concat(parts);
  return Buffer.concat([varint(number * 8 + 2), varint(body.length), body]);
};

const text = (number: number, value: string): Buffer => message(number, Buffer.from(value));

const attributes = (number: number, all: Readonly<Record<string, string>>): Buffer[] =>
  Object.entries(all).map(([key, value]) => message(number, text(1, key), message(2, text(1, value))));

const fixed = (number: number, write: (into: Buffer) => void): Buffer => {
  const bytes = Buffer.alloc(8);
  write(bytes);
  return Buffer.concat([varint(number * 8 + 1), bytes]);
};

export function metricsData(resource: Readonly<Record<string, string>>, metrics: readonly Buffer[]): Buffer {
  return message(1, message(1, ...attributes(1, resource)), message(2, ...metrics));
}

export function gauge(name: string, value: number, all: Readonly<Record<string, string>> = {}): Buffer {
  const point = message(
    1,
    fixed(4, (into) => into.writeDoubleLE(value)),
    ...attributes(7, all),
  );
  return message(2, text(1, name), message(5, point));
}

export function sum(name: string, value: bigint, kind: 'total' | 'delta'): Buffer {
  const point = message(
    1,
    fixed(6, (into) => into.writeBigInt64LE(value)),
  );
  const temporality = Buffer.concat([varint(2 * 8), varint(kind === 'delta' ? 1 : 2)]);
  return message(2, text(1, name), message(7, point, temporality, Buffer.from([3 * 8, 1])));
}
