/** Records as `consume --json` prints them. */
import type { ProducedRecord } from './producer';

const fields: ReadonlySet<string> = new Set([
  'topic',
  'partition',
  'offset',
  'timestamp',
  'key',
  'keyBase64',
  'value',
  'valueBase64',
  'headers',
]);

/** Whether a line is an object with a value and only record fields. Other JSON is treated as text. */
export function isRecordJson(line: Buffer): boolean {
  if (line[0] !== 0x7b) return false;
  try {
    const object = JSON.parse(line.toString()) as Record<string, unknown>;
    const isText = object.value === null || typeof (object.value ?? object.valueBase64) === 'string';
    return isText && Object.keys(object).every((name) => fields.has(name));
  } catch {
    return false;
  }
}

/** `topic` and `offset` are those of the source, and have no meaning here. */
export function recordOfJson(json: unknown, nowMs: number): ProducedRecord {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new Error('expected an object');
  const object = json as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(object).find((name) => !fields.has(name));
  if (unknown !== undefined) throw new Error(`unknown field ${unknown}`);
  const { headers = [], partition = null, timestamp = nowMs } = object;
  if (partition !== null && !isCount(partition)) throw new Error('partition must be an integer');
  if (!Number.isSafeInteger(timestamp)) throw new Error('timestamp must be an integer');
  if (!Array.isArray(headers)) throw new Error('headers must be an array');
  return {
    timestamp: timestamp as number,
    partition,
    key: bytesOfJson('key', object),
    value: bytesOfJson('value', object),
    headers: (headers as readonly Readonly<Record<string, unknown>>[]).map((header) => {
      if (typeof header?.name !== 'string') throw new Error('a header has no name');
      return { key: header.name, value: bytesOfJson('value', header) };
    }),
  };
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

function bytesOfJson(name: string, object: Readonly<Record<string, unknown>>): Buffer | null {
  const encoded = object[`${name}Base64`];
  if (encoded !== undefined) {
    if (typeof encoded !== 'string' || !/^[A-Za-z0-9+/]*={0,2}$/.test(encoded))
      throw new Error(`${name}Base64 is not valid base64`);
    return Buffer.from(encoded, 'base64');
  }
  const text = object[name] ?? null;
  if (text !== null && typeof text !== 'string') throw new Error(`${name} must be a string`);
  return text === null ? null : Buffer.from(text);
}
