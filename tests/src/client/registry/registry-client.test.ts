// The registry client against HTTP servers that respond as each test says.
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { RegistrySchemas } from '../../../../src/client/registry/registry-schemas';
import { registryOptions } from '../../../../src/client/registry/registry-settings';
import { Budget } from '../../../../src/schema/budget';

const servers: Server[] = [];
const clients: RegistryClient[] = [];

afterEach(() => {
  for (const client of clients.splice(0)) client.close();
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function connect(
  url: string,
  settings: Record<string, string> = {},
  timeoutMs = 60_000,
): Promise<RegistryClient> {
  const all = new Map(Object.entries({ 'schema.registry.url': url, ...settings }));
  clients.push(new RegistryClient(await registryOptions(all, timeoutMs)));
  return clients.at(-1)!;
}

test.each([
  ['a:p%40@', {}, 'Basic YTpwQA=='],
  ['', { 'basic.auth.user.info': 'a:p@' }, 'Basic YTpwQA=='],
  ['', { 'schema.registry.bearer.auth.token': 't' }, 'Bearer t'],
])(
  'sends the credentials of %j and %j, below the path of the URL',
  async (userInfo, settings, authorization) => {
    const address = await serve(({ headers, url }, response) =>
      response.end(JSON.stringify([headers.authorization, url])),
    );
    const client = await connect(`http://${userInfo}${address}/api/`, settings);
    expect(await client.subjects({ subjectPrefix: 'a&b', deleted: false })).toEqual([
      authorization,
      '/api/subjects?subjectPrefix=a%26b',
    ]);
  },
);

test.each([
  [{ 'schema.registry.url': 'ftp://a:secret@b' }, /^The address of the schema registry is invalid: [^@]*$/],
  [{ 'basic.auth.credentials.source': 'SASL_INHERIT' }, /SASL_INHERIT is not supported/],
  [{ 'basic.auth.user.info': 'a:b', 'bearer.auth.token': 't' }, /not both/],
])('rejects the settings %j', async (settings, message) => {
  await expect(connect('127.0.0.1', settings)).rejects.toThrow(message);
});

test.each([
  [
    404,
    '{"error_code":40401,"message":"No subject"}',
    { errorCode: 40401, message: 'No subject (registry error 40401)' },
  ],
  [401, '<html>', { errorCode: 401, message: expect.stringContaining('denies access') }],
  [200, '{}', { status: 0, message: expect.stringContaining('does not respond like a schema registry') }],
])('status %d with %s is an error', async (status, body, error) => {
  const client = await connect(await serve((_, response) => response.writeHead(status).end(body)));
  await expect(client.subjects()).rejects.toMatchObject(error);
});

test('a broken connection sends a read to the next address, but not a deletion', async () => {
  const broken = await serve(({ socket }) => socket.destroy());
  const client = await connect(`${broken},${await serve((_, response) => response.end('[1]'))}`);
  await expect(client.deleteSubject('s')).rejects.toThrow(
    `Cannot reach the schema registry at http://${broken}`,
  );
  expect(await client.versions('s')).toEqual([1]);
});

test('a response that does not end times out', async () => {
  const client = await connect(await serve((_, response) => response.write('[')), {}, 20);
  await expect(client.subjects()).rejects.toThrow('no response within 20 ms');
});

test("a write waits for the error of a registry whose timeout equals the client's", async () => {
  const timeoutMs = 50;
  const body = '{"error_code":50001,"message":"Too few replicas"}';
  // The delay is the registry's own timeout.
  const address = await serve(
    (_, response) => void setTimeout(() => response.writeHead(500).end(body), timeoutMs),
  );
  const client = await connect(address, {}, timeoutMs);
  await expect(client.deleteSubject('s')).rejects.toMatchObject({ errorCode: 50001 });
});

test('a schema is fetched once, with the references of its context', async () => {
  const urls: string[] = [];
  const address = await serve(({ url }, response) => {
    const references = [{ name: 'F', subject: 'f', version: 2 }];
    const fixed = { schema: '{"type":"fixed","name":"F","size":1}', id: 1, version: 2 };
    response.end(JSON.stringify(urls.push(url!) === 1 ? { schema: '["F"]', references } : fixed));
  });
  const schemas = new RegistrySchemas(await connect(address), 10_000);
  const [schema, again] = await Promise.all([schemas.byId(7, ':.c:s'), schemas.byId(7, ':.c:s')]);
  expect(again).toBe(schema);
  expect(schema.print('resolved', new Budget(1000))).toBe('[{"type":"fixed","name":"F","size":1}]');
  expect(urls).toEqual(['/schemas/ids/7?subject=%3A.c%3As', '/subjects/%3A.c%3Af/versions/2?deleted=true']);
});

test('a request does not move on to the next URL when the client is closed', async () => {
  const silent = await serve(() => client.close());
  const client: RegistryClient = await connect(
    `${silent},${await serve((_, response) => response.end('[]'))}`,
  );
  await expect(client.subjects({})).rejects.toThrow('is closed');
});
