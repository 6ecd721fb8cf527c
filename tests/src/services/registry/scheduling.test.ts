// When the registry queues, repeats, caches and pauses its work.
import { BACKGROUND_STEPS } from '../../../../src/schema/budget';
import { SchemaLoader } from '../../../../src/schema/formats/loader';
import { FULL_ACCESS } from '../../../../src/services/registry/access';
import { createApiHandler } from '../../../../src/services/registry/api/handler';
import { runJob } from '../../../../src/services/registry/job';
import { Registry } from '../../../../src/services/registry/registry';
import { DEFAULT_SETTINGS } from '../../../../src/services/registry/settings';
import { costlySchema } from '../../../support/costly-schema';
import { MemoryStore, recordOf, TestRegistry } from './support/memory-store';

function start(beforeWrite: (store: MemoryStore, count: number) => unknown = () => {}, writeMs = 0) {
  const store = new MemoryStore([recordOf({ keytype: 'CONFIG' }, { compatibilityLevel: 'NONE' })]);
  const counts = { turns: 0, jobs: 0, writes: 0 };
  const registry = new Registry({
    cacheBytes: 64 << 20,
    store: {
      state: store.state,
      catchUp: () => store.catchUp(),
      async write(command) {
        await beforeWrite(store, ++counts.writes);
        return store.write(command);
      },
    },
    settings: DEFAULT_SETTINGS,
    runTask: new TestRegistry().registry.runTask,
    loader: new SchemaLoader(async () => void counts.turns++),
    nowMs: () => counts.writes * writeMs,
    runOnWorker(job) {
      counts.jobs++;
      return runJob(job, BACKGROUND_STEPS);
    },
  });
  const handle = createApiHandler(registry, { clusterId: () => 'c' });
  const send = (target: string, body = '') =>
    handle({
      method: body ? 'POST' : 'GET',
      target,
      headers: { accept: ['text/html', 'application/json'], 'x-registry-artifactid': 'a' },
      body: async () => Buffer.from(body),
      access: FULL_ACCESS,
    });
  return { counts, registry, send, store };
}

const stored = (version: number, schema: string) =>
  recordOf({ keytype: 'SCHEMA', subject: 'a', version }, { id: version, schema });

test('registrations of one subject wait for each other, so that none is checked twice', async () => {
  const { counts, registry } = start(() => new Promise((resolve) => setImmediate(resolve)));
  const register = (type: string) => registry.register('a', { schema: `"${type}"` });
  const versions = await Promise.all([
    register('int').then(() => register('float')),
    register('long'),
    register('bytes'),
  ]);
  expect([versions.map(({ version }) => version), counts.writes]).toEqual([[4, 2, 3], 4]);
});

test.each([
  [0, 100, 'each of 100 attempts'],
  [5_000, 2, 'more than 10000 ms'],
])(
  'a registration that is always overtaken by writes of %i ms ends after %i attempts',
  async (writeMs, attempts, message) => {
    const { counts, registry } = start(
      ({ log }, count) => log.push(recordOf({ keytype: 'CONFIG' }, { compatibilityGroup: count })),
      writeMs,
    );
    await expect(registry.register('a', { schema: '"int"' })).rejects.toThrow(message);
    expect(counts.writes).toBe(attempts);
  },
);

test.each([
  [16 << 10, 0, 0],
  [(16 << 10) + 1, 1, 0],
  [192 << 10, 1, 0],
  [(192 << 10) + 1, 1, 1],
])('a body of %i bytes takes %i more turns and %i jobs', async (length, turns, jobs) => {
  const { counts, send } = start();
  await send('/subjects/a', '{}'.padEnd(length));
  expect(counts).toMatchObject({ turns, jobs });
});

test('a schema above 64 KiB takes one more turn', async () => {
  const turns = [];
  for (const length of [65_536, 65_537]) {
    const { counts, registry } = start();
    await registry.register('a', { schemaType: 'JSON', schema: `{"title":"${'x'.repeat(length - 12)}"}` });
    turns.push(counts.turns);
  }
  expect(turns[1]! - turns[0]!).toBe(1);
});

test('a costly schema is printed once, and not at all if it has nothing to resolve', async () => {
  const { counts, registry } = start();
  const base = await registry.register('base', { schema: costlySchema('R', 1_500) });
  const user = await registry.register('user', {
    schema: '["R"]',
    references: [{ name: 'R', subject: 'base', version: 1 }],
  });
  Object.assign(counts, { jobs: 0, turns: 0 });
  for (const { schema } of [base, user, user]) await registry.print(schema, 'resolved');
  expect(counts).toMatchObject({ jobs: 1, turns: 1 });
});

test.each(['/subjects/a/versions', '/apis/registry/v2/groups/default/artifacts'])(
  '%s passes on an unexpected error',
  async (target) => {
    const { send } = start(() => Promise.reject(new TypeError('bug')));
    await expect(send(target, '{"type":"int","schema":"\\"int\\""}')).rejects.toThrow('bug');
  },
);

test.each([
  ['/schemas?limit=1001', 1_000, 2],
  ['/apis/registry/v3/groups/default/artifacts/a/versions', 20, 1],
  ['/apis/registry/v3/groups/default/artifacts/a/versions?limit=21', 21, 1],
])('%s lists %i of 1,001 versions in %i pieces', async (target, count, pieceCount) => {
  const { send, store } = start();
  store.log.push(...Array.from({ length: 1_001 }, (_, at) => stored(at + 1, 'x'.repeat(200))));
  const pieces = [...(await send(target)).body];
  const json = JSON.parse(pieces.join(''));
  expect([(json.versions ?? json).length, pieces.length]).toEqual([count, pieceCount]);
});

test.each([
  ['a', 'a 2'],
  ['b', 'b 1'],
  ['', 'a 1'],
  ['other', 'a 1'],
])('an id with the subject "%s" is found as %s', async (name, expected) => {
  const holders = [
    ['a', 1],
    ['a', 2],
    ['b', 1],
  ].map(([subject, version]) =>
    recordOf({ keytype: 'SCHEMA', subject, version }, { id: 1, schema: '"int"' }),
  );
  const { subject, version } = JSON.parse(
    (await new TestRegistry(holders).send(`GET /schemas/ids/1?subject=${name}`)).text,
  );
  expect(`${subject} ${version}`).toBe(expected);
});
