import { buildBatch } from '../../../../protocol/batch';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { Broker } from '../../../../src/embedded';
import { NamedSchemas } from '../../../../src/migration/clone/schemas';
import { frame } from '../../../../src/schema/framing';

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
  const schemas = new NamedSchemas(registry, (message) => warnings.push(message));
  for (const payload of payloads)
    schemas.scan('t', buildBatch({ records: [{ timestamp: 0, key: null, value: null, [side]: payload }] }));
  schemas.scan(
    't',
    buildBatch({ isControl: true, records: [{ timestamp: 0, key: null, value: framed(99)[0]! }] }),
  );
  expect(await schemas.seeds()).toMatchObject(ids.map((id) => ({ id, schema: `{"title":"${id}"}` })));
  expect(warnings.join()).toMatch(warning);
});
