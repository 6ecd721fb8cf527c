/**
 * Sequences of requests to the schema registry. No request may fail with an exception, an id may never stand for two
 * schemas, and a restart after compaction must give the same state.
 */
import assert from 'node:assert/strict';
import { routes } from '../../../src/services/registry/api/routes';
import { v2Routes } from '../../../src/services/registry/apicurio/v2';
import { v3Routes } from '../../../src/services/registry/apicurio/v3';
import type { SeededRandom } from '../../sim/random';
import {
  compact,
  describeState,
  MemoryStore,
  TestRegistry,
} from '../../src/services/registry/support/memory-store';
import { mutatedJson } from './json';
import type { FuzzTarget } from './target';
import { oddText } from './text';

interface Request {
  readonly line: string;
  readonly body: string;
}

const SUBJECTS = ['a', 'a', 'b', ':.c:a', ':.c:', ':.:b', ':.::.:a', '__proto__', ':.__GLOBAL:'];
const PARAMS: Readonly<Record<string, readonly string[]>> = {
  subject: SUBJECTS,
  artifact: SUBJECTS,
  artifactId: SUBJECTS,
  subjectPrefix: ['', 'a', ':*:', ':.c', ':.c:'],
  version: ['1', '1', '2', 'latest', '-1', '0', '2147483648'],
  id: ['1', '2', '3', '-1'],
  group: ['default', 'g'],
  context: ['.c', 'c', '.', 'a:b'],
  format: ['resolved', 'serialized', 'ignore_extensions'],
  references: ['DEREFERENCE'],
  ifExists: ['UPDATE', 'RETURN', 'CREATE_VERSION'],
  offset: ['0', '1', '-1'],
  limit: ['0', '1'],
};

const record = (name: string, type: string) =>
  `{"type":"record","name":"${name}","fields":[{"name":"f","type":${type}}]}`;
const SCHEMAS = [
  '"int"',
  '"long"',
  '"string"',
  '{}',
  record('R', '"int"'),
  record('S', '"R"'),
  'message M { optional int32 f = 1; }',
];
const METADATA = [
  {},
  { properties: { 'confluent:reserved': 'f', 1: 'x' }, tags: { f: ['PII'] } },
  { tags: { f: null } },
];
const RULE_SETS = [{}, { domainRules: [{ name: 'r', type: 'CEL' }] }, { migrationRules: [null] }];
const CHOICES = {
  schema: SCHEMAS,
  schemaType: ['AVRO', 'JSON', 'PROTOBUF'],
  references: SUBJECTS.flatMap((subject) => [1, -1].map((version) => [{ name: 'R', subject, version }])),
  metadata: METADATA,
  ruleSet: RULE_SETS,
  id: [0, 1, 2, 2 ** 31 - 1],
  version: [-1, 1, 2, 5, 2 ** 31 - 1],
  alias: SUBJECTS,
  normalize: [true],
  validateFields: [true],
  compatibilityGroup: ['1'],
  defaultMetadata: METADATA,
  overrideRuleSet: RULE_SETS,
};

const ROUTES = [
  ...routes,
  ...v2Routes.map((route) => ({ ...route, path: `/apis/registry/v2${route.path}` })),
  ...v3Routes.map((route) => ({ ...route, path: `/apis/registry/v3${route.path}` })),
];
const WRITES = routes.filter(({ method }) => method === 'PUT' || method === 'DELETE');
const REGISTER = routes.filter(
  ({ method, path }) => method === 'POST' && path === '/subjects/:subject/versions',
);

function generateRequest(random: SeededRandom): Request {
  const { method, path, query } = random.pick(random.pick([ROUTES, WRITES, REGISTER]));
  const value = (name: string) =>
    encodeURIComponent(
      random.chance(0.03) ? Buffer.from(oddText(random)).toString() : random.pick(PARAMS[name] ?? ['true']),
    );
  const parameters = query.filter(() => random.chance(0.35)).map((name) => `${name}=${value(name)}`);
  const prefix = random.chance(0.05) ? `/contexts/${value('context')}` : '';
  const schema = random.pick(SCHEMAS);
  const fields = {
    schema,
    mode: random.pick(['IMPORT', 'READWRITE', 'READWRITE', 'READONLY']),
    compatibility: random.pick(['NONE', 'NONE', 'FULL_TRANSITIVE']),
    artifactId: random.pick(SUBJECTS),
    firstVersion: { content: { content: schema } },
  };
  return {
    line: `${method} ${prefix}${path.replace(/:(\w+)/g, (_, name) => value(name))}?${parameters.join('&')}`,
    body: mutatedJson(random, fields, CHOICES, random.below(4)),
  };
}

export function createTarget(): FuzzTarget<readonly Request[]> {
  return {
    countShare: 0.1,
    generate: (random) => Array.from({ length: 40 }, () => generateRequest(random)),
    async run(requests) {
      let registry = new TestRegistry();
      const guids = new Map<string, string>();
      for (const [index, { line, body }] of requests.entries()) {
        const { status, text } = await registry.send(line, body);
        assert.ok(status < 500, `${line}: ${text}`);
        const { state, log } = registry.store;
        for (const { schema } of [...state.subjects()].flatMap((subject) => state.versions(subject))) {
          const id = `${schema.id} in ${schema.context}`;
          // An import may reuse an erased id on purpose.
          assert.ok(
            (guids.get(id) ?? schema.guid) === schema.guid || body.includes('"id"'),
            `id ${id} was issued twice`,
          );
          guids.set(id, schema.guid);
        }
        assert.equal(state.skippedRecords, 0);
        if (index % 8 !== 7) continue;
        assert.deepEqual(describeState(new MemoryStore(compact(log)).state), describeState(state));
        registry = registry.restartedWith(compact(log));
      }
      return guids.size > 0 ? 'accepted' : 'malformed';
    },
  };
}
