/** Changes that schema resolution accepts although the reader then misreads the data. */
import { type AvroType, excerpt } from './types';

/** Kafka Connect and Debezium name the unit of a time in `connect.name`, mostly without a logical type. */
function meaningOf({ kind, logical, properties }: AvroType): string | null {
  if (logical !== null) return logical.name;
  const name = properties.get('connect.name');
  return typeof name === 'string' && (kind === 'int' || kind === 'long') ? name : null;
}

/** For two types that resolve. Returns the rule and the message, or null. */
export function strictViolation(reader: AvroType, writer: AvroType): readonly [string, string] | null {
  const [read, written] = [meaningOf(reader), meaningOf(writer)];
  if (read !== written) {
    // Naming the unit of a plain number, or no longer naming it, leaves the number as it is.
    const isHarmless = (read === null || written === null) && !/^(?:big-)?decimal$/.test(read ?? written!);
    const [from, to] = [written ?? writer.kind, read ?? reader.kind].map(excerpt);
    return isHarmless ? null : ['LOGICAL_TYPE_CHANGED', `the reader takes the writer's ${from} for ${to}`];
  }
  if (reader.logical === null || writer.logical === null) return null;
  const [{ precision, scale }, old] = [reader.logical, writer.logical];
  if (scale !== old.scale)
    return ['DECIMAL_SCALE_CHANGED', `the reader's scale is ${scale}, but the writer's is ${old.scale}`];
  if (precision >= old.precision) return null;
  return [
    'DECIMAL_PRECISION_NARROWED',
    `the reader's precision is ${precision}, but the writer's is ${old.precision}`,
  ];
}
