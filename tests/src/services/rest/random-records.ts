/** The JSON of records for the HTTP API, as clients write it and with mistakes. */
import type { SeededRandom } from '../../../sim/random';

const PLAIN = [
  'a',
  'b',
  'key',
  'YQ==',
  'YWI',
  '',
  ' ',
  'a b',
  'é',
  '😀',
  '\u2028',
  '\x7f',
  '\ufeff',
  ':',
  '}',
];
const KEPT = ['\\"', '\\\\', '\\n', '\\t', '\\b', '\\f', '\\r', '\\\\u001f'];
const ODD = ['\\/', '\\u0061', '\\u001f', '\\u00e9', '\\ud800', '\\ud83d\\ude00', '\\x', '\t', '\n', '\\'];
const WORDS = ['0', '-0', '7', '1.50', '-12.0', '12345678901234567890', 'true', 'false', 'null'];
const ODD_WORDS = [
  '1e3',
  '1E+2',
  '01',
  '1.',
  '.5',
  '+1',
  '-',
  'nul',
  'nulll',
  'True',
  'NaN',
  '9'.repeat(1_001),
];
const BYTES = Buffer.from('"\\,:{}[] \f\0/n1\x80\xc3\xff', 'latin1');

/** @param version  The shape of a record differs between v2 and v3. */
export function randomRecord(random: SeededRandom, version: 2 | 3): Buffer {
  const oddness = random.pick([0, 0, 0.02, 0.1]);
  const spacing = random.pick([0, 0, 0.3]);
  const usually = <T>(usual: readonly T[], odd: readonly T[]): T =>
    random.pick(random.chance(oddness) ? odd : usual);
  const several = (max: number, make: () => string): string[] =>
    Array.from({ length: random.below(max + 1) }, make);
  const blank = (): string => (random.chance(spacing) ? random.pick([' ', '\n  ', '\r\n', '\t']) : '');
  const list = (open: string, items: readonly string[], close: string): string =>
    `${open}${blank()}${items.join(`${blank()},${blank()}`)}${usually([''], [','])}${blank()}${close}`;
  const member = (name: string, value: string): string => `${name}${blank()}:${blank()}${value}`;
  const string = (): string =>
    `"${several(2, () => usually(random.pick([PLAIN, PLAIN, KEPT]), ODD)).join('')}"`;
  const data = (depth = 3): string => {
    const kind = random.below(depth === 0 ? 2 : 4);
    if (random.chance(oddness / 10)) {
      const count = random.pick([31, 33, 300, 401]);
      const members = Array.from({ length: count }, (_, at) => `"n${at % random.pick([299, 999])}":${at}`);
      return random.chance(0.5) ? '['.repeat(count) + ']'.repeat(count) : list('{', members, '}');
    }
    if (kind < 2) return kind === 0 ? string() : usually(WORDS, ODD_WORDS);
    const item = (): string => (kind === 2 ? data(depth - 1) : member(string(), data(depth - 1)));
    return list(kind === 2 ? '[' : '{', several(3, item), kind === 2 ? ']' : '}');
  };
  const object = (
    fields: readonly (readonly [name: string, chance: number, value: () => string])[],
  ): string => {
    const chosen = fields.filter(([, chance]) => random.chance(chance));
    if (random.chance(oddness)) chosen.push(random.pick(fields), ...(random.chance(0.5) ? [ODD_FIELD] : []));
    const members = random
      .sample(chosen)
      .map(([name, , value]) => member(`"${name}"`, usually([value], [data])()));
    return list('{', members, '}');
  };
  const ODD_FIELD = [random.pick(['data', 'type', 'id', 'keys', 'k\\u0065y', 'subject']), 0, data] as const;
  const typed = (): string => {
    const type = usually(['JSON', 'JSON', 'json', 'STRING', 'BINARY'], ['Json', 'AVRO', '']);
    return object([
      ['type', 0.98, () => `"${type}"`],
      ['data', 0.95, type === 'STRING' || type === 'BINARY' ? string : data],
    ]);
  };
  const side = version === 3 ? typed : random.pick([string, data]);
  const header = (): string => list('{', [member('"name"', string()), member('"value"', '"YQ=="')], '}');
  const record = object([
    ['key', 0.6, side],
    ['value', 0.95, side],
    [version === 2 ? 'partition' : 'partition_id', 0.2, () => random.pick(['0', '0', '"0"', 'null', '1'])],
    ['headers', 0.2, () => list('[', several(2, header), ']')],
    ['timestamp', 0.2, () => random.pick(['1600000000000', '"2020-09-13T12:26:40.5Z"'])],
  ]);
  const bytes = Buffer.from(blank() + record + blank() + usually([''], ['', '', '1']));
  if (random.chance(3 * oddness)) bytes[random.below(bytes.length)] = random.pick([...BYTES]);
  return bytes;
}
