/** Changes that Confluent accepts although they lose data or change its meaning. */
import type { CompatibilityOptions } from '../format';
import {
  type Enum,
  type Field,
  isRepeated,
  type Message,
  rangeFinder,
  reservedRanges,
  SCALARS,
} from './model';

export type Report = (rule: string, path: string, message: string) => void;

/** Reserving the number of a removed field is the reverse of reusing it, so this rule depends on which is newer. */
export function strictReservations<Type extends Message | Enum>(
  reader: Type,
  writer: Type,
  path: string,
  options: CompatibilityOptions,
  report: Report,
): void {
  const [older, newer] = options.isReaderOlder ? [reader, writer] : [writer, reader];
  const ranges = reservedRanges(older.reserved);
  options.budget.spend(10 * ranges.length);
  const findRange = rangeFinder(ranges);
  for (const { name, number } of newer.kind === 'message' ? newer.fields : newer.values) {
    if (findRange(number) !== undefined)
      report(
        'RESERVED_NUMBER_REUSED',
        `${path}/${number}`,
        `${name} has the number ${number}, which the older schema reserves`,
      );
  }
}

export function strictEnumChanges(
  reader: Enum,
  writer: Enum,
  path: string,
  options: CompatibilityOptions,
  report: Report,
): void {
  options.budget.spend(10 + 6 * (reader.values.length + writer.values.length));
  strictReservations(reader, writer, path, options, report);
  const numbers = new Map(writer.values.map(({ name, number }) => [name, number]));
  for (const { name, number } of reader.values) {
    const written = numbers.get(name) ?? number;
    if (written !== number)
      report(
        'ENUM_NUMBER_CHANGED',
        `${path}/${name}`,
        `${name} is read as ${number}, but written as ${written}`,
      );
  }
}

function rangeOf({ type, typeName }: Field): readonly [bigint, bigint] | null {
  if (type !== null) return type.kind === 'enum' ? SCALARS.get('int32')!.range : null;
  return typeName === 'bool' ? [0n, 1n] : (SCALARS.get(typeName)?.range ?? null);
}

function losesNumbers(reader: Field, writer: Field): boolean {
  const [read, written] = [rangeOf(reader), rangeOf(writer)];
  return read !== null && written !== null && (read[0] > written[0] || read[1] < written[1]);
}

const isNumber = ({ type, typeName }: Field): boolean =>
  type === null && (SCALARS.get(typeName)?.family ?? 'bytes') !== 'bytes';

/**
 * For fields whose types Confluent finds compatible. A number that does not fit is cut off without an error, so that
 * is reported in every check.
 */
export function checkNarrowing(
  reader: Field,
  writer: Field,
  path: string,
  { acceptsMisreading, isStrict }: CompatibilityOptions,
  report: Report,
): void {
  if (acceptsMisreading) return;
  const losesBytes = reader.typeName === 'string' && writer.typeName === 'bytes';
  if ((isStrict || isNumber(writer)) && (losesBytes || losesNumbers(reader, writer)))
    report(
      'FIELD_TYPE_NARROWED',
      path,
      `${reader.name} is read as ${reader.typeName}, which cannot hold every ${writer.typeName}`,
    );
}

/** For fields whose types Confluent finds compatible. */
export function strictFieldChanges(
  reader: Field,
  writer: Field,
  path: string,
  { budget }: CompatibilityOptions,
  report: Report,
): void {
  budget.spend(10);
  if (isRepeated(writer) && !isRepeated(reader))
    report('FIELD_NO_LONGER_REPEATED', path, `${reader.name} is written as repeated, but read as one value`);
  if (reader.label === 'required' && writer.label !== 'required')
    report(
      'REQUIRED_FIELD_ADDED',
      path,
      `the reader requires ${reader.name}, which the writer may leave out`,
    );
}
