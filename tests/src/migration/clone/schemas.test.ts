import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buildBatch, CompressionCode } from '../../../../protocol/batch';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { Broker, type SchemaSeed } from '../../../../src/embedded';
import { NamedSchemas } from '../../../../src/migration/clone/schemas';
import { frame } from '../../../../src/schema/framing';

const BATCH_BYTES = 100_000;

let broker: Broker;
let registry: RegistryClient;

beforeAll(async () => {
  const schema = (id: number, subject: string, more = {}) => ({
    id,
    subject,
    schemaType: 'JSON' as const,
    schema: `{"title":"${id}"}`,
    ...more,
  });
  const references = [{ name: 'base.json', subject: 'base', version: 1 }];
  broker = await Broker.start({
    registry: true,
    seed: [schema(1, 'base'), schema(2, 't-value'), schema(3, 't-value', { references }), schema(4, 'other')],
  });
  registry = new RegistryClient({
    urls: [new URL(broker.registryUrl!)],
    authorization: null,
    tls: null,
    timeoutMs: 30_000,
  });
  await fetch(`${broker.registryUrl}/subjects/other`, { method: 'DELETE' });
});
afterAll(() => broker.stop());

const framed = (...ids: number[]): Buffer[] => ids.map((id) => frame(id, null, Buffer.from('{"a":"text"}')));
const long = (number: number): Buffer => Buffer.from([0, 0, 0, 0, 0, 0, 0, number]);

test.each<[string, 'key' | 'value', Buffer[], number[], RegExp]>([
  ['versions in ascending order, after their references', 'value', framed(3, 2, 3), [2, 1, 3], /^$/],
  ['a referenced schema once', 'value', framed(1, 3), [1, 3], /^$/],
  [
    "the known schemas of Apicurio's envelopes",
    'value',
    [2, 99].map((id) => Buffer.from(`{"schemaId":${id},"payload":{}}`)),
    [2],
    /^$/,
  ],
  ['a soft-deleted schema', 'key', framed(4), [4], /^$/],
  ['nothing for long keys', 'key', [long(1), Buffer.from([0, 0, 0, 0, 9, 0, 0, 0])], [], /^$/],
  ['nothing for unknown ids', 'key', framed(5, 6, 7, 8, 9, 10), [], /^The keys of t seem .*: 5, 6, 7, 8, 9$/],
  [
    'nothing for 1,001 different ids',
    'value',
    framed(...Array.from({ length: 1_001 }, (_, at) => at + 1)),
    [],
    /^The values of t begin with more than 1000/,
  ],
])('a clone gets %s', async (_title, side, payloads, ids, warning) => {
  const warnings: string[] = [];
  const schemas = new NamedSchemas(registry, (message) => warnings.push(message), BATCH_BYTES);
  for (const payload of payloads)
    schemas.scan('t', buildBatch({ records: [{ timestamp: 0, key: null, value: null, [side]: payload }] }));
  schemas.scan(
    't',
    buildBatch({ isControl: true, records: [{ timestamp: 0, key: null, value: framed(99)[0]! }] }),
  );
  expect(await schemas.seeds()).toMatchObject(ids.map((id) => ({ id, schema: `{"title":"${id}"}` })));
  expect(warnings.join()).toMatch(warning);
});

test('a batch that does not fit into the memory is refused with advice', () => {
  const records = [{ timestamp: 0, key: null, value: Buffer.alloc(BATCH_BYTES) }];
  const schemas = new NamedSchemas(registry, () => {}, BATCH_BYTES);
  expect(() => schemas.scan('t', buildBatch({ records, compression: CompressionCode.gzip }))).toThrow(
    /^A batch of t decompresses to more than 100000 bytes.*more memory/,
  );
});

