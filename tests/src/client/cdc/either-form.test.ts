import type { ConnectSchema } from '../../../../src/client/cdc/connect-schema';
import { storedFromEitherForm, unambiguousJson } from '../../../../src/client/cdc/either-form';
import { SeededRandom } from '../../../sim/random';

const DECIMAL: ConnectSchema = { name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } };
const VARIABLE: ConnectSchema = { name: 'io.debezium.data.VariableScaleDecimal' };
const DATE: ConnectSchema = { name: 'io.debezium.time.Date' };

const stored = (json: string | Buffer, schema: ConnectSchema, model?: string): string =>
  `${storedFromEitherForm(Buffer.from(json), schema, model === undefined ? undefined : Buffer.from(model))}`;

test.each<[string, ConnectSchema, string | undefined, string]>([
  ['2500', DECIMAL, '"ZA=="', '"A9CQ"'],
  ['2500', DECIMAL, '1.00', '2500.00'],
  ['2500', DECIMAL, undefined, '2500'],
  ['"2500.00"', DECIMAL, undefined, '"A9CQ"'],
  ['"1"', DECIMAL, undefined, '"ZA=="'],
  ['"A9CQ"', DECIMAL, '1.00', '"A9CQ"'],
  ['1.00', VARIABLE, undefined, '{"scale":2,"value":"ZA=="}'],
  ['{"scale":2,"value":"2500"}', VARIABLE, undefined, '{"scale":2,"value":"2500"}'],
  ['"1970-01-03"', DATE, undefined, '2'],
  ['2', DATE, undefined, '2'],
])('%s as %j beside %s is stored as %s', (json, schema, model, expected) => {
  expect(stored(json, schema, model)).toBe(expected);
});

test.each<[string, ConnectSchema]>([
  ['"2500"', DECIMAL],
  ['"1e+3"', DECIMAL],
  ['["2500"]', { items: DECIMAL }],
  ['{"a":"2500"}', { values: DECIMAL }],
  ['[[1,"2500"]]', { keys: {}, values: DECIMAL }],
  ['[["2500",1]]', { keys: DECIMAL, values: {} }],
])('%s is refused as %j', (json, schema) => {
  expect(() => stored(json, schema)).toThrow('could be a number or base64');
});

test('generated stored decimals that look like numbers are printed so that they return unchanged', () => {
  const random = new SeededRandom(1);
  const schema = { fields: [{ ...DECIMAL, field: 'price' }, { field: 'text' }] };
  for (let round = 0; round < 300; round++) {
    const letters = Array.from({ length: 4 + 4 * random.below(2) }, () => '0123456789eE+A'[random.below(14)]);
    const row = { price: letters.join(''), text: '2500' };
    const printed = unambiguousJson(Buffer.from(JSON.stringify(row)), schema);
    expect(`${printed}`).toContain('"text":"2500"');
    expect([JSON.parse(`${printed}`), JSON.parse(stored(printed, schema))]).toEqual([row, row]);
  }
});
