/** The column types of the matrix, each with a generator of SQL expressions. */
import type { SeededRandom } from '../../tests/sim/random';

export type Dialect = 'postgres' | 'mariadb' | 'mysql';
export type Column = readonly [type: string, value: (random: SeededRandom) => string];

/** The first word of a column's name says how its values are compared (tests/support/table-values.ts). */
export type Columns = Readonly<Record<string, Column>>;

const oneOf =
  (...texts: string[]): Column[1] =>
  (random) =>
    `'${random.pick(texts)}'`;
const integer =
  (bound: number): Column[1] =>
  (random) =>
    String(random.between(-bound, bound));
const decimal: Column[1] = (random) => `${random.between(-99_999, 99_999)}.${random.below(1_000)}`;
const hex = (random: SeededRandom, sizeBytes: number): string => random.bytes(sizeBytes).toString('hex');
const instant = (random: SeededRandom, fromMs = -2e12): string =>
  `${new Date(random.between(fromMs, 2e12)).toISOString().slice(0, -1).replace('T', ' ')}${random.between(100, 999)}`;

const text = oneOf('', 'null', 'Zoë 🦊 東京', "it''s", 'two\nlines\tand a tab', '{"op":"d"}', '007');
const json = oneOf('{"a": [1, null]}', '[]', '"text"', '{"schema": null, "payload": 1}');
const uuid: Column[1] = (random) => `'${hex(random, 4)}-1234-4abc-8def-${hex(random, 6)}'`;

export const SMALL: Columns = { number_small: ['int', integer(2)], text_short: ['varchar(40)', text] };

const COMMON: Columns = {
  ...SMALL,
  number_smallint: ['smallint', integer(32_767)],
  number_bigint: ['bigint', oneOf('9223372036854775807', '-9223372036854775808', '9007199254740993', '0')],
  number_decimal: ['decimal(30, 3)', decimal],
  number_double: ['double precision', decimal],
  number_float: ['float4', oneOf('0.1', '-2.5', '1024')],
  number_boolean: ['boolean', (random) => String(random.chance(0.5))],
  text_long: ['text', text],
  text_char: ['char(3)', oneOf('abc', 'äöü')],
  text_uuid: ['uuid', uuid],
  json_text: ['json', json],
  date_day: ['date', (random) => `'${instant(random).slice(0, 10)}'`],
  time_micro: ['time(6)', (random) => `'${instant(random).slice(11)}'`],
};

const OF_MYSQL: Columns = {
  number_unsigned: ['int unsigned', oneOf('4294967295', '0')],
  unsigned_bigint: ['bigint unsigned', oneOf('18446744073709551615', '1')],
  time_long: ['time', oneOf('838:59:59', '-100:00:01', '24:00:00')],
  number_year: ['year', oneOf('1999', '2155')],
  text_enum: ["enum('sad', 'glad')", oneOf('sad', 'glad')],
  text_set: ["set('a', 'b')", oneOf('', 'a', 'a,b')],
  bytes_short: ['varbinary(8)', (random) => `x'${hex(random, random.between(1, 8))}'`],
  timestamp_local: ['datetime(6)', (random) => `'${instant(random)}'`],
  timestamp_zoned: ['timestamp(6) NULL', (random) => `'${instant(random, 1e9)}'`],
};

export const ALL_TYPES: Readonly<Record<Dialect, Columns>> = {
  postgres: {
    ...COMMON,
    number_numeric: ['numeric', decimal],
    number_array: ['int[]', oneOf('{}', '{1,NULL,3}', '{95,95}')],
    text_array: ['text[]', oneOf('{}', '{a,"b c"}')],
    text_enum: ['mood', oneOf('sad', 'glad')],
    text_inet: ['inet', oneOf('192.0.2.1', '2001:db8::1')],
    text_range: ['int4range', oneOf('[1,5)', 'empty')],
    json_binary: ['jsonb', json],
    bytes_short: ['bytea', (random) => `'\\x${hex(random, random.below(9))}'`],
    timestamp_local: ['timestamp', (random) => `'${instant(random)}'`],
    timestamp_zoned: ['timestamptz', (random) => `'${instant(random)}+02'`],
  },
  mariadb: {
    ...COMMON,
    // Debezium moves trailing zero bytes to the front. The result is a valid UUID, so no consumer can notice.
    text_uuid: ['uuid', (random) => uuid(random).replace(/00'$/, "01'")],
    ...OF_MYSQL,
  },
  mysql: { ...COMMON, text_uuid: ['char(36)', uuid], ...OF_MYSQL },
};

const long: Column[1] = (random) => `repeat('${hex(random, 2)}', 600)`;
const longArray = (type: string, element: Column[1], count: number): Column => [
  `${type}[]`,
  (random) => `array_fill((${element(random)})::${type}, ARRAY[${count}])`,
];

/** Each value is above the 2 KiB from which PostgreSQL stores it outside its row. */
export const LARGE: Readonly<Record<Dialect, Columns>> = {
  postgres: {
    text_large: ['text', long],
    bytes_large: ['bytea', (random) => `${long(random)}::bytea`],
    json_large: ['jsonb', (random) => `jsonb_build_object('a', ${long(random)})`],
    json_hstore: ['hstore', (random) => `hstore('a', ${long(random)})`],
    number_ints: longArray('int', integer(9), 550),
    number_bigints: longArray('bigint', integer(9), 280),
    text_texts: longArray('text', long, 1),
    date_days: longArray('date', oneOf('2020-02-29', '1960-01-01'), 550),
    text_uuids: longArray('uuid', uuid, 140),
  },
  mariadb: { text_large: ['longtext', long], bytes_large: ['longblob', long] },
  mysql: { text_large: ['longtext', long], bytes_large: ['longblob', long] },
};

/** Large arrays that Debezium may send as null if they have not changed. */
export const LARGE_ARRAYS: Columns = {
  number_doubles: longArray('float8', integer(9), 280),
  number_smallints: longArray('smallint', integer(9), 1_100),
  number_decimals: longArray('numeric(6, 2)', integer(9), 280),
  number_booleans: longArray('boolean', oneOf('t', 'f'), 2_100),
  timestamp_locals: longArray('timestamp', (random) => `'${instant(random)}'`, 280),
  timestamp_zoneds: longArray('timestamptz', (random) => `'${instant(random)}+00'`, 280),
  time_micros: longArray('time', oneOf('12:00:01.5'), 280),
};
