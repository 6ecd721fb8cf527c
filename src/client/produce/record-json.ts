/** Records as JSON objects: what `consume --json`, `kcat -J` and `rpk topic consume` print, and what people write. */
import { isUtf8 } from 'node:buffer';
import type { NewHeader } from '../../../protocol/batch';
import { framingInHeaders } from '../../schema/frame-writer';
import type { Side } from '../../schema/framing';
import { NOT_UTF8 } from '../../text/encoding';
import { EXPECTED_FRAMING, type Framing, isFraming } from '../../text/framing-names';
import { type JsonNode, jsonBytesOf, knownText, membersOf, stringBytesOf } from '../../text/json-syntax';
import { printable } from '../../text/printable';
import { parseTimestamp, wrongUnitOf } from '../../text/time';
import type { ProducedRecord } from './producer';

export type Fields = ReadonlyMap<string, JsonNode>;

export interface JsonRecord extends ProducedRecord {
  readonly partition: number | null;
  /** Its offset in the topic that it was read from. */
  readonly offset: number | null;
}

/** Reports something that is read as written, but is probably not what was meant. */
export type Warn = (kind: string, message: string) => void;

/** Their JSON is stored as it is, so a parser need not keep its parts. */
export const dataFields: readonly string[] = ['key', 'value', 'payload'];

export const recordFields: readonly string[] = [
  'topic',
  'partition',
  'offset',
  'timestamp',
  'key',
  'keyBase64',
  'value',
  'valueBase64',
  'headers',
];
/** What a decoded record may say about its stored form. */
export const framingFields: readonly string[] = ['keyFraming', 'valueFraming', 'keyMessage', 'valueMessage'];
/** kcat's names for the timestamp and the value, and what it prints about the source. */
const kcatFields: readonly string[] = ['ts', 'payload', 'tstype', 'broker'];
const otherFields: readonly string[] = [...kcatFields, ...framingFields];
const headerFields: readonly string[] = ['name', 'key', 'value', 'valueBase64'];

/** @throws for another value than an object, and for a repeated field. */
export function fieldsOf(node: JsonNode): Fields {
  if (node.kind !== 'object') throw new Error('expected an object');
  const fields = new Map<string, JsonNode>();
  const { children } = node;
  for (let at = 0; at < children.length; at += 2) {
    const name = knownText(children[at]!, recordFields) ?? textOf('a field name', children[at]!);
    if (fields.has(name)) throw new Error(`${printable(name)}: the field occurs twice`);
    fields.set(name, children[at + 1]!);
  }
  return fields;
}

/** Besides records, seed files describe topics and the offsets of groups. */
export function subjectOf(fields: Fields): 'record' | 'topic' | 'offset' {
  if (fields.has('group')) return 'offset';
  const hasData = ['value', 'valueBase64', 'payload', 'key', 'keyBase64'].some((name) => fields.has(name));
  return hasData || !fields.has('topic') ? 'record' : 'topic';
}

/** @param others  Fields that are allowed, but that the message does not suggest. */
export function expectFields(fields: Fields, known: readonly string[], others: readonly string[] = []): void {
  for (const name of fields.keys()) {
    if (!known.includes(name) && !others.includes(name))
      throw new Error(`${printable(name)}: unknown field; expected ${known.join(', ')}`);
  }
}

/** The content of a string that must be text, such as a name. */
export function textOf(what: string, node: JsonNode): string {
  if (node.isVerbatim) return node.source.toString('latin1', node.start + 1, node.end - 1);
  const bytes = stringBytesOf(node);
  const text = bytes.toString();
  if (text.includes('\ufffd') && !isUtf8(bytes)) throw new Error(`${what} is ${NOT_UTF8}: save it as UTF-8`);
  return text;
}

/** The error for a field that is missing or has a wrong value. */
export function unexpected(name: string, expected: string, node: JsonNode | undefined): Error {
  const found = node === undefined ? '' : `, not ${printable(jsonBytesOf(node).toString('utf8', 0, 80))}`;
  return new Error(`${printable(name)}: expected ${expected}${found}`);
}

/** A number, also in a string as kafkajs prints offsets and timestamps. NaN for anything else. */
export function numberOf({ end, kind, source, start }: JsonNode): number {
  const text = source.toString('latin1', start, end);
  return kind === 'number' ? Number(text) : /^"-?\d+"$/.test(text) ? Number(text.slice(1, -1)) : Number.NaN;
}

/** @throws with the name of the field. */
export function recordOf(fields: Fields, nowMs: number, warn: Warn): JsonRecord {
  expectFields(fields, recordFields, otherFields);
  const offset = positionIn(fields, 'offset');
  const record = {
    timestamp: timestampIn(fields, offset !== null, warn) ?? nowMs,
    partition: positionIn(fields, 'partition'),
    offset,
    key: bytesIn(fields, ['key', 'keyBase64']),
    value: bytesIn(fields, ['value', 'valueBase64', 'payload']),
    headers: headersIn(fields),
  };
  for (const [name, { end, isVerbatim, source, start }] of fields) {
    if (isVerbatim || isUtf8(source.subarray(start, end))) continue;
    warn(
      'encoding',
      `${name} is ${NOT_UTF8}; its bytes are stored unchanged. If it is text, save it as UTF-8`,
    );
  }
  return record;
}

/** @throws for an unknown framing. */
export function framingIn(fields: Fields, side: Side): Framing | null {
  const name = side === 'key' ? 'keyFraming' : 'valueFraming';
  const node = fields.get(name);
  if (node === undefined || node.kind === 'null') return null;
  const text = node.kind === 'string' ? textOf(name, node) : '';
  if (isFraming(text)) return text;
  throw unexpected(name, EXPECTED_FRAMING, node);
}

