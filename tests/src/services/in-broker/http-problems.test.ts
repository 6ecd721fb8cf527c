import { gatherProblems } from '../../../../src/client/admin/reports';
import { Cluster } from '../../../../src/client/cluster';
import { Broker } from '../../../../src/embedded';
import { waitUntil } from '../../../support/wait';
import { portsOf, RouteClient } from '../support/route-client';

let broker: Broker;
let client: RouteClient;
let cluster: Cluster;

beforeAll(async () => {
  broker = await Broker.start({ adminPort: 0, registry: true, rest: true, seed: [{ topic: 'orders' }] });
  client = new RouteClient(portsOf(broker));
  cluster = new Cluster({ bootstrap: [broker], clientId: 'pyralog-cli', timeoutMs: 30_000 });
});

afterAll(async () => {
  client.close();
  cluster.destroy();
  await broker.stop();
});

const send = (route: string, body?: unknown, headers = {}) => client.send(null, { route, body, headers });
const listed = () => gatherProblems(cluster, { notes: 'included' });
const NOTHING = { problems: [], notes: [], missingBrokers: [] };

test('a missing subject is a note, then a problem while it is asked for, and ends when it is registered', async () => {
  const lookUp = () => send('registry POST /subjects/orders-value', { schema: '"int"' });
  await lookUp();
  const found = {
    code: 'registry-request-failed',
    topic: 'orders',
    cause: expect.stringContaining("status 404: Subject 'orders-value' not found"),
  };
  expect(await listed()).toMatchObject({ problems: [], notes: [found] });
  await waitUntil('a problem', async () => (await lookUp()) && (await listed()).problems.length > 0);
  expect(await listed()).toMatchObject({ problems: [found], notes: [] });
  await send('registry POST /subjects/orders-value/versions', { schema: '"int"' });
  expect(await listed()).toMatchObject(NOTHING);
});

test('the questions of healthy clients are not listed', async () => {
  for (const route of ['GET /config/new-value', 'GET /mode/new-value', 'DELETE /subjects/new-value'])
    expect((await send(`registry ${route}`)).status).toBe(404);
  await send('registry POST /compatibility/subjects/new-value/versions/latest', { schema: '"int"' });
  expect(await listed()).toMatchObject(NOTHING);
});

test('a rejected request of the HTTP API is a problem until the same request succeeds', async () => {
  const produce = (type: string) =>
    send('rest POST /topics/orders', { records: [{ value: 1 }] }, { 'content-type': type });
  await produce('text/plain');
  expect((await listed()).problems).toMatchObject([
    { code: 'rest-request-failed', error: 'HTTP 415', request: 'POST /topics/orders', topic: 'orders' },
  ]);
  expect((await produce('application/vnd.kafka.json.v2+json')).status).toBe(200);
  expect(await listed()).toMatchObject(NOTHING);
});

test.each([
  ['its client goes back to the known schema', 'string', []],
  ['its subject begins again', 'int', ['', '?permanent=true']],
])('a rejected schema is a problem until %s', async (_, type, deletions) => {
  const route = 'registry POST /apis/registry/v2/groups/default/artifacts?ifExists=RETURN_OR_UPDATE';
  const headers = { 'x-registry-artifactid': `${type}-value`, 'x-registry-artifacttype': 'AVRO' };
  const register = async (own: string) =>
    (await send(route, { type: 'record', name: 'Value', fields: [{ name: 'a', type: own }] }, headers))
      .status;
  expect([await register('string'), await register('int')]).toEqual([200, 409]);
  expect((await listed()).problems).toMatchObject([{ code: 'schema-rejected' }]);
  for (const query of deletions) await send(`registry DELETE /subjects/${type}-value${query}`);
  expect(await register(type)).toBe(200);
  expect(await listed()).toMatchObject(NOTHING);
});

test("an invalid schema in Apicurio's API is one problem", async () => {
  const headers = { 'x-registry-artifactid': 'dash-value', 'x-registry-artifacttype': 'AVRO' };
  const schema = { type: 'record', name: 'Value', namespace: 'my-db', fields: [] };
  const route = 'registry POST /apis/registry/v2/groups/default/artifacts?ifExists=RETURN_OR_UPDATE';
  expect((await send(route, schema, headers)).status).toBe(400);
  expect((await listed()).problems).toMatchObject([{ code: 'schema-rejected' }]);
});
