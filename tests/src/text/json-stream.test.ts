import { InputError } from '../../../src/text/encoding';
import { JsonStream, type JsonStreamOptions } from '../../../src/text/json-stream';
import { jsonBytesOf, parseJson, plainValueOf, stringBytesOf } from '../../../src/text/json-syntax';

/** Each value as `line: JSON`, and each error as its message. */
function read(
  file: Buffer | string,
  chunkSize: () => number = () => 1,
  options?: JsonStreamOptions,
): readonly string[] {
  const bytes = Buffer.from(file as string);
  const stream = new JsonStream(options);
  const items = [];
  for (let [at, size] = [0, 0]; at < bytes.length; at += size) {
    size = chunkSize();
    items.push(...stream.add(bytes.subarray(at, at + size)));
  }
  items.push(...stream.add(Buffer.alloc(0), true));
  return items.map((item) =>
    item instanceof InputError ? item.message : `${item.line}: ${jsonBytesOf(item.node)}`,
  );
}

class Generator {
  constructor(private state: number) {}

  below(limit: number): number {
    this.state = (Math.imul(this.state, 1_103_515_245) + 12_345) >>> 0;
    return (this.state >>> 12) % limit;
  }

  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)]!;
  }

  /** The tokens of a JSON value. */
  tokens(depth: number): readonly string[] {
    const strings = [
      '""',
      '"10"',
      '"2"',
      '"ü😀"',
      '"# // /* ]},"',
      '"\\"\\\\"',
      '"\\u00fc\\ud83d\\ude00\\n\\/"',
    ];
    const kind = depth === 0 ? 0 : this.below(depth > 2 ? 2 : 4) + (depth > 2 ? 2 : 0);
    if (kind === 2) return [this.pick(strings)];
    if (kind === 3)
      return [this.pick(['1234567890123456789', '12.0', '-0', '1E+2', 'true', 'false', 'null'])];
    const members = Array.from({ length: this.below(4) }, (_, at) => [
      ...(at === 0 ? [] : [',']),
      ...(kind === 0 ? [this.pick(strings), ':'] : []),
      ...this.tokens(depth + 1),
    ]);
    return kind === 0 ? ['{', ...members.flat(), '}'] : ['[', ...members.flat(), ']'];
  }
}

test('generated files give the same tokens and lines in every layout, encoding and chunk size', () => {
  for (let seed = 1; seed <= 150; seed++) {
    const random = new Generator(seed);
    const end = random.pick(['\n', '\r\n', '\r']);
    const breaks = [end, `${end}\t `, ` # it's "{"${end}`, `// ü${end}${end}`, `/* [${end} */`];
    const [isArray, isPretty] = [random.below(2) === 0, random.below(2) === 0];
    let text = `${random.pick(['', '\ufeff'])}  ${random.pick(['', ...breaks])}${isArray ? '[' : ''}`;
    const expected: string[] = [];
    for (let left = 1 + random.below(4); left > 0; left--) {
      const tokens = random.tokens(0);
      expected.push(`${text.split(end).length}: ${tokens.join('')}`);
      text += isPretty ? tokens.map((token) => token + random.pick(breaks)).join('') : tokens.join('');
      text += (isArray && left > 1 ? ',' : '') + random.pick(['', ...breaks]);
    }
    text += isArray ? ']' : '';
    const wide = Buffer.from(text.replace(/^\ufeff?/, '\ufeff'), 'utf16le');
    const file = random.pick([Buffer.from(text), Buffer.from(text), wide, Buffer.from(wide).swap16()]);
    const sizeMax = random.pick([3, 40, 10_000]);
    for (const opaqueNames of [[], ['10', '2']])
      expect([seed, read(file, () => 1 + random.below(sizeMax), { opaqueNames })]).toEqual([seed, expected]);
  }
});

