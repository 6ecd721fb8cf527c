/** Damaged JSON Schemas and payloads: only the declared errors occur, and printing is stable. */
import assert from 'node:assert/strict';
import { Budget, INLINE_STEPS, payloadBudget } from '../../../src/schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../src/schema/errors';
import { jsonSchemaFormat } from '../../../src/schema/json-schema';
import { mutatedJson } from './json';
import { generateSchema, generateValue } from './json-schemas';
import { generatePattern } from './patterns';
import type { FuzzTarget, Outcome } from './target';
import { mutateText } from './text';

const URIS = [
  '',
  '#',
  '#a',
  '#/definitions/d',
  '#/%',
  '#/allOf/0',
  'other.json',
  'other.json#/definitions/d',
  'urn:a:b',
  '//[',
];
const LOOPS = [[{ $ref: '#' }, { $ref: '#' }], [{ $dynamicRef: '#a' }], [{ $recursiveRef: '#' }], []];
const DRAFTS = ['draft-04', 'draft-06', 'draft/2019-09'].map(
  (draft) => `http://json-schema.org/${draft}/schema`,
);

interface Input {
  readonly text: string;
  readonly other: string;
  readonly payload: string;
  readonly isNew: boolean;
}

export function createTarget(): FuzzTarget<Input> {
  return {
    countShare: 0.5,
    generate(random) {
      const schema = generateSchema(random, { draft: random.pick([7, 2020] as const), hasTraps: true });
      const choices = {
        $schema: DRAFTS,
        $id: URIS,
        $ref: URIS,
        $dynamicAnchor: ['a'],
        $recursiveAnchor: [true],
        allOf: LOOPS,
        oneOf: LOOPS,
        pattern: [generatePattern(random)],
        multipleOf: [0, -1, 1e-300],
        format: ['email', 'ipv6', 'uri', 'time'],
      };
      const payload = JSON.stringify(generateValue(random, schema));
      return {
        text: mutatedJson(random, schema, choices, random.below(4)),
        other: mutatedJson(random, schema, choices, random.below(2)),
        payload: random.chance(0.3) ? mutateText(random, payload, [...'{}[]:,"e.-']) : payload,
        isNew: random.chance(0.5),
      };
    },
    run(input) {
      try {
        return exercise(input);
      } catch (error) {
        if (error instanceof SchemaError) return 'malformed';
        if (error instanceof LimitError || error instanceof PayloadError) return 'rejected';
        throw error;
      }
    },
  };
}

function exercise({ isNew, other, payload, text }: Input): Outcome {
  const budget = new Budget(INLINE_STEPS);
  const references = [{ name: 'other.json', source: { text: other, references: [] } }];
  const parse = (source: string) => jsonSchemaFormat.parse({ text: source, references }, { isNew, budget });
  const schema = parse(text);
  for (const style of ['plain', 'normalized'] as const) {
    const printed = schema.print(style, budget);
    assert.equal(parse(printed).print(style, budget), printed);
  }
  schema.checkCanRead(parse(other), { budget, isStrict: true, isLenient: isNew });
  const bytes = Buffer.from(payload);
  const codec = schema.codec([], budget);
  if (codec.validate(bytes, 0, bytes.length, payloadBudget(bytes.length)) !== null) return 'rejected';
  assert.deepEqual(JSON.parse(codec.decode(bytes, 'wire', budget)), JSON.parse(bytes.toString()));
  return 'accepted';
}
