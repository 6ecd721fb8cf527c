/** The JSON parser of schemas and payloads, against `JSON.parse`. */
import assert from 'node:assert/strict';
import { Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { LimitError } from '../../../src/schema/errors';
import { JsonSyntaxError, type JsonValue, parseJson, printJson, toPlain } from '../../../src/schema/json';
import { SchemaGenerator, textOf } from '../../src/schema/avro/generate';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

export const JSON_TOKENS: readonly string[] = [
  ...'{}[]:,"-.e0 ',
  '\\u00',
  '\\ud800',
  '/*',
  '*/',
  '//',
  'null',
  '1e999',
];

export const createTarget = (): FuzzTarget<string> => ({
  generate(random) {
    let text = textOf(new SchemaGenerator(random).type(2));
    for (let count = random.below(3); count > 0; count--) text = mutateText(random, text, JSON_TOKENS);
    // Text arrives as UTF-8, which has no lone surrogates.
    return Buffer.from(text).toString();
  },
  run(text) {
    let value: JsonValue;
    try {
      value = parseJson(text, new Budget(INLINE_STEPS));
    } catch (error) {
      if (error instanceof LimitError) return 'rejected';
      if (!(error instanceof JsonSyntaxError)) throw error;
      if (!error.message.includes('exceeds the limit')) assert.throws(() => JSON.parse(text));
      return 'malformed';
    }
    assert.deepEqual(toPlain(value), JSON.parse(text));
    assert.deepEqual(JSON.parse(printJson(value, new Budget(2 * INLINE_STEPS))), JSON.parse(text));
    return 'accepted';
  },
});
