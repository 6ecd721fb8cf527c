import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { RegistryClient } from '../../../../../src/client/registry/registry-client';
import { PARSED_BYTES_PER_STEP } from '../../../../../src/schema/loaded-schema';
import { RemoteSchemas } from '../../../../../src/services/standalone/proxy/remote-schemas';

const SCHEMA = '"int"';
let requestCount = 0;
let client: RegistryClient;

const registry = createServer(({ url }, response) => {
  requestCount++;
  if (/\/(?:1|known)\b/.test(url!)) response.end(JSON.stringify({ schema: SCHEMA, guid: 'known' }));
  else response.writeHead(404).end('{"error_code":40403,"message":"Schema not found"}');
});

beforeAll(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  const urls = [new URL(`http://127.0.0.1:${(registry.address() as AddressInfo).port}`)];
  client = new RegistryClient({ urls, authorization: null, tls: null, timeoutMs: 30_000 });
});
afterAll(async () => {
  registry.closeAllConnections();
  await once(registry.close(), 'close');
});

test('a schema is found by its id or GUID, and an unknown one is null', async () => {
  const schemas = new RemoteSchemas(client, 0);
  const found = { guid: 'known', parsed: { type: 'AVRO' } };
  expect(
    await Promise.all([
      schemas.byId(1, 's'),
      schemas.byGuid('known'),
      schemas.byId(2, 's'),
      schemas.byGuid('other'),
    ]),
  ).toMatchObject([{ id: 1, ...found }, { id: -1, ...found }, null, null]);
});

test.each([
  [0, 1],
  [1, 2],
])('if the cache lacks %d bytes for a schema, two look-ups take %d requests', async (lackBytes, expected) => {
  const { steps } = (await new RemoteSchemas(client, 0).byId(1, 's'))!.parsed;
  const schemas = new RemoteSchemas(
    client,
    1_000 + SCHEMA.length + PARSED_BYTES_PER_STEP * steps - lackBytes,
  );
  requestCount = 0;
  for (const subject of ['a', 'b']) await schemas.byId(1, subject);
  expect(requestCount).toBe(expected);
});
