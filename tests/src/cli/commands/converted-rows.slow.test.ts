// One table's history in the form of each converter. The records are encoded by avsc and protobufjs.

import type { Argv } from 'yargs';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { Broker } from '../../../../src/embedded';
import { SeededRandom } from '../../../sim/random';
import { runCommand } from '../../../support/admin-broker';
import { clientLibrary } from '../../../support/client-libraries';
import { ConsoleClient } from '../../../support/console-client';

interface Struct {
  readonly name: string;
  readonly fields: Readonly<Record<string, Type>>;
}
type Type = 'int64' | 'string' | 'date' | 'decimal' | Struct;
/** Dates are days, and decimals are cents. */
type Value = ReturnType<typeof JSON.parse>;

const COLUMNS = { person_id: 'int64', first_name: 'string', born_on: 'date', balance: 'decimal' } as const;
const struct = (name: string, fields: Struct['fields']): Struct => ({ name, fields });
const [KEY, ROW] = [struct('Key', { person_id: 'int64' }), struct('Value', COLUMNS)];
const FLAT = struct('Value', { ...COLUMNS, __deleted: 'string', __table: 'string' });
const SOURCE = struct('Source', { table: 'string', ts_ms: 'int64' });
const EVENT = struct('Envelope', { before: ROW, after: ROW, source: SOURCE, op: 'string' });
const PACKAGE = 'shop.public.people';
const [DATE, DECIMAL] = ['io.debezium.time.Date', 'org.apache.kafka.connect.data.Decimal'];

const bytesOf = (cents: number): Buffer => Buffer.of(cents >> 8, cents);
const dateOf = (days: number): string => new Date(days * 86_400_000).toISOString().slice(0, 10);
const mapFields = <T>({ fields }: Struct, make: (type: Type, name: string, index: number) => T): T[] =>
  Object.entries(fields).map(([name, type], index) => make(type, name, index));

function converted(type: Type, value: Value, leaves: Record<string, (value: number) => unknown>): Value {
  if (value === null) return null;
  if (typeof type === 'string') return leaves[type]?.(value) ?? value;
  return Object.fromEntries(mapFields(type, (inner, name) => [name, converted(inner, value[name], leaves)]));
}
const jsonOf = (type: Type, value: Value): string =>
  JSON.stringify(converted(type, value, { decimal: (cents) => bytesOf(cents).toString('base64') }));

function connectSchema(type: Type): object {
  if (type === 'date') return { type: 'int32', name: DATE };
  if (type === 'decimal') return { type: 'bytes', name: DECIMAL, parameters: { scale: '2' } };
  if (typeof type === 'string') return { type };
  const fields = mapFields(type, (inner, field) => ({ ...connectSchema(inner), field, optional: true }));
  return { type: 'struct', name: `${PACKAGE}.${type.name}`, fields };
}

function jsonSchema(type: Type): object {
  if (type === 'date') return { type: 'integer', title: DATE };
  if (type === 'decimal') return { type: 'string', title: DECIMAL, 'connect.parameters': { scale: '2' } };
  if (typeof type === 'string') return { type: type === 'int64' ? 'integer' : type };
  const properties = mapFields(type, (inner, name, index) => [
    name,
    { 'connect.index': index, oneOf: [{ type: 'null' }, jsonSchema(inner)] },
  ]);
  return { type: 'object', title: `${PACKAGE}.${type.name}`, properties: Object.fromEntries(properties) };
}

