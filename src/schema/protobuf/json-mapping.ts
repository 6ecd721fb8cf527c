/**
 * Adjusts the library's JSON mapping where it is not exact: 64-bit integers that are given as numbers, the digits of
 * floats, and, in the readable style, Confluent's decimals. It also converts rows.
 */
import {
  type DescField,
  type DescMessage,
  type JsonValue as LibraryJson,
  type Registry,
  ScalarType,
} from '@bufbuild/protobuf';
import { printedLengthOf } from '../../text/json-size';
import { type Budget, checkDepth, DEPTH_MAX } from '../budget';
import { PayloadError } from '../errors';
import type { JsonStyle } from '../format';
import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, withCommas } from '../json';
import { shortestFloat } from './literals';
import { columnNameOf, isDebeziumDecimal, ROW_TIMES } from './rows';

const TYPE_URL_PREFIX = 'type.googleapis.com/';
const DECIMAL = 'confluent.type.Decimal';
/** Converting between digits and bytes takes quadratic time. */
const DECIMAL_DIGITS_MAX = 1000;
const { FIXED64, FLOAT, INT64, SFIXED64, SINT64, UINT64 } = ScalarType;
const LONGS: ReadonlySet<ScalarType> = new Set([INT64, UINT64, SINT64, FIXED64, SFIXED64]);
const WRAPPERS: ReadonlyMap<string, ScalarType> = new Map([
  ['google.protobuf.Int64Value', INT64],
  ['google.protobuf.UInt64Value', UINT64],
  ['google.protobuf.FloatValue', FLOAT],
]);

type Members = Record<string, unknown>;

interface Conversion {
  readonly registry: Registry;
  readonly budget: Budget;
  readonly isInput: boolean;
  readonly isRow: boolean;
  readonly fieldsByKey: Map<DescMessage, ReadonlyMap<string, DescField>>;
  scalar(value: unknown, type: ScalarType): unknown;
  decimal: ((value: unknown) => unknown) | null;
}

const isMembers = (value: unknown): value is Members =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  !(value instanceof JsonNumber) &&
  !JSON.isRawJSON(value);

const mapMembers = (members: Members, convert: (value: unknown, key: string) => unknown): Members =>
  Object.fromEntries(Object.entries(members).map(([key, value]) => [key, convert(value, key)]));

function fieldOf(type: DescMessage, key: string, { fieldsByKey }: Conversion): DescField | undefined {
  if (!fieldsByKey.has(type))
    fieldsByKey.set(
      type,
      new Map(
        type.fields.flatMap((field) => [
          [field.name, field],
          [field.jsonName, field],
        ]),
      ),
    );
  return fieldsByKey.get(type)!.get(key);
}

