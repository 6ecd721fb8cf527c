/** Debezium's records as the page shows them. The API and the editor keep the JSON inside its strings. */
import { unwrapJson } from '../../../../text/embedded-json';
import type { DataChange, Payload, RecordRow } from '../../server/api';

/** In other records, JSON that is encoded twice may be the very mistake that the user looks for. */
const isFromDebezium = ({ change, headers, key, value }: RecordRow): boolean =>
  change !== undefined ||
  (value ?? key)?.format === 'connect-json' ||
  // The outbox router adds the header `id`.
  headers.some(({ name }) => name === 'id' || name.startsWith('__debezium.'));

function unwrappedPayload(payload: Payload | null): Payload | null {
  if (payload === null || !/^\s*["{[]/.test(payload.text)) return payload;
  const { format, members } = payload;
  // A single JSON string has the format `text`.
  const text = format === 'text' && !payload.text.startsWith('"') ? payload.text : unwrapJson(payload.text);
  return {
    ...payload,
    text,
    format: format === 'text' && text[0] !== payload.text[0] ? 'json' : format,
    ...(members && { members: members.map(([name, json]): [string, string] => [name, unwrapJson(json)]) }),
  };
}

const unwrappedChange = (change: DataChange): DataChange => ({
  ...change,
  key: unwrapJson(change.key),
  fields: change.fields.map(({ after, before, ...field }) => ({
    ...field,
    before: before && unwrapJson(before),
    after: after && unwrapJson(after),
  })),
});

export function unwrapped(row: RecordRow): RecordRow {
  if (!isFromDebezium(row)) return row;
  const { change, key, value } = row;
  return {
    ...row,
    key: unwrappedPayload(key),
    value: unwrappedPayload(value),
    ...(change && { change: unwrappedChange(change) }),
  };
}
