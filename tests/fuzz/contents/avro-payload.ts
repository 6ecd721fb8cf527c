/** Avro payloads in binary and in JSON. Validation and decoding must agree, and what is encoded must be valid. */
import assert from 'node:assert/strict';
import { avroFormat } from '../../../src/schema/avro';
import { Parser } from '../../../src/schema/avro/parse';
import { Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../src/schema/errors';
import type { PayloadCodec } from '../../../src/schema/format';
import { JsonSyntaxError, parseJson } from '../../../src/schema/json';
import { SeededRandom } from '../../sim/random';
import { corrupted, generatePayload, SchemaGenerator, textOf } from '../../src/schema/avro/generate';
import { JSON_TOKENS } from './json-value';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const budget = (): Budget => new Budget(INLINE_STEPS);

/** Null if `work` rejects its input. */
function attempt<T>(work: () => T): T | null {
  try {
    return work();
  } catch (error) {
    if (error instanceof PayloadError || error instanceof SchemaError || error instanceof JsonSyntaxError)
      return null;
    throw error;
  }
}

function check(codec: PayloadCodec, payload: Buffer, random: SeededRandom): boolean {
  const problem = codec.validate(payload, 0, payload.length, budget());
  assert.equal(attempt(() => codec.decode(payload, 'wire', budget())) !== null, problem === null);
  for (const style of ['wire', 'readable'] as const) {
    const json = attempt(() => codec.decode(payload, style, budget()));
    if (json === null) continue;
    JSON.parse(json);
    const value = attempt(() => [parseJson(mutateText(random, json, JSON_TOKENS), budget())]);
    const encoded = value && attempt(() => codec.encode(value[0]!, style, budget()));
    if (encoded !== null) assert.equal(codec.validate(encoded, 0, encoded.length, budget()), null);
  }
  return problem === null;
}

export const createTarget = (): FuzzTarget<{ schema: string; seed: number }> => ({
  generate: (random) => ({ schema: textOf(new SchemaGenerator(random).type()), seed: random.word() }),
  run({ schema, seed }) {
    const random = new SeededRandom(seed);
    try {
      let payload = attempt(() => generatePayload(random, new Parser(false, budget()).parse(schema)));
      if (payload === null) return 'malformed';
      for (let count = random.below(3); count > 0; count--) payload = corrupted(random, payload);
      const parsed = avroFormat.parse({ text: schema, references: [] }, { isNew: false, budget: budget() });
      return check(parsed.codec([], budget()), payload, random) ? 'accepted' : 'rejected';
    } catch (error) {
      if (error instanceof LimitError) return 'rejected';
      throw error;
    }
  },
});
