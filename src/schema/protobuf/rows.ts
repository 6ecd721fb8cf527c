/** The messages that Confluent's converter for Kafka Connect makes of columns, and their values in a row. */
import type { DescField, DescMessage } from '@bufbuild/protobuf';

/** Follows the name of a field that the library would confuse with another. It takes only identifiers. */
export const RENAMED = '__NamesakeWithNumber';

export const columnNameOf = ({ name }: DescField): string => name.split(RENAMED, 1)[0]!;

export const isDebeziumDecimal = ({ fields, name }: DescMessage): boolean =>
  name === 'VariableScaleDecimal' && fields.map((field) => field.name).join() === 'scale,value';

interface RowTime {
  /** From the library's JSON. null: it has no such text. */
  print(value: unknown): string | null;
  /** Other text is left for the library to judge. */
  parse(text: string): unknown;
}

const DATE = /^(\d{4})-(\d\d)-(\d\d)$/;
const TIME = /^(\d\d):(\d\d):(\d\d)(?:\.(\d{1,9}))?$/;
const padded = (number: number | undefined, length = 2): string => `${number}`.padStart(length, '0');

/** By the full name of the type. */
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
]);