test('seeded versions keep their ids, GUIDs, metadata and deletions, also when they are seeded again', async () => {
  const owned = (owner: string) => ({ metadata: { properties: { owner } } });
  const references = [{ name: 'gone', subject: 'u-value', version: 4 }];
  const versions = [owned('shop'), owned('billing'), {}, owned('gone'), { references }];
  await registry.request('PUT', '/mode/u-value', {}, { mode: 'IMPORT' }, () => true);
  const schemas = new NamedSchemas(registry, () => {}, BATCH_BYTES);
  for (const [at, fields] of versions.entries()) {
    const version = { schemaType: 'JSON' as const, schema: '{}', id: 2_001 + at, version: 1 + at, ...fields };
    await registry.register('u-value', version);
    schemas.scan('u', buildBatch({ records: [{ timestamp: 0, key: null, value: framed(version.id)[0]! }] }));
  }
  for (const version of [5, 4]) await registry.deleteVersion('u-value', version);
  const listOf = ({ registryUrl }: Broker) =>
    Promise.all(
      ['latest', ...versions.map((_, at) => `${1 + at}?deleted=true`)].map(async (path) => ({
        ...((await (await fetch(`${registryUrl}/subjects/u-value/versions/${path}`)).json()) as object),
        ts: null,
      })),
    );
  const expected = await listOf(broker);
  expect(expected).toMatchObject([3, 1, 2, 3, 4, 5].map((version) => ({ version, deleted: version > 3 })));
  const seed = (await schemas.seeds()) as SchemaSeed[];
  const seeded = await Broker.start({ registry: true, seed: [...seed, ...seed] });
  expect(await listOf(seeded).finally(() => seeded.stop())).toEqual(expected);
});

describe("with another vendor's registry, in which every id is version 1 of one subject", () => {
  const paths: string[] = [];
  let fields: object;
  const server = createServer(({ url }, response) => {
    const path = url!.split('?')[0]!;
    const version = { subject: 's', version: 1 };
    paths.push(path);
    if (!url!.includes('deleted=true')) response.statusCode = 404;
    response.end(
      JSON.stringify(
        path.endsWith('/versions')
          ? [version]
          : { ...version, id: 1, schema: '{}', deleted: false, ...fields },
      ),
    );
  });
  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => server.close().closeAllConnections());

  function seedsOf(record: object, more = {}) {
    const urls = [new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)];
    const client = new RegistryClient({ urls, authorization: null, tls: null, timeoutMs: 30_000 });
    const schemas = new NamedSchemas(client, () => {}, BATCH_BYTES);
    fields = more;
    paths.length = 0;
    schemas.scan('t', buildBatch({ records: [{ timestamp: 0, key: null, value: null, ...record }] }));
    return schemas.seeds();
  }

  const rules = { metadata: { properties: { a: 'b' } }, ruleSet: { domainRules: [] } };
  const cycle = { references: [{ name: 'self', subject: 's', version: 1 }] };
  test.each([
    [{ metadata: null, ruleSet: null }, {}],
    [rules, rules],
    [cycle, cycle],
  ])('a version with %j is fetched once, and saved with %j', async (more, saved) => {
    const seeds = await seedsOf({ value: framed(1)[0] }, more);
    expect(seeds).toEqual([{ id: 1, subject: 's', version: 1, schema: '{}', references: [], ...saved }]);
    expect(paths).toEqual(['/schemas/ids/1/versions', '/subjects/s/versions/1']);
  });

  test('a version that is returned only on request is saved as deleted', async () => {
    expect(await seedsOf({ value: framed(1)[0] }, { deleted: undefined })).toMatchObject([{ deleted: true }]);
  });

  test.each(['key', 'value'])(
    'a header names the schema of an empty %s, but not of a null one',
    async (side) => {
      const headers = [{ key: `__${side}_schema_id`, value: frame(1, null, Buffer.alloc(0)) }];
      expect(await seedsOf({ headers, [side]: Buffer.alloc(0) })).toHaveLength(1);
      expect(await seedsOf({ headers })).toEqual([]);
    },
  );

  test.each(['key', 'value'])('a %s of eight bytes gets a schema that the registry has', async (side) => {
    expect(await seedsOf({ [side]: frame(1, null, Buffer.from('abc')) })).toHaveLength(1);
  });
});
