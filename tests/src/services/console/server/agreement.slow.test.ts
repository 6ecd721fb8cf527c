// Lists, searches and downloads decode a record in the same way, whatever its format.
import { buildBatch } from '../../../../../protocol/batch';
import { Budget } from '../../../../../src/schema/budget';
import { frame } from '../../../../../src/schema/framing';
import { parseJson } from '../../../../../src/schema/json';
import { jsonLines, searchTerm } from '../../../../../src/services/console/page/core/json';
import type { Payload, RecordRow, SearchLine } from '../../../../../src/services/console/server/api';
import type { Decodings } from '../../../../../src/services/console/server/common-api';
import { csvCell } from '../../../../../src/services/console/server/csv';
import { schemasOf } from '../../../../../src/services/console/server/decoder';
import { Input } from '../../../../../src/services/console/server/input';
import { calls, streams } from '../../../../../src/services/console/server/routes';
import { SeededRandom } from '../../../../sim/random';
import { SimulatedConsole } from './simulated-console';

const RECORDS = 24;
const WORDS = ['paid', 'Müller', 'a "b"', 'x\\y', '=1+1', '日本', 'two\nlines', '11.10'];
const [DATE, DECIMAL] = ['io.debezium.time.Date', 'org.apache.kafka.connect.data.Decimal'];
const COLUMNS = [
  { field: 'born', name: DATE },
  { field: 'price', name: DECIMAL, parameters: { scale: '2' } },
];
const AVRO = JSON.stringify({
  type: 'record',
  name: 'Row',
  fields: [
    { name: 'word', type: 'string' },
    { name: 'born', type: { type: 'int', 'connect.name': DATE } },
    { name: 'n', type: ['null', 'long'] },
  ],
});

let simulated: SimulatedConsole;
let encodeAvro: (row: object) => Buffer;

beforeAll(async () => {
  simulated = await new SimulatedConsole(1, { 'registry.port': '0' }).start();
  await simulated.cluster.until(simulated.commands.register!('rows', JSON.stringify({ schema: AVRO })));
  const connect = JSON.stringify({
    'connect.schema': JSON.stringify({ fields: [{ field: 'after', fields: COLUMNS }] }),
  });
  await simulated.cluster.until(
    simulated.commands.register!('events', JSON.stringify({ schemaType: 'JSON', schema: connect })),
  );
  const schema = await simulated.cluster.until(
    schemasOf(simulated.contextOf()).then((all) => all.version('rows', 'latest')),
  );
  const budget = new Budget(1e9, 'the test');
  const codec = schema!.parsed.codec([0], budget)!;
  encodeAvro = (row) => codec.encode(parseJson(JSON.stringify(row), budget), 'readable', budget);
});

function recordOf(random: SeededRandom) {
  const text = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
  const [word, born, n] = [random.pick(WORDS), 8_000 + random.below(4), 1_234_560 + random.below(8)];
  const row = { word, born, price: Buffer.of(4, 86 + random.below(3)).toString('base64'), n };
  const event = { op: 'c', source: { table: 't' }, after: row };
  const long = Buffer.alloc(8);
  long.writeUInt32BE(20_000_000 + random.below(4), 4);
  const idHeader = { key: 'apicurio.value.globalId', value: Buffer.from('0000000000000001', 'hex') };
  const forms = [
    () => ({ value: Buffer.from(word) }),
    () => ({ value: text({ ...row, list: [n, { word }] }) }),
    // The list cuts this one within the number.
    () => ({ value: text({ pad: 'p'.repeat(980 + random.below(8)), n, word }) }),
    () => ({ value: text({ schema: { fields: COLUMNS }, payload: row }) }),
    () => ({ value: text({ schema: { fields: [{ field: 'after', fields: COLUMNS }] }, payload: event }) }),
    () => ({ value: text({ schemaId: 2, payload: event }) }),
    () => ({ value: frame(1, null, encodeAvro({ word, born, n })) }),
    () => ({ value: encodeAvro({ word, born, n }), headers: [idHeader] }),
  ];
  const key = random.pick([
    long,
    Buffer.from(word),
    text({ schema: { fields: COLUMNS }, payload: { born } }),
  ]);
  return { timestamp: 1, key, ...random.pick(forms)() };
}

