/** What keeps the clients of a secured broker's HTTP ports from getting around its checks, or in each other's way. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { mechanismCode, removePasswords, setPassword } from '../../../src/client/admin/passwords';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { Broker } from '../../../src/embedded';
import { from, PASSWORD, portsOf, RouteClient, securedWith } from './support/route-client';
import { CLUSTER, CONSOLE, createInstance, INSTANCE, samples } from './support/route-samples';

let broker: Broker;
let client: RouteClient;

const acl = (user: string, permission: string, topic: string, host = '*') => ({
  resource_type: 'TOPIC',
  resource_name: topic,
  pattern_type: 'LITERAL',
  principal: `User:${user}`,
  operation: 'READ',
  host,
  permission,
});

beforeAll(async () => {
  const config = {
    ...securedWith(['alice', 'nobody']),
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
    'super.users': 'User:root;User:ANONYMOUS',
    'rest.consumers.max': '4',
  };
  broker = await Broker.start({ adminPort: 0, registry: true, rest: true, config });
  client = new RouteClient(portsOf(broker));
  client.params.cluster_id = (await client.asRoot('rest GET /v3/clusters')).data[0].cluster_id;
  const data = [
    acl('alice', 'ALLOW', '*'),
    acl('carol', 'ALLOW', '*'),
    acl('alice', 'DENY', 'orders', '127.0.0.9'),
  ];
  await client.asRoot(`rest POST ${CLUSTER}/acls:batch`, { data });
  await client.asRoot(`${CONSOLE}topic/create`, { topic: 'orders', partitions: 1 });
});

afterAll(() => broker.stop().finally(() => client.close()));

async function openStream(user: string, port: 'admin' | 'rest'): Promise<IncomingMessage> {
  const [method, path, body] =
    port === 'admin'
      ? ['POST', '/console/api/tail', '{"topic":"orders"}']
      : ['GET', '/topics/orders/records'];
  const headers = { ...(await client.credentialsOf(user, port)), accept: 'text/event-stream' };
  const options = { host: '127.0.0.1', port: client.ports[port], method, path, headers, agent: false };
  return (await once(request(options).end(body), 'response'))[0];
}

test('a user without permissions gets no memory for a large body', async () => {
  const body = Buffer.from(`{"a":"${'a'.repeat(300_000)}`);
  for (const sample of samples.filter((one) => one.body !== undefined && one.requires.length > 0)) {
    const reply = await client.send('nobody', { ...sample, body });
    // The console's other routes name their resource in a small body.
    const expected = sample.route.startsWith(CONSOLE)
      ? /permission|limit of 262144 bytes/
      : /permission|40301/;
    expect(`${sample.route} ${reply.text}`).toMatch(expected);
  }
});

test('the console rejects a body that is not UTF-8', async () => {
  const body = Buffer.from('{"topic":"orders","value":{"text":"Müller"}}', 'latin1');
  expect((await client.send('root', { route: `${CONSOLE}produce`, body })).text).toContain('not valid UTF-8');
});

test('an instance obeys the host ACLs of each request, and no link of another site moves it', async () => {
  const partition = { topic: 'orders', partition: 0 };
  await client.send('alice', createInstance);
  await client.send('alice', {
    route: `rest POST ${INSTANCE}/assignments`,
    body: { partitions: [partition] },
  });
  await client.send('alice', {
    route: `rest POST ${INSTANCE}/positions`,
    body: { offsets: [{ ...partition, offset: 0 }] },
  });
  const read = async (address: string, headers = {}): Promise<number> => {
    const other = new RouteClient(client.ports);
    const sent = { route: `rest GET ${INSTANCE}/records`, query: 'timeout=1', headers };
    return (await from(address, () => other.send('alice', sent)).finally(() => other.close())).status;
  };
  expect([await read('127.0.0.8'), await read('127.0.0.9')]).toEqual([200, 403]);
  for (const [destination, status] of [
    ['image', 403],
    ['document', 200],
  ] as const) {
    const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': destination };
    expect(await read('127.0.0.1', headers)).toBe(403);
    expect((await client.send('alice', { route: 'rest GET /topics', headers })).status).toBe(status);
  }
  await client.send('alice', { route: `rest DELETE ${INSTANCE}` });
});

test('a user who has all consumer instances does not lock out another', async () => {
  const statuses = [];
  for (const user of ['nobody', ...Array(5).fill('alice'), 'root'])
    statuses.push((await client.send(user, { route: createInstance.route })).status);
  expect(statuses).toEqual([403, 200, 200, 200, 200, 429, 200]);
});

test.each([
  ['rest', 4],
  ['admin', 32],
] as const)(
  'a user who has all streams of the %s port blocks neither other users nor searches',
  async (port, limit) => {
    const streams: IncomingMessage[] = [];
    for (const user of [...Array(limit + 1).fill('alice'), 'root'])
      streams.push(await openStream(user, port));
    const search = await client.send('alice', {
      route: `${CONSOLE}search`,
      body: { query: 'x', topics: [] },
    });
    for (const stream of streams) stream.destroy();
    expect(streams.map(({ statusCode }) => statusCode)).toEqual([...Array(limit).fill(200), 429, 200]);
    expect(search.status).toBe(200);
  },
);

test('the event stream of a removed user ends, and failed logins on both ports are events', async () => {
  const bootstrap = parseBootstrap(`127.0.0.1:${broker.listeners[1]!.port}`)!;
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 30_000 });
  await setPassword(cluster, 'carol', PASSWORD, ['SCRAM-SHA-256']);
  const stream = await openStream('carol', 'rest');
  await removePasswords(cluster, 'carol', [mechanismCode('SCRAM-SHA-256')]).finally(() => cluster.close());
  await client.asRoot(`${CONSOLE}produce`, { topic: 'orders', lines: '{"value":"late"}' });
  expect((await text(stream)).match(/^data: .*/gm)).toEqual([expect.stringContaining('"error_code":40101')]);
  for (const port of ['registry', 'rest']) {
    await client.send('carol', { route: `${port} GET /` });
    const { events } = await client.asRoot(`${CONSOLE}events`, { kinds: ['authentication-failed'] });
    expect(JSON.stringify(events)).toContain(`on the ${port} port`);
  }
});

test('the console and the metrics reject a proxy on this machine that is not declared', async () => {
  const headers = { 'x-forwarded-for': '127.0.0.1' };
  for (const route of [`${CONSOLE}session`, 'admin GET /metrics'])
    expect(await client.send(null, { route, headers })).toEqual({
      status: 403,
      text: expect.stringContaining('a proxy'),
    });
});
