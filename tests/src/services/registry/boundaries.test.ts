// Exact limits, canonical forms and failures of the registry's operations.
import { BACKGROUND_STEPS } from '../../../../src/schema/budget';
import { loadFormat } from '../../../../src/schema/formats';
import { decodeBody } from '../../../../src/services/registry/body-job';
import { runJob, runSchemaJob, type SchemaJob } from '../../../../src/services/registry/job';
import { Registry } from '../../../../src/services/registry/registry';
import { respond } from '../../../../src/services/registry/routing/dispatch';
import type { SchemaInput } from '../../../../src/services/registry/schemas';
import { RecordBatch, sizeOf } from '../../../../src/services/registry/state/batch';
import {
  mergeMetadata,
  mergeRuleSets,
  normalizeReferences,
  readRuleSet,
} from '../../../../src/services/registry/state/content';
import { RegistryError } from '../../../../src/services/registry/state/errors';
import { readBoolean, readInt32, readString } from '../../../../src/services/registry/state/fields';
import {
  maxIdRecord,
  modeRecord,
  printKey,
  readMaxId,
  schemaRecord,
  tombstone,
} from '../../../../src/services/registry/state/records';
import { RECORD_SIZE_BYTES_MAX } from '../../../../src/services/registry/state/register';
import type { SchemaContent } from '../../../../src/services/registry/state/types';
import { schemaWithId } from '../../../../src/services/registry/subject-names';
import { costlySchema } from '../../../support/costly-schema';
import { MemoryStore, NOW_MS, recordOf, TestRegistry } from './support/memory-store';
import { record } from './support/scenario';

const INT = { schema: '"int"' };
const keyOf = (subject: string, version: number) =>
  ({ keytype: 'SCHEMA', subject, version, magic: 1 }) as const;
const stored = (subject: string, version: number, id: number, more = {}) =>
  recordOf(keyOf(subject, version), { id, ...INT, ...more });
const config = (fields: object) => recordOf({ keytype: 'CONFIG' }, fields);
const names = (count: number) => Array.from({ length: count }, (_, at) => `f${at}`);
const fieldsOf = (count: number, type: string) =>
  record('R', Object.fromEntries(names(count).map((name) => [name, type])));
const protobuf = (text: string) =>
  ({ schemaType: 'PROTOBUF', schema: `syntax = "proto3"; ${text}` }) as const;
const json = (schema: unknown) => ({ schemaType: 'JSON', schema: JSON.stringify(schema) }) as const;
const reserving = (list: string) => ({ metadata: { properties: { 'confluent:reserved': list } } });
const reference = (subject: string, version = 1, name = 'R') => ({ name, subject, version });
/** It cannot be registered, but another registry may have stored it. */
const LAX = protobuf('message A { reserved 2; string a = 1; string b = 2; }');

