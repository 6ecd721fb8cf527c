import { payloadBudget } from '../../../src/schema/budget';
import { isConnectEnvelope, writeConnectJson } from '../../../src/schema/connect-json';
import { type JsonObject, parseJson } from '../../../src/schema/json';

const parse = (text: string) => parseJson(text, payloadBudget(100));
const model = parse('{"schema": {"type": "int32"}, "payload": 1}') as JsonObject;
const write = (text: string): string => writeConnectJson(parse(text), model, payloadBudget(100)).toString();

test('a bare payload gets the schema of the model, and an envelope keeps its own', () => {
  expect(write('2')).toBe('{"schema":{"type":"int32"},"payload":2}');
  expect(write('{ "schema": {"type": "string"}, "payload": "a" }')).toBe(
    '{"schema":{"type":"string"},"payload":"a"}',
  );
});

test('a payload that does not fit the schema is rejected', () => {
  expect(() => write('"a"')).toThrow(/32 bits/);
});

test.each(['{"schema":1,"payload":1,"a":1}', '{"schema":1,"a":1}', '{"payload":1,"a":1}', 'null'])(
  '%s is no envelope',
  (text) => {
    expect(isConnectEnvelope(parse(text))).toBe(false);
  },
);
