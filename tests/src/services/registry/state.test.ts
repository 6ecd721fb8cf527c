import { createHash } from 'node:crypto';
import { MemoryBudget } from '../../../../src/config/memory-limits';
import { Registry } from '../../../../src/services/registry/registry';
import type { WriteCommand } from '../../../../src/services/registry/state/commands';
import { guidOf } from '../../../../src/services/registry/state/guid';
import type { SchemasRecord } from '../../../../src/services/registry/state/types';
import { compact, MemoryStore, recordOf, TestRegistry } from './support/memory-store';

const schemaKey = (subject: string, version: number) => ({ keytype: 'SCHEMA', subject, version, magic: 1 });

const schemaRecord = (subject: string, version: number, id: number, schema: string, key = {}, value = {}) =>
  recordOf(
    { ...schemaKey(subject, version), ...key },
    { subject, version, id, schema, deleted: false, ...value },
  );

const versionsIn = (log: SchemasRecord[]): string[] => {
  const { state } = new MemoryStore(log);
  return [...state.subjects()]
    .flatMap((subject) => state.versions(subject))
    .map(
      ({ subject, version, schema, isDeleted }) =>
        `${subject}/${version}=${schema.id}${isDeleted ? ' deleted' : ''}`,
    );
};

async function erase(registry: TestRegistry, subject: string): Promise<void> {
  await registry.call(`DELETE /subjects/${subject}`);
  expect(await registry.call(`DELETE /subjects/${subject}?permanent=true`)).toEqual(expect.any(Array));
}