function avroSchema(type: Type): Value {
  if (type === 'date') return { type: 'int', 'connect.name': DATE };
  if (type === 'decimal') return { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
  if (typeof type === 'string') return type === 'int64' ? 'long' : type;
  const fields = mapFields(type, (inner, name) => ({
    name,
    type: ['null', name === 'after' ? 'Value' : avroSchema(inner)],
  }));
  return { type: 'record', name: type.name, 'connect.name': `${PACKAGE}.${type.name}`, fields };
}

const PROTOBUF_TYPES = { date: 'google.type.Date', decimal: 'confluent.type.Decimal' } as Record<
  string,
  string
>;

function protobufMessage(type: Struct, label = 'optional'): string {
  const fields = mapFields(type, (inner, name, index) => {
    const typeName = typeof inner === 'string' ? (PROTOBUF_TYPES[inner] ?? inner) : inner.name;
    return `${label} ${typeName} ${name} = ${index + 1};`;
  });
  const nested = [...new Set(Object.values(type.fields))].filter((inner) => typeof inner !== 'string');
  return `message ${type.name} { ${fields.join(' ')} ${nested.map((one) => protobufMessage(one, label)).join(' ')} }`;
}
const protobufSchema = (type: Struct, label?: string): string =>
  `syntax = "proto3"; package ${PACKAGE}; import "google/type/date.proto"; import "confluent/type/decimal.proto"; ${protobufMessage(type, label)}`;

function protobufOf(type: Struct, value: Value): Uint8Array {
  const { parse, Root } = clientLibrary('protobufjs');
  const root = new Root();
  for (const text of [
    'package google.type; message Date { optional int32 year = 1; optional int32 month = 2; optional int32 day = 3; }',
    'package confluent.type; message Decimal { optional bytes value = 1; optional int32 scale = 3; }',
    protobufSchema(type),
  ])
    parse(text, root, { keepCase: true });
  const message = root.lookupType(`${PACKAGE}.${type.name}`);
  const fields = converted(type, value, {
    date(days) {
      const [year, month, day] = dateOf(days).split('-').map(Number);
      return { year, month, day };
    },
    decimal: (cents) => ({ value: bytesOf(cents), scale: 2 }),
  });
  return Buffer.concat([Buffer.of(0), message.encode(fields).finish()]);
}

const FORMATS = {
  AVRO: {
    schema: (type: Struct) => JSON.stringify(avroSchema(type)),
    encode: (type: Struct, value: Value) =>
      clientLibrary('avsc')
        .Type.forSchema(avroSchema(type))
        .toBuffer(converted(type, value, { decimal: bytesOf })),
  },
  JSON: {
    schema: (type: Struct) => JSON.stringify(jsonSchema(type)),
    encode: (type: Struct, value: Value) => Buffer.from(jsonOf(type, value)),
  },
  PROTOBUF: { schema: (type: Struct) => protobufSchema(type), encode: protobufOf },
} as const;
type Format = keyof typeof FORMATS | 'connect';

const schemas: { id: number; subject: string; schemaType: keyof typeof FORMATS; schema: string }[] = [];

function stored(format: Format, type: Struct, value: Value, text?: string): Buffer {
  if (format === 'connect')
    return Buffer.from(`{"schema":${JSON.stringify(connectSchema(type))},"payload":${jsonOf(type, value)}}`);
  const schema = text ?? FORMATS[format].schema(type);
  const id =
    schemas.find((one) => one.schema === schema)?.id ??
    schemas.push({ id: schemas.length + 1, subject: `s${schemas.length}`, schemaType: format, schema });
  return Buffer.concat([Buffer.of(0, 0, 0, 0, id), FORMATS[format].encode(type, value)]);
}

/** Two tables with the same keys. The change at index N is committed in second N. */
const random = new SeededRandom(1);
const HISTORY = Array.from({ length: 40 }, (_, second) => ({
  second,
  table: random.pick(['a', 'b']),
  isDeleted: random.chance(0.3),
  row: {
    person_id: random.below(6),
    first_name: random.pick([null, '', 'Ada']),
    born_on: random.pick([null, 0, -56_000]),
    balance: random.pick([null, 0, -1_250]),
  },
}));

function rowsAt(second: number, isFlat: boolean): string[] {
  const past = HISTORY.filter((change) => change.second <= second);
  const latest = new Map(past.map((change) => [`${change.row.person_id} ${change.table}`, change]));
  return [...latest.keys()].sort().flatMap((key) => {
    const { isDeleted, row, table } = latest.get(key)!;
    const shown = converted(ROW, row, { date: dateOf, decimal: (cents) => (cents / 100).toFixed(2) });
    const json = JSON.stringify(isFlat ? { ...shown, __deleted: 'false', __table: table } : shown);
    return isDeleted ? [] : unquoted(json);
  });
}

/** Avro's decimals are strings. */
const unquoted = (json: string): string => json.replace(/"(-?\d+\.\d\d)"/g, '$1');

const ALL: readonly Format[] = ['connect', 'AVRO', 'JSON', 'PROTOBUF'];
let broker: Broker;
let api: ConsoleClient;

beforeAll(async () => {
  const records = ALL.flatMap((format) =>
    HISTORY.flatMap(({ isDeleted, row, second, table }) => {
      const [key, source] = [stored(format, KEY, row), { table, ts_ms: 1_000 * second }];
      const event = { before: row, after: isDeleted ? null : row, source, op: isDeleted ? 'd' : 'u' };
      const flat = { ...row, __deleted: `${isDeleted}`, __table: table };
      return [
        { topic: `events-${format}`, key, value: stored(format, EVENT, event) },
        { topic: `flat-${format}`, key, value: stored(format, FLAT, flat) },
      ];
    }),
  );
  const row = { person_id: 1, first_name: null, born_on: null, balance: null };
  const zeroed = stored('PROTOBUF', ROW, row, protobufSchema(ROW, ''));
  const key = stored('PROTOBUF', KEY, row);
  const topics = ALL.flatMap((format) => [`events-${format}`, `flat-${format}`]).map((topic) => ({
    topic,
    partitions: 1,
  }));
  broker = await Broker.start({
    registry: true,
    adminPort: 0,
    seed: [...schemas, ...topics, ...records, { topic: 'zeroed', key, value: zeroed }],
  });
  api = new ConsoleClient(broker.adminPort!);
});
afterAll(() => broker.stop());

const declare = (all: Argv): Argv =>
  all.command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never));