/** Converts the values that fit the type, and leaves the rest for the library to reject. */
function convertMessage(value: unknown, type: DescMessage, conversion: Conversion): unknown {
  const { typeName } = type;
  // The library visits every field of each message, even of an empty one.
  conversion.budget.spend(type.fields.length >> 1);
  if (WRAPPERS.has(typeName)) return conversion.scalar(value, WRAPPERS.get(typeName)!);
  if (typeName === DECIMAL && conversion.decimal !== null) return conversion.decimal(value);
  const { isInput, isRow } = conversion;
  const time = isRow ? ROW_TIMES.get(typeName) : undefined;
  if (time !== undefined && isInput) return typeof value === 'string' ? time.parse(value) : value;
  if (time !== undefined) return time.print(value) ?? value;
  if (isRow && isDebeziumDecimal(type)) {
    const decimal = conversion.decimal!(value);
    return isMembers(decimal) ? { scale: decimal.scale, value: decimal.value } : decimal;
  }
  if (!isMembers(value) || typeName === 'google.protobuf.Struct' || typeName === 'google.protobuf.Value')
    return value;
  if (typeName === 'google.protobuf.Any') {
    const url = typeof value['@type'] === 'string' ? value['@type'] : '';
    const held = conversion.registry.getMessage(url.slice(url.lastIndexOf('/') + 1));
    // The library would replace any other prefix silently.
    if (conversion.isInput && held !== undefined && url !== TYPE_URL_PREFIX + held.typeName)
      throw new PayloadError(`the "@type" of an Any must be ${TYPE_URL_PREFIX}${held.typeName}`);
    if (held === undefined || held.typeName === DECIMAL) return value;
    // The fields inside an Any are not columns, so they keep Protobuf's own JSON form.
    if (isRow) return convertMessage(value, type, { ...conversion, isRow: false });
    if (held !== type && !WRAPPERS.has(held.typeName)) return convertMessage(value, held, conversion);
    return mapMembers(value, (member, key) =>
      key === 'value' ? convertMessage(member, held, conversion) : member,
    );
  }
  const members = mapMembers(value, (member, key) => {
    const field = key.startsWith('[')
      ? conversion.registry.getExtension(key.slice(1, -1))
      : fieldOf(type, key, conversion);
    if (field === undefined) return member;
    // Names come from the schema, so the size of the payload does not account for them.
    conversion.budget.spend(key.length >> 3);
    const convert = (item: unknown): unknown => {
      if (field.enum !== undefined && typeof item === 'string') conversion.budget.spend(item.length >> 3);
      if (field.message !== undefined) return convertMessage(item, field.message, conversion);
      return field.scalar === undefined ? item : conversion.scalar(item, field.scalar);
    };
    if (field.fieldKind === 'list') return Array.isArray(member) ? member.map(convert) : member;
    if (field.fieldKind === 'map') return isMembers(member) ? mapMembers(member, convert) : member;
    return convert(member);
  });
  return isRow && !isInput ? asColumns(members, type, conversion.budget) : members;
}

/** A field that is not set is null, except in a oneof. */
function asColumns(members: Members, { fields }: DescMessage, budget: Budget): Members {
  const rest = new Map(Object.entries(members));
  const columns = fields.flatMap((field) => {
    budget.spend(2 + (field.name.length >> 3));
    const value = rest.get(field.jsonName) ?? null;
    return rest.delete(field.jsonName) || field.oneof === undefined ? [[columnNameOf(field), value]] : [];
  });
  return Object.fromEntries([...columns, ...rest]);
}

/** The digits and scale of a number in JSON's syntax. */
function parseDecimal(text: string): { readonly unscaled: bigint; readonly scale: number } | null {
  const match =
    text.length > DECIMAL_DIGITS_MAX ? null : /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,3}))?$/.exec(text);
  if (match === null) return null;
  const [, whole, fraction = '', exponent = '0'] = match;
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) };
}

/** The digits of an integer however it is written, such as `1.5e3`. Anything else is returned as it is. */
function integerText(text: string): string {
  const decimal = parseDecimal(text);
  if (decimal === null) return text;
  const power = 10n ** BigInt(Math.abs(decimal.scale));
  if (decimal.scale <= 0) return String(decimal.unscaled * power);
  return decimal.unscaled % power === 0n ? String(decimal.unscaled / power) : text;
}

function decimalFromText(value: unknown): unknown {
  if (typeof value !== 'string' && !(value instanceof JsonNumber)) return value;
  const text = typeof value === 'string' ? value : value.text;
  const decimal = parseDecimal(text);
  if (decimal === null)
    throw new PayloadError(
      `${JSON.stringify(text.slice(0, 40))} is not a decimal of at most ${DECIMAL_DIGITS_MAX} characters`,
    );
  const { unscaled, scale } = decimal;
  const sizeBytes = ((unscaled < 0n ? ~unscaled : unscaled).toString(2).length >> 3) + 1;
  const hex = BigInt.asUintN(8 * sizeBytes, unscaled)
    .toString(16)
    .padStart(2 * sizeBytes, '0');
  return {
    value: Buffer.from(hex, 'hex').toString('base64'),
    precision: String(unscaled).replace('-', '').length,
    scale,
  };
}

