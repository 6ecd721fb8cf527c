/** The files that a schema can import without a reference. They are linked once and shared by all schemas. */
import type { DescFile } from '@bufbuild/protobuf';
import {
  file_google_protobuf_any,
  file_google_protobuf_api,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_type,
  file_google_protobuf_wrappers,
} from '@bufbuild/protobuf/wkt';
import { Budget } from '../budget';
import { fromDescriptor } from './from-descriptor';
import type { ProtoFile } from './model';
import { parseText } from './parser';
import { Problems } from './problems';
import { declare, type Entry, Resolver, resolveTypes } from './symbols';

const WELL_KNOWN: readonly DescFile[] = [
  file_google_protobuf_any,
  file_google_protobuf_api,
  file_google_protobuf_descriptor,
  file_google_protobuf_duration,
  file_google_protobuf_empty,
  file_google_protobuf_field_mask,
  file_google_protobuf_source_context,
  file_google_protobuf_struct,
  file_google_protobuf_timestamp,
  file_google_protobuf_type,
  file_google_protobuf_wrappers,
];

/** Numbers declarations in the order given. */
const numbered = (list: string, first = 1): string =>
  list
    .split(/,\s+/)
    .map((item, index) => `${item} = ${first + index};`)
    .join(' ');
const message = (name: string, fields: string): string => `message ${name} { ${numbered(fields)} }`;
const enumOf = (name: string, values: string): string => `enum ${name} { ${numbered(values, 0)} }`;
const imports = (name: string): string => `import "google/protobuf/${name}.proto";`;
const meta = (options: string, name: string): string =>
  `extend google.protobuf.${options}Options { Meta ${name}_meta = 1088; }`;

/** No small package has these. Each is proto3, in the package that its folder names. */
const DECLARED: Readonly<Record<string, string>> = {
  'confluent/meta': `${imports('descriptor')}
    ${message('Meta', 'string doc, map<string,string> params, repeated string tags, repeated Rule rules')}
    ${message('Rule', 'string name, string doc, string expr, string sql')}
    ${meta('File', 'file')} ${meta('Message', 'message')} ${meta('Field', 'field')}
    ${meta('Enum', 'enum')} ${meta('EnumValue', 'enum_value')}`,
  'confluent/type/decimal': message('Decimal', 'bytes value, uint32 precision, int32 scale'),
  'confluent/type/variant': message('Variant', 'bytes metadata, bytes value'),
  'google/type/calendar_period': enumOf(
    'CalendarPeriod',
    'CALENDAR_PERIOD_UNSPECIFIED, DAY, WEEK, FORTNIGHT, MONTH, QUARTER, HALF, YEAR',
  ),
  'google/type/color': `${imports('wrappers')}
    ${message('Color', 'float red, float green, float blue, google.protobuf.FloatValue alpha')}`,
  'google/type/date': message('Date', 'int32 year, int32 month, int32 day'),
  'google/type/datetime': `${imports('duration')}
    message DateTime {
      ${numbered('int32 year, int32 month, int32 day, int32 hours, int32 minutes, int32 seconds, int32 nanos')}
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    ${message('TimeZone', 'string id, string version')}`,
  'google/type/dayofweek': enumOf(
    'DayOfWeek',
    'DAY_OF_WEEK_UNSPECIFIED, MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY',
  ),
  'google/type/decimal': message('Decimal', 'string value'),
  'google/type/expr': message('Expr', 'string expression, string title, string description, string location'),
  'google/type/fraction': message('Fraction', 'int64 numerator, int64 denominator'),
  'google/type/interval': `${imports('timestamp')}
    ${message('Interval', 'google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time')}`,
  'google/type/latlng': message('LatLng', 'double latitude, double longitude'),
  'google/type/localized_text': message('LocalizedText', 'string text, string language_code'),
  'google/type/money': message('Money', 'string currency_code, int64 units, int32 nanos'),
  'google/type/month': enumOf(
    'Month',
    `MONTH_UNSPECIFIED, JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, SEPTEMBER, OCTOBER,
      NOVEMBER, DECEMBER`,
  ),
  'google/type/phone_number': `message PhoneNumber {
      ${message('ShortCode', 'string region_code, string number')}
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
    }`,
  'google/type/postal_address': message(
    'PostalAddress',
    `int32 revision, string region_code, string language_code, string postal_code, string sorting_code,
      string administrative_area, string locality, string sublocality, repeated string address_lines,
      repeated string recipients, string organization`,
  ),
  'google/type/quaternion': message('Quaternion', 'double x, double y, double z, double w'),
  'google/type/timeofday': message('TimeOfDay', 'int32 hours, int32 minutes, int32 seconds, int32 nanos'),
};

interface BuiltIn {
  readonly files: ReadonlyMap<string, ProtoFile>;
  readonly entries: ReadonlyMap<string, Entry>;
}

function once<T>(make: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= make());
}

const wellKnownFiles = once(() =>
  WELL_KNOWN.map(({ proto }) => [proto.name, fromDescriptor(proto)] as const),
);

function link(): BuiltIn {
  const budget = new Budget(Infinity);
  const problems = new Problems(true);
  const files = new Map(wellKnownFiles());
  for (const [name, text] of Object.entries(DECLARED)) {
    const packageName = name.split('/').slice(0, -1).join('.');
    files.set(
      `${name}.proto`,
      parseText(`syntax = "proto3"; package ${packageName}; ${text}`, budget, problems),
    );
  }
  const entries = new Map<string, Entry>();
  for (const [path, file] of files) {
    file.path = path;
    for (const imported of file.imports) file.dependencies.set(imported.path, files.get(imported.path)!);
    for (const definition of declare(file, budget)) entries.set(definition.fullName, { definition, file });
  }
  for (const file of files.values())
    resolveTypes(file, new Resolver(file, (name) => entries.get(name), problems, budget), problems, budget);
  return { files, entries };
}

const builtIn = once(link);

/** The work of the first use, for a caller that wants to spread it. */
export const BUILT_IN_STEPS: readonly (() => unknown)[] = [wellKnownFiles, builtIn];

export const builtInFile = (path: string): ProtoFile | undefined => builtIn().files.get(path);
export const builtInEntry = (fullName: string): Entry | undefined => builtIn().entries.get(fullName);
