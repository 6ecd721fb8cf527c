/**
 * Logs of `_schemas` in the spellings of several registries, with damaged records. The registry must serve whatever it
 * loaded, and a subject that it erases must not return after compaction.
 */
import assert from 'node:assert/strict';
import type { SeededRandom } from '../../sim/random';
import {
  compact,
  MemoryStore,
  recordOf,
  TestRegistry,
} from '../../src/services/registry/support/memory-store';
import { mutatedJson } from './json';
import type { FuzzTarget } from './target';

type TextRecord = readonly [key: string, value: string | null];

const SUBJECTS = ['a', 'b', ':.c:a', ':.:a'];
const KEY_TYPES = [
  'SCHEMA',
  'SCHEMA',
  'SCHEMA',
  'CONFIG',
  'MODE',
  'DELETE_SUBJECT',
  'CLEAR_SUBJECT',
  'CONTEXT',
  'NOOP',
];
const CHOICES = {
  schemaType: ['AVRO', 'JSON', 'PROTOBUF'],
  references: SUBJECTS.map((subject) => [{ name: 'R', subject, version: 1 }]),
  metadata: [{ properties: { a: 'b' } }, { sensitive: [1] }],
  ruleSet: [{ domainRules: [{}] }],
  md5: ['AAAAAAAAAAAAAAAAAAAAAA=='],
  ts: [-1, 2 ** 53 - 1],
  alias: SUBJECTS,
  maxIds: [{ '.': 9 }, { '.c': -1 }],
};

function generateRecord(random: SeededRandom, offset: number): TextRecord {
  const [subject, version, id] = [random.pick(SUBJECTS), random.between(1, 3), random.between(1, 4)];
  const key = Object.entries({ keytype: random.pick(KEY_TYPES), subject, version, magic: 1 });
  const spelled = Object.fromEntries(random.chance(0.2) ? key.reverse() : key);
  if (random.chance(0.2)) spelled.seq = offset - random.below(2);
  const schema = ['"int"', '"long"', '"R"', '{'][random.chance(0.9) ? id - 1 : 0];
  const value = {
    subject,
    version,
    id,
    schema,
    deleted: random.chance(0.2),
    mode: 'READWRITE',
    compatibilityLevel: 'FULL',
  };
  return [
    mutatedJson(random, spelled, { context: ['.c'] }, Number(random.chance(0.15))),
    random.chance(0.15) ? null : mutatedJson(random, value, CHOICES, random.below(3)),
  ];
}

export function createTarget(): FuzzTarget<readonly TextRecord[]> {
  return {
    countShare: 0.2,
    generate: (random) =>
      Array.from({ length: random.between(1, 20) }, (_, offset) => generateRecord(random, offset)),
    async run(records) {
      const registry = new TestRegistry(records.map(([key, value]) => recordOf(key, value)));
      const { state, log } = registry.store;
      const send = async (line: string, body?: object) => {
        const { status, text } = await registry.send(line, body);
        assert.ok(status < 500, `${line}: ${text}`);
      };
      const outcome = state.counts.schemas > 0 ? 'accepted' : 'malformed';
      await send('GET /schemas?subjectPrefix=:*:&deleted=true&aliases=true');
      await send('GET /schemas/ids/3?format=resolved');
      await send('GET /apis/registry/v3/groups/default/artifacts/a/versions');
      await send('POST /subjects/a/versions', { schema: '"double"' });
      const versions = state.versions('a').map(({ version }) => version);
      await send('DELETE /subjects/a');
      await send('DELETE /subjects/a?permanent=true');
      if (versions.length === 0 || state.versions('a').length > 0) return outcome;
      const restarted = new MemoryStore(compact(log)).state;
      assert.deepEqual(
        versions.filter((version) => restarted.version('a', version) !== null),
        [],
      );
      assert.ok(restarted.maxId('.') >= state.maxId('.'));
      return outcome;
    },
  };
}
