/** Matches the keys of a change topic against what a user has typed. */
import { unwrapJson } from '../../text/embedded-json';
import { columnsOf } from './change-event';
import type { ConnectSchema } from './connect-schema';
import { parseOrNull, textOf } from './json-fields';
import { ConnectJson } from './logical-values';
import { keyColumnsOf } from './table-records';

/** The text between commas. A quote protects commas only at the start of a value, unlike the one in O'Neil. */
const TERM = /(?:(?<=^|[\s,=:])(?:"(?:\\.|[^"\\]){0,1000}"|'(?:''|[^']){0,1000}')|[^,])+/g;
/** More than the columns of any database's primary key. A query with more commas is one value. */
const TERMS_MAX = 100;
const BASE64 = /^"(?:[a-z\d+/]{4}){0,50}(?:[a-z\d+/]{2}==|[a-z\d+/]{3}=)?"$/i;
const INTEGER = /^-?\d+$/;

const withoutZeros = (number: string): string => number.replace(/^(-?\d+)(?:(\.\d*[1-9])|\.)0*$/, '$1$2');

/** Reads the quotes of JSON and of SQL. */
function unquoted(text: string): string {
  if (/^'.*'$/s.test(text)) return text.slice(1, -1).replaceAll("''", "'");
  const node = text.startsWith('"') ? parseOrNull(Buffer.from(text)) : null;
  return node === null ? text : textOf(node);
}

/** A key without a schema has a number or base64 where its row shows a date, a time or a decimal. */
function possibleSchemasOf(text: string): ConnectSchema[] {
  if (/^-?\d+(?:\.\d+)?$/.test(text)) {
    const scale = String(text.split('.')[1]?.length ?? 0);
    return [{ name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale } }];
  }
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return [{ name: 'io.debezium.time.Date' }];
  if (!/\d\d:\d\d:\d\d/.test(text)) return [];
  const kind = text.includes('T') ? 'Timestamp' : 'Time';
  return ['', 'Micro', 'Nano'].map((unit) => ({ name: `io.debezium.time.${unit}${kind}` }));
}

function valueMatcher(typed: string): (json: string) => boolean {
  const text = unquoted(typed.replace(/^ObjectId\((.*)\)$/, '$1'));
  const [number, schemas, converter] = [withoutZeros(text), possibleSchemasOf(text), new ConnectJson()];
  const equals = (json: string): boolean =>
    json.startsWith('"') ? [text, typed].includes(JSON.parse(json)) : withoutZeros(json) === number;
  const encoding = schemas[0]?.parameters ? BASE64 : INTEGER;
  return (json) =>
    equals(json) ||
    (encoding.test(json) &&
      schemas.some((schema) => equals(String(converter.convert(Buffer.from(json), schema)))));
}

function termMatcher(term: string): (column: readonly [name: string, json: string]) => boolean {
  const at = term.search(term.includes('=') ? '=' : ':');
  const column = at < 0 ? null : term.slice(0, at).trim().toLowerCase();
  const [isTerm, isValue] = [valueMatcher(term), valueMatcher(term.slice(at + 1).trim())];
  return ([name, json]) => isTerm(json) || (name.toLowerCase() === column && isValue(json));
}

function termsOf(query: string, valuesMax?: number): string[] {
  const members = columnsOf(parseOrNull(Buffer.from(query), valuesMax));
  const terms =
    members === null
      ? (query.match(TERM) ?? [query]).map((term) => term.trim())
      : [...members].map((member) => member.join('='));
  return terms.length > TERMS_MAX ? [query] : terms;
}

/** Debezium's key for a MongoDB document has one column, `id`, with the JSON of the document's `_id` in a string. */
function documentIdColumns(json: string, valuesMax?: number): [name: string, json: string][] {
  const id = json.startsWith('"') ? unwrapJson(`id=${json}`).slice('id='.length) : json;
  const node = id === json ? undefined : parseOrNull(Buffer.from(id), valuesMax);
  return node === null ? [] : [['id', id], ['_id', id], ...(columnsOf(node, valuesMax) ?? [])];
}

/**
 * @param query  The key's JSON, or terms separated by commas, all of which must match. A term is `column=value`,
 * `column:value`, or the value of any column of the key.
 */
export function keyMatcher(query: string, valuesMax?: number): (key: Buffer) => boolean {
  // A value may contain commas, and a key that is a JSON string has its quotes in its bytes.
  const readings = [
    termsOf(query, valuesMax),
    [query],
    [JSON.stringify(query)],
    termsOf(unwrapJson(query), valuesMax),
  ].map((all) => all.map(termMatcher));
  return (key) => {
    const columns = [...keyColumnsOf(key, valuesMax)];
    if (columns.length === 1 && columns[0]![0] === 'id')
      columns.push(...documentIdColumns(columns[0]![1], valuesMax));
    return readings.some((matchers) => matchers.every((matches) => columns.some(matches)));
  };
}