describe('the records of _schemas', () => {
  test('a GUID equals the one that Confluent computes', () => {
    const content = {
      schemaType: 'AVRO',
      schema: '"string"',
      references: [],
      metadata: null,
      ruleSet: null,
    } as const;
    expect(guidOf(content)).toBe('095d71cf-1255-6b9d-5e33-0ad575b3df5d');
  });

  test('a GUID covers references, metadata and rules, with keys in the order of strings', () => {
    const guid = guidOf({
      schemaType: 'AVRO',
      schema: '"R"',
      references: [{ name: 'R', subject: 's', version: 258 }],
      metadata: { tags: { f: ['A', 'B'] }, properties: { 9: 'x', 10: 'y' }, sensitive: ['z'] },
      ruleSet: {
        domainRules: [{ name: 'r', kind: 'CONDITION', mode: 'READ', type: 'CEL', expr: 'e', disabled: true }],
      },
    });
    const hashed = ['"R"', 'Rs\0\0\x01\x02', '\x01fAB', '10y9xz', '\x01rCONDITIONREADCELe\x01'].join('');
    expect(guid.replaceAll('-', '')).toBe(createHash('md5').update(hashed).digest('hex'));
  });

  test('unreadable records are counted, and unknown key types are ignored', () => {
    const { state } = new MemoryStore([
      { key: null, value: Buffer.from('{}') },
      recordOf('not json', '{}'),
      recordOf(schemaKey('a', 1), '[]'),
      recordOf(schemaKey('a', 1), { id: 'one', schema: '"int"' }),
      schemaRecord('a', 1, 7, 'x', {}, { schemaType: 'XML' }),
      recordOf({ keytype: 'ASSOC', magic: 0 }, { any: 1 }),
      recordOf({ keytype: 'NOOP', magic: 0 }, null),
      schemaRecord('b', 1, 2, 'not even Avro'),
    ]);
    expect([state.skippedRecords, state.counts, state.maxId('.')]).toEqual([
      5,
      { subjects: 1, schemas: 1 },
      7,
    ]);
  });

  test('the first text of an id counts, and one text may have several ids', () => {
    const log = [
      schemaRecord('a', 1, 1, '"int"'),
      schemaRecord('b', 1, 1, '"long"'),
      schemaRecord('c', 1, 2, '"int"'),
    ];
    expect(versionsIn(log)).toEqual(['a/1=1', 'c/1=2']);
  });

  test('a second text does not inherit the id when the first is erased', async () => {
    const registry = new TestRegistry([schemaRecord('a', 1, 1, '"int"'), schemaRecord('b', 1, 1, '"long"')]);
    await erase(registry, 'a');
    expect(versionsIn(compact(registry.store.log))).toEqual([]);
  });

  test('DELETE_SUBJECT deletes only the versions before it, and CLEAR_SUBJECT drops them', () => {
    const log = [
      schemaRecord('a', 1, 1, '"int"'),
      recordOf({ keytype: 'DELETE_SUBJECT', subject: 'a', magic: 0 }, { subject: 'a', version: 2 }),
      schemaRecord('a', 2, 2, '"long"'),
    ];
    expect(versionsIn(log)).toEqual(['a/1=1 deleted', 'a/2=2']);
    log.push(recordOf({ keytype: 'CLEAR_SUBJECT', subject: 'a', magic: 0 }, { subject: 'a' }));
    expect(versionsIn(log)).toEqual(['a/2=2']);
  });

  test('a Redpanda record that lost a race is skipped, also in a mirrored copy', () => {
    const log = [
      schemaRecord('a', 1, 1, '"int"', { seq: 0, node: 0 }),
      schemaRecord('lost', 1, 1, '"int"', { seq: 0, node: 1 }),
      schemaRecord('b', 1, 2, '"long"', { seq: 9, node: 1 }),
      schemaRecord('lost', 1, 2, '"long"', { seq: 9, node: 2 }),
    ];
    expect(versionsIn(log)).toEqual(['a/1=1', 'b/1=2']);
  });

  test('a deletion outlives compaction whichever way the key was spelled', async () => {
    const registry = new TestRegistry([
      schemaRecord('a', 1, 1, '"int"', { seq: 0, node: 0 }),
      recordOf('{"subject":"a","version":2,"magic":1,"keytype":"SCHEMA"}', { id: 2, schema: '"long"' }),
      recordOf({ keytype: 'CONFIG', subject: null, magic: 0 }, { compatibilityLevel: 'NONE' }),
    ]);
    expect(await registry.call('DELETE /config')).toEqual({ compatibilityLevel: 'NONE' });
    await erase(registry, 'a');
    const { state } = new MemoryStore(compact(registry.store.log));
    expect([[...state.subjects()], state.config(null), state.maxId('.')]).toEqual([[], null, 2]);
  });

  test("the next write completes another registry's partial deletions", async () => {
    const registry = new TestRegistry([
      recordOf('{"subject":"a","version":1,"magic":1,"keytype":"SCHEMA"}', { id: 5, schema: '"int"' }),
      recordOf(schemaKey('a', 1), null),
      schemaRecord('b', 1, 9, '"long"'),
      recordOf(schemaKey('b', 1), null),
    ]);
    await registry.call('PUT /config', { compatibility: 'FULL' });
    const log = compact(registry.store.log);
    expect([versionsIn(log), new MemoryStore(log).state.maxId('.')]).toEqual([[], 9]);
  });

  test('the GUID of a schema with encrypted properties survives a soft deletion', async () => {
    const md5 = Buffer.from('00112233445566778899aabbccddeeff', 'hex').toString('base64');
    const registry = new TestRegistry([schemaRecord('a', 1, 1, '"int"', {}, { md5 })]);
    await registry.call('DELETE /subjects/a/versions/1');
    const { state } = new MemoryStore(compact(registry.store.log));
    expect(state.schemaById('.', 1)?.guid).toBe('00112233-4455-6677-8899-aabbccddeeff');
  });
});

