/** Reads Debezium's change events, with or without the `schema` of Kafka Connect's JSON converter. */
import { type JsonNode, jsonBytesOf, membersOf, parseJson, plainValueOf } from '../../../text/json-syntax';
import type { DataChange } from './api';
import type { ConnectSchema } from './connect-schema';

const EVENT_SIZE_BYTES_MAX = 256 * 1024;
const VALUE_LENGTH_MAX = 1_000;
const DECIMAL_SIZE_BYTES_MAX = 150;
const SCALE_MAX = 1_000;
/** PostgreSQL does not send a large value that has not changed. */
const UNAVAILABLE = '"__debezium_unavailable_value"';
const PLACEHOLDER = /^(?:null|false|""|\[\]|"?0(?:\.0+)?"?|"1970-01-01(?:T00:00:00(?:\.0+)?Z?)?")$/;

const operations: ReadonlyMap<string, DataChange['operation']> = new Map([
  ['c', 'create'],
  ['u', 'update'],
  ['d', 'delete'],
  ['r', 'snapshot'],
  ['t', 'truncate'],
  ['m', 'message'],
]);

/** Fractional digits of a second, by the start of the type's name. */
const precisions: Readonly<Record<string, number>> = { '': 3, Micro: 6, Nano: 9 };

/** A key or value as JSON, with the schema if that is not in the JSON. */
export interface Part {
  readonly bytes: Buffer;
  readonly connectSchema?: ConnectSchema | undefined;
}

type Columns = ReadonlyMap<string, string>;
type Fields = ReadonlyMap<string, JsonNode>;

const fieldsOf = (node: JsonNode | undefined): Fields =>
  new Map(
    node?.kind === 'object'
      ? membersOf(node).map(([name, value]) => [plainValueOf(name) as string, value])
      : [],
  );

const textOf = (node: JsonNode | undefined): string =>
  node?.kind === 'string' ? (plainValueOf(node) as string) : '';

function unwrap({ bytes, connectSchema }: Part): { payload: JsonNode; schema: ConnectSchema | undefined } {
  const root = parseJson(bytes);
  const fields = fieldsOf(root);
  const [payload, schema] = [fields.get('payload'), fields.get('schema')];
  return payload && schema
    ? { payload, schema: (plainValueOf(schema) ?? undefined) as ConnectSchema | undefined }
    : { payload: root, schema: connectSchema };
}

/** The columns as JSON; null if the node is not a row. MongoDB's rows are JSON in a string. */
function columnsOf(node: JsonNode | undefined, schema: ConnectSchema | undefined): Columns | null {
  const row = textOf(node).startsWith('{') ? parseJson(Buffer.from(textOf(node))) : node;
  if (row?.kind !== 'object') return null;
  const schemas = new Map(schema?.fields?.map((one) => [one.field, one]));
  return new Map(
    [...fieldsOf(row)].map(([name, value]) => [
      name,
      logicalValue(value, schemas.get(name)) ?? jsonBytesOf(value).toString(),
    ]),
  );
}