/** The text of each value that the page shows, and the term that a click on it searches for. */
function shownIn(side: string, payload: Payload | null): [text: string, term: string][] {
  if (payload === null) return [];
  const { format, members = [], text } = payload;
  if (format === 'binary') return [];
  if (format === 'text') return [[text, searchTerm(side, [], JSON.stringify(text))]];
  const whole = payload.isTruncated
    ? `{${members.map(([name, json]) => `"${name}":${json.endsWith('…') ? '{}' : json}`)}}`
    : text;
  return jsonLines(whole, 100).flatMap(({ path, value }): [string, string][] =>
    path === null
      ? []
      : [[value.kind === 'string' ? JSON.parse(value.text) : value.text, searchTerm(side, path, value.text)]],
  );
}

const shownOf = ({ change, key, value }: RecordRow): [text: string, term: string][] => [
  ...shownIn('key', key),
  ...shownIn('value', value),
  ...(change?.fields ?? []).map(({ after, name }): [string, string] => [
    after!.startsWith('"') ? JSON.parse(after!) : after!,
    searchTerm('value', ['after', name], after!),
  ]),
];

async function streamed<Line>(name: 'download' | 'search', fields: object): Promise<Line[]> {
  const context = simulated.contextOf();
  const read = async (): Promise<Line[]> => {
    const lines: Line[] = [];
    for await (const line of streams[name](new Input(fields), context)) lines.push(line as Line);
    return lines;
  };
  return simulated.cluster.until(read()).finally(() => context.cluster.destroy());
}

test.each<[number, Decodings]>([
  [1, {}],
  [2, {}],
  [3, { keyAs: 'integer' }],
])(
  'every shown value is found, and search and download agree with a scan: seed %i, %j',
  async (seed, decodings) => {
    const [random, topic] = [new SeededRandom(seed), `t${seed}`];
    await simulated.cluster.until(simulated.commands.create!(topic, '[[1]]'));
    const batches = Array.from({ length: RECORDS / 2 }, (_, at) =>
      buildBatch({ baseOffset: 2 * at, records: [recordOf(random), recordOf(random)] }),
    );
    await simulated.cluster.until(simulated.append(`${topic}-0`, batches));
    const selection = { topic, topics: [topic], ...decodings };
    const { records } = await simulated.cluster.until(
      calls.records(new Input({ ...selection, order: 'oldest' }), simulated.contextOf()),
    );
    expect(records).toHaveLength(RECORDS);
    expect(records.filter(({ value }) => value?.format === 'binary')).toEqual([]);

    const find = async (query: string): Promise<number[]> => {
      const lines = await streamed<SearchLine>('search', { ...selection, query });
      const offsets = lines
        .flatMap((line) => line.records.map(({ offset }) => offset))
        .sort((left, right) => left - right);
      const text = (await streamed<string>('download', { ...selection, query, format: 'decoded' })).join('');
      const downloaded = text.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line).offset));
      expect({ query, downloaded }).toEqual({ query, downloaded: offsets });
      return offsets;
    };
    const scan = (part: 0 | 1, wanted: string): number[] =>
      records
        .filter((row) => shownOf(row).some((shown) => shown[part] === wanted))
        .map(({ offset }) => offset);
    const all = records.flatMap(shownOf).filter(([text]) => text.length < 200);
    for (const query of new Set(all.map(([, term]) => term))) {
      const found = await find(query);
      expect({ query, found }).toEqual({ query, found: expect.arrayContaining(scan(1, query)) });
      // A date or decimal also finds the records that store the same digits, so only other values are compared exactly.
      if (/word|\.n:/.test(query)) expect({ query, found }).toEqual({ query, found: scan(1, query) });
    }
    for (const text of new Set(all.map(([text]) => text)))
      expect({ text, found: await find(JSON.stringify(text)) }).toEqual({
        text,
        found: expect.arrayContaining(scan(0, text)),
      });
  },
);

