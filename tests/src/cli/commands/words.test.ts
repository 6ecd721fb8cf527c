// Parsers and formats of the command line: places in a log, formats of records, lines, tables.
import { LineSplitter, TextLines } from '../../../../src/cli/commands/lines';
import { errorText, jsonText, tableText } from '../../../../src/cli/commands/output';
import { parsePoint } from '../../../../src/cli/commands/points';
import { recordFormat, unescaped } from '../../../../src/cli/commands/record-format';
import { parsePairs, parsePartitions } from '../../../../src/cli/commands/session';
import { recordJson } from '../../../../src/client/consume/record-lines';

const nowMs = Date.parse('2026-05-01T12:00:00Z');

test.each([
  ['start', 'start +0'],
  ['beginning', 'start +0'],
  ['latest', 'end -0'],
  ['+3', 'start +3'],
  ['-10', 'end -10'],
  ['42', 'offset 42'],
  ['@1700000000000', 'time 1700000000000'],
  ['@1700000000', 'time 1700000000000'],
  ['s@1700000000.25', 'time 1700000000250'],
  ['@2026-05-01T11:00:00Z', `time ${nowMs - 3_600_000}`],
  ['@-90s', `time ${nowMs - 90_000}`],
  ['@-1.5h', `time ${nowMs - 5_400_000}`],
  ['middle', '--offset middle: expected start, end, an offset'],
  ['@soon', '--offset @soon: expected a time, but it is not in a known form'],
  ['1.5', '--offset 1.5: expected'],
  ['99999999999999999999', '--offset 99999999999999999999: expected'],
  ['@99999999999999999999', '--offset @99999999999999999999: expected'],
])('point %s', (text, meaning) => {
  const shown = (): string => {
    try {
      const point = parsePoint('--offset', text, nowMs);
      switch (point.kind) {
        case 'start':
          return `start +${point.plus}`;
        case 'end':
          return `end -${point.minus}`;
        case 'offset':
          return `offset ${point.offset}`;
        case 'time':
          return `time ${point.timestampMs}`;
      }
    } catch (error) {
      return (error as Error).message;
    }
  };
  expect(shown().slice(0, meaning.length)).toBe(meaning);
});

const record = {
  topic: 't',
  partition: 2,
  offset: 7,
  timestamp: 1_700_000_000_000,
  leaderEpoch: 3,
  isAppendTime: false,
  key: Buffer.from('k'),
  value: Buffer.from([0xff, 0x00, 0x41]),
  headers: [
    { key: 'a', value: Buffer.from('1') },
    { key: 'b', value: null },
  ],
};

test('a format expands placeholders and escapes, and keeps other text', () => {
  const format = recordFormat('%t/%p/%o %k=%V %T %h e%e 100%%\\t\\x01\\n');
  expect(format(record).toString()).toBe('t/2/7 k=3 1700000000000 a=1,b=NULL e3 100%\t\u0001\n');
  expect(recordFormat('%v')(record)).toEqual(record.value);
  expect(recordFormat('%K:%V;')({ ...record, key: null, value: null }).toString()).toBe('-1:-1;');
  for (const wrong of ['%x', 'a%', '%constructor'])
    expect(() => recordFormat(wrong)).toThrow(/^--format: %.? is unknown; expected %v value/);
});

test('on a terminal values are text, and the format may have colours', () => {
  const format = recordFormat('\\x1b[1m%v\\n', true);
  expect(format({ ...record, value: Buffer.from('a\u001b[2J\tb\n') }).toString()).toBe(
    '\u001b[1ma\\x1b[2J\tb\n\n',
  );
});

test('escapes: any byte; other backslashes stay', () => {
  expect(unescaped('a\\tb\\\\n\\xfF\\q\\')).toEqual(
    Buffer.concat([Buffer.from('a\tb\\n'), Buffer.from([0xff]), Buffer.from('\\q\\')]),
  );
});

test('JSON: text as text, other bytes in base64, null as null', () => {
  expect(JSON.parse(recordJson(record))).toEqual({
    topic: 't',
    partition: 2,
    offset: 7,
    timestamp: 1_700_000_000_000,
    key: 'k',
    valueBase64: '/wBB',
    headers: [
      { name: 'a', value: '1' },
      { name: 'b', value: null },
    ],
  });
  expect(recordJson({ ...record, value: Buffer.from('\ufffd') })).toContain('"value":"\ufffd"');
  expect(jsonText({ a: 2n ** 63n })).toBe('{\n  "a": "9223372036854775808"\n}\n');
});

