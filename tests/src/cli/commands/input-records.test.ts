import { type InputOptions, InputRecords } from '../../../../src/cli/commands/input-records';
import { ArgumentError } from '../../../../src/cli/commands/output';
import { recordJson } from '../../../../src/client/consume/record-lines';
import { SeededRandom } from '../../../sim/random';

const options: InputOptions = {
  json: false,
  key: undefined,
  keyDelimiter: undefined,
  delimiter: undefined,
  header: [],
  timestamp: undefined,
  nullOnEmpty: false,
};

let warnings: string[];

/** Feeds the input one byte at a time. */
function read(input: readonly string[] | Buffer, own: Partial<InputOptions> = {}) {
  warnings = [];
  const records = new InputRecords({ ...options, ...own }, (message) => warnings.push(message));
  const bytes = Buffer.isBuffer(input) ? input : Buffer.from(`${input.join('\n')}\n`);
  return [...bytes].flatMap((byte, at) => [...records.add(Buffer.of(byte), at === bytes.length - 1, 5)]);
}

const values = (lines: readonly string[] | Buffer, own?: Partial<InputOptions>): unknown[] =>
  read(lines, own).map((record) => record.value?.toString('latin1'));

test('lines of Windows: neither the carriage return nor the byte order mark is data, unless -D says what divides', () => {
  expect(values(['\ufeffone\r', 'two\r', '\r', 'a\rb'])).toEqual(['one', 'two', '', 'a\rb']);
  expect(values(['one\r'], { delimiter: '\\n' })).toEqual(['one\r']);
});

test('lines may end in a carriage return alone, and one within a line is reported', () => {
  for (const bytes of [Buffer.from('a\rb\r\rc\r'), Buffer.from('\ufeffa\rb\r\rc', 'utf16le')])
    expect([values(bytes), warnings]).toEqual([['a', 'b', '', 'c'], []]);
  expect(values(Buffer.from('{"value":"a"}\r{"value":"b"}\r'), { json: true })).toEqual(['a', 'b']);
  expect([values(['a', 'b\rc']), warnings]).toEqual([
    ['a', 'b\rc'],
    [expect.stringMatching(/^Line 2: a carriage/)],
  ]);
});

test('carriage returns within the first line are data too', () => {
  const messages = ['MSH|1\rPID|Ada\rPV1|in', 'MSH|2\rPID|Bob\rPV1|out'];
  expect([values(messages), warnings]).toEqual([messages, [expect.stringMatching(/^Line 1: a carriage/)]]);
});

test('a stream of lines that end in carriage returns waits only once for a line feed', () => {
  const records = new InputRecords(options, () => {});
  const add = (text: string, nowMs: number) => [
    [...records.add(Buffer.from(text), false, nowMs)].map(({ value }) => value).join(),
    records.dueMs,
  ];
  expect([add('a', 0), add('\r', 5_000), add('b\r', 6_999), add('', 7_000), add('c\r', 7_001)]).toEqual([
    ['', null],
    ['', 7_000],
    ['', 7_000],
    ['a,b', null],
    ['c', null],
  ]);
});

test('text with the byte order mark of UTF-16 becomes UTF-8, unless -D sets the delimiter', () => {
  const little = Buffer.from('\ufeffa\r\nb', 'utf16le');
  for (const bytes of [little, Buffer.from(little).swap16()]) {
    expect(values(bytes)).toEqual(['a', 'b']);
    expect(values(bytes, { json: true })).toEqual(['a', 'b']);
    expect(read(bytes, { delimiter: '|' })).toMatchObject([{ value: bytes }]);
  }
  expect(values(Buffer.from('a\0b\0'))).toEqual(['a\0b\0']);
});

test('a typed line is a record at once', () => {
  for (const line of ['a\n', '{"value":"a"}\n']) {
    const records = new InputRecords({ ...options, json: true }, () => {});
    expect([...records.add(Buffer.from(line), false, 5)]).toMatchObject([{ value: Buffer.from('a') }]);
  }
});