test("Apicurio's JSON envelope is read with its schema, and JSON that only resembles one stays as it is", async () => {
  const payload = { op: 'c', source: { table: 't' }, after: { born: 1, price: 'BFY=' } };
  const others = [
    { schemaId: 99, payload: 1 },
    { schemaId: 1, payload },
    { schemaId: 2, payload, more: {} },
  ].map((one) => JSON.stringify(one));
  const texts = [
    JSON.stringify({ schemaId: 2, payload }),
    `${JSON.stringify({ schemaId: 2, payload }, null, 2)}\n`,
    ...others,
  ];
  await simulated.cluster.until(simulated.commands.create!('envelopes', '[[1]]'));
  const batch = buildBatch({
    baseOffset: 0,
    records: texts.map((text) => ({ timestamp: 1, key: null, value: Buffer.from(text) })),
  });
  await simulated.cluster.until(simulated.append('envelopes-0', [batch]));
  const { records } = await simulated.cluster.until(
    calls.records(new Input({ topic: 'envelopes', order: 'oldest' }), simulated.contextOf()),
  );
  for (const { change } of records.slice(0, 2))
    expect(change?.fields.map(({ after }) => after)).toEqual(['"1970-01-02"', '11.10']);
  expect(records.slice(2).map(({ value }) => value!.problem ?? value!.text)).toEqual(others);
});

async function downloadOf(topic: string, format: string, values: readonly (string | null)[]) {
  await simulated.cluster.until(simulated.commands.create!(topic, '[[1]]'));
  const records = values.map((text) => ({
    timestamp: 1,
    key: null,
    value: text === null ? null : Buffer.from(text),
  }));
  await simulated.cluster.until(simulated.append(`${topic}-0`, [buildBatch({ baseOffset: 0, records })]));
  const text = (await streamed<string>('download', { topic, format })).join('');
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

test('a large value is downloaded as JSON if it is JSON, and otherwise as a string', async () => {
  const [valid, invalid] = [`[${'1,'.repeat(150_000)}1]`, `[${'1,'.repeat(150_000)}]`];
  const lines = await downloadOf('large', 'decoded', [valid, invalid]);
  expect(lines.map(({ value }) => value.length)).toEqual([150_001, invalid.length]);
});

test('CSV has the columns of change events, also those that appear late', async () => {
  const event = (op: string, before: object | null, after: object | null): string =>
    JSON.stringify({ op, source: { table: 't' }, before, after });
  const lines: string[] = await downloadOf('events', 'csv', [
    ...Array(120).fill(event('c', null, { id: 1 })),
    event('d', { id: 1 }, null),
    null,
    event('u', null, { id: null, note: '=a"b' }),
  ]);
  expect([lines[0]!, ...lines.slice(-4)].map((line) => line.split(',').slice(-5).join())).toEqual([
    '"operation","table","after.id","after.note","before.id"',
    '"create","t","1",,',
    '"delete","t",,,"1"',
    ',,,,',
    `"update","t",,"'=a""b",`,
  ]);
  const dense = event('c', null, { id: Array(60_000).fill(1) });
  await expect(downloadOf('dense', 'csv', [event('c', null, { id: 1 }), dense])).rejects.toThrow(
    'offset 1 is complete only',
  );
});

test.each([
  ['=1+1', `"'=1+1"`],
  ['  @cmd', `"'  @cmd"`],
  ['\u200b-2+3', `"'\u200b-2+3"`],
  ['\tx', `"'\tx"`],
  ['＝1', `"'＝1"`],
  ['-12.5', '"-12.5"'],
  ['a";=1', '"a"";=1"'],
  [null, ''],
])('the CSV cell of %j is %s', (text, expected) => {
  expect(csvCell(text)).toBe(expected);
});