describe('limits', () => {
  const register = (registry: TestRegistry, subject: string, schema = '"int"') =>
    registry.call(`POST /subjects/${subject}/versions`, { schema });
  const accepted = expect.objectContaining({ id: expect.any(Number) });

  function limitMemory({ store }: TestRegistry, bytes: number): void {
    const options = { config: { int: () => bytes }, host: { monotonic: { nowMs: () => 0 } } };
    const memory = new MemoryBudget({ ...options, logger: { warn() {} } }).table(
      'max.registry.memory.bytes',
      () => store.state.sizeBytes,
    );
    store.limits = { ...store.limits, memory };
  }

  test('a topic above the memory limit loads, and accepts only what does not grow it', async () => {
    const registry = new TestRegistry([schemaRecord('a', 1, 1, '"int"'), schemaRecord('b', 1, 2, '"long"')]);
    limitMemory(registry, 1500);
    expect(await registry.call('GET /subjects')).toEqual(['a', 'b']);
    expect(await register(registry, 'a')).toEqual(accepted);
    expect((await registry.send('POST /subjects/c/versions', { schema: '"int"' })).text).toMatch(
      /42205.*max.registry.memory.bytes is 1500/,
    );
    expect(await registry.call('PUT /config/c', { compatibility: 'NONE' })).toBe('error 42205');
    expect(await registry.call('PUT /mode/c', { mode: 'READONLY' })).toBe('error 42205');
    await erase(registry, 'b');
    expect(await register(registry, '0')).toEqual(accepted);
    expect(await registry.call('GET /subjects')).toEqual(['0', 'a']);
  });

  test('an existing subject may use the reserve above the memory limit', async () => {
    const registry = new TestRegistry([...'abcdef'].map((name, at) => schemaRecord(name, 1, at, '"int"')));
    limitMemory(registry, registry.store.state.sizeBytes);
    expect(await register(registry, 'new', '"long"')).toBe('error 42205');
    expect(await register(registry, 'a', '"long"')).toEqual(accepted);
  });

  test('deleting returns all the memory that was counted', async () => {
    const registry = new TestRegistry();
    const metadata = { properties: { owner: 'x'.repeat(1000) } };
    await registry.call('PUT /config/a', { defaultMetadata: metadata });
    await registry.call('PUT /mode/a', { mode: 'READWRITE' });
    await register(registry, 'a');
    await register(registry, 'a', '"long"');
    expect(registry.store.state.sizeBytes).toBeGreaterThan(3 * 2000);
    await erase(registry, 'a');
    expect(registry.store.state.sizeBytes).toBe(0);
  });

  test('new subjects and contexts are limited in number, and existing ones go on', async () => {
    const registry = new TestRegistry();
    registry.store.limits = { ...registry.store.limits, subjectsMax: 2, contextsMax: 1 };
    expect(await register(registry, ':.one:a')).toEqual(accepted);
    expect(await register(registry, ':.two:a')).toBe('error 42205');
    expect(await register(registry, ':.one:b')).toEqual(accepted);
    expect(await register(registry, 'c')).toBe('error 42205');
    expect(await register(registry, ':.one:a', '"long"')).toEqual(accepted);
    await erase(registry, ':.one:a');
    await erase(registry, ':.one:b');
    await registry.call('DELETE /contexts/.one');
    expect(await register(registry, ':.two:a')).toEqual(accepted);
  });

  test.each([
    ['context', `:.${'c'.repeat(255)}:a`],
    ['subject', 'é'.repeat(2049)],
  ])('a long %s name is rejected unless the topic has it', async (_kind, subject) => {
    const registry = new TestRegistry();
    expect(await register(registry, subject)).toBe('error 42208');
    expect(await registry.call(`PUT /config/${subject}`, {})).toBe('error 42208');
    const taken = new TestRegistry([schemaRecord(subject, 1, 1, '"int"')]);
    expect(await register(taken, subject, '"long"')).toEqual(accepted);
  });

  test('the highest ids of erased contexts outlive compaction in records of constant size', async () => {
    const registry = new TestRegistry();
    const contexts = Array.from({ length: 20 }, (_, at) => `.c${at}`);
    for (const context of contexts) {
      await register(registry, `:${context}:a`);
      await erase(registry, `:${context}:a`);
    }
    const log = compact(registry.store.log);
    const { state } = new MemoryStore(log);
    expect(contexts.filter((context) => state.maxId(context) !== 1)).toEqual([]);
    expect(Math.max(...log.map(({ value }) => value!.length))).toBeLessThan(50);
  });

  test('a registration that has waited too long behind others of its subject times out', async () => {
    const { registry, store } = new TestRegistry();
    let nowMs = 0;
    const slow = {
      state: store.state,
      catchUp: () => store.catchUp(),
      write(command: WriteCommand) {
        nowMs += 6000;
        return store.write(command);
      },
    };
    const queued = new Registry({ ...registry, store: slow, nowMs: () => nowMs });
    const results = ['"int"', '"long"', '"float"'].map((schema) =>
      queued.register('a', { schema }).then(
        ({ version }) => version,
        ({ errorCode }) => errorCode,
      ),
    );
    expect(await Promise.all(results)).toEqual([1, 2, 50002]);
  });
});