test.each([
  ['a JSON value', ['{"topic":"t","key":"7","value":{"id":7.0}}']],
  ['a comment and blank lines', ['# Orders', '', '  {"key":"7","value":{"id":7.0}}', ' \t']],
  ['a pretty-printed array', ['[', ' {', '  "key": "7",', '  "value": {', '   "id": 7.0', '  }', ' }', ']']],
  ['a line of kcat', ['{"topic":"t","tstype":"create","ts":1,"key":"7","payload":"{\\"id\\":7.0}"}']],
  ['a seed file', ['{"topic":"t","partitions":1}', '{"topic":"t","key":7,"value":{"id":7.0}}']],
])('--json reads %s', (_, lines) => {
  for (const input of [lines, Buffer.from(`\ufeff${lines.join('\r\n')}`, 'utf16le')])
    expect(read(input, { json: true })).toMatchObject([
      { key: Buffer.from('7'), value: Buffer.from('{"id":7.0}') },
    ]);
});

test('what consume --json prints becomes the same record', () => {
  const records = [
    {
      key: Buffer.from('k'),
      value: Buffer.from([0xff, 0, 65]),
      headers: [{ key: 'a', value: Buffer.from('ü') }],
    },
    { key: null, value: null, headers: [{ key: 'b', value: null }] },
    { key: Buffer.from([0xe9]), value: Buffer.from('\ufeff\u2028"\n'), headers: [] },
  ].map((record, at) => ({ ...record, timestamp: 1_700_000_000_000 + at, partition: at }));
  const lines = records.map((record) =>
    recordJson({ ...record, topic: 't', offset: 9, leaderEpoch: 0, isAppendTime: false }).trim(),
  );
  expect(read(lines, { json: true })).toEqual(
    records.map((record, at) => ({ ...record, line: at + 1, position: at + 1, source: 't' })),
  );
});

test('fields may be left out; options of the command win or add', () => {
  expect(read(['{"value":"v"}', ''], { json: true })).toEqual([
    { line: 1, position: 1, timestamp: 5, partition: null, key: null, value: Buffer.from('v'), headers: [] },
  ]);
  const [record] = read(['{"value":"v","timestamp":1,"headers":[{"name":"a","value":"1"}]}'], {
    json: true,
    timestamp: 7,
    header: ['b=2'],
  });
  expect(record).toMatchObject({ timestamp: 7, headers: [{ key: 'a' }, { key: 'b' }] });
});

test.each([
  ['text', 'first', 4],
  ['another object', '{"id":1}', 3],
  ['an object with other fields', '{"value":1,"unit":"C"}', 3],
  ['a record without a value', '{"key":"7","partition":0}', 3],
  ['a list', '[1]', 4],
  ['a log line', '[INFO] started', 4],
])('--json refuses records below %s, unless -D makes them text', (_, line, number) => {
  const lines = ['# First', '', line, '{"value":"v"}'];
  expect(() => read(lines, { json: true })).toThrow(new RegExp(`^Line ${number}: .*add -D '\\\\n'$`));
  expect([values(lines, { json: true, delimiter: '\\n' }), warnings]).toEqual([lines, []]);
});

test('whatever damages the first line of a file of records, --json stores no line of it as text', () => {
  const random = new SeededRandom(1);
  const first = '{"key":"7","value":"hat","partition":0}';
  const pieces = ['', '"', ',', ':', '{', '}', '[', ' ', '#', 'x', '\n', '"note":1,', '% '];
  const outcomes = new Set<string>();
  for (let round = 0; round < 2_000; round++) {
    const at = random.below(first.length);
    const line = first.slice(0, at) + random.pick(pieces) + first.slice(at + random.below(15));
    const input = new InputRecords({ ...options, json: true }, () => {});
    const stored: string[] = [];
    try {
      for (const { value } of input.add(Buffer.from(`${line}\n{"key":"8","value":"cap"}\n`), true, 5))
        stored.push(`${value}`);
    } catch (error) {
      expect([line, error instanceof ArgumentError, stored.includes(line)]).toEqual([line, true, false]);
      outcomes.add('refused');
      continue;
    }
    expect([line, stored.at(-1)]).toEqual([line, 'cap']);
    outcomes.add('read');
  }
  expect(outcomes.size).toBe(2);
});

test('plain text with --json gets no warning, and a broken first record is not sent as text', () => {
  expect([values(['one', '# two'], { json: true }), warnings]).toEqual([['one', '# two'], []]);
  expect(() => read(['# First', '{"key":"k" "value":1}'], { json: true })).toThrow(/^Line 2: invalid JSON/);
  expect(() => read(['{"topic":"t","value":1,"kye":1}'], { json: true })).toThrow(
    'Line 1: kye: unknown field',
  );
});