describe('compatibility', () => {
  function check(settings: object, previous: object[], input: SchemaInput): Promise<string[]> {
    const { registry } = new TestRegistry([
      config(settings),
      ...previous.map((each, at) => stored('a', at + 1, at + 1, each)),
    ]);
    return registry.submit('a', input, {}).test(registry.state.versions('a'));
  }
  const FIELDS = { validateFields: true, compatibilityLevel: 'NONE' };

  test.each([10_240, 10_241])('quotes at most 10 KiB of an old schema of %i characters', async (length) => {
    const quoted = '"string"'.padEnd(10_240);
    expect(await check({}, [{ schema: quoted.padEnd(length) }], INT)).toContain(
      length > 10_240 ? `{oldSchema: <truncated> '${quoted}...'}` : `{oldSchema: '${quoted}'}`,
    );
  });

  test.each([
    ['BACKWARD', 100],
    ['FORWARD', 100],
    ['FULL', 200],
  ])('%s lists %i findings for 101 changed fields', async (compatibilityLevel, count) => {
    const messageOf = (type: string) =>
      protobuf(
        `message M { ${names(101)
          .map((name, at) => `${type} ${name} = ${at + 1};`)
          .join(' ')} }`,
      );
    const messages = await check({ compatibilityLevel }, [messageOf('int32')], messageOf('string'));
    expect(messages.filter((message) => message.startsWith('{errorType'))).toHaveLength(count);
  });

  test('lists 100 dropped or used reservations, and the summary', async () => {
    const all = reserving(names(101).join());
    expect(await check(FIELDS, [all], INT)).toHaveLength(101);
    expect(await check(FIELDS, [], { schema: fieldsOf(101, 'int'), ...all })).toHaveLength(101);
  });

  test.each<[SchemaInput, string]>([
    [INT, ''],
    [{ schema: '{"type":"array","items":"int"}' }, ''],
    [{ schema: record('R', { b: 'int', z: 'int' }) }, 'b'],
    [json(true), ''],
    [json({}), ''],
    [json({ properties: { a: {}, '': {} } }), 'a'],
    [protobuf('message M { int32 a = 1; oneof o { int32 b = 2; } message N { int32 c = 1; } }'), 'ab'],
  ])('finds the reserved fields of %j: "%s"', async (input, expected) => {
    const messages = await check(FIELDS, [reserving('a')], { ...input, ...reserving('a, b,,c') });
    expect(messages.slice(0, -1)).toEqual(
      [...expected].map((name) => `The new schema has the reserved field ${name}.`),
    );
  });

  test('applies the rules for new schemas only to the new one, and only if they are on', async () => {
    expect(await check({ validateNewSchemas: false }, [LAX], LAX)).toEqual([]);
    await expect(check({}, [], LAX)).rejects.toThrow('validateNewSchemas');
  });
});

describe('matching', () => {
  const [ab, ba] = [
    protobuf('message M { int32 a = 1; int32 b = 2; }'),
    protobuf('message M { int32 b = 2; int32 a = 1; }'),
  ];
  const versioned = (version: string, more = {}) => ({
    ...INT,
    metadata: { properties: { 'confluent:version': version, ...more } },
  });

  test.each<[string, object, SchemaInput, boolean, boolean, boolean]>([
    ['reordered Protobuf', ba, ab, false, true, false],
    ['reordered and normalized Protobuf', ba, ab, true, true, false],
    [
      'reordered JSON',
      json({ type: 'string', title: 't' }),
      json({ title: 't', type: 'string' }),
      false,
      false,
      false,
    ],
    [
      'normalized JSON with other spacing',
      { schemaType: 'JSON', schema: '{ "title":"t","type":"string"}' },
      json({ type: 'string', title: 't' }),
      true,
      true,
      true,
    ],
    [
      'a schema that breaks a rule for new ones',
      LAX,
      { ...LAX, schema: ` ${LAX.schema}` },
      false,
      true,
      true,
    ],
    ['a stored version property', versioned('1'), INT, false, true, true],
    ['a sent version property', INT, versioned('1'), false, true, true],
    ['a wrong version property', INT, versioned('2'), false, false, false],
    ['two version properties', versioned('2'), versioned('1'), false, false, false],
    ['other properties', INT, versioned('1', { a: 'b' }), false, false, false],
    ['inherited rules', { ruleSet: {} }, INT, false, true, false],
    ['a lost reference', { references: [reference('lost')] }, INT, false, false, false],
  ])('of %s', async (_title, old, input, normalize, isFound, isRepetition) => {
    const submission = new TestRegistry([stored('a', 1, 1, old)]).registry.submit('a', input, { normalize });
    expect([(await submission.lookUp(false)) !== null, (await submission.findRegistered()) !== null]).toEqual(
      [isFound, isRepetition],
    );
  });

  test.each<[Partial<SchemaInput>, number | undefined]>([
    [{}, 2],
    [{ id: 0 }, 1],
    [{ id: 0, version: 1 }, 1],
    [{ id: 0, version: 2 }, undefined],
    [{ id: 9 }, undefined],
    [{ version: 1 }, undefined],
    [{ version: -1 }, undefined],
    [{ schema: ' ' }, undefined],
  ])('a registration with %j repeats version %s', async (input, expected) => {
    const { registry } = new TestRegistry([
      stored('a', 1, 0),
      stored('a', 2, 1),
      stored('a', 3, 2, { schema: '"long"' }),
    ]);
    expect((await registry.submit('a', { ...INT, ...input }, {}).findRegistered())?.version).toBe(expected);
  });

  test.each(['defaultMetadata', 'overrideMetadata', 'defaultRuleSet', 'overrideRuleSet'])(
    'with %s, only an import with the same id is a repetition',
    async (name) => {
      const { registry } = new TestRegistry([config({ [name]: {} }), stored('a', 1, 1)]);
      const plan = (input: object) => registry.submit('a', { ...INT, ...input }, { isImport: true }).plan();
      expect(await registry.submit('a', INT, {}).findRegistered()).toBeNull();
      expect([
        await plan({ id: 1 }),
        await plan({ id: 0 }),
        await plan({ ...LAX, id: 0, version: -1 }),
      ]).toMatchObject([
        { existing: { version: 1 } },
        { command: { id: 0, version: null } },
        { command: { version: 2 } },
      ]);
    },
  );

  test('the mode is checked before the schema, and 0 counts as an id', async () => {
    await expect(new TestRegistry().registry.register('a', { schema: 'x', id: 0 })).rejects.toThrow(
      'not in import mode',
    );
  });

  test.each(['abc', 'cba', 'bca'])(
    'a GUID that was stored in the contexts %s is listed by context',
    (order) => {
      const { registry } = new TestRegistry(
        [...order].flatMap((name) => [1, 2].map((id) => stored(`:.${name}:s`, id, id))),
      );
      const found = registry.findGuid(schemaWithId(registry.state, 1, ':.a:')!.guid.toUpperCase());
      expect(found.map(({ context, id }) => context + id).join('')).toBe('.a1.a2.b1.b2.c1.c2');
    },
  );
});

