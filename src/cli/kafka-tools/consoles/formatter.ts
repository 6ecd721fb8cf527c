/** How `kafka-console-consumer` prints a record. */

import { jsonFormats } from '../../../client/consume/coordinator-json';
import type { ReadRecord } from '../../../client/consume/reader';
import { deserializerOf } from '../java/deserializers';
import { JavaError } from '../java/errors';
import { textFormats } from './coordinator-text';
import type { Properties } from './properties';

export type Format = (record: ReadRecord) => Buffer;

/** @param warn  Called for a deserializer that is not supported. */
type Make = (properties: Properties, warn: (text: string) => void) => Format;

const CONSUMER = 'org.apache.kafka.tools.consumer';

const plainFormats: Readonly<Record<string, Make>> = {
  DefaultMessageFormatter: plainFormat,
  LoggingMessageFormatter: plainFormat,
  NoOpMessageFormatter: () => () => Buffer.alloc(0),
};

/** By class name. Kafka has moved its formatters several times. */
const formats: ReadonlyMap<string, Make> = new Map<string, Make>([
  ...Object.entries(plainFormats).flatMap(([name, make]) =>
    [CONSUMER, 'kafka.tools'].map((prefix) => [`${prefix}.${name}`, make] as const),
  ),
  ...Object.entries(jsonFormats).map(([name, format]) => {
    const prefix = name === 'ShareGroupStateMessageFormatter' ? `${CONSUMER}.group.share` : CONSUMER;
    return [`${prefix}.${name}`, () => format] as const;
  }),
  ...Object.entries(textFormats).flatMap(([name, format]) => {
    const owners = name.startsWith('Transaction')
      ? ['transaction.TransactionLog']
      : ['group.GroupMetadataManager', 'GroupMetadataManager'];
    return owners.map((owner) => [`kafka.coordinator.${owner}$${name}`, () => format] as const);
  }),
]);

/** @throws JavaError  for an unsupported class */
export function formatOf(className: string, ...rest: Parameters<Make>): Format {
  const make = formats.get(className);
  if (make !== undefined) return make(...rest);
  const supported = [...formats.keys()].filter((name) => name.startsWith(CONSUMER));
  throw new JavaError(
    'java.lang.ClassNotFoundException',
    `${className} is not supported by Pyralog. Supported formatters, in ${CONSUMER}: ${supported.map((name) => name.slice(CONSUMER.length + 1)).join(', ')}`,
  );
}

/** Fields in Kafka's order, separated by the key separator and terminated by the line separator. */
function plainFormat(...[properties, warn]: Parameters<Make>): Format {
  const text = (key: string, byDefault: string): Buffer => Buffer.from(properties.text(key) ?? byDefault);
  const separator = text('key.separator', '\t');
  const end = text('line.separator', '\n');
  const headerSeparator = text('headers.separator', ',');
  const nullText = text('null.literal', 'null');
  const reads = (what: string): ((bytes: Buffer | null) => Buffer) => {
    const className = properties.text(`${what}.deserializer`);
    const read = className === undefined ? null : deserializerOf(className);
    if (className !== undefined && read === null)
      warn(`Unable to instantiate a deserializer from ${className}`);
    return (bytes) => (bytes === null ? nullText : read === null ? bytes : Buffer.from(read(bytes)));
  };
  const [key, value, header] = [reads('key'), reads('value'), reads('headers')];

  const fields: ((record: ReadRecord) => Buffer)[] = [];
  const field = (what: string, print: (record: ReadRecord) => Buffer | string): void => {
    if (properties.isTrue(`print.${what}`)) fields.push((record) => Buffer.from(print(record)));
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
  if (properties.isTrue('print.value', true)) fields.push((record) => value(record.value));

  return (record) =>
    Buffer.concat(fields.flatMap((print, at) => [print(record), at === fields.length - 1 ? end : separator]));
}
