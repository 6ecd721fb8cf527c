/** Shows Debezium's change events as differences between two states of a row. */
import {
  type ChangeEvent,
  type Columns,
  changeEventOf,
  columnsOf,
  isUnavailable,
} from '../../../client/cdc/change-event';
import { parseOrNull } from '../../../client/cdc/json-fields';
import type { DataChange } from './api';

const EVENT_SIZE_BYTES_MAX = 256 * 1024;
const VALUE_LENGTH_MAX = 1_000;
const PLACEHOLDER = /^(?:null|false|""|\[\]|"?0(?:\.0+)?"?|"1970-01-01(?:T00:00:00(?:\.0+)?Z?)?")$/;

/** A key or value as the decoder returns it. */
interface Part {
  readonly bytes: Buffer;
}

export const eventIn = ({ bytes }: Part): ChangeEvent | null =>
  bytes.length > EVENT_SIZE_BYTES_MAX || !bytes.includes('"op"') || !bytes.includes('"source"')
    ? null
    : changeEventOf(parseOrNull(bytes));

/**
 * With PostgreSQL's default REPLICA IDENTITY, `before` has only the key. The other columns are absent, or in a
 * delete event they are null, or empty where the table allows no null.
 */
function hasOnlyKey({ after, before, connector, operation }: ChangeEvent, key: Columns | null): boolean {
  if (before === null || key === null || connector !== 'postgresql') return false;
  const others = [...before].filter(([name]) => !key.has(name));
  return operation === 'delete'
    ? others.every(([, value]) => PLACEHOLDER.test(value))
    : others.length === 0 && (after?.size ?? 0) > before.size;
}

/** Whether the previous record of its key would add to a change. */
export const lacksEarlierState = ({ comparedWith, operation }: DataChange): boolean =>
  comparedWith === 'nothing' && (operation === 'update' || operation === 'delete');

/** A long value becomes a string that ends in an ellipsis. */
export const shortJson = (json: string): string =>
  json.length > VALUE_LENGTH_MAX
    ? JSON.stringify(`${json.slice(json.startsWith('"') ? 1 : 0, VALUE_LENGTH_MAX)}…`)
    : json;

export const shortText = (text: string): string =>
  text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;

/** null if the value is no change event. @param previous  The value of the key's previous record. */
export function changeOf(
  key: Part | null,
  value: Part,
  previous: Part | null,
  fieldsMax: number,
): DataChange | null {
  const event = eventIn(value);
  if (event === null) return null;
  const { after, operation, table } = event;
  const keyColumns =
    key === null || key.bytes.length > EVENT_SIZE_BYTES_MAX ? null : columnsOf(parseOrNull(key.bytes));
  const own = hasOnlyKey(event, keyColumns) ? null : event.before;
  const earlier = own === null && previous !== null ? (eventIn(previous)?.after ?? null) : null;
  const before = own ?? earlier ?? (operation === 'delete' && event.before !== null ? keyColumns : null);
  const keyText = keyColumns
    ? [...keyColumns].map(([name, column]) => `${name}=${column}`).join(', ')
    : (key?.bytes.toString('utf8', 0, 4 * VALUE_LENGTH_MAX) ?? '');
  const fields = [...new Set([...(after?.keys() ?? []), ...(before?.keys() ?? [])])].map((name) => {
    const [old, current] = [before?.get(name), after?.get(name)];
    const isKnown =
      (before !== null || operation !== 'update') && !isUnavailable(old) && !isUnavailable(current);
    return {
      name: shortText(name),
      before: old === undefined ? null : shortJson(old),
      after: current === undefined ? null : shortJson(current),
      isChanged: isKnown && old !== current,
    };
  });
  if (fields.length > fieldsMax)
    fields.sort((left, right) => Number(right.isChanged) - Number(left.isChanged));
  return {
    operation,
    table: shortText(table),
    key: shortText(keyText),
    comparedWith: own !== null ? 'before' : earlier !== null ? 'previous-record' : 'nothing',
    fields: fields.slice(0, fieldsMax),
    ...(fields.length > fieldsMax ? { omittedFields: fields.length - fieldsMax } : {}),
  };
}
