/** `broker.test`: the controls, with records as JavaScript values instead of the JSON of the admin port. */
import { isAnyArrayBuffer, isDate } from 'node:util/types';
import { TestControlError, TestControls } from '../test-controls/controls';
import { checked } from '../test-controls/dispatch';
import type { Sent } from '../test-controls/records/send';
import type { RecordJson } from '../test-controls/records/topic-tail';

type Fields = Readonly<Record<string, unknown>>;
type TestRecord = ReturnType<typeof recordOf>;

export class EmbeddedControls extends TestControls {
  async send(topic: string, record: unknown): Promise<Sent> {
    const { headers, key, value, ...others } = fieldsOf(
      record,
      "send: expected a record, such as { value: 'a' }",
    );
    const listed = Object.entries(fieldsOf(headers ?? {}, 'send: headers: expected an object')).flatMap(
      ([name, values]) =>
        [values]
          .flat()
          .map((one) => ({ name, ...(isBytes(one) ? argumentOf('value', one) : { value: one }) })),
    );
    const data = { ...argumentOf('key', key), ...argumentOf('value', value) };
    const time = isDate(others.timestamp) ? { timestamp: others.timestamp.getTime() } : {};
    return this.sendRecord(checked('send', { ...others, ...time, ...data, topic, headers: listed }));
  }

  async waitForRecords(topic: string, options: unknown = {}): Promise<TestRecord[]> {
    const { where, ...others } = fieldsOf(options, 'waitForRecords: expected options, such as { count: 2 }');
    if (where !== undefined && typeof where !== 'function')
      throw new TestControlError('waitForRecords: where: expected a function');
    const { topic: name, ...wait } = checked('wait-for-records', { ...others, topic });
    const isMatch = (json: RecordJson): boolean => {
      const result = where === undefined || where(recordOf(json));
      if (typeof result?.then === 'function')
        throw new TestControlError('waitForRecords: where: expected a function that is not async');
      return Boolean(result);
    };
    return (await this.awaitRecords(name as string, wait, isMatch)).records.map(recordOf);
  }
}

/** Without the fields that are undefined. */
function fieldsOf(value: unknown, problem: string): Fields {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value)
    throw new TestControlError(problem);
  return Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined));
}

const isBytes = (value: unknown): value is ArrayBufferLike | ArrayBufferView =>
  isAnyArrayBuffer(value) || ArrayBuffer.isView(value);

const bufferOf = (bytes: ArrayBufferLike | ArrayBufferView): Buffer =>
  ArrayBuffer.isView(bytes)
    ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    : Buffer.from(bytes);

function argumentOf(name: string, value: unknown): Fields {
  if (value === undefined || value === null) return {};
  if (typeof value === 'string') return { [name]: value };
  if (isBytes(value)) return { [`${name}Base64`]: bufferOf(value).toString('base64') };
  try {
    return { [`${name}Json`]: JSON.stringify(value) };
  } catch (error) {
    throw new TestControlError(`send: ${name}: ${(error as Error).message}; pass the JSON as a string`);
  }
}

const dataOf = (text: string | null | undefined, base64: string | undefined): string | Uint8Array | null =>
  base64 === undefined ? text! : Buffer.from(base64, 'base64');

function recordOf({ headers, key, keyBase64, value, valueBase64, ...position }: RecordJson) {
  return {
    ...position,
    key: dataOf(key, keyBase64),
    value: dataOf(value, valueBase64),
    json: jsonOf(value),
    headers: Object.fromEntries(headers.map((one) => [one.name, dataOf(one.value, one.valueBase64)])),
  };
}

function jsonOf(text: string | null | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
}
