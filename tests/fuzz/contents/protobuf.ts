/** What the three Protobuf targets share. */
import assert from 'node:assert/strict';
import { BACKGROUND_STEPS, Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../src/schema/errors';
import type { ParsedSchema } from '../../../src/schema/format';
import { protobufFormat } from '../../../src/schema/protobuf/schema';
import type { SeededRandom } from '../../sim/random';
import { PROTO_REFERENCES } from '../../support/proto-files';
import type { Outcome } from './target';

const references = Object.entries(PROTO_REFERENCES).map(([name, text]) => ({
  name,
  source: { text, references: [] },
}));

export const largeBudget = (): Budget => new Budget(BACKGROUND_STEPS);

export const parseProtobuf = (text: string, isNew: boolean, budget: Budget): ParsedSchema =>
  protobufFormat.parse({ text, references }, { isNew, budget });

/** Returns null if the operation throws one of the declared errors. */
export function attempt<T>(
  operation: (budget: Budget) => T,
  Rejection: typeof SchemaError | typeof PayloadError,
): T | null {
  try {
    return operation(new Budget(INLINE_STEPS));
  } catch (error) {
    if (error instanceof Rejection || error instanceof LimitError) return null;
    throw error;
  }
}

export function mutateBytes(random: SeededRandom, bytes: Buffer): Buffer {
  const at = random.below(bytes.length + 1);
  const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)];
  const byte = Buffer.of(
    random.chance(0.5) ? random.below(256) : random.pick([0, 1, 0x0b, 0x0c, 0x2e, 0x7f, 0x80, 0xff]),
  );
  switch (random.below(8)) {
    case 0:
      return before;
    case 1:
      return Buffer.concat([before, byte, after]);
    case 2: {
      // Long runs find quadratic time and deep recursion.
      const part = random.pick([byte, bytes, after.subarray(0, 2)]);
      const count = random.chance(0.02) ? Math.ceil(100_000 / (part.length + 1)) : 2;
      return Buffer.concat([bytes, ...Array<Buffer>(count).fill(part)]);
    }
    default:
      return Buffer.concat([before, byte, after.subarray(1)]);
  }
}

/** Does all that the registry does with a schema, both as a stored and as a new one. */
export function exerciseSchema(text: string): Outcome {
  const stored = attempt((budget) => parseProtobuf(text, false, budget), SchemaError);
  if (stored === null) return 'malformed';
  for (const style of ['plain', 'normalized', 'serialized', 'ignore_extensions'] as const)
    attempt((budget) => stored.print(style, budget), SchemaError);
  attempt(
    (budget) => stored.codec([0], budget).decode(Buffer.from('0a020801', 'hex'), 'readable', budget),
    PayloadError,
  );
  const schema = attempt((budget) => parseProtobuf(text, true, budget), SchemaError);
  const check = (reader: ParsedSchema) =>
    reader.checkCanRead(stored, { budget: largeBudget(), isStrict: true, isLenient: false });
  check(stored);
  if (schema === null) return 'rejected';
  assert.deepEqual(check(schema), []);
  // The registry stores the printed text, so that must load, and mean the same.
  for (const style of ['plain', 'normalized'] as const) {
    const printed = schema.print(style, largeBudget());
    const loaded = parseProtobuf(printed, false, largeBudget());
    assert.deepEqual(check(loaded), []);
    if (style === 'plain') assert.equal(loaded.print(style, largeBudget()), printed);
  }
  parseProtobuf(schema.print('serialized', largeBudget()), false, largeBudget());
  return 'accepted';
}
