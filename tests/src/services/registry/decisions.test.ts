// The conditions of the registry's state and operations that requests do not show.

import { restSchemasOf } from '../../../../src/services/in-broker/rest-schemas';
import { FULL_ACCESS } from '../../../../src/services/registry/access';
import { createApiHandler } from '../../../../src/services/registry/api/handler';
import { decodeBody } from '../../../../src/services/registry/body-job';
import { BoundedCache } from '../../../../src/services/registry/cache';
import { resolveSource } from '../../../../src/services/registry/sources';
import type { RegisterCommand } from '../../../../src/services/registry/state/commands';
import { decide } from '../../../../src/services/registry/state/decide';
import { basisOf } from '../../../../src/services/registry/state/register';
import {
  contextBytes,
  schemaBytes,
  settingBytes,
  versionBytes,
} from '../../../../src/services/registry/state/sizes';
import { KeySpellings } from '../../../../src/services/registry/state/spellings';
import type { SchemaContent, SchemasRecord } from '../../../../src/services/registry/state/types';
import { schemaWithId } from '../../../../src/services/registry/subject-names';
import { costlySchema } from '../../../support/costly-schema';
import { MemoryStore, recordOf, TestRegistry } from './support/memory-store';

const CONTENT: SchemaContent = {
  schemaType: 'AVRO',
  schema: '"int"',
  references: [],
  metadata: null,
  ruleSet: null,
};
const REGISTER: RegisterCommand = {
  kind: 'register',
  subject: 'a',
  content: CONTENT,
  id: null,
  version: null,
  isImport: false,
  basis: null,
};
const keyOf = (subject: string, version: number) => ({ keytype: 'SCHEMA', subject, version, magic: 1 });
const stored = (subject: string, version: number, id: number, more = {}) =>
  recordOf(keyOf(subject, version), { id, schema: `text ${id}`, ...more });
const other = (keytype: string, subject: string | undefined, value: object | null) =>
  recordOf({ keytype, subject, magic: 0 }, value);
const referenceTo = (subject: string, version = 1) => ({ name: 'n', subject, version });
const stateOf = (...log: SchemasRecord[]) => new MemoryStore(log).state;

test.each<[string, string, SchemasRecord]>([
  ...['a', undefined, ':.__GLOBAL:'].flatMap((scope): [string, string, SchemasRecord][] => [
    [
      `the config of ${scope ?? 'its context'}`,
      'stale',
      other('CONFIG', scope, { compatibilityLevel: 'FULL' }),
    ],
    [`the mode of ${scope ?? 'its context'}`, 'stale', other('MODE', scope, { mode: 'READONLY' })],
  ]),
  ['a new version', 'stale', stored('a', 2, 3)],
  ['a replaced version', 'stale', stored('a', 1, 3)],
  ['a soft deletion', 'stale', stored('a', 1, 1, { deleted: true })],
  ['a soft-deleted reference', 'stale', stored('b', 1, 2, { deleted: true })],
  ['an erased reference', 'stale', recordOf(keyOf('b', 1), null)],
  ['another subject', 'registered', stored('b', 2, 3)],
  ['the config of another context', 'registered', other('CONFIG', ':.c:', { normalize: true })],
])('a checked registration that is overtaken by %s is %s', async (_title, kind, record) => {
  const store = new MemoryStore([stored('a', 1, 1), stored('b', 1, 2)]);
  const content = { ...CONTENT, references: [referenceTo('b')] };
  const basis = basisOf(store.state, 'a', content.references);
  store.log.push(record);
  expect(await store.write({ ...REGISTER, content, basis })).toMatchObject({ kind });
});

test.each<[string, Partial<RegisterCommand>, object, number]>([
  ['a repetition', {}, { id: 1, version: 2 }, 0],
  ['a repetition with its version', { version: 1 }, { id: 1, version: 1 }, 0],
  ['another version', { version: 7 }, { id: 1, version: 7 }, 1],
  [
    'the same text with another type',
    { content: { ...CONTENT, schemaType: 'JSON' } },
    { id: 51, version: 4 },
    1,
  ],
  ['a version that is taken', { version: 3 }, { errorCode: 42205 }, 0],
  ['a seed for a version that is taken', { version: 3, id: 1, isImport: true }, { errorCode: 42205 }, 0],
  ['an id outside import mode', { id: 9 }, { errorCode: 42205 }, 0],
  ['a seed with an id', { id: 9, isImport: true }, { id: 9, version: 4 }, 1],
  ['an oversized record', { content: { ...CONTENT, schema: '"'.repeat(530_000) } }, { errorCode: 42209 }, 0],
])('the writer decides %s', (_title, command, result, recordCount) => {
  const { limits, state } = new MemoryStore([
    stored('a', 1, 1, CONTENT),
    stored('a', 2, 1, CONTENT),
    stored('a', 3, 2),
  ]);
  const decision = decide(state, { ...REGISTER, ...command }, { nowMs: 0, idFloor: 50, limits });
  expect([decision.result, decision.records.length]).toMatchObject([result, recordCount]);
});