const consume = (...args: string[]): Promise<string> =>
  runCommand(declare, ['consume', ...args, '-b', broker.bootstrapServers, '-r', broker.registryUrl!]);

describe.each(ALL)('%s', (format) => {
  const spelled = (json: string): string => (format === 'AVRO' ? unquoted(json) : json);

  test.each([
    ['events', 59],
    ['events', 20],
    ['flat', 59],
  ])('the rows of the topic %s after second %d', async (kind, second) => {
    const topic = `${kind}-${format}`;
    const at = kind === 'events' ? `1970-01-01T00:00:${second}Z` : undefined;
    const expected = rowsAt(second, kind === 'flat');
    const printed = await consume(topic, '--table', ...(at === undefined ? [] : ['--at', at]));
    expect(spelled(printed).match(/^\{.*/gm)).toEqual(expected);
    expect(printed).not.toMatch(/NULL/);
    const { columns, rows } = (await api.stream('rows', { topic, ...(at && { at: `@${at}` }) })).at(-1)!
      .page!;
    const shown = rows.map(({ values }) => `{${columns.map((name, index) => `"${name}":${values[index]}`)}}`);
    expect(shown.map(spelled)).toEqual(expected);
  });

  test('the console shows a change with the same columns, and can write it again', async () => {
    const [topic, offset] = [
      `events-${format}`,
      HISTORY.findIndex(({ isDeleted, row }) => !isDeleted && row.born_on && row.balance),
    ];
    const { change, value } = await api.call('record', { topic, partition: 0, offset });
    const { first_name, person_id } = HISTORY[offset]!.row;
    expect(change!.fields.map(({ after, name }) => spelled(`${name}=${after}`)).join()).toBe(
      `person_id=${person_id},first_name=${JSON.stringify(first_name)},born_on="${dateOf(-56_000)}",balance=-12.50`,
    );
    if (format === 'connect') return;
    const copy = `copy-${format}`;
    await api.call('topic/create', { topic: copy, partitions: 1 });
    const edited = { text: value!.text!, schema: { id: value!.schemaId! } };
    await api.call('produce', { topic: copy, key: null, value: edited, headers: [] });
    expect((await api.call('record', { topic: copy, partition: 0, offset: 0 })).value!.text).toBe(
      value!.text,
    );
  });
});

test('a Protobuf schema that cannot hold NULL gets a warning', async () => {
  expect(await consume('zeroed', '--table')).toMatch(
    /"first_name":"".*\n! Warning: .*optional.for.nullables=true/,
  );
  const { warnings } = (await api.stream('rows', { topic: 'zeroed' })).at(-1)!.page!;
  expect(warnings).toEqual([expect.stringContaining('optional.for.nullables=true')]);
});

test("without --table, Protobuf keeps its JSON mapping's names", async () => {
  expect(await consume('zeroed', '-e')).toContain('{"personId":"1","firstName":""}');
});
