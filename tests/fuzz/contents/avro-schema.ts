/** Parsing, printing and comparing Avro schemas. */
import assert from 'node:assert/strict';
import { avroFormat } from '../../../src/schema/avro';
import { BACKGROUND_STEPS, Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { LimitError, SchemaError } from '../../../src/schema/errors';
import { SchemaGenerator, textOf } from '../../src/schema/avro/generate';
import { JSON_TOKENS } from './json-value';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const TOKENS = [...JSON_TOKENS, '{"type":"array","items":', '"T0",', '"default":{},', '"name":"T0",', 'a.'];

export const createTarget = (): FuzzTarget<{ texts: readonly string[]; isNew: boolean }> => ({
  generate(random) {
    const generator = new SchemaGenerator(random);
    const draft = generator.type();
    const changed = textOf(generator.changed(draft, random.chance(0.4)));
    const texts = [textOf(draft), random.chance(0.4) ? mutateText(random, changed, TOKENS) : changed];
    return { texts, isNew: random.chance(0.5) };
  },
  run({ isNew, texts }) {
    const budget = new Budget(INLINE_STEPS);
    try {
      const schemas = texts.map((text) => avroFormat.parse({ text, references: [] }, { isNew, budget }));
      for (const reader of schemas) {
        for (const style of isNew ? (['plain', 'normalized'] as const) : []) {
          const text = reader.print(style, budget);
          const load = () =>
            avroFormat.parse(
              { text, references: [] },
              { isNew: false, budget: new Budget(BACKGROUND_STEPS) },
            );
          assert.doesNotThrow(load, `the registry would store ${text}`);
        }
        JSON.parse(reader.print('resolved', budget));
        for (const writer of schemas)
          reader.checkCanRead(writer, { budget, isStrict: isNew, isLenient: false });
      }
      return 'accepted';
    } catch (error) {
      if (!(error instanceof SchemaError || error instanceof LimitError)) throw error;
      return error.message.includes('invalid JSON') ? 'malformed' : 'rejected';
    }
  },
});