test.each<[object, object | string, number]>([
  [{ keytype: 'FUTURE' }, {}, 0],
  [{ keytype: 7 }, {}, 1],
  [{ keytype: 'MODE', subject: 7 }, { mode: 'IMPORT' }, 1],
  [{ keytype: 'MODE' }, { mode: 7 }, 1],
  [{ keytype: 'MODE' }, '', 0],
  [{ keytype: 'CONFIG' }, [], 1],
  [{ keytype: 'SCHEMA', version: 1 }, { id: 1, schema: '' }, 1],
  [keyOf('a', 0), { id: 1, schema: '' }, 1],
  [keyOf('a', 1.5), { id: 1, schema: '' }, 1],
  [keyOf('a', 1), { id: -1, schema: '' }, 1],
  [keyOf('a', 1), { id: '9', schema: '' }, 1],
  [keyOf('a', 1), { id: 1 }, 1],
  [keyOf('a', 1), { id: 1, schema: '', schemaType: 'XML' }, 1],
  [{ keytype: 'DELETE_SUBJECT' }, { version: 1 }, 1],
  [{ keytype: 'DELETE_SUBJECT', subject: 'a' }, {}, 1],
  [{ keytype: 'DELETE_SUBJECT', subject: 'a' }, { version: 1, id: 9 }, 0],
  [{ keytype: 'DELETE_SUBJECT', subject: 'a', x: 1 }, '', 0],
  [{ keytype: 'CONTEXT', context: 'c' }, {}, 1],
  [{ keytype: 'NOOP' }, {}, 0],
  [{ keytype: 'NOOP' }, { maxIds: { '.': '9' } }, 0],
  [{ keytype: 'NOOP', context: '.c' }, '', 0],
])('the record %j with %j changes nothing, and counts as %i skipped', (key, value, skipped) => {
  const state = stateOf(recordOf(key, value));
  expect([
    state.skippedRecords,
    state.sizeBytes,
    state.contexts(),
    state.maxId('.') < 9,
    [...state.spellings.leftovers()],
  ]).toEqual([skipped, 0, ['.'], true, []]);
});

test.each([
  ['a', ':.c:a b live'],
  [':.c:', 'a b live'],
  ['', 'live'],
  [':.__GLOBAL:', 'live'],
])('clearing the scope "%s" leaves %s, and the next write adds the tombstones', async (scope, expected) => {
  const log = [
    stored('live', 1, 1),
    ...['a', 'b', ':.c:a'].map((subject) => stored(subject, 1, 1, { deleted: true })),
    other('CLEAR_SUBJECT', scope, {}),
  ];
  const store = new MemoryStore(log);
  await store.write(REGISTER);
  await store.write({ ...REGISTER, subject: 'b' });
  expect(
    stateOf(...log.slice(0, 5))
      .sortedSubjects()
      .join(' '),
  ).toBe(expected);
  expect(log.filter(({ value }) => value === null)).toHaveLength(4 - expected.split(' ').length);
});

test('the deletion of a subject covers only the versions up to its own', () => {
  const state = stateOf(stored('a', 1, 1), stored('a', 2, 2), other('DELETE_SUBJECT', 'a', { version: 1 }));
  expect([1, 2].map((id) => state.versionsById('.', id)[0]!.isDeleted)).toEqual([true, false]);
});

test.each([
  ['a', 0],
  ['b', 1],
])('a second text for an id under subject %s is skipped, and needs %i tombstones', (subject, count) => {
  const state = stateOf(stored('a', 1, 1), stored(subject, 1, 1, { schema: 'other' }));
  expect([state.skippedRecords, [...state.spellings.leftovers()].length]).toEqual([1, count]);
});