test.each([
  ['\n', ['a\nb', 'c\n', '\n', 'd'], ['a', 'bc', '', 'd']],
  ['::', ['a:', ':b::', ':c'], ['a', 'b', ':c']],
  ['\n', ['', '\n'], ['']],
  ['', ['ab', 'c'], ['abc']],
])('lines by %j', (delimiter, chunks, lines) => {
  const splitter = new LineSplitter(Buffer.from(delimiter));
  const found = [...chunks.flatMap((chunk) => splitter.add(Buffer.from(chunk))), ...splitter.end()];
  expect(found.map(String)).toEqual(lines);
});

test('lines do not depend on how their bytes arrive', () => {
  const text = Buffer.from('a--b-c----d-');
  for (let first = 0; first <= text.length; first++) {
    for (let second = first; second <= text.length; second++) {
      const splitter = new LineSplitter(Buffer.from('--'));
      const chunks = [text.subarray(0, first), text.subarray(first, second), text.subarray(second)];
      const found = [...chunks.flatMap((chunk) => splitter.add(chunk)), ...splitter.end()];
      expect(found.map(String)).toEqual(['a', 'b-c', '', 'd-']);
    }
  }
});

test('tables: numbers right-aligned, text left-aligned, no trailing blanks', () => {
  expect(
    tableText(
      ['NAME', 'COUNT', 'LAST'],
      [
        ['a', 1, null],
        ['longer', 100, 'x'],
      ],
    ),
  ).toBe(['NAME    COUNT  LAST', 'a           1  -', 'longer    100  x', ''].join('\n'));
  expect(tableText(['A', 'B'], [])).toBe('A  B\n');
  expect(tableText(['A'], [['\u001b[2J\n']])).toBe('A\n\\x1b[2J\\x0a\n');
});

test('key=value pairs and partition lists are parsed, and malformed ones are rejected', () => {
  expect(parsePairs('--config', ['a=b=c', 'd='])).toEqual([
    ['a', 'b=c'],
    ['d', ''],
  ]);
  expect(() => parsePairs('--config', ['a=1', 'secret'])).toThrow(/^--config number 2: expected key=value$/);
  expect(parsePartitions('-p', '0, 2,5-7,2')).toEqual([0, 2, 5, 6, 7]);
  expect(parsePartitions('-p', undefined)).toBe(null);
  for (const wrong of ['1,x', '5-1', '0-99999999999'])
    expect(() => parsePartitions('-p', wrong)).toThrow(`-p ${wrong}: expected numbers such as 0,2,5-7`);
});

test('errors: one line for those with a code, the stack for others', () => {
  expect(errorText(Object.assign(new Error('no'), { code: 'X' }))).toBe('pyralog: no\n');
  expect(errorText(new Error('no'))).toMatch(/^pyralog: Error: no\n {4}at /);
});

test.each(['always', 'without-lf'] as const)(
  'every mixture of line ends is split alike wherever it is cut: %s',
  (mode) => {
    for (let number = 0; number < 3 ** 5; number++) {
      const text = `${number
        .toString(3)
        .padStart(5, '0')
        .replace(/./g, (digit) => 'a\r\n'[Number(digit)]!)}z`;
      const expected = text.split(mode === 'always' || !text.includes('\n') ? /\r\n|\r|\n/ : /\r?\n/);
      for (let cut = 0; cut < text.length; cut++) {
        const lines = new TextLines(mode);
        const found = [text.slice(0, cut), text.slice(cut)].flatMap((part) => lines.add(Buffer.from(part)));
        expect([text, ...found, ...lines.end()].join()).toBe([text, ...expected].join());
      }
    }
  },
);

test('at most 16 MiB wait for a line feed', () => {
  const lines = new TextLines('without-lf');
  expect(lines.add(Buffer.from('a\r'))).toEqual([]);
  expect(lines.add(Buffer.alloc(2 ** 24 - 2))).toEqual([]);
  expect(lines.add(Buffer.alloc(1)).join()).toBe('a');
});
