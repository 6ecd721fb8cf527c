/** The compatibility of strings, numbers and enums. */
import type { Bound } from './findings';
import type { SchemaNode } from './node';
import { compareNumbers, isMultipleOf } from './numbers';
import type { Pair } from './pair';
import type { Shape } from './shape';

export function compareStrings(
  pair: Pair,
  { string: writer }: SchemaNode,
  { string: reader }: SchemaNode,
): void {
  if (reader === undefined) return;
  pair.compareBound('MAX_LENGTH', 'maxLength', writer?.maxLength, reader.maxLength);
  pair.compareBound('MIN_LENGTH', 'minLength', writer?.minLength, reader.minLength);
  if (reader.pattern !== undefined && reader.pattern.source !== writer?.pattern?.source)
    pair.report(writer?.pattern === undefined ? 'PATTERN_ADDED' : 'PATTERN_CHANGED', 'pattern');
  if (pair.comparison.isStrict && reader.format !== undefined && reader.format !== writer?.format)
    pair.report(writer?.format === undefined ? 'FORMAT_ADDED' : 'FORMAT_CHANGED', 'format');
}

const BOUNDS = [
  ['MAXIMUM', 'maximum'],
  ['MINIMUM', 'minimum'],
  ['EXCLUSIVE_MAXIMUM', 'exclusiveMaximum'],
  ['EXCLUSIVE_MINIMUM', 'exclusiveMinimum'],
] as const satisfies readonly (readonly [Bound, string])[];

export function compareNumberShapes(pair: Pair, writerShape: Shape, readerShape: Shape): void {
  const { budget, isStrict } = pair.comparison;
  const [writer, reader] = [writerShape.node.number, readerShape.node.number];
  for (const [bound, keyword] of BOUNDS) {
    const [written, read] = [writer?.[keyword], reader?.[keyword]];
    if (!isStrict || written === undefined || read === undefined) {
      // Confluent compares doubles.
      pair.compareBound(bound, keyword, written?.value, read?.value);
      continue;
    }
    const order = compareNumbers(read, written, budget);
    pair.compareOrder(bound, keyword, order);
    if (order !== 0) continue;
    if (bound === 'MAXIMUM' && reader!.isMaximumExclusive && !writer!.isMaximumExclusive)
      pair.report('EXCLUSIVE_MAXIMUM_ADDED', 'exclusiveMaximum');
    if (bound === 'MINIMUM' && reader!.isMinimumExclusive && !writer!.isMinimumExclusive)
      pair.report('EXCLUSIVE_MINIMUM_ADDED', 'exclusiveMinimum');
  }
  if (reader?.multipleOf !== undefined) {
    if (writer?.multipleOf === undefined) pair.report('MULTIPLE_OF_ADDED', 'multipleOf');
    else if (!isMultipleOf(writer.multipleOf, reader.multipleOf, budget)) {
      const isExpanded = isMultipleOf(reader.multipleOf, writer.multipleOf, budget);
      pair.report(isExpanded ? 'MULTIPLE_OF_EXPANDED' : 'MULTIPLE_OF_CHANGED', 'multipleOf');
    }
  }
  if (readerShape.type === 'integer' && writerShape.type !== 'integer') pair.report('TYPE_NARROWED');
}

export function isSubset(pair: Pair, part: ReadonlySet<string>, whole: ReadonlySet<string>): boolean {
  if (part.size > whole.size) return false;
  pair.comparison.budget.spend(part.size);
  for (const key of part) if (!whole.has(key)) return false;
  return true;
}

/** The values of an `enum`, or the single one of a `const`. */
export function valuesOf({ kind, node }: Shape): ReadonlySet<string> | undefined {
  if (kind === 'const') return new Set([node.constKey!]);
  return kind === 'enum' ? node.enumKeys : undefined;
}

export function compareValues(pair: Pair, writer: Shape, reader: Shape): void {
  const [written, read] = [valuesOf(writer)!, valuesOf(reader)!];
  if (isSubset(pair, written, read)) return;
  pair.report(
    isSubset(pair, read, written) ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED',
    writer.kind === 'const' && reader.kind === 'const' ? 'const' : 'enum',
  );
}