test('repairs take at most half of a batch, and continue in the next write', async () => {
  const deleted = Array.from({ length: 12 }, (_, at) =>
    stored('s'.repeat(50_000), at + 1, 1, { deleted: true }),
  );
  const store = new MemoryStore([...deleted, other('CLEAR_SUBJECT', undefined, {})]);
  const left = [];
  for (const subject of ['a', 'a', 'b']) {
    await store.write({ ...REGISTER, subject });
    left.push([...store.state.spellings.leftovers()].length);
  }
  expect(left).toEqual([2, 2, 0]);
});

test.each([
  [null, ['.']],
  [4, ['.']],
  [5, []],
  [6, []],
])('after id 5 is erased, a recorded maximum of %s leaves %j to be recorded', (id, expected) => {
  const noop = (value: number | null) =>
    other('NOOP', undefined, value === null ? null : { maxIds: { '.': value } });
  const state = stateOf(stored('a', 1, 5), noop(5), recordOf(keyOf('a', 1), null), noop(id));
  expect([[...state.contextsWithUnrecordedId()], state.maxId('.')]).toEqual([expected, Math.max(5, id ?? 0)]);
});

test('the indexes follow additions and removals', () => {
  const twin = { schema: 'same', references: [referenceTo('r'), referenceTo('r')] };
  const state = stateOf(stored(':.c:b', 1, 1, twin));
  const { guid } = state.schemaById('.c', 1)!;
  const summary = () =>
    `${state.sortedSubjects()} | ${state.contexts()} ${state.hasContext('.c')} | ${state.counts.schemas} ${state.schemasByGuid(guid).length} ${state.referrers(':.c:r', 1).length}`;
  const context = { keytype: 'CONTEXT', context: '.c' };
  const steps: [SchemasRecord, string][] = [
    [stored(':.c:a', 1, 2, twin), ':.c:a,:.c:b | .,.c true | 2 2 2'],
    [stored(':.b:a', 1, 1), ':.b:a,:.c:a,:.c:b | .,.b,.c true | 3 2 2'],
    [recordOf(keyOf(':.c:a', 1), null), ':.b:a,:.c:b | .,.b,.c true | 2 1 1'],
    [recordOf(keyOf(':.c:b', 1), null), ':.b:a | .,.b false | 1 0 0'],
    [recordOf(context, {}), ':.b:a | .,.b,.c true | 1 0 0'],
    [recordOf(context, null), ':.b:a | .,.b false | 1 0 0'],
  ];
  for (const [record, expected] of steps) {
    state.apply(record, 0);
    expect(summary()).toBe(expected);
  }
  expect([state.skippedRecords, [...state.spellings.leftovers()].length]).toEqual([0, 1]);
});

test('a deleted key needs a tombstone for each spelling that still has a value', () => {
  const spellings = new KeySpellings();
  for (const spelling of ['own', 'a', 'b']) spellings.noteValue('own', spelling, true);
  spellings.noteTombstone('own', 'a', true);
  spellings.noteTombstone('own', 'own', false);
  spellings.noteValue('own', 'b', false);
  expect([spellings.of('own'), [...spellings.leftovers()]]).toEqual([['own', 'b'], ['b']]);
  spellings.noteValue('own', 'own', true);
  expect([...spellings.leftovers()]).toEqual([]);
});

test('a stored GUID and timestamp outlive a soft deletion', async () => {
  const store = new MemoryStore();
  store.state.apply(stored('a', 1, 1, { md5: Buffer.alloc(16).toString('base64'), ts: 'x' }), 0, 77);
  await store.write({ kind: 'delete-version', subject: 'a', version: 1, isPermanent: false });
  await store.write(REGISTER);
  expect(store.log.map(({ value }) => JSON.parse(String(value)))).toEqual([
    {
      subject: 'a',
      version: 1,
      id: 1,
      md5: 'AAAAAAAAAAAAAAAAAAAAAA==',
      schema: 'text 1',
      deleted: true,
      ts: 77,
    },
    { subject: 'a', version: 2, id: 2, schema: '"int"', deleted: false, ts: 1_700_000_000_000 },
  ]);
});