describe('work', () => {
  const COSTLY = { schema: costlySchema('R', 1_500) };
  const jobOf = (text: string): SchemaJob => ({
    type: 'AVRO',
    source: { text, references: [] },
    isNew: false,
    style: null,
    digestStyles: [],
    check: null,
  });

  test('a first version is parsed once, and a look-up once', async () => {
    const setup = new TestRegistry([config({ defaultMetadata: { sensitive: ['x'] } })]);
    await setup.registry.register('a', COSTLY);
    expect(setup.workerJobs).toBe(1);
    await setup.registry.lookUp('a', { schema: ` ${COSTLY.schema}` });
    expect(setup.workerJobs).toBe(2);
  });

  test('the jobs of a request share 30,000 steps, and each costs 1,000 more', async () => {
    const setup = new TestRegistry();
    const [work, job] = [setup.registry.newWork(), jobOf(fieldsOf(30, 'int'))];
    const { steps } = await work.run(job);
    for (let count = 1; count < 30; count++) await work.run(job);
    expect(30 - setup.workerJobs).toBe(Math.floor(31_000 / (steps + 1_000)));
  });

  test('a job tells a lack of steps from a limit of the schema and from a bug', async () => {
    expect(await runSchemaJob(jobOf(fieldsOf(9, 'int')), 1, loadFormat)).toMatchObject({
      kind: 'over-budget',
    });
    expect(await runJob(jobOf('['.repeat(2_000) + ']'.repeat(2_000)), BACKGROUND_STEPS)).toMatchObject({
      kind: 'invalid',
    });
    await expect(runSchemaJob(jobOf('"int"'), 1, () => Promise.reject(new TypeError('bug')))).rejects.toThrow(
      'bug',
    );
  });

  test('a costly old schema is compared on the thread', async () => {
    const { registry } = new TestRegistry([stored('a', 1, 1, COSTLY)]);
    expect(
      await registry.submit('a', { schema: record('R', {}) }, {}).test(registry.state.versions('a')),
    ).toEqual([]);
  });

  test.each([
    [0, true],
    [-1, false],
  ])('a cache with %i spare bytes keeps a parsed schema: %s', async (spare, keeps) => {
    const { registry, store } = new TestRegistry([stored('a', 1, 1)]);
    const schema = schemaWithId(registry.state, 1, '')!;
    const small = new Registry({
      ...registry,
      store,
      cacheBytes: 3 * (1_000 + (await registry.parse(schema)).steps) + spare,
    });
    const first = await small.parse(schema);
    expect(first === (await small.parse(schema))).toBe(keeps);
  });

  test('a stored schema beyond a limit is invalid, and one with a missing reference only until that arrives', async () => {
    const { registry, store } = new TestRegistry([
      stored('a', 1, 1, { schema: '['.repeat(2_000) + ']'.repeat(2_000) }),
      stored('b', 1, 2, { references: [reference('r')] }),
    ]);
    for (const id of [1, 2])
      await expect(registry.parse(schemaWithId(registry.state, id, '')!)).rejects.toMatchObject({
        errorCode: 42201,
      });
    store.state.apply(stored('r', 1, 3, { schema: record('R', {}) }), 2);
    expect(await registry.parse(schemaWithId(registry.state, 2, '')!)).toBe(
      registry.parsedIfCached(schemaWithId(registry.state, 2, '')!),
    );
  });

  test('a stored schema is printed in each format and searched without the rules for new ones', async () => {
    const { registry } = new TestRegistry([stored('a', 1, 1, LAX)]);
    const schema = schemaWithId(registry.state, 1, '')!;
    expect(await registry.print(schema, 'serialized')).toMatch(/^[\w+/=]+$/);
    expect(await registry.print(schema, 'ignore_extensions')).toContain('message A {\n');
    expect(await registry.findTags(schema, ['PII'])).toEqual([]);
  });

  test('a version that is erased before the response is registered again', async () => {
    const { registry, store } = new TestRegistry();
    const erasures = [recordOf(keyOf('a', 1), null)];
    const write: MemoryStore['write'] = async (command) => {
      const result = await store.write(command);
      store.log.push(...erasures.splice(0));
      await store.catchUp();
      return result;
    };
    const overtaken = new Registry({
      ...registry,
      store: { state: store.state, catchUp: () => store.catchUp(), write },
    });
    expect((await overtaken.register('a', INT)).schema.id).toBe(2);
  });

  test.each<[string, unknown]>([
    ['POST /subjects/a', INT],
    ['POST /subjects/elsewhere', INT],
    ['POST /subjects/a/versions', INT],
    ['POST /compatibility/subjects/a/versions?verbose=true', INT],
    ['POST /apis/registry/v2/groups/default/artifacts/a/meta', '"int"'],
  ])('%s passes on a failure of the thread', async (line, body) => {
    const setup = new TestRegistry([stored('a', 1, 1, COSTLY), stored(':.c:elsewhere', 1, 1, COSTLY)]);
    Object.assign(setup.registry, { runOnWorker: () => Promise.reject(new RegistryError(50002, 'busy')) });
    const { status, text } = await setup.send(line, body);
    expect([status, JSON.parse(text).message]).toEqual([500, 'busy']);
  });

  test('a body that exhausts the thread is too large, and a bug is not blamed on the writer', async () => {
    const setup = new TestRegistry();
    const send = () => setup.call('POST /subjects/a', '{}'.padEnd(200_000));
    Object.assign(setup.registry, { runOnWorker: async () => ({ kind: 'over-budget', message: 'memory' }) });
    expect(await send()).toBe('error 413');
    setup.store.hasWriter = false;
    Object.assign(setup.registry, { runOnWorker: () => Promise.reject(new TypeError('bug')) });
    await expect(send()).rejects.toThrow('bug');
  });
});

