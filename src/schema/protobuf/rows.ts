/** The messages that Confluent's converter for Kafka Connect makes of columns, and their values in a row. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';

/** Follows the name of a field that the library would confuse with another. It takes only identifiers. */
export const RENAMED = '__NamesakeWithNumber';

export const columnNameOf = ({ name }: DescField): string => name.split(RENAMED, 1)[0]!;

const hasFields = ({ fields }: DescMessage, names: string): boolean =>
  fields.length === 2 && fields.map(({ name }) => name).join() === names;

export const isDebeziumDecimal = (type: DescMessage): boolean =>
  type.name === 'VariableScaleDecimal' && hasFields(type, 'scale,value');

/** The converter writes a map as a list of entries. */
export const isStringMap = (type: DescMessage | undefined): boolean =>
  type?.name.endsWith('Entry') === true &&
  hasFields(type, 'key,value') &&
  type.fields[0]!.scalar === ScalarType.STRING;

export const mapOf = (entries: readonly unknown[]): object =>
  Object.fromEntries((entries as { key: string; value: unknown }[]).map(({ key, value }) => [key, value]));

export const entriesOf = (map: object): object[] =>
  Object.entries(map).map(([key, value]) => ({ key, value }));

interface RowTime {
  /** From the library's JSON. null: it has no such text. */
  print(value: unknown): string | null;
  /** Other text is left for the library to judge. */
  parse(text: string): unknown;
}

const DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
const TIME = /^(\d\d):(\d\d):(\d\d)(?:\.(\d{1,9}))?$/;
const padded = (number: number | undefined, length = 2): string => `${number}`.padStart(length, '0');

/** By the full name of the type. Connect's timestamps are in UTC, but a row does not say so. */
export const ROW_TIMES: ReadonlyMap<string, RowTime> = new Map<string, RowTime>([
  [
    'google.type.Date',
    {
      print(value) {
        const { day, month, year } = value as Record<string, number>;
        const text = `${padded(year, 4)}-${padded(month)}-${padded(day)}`;
        return DATE.test(text) ? text : null;
      },
      parse(text) {
        const [, year, month, day] = DATE.exec(text) ?? [];
        const isValid = new Date(`${text}T00:00Z`).toJSON()?.startsWith(text);
        return day !== undefined && isValid ? { year, month, day } : text;
      },
    },
  ],
  [
    'google.type.TimeOfDay',
    {
      print(value) {
        const { hours, minutes, nanos, seconds } = value as Record<string, number>;
        const fraction = `.${padded(nanos, 9)}`.replace(/\.?(?:000)+$/, '');
        const text = `${padded(hours)}:${padded(minutes)}:${padded(seconds)}${fraction}`;
        return TIME.test(text) ? text : null;
      },
      parse(text) {
        const [, hours, minutes, seconds, fraction = ''] = TIME.exec(text) ?? [];
        const isValid = Number(hours) <= 24 && Number(minutes) < 60 && Number(seconds) < 60;
        return isValid ? { hours, minutes, seconds, nanos: fraction.padEnd(9, '0') } : text;
      },
    },
  ],
  [
    'google.protobuf.Timestamp',
    {
      print: (value) => (typeof value === 'string' ? value.replace(/Z$/, '') : null),
      parse: (text) => (/T[\d:.]+$/.test(text) ? `${text}Z` : text),
    },
  ],
]);
