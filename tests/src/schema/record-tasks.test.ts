import { Budget } from '../../../src/schema/budget';
import { loadFormat } from '../../../src/schema/formats';
import { SchemaLoader } from '../../../src/schema/formats/loader';
import { LoadedSchema } from '../../../src/schema/loaded-schema';
import { convertInline, decodeValue, runTask } from '../../../src/schema/record-tasks';
import { costlySchema } from '../../support/costly-schema';

const load = async (text: string): Promise<LoadedSchema> =>
  new LoadedSchema('AVRO', { text, references: [] }, await loadFormat('AVRO'));

test('a schema whose parsing exceeds the budget has no codec on the event loop, and an invalid one throws', async () => {
  const padded = await load(`"int"${' '.repeat(4_000_000)}`);
  expect(convertInline(padded, [0], () => 'converted')).toBeNull();
  await expect(load('"nothing"')).rejects.toMatchObject({ code: 'INVALID_SCHEMA' });
});

test.each([
  [100, 102],
  [500_000, undefined],
])('a string of %d bytes has the length %s on the event loop', (sizeBytes, length) => {
  const bytes = Buffer.alloc(sizeBytes, 'a');
  const json = convertInline(null, [0], (codec, budget) => decodeValue('string', codec, bytes, budget));
  expect(json?.length).toBe(length);
});

test('a cold parser takes several turns for a large schema, with the same result as a warm one', async () => {
  let turnCount = 0;
  const loader = new SchemaLoader(async () => void turnCount++);
  const loadRecord = async (fieldCount: number) => {
    turnCount = 0;
    const loaded = await loader.load('AVRO', { text: costlySchema('R', fieldCount), references: [] });
    return { hasCodec: loaded.codec([]) !== null, turnCount };
  };
  await loader.format('AVRO');
  const cold = await loadRecord(250);
  expect(cold.turnCount).toBeGreaterThan(3);
  expect(cold.hasCodec).toBe(true);
  expect(await loadRecord(250)).toEqual({ hasCodec: true, turnCount: 1 });
  expect((await loadRecord(1000)).hasCodec).toBe(false);
});

test.each([
  [1000, true],
  [4000, false],
])('without a thread, a schema of %d fields has a codec: %s', async (fieldCount, hasCodec) => {
  const loaded = await load(costlySchema('R', fieldCount));
  expect([loaded.codec([]), loaded.codecWithoutThread([], new Budget(1e6)) !== null]).toEqual([
    null,
    hasCodec,
  ]);
});

test('the Protobuf format loads in several turns, and only once', async () => {
  let turnCount = 0;
  const loader = new SchemaLoader(async () => void turnCount++);
  const format = await loader.format('PROTOBUF');
  const firstCount = turnCount;
  expect(firstCount).toBeGreaterThan(4);
  expect([await loader.format('PROTOBUF'), turnCount]).toEqual([format, firstCount]);
});

test('a format that failed to load is loaded again', async () => {
  let turnCount = 0;
  const loader = new SchemaLoader(async () => {
    if (turnCount++ === 0) throw new Error('EMFILE');
  });
  await expect(loader.format('AVRO')).rejects.toThrow('EMFILE');
  await expect(loader.load('AVRO', { text: '"int"', references: [] })).resolves.toBeDefined();
});

test('a validation task has a result for each payload', async () => {
  const codec = (await load('"int"')).codec([0], new Budget(1000));
  const task = { kind: 'validate', message: [0], bytes: Uint8Array.of(2, 0x80, 4), ends: [1, 2, 3] } as const;
  expect(runTask(codec, task, 0)).toEqual([null, expect.any(String), null]);
});
