/** Each scenario is a list of requests with their responses. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { RegistryAction } from '../../../../src/services/registry/access';
import { routes } from '../../../../src/services/registry/api/routes';
import { compact, NOW_MS, recordOf, TestRegistry } from './support/memory-store';
import { has, play, record, type Step } from './support/scenario';

const INT = { schema: '"int"' };
const LONG = { schema: '"long"' };
const STRING = { schema: '"string"' };
const STRING_GUID = '095d71cf-1255-6b9d-5e33-0ad575b3df5d';
const STORED_STRING = { guid: STRING_GUID, schemaType: 'AVRO', schema: '"string"' };
const STATUS = { ts: NOW_MS, deleted: false };

const ADDRESS = { schema: record('Address', { city: 'string' }) };
const reference = (version: number, subject = 'address') => ({ name: 'Address', subject, version });
const person = (version = 1) => ({
  schema: record('Person', { home: 'Address' }),
  references: [reference(version)],
});
const INLINED = record('Person', { home: JSON.parse(ADDRESS.schema) });

const rule = (name: string, fields = {}) => ({
  name,
  kind: 'CONDITION',
  mode: 'WRITE',
  type: 'CEL',
  disabled: false,
  ...fields,
});

const json = (schema: string) => ({ schemaType: 'JSON', schema });

const proto = (fields: string) => ({
  schemaType: 'PROTOBUF',
  schema: `syntax = "proto3"; message M { ${fields} }`,
});

const referringTo = (...subjects: string[]) => ({
  ...json('{}'),
  references: subjects.map((subject) => ({ name: `${subject}.json`, subject, version: 1 })),
});

const SCENARIOS: Readonly<Record<string, readonly Step[]>> = {
  'a schema has one id under every subject, and is stored as printed': [
    [
      'POST /subjects/a/versions',
      { schema: '{"type": "string"}', unknown: 1 },
      { id: 1, version: 1, ...STORED_STRING },
    ],
    ['POST /subjects/a/versions', STRING, has({ id: 1, version: 1 })],
    ['POST /subjects/b%2Fc/versions/', STRING, has({ id: 1, version: 1 })],
    ['GET /subjects', ['a', 'b/c']],
    ['GET /subjects?offset=1&limit=1', ['b/c']],
    ['GET /subjects/a/versions/latest', { subject: 'a', version: 1, id: 1, ...STORED_STRING, ...STATUS }],
    ['GET /subjects/a/versions/-1/schema', 'string'],
    ['POST /subjects/a', STRING, { subject: 'a', version: 1, id: 1, ...STORED_STRING }],
    [
      'GET /schemas/ids/1?fetchMaxId=true',
      { subject: 'a', version: 1, ...STORED_STRING, maxId: 1, ...STATUS },
    ],
    ['GET /schemas/ids/1?subject=b/c', has({ subject: 'b/c' })],
    ['GET /schemas/ids/1/subjects', ['a', 'b/c']],
    ['GET /schemas/ids/1?includeSubjects=true', has({ subjects: ['a', 'b/c'] })],
    ['GET /schemas/ids/1/versions?limit=1', [{ subject: 'a', version: 1 }]],
    [`GET /schemas/guids/${STRING_GUID.toUpperCase()}`, { ...STORED_STRING, ...STATUS }],
    [`GET /schemas/guids/${STRING_GUID}/ids`, [{ context: '.', id: 1 }]],
    ['GET /schemas?subjectPrefix=b', [has({ subject: 'b/c', id: 1 })]],
    ['GET /apis/ccompat/v7/subjects/a/versions', [1]],
    ['GET /associations/resources/-/a?resourceType=topic', []],
    ['GET /associations/subjects/a', []],
    ['GET /v1/metadata/deployment', { attributes: [] }],
    ['GET /status/ready', {}],
  ],
  "errors have Confluent's codes": [
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['POST /subjects/:.::.:a/versions', STRING, 'error 40901'],
    ['GET /subjects/b/versions', 'error 40401'],
    ['GET /subjects/b/versions/1', 'error 40401'],
    ['GET /subjects/a/versions/2', 'error 40402'],
    ['GET /subjects/a/versions/0', 'error 42202'],
    ['GET /subjects/a/versions/first', 'error 42202'],
    ['GET /schemas/ids/2', 'error 40403'],
    ['GET /schemas/ids/two', 'error 404'],
    ['GET /schemas/guids/none', 'error 40403'],
    ['POST /subjects/a', LONG, 'error 40403'],
    ['POST /subjects/b', LONG, 'error 40401'],
    ['POST /subjects/a/versions', STRING, 'error 40901'],
    ['POST /subjects/b/versions', { schema: '"none"' }, 'error 42201'],
    ['POST /subjects/b/versions', { ...INT, schemaType: 'XML' }, 'error 42201'],
    ['POST /subjects/b/versions', { ...INT, propagateSchemaTags: true }, 'error 42201'],
    ['POST /subjects/b/versions/1/tags', { tagsToAdd: [] }, 'error 422'],
    ['POST /subjects/b/versions', {}, 'error 42201'],
    ['POST /subjects/b/versions', '', 'error 422'],
    ['POST /subjects/b/versions', '{"schema"', 'error 400'],
    ['POST /subjects/b/versions', { schema: { type: 'int' } }, 'error 400'],
    ['POST /subjects/b/versions', { ...INT, id: 5 }, 'error 42205'],
    ['POST /subjects/b%0A/versions', INT, 'error 42208'],
    ['POST /subjects/:.__GLOBAL:b/versions', INT, 'error 42208'],
    ['POST /subjects/b/versions', { ...INT, other: Array(5000).fill(0) }, 'error 413'],
    ['GET /subjects/%ff/versions', 'error 400'],
    ['GET /none', 'error 404'],
    ['PUT /subjects', {}, 'error 405'],
  ],
  'a version is soft-deleted before it is erased, and its id is not issued again': [
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['POST /subjects/a/versions', LONG, has({ id: 2, version: 2 })],
    ['PUT /config/a', { compatibility: 'none' }, { compatibility: 'NONE' }],
    ['DELETE /subjects/a/versions/2?permanent=true', 'error 40407'],
    ['DELETE /subjects/a/versions/latest', 2],
    ['DELETE /subjects/a/versions/2', 'error 40406'],
    ['GET /subjects/a/versions/2', 'error 40402'],
    ['GET /subjects/a/versions/2?deleted=true', has({ deleted: true })],
    ['GET /subjects/a/versions?deletedAsNegative=true', [1, -2]],
    ['GET /subjects/a/versions?deletedOnly=true', [2]],
    ['GET /schemas/ids/2', has({ schema: '"long"' })],
    ['GET /schemas/ids/2/subjects', []],
    ['POST /subjects/a?deleted=true', LONG, has({ version: 2 })],
    ['POST /subjects/a/versions', LONG, has({ id: 2, version: 3 })],
    ['GET /subjects/a/versions?deleted=true', [1, 3]],
    ['DELETE /subjects/a?permanent=true', 'error 40405'],
    ['DELETE /subjects/a', [1, 3]],
    ['DELETE /subjects/a', 'error 40404'],
    ['GET /subjects', []],
    ['GET /subjects?deletedOnly=true', ['a']],
    ['GET /config/a', { compatibilityLevel: 'NONE' }],
    ['DELETE /subjects/a?permanent=true', [1, 3]],
    ['DELETE /subjects/a', 'error 40401'],
    ['GET /config/a', 'error 40408'],
    ['GET /schemas/ids/2', 'error 40403'],
    ['POST /subjects/a/versions', INT, has({ id: 3, version: 1 })],
  ],
  'references are pinned, resolved and protected': [
    ['POST /subjects/person/versions', person(), 'error 42201'],
    ['POST /subjects/address/versions', ADDRESS, has({ id: 1 })],
    ['POST /subjects/person/versions', person(-1), has({ id: 2, references: [reference(1)] })],
    ['GET /subjects/address/versions/1/referencedby', [2]],
    ['GET /subjects/address/versions/1/referencedBy', [2]],
    ['GET /schemas/ids/2?format=resolved', has({ schema: INLINED })],
    ['POST /subjects/person', { schema: INLINED }, has({ id: 2, ...STATUS })],
    ['DELETE /subjects/address', 'error 42206'],
    ['DELETE /subjects/person', [1]],
    ['GET /subjects/address/versions/1/referencedby', []],
    ['DELETE /subjects/address/versions/1', 1],
    ['DELETE /subjects/address/versions/1?permanent=true', 'error 42206'],
    ['POST /subjects/other/versions', person(), 'error 42201'],
    ['GET /schemas/ids/2/schema?format=resolved', JSON.parse(INLINED)],
  ],
  'the order of Avro properties makes a new id only in another subject, unless it is normalized': [
    ['POST /subjects/a/versions', { schema: '{"type":"int","b":1,"a":2}' }, has({ id: 1 })],
    ['POST /subjects/a/versions', { schema: '{"type":"int","a":2,"b":1}' }, has({ id: 1, version: 1 })],
    ['POST /subjects/b/versions', { schema: '{"type":"int","a":2,"b":1}' }, has({ id: 2 })],
    ['POST /subjects/c/versions?normalize=true', { schema: '{"type":"int","b":1,"a":2}' }, has({ id: 2 })],
    ['PUT /config/d', { normalize: true }, { normalize: true }],
    ['PUT /config/level', { compatibilityLevel: 'NONE' }, { compatibility: 'NONE' }],
    ['POST /subjects/d/versions', { schema: '{"type":"int","b":1,"a":2}' }, has({ id: 2 })],
  ],
  'config is merged on update, and found whole': [
    ['GET /config', { compatibilityLevel: 'BACKWARD' }],
    ['GET /config/a', 'error 40408'],
    ['DELETE /config/a', 'error 40401'],
    ['PUT /config', { compatibility: 'SIDEWAYS' }, 'error 42203'],
    ['PUT /config', { level: 'NONE' }, 'error 422'],
    ['PUT /config', { compatibility: 'NONE', normalise: true }, 'error 422'],
    ['PUT /config/b', { normalize: true, subject: 'b', validateTags: null }, { normalize: true }],
    ['PUT /config/:.__GLOBAL:', { compatibility: 'FULL' }, { compatibility: 'FULL' }],
    ['GET /config/:.c:a?defaultToGlobal=true', { compatibilityLevel: 'FULL' }],
    ['PUT /config', { compatibility: 'FORWARD' }, { compatibility: 'FORWARD' }],
    ['PUT /config', { normalize: true }, { compatibility: 'FORWARD', normalize: true }],
    ['GET /config/a?defaultToGlobal=true', { compatibilityLevel: 'FORWARD', normalize: true }],
    ['GET /config/:.c:a?defaultToGlobal=true', { compatibilityLevel: 'FULL' }],
    ['PUT /config/a', { compatibilityGroup: 'major' }, { compatibilityGroup: 'major' }],
    ['GET /config/a', { compatibilityLevel: 'BACKWARD', compatibilityGroup: 'major' }],
    ['PUT /config', { normalize: null }, { compatibility: 'FORWARD' }],
    ['DELETE /config', { compatibilityLevel: 'FORWARD' }],
    ['GET /config?defaultToGlobal=true', { compatibilityLevel: 'FULL' }],
  ],
  'modes forbid writes, and IMPORT keeps ids and versions': [
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['GET /mode', { mode: 'READWRITE' }],
    ['GET /mode/a', 'error 40409'],
    ['PUT /mode', { mode: 'ASLEEP' }, 'error 42204'],
    ['PUT /mode', { mode: 'readonly' }, { mode: 'readonly' }],
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['POST /subjects/a/versions', LONG, 'error 42205'],
    ['DELETE /subjects/a', 'error 42205'],
    ['PUT /config/a', { compatibility: 'NONE' }, 'error 42205'],
    ['PUT /mode', { mode: 'IMPORT' }, 'error 42205'],
    ['PUT /mode/b', { mode: 'IMPORT' }, { mode: 'IMPORT' }],
    ['POST /subjects/b/versions', LONG, 'error 42205'],
    ['POST /subjects/b/versions', { ...LONG, id: 1 }, 'error 42205'],
    ['POST /subjects/b/versions', { ...LONG, id: 50, version: 7 }, has({ id: 50, version: 7 })],
    ['POST /subjects/b/versions', { ...LONG, id: 50, version: 7 }, has({ id: 50, version: 7 })],
    [
      'POST /subjects/b/versions',
      { ...STRING, id: 40, version: 3 },
      { id: 40, version: 3, ...STORED_STRING },
    ],
    ['GET /subjects/b/versions', [3, 7]],
    ['DELETE /mode?recursive=true', { mode: 'READONLY' }],
    ['GET /mode/b', 'error 40409'],
    ['POST /subjects/b/versions', { schema: '"double"' }, has({ id: 51, version: 8 })],
    ['DELETE /subjects/a', [1]],
    ['PUT /mode/a', { mode: 'IMPORT' }, { mode: 'IMPORT' }],
    ['GET /schemas/ids/1', 'error 40403'],
  ],
  'contexts have their own ids, and reads fall back to them': [
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['POST /contexts/.c/subjects/address/versions', ADDRESS, has({ id: 1 })],
    ['POST /subjects/:.c:person/versions', person(), has({ id: 2 })],
    ['GET /contexts', ['.', '.c']],
    ['GET /subjects', [':.c:address', ':.c:person', 'a']],
    ['GET /subjects?subjectPrefix=a', ['a']],
    ['GET /subjects?subjectPrefix=:*:a', [':.c:address', 'a']],
    ['GET /contexts/c/subjects', [':.c:address', ':.c:person']],
    ['GET /schemas', [has({ subject: 'a' })]],
    ['GET /schemas/ids/2', 'error 40403'],
    ['GET /contexts/.c/schemas/ids/1', has(ADDRESS)],
    ['GET /schemas/ids/1?subject=address', has(ADDRESS)],
    ['GET /schemas/ids/1?subject=unknown', has(INT)],
    [
      'GET /subjects/person/versions/1?referenceFormat=qualified',
      has({ references: [reference(1, ':.c:address')] }),
    ],
    ['POST /subjects/address', ADDRESS, has({ subject: ':.c:address' })],
    ['PUT /contexts/.c/config', { compatibility: 'NONE' }, { compatibility: 'NONE' }],
    ['GET /config/:.c:', { compatibilityLevel: 'NONE' }],
    ['DELETE /contexts/.c', 'error 42211'],
    ...['person', 'address'].flatMap((name): Step[] => [
      [`DELETE /subjects/:.c:${name}`, [1]],
      [`DELETE /subjects/:.c:${name}?permanent=true`, [1]],
    ]),
    ['DELETE /contexts/.c', 'no content'],
    ['GET /contexts', ['.']],
    ['POST /subjects/:.c:b/versions', INT, has({ id: 3 })],
  ],
  'an alias stands for its subject': [
    ['POST /subjects/a/versions', INT, has({ id: 1 })],
    ['PUT /config/b', { alias: 'a' }, { alias: 'a' }],
    ['POST /subjects/b/versions', LONG, has({ version: 2 })],
    ['GET /subjects/b/versions/2', has({ subject: 'a' })],
    [
      'GET /schemas?subjectPrefix=b&aliases=true&latestOnly=true',
      [has({ subject: 'a', version: 2, aliases: ['b'] })],
    ],
  ],
  'metadata and rules are inherited, merged with the config, and part of the identity': [
    ['POST /subjects/a/versions', { ...INT, metadata: { properties: { owner: 'x' } } }, has({ id: 1 })],
    ['POST /subjects/a/versions', INT, has({ id: 1, version: 1 })],
    ['POST /subjects/a', INT, has({ id: 1 })],
    ['POST /subjects/a/versions', LONG, has({ id: 2, metadata: { properties: { owner: 'x' } } })],
    [
      'POST /subjects/a/versions',
      { ruleSet: { domainRules: [rule('r')] } },
      has({ id: 3, version: 3, ...LONG }),
    ],
    ['GET /schemas?ruleType=CEL', [has({ id: 3, ruleSet: { domainRules: [rule('r')] } })]],
    ['POST /subjects/a/versions', { ruleSet: { domainRules: [rule('r'), rule('r')] } }, 'error 42210'],
    ['POST /subjects/a/versions', { ruleSet: { migrationRules: [rule('r')] } }, 'error 42210'],
    ['GET /subjects/a/metadata?key=owner&value=x', has({ version: 3 })],
    ['GET /subjects/a/metadata?key=constructor&value=x', 'error 40403'],
    [
      'PUT /config/b',
      { defaultMetadata: { properties: { a: '1', b: '1' } }, overrideMetadata: { properties: { c: '3' } } },
      expect.any(Object),
    ],
    [
      'POST /subjects/b/versions',
      { ...INT, metadata: { properties: { b: '2', c: '2' } } },
      has({ metadata: { properties: { a: '1', b: '2', c: '3' } } }),
    ],
  ],
  'an explicit version must be the next one, and becomes a property': [
    ['POST /subjects/a/versions', { ...INT, version: 2 }, 'error 42201'],
    [
      'POST /subjects/a/versions',
      { ...INT, version: 1 },
      has({ metadata: { properties: { 'confluent:version': '1' } } }),
    ],
    ['POST /subjects/a/versions', INT, has({ id: 1, version: 1 })],
    ['POST /subjects/a/versions', { ...INT, version: -1 }, has({ id: 1, version: 1 })],
    ['POST /subjects/a/versions', LONG, has({ metadata: { properties: { 'confluent:version': '2' } } })],
  ],
  'a compatibility group limits the comparison, and reserved fields are checked on request': [
    ['PUT /config/a', { compatibilityGroup: 'major' }, expect.any(Object)],
    ['POST /subjects/a/versions', { ...INT, metadata: { properties: { major: '1' } } }, has({ version: 1 })],
    [
      'POST /subjects/a/versions',
      { ...STRING, metadata: { properties: { major: '2' } } },
      has({ version: 2 }),
    ],
    [
      'POST /subjects/a/versions',
      { schema: '"bytes"', metadata: { properties: { major: '1' } } },
      'error 40901',
    ],
    ['PUT /config/b', { validateFields: true }, expect.any(Object)],
    [
      'POST /subjects/b/versions',
      { ...ADDRESS, metadata: { properties: { 'confluent:reserved': 'zip, city' } } },
      'error 40901',
    ],
    [
      'POST /subjects/b/versions',
      { ...ADDRESS, metadata: { properties: { 'confluent:reserved': 'zip' } } },
      has({ version: 1 }),
    ],
    ['POST /subjects/b/versions', { ...ADDRESS, metadata: {} }, 'error 40901'],
  ],
  'JSON Schema keeps its order of keys, and the type of a subject cannot change': [
    [
      'POST /subjects/a/versions',
      json('{"type": "object", "title": "T"}'),
      has({ schema: '{"type":"object","title":"T"}' }),
    ],
    ['POST /subjects/a', json('{"title":"T","type":"object"}'), 'error 40403'],
    ['POST /subjects/a/versions', INT, 'error 40901'],
    [
      'POST /subjects/a/versions',
      json('{"type":"object","properties":{"p":{"type":"string"}}}'),
      'error 40901',
    ],
    ['PUT /config/a', { compatibilityPolicy: 'lenient' }, { compatibilityPolicy: 'LENIENT' }],
    [
      'POST /subjects/a/versions',
      json('{"type":"object","properties":{"p":{"type":"string"}}}'),
      has({ version: 2 }),
    ],
  ],
  'a Protobuf look-up finds the normalized form, and reserved fields include those of a oneof': [
    ['POST /subjects/a/versions', proto('int32 b = 2; int32 a = 1;'), has({ id: 1 })],
    ['POST /subjects/a', proto('int32 a = 1; int32 b = 2;'), has({ id: 1 })],
    ['GET /schemas/ids/1?format=serialized', has({ schema: expect.stringMatching(/^[\w+/]+=*$/) })],
    ['GET /schemas/ids/1?format=ignore_extensions', has({ schema: expect.stringMatching(/^syntax/) })],
    ['POST /subjects/a/versions', proto('int32 a = 1; int32 b = 2;'), has({ id: 2 })],
    [
      'PUT /config/b',
      { validateFields: true, overrideMetadata: { properties: { 'confluent:reserved': 'x' } } },
      expect.any(Object),
    ],
    ['POST /subjects/b/versions', proto('map<string, int32> x = 1;'), 'error 40901'],
    ['POST /subjects/b/versions', proto('oneof o { int32 x = 1; }'), 'error 40901'],
    ['POST /subjects/b/versions', proto('message Inner { int32 x = 1; }'), has({ version: 1 })],
    [
      'POST /subjects/c/versions?format=ignore_extensions',
      proto('int32 a = 1 [(custom) = 1];'),
      has({ schema: expect.stringContaining('int32 a = 1;') }),
    ],
  ],
  'a compatibility test names the rule and the old version': [
    ['POST /compatibility/subjects/a/versions/latest', ADDRESS, { is_compatible: true }],
    ['POST /compatibility/subjects/a/versions/1', ADDRESS, 'error 40402'],
    ['POST /subjects/a/versions', ADDRESS, has({ id: 1 })],
    [
      'POST /compatibility/subjects/a/versions/1?verbose=true',
      { schema: record('Address', { city: 'string', zip: 'int' }) },
      {
        is_compatible: false,
        messages: [
          expect.stringMatching(/READER_FIELD_MISSING_DEFAULT_VALUE.*\/fields\/1/),
          '{oldSchemaVersion: 1}',
          `{oldSchema: '${ADDRESS.schema}'}`,
          "{validateFields: 'false', compatibility: 'BACKWARD'}",
        ],
      },
    ],
    ['POST /compatibility/subjects/a/versions', { schema: '{' }, 'error 42201'],
    ['POST /compatibility/subjects/a/versions?verbose=true', { schema: '{' }, has({ is_compatible: false })],
  ],
  'normalizing sorts references and removes repeated ones': [
    ['POST /subjects/x/versions', json('true'), has({ id: 1 })],
    ['POST /subjects/y/versions', json('false'), has({ id: 2 })],
    [
      'POST /subjects/a/versions?normalize=true',
      referringTo('y', 'x', 'y'),
      has({ id: 3, ...referringTo('x', 'y') }),
    ],
    ['POST /subjects/a?normalize=true', referringTo('y', 'x'), has({ id: 3 })],
    ['POST /subjects/a', referringTo('y', 'x'), 'error 40403'],
    ['POST /subjects/b/versions', referringTo('y', 'x'), has({ id: 4, ...referringTo('y', 'x') })],
    ['POST /subjects/b?normalize=true', referringTo('y', 'x'), has({ id: 4 })],
  ],
  'validateFields requires the imports of Protobuf types, but not of options': [
    ['POST /subjects/a/versions', proto('google.type.Date d = 1;'), has({ id: 1 })],
    ['PUT /config', { validateFields: true }, { validateFields: true }],
    ['POST /subjects/b/versions', proto('map<int32, google.type.Date> d = 1;'), 'error 42201'],
    ['POST /subjects/b/versions', proto('bool b = 1 [(confluent.field_meta).doc = "d"];'), has({ id: 2 })],
    [
      'POST /subjects/c/versions',
      {
        schemaType: 'PROTOBUF',
        schema: 'import "google/type/date.proto"; message M { optional google.type.Date d = 1; }',
      },
      has({ id: 3 }),
    ],
  ],
  'only the global context can have the mode FORWARD, which takes imports': [
    ['PUT /mode', { mode: 'FORWARD' }, 'error 42204'],
    ['PUT /mode/:.__GLOBAL:a', { mode: 'FORWARD' }, 'error 42204'],
    ['PUT /mode/:.__GLOBAL:', { mode: 'FORWARD' }, { mode: 'FORWARD' }],
    ['POST /subjects/a/versions', INT, 'error 42205'],
    ['POST /subjects/a/versions', { ...INT, id: 7 }, has({ id: 7 })],
  ],
  'an Avro schema with inlined references is found whatever the order of its properties': [
    ['POST /subjects/address/versions', ADDRESS, has({ id: 1 })],
    [
      'POST /subjects/a/versions',
      { ...person(), schema: person().schema.replace('{', '{"x":1,"y":2,') },
      has({ id: 2 }),
    ],
    ['POST /subjects/a', { schema: INLINED.replace('{', '{"y":2,"x":1,') }, has({ id: 2 })],
    ['POST /subjects/a', { schema: INLINED.replace('{', '{"y":1,"x":2,') }, 'error 40403'],
  ],
};

describe("Confluent's API", () => {
  test.each(Object.entries(SCENARIOS))('%s', async (_title, steps) => {
    await play(steps, () => new TestRegistry());
  });

  // The versions are int, then double; long reads the first and is read by the second.
  test.each([
    ['NONE', 'int long double string'],
    ['BACKWARD', 'double'],
    ['BACKWARD_TRANSITIVE', 'double'],
    ['FORWARD', 'int long double'],
    ['FORWARD_TRANSITIVE', 'int'],
    ['FULL', 'double'],
    ['FULL_TRANSITIVE', ''],
  ])('after int and double, %s accepts: %s', async (compatibility, expected) => {
    const registry = new TestRegistry();
    for (const schema of ['"int"', '"double"']) await registry.call('POST /subjects/a/versions', { schema });
    await registry.call('PUT /config', { compatibility });
    const accepted: string[] = [];
    for (const type of ['int', 'long', 'double', 'string']) {
      const { text } = await registry.send('POST /compatibility/subjects/a/versions', {
        schema: `"${type}"`,
      });
      if (JSON.parse(text).is_compatible) accepted.push(type);
    }
    expect(accepted.join(' ')).toBe(expected);
  });

  test('a setting is the default of validateNewSchemas', async () => {
    const dashed = { schema: '{"type":"record","name":"R","namespace":"my-db","fields":[]}' };
    const steps: Step[] = [
      ['POST /subjects/a/versions', dashed, has({ id: 1 })],
      ['PUT /config/b', { validateNewSchemas: true }, has({})],
      ['POST /subjects/b/versions', dashed, 'error 42201'],
    ];
    await play(steps, () => new TestRegistry([], { validatesNewSchemas: false }));
  });

  test('the settings choose the default level, strictness and whether modes change', async () => {
    const decimal = (digits: number) => ({
      schema: `{"type":"bytes","logicalType":"decimal","precision":${digits}}`,
    });
    const settings = { compatibilityLevel: 'FULL', isStrict: true, isModeMutable: false } as const;
    const steps: Step[] = [
      ['GET /config', { compatibilityLevel: 'FULL' }],
      ['POST /subjects/a/versions', decimal(9), has({ id: 1 })],
      ['POST /subjects/a/versions', decimal(10), 'error 40901'],
      ['PUT /mode', { mode: 'IMPORT' }, 'error 42205'],
    ];
    await play(steps, () => new TestRegistry([], settings));
  });

  test('media types are negotiated', async () => {
    const registry = new TestRegistry();
    const send = (headers: Record<string, string>) => registry.send('POST /', {}, headers);
    expect((await send({ accept: 'application/json' })).headers['content-type']).toBe('application/json');
    expect((await send({ accept: 'text/html' })).status).toBe(406);
    expect((await send({ 'content-type': 'text/plain' })).status).toBe(415);
  });

  test('a costly schema is parsed on the worker, a long list comes whole, and a record has a size limit', async () => {
    const registry = new TestRegistry();
    const padded = (length: number) => ({
      schema: JSON.stringify({ type: 'int', note: 'x'.repeat(length) }),
    });
    expect(await registry.call('POST /subjects/a/versions', padded(1_048_000))).toBe('error 42209');
    expect(registry.workerJobs).toBeGreaterThan(0);
    for (const subject of 'abc') await registry.call(`POST /subjects/${subject}/versions`, padded(140_000));
    expect(await registry.call('GET /schemas')).toHaveLength(3);
  });

  test.each([
    ['UTF-8', Buffer.from('\ufeff{"alias":"é"}')],
    ['UTF-16LE', Buffer.from('\ufeff{"alias":"é"}', 'utf16le')],
    ['UTF-16BE', Buffer.from('\ufeff{"alias":"é"}', 'utf16le').swap16()],
  ])('a body may be %s with a byte order mark', async (_encoding, body) => {
    expect(await new TestRegistry().call('PUT /config/a', body)).toEqual({ alias: 'é' });
  });

  test.each([
    ['{"alias":"b"}', { alias: 'b' }],
    ['{"alias"', 'error 400'],
    [`{"a":${'['.repeat(101)}${']'.repeat(101)}}`, 'error 413'],
  ])('large body %# is decoded on the worker', async (json, expected) => {
    const registry = new TestRegistry();
    expect(await registry.call('PUT /config/a', json + ' '.repeat(200_000))).toEqual(expected);
    expect(registry.workerJobs).toBe(1);
  });

  test('a schema that another registry printed differently keeps its id', async () => {
    const schema = '{"fields": [{"name": "city", "type": "string"}], "name": "Address", "type": "record"}';
    const log = [recordOf({ keytype: 'SCHEMA', subject: 'a', version: 1, magic: 1 }, { id: 7, schema })];
    expect(await new TestRegistry(log).call('POST /subjects/a/versions', ADDRESS)).toEqual(
      has({ id: 7, schema }),
    );
  });

  test('concurrent registrations on two brokers are checked against each other', async () => {
    const first = new TestRegistry();
    const second = new TestRegistry(first.store.log);
    const replies = await Promise.all([
      first.call('POST /subjects/a/versions', INT),
      second.call('POST /subjects/a/versions', STRING),
    ]);
    expect(replies).toEqual(expect.arrayContaining([has({ id: 1, version: 1 }), 'error 40901']));
    expect(compact(first.store.log)).toHaveLength(1);
  });

  test('without a writer, known schemas are served and nothing is reported missing', async () => {
    const registry = new TestRegistry();
    await registry.call('POST /subjects/a/versions', INT);
    registry.store.hasWriter = false;
    const steps: Step[] = [
      ['GET /schemas/ids/1', has(INT)],
      ['GET /subjects/a/versions/1', has(INT)],
      ['POST /subjects/a', INT, has({ id: 1 })],
      ['POST /subjects/a/versions', INT, has({ id: 1 })],
      ['GET /schemas/ids/2', 'error 50004'],
      ['GET /subjects/a/versions/latest', 'error 50004'],
      ['GET /subjects', 'error 50004'],
      ['GET /status/ready', 'error 50004'],
      ['POST /subjects/a', LONG, 'error 50004'],
      ['POST /subjects/a/versions', LONG, 'error 50004'],
    ];
    for (const [line, ...rest] of steps)
      expect([line, await registry.call(line, rest.at(-2))]).toEqual([line, rest.at(-1)]);
  });

  test('permissions filter lists, and cover aliases, references and other contexts', async () => {
    const allows = (_action: RegistryAction, subject: string | null) => subject?.startsWith('mine') ?? false;
    const setUp = new TestRegistry();
    await setUp.call('POST /subjects/address/versions', ADDRESS);
    for (const subject of ['hidden', 'mine', ':.c:mine-too'])
      await setUp.call(`POST /subjects/${subject}/versions`, STRING);
    await setUp.call('PUT /config/mine-alias', { alias: 'address' });
    const steps: Step[] = [
      ['GET /subjects', ['mine']],
      ['GET /contexts', ['.']],
      ['GET /schemas', [has({ subject: 'mine' })]],
      ['GET /schemas/ids/1', 'error 40301'],
      ['GET /schemas/ids/2?subject=hidden', has({ subject: 'mine' })],
      ['GET /schemas/ids/2/subjects', ['mine']],
      [`GET /schemas/guids/${STRING_GUID}/ids`, [{ context: '.', id: 2 }]],
      ['GET /subjects/mine-alias/versions/1', 'error 40301'],
      ['GET /subjects/mine-too/versions/1', 'error 40401'],
      ['POST /subjects/mine-new/versions', person(), 'error 40301'],
      ['PUT /mode/mine', { mode: 'READWRITE' }, { mode: 'READWRITE' }],
      ['PUT /mode/mine?force=true', { mode: 'IMPORT' }, 'error 40301'],
      ['GET /apis/registry/v3/ids/globalIds/1', expect.stringMatching(/^status 403/)],
    ];
    await play(steps, () =>
      Object.assign(new TestRegistry(setUp.store.log), { access: { may: allows, sees: allows } }),
    );
  });

  test('every route with a subject or a write checks a permission', async () => {
    const registry = Object.assign(new TestRegistry(), { access: { may: () => false, sees: () => false } });
    const guarded = routes.filter(
      ({ method, path }) => /:subject|^\/(config|mode)/.test(path) || method === 'DELETE',
    );
    for (const { method, path } of guarded)
      expect([path, await registry.call(`${method} ${path.replace(/:\w+/g, '1')}`, INT)]).toEqual([
        path,
        'error 40301',
      ]);
  });

  test('the OpenAPI description lists the routes and parameters of the route table', () => {
    type Operation = { parameters?: { $ref: string }[] };
    const { paths, components } = parse(readFileSync('docs/guides/registry.openapi.yaml', 'utf8'));
    const described = Object.entries<Record<string, Operation>>(paths).flatMap(([path, operations]) =>
      Object.entries(operations).map(([method, { parameters = [] }]) => {
        const all = parameters.map(({ $ref }) => components.parameters[$ref.split('/').at(-1)!]);
        return `${method.toUpperCase()} ${path} ${all.map((each) => `${each.in}:${each.name}`).sort()}`;
      }),
    );
    const served = routes.map(({ method, path, query }) => {
      const all = [
        ...(path.match(/:\w+/g) ?? []).map((name) => `path${name}`),
        ...query.map((name) => `query:${name}`),
      ];
      return `${method} ${path.replace(/:(\w+)/g, '{$1}')} ${all.sort()}`;
    });
    expect(described.sort()).toEqual(served.sort());
  });
});

describe("Apicurio's API", () => {
  const V3 = '/apis/registry/v3';
  const CREATE = `POST ${V3}/groups/g/artifacts?ifExists=FIND_OR_CREATE_VERSION`;
  const artifact = (
    artifactId: string,
    content: string,
    artifactType = 'AVRO',
    references: object[] = [],
  ) => ({
    artifactId,
    artifactType,
    firstVersion: { content: { content, references } },
  });
  const created = (fields: object) => has({ version: has(fields) });
  const fails = (status: number, name: string) => expect.stringMatching(`^status ${status} .*"${name}"`);

  test('version 3 creates, finds and serves the schemas of subjects', async () => {
    const address = { name: 'Address', groupId: 'g', artifactId: 'address', version: '1' };
    const connect = '{"type":"struct","fields":[]}';
    const steps: Step[] = [
      [
        CREATE,
        artifact('address', ADDRESS.schema),
        created({ groupId: 'g', globalId: 1, contentId: 1, version: '1' }),
      ],
      [CREATE, artifact('person', person().schema, 'AVRO', [address]), created({ contentId: 2 })],
      [
        CREATE,
        artifact('person', person().schema, 'AVRO', [address]),
        created({ contentId: 2, version: '1' }),
      ],
      [CREATE, artifact('person', '"int"'), fails(409, 'RuleViolationException')],
      [CREATE, artifact('other', '<a/>', 'XML'), fails(400, 'BadRequestException')],
      [
        `POST ${V3}/groups/g/artifacts`,
        artifact('person', '"int"'),
        fails(409, 'ArtifactAlreadyExistsException'),
      ],
      [`POST ${V3}/groups/default/artifacts`, artifact(':.c:a', '"int"'), fails(400, 'BadRequestException')],
      ['GET /subjects', ['g:address', 'g:person']],
      [`GET ${V3}/ids/contentIds/2/`, JSON.parse(person().schema)],
      [`GET ${V3}/ids/globalIds/2?references=DEREFERENCE`, JSON.parse(INLINED)],
      [
        `GET ${V3}/ids/contentIds/2/references`,
        [{ ...address, groupId: 'default', artifactId: 'g:address' }],
      ],
      [`GET ${V3}/groups/default/artifacts/g%3Aaddress/versions/1/content`, JSON.parse(ADDRESS.schema)],
      [
        `GET ${V3}/groups/g/artifacts/person/versions/branch%3Dlatest`,
        has({ globalId: 2, artifactType: 'AVRO' }),
      ],
      [`GET ${V3}/groups/g/artifacts/person/versions`, { count: 1, versions: [has({ version: '1' })] }],
      [`GET ${V3}/groups/g/artifacts/none/versions/1`, fails(404, 'ArtifactNotFoundException')],
      [
        `POST ${V3}/search/versions?groupId=g&artifactId=person`,
        INLINED,
        { count: 1, versions: [has({ globalId: 2 })] },
      ],
      [`POST ${V3}/search/versions?groupId=g&artifactId=person`, person().schema, has({ count: 1 })],
      [`POST ${V3}/search/versions?groupId=g&artifactId=person`, '"int"', { count: 0, versions: [] }],
      [CREATE, artifact('connect', connect, 'KCONNECT'), created({ contentId: 3, artifactType: 'KCONNECT' })],
      [`GET ${V3}/ids/contentIds/3`, JSON.parse(connect)],
    ];
    await play(steps, () => new TestRegistry());
  });

  test('version 2 takes the artifact from headers, and the schema bare or in an envelope', async () => {
    const registry = new TestRegistry();
    const base = '/apis/registry/v2/groups/default/artifacts';
    const create = async (id: string, body: unknown, headers = {}) => {
      const all = { 'x-registry-artifactid': id, 'x-registry-artifacttype': 'AVRO', ...headers };
      return JSON.parse((await registry.send(`POST ${base}?ifExists=RETURN_OR_UPDATE`, body, all)).text);
    };
    expect(await create('address', ADDRESS.schema)).toEqual(
      has({ id: 'address', globalId: 1, version: '1' }),
    );
    const envelope = {
      content: person().schema,
      references: [{ name: 'Address', artifactId: 'address', version: '1' }],
    };
    const extended = { 'content-type': 'application/create.extended+json' };
    expect(await create('person', envelope, extended)).toEqual(has({ globalId: 2 }));
    expect(await create('other', '"int"', { 'x-registry-version': '1.0' })).toEqual(has({ error_code: 400 }));
    expect(await registry.call(`POST ${base}/person/meta?canonical=true`, INLINED)).toEqual(
      has({ globalId: 2 }),
    );
    expect(await registry.call(`GET ${base}/person/meta`)).toEqual(has({ contentId: 2, type: 'AVRO' }));
    expect(await registry.call('GET /apis/registry/v2/ids/globalIds/2?dereference=true')).toEqual(
      JSON.parse(INLINED),
    );
  });
});

test('errors name the assumed schema type, the media types and the missing ACL', async () => {
  const registry = new TestRegistry();
  const send = async (headers = {}) =>
    (await registry.send('POST /subjects/a/versions', { schema: 'x' }, headers)).text;
  expect(await send()).toContain('the type is AVRO');
  expect(await send({ 'content-type': 'text/plain' })).toContain('application/json');
  registry.access = { principal: 'User:bob', may: () => false, sees: () => false };
  expect(await send()).toMatch(/User:bob lacks .* needs Write on the topic/);
});
