/**
 * Checks verdicts against sampled values: if a reader is called compatible, it accepts what the writer accepts. That
 * holds for every strict verdict, and for Confluent's verdicts on schemas without its known traps. Ajv judges the
 * values of the latter too.
 */
import assert from 'node:assert/strict';
import { BACKGROUND_STEPS, Budget } from '../../../src/schema/budget';
import type { ParsedSchema } from '../../../src/schema/format';
import { jsonSchemaFormat } from '../../../src/schema/json-schema';
import { clientLibrary } from '../../support/client-libraries';
import { changeSchema, type Dialect, generateSchema, generateValue } from './json-schemas';
import type { FuzzTarget, Outcome } from './target';

const VALUE_COUNT = 40;

interface Input {
  readonly writer: string;
  readonly reader: string;
  readonly isStrict: boolean;
  readonly values: readonly string[];
}

export function createTarget(): FuzzTarget<Input> {
  return {
    countShare: 0.2,
    generate(random) {
      const dialect: Dialect = { draft: random.pick([7, 2020] as const), hasTraps: random.chance(0.7) };
      const original = generateSchema(random, dialect);
      const changed = changeSchema(random, dialect, original);
      const [writer, reader] = random.chance(0.5) ? [original, changed] : [changed, original];
      return {
        writer: JSON.stringify(writer),
        reader: JSON.stringify(reader),
        // In 2020-12 Confluent also mistakes some nests of anyOf and allOf.
        isStrict: dialect.hasTraps || dialect.draft === 2020,
        values: Array.from({ length: VALUE_COUNT }, () => JSON.stringify(generateValue(random, writer))),
      };
    },
    run: checkVerdict,
  };
}

const ajvValidator = (text: string): ((value: unknown) => boolean) =>
  new (clientLibrary('ajv'))({ strict: false, meta: false, validateSchema: false }).compile(JSON.parse(text));

function checkVerdict(input: Input): Outcome {
  const budget = new Budget(BACKGROUND_STEPS);
  const parse = (text: string) => jsonSchemaFormat.parse({ text, references: [] }, { isNew: true, budget });
  const [writer, reader] = [parse(input.writer), parse(input.reader)];
  const options = { budget, isStrict: input.isStrict, isLenient: false };
  assert.deepEqual(
    parse(input.writer).checkCanRead(writer, options),
    [],
    `not compatible with itself: ${input.writer}`,
  );
  if (reader.checkCanRead(writer, options).length > 0) return 'rejected';
  const [isWritten, isRead] = input.isStrict ? [] : [input.writer, input.reader].map(ajvValidator);
  for (const value of input.values) {
    if (isWritten?.(JSON.parse(value)))
      assert.ok(
        isRead!(JSON.parse(value)),
        `Ajv rejects ${value}\nwriter: ${input.writer}\nreader: ${input.reader}`,
      );
    const bytes = Buffer.from(value);
    const problemOf = (schema: ParsedSchema) =>
      schema.codec([], budget).validate(bytes, 0, bytes.length, budget);
    const problem = problemOf(writer) === null ? problemOf(reader) : null;
    assert.equal(problem, null, `${value}: ${problem}\nwriter: ${input.writer}\nreader: ${input.reader}`);
  }
  return 'accepted';
}