describe('requests', () => {
  const nested = (depth: number, length: number) => ('['.repeat(depth) + ']'.repeat(depth)).padEnd(length);

  test.each([
    ['100 levels', nested(100, 5_001), null],
    ['101 levels', nested(101, 5_001), '100 levels'],
    ['101 levels in 5,000 bytes', nested(101, 5_000), null],
    ['5,000 values', `[${Array(5_000).fill(1)}]`, null],
    ['5,001 values', `[${Array(5_001).fill(1)}]`, '5000 JSON values'],
    ['white space', ' \n', null],
  ])('the limits of a body apply to %s', (_title, text, message) => {
    const decode = () => decodeBody({ body: Buffer.from(text), isJson: true });
    if (message === null) expect(JSON.stringify(decode())).toBe(text.trim() || 'null');
    else expect(decode).toThrow(message);
  });

  test.each([
    [4, 1],
    [3, 2],
  ])('a list whose first item is %i characters below 256 KiB has %i pieces', (less, count) => {
    const items = ['x'.repeat(256 * 1024 - less), 1];
    const { body } = respond(items, 'application/json');
    const pieces = [...body];
    expect([Array.isArray(body), pieces.length, JSON.parse(pieces.join(''))]).toEqual([
      count === 1,
      count,
      items,
    ]);
  });

  const LONG = 'X'.repeat(400);
  test.each<[string, number, string, object]>([
    ['schema type', 100, 'POST /subjects/a', { ...INT, schemaType: LONG }],
    ['config field', 40, 'PUT /config', { [LONG]: 1 }],
    ['subject', 300, `PUT /config/${LONG}%01`, {}],
    [
      'artifact type',
      100,
      'POST /apis/registry/v3/groups/default/artifacts',
      { artifactId: 'a', artifactType: LONG, firstVersion: { content: { content: '1' } } },
    ],
  ])('an error quotes a %s up to %i characters', async (_title, length, line, body) => {
    expect(/X+/.exec((await new TestRegistry().send(line, body)).text)![0]).toHaveLength(length);
  });

  test.each([
    [19, 422],
    [20, 200],
  ])('a misspelling after %i unknown fields has status %i', async (count, status) => {
    const body = {
      normalize: true,
      ...Object.fromEntries(names(count).map((name) => [name, 1])),
      compatibilty: 'NONE',
    };
    expect((await new TestRegistry().send('PUT /config', body)).status).toBe(status);
  });

  test.each([
    [undefined, '1970-01-01'],
    [-5, '1970-01-01'],
    [86_400_000, '1970-01-02'],
    [2 ** 52, '9999-12-31'],
  ])('Apicurio shows the timestamp %s as %s', async (ts, day) => {
    expect(
      await new TestRegistry([stored('a', 1, 1, { ts })]).call(
        'GET /apis/registry/v3/groups/default/artifacts/a/versions/1',
      ),
    ).toMatchObject({ createdOn: `${day}T00:00:00.000Z` });
  });

  test.each([
    [19, 1],
    [20, 0],
  ])('a search by text among %i lists of references finds the oldest %i times', async (length, count) => {
    const log = names(length).flatMap((name, at) => [
      stored(name, 1, 100 + at, { schema: record(name, {}) }),
      stored('a', at + 1, at + 1, { schema: `["${name}"]`, references: [reference(name, 1, name)] }),
    ]);
    expect(
      await new TestRegistry(log).call('POST /apis/registry/v3/search/versions?artifactId=a', '["f0"]'),
    ).toMatchObject({ count });
  });

  test.each<[string, unknown]>([
    ['/schemas/ids/1?includeSubjects=TRUE', { subjects: ['a', 'z'] }],
    ['/schemas/ids/1?fetchMaxId=true', { maxId: 9 }],
    [
      '/schemas/ids/1/versions',
      [
        { subject: 'a', version: 5 },
        { subject: 'z', version: 1 },
      ],
    ],
    ['/subjects/z/versions/%20LATEST%20/referencedby', [3, 9]],
    ['/subjects/m/metadata?key=k&value=v&key=alone', { version: 2 }],
    ['/subjects/m/metadata?key=k&value=v&key=l&value=1', { version: 1 }],
    ['/schemas/ids/3?format=%20RESOLVED', { schema: `[${record('R', {})}]` }],
  ])('a lagging broker answers %s with %j', async (target, expected) => {
    const base = { schema: record('R', {}) };
    const setup = new TestRegistry([stored('z', 1, 1, base)]);
    const user = (l: string) => ({
      schema: '["R"]',
      references: [reference('z')],
      metadata: { properties: { k: 'v', l } },
    });
    setup.store.log.push(
      stored('a', 5, 1, base),
      stored('a', 2, 1, base),
      stored('d', 1, 1, { ...base, deleted: true }),
      stored('m', 1, 9, user('1')),
      stored('m', 2, 3, user('2')),
    );
    expect({ reply: await setup.call(`GET ${target}`) }).toMatchObject({ reply: expected });
  });

  test.each([
    ['subject', 4_096, (length: number) => 's'.repeat(length)],
    ['context', 255, (length: number) => `:.${'c'.repeat(length - 1)}:s`],
  ])('a new %s has at most %i bytes', async (_title, limit, nameOf) => {
    const put = (length: number, log = [config({})]) =>
      new TestRegistry(log).call(`PUT /config/${nameOf(length)}`, {});
    const known = [recordOf({ keytype: 'CONFIG', subject: nameOf(limit + 1) }, {})];
    expect([await put(limit), await put(limit + 1), await put(limit + 1, known)]).toEqual([
      {},
      'error 42208',
      {},
    ]);
  });
});