/** A decimal that is too long to print stays a message. */
function decimalToText(value: unknown): unknown {
  const { value: base64, scale } = value as Members;
  if (typeof base64 !== 'string' || typeof scale !== 'number') return value;
  if (base64.length > DECIMAL_DIGITS_MAX / 4 || Math.abs(scale) > DECIMAL_DIGITS_MAX / 2) return value;
  const bytes = Buffer.from(base64, 'base64');
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`));
  if (scale <= 0) return scale === 0 ? String(unscaled) : `${unscaled}E+${-scale}`;
  const digits = String(unscaled)
    .replace('-', '')
    .padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** Makes objects of maps, but keeps the digits of numbers. */
function toMembers(value: JsonValue, budget: Budget, depth: number): unknown {
  budget.spend(40 + (typeof value === 'string' ? value.length >> 1 : 0));
  checkDepth(depth, 'the payload', 2 * DEPTH_MAX);
  if (isJsonArray(value)) return value.map((item) => toMembers(item, budget, depth + 1));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries([...value].map(([key, member]) => [key, toMembers(member, budget, depth + 1)]));
}

function withDoubles(value: unknown): unknown {
  if (value instanceof JsonNumber) return value.value;
  if (Array.isArray(value)) return value.map(withDoubles);
  return isMembers(value) ? mapMembers(value, withDoubles) : value;
}

/** @throws PayloadError, LimitError */
export function toLibraryJson(
  value: JsonValue,
  type: DescMessage,
  registry: Registry,
  style: JsonStyle,
  budget: Budget,
): LibraryJson {
  const converted = convertMessage(toMembers(value, budget, 0), type, {
    registry,
    budget,
    isInput: true,
    isRow: style === 'row',
    fieldsByKey: new Map(),
    scalar(item, scalar) {
      const text = item instanceof JsonNumber ? item.text : item;
      return LONGS.has(scalar) && typeof text === 'string' ? integerText(text) : item;
    },
    decimal: style === 'wire' ? null : decimalFromText,
  });
  return withDoubles(converted) as LibraryJson;
}

export function printLibraryJson(
  value: LibraryJson,
  type: DescMessage,
  registry: Registry,
  style: JsonStyle,
  budget: Budget,
): string {
  const isRow = style === 'row';
  const asNumber = (text: unknown): unknown =>
    isRow && typeof text === 'string' ? JSON.rawJSON(text) : text;
  const converted = convertMessage(value, type, {
    registry,
    budget,
    isInput: false,
    isRow,
    fieldsByKey: new Map(),
    scalar(item, scalar) {
      if (LONGS.has(scalar)) return asNumber(item);
      return scalar === FLOAT && typeof item === 'number' ? shortestFloat(Math.fround(item)) : item;
    },
    decimal: style === 'wire' ? null : (item) => asNumber(decimalToText(item)),
  });
  budget.checkTextLength(printedLengthOf(converted, budget.textLengthMax));
  return hasNegativeZero(converted) ? printWithSigns(converted) : JSON.stringify(converted);
}

const hasNegativeZero = (value: unknown): boolean =>
  typeof value === 'object' && value !== null
    ? Object.values(value).some(hasNegativeZero)
    : Object.is(value, -0);

/** `JSON.stringify` prints -0 as 0. */
function printWithSigns(value: unknown): string {
  if (Array.isArray(value)) return `[${withCommas(value.map(printWithSigns))}]`;
  if (!isMembers(value)) return Object.is(value, -0) ? '-0.0' : JSON.stringify(value);
  const members = Object.entries(value).map(([key, one]) => `${JSON.stringify(key)}:${printWithSigns(one)}`);
  return `{${withCommas(members)}}`;
}
