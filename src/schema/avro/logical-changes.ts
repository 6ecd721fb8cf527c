/** Changes of logical types, which Avro's schema resolution ignores. */
import { connectMeaningOf, misreadingOf, type NumberMeaning } from '../number-meanings';
import { type AvroType, excerpt } from './types';

type Violation = readonly [rule: string, message: string];

/** Kafka Connect and Debezium name the unit of a time in `connect.name`, mostly without a logical type. */
const meaningOf = ({ logical, properties }: AvroType): NumberMeaning | null =>
  logical ?? connectMeaningOf(properties.get('connect.name'), properties.get('connect.parameters'));

/** For two types that resolve. */
export function misreading(reader: AvroType, writer: AvroType): Violation | null {
  const [read, written] = [meaningOf(reader), meaningOf(writer)];
  if (read !== null && written !== null) return misreadingOf(read, written);
  // Naming the unit of a plain number, or no longer naming it, leaves the number as it is.
  if (!(read ?? written)?.name.endsWith('decimal')) return null;
  return misreadingOf(read ?? { name: reader.kind, scale: 0 }, written ?? { name: writer.kind, scale: 0 });
}

/** An application's own name for a number, which may or may not stand for a unit. */
function nameOf(type: AvroType): string | null {
  const name = meaningOf(type)?.name ?? type.properties.get('connect.name');
  return typeof name === 'string' && (type.kind === 'int' || type.kind === 'long') ? name : null;
}

/** For two types without a `misreading`. */
export function strictViolation(reader: AvroType, writer: AvroType): Violation | null {
  const [read, written] = [nameOf(reader), nameOf(writer)];
  if (read !== null && written !== null && read !== written)
    return misreadingOf({ name: excerpt(read), scale: 0 }, { name: excerpt(written), scale: 0 });
  const [precision, old] = [reader.logical?.precision, writer.logical?.precision];
  if (precision === undefined || old === undefined || precision >= old) return null;
  return ['DECIMAL_PRECISION_NARROWED', `the reader's precision is ${precision}, but the writer's is ${old}`];
}