describe('records', () => {
  const contentOf = (schema: string): SchemaContent => ({
    schemaType: 'AVRO',
    schema,
    references: [],
    metadata: null,
    ruleSet: null,
  });
  const write = (store: MemoryStore, schema: string) =>
    store.write({
      kind: 'register',
      subject: 'a',
      content: contentOf(schema),
      id: null,
      version: null,
      isImport: false,
      basis: null,
    });

  test.each([
    [0, 'registered'],
    [1, 'error'],
  ])('%i above the largest record, id or version gives the result %s', async (excess, kind) => {
    const empty = schemaRecord('a', 1, {
      id: 1,
      content: contentOf(''),
      guid: null,
      isDeleted: false,
      timestampMs: NOW_MS,
    });
    const last = 2 ** 31 - 2 + excess;
    expect([
      await write(new MemoryStore(), 'x'.repeat(RECORD_SIZE_BYTES_MAX - sizeOf(empty) + excess)),
      await write(new MemoryStore([stored('a', 1, last)]), 'x'),
      await write(new MemoryStore([stored('a', last, 1)]), 'x'),
    ]).toMatchObject(Array(3).fill({ kind }));
  });

  test.each([
    [0, 2],
    [1, 1],
  ])('a write that a repair takes %i bytes beyond 512 KiB has %i records', (excess, count) => {
    const batch = new RecordBatch(new MemoryStore([stored('a', 1, 1), recordOf(keyOf('a', 1), null)]).state);
    const { key, value } = maxIdRecord('.', 1);
    batch.put({ key: null, value: Buffer.alloc(512 * 1024 - 2 * 16 - key!.length - value!.length + excess) });
    expect(batch.finish()).toHaveLength(count);
  });

  test('an erasure that is also a repair records the highest id once', () => {
    const { state } = new MemoryStore([stored('a', 1, 1), stored('a', 2, 2), recordOf(keyOf('a', 2), null)]);
    const batch = new RecordBatch(state);
    batch.removeVersion(state.latest('a')!);
    expect(batch.finish()).toEqual([maxIdRecord('.', 2), tombstone(printKey(keyOf('a', 1)))]);
  });

  test('a bug during a decision is not reported as a refusal', async () => {
    const store = new MemoryStore();
    const check = (): never => {
      throw new TypeError('bug');
    };
    store.limits = { ...store.limits, memory: { check } };
    await expect(write(store, 'x')).rejects.toThrow('bug');
  });

  test('absent fields are omitted', async () => {
    const store = new MemoryStore([stored('a', 1, 1)]);
    await store.write({ kind: 'delete-version', subject: 'a', version: 1, isPermanent: false });
    await store.write({ kind: 'update-config', subject: null, config: {}, unset: [] });
    expect(
      [...store.log.slice(1), modeRecord(null, 'IMPORT')].map(({ value }) => JSON.parse(String(value))),
    ).toEqual([{ subject: 'a', version: 1, id: 1, ...INT, deleted: true }, {}, { mode: 'IMPORT' }]);
  });

  test.each<[object, object]>([
    [keyOf('a', 1), { id: 0, ...INT }],
    [{ keytype: 'CONFIG' }, {}],
    [{ keytype: 'MODE' }, { mode: 'IMPORT' }],
    [{ keytype: 'CONTEXT', context: '.c' }, {}],
  ])("another registry's tombstone for %j needs a repair only if there was a value", (key, value) => {
    const erasure = recordOf({ node: 1, ...key }, null);
    const states = [[erasure], [stored('b', 1, 0), recordOf(key, value), erasure]].map(
      (log) => new MemoryStore(log).state,
    );
    expect(
      states.map((state) => [
        [...state.spellings.leftovers()].length > 0,
        [...state.configs(), ...state.modeScopes()],
      ]),
    ).toEqual([
      [false, []],
      [true, []],
    ]);
  });

  test('references, metadata and rules have one canonical form', () => {
    const sorted = [reference('a', 2), reference('a', 10), reference('b', 1), reference('c', 0)];
    for (const order of [
      [0, 1, 2, 3],
      [3, 2, 1, 0, 3],
      [2, 0, 3, 1],
    ])
      expect(normalizeReferences(order.map((at) => sorted[at]!))).toEqual(sorted);
    expect(
      JSON.stringify(
        mergeMetadata(
          { tags: { b: ['y', 'x', 'y'] }, sensitive: ['z'] },
          null,
          {},
          { tags: { a: [] }, sensitive: ['a'] },
        ),
      ),
    ).toBe('{"tags":{"a":[],"b":["x","y"]},"sensitive":["a","z"]}');
    const layers = [
      { domainRules: [{ name: 'a' }, { name: 'b' }], enableAt: 'ALL' },
      { domainRules: [{ name: 'a', doc: '' }], enableAt: 'NONE' },
      {},
    ];
    expect(mergeRuleSets(...layers.map((layer) => readRuleSet(layer)))).toEqual({
      enableAt: 'NONE',
      domainRules: ['b', 'a'].map((name) => ({
        name,
        kind: 'TRANSFORM',
        mode: 'WRITEREAD',
        disabled: false,
      })),
    });
  });

  test('scalars are converted, and lists are not', () => {
    expect([
      readBoolean('TRUE', 'x'),
      readBoolean('False', 'x'),
      readInt32(' +7 ', 'x'),
      readString(false, 'x'),
    ]).toEqual([true, false, 7, 'false']);
    for (const read of [readBoolean, readInt32, readString])
      expect(() => read(['true'], 'x')).toThrow('x must be');
  });
});

test.each([
  [{ '.': 7 }, 7],
  [{ other: 7 }, 0],
  [{ '.': '7' }, 0],
  [{ '.': 2 ** 31 }, 0],
  [undefined, 0],
])('a record with the maxIds %j reserves the ids up to %i', (maxIds, expected) => {
  expect(readMaxId({ maxIds }, '.')).toBe(expected);
});
