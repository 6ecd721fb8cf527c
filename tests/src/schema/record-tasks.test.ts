import { Budget } from '../../../src/schema/budget';
import { loadFormat } from '../../../src/schema/formats';
import { LoadedSchema } from '../../../src/schema/loaded-schema';
import { convertInline, decodeValue, runTask } from '../../../src/schema/record-tasks';

const load = async (text: string): Promise<LoadedSchema> =>
  new LoadedSchema('AVRO', { text, references: [] }, await loadFormat('AVRO'));

test('a schema whose parsing exceeds the budget has no codec on the event loop, and an invalid one throws', async () => {
  const padded = await load(`"int"${' '.repeat(4_000_000)}`);
  expect(convertInline(padded, [0], 1, () => 'converted')).toBeNull();
  await expect(load('"nothing"')).rejects.toMatchObject({ code: 'INVALID_SCHEMA' });
});

test.each([
  [100, 102],
  [500_000, undefined],
])('a string of %d bytes has the length %s on the event loop', (sizeBytes, length) => {
  const bytes = Buffer.alloc(sizeBytes, 'a');
  const json = convertInline(null, [0], sizeBytes, (codec, budget) =>
    decodeValue('string', codec, bytes, budget),
  );
  expect(json?.length).toBe(length);
});

test('a validation task has a result for each payload', async () => {
  const codec = (await load('"int"')).codec([0], new Budget(1000));
  const task = { kind: 'validate', indexes: [0], bytes: Uint8Array.of(2, 0x80, 4), ends: [1, 2, 3] } as const;
  expect(runTask(codec, task)).toEqual([null, expect.any(String), null]);
});