test('generated values with one damaged character are accepted exactly if JSON.parse accepts them', () => {
  const attempt = (parse: () => unknown): string => {
    try {
      return JSON.stringify(parse());
    } catch {
      return 'rejected';
    }
  };
  for (let seed = 1; seed <= 400; seed++) {
    const random = new Generator(seed);
    const characters = [...random.tokens(0).join('')];
    characters.splice(
      random.below(characters.length),
      random.below(2),
      random.pick([...'{}[]":\\0-.eu\t', '']),
    );
    const text = characters.join('');
    // Comments and trailing commas are extensions.
    if (/#|,\s*[\]}]/.test(text)) continue;
    const accepted = attempt(() => parseJson(Buffer.from(text)).kind) !== 'rejected';
    expect([text, accepted]).toEqual([text, attempt(() => JSON.parse(text)) !== 'rejected']);
  }
});

test('a value on one line keeps its blanks, and trailing commas are removed', () => {
  expect(read('{"a": 12.0}\n[{"a": [1,],},]')).toEqual(['1: {"a": 12.0}', '2: {"a":[1]}']);
  expect(plainValueOf(parseJson(Buffer.from('# One\n{"a":1,}')))).toEqual({ a: 1 });
});

test('a string keeps bytes that are not UTF-8, and its escapes become UTF-8', () => {
  const bytesOf = (json: string): Buffer => stringBytesOf(parseJson(Buffer.from(json, 'latin1')));
  expect(bytesOf('"\xfc\\u00fc\\ud83d\\ude00\\\\u\\""')).toEqual(
    Buffer.concat([Buffer.of(0xfc), Buffer.from('ü😀\\u"')]),
  );
  expect(() => bytesOf('"\\ud83d"')).toThrow('half of a surrogate pair');
});

test('an error names its line, and reading resumes at the next object', () => {
  const lines = ['{"a":1', "{'a':2}", '{"a":"C:\\x"}', '{"a":"b', '{"a":NaN}', '{}', '[{}'];
  const expected = [
    'line 1: invalid JSON: expected , or }, not "{"',
    'line 2: invalid JSON: expected a field name in double quotes, not "\'"; JSON needs straight double quotes',
    'line 3: invalid JSON: unknown escape in a string; write \\\\ for a backslash',
    'line 4: invalid JSON: a string is not closed',
    'line 5: invalid JSON: expected a value, not "NaN"',
    '6: {}',
    '7: {}',
    'line 7: invalid JSON: the array is not closed',
  ];
  for (const size of [1, 1_000]) expect(read(lines.join('\n'), () => size)).toEqual(expected);
  expect(read('['.repeat(5_000), () => 5_000)).toEqual(['line 1: JSON may be nested 1000 levels deep']);
});

test('generated strings have the content that JSON.parse gives them', () => {
  const pieces = [
    'a',
    'u',
    'ü',
    '😀',
    ...[...'"\\/bfnrt'].map((one) => `\\${one}`),
    '\\u0000',
    '\\u20AC',
    '\\ud83d',
    '\\ude00',
  ];
  for (let seed = 1; seed <= 500; seed++) {
    const random = new Generator(seed);
    const json = `"${Array.from({ length: random.below(6) }, () => random.pick(pieces)).join('')}"`;
    const content = () => stringBytesOf(parseJson(Buffer.from(json))).toString();
    if (/\p{Surrogate}/u.test(JSON.parse(json))) expect(content).toThrow('half of a surrogate pair');
    else expect([json, content()]).toEqual([json, JSON.parse(json)]);
  }
});

test('the limits apply to each item alone, in any chunks, and end the stream', () => {
  const options = { valuesMax: 4, sizeBytesMax: 30, opaqueNames: ['value'] };
  const fitting = ['{"a":[1,2]}', '{"value":[1,2,3,4,5,{"b":[]}]}'];
  const excesses = [
    ['{"a":[1,2,3]}', '4 values'],
    ['{"a":{"value":[1,2]}}', '4 values'],
    [`{"value":"${'x'.repeat(19)}"}`, '30 bytes'],
  ] as const;
  for (let seed = 1; seed <= 100; seed++) {
    const random = new Generator(seed);
    const lines = Array.from({ length: random.below(8) }, () => random.pick(fitting));
    const [excess, limit] = random.pick(excesses);
    const sizeMax = random.pick([3, 40, 10_000]);
    expect(read([...lines, excess, '{}'].join('\n'), () => 1 + random.below(sizeMax), options)).toEqual([
      ...lines.map((line, at) => `${at + 1}: ${line}`),
      `line ${lines.length + 1}: the JSON exceeds the limit of ${limit}`,
    ]);
  }
});
