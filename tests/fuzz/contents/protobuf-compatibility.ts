/**
 * Checks results against protobufjs: a reader that is called compatible gets the writer's value in every field that both
 * have. The default rules may fail at that only through a change that Confluent knowingly allows.
 */
import assert from 'node:assert/strict';
import type { SeededRandom } from '../../sim/random';
import { clientLibrary } from '../../support/client-libraries';
import { largeBudget, parseProtobuf } from './protobuf';
import type { FuzzTarget, Outcome } from './target';

interface Field {
  readonly number: number;
  readonly type: string;
  /** A label, or the name of a oneof. */
  readonly place: string;
}

interface Input {
  readonly writer: readonly Field[];
  readonly reader: readonly Field[];
  /** The fields that each record sets. */
  readonly records: readonly (readonly number[])[];
}

/** A value at the edge of each type. */
const VALUES: Readonly<Record<string, unknown>> = {
  int32: -7,
  int64: '-9007199254740993',
  uint32: 4_294_967_295,
  uint64: '18446744073709551615',
  sint32: -7,
  sint64: '-9007199254740993',
  fixed32: 4_294_967_295,
  sfixed32: -7,
  float: 1.5,
  double: 0.1,
  bool: true,
  string: 'é',
  bytes: Buffer.of(0xff),
  Level: -7,
  Name: { name: 'a' },
  Count: { count: 3 },
};
const LABELS = ['optional', 'repeated', 'required'];
const PLACES = [...LABELS, 'optional', 'a', 'a', 'b', 'b', 'c'];

const KNOWINGLY_ALLOWED: readonly ((writer: Field, reader: Field) => boolean)[] = [
  (writer, reader) => writer.place === 'repeated' && reader.place !== 'repeated',
  (writer, reader) =>
    writer.place !== 'required' && LABELS.includes(writer.place) && reader.place === 'required',
  (writer, reader) => writer.type === 'bytes' && reader.type === 'string',
  (writer, reader) => writer.type === 'Level' && ['uint32', 'uint64', 'bool'].includes(reader.type),
];

function textOf(fields: readonly Field[]): string {
  const members = [...Map.groupBy(fields, ({ place }) => place)].map(([place, all]) => {
    const label = LABELS.includes(place) ? place : '';
    const lines = all.map(({ number, type }) => `${label} ${type} f${number} = ${number};`).join(' ');
    return label === '' ? `oneof ${place} { ${lines} }` : lines;
  });
  return `syntax = "proto2"; message M { ${members.join(' ')} } enum Level { LOW = -7; }
    message Name { optional string name = 1; } message Count { optional int32 count = 1; }`;
}

function generate(random: SeededRandom): Input {
  const field = (number: number): Field => ({
    number,
    type: random.pick(Object.keys(VALUES)),
    place: random.pick(PLACES),
  });
  const original = [1, 2, 3].map(field);
  const changed = [...original, field(4)].flatMap((old) => {
    const other = field(old.number);
    if (random.chance(old.number === 4 ? 0.7 : 0.1)) return [];
    return {
      ...old,
      type: (random.chance(0.2) ? other : old).type,
      place: (random.chance(0.35) ? other : old).place,
    };
  });
  const [writer, reader] = random.chance(0.5) ? [original, changed] : [changed, original];
  const records = Array.from({ length: 8 }, () => {
    const set = writer.filter(({ place }) => place === 'required' || random.chance(0.7));
    const lastOf = new Map(set.map(({ number, place }) => [LABELS.includes(place) ? number : place, number]));
    return [...lastOf.values()];
  });
  return { writer, reader, records };
}

/** Values that mean the same have the same text. */
const meaningOf = (value: unknown): string =>
  [value]
    .flat()
    .map((one) => (typeof one === 'object' && !Buffer.isBuffer(one) ? JSON.stringify(one) : one))
    .map((one) => Buffer.from(Buffer.isBuffer(one) ? one : String(one === true ? 1 : one)).toString('hex'))
    .join();

function checkRecords({ reader, records, writer }: Input): void {
  const [written, read] = [writer, reader].map((fields) =>
    clientLibrary('protobufjs').parse(textOf(fields)).root.lookupType('M'),
  );
  for (const numbers of records) {
    const set = writer.filter(({ number }) => numbers.includes(number));
    const record = Object.fromEntries(
      set.map(({ number, place, type }) => [
        `f${number}`,
        place === 'repeated' ? [VALUES[type], VALUES[type]] : VALUES[type],
      ]),
    );
    const bytes = written.encode(written.fromObject(record)).finish();
    const result = read.toObject(read.decode(bytes), { longs: String });
    // The library keeps several members of a oneof, and only its verification tells.
    assert.equal(read.verify(read.decode(bytes))?.match(/multiple values/) ?? null, null);
    for (const { number } of reader.filter((one) => numbers.includes(one.number)))
      assert.equal(meaningOf(result[`f${number}`]), meaningOf(record[`f${number}`]), `field ${number}`);
  }
}

function run(input: Input): Outcome {
  const budget = largeBudget();
  const [writer, reader] = [input.writer, input.reader].map((one) =>
    parseProtobuf(textOf(one), true, budget),
  );
  const isStrict = input.writer.some((old) =>
    input.reader.some((one) => one.number === old.number && KNOWINGLY_ALLOWED.some((is) => is(old, one))),
  );
  if (reader!.checkCanRead(writer!, { budget, isStrict, isLenient: false }).length > 0) return 'rejected';
  try {
    checkRecords(input);
  } catch (cause) {
    throw new Error(`${cause}\nwriter: ${textOf(input.writer)}\nreader: ${textOf(input.reader)}`, { cause });
  }
  return 'accepted';
}

export const createTarget = (): FuzzTarget<Input> => ({ generate, run, countShare: 0.2 });