test('each write is admitted with the memory that it then takes, and only known names may use the reserve', async () => {
  const registry = new TestRegistry();
  const { store } = registry;
  let checked: unknown[] = [];
  store.limits = {
    subjectsMax: 4,
    contextsMax: 1,
    memory: {
      check(...values) {
        checked = values;
        return null;
      },
    },
  };
  for (const [line, body, mayUseReserve] of [
    ['POST /subjects/a/versions', CONTENT, false],
    ['POST /subjects/b/versions', CONTENT, false],
    ['POST /subjects/:.c:a/versions', CONTENT, false],
    ['POST /subjects/:.c:b/versions', CONTENT, false],
    ['POST /subjects/a/versions', { schema: '"long"' }, true],
    ['PUT /config', {}, true],
    ['PUT /config/x', { alias: 'abc' }, false],
    ['PUT /config/x', { alias: 'a' }, true],
    ['PUT /mode/a', { mode: 'READONLY' }, true],
  ] as const) {
    const before = store.state.sizeBytes;
    await registry.call(line, body);
    expect([line, ...checked]).toEqual([line, store.state.sizeBytes - before, mayUseReserve]);
  }
});

test('the estimates count two bytes for a character, and 64 for a value or a member', () => {
  expect([
    versionBytes('abc'),
    contextBytes('.c'),
    settingBytes('a', null),
    settingBytes(null, { ab: 'c', d: true, e: undefined }),
  ]).toEqual([306, 508, 0, 528]);
  expect(schemaBytes('.c', { ...CONTENT, references: [referenceTo('s')], metadata: {}, ruleSet: {} })).toBe(
    700 + 10 + 488 + 6 + 64 + 64,
  );
});

test.each<[string, number[], string | null]>([
  ['100 levels', [100], null],
  ['101 levels', [101], 'nested deeper'],
  ['101 levels, of which 50 were resolved before', [50, 101, 1], 'nested deeper'],
  ['a cycle', [200], 'nested deeper'],
  ['10,000 references', Array(10_000).fill(1), null],
  ['10,001 references', Array(10_001).fill(1), 'limit of 10000'],
  ['one chain many times', Array(200).fill(100), null],
])('the limits of references apply to %s', (_title, versions, message) => {
  const chain = Array.from({ length: 101 }, (_, at) =>
    stored('s', at + 1, at + 1, { references: at === 0 ? [] : [referenceTo('s', at)] }),
  );
  const state = stateOf(...chain, stored('s', 200, 200, { references: [referenceTo('s', 200)] }));
  const resolve = () =>
    resolveSource(state, '.', {
      ...CONTENT,
      references: versions.map((version) => referenceTo('s', version)),
    });
  if (message === null) expect(resolve().references).toHaveLength(versions.length);
  else expect(resolve).toThrow(message);
});

test.each([
  ['efbbbf61', 'a'],
  ['efbbbc', '\ufefc'],
  ['efbcbf', '\uff3f'],
  ['eebbbf', '\ueeff'],
  ['fffe6100', 'a'],
  ['feff0061', 'a'],
  ['fffe', ''],
  ['', ''],
  ['2c'.repeat(5_001), ','.repeat(5_001)],
])('a text body is decoded: case %#', (hex, text) => {
  expect(decodeBody({ body: Buffer.from(hex, 'hex'), isJson: false })).toBe(text);
});

test.each([
  ['fffe61', 'UTF-16'],
  ['fffe00d8', 'UTF-16'],
  ['7b', 'JSON'],
])('the body %s is not valid %s', (hex, format) => {
  expect(() => decodeBody({ body: Buffer.from(hex, 'hex'), isJson: true })).toThrow(`is not valid ${format}`);
});

// `a2` sets a key with weight 2, and `a` reads it.
test.each([
  ['a1 b2', 'ab'],
  ['a1 a1 a2 b1', 'ab'],
  ['a2 b2', 'b'],
  ['a4', ''],
  ['a1 b1 c1 d1 b e1', 'bde'],
  ['a1 b1 c1 d1 b c d e1', 'cde'],
])('after "%s" a cache of weight 3 has "%s"', (steps, expected) => {
  const cache = new BoundedCache<string, string>(3);
  for (const [key, weight] of steps.split(' ')) {
    if (weight === undefined) cache.get(key!);
    else cache.set(key!, key!, Number(weight));
  }
  expect([...'abcde'].map((key) => cache.get(key)).join('')).toBe(expected);
});

