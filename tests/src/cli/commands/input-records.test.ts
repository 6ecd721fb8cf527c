import { type InputOptions, InputRecords } from '../../../../src/cli/commands/input-records';
import { recordJson } from '../../../../src/cli/commands/record-format';

const options: InputOptions = {
  json: false,
  key: undefined,
  keyDelimiter: undefined,
  delimiter: undefined,
  header: [],
  timestamp: undefined,
  nullOnEmpty: false,
};

function read(lines: readonly (string | Buffer)[], own: Partial<InputOptions> = {}) {
  const input = new InputRecords({ ...options, ...own });
  return lines.map((line) => input.take(Buffer.from(line as string), 5));
}

const values = (lines: readonly string[], own?: Partial<InputOptions>): unknown[] =>
  read(lines, own).map((record) => record?.value?.toString('latin1'));

test('lines of Windows: neither the carriage return nor the byte order mark is data, unless -D says what divides', () => {
  expect(values(['\ufeffone\r', 'two\r', '\r', 'a\rb'])).toEqual(['one', 'two', '', 'a\rb']);
  expect(values(['one\r'], { delimiter: '\\n' })).toEqual(['one\r']);
});

test.each([
  ['little', [0xff, 0xfe, 97, 0]],
  ['big', [0xfe, 0xff, 0, 97]],
])('text in UTF-16 (%s endian) is refused, unless -D says what divides', (_order, bytes) => {
  const line = Buffer.from(bytes);
  expect(() => read([line])).toThrow('The input is in UTF-16: save it as UTF-8');
  expect(() => read([line], { json: true })).toThrow('The input is in UTF-16: save it as UTF-8');
  expect(read(['a', line]).at(1)?.value).toEqual(line);
  expect(read([line], { delimiter: '\\n' })).toMatchObject([{ value: line }]);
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
  expect(read(lines, { json: true })).toEqual(records.map((record, at) => ({ ...record, line: at + 1 })));
});

test('fields may be left out; options of the command win or add', () => {
  expect(read(['{"value":"v"}', ''], { json: true })).toEqual([
    { line: 1, timestamp: 5, partition: null, key: null, value: Buffer.from('v'), headers: [] },
    null,
  ]);
  const [record] = read(['{"value":"v","timestamp":1,"headers":[{"name":"a","value":"1"}]}'], {
    json: true,
    timestamp: 7,
    header: ['b=2'],
  });
  expect(record).toMatchObject({ timestamp: 7, headers: [{ key: 'a' }, { key: 'b' }] });
});

test.each([
  ['text', 'first'],
  ['another object', '{"id":1}'],
  ['a value that is no text', '{"value":1}'],
  ['a list', '[1]'],
  ['cut JSON', '{"value":'],
])('with --json %s is still the value itself', (_, line) => {
  expect(values([line, '{"value":"v"}'], { json: true })).toEqual([line, '{"value":"v"}']);
});

test('options that divide lines make them text', () => {
  expect(values(['{"value":"v"}'], { json: true, keyDelimiter: '|' })).toEqual(['{"value":"v"}']);
});

test.each([
  ['{"value":', 'JSON'],
  ['"v"', 'expected an object'],
  ['{"value":"v","id":1}', 'unknown field id'],
  ['{"value":1}', 'value must be a string'],
  ['{"valueBase64":"%"}', 'valueBase64 is not valid base64'],
  ['{"value":"v","partition":-1}', 'partition must be an integer'],
  ['{"value":"v","timestamp":"now"}', 'timestamp must be an integer'],
  ['{"value":"v","headers":{}}', 'headers must be an array'],
  ['{"value":"v","headers":[null]}', 'a header has no name'],
])('among records %s is refused with its line', (line, reason) => {
  expect(() => read(['{"value":"v"}', line], { json: true })).toThrow(
    new RegExp(`^Line 2 is not a record in the format of consume --json: .*${reason}`),
  );
});