export function messageIn(fields: Fields, side: Side): string | null {
  const name = `${side}Message`;
  const node = fields.get(name);
  if (node === undefined || node.kind === 'null') return null;
  if (node.kind === 'string') return textOf(name, node);
  throw unexpected(name, 'the name of a Protobuf message', node);
}

/** Whether a key or value is written as JSON. The stored form of a record has only strings. */
export const isJsonIn = (fields: Fields, side: Side): boolean =>
  !['null', 'string'].includes(fields.get(side)?.kind ?? 'null');

/** Whether the record itself shows that its key or value has been decoded with a schema. */
export const isDecodedIn = (fields: Fields, { headers = [] }: ProducedRecord, side: Side): boolean =>
  fields.has(side) &&
  (framingIn(fields, side) !== null || (isJsonIn(fields, side) && framingInHeaders(headers, side) !== null));

/** The one of these fields that is set to something other than null. */
function oneOf(fields: Fields, names: readonly string[]): string | undefined {
  let found: string | undefined;
  for (const name of names) {
    if ((fields.get(name)?.kind ?? 'null') === 'null') continue;
    if (found !== undefined) throw new Error(`${found} and ${name}: set only one of them`);
    found = name;
  }
  return found;
}

function positionIn(fields: Fields, name: string): number | null {
  const node = fields.get(name);
  if (node === undefined || node.kind === 'null') return null;
  const number = numberOf(node);
  if (Number.isSafeInteger(number) && number >= 0) return number;
  // Kafka's value for an unknown offset.
  if (name === 'offset' && number === -1) return null;
  throw unexpected(name, 'a whole number of at least 0', node);
}

/** A string gives its content, and any other value its JSON. */
function bytesOf(node: JsonNode): Buffer | null {
  return node.kind === 'null' ? null : node.kind === 'string' ? stringBytesOf(node) : jsonBytesOf(node);
}

function bytesIn(fields: Fields, names: readonly string[]): Buffer | null {
  const name = oneOf(fields, names);
  if (name === undefined) return null;
  const node = fields.get(name)!;
  if (!name.endsWith('Base64')) return bytesOf(node);
  const encoded = node.kind === 'string' ? stringBytesOf(node).toString('latin1') : '?';
  const digits = /^([A-Za-z0-9+/]*)={0,2}$/.exec(encoded)?.[1];
  if (digits === undefined || digits.length % 4 === 1) throw unexpected(name, 'base64', node);
  return Buffer.from(digits, 'base64');
}

/** @param isCopy  The record comes from a topic, so its timestamp is what a broker had, however unlikely. */
function timestampIn(fields: Fields, isCopy: boolean, warn: Warn): number | null {
  const name = oneOf(fields, ['timestamp', 'ts']);
  if (name === undefined) return null;
  const node = fields.get(name)!;
  const expected = 'Unix milliseconds, or a time with its zone';
  const timestamp = numberOf(node);
  if (node.kind === 'string' && Number.isNaN(timestamp)) {
    const parsed = parseTimestamp(stringBytesOf(node).toString());
    if (typeof parsed === 'number') return parsed;
    throw new Error(`${name}: expected ${expected}, but ${parsed.problem}`);
  }
  const unit = wrongUnitOf(timestamp);
  if (unit !== null) {
    const problem = `${name}: ${timestamp} looks like ${unit}, but timestamps are Unix milliseconds`;
    if (!isCopy || !Number.isSafeInteger(timestamp))
      throw new Error(`${problem}: convert it, or write a time such as "2026-05-01T12:00:00Z"`);
    warn('timestamp', `${problem}; it is stored unchanged`);
  }
  if (Number.isSafeInteger(timestamp)) return timestamp;
  throw unexpected(name, expected, node);
}

function headersIn(fields: Fields): readonly NewHeader[] {
  const node = fields.get('headers');
  if (node === undefined || node.kind === 'null') return [];
  const { children, kind } = node;
  // kcat prints names and values in turn. In other lines, a list of strings could as well be `name=value` pairs.
  const isInTurn = fields.has('payload') && children[0]?.kind === 'string' && children.length % 2 === 0;
  if (kind === 'object' || isInTurn)
    return membersOf(node).map(([name, value]) => header(name, bytesOf(value)));
  const expected =
    'an object such as {"source":"shop"}, or a list such as [{"name":"source","value":"shop"}]';
  if (kind !== 'array') throw unexpected('headers', expected, node);
  return children.map((child) => {
    if (child.kind === 'array' && child.children.length === 2)
      return header(child.children[0], bytesOf(child.children[1]!));
    if (child.kind !== 'object') throw unexpected('headers', expected, node);
    const own = fieldsOf(child);
    const name = oneOf(own, ['name', 'key']);
    if (name === undefined || [...own.keys()].some((field) => !headerFields.includes(field)))
      throw unexpected('headers', expected, node);
    return header(own.get(name), bytesIn(own, ['value', 'valueBase64']));
  });
}

function header(name: JsonNode | undefined, value: Buffer | null): NewHeader {
  if (name?.kind !== 'string') throw unexpected('headers', 'a string as the name of a header', name);
  return { key: textOf('the name of a header', name), value };
}

/** The bytes of a record's key, value and headers. */
export function dataSizeOf({ headers = [], key, value }: ProducedRecord): number {
  const ofHeaders = headers.reduce((sum, one) => sum + one.key.length + (one.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + ofHeaders;
}