describe('operations for other services', () => {
  const INT = { schema: '"int"' };

  test('see the writes of other brokers, follow aliases, and omit soft-deleted versions', async () => {
    const log = [
      stored('b', 1, 1, INT),
      stored('a', 1, 1, INT),
      stored('c', 1, 1, { ...INT, deleted: true }),
      other('CONFIG', 'alias', { alias: 'a' }),
    ];
    const schema = stateOf(...log).schemaById('.', 1)!;
    const lagging = () => {
      const { registry, store } = new TestRegistry();
      store.log.push(...log);
      return registry;
    };
    const ofApi = () => restSchemasOf(lagging(), FULL_ACCESS);
    const { guid } = schema;
    expect([await ofApi().byId(1, ''), await ofApi().byGuid(guid)]).toMatchObject([{ guid }, { id: 1 }]);
    for (const found of [
      ofApi().version('alias', 1),
      ofApi().version(':.:a', 'latest'),
      ofApi().register('alias', 'AVRO', INT.schema),
      lagging().lookUp('a', INT),
    ])
      expect(await found).toMatchObject({ subject: 'a', version: 1 });
    for (const missing of [
      ofApi().byGuid('x'),
      ofApi().version('a', 2),
      ofApi().version('c', 1),
      lagging().lookUp('c', INT),
    ])
      expect(await missing).toBeNull();
  });

  test('need no writer for a known schema', async () => {
    const { registry, store } = new TestRegistry([stored('a', 1, 1, INT)]);
    store.hasWriter = false;
    expect([
      (await registry.register('a', INT)).schema.id,
      (await restSchemasOf(registry, FULL_ACCESS).byId(1, ''))!.id,
    ]).toEqual([1, 1]);
    await expect(registry.register('b', INT)).rejects.toThrow('no leader');
  });

  test('end if the permission is withdrawn while their body arrives', async () => {
    const { registry, store } = new TestRegistry();
    let isAllowed = true;
    const access = { may: () => isAllowed, sees: () => isAllowed };
    const body = async () => {
      isAllowed = false;
      return Buffer.from(JSON.stringify(INT));
    };
    const handler = createApiHandler(registry, { clusterId: () => 'cluster' });
    const { status } = await handler({
      method: 'POST',
      target: '/subjects/a/versions',
      headers: {},
      body,
      access,
    });
    expect([status, store.log]).toEqual([403, []]);
  });

  test('import seeds whatever the mode and the compatibility', async () => {
    const { registry } = new TestRegistry([stored('a', 1, 1, INT), other('MODE', 'a', { mode: 'READONLY' })]);
    expect(
      await registry.register('a', { schema: '"string"', id: 7, version: 5 }, { isImport: true }),
    ).toMatchObject({ version: 5, schema: { id: 7, metadata: null } });
  });

  test('parse a schema once, and remember that one is invalid', async () => {
    const { registry } = new TestRegistry([stored('a', 1, 1, INT), stored('a', 2, 2)]);
    const [valid, invalid] = [schemaWithId(registry.state, 1, '')!, schemaWithId(registry.state, 2, '')!];
    const parsed = await Promise.all([registry.parse(valid), registry.parse(valid)]);
    expect(new Set([...parsed, await registry.parse(valid), registry.parsedIfCached(valid)]).size).toBe(1);
    await expect(registry.parse(invalid)).rejects.toMatchObject({ errorCode: 42201 });
    expect(registry.parsedIfCached(invalid)).toBeNull();
  });

  test('use the thread only for costly work, and only once for it', async () => {
    const test = new TestRegistry([
      other('CONFIG', undefined, { compatibilityLevel: 'NONE' }),
      ...Array.from({ length: 40 }, (_, at) => stored('many', at + 1, at + 1, { schema: '"long"' })),
    ]);
    const usesThread = async (line: string, body: object): Promise<boolean> => {
      test.workerJobs = 0;
      await test.call(line, body);
      return test.workerJobs > 0;
    };
    const costly = { schema: costlySchema('R', 1_500) };
    for (const [path, body, expected] of [
      ['a/versions', { schema: 'x' }, false],
      ['a/versions', costly, true],
      ['a/versions', costly, false],
      ['a', INT, false],
      ['many', INT, true],
      ['many', INT, false],
      ['a', { x: 'x'.repeat(200_000) }, true],
    ] as const)
      expect([path, await usesThread(`POST /subjects/${path}`, body)]).toEqual([path, expected]);
  });
});
