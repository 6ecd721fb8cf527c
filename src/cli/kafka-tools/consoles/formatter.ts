/** How `kafka-console-consumer` prints a record. */
import type { ReadRecord } from '../../../client/reader';
import { deserializerOf } from '../java/deserializers';
import { JavaError } from '../java/errors';

export type Format = (record: ReadRecord) => Buffer;

/** @param warn  Called for ignored properties. */
type Make = (properties: ReadonlyMap<string, string>, warn: (text: string) => void) => Format;

const formats: Readonly<Record<string, Make>> = {
  DefaultMessageFormatter: plainFormat,
  LoggingMessageFormatter: plainFormat,
  NoOpMessageFormatter: () => () => Buffer.alloc(0),
};

/** @throws JavaError  for an unsupported class */
export function formatOf(
  className: string,
  properties: ReadonlyMap<string, string>,
  warn: (text: string) => void,
): Format {
  const [, name] = /^(?:org\.apache\.kafka\.tools\.consumer|kafka\.tools)\.(\w+)$/.exec(className) ?? [];
  if (name === undefined || !Object.hasOwn(formats, name))
    throw new JavaError(
      'java.lang.ClassNotFoundException',
      `${className} is not supported by Pyralog. Supported formatters: ${Object.keys(formats).join(', ')}`,
    );
  return formats[name]!(properties, warn);
}

/** Fields in Kafka's order, separated by the key separator and terminated by the line separator. */
function plainFormat(...[properties, warn]: Parameters<Make>): Format {
  const prints = (what: string): boolean => properties.get(`print.${what}`)?.trim().toLowerCase() === 'true';
  const text = (key: string, byDefault: string): Buffer => Buffer.from(properties.get(key) ?? byDefault);
  const separator = text('key.separator', '\t');
  const end = text('line.separator', '\n');
  const headerSeparator = text('headers.separator', ',');
  const nullText = text('null.literal', 'null');
  const reads = (what: string): ((bytes: Buffer | null) => Buffer) => {
    const className = properties.get(`${what}.deserializer`);
    const read = className === undefined ? null : deserializerOf(className);
    if (className !== undefined && read === null)
      warn(`Unable to instantiate a deserializer from ${className}`);
    return (bytes) => (bytes === null ? nullText : read === null ? bytes : Buffer.from(read(bytes)));
  };
  const [key, value, header] = [reads('key'), reads('value'), reads('headers')];

  const fields: ((record: ReadRecord) => Buffer)[] = [];
  const field = (what: string, print: (record: ReadRecord) => Buffer | string): void => {
    if (prints(what)) fields.push((record) => Buffer.from(print(record)));
  };
  field(
    'timestamp',
    ({ isAppendTime, timestamp }) => `${isAppendTime ? 'LogAppendTime' : 'CreateTime'}:${timestamp}`,
  );
  field('partition', ({ partition }) => `Partition:${partition}`);
  field('offset', ({ offset }) => `Offset:${offset}`);
  field('delivery', () => 'Delivery:NOT_PRESENT');
  // Kafka's tool never prints an epoch either.
  field('epoch', () => 'Epoch:NOT_PRESENT');
  field('headers', ({ headers }) => {
    if (headers.length === 0) return 'NO_HEADERS';
    const parts = headers.flatMap((one) => [headerSeparator, Buffer.from(`${one.key}:`), header(one.value)]);
    return Buffer.concat(parts.slice(1));
  });
  field('key', (record) => key(record.key));
  if (!properties.has('print.value') || prints('value')) fields.push((record) => value(record.value));

  return (record) =>
    Buffer.concat(fields.flatMap((print, at) => [print(record), at === fields.length - 1 ? end : separator]));
}