test.each([{ keyDelimiter: '|' }, { key: 'k' }, { nullOnEmpty: true }])(
  '--json with %j reads text, and refuses records',
  (own) => {
    expect(values(['{"id":1}'], { json: true, ...own })).toEqual(['{"id":1}']);
    expect(() => read(['{"value":"v"}'], { json: true, ...own })).toThrow(
      /^Line 1: this looks like a record/,
    );
  },
);

test.each([
  ['{"value":}', 'invalid JSON'],
  ['"v"', 'expected an object'],
  ['{"value":"v","id":1}', 'id: unknown field'],
  ['{"valueBase64":"%"}', 'valueBase64: expected base64'],
  ['{"value":"v","partition":-1}', 'partition: expected a whole number'],
  ['{"value":"v","timestamp":"now"}', 'timestamp: expected Unix milliseconds'],
  ['{"value":"v","headers":"a"}', 'headers: expected an object'],
  ['{"value":"v","headers":[null]}', 'headers: expected an object'],
])('among records %s is refused with its line', (line, reason) => {
  expect(() => read(['{"value":"v"}', line], { json: true })).toThrow(new RegExp(`^Line 2: ${reason}`));
});

test('a key or header whose argument was not UTF-8 is refused', () => {
  const garbled = Buffer.from('café', 'latin1').toString();
  expect(() => read(['a'], { key: garbled })).toThrow('not valid UTF-8');
  expect(() => read(['a'], { header: ['a=b', `place=${garbled}`] })).toThrow('not valid UTF-8');
  expect(read(['a'], { key: 'café' })).toMatchObject([{ key: Buffer.from('café') }]);
});

describe('decoded records', () => {
  const headers = [{ name: 'apicurio.value.globalId', valueBase64: 'AAAAAAAAAAE=' }];
  const storedOf = (line: object) =>
    read([JSON.stringify({ value: 1, ...line })], { json: true, encoded: ['value'] })[0]!.stored;

  test.each<[object, number]>([
    [{ value: 'a', valueFraming: 'apicurio' }, 1],
    [{ value: 1, headers }, 1],
    [{ value: 'a', headers }, 0],
    [{ value: null, headers }, 0],
    [{ value: 1, keyFraming: 'apicurio' }, 0],
  ])('without encoding, %j has %d warnings', (line, count) => {
    expect(read([JSON.stringify(line)], { json: true })[0]!.stored).toBeUndefined();
    expect(warnings).toEqual(Array(count).fill(expect.stringContaining('encode it with --value-subject')));
  });

  test('the encoder gets the framing and the message', () => {
    expect(
      storedOf({ keyFraming: null, keyMessage: null, valueFraming: 'apicurio', valueMessage: 'B' }),
    ).toEqual({
      key: { framing: null, message: null },
      value: { framing: 'apicurio', message: 'B' },
    });
  });

  test.each([
    [{ valueFraming: 'other' }, /valueFraming.*one of confluent/],
    [{ valueFraming: 1 }, /valueFraming.*one of confluent/],
    [{ keyMessage: 1 }, /keyMessage.*name of a Protobuf message/],
  ])('%j is refused', (line, message) => {
    expect(() => storedOf(line)).toThrow(message);
  });
});

test('blank lines are skipped only among values that are encoded', () => {
  const lines = ['1', '', ' \t', ' 2'];
  expect([values(lines, { encoded: ['value'] }), values(lines)]).toEqual([['1', ' 2'], lines]);
});

test('a string keeps its quotes only on a side that is encoded', () => {
  expect(
    read(['{"key":"k","value":"v"}', '{"value":null}'], { json: true, encoded: ['value'] }),
  ).toMatchObject([{ key: Buffer.from('k'), value: Buffer.from('"v"') }, { value: null }]);
});

test("kcat's fields make a record only beside a topic", () => {
  expect(values(['{"topic":"t","ts":1,"payload":"v"}'], { json: true })).toEqual(['v']);
  expect(() => read(['{"ts":1,"value":"v"}'], { json: true })).toThrow('ts: unknown field');
});

test('with -D, a carriage return is data without a warning', () => {
  expect([values(['a\rb'], { delimiter: '\\n' }), warnings]).toEqual([['a\rb'], []]);
});