function logicalValue(node: JsonNode, schema: ConnectSchema | undefined): string | null {
  const type =
    /^(?:io\.debezium\.(?:time|data)|org\.apache\.kafka\.connect\.data)\.(\w+)$/.exec(
      schema?.name ?? '',
    )?.[1] ?? '';
  const bytesOf = (text: JsonNode | undefined): Buffer =>
    Buffer.from(textOf(text), schema!.hasLatin1Bytes === true ? 'latin1' : 'base64');
  if (type === 'Decimal') return decimalOf(bytesOf(node), Number(schema!.parameters?.scale));
  if (type === 'VariableScaleDecimal' && node.kind === 'object')
    return decimalOf(bytesOf(fieldsOf(node).get('value')), (plainValueOf(node) as { scale: number }).scale);
  const digits = jsonBytesOf(node).toString('latin1', 0, 21);
  const [, unit = '', kind] = /^(Micro|Nano|)(Date|Timestamp|Time)$/.exec(type) ?? [];
  if (kind === undefined || !/^-?\d{1,19}$/.test(digits)) return null;
  const perSecond = 10n ** BigInt(precisions[unit]!);
  const value = BigInt(digits) * (kind === 'Date' ? 86_400n * perSecond : 1n);
  const fraction = ((value % perSecond) + perSecond) % perSecond;
  const date = new Date(Number((value - fraction) / perSecond) * 1000);
  if (Number.isNaN(date.getTime())) return null;
  const [day, time] = date.toISOString().slice(0, -5).split('T');
  const clock = `${time}${fraction === 0n ? '' : `.${`${fraction}`.padStart(precisions[unit]!, '0')}`}`;
  if (kind === 'Time') return day === '1970-01-01' ? `"${clock}"` : null;
  return kind === 'Date' ? `"${day}"` : `"${day}T${clock}"`;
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
  if (scale <= 0) return `${unscaled * 10n ** BigInt(-scale)}`;
  const digits = `${unscaled < 0n ? -unscaled : unscaled}`.padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

function eventOf(value: Part) {
  const { payload, schema } = unwrap(value);
  const fields = fieldsOf(payload);
  const side = (name: string) =>
    columnsOf(
      fields.get(name),
      schema?.fields?.find(({ field }) => field === name),
    );
  return {
    operation: operations.get(textOf(fields.get('op'))),
    source: fieldsOf(fields.get('source')),
    before: side('before'),
    after: side('after'),
  };
}

function keyColumnsOf(key: Part | null): Columns | null {
  if (key === null || key.bytes.length > EVENT_SIZE_BYTES_MAX) return null;
  return orNull(() => {
    const { payload, schema } = unwrap(key);
    return columnsOf(payload, schema);
  });
}

/**
 * With PostgreSQL's default REPLICA IDENTITY, `before` has only the key. The other columns are absent, or in a
 * delete event they are null, or empty where the table allows no null.
 */
function hasOnlyKey(
  { after, before, operation, source }: ReturnType<typeof eventOf>,
  key: Columns | null,
): boolean {
  if (before === null || key === null || textOf(source.get('connector')) !== 'postgresql') return false;
  const others = [...before].filter(([name]) => !key.has(name));
  return operation === 'delete'
    ? others.every(([, value]) => PLACEHOLDER.test(value))
    : others.length === 0 && (after?.size ?? 0) > before.size;
}

/** Whether the previous record of its key would add to a change. */
export const lacksEarlierState = ({ comparedWith, operation }: DataChange): boolean =>
  comparedWith === 'nothing' && (operation === 'update' || operation === 'delete');

/** A record may hold anything, and what does not have the expected form is no change event. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

/** null if the value is no change event. @param previous  The value of the key's previous record. */
export function changeOf(
  key: Part | null,
  value: Part,
  previous: Part | null,
  fieldsMax: number,
): DataChange | null {
  const { bytes } = value;
  if (bytes.length > EVENT_SIZE_BYTES_MAX || !bytes.includes('"op"') || !bytes.includes('"source"'))
    return null;
  const event = orNull(() => eventOf(value));
  if (event?.operation === undefined || event.source.size === 0) return null;
  const { after, operation, source } = event;
  const keyColumns = keyColumnsOf(key);
  const own = hasOnlyKey(event, keyColumns) ? null : event.before;
  const earlier =
    own === null && previous !== null && previous.bytes.length <= EVENT_SIZE_BYTES_MAX
      ? orNull(() => eventOf(previous).after)
      : null;
  const before = own ?? earlier ?? (operation === 'delete' && event.before !== null ? keyColumns : null);
  const keyText = keyColumns
    ? [...keyColumns].map(([name, column]) => `${name}=${column}`).join(', ')
    : (key?.bytes.toString('utf8', 0, VALUE_LENGTH_MAX) ?? '');
  const short = (text: string | undefined): string | null =>
    text === undefined
      ? null
      : text.length > VALUE_LENGTH_MAX
        ? JSON.stringify(`${text.slice(1, VALUE_LENGTH_MAX)}…`)
        : text;
  const fields = [...new Set([...(after?.keys() ?? []), ...(before?.keys() ?? [])])].map((name) => {
    const [old, current] = [before?.get(name), after?.get(name)];
    const isKnown =
      (before !== null || operation !== 'update') && old !== UNAVAILABLE && current !== UNAVAILABLE;
    return {
      name: name.slice(0, VALUE_LENGTH_MAX),
      before: short(old),
      after: short(current),
      isChanged: isKnown && old !== current,
    };
  });
  if (fields.length > fieldsMax)
    fields.sort((left, right) => Number(right.isChanged) - Number(left.isChanged));
  const part = (...names: string[]): string =>
    names.map((name) => textOf(source.get(name))).find(Boolean) ?? '';
  return {
    operation,
    table: [part('schema', 'db'), part('table', 'collection')]
      .filter(Boolean)
      .join('.')
      .slice(0, VALUE_LENGTH_MAX),
    key: keyText.slice(0, VALUE_LENGTH_MAX),
    comparedWith: own !== null ? 'before' : earlier !== null ? 'previous-record' : 'nothing',
    fields: fields.slice(0, fieldsMax),
  };
}
