import { Broker } from '../../../src/embedded';
import { routes as adminRoutes } from '../../../src/services/admin/router';
import { from, portsOf, type Reply, RouteClient, securedWith } from './support/route-client';
import {
  CLUSTER,
  CONFIG_TOPIC,
  CONSOLE,
  createInstance,
  INSTANCE,
  type Sample,
  SCHEMA,
  STATUS_TOPIC,
  samples,
  tableRoutes,
  USE_INSTANCE,
} from './support/route-samples';

const DENIED_HOST = '127.0.0.9';
const NAMES: Readonly<Record<string, string>> = {
  TOPIC: 'orders',
  GROUP: 'billing',
  CLUSTER: 'kafka-cluster',
};
const OPERATIONS = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
];
const IMPLIED_BY: Readonly<Record<string, readonly string[]>> = {
  DESCRIBE: ['READ', 'WRITE', 'DELETE', 'ALTER'],
  DESCRIBE_CONFIGS: ['ALTER_CONFIGS'],
};

/** The smallest sets of permissions that are enough. */
const sufficientFor = ({ requires }: Sample): string[][] =>
  requires.reduce<string[][]>(
    (sets, required) => sets.flatMap((set) => required.split('|').map((one) => [...set, one])),
    [[]],
  );

/** Everything that does not imply the permission, and the permission itself on another topic or group. */
function allExcept(required: string): string[] {
  const excluded = required.split('|').flatMap((one) => {
    const [operation, resource] = one.split(' ');
    return [operation, ...(IMPLIED_BY[operation!] ?? [])].map((each) => `${each} ${resource}`);
  });
  const all = Object.keys(NAMES).flatMap((resource) => OPERATIONS.map((one) => `${one} ${resource}`));
  // Read on any topic is enough for a consumer instance.
  const others = required === USE_INSTANCE ? ['ALL GROUP other'] : ['ALL TOPIC other', 'ALL GROUP other'];
  const allowed = all.filter((one) => !excluded.includes(one));
  const [, topic] = /^\w+ TOPIC (\S+)$/.exec(required) ?? [];
  const onNamed = allowed.flatMap((one) => (topic && one.endsWith('TOPIC') ? `${one} ${topic}` : []));
  return [...allowed, ...onNamed, ...others];
}

/** There is one user for each set of permissions. */
const sets = [
  ...new Set(
    samples.flatMap((sample) => [...sufficientFor(sample), ...sample.requires.map(allExcept)].map(String)),
  ),
];
const userWith = (set: readonly string[]): string => `user${sets.indexOf(String(set))}`;

function aclOf(user: string, text: string, permission = 'ALLOW', host = '*') {
  const [operation, type, name = NAMES[type!]] = text.split(' ');
  return {
    resource_type: type,
    resource_name: name,
    pattern_type: 'LITERAL',
    principal: `User:${user}`,
    host,
    operation,
    permission,
  };
}

let broker: Broker;
let client: RouteClient;
let deniedClient: RouteClient;

/** Creates again what a request has deleted. */
async function restore(): Promise<void> {
  await client.send('root', { route: `${CONSOLE}topic/create`, body: { topic: 'orders', partitions: 1 } });
  await client.asRoot('registry POST /subjects/:subject/versions', { schema: SCHEMA });
  await client.asRoot(`rest POST ${INSTANCE}/offsets`, {
    offsets: [{ topic: 'orders', partition: 0, offset: 0 }],
  });
}

beforeAll(async () => {
  const users = sets.map((set) => userWith([set]));
  broker = await Broker.start({
    adminPort: 0,
    registry: true,
    rest: true,
    testControls: true,
    config: securedWith(users),
  });
  [client, deniedClient] = [new RouteClient(portsOf(broker)), new RouteClient(portsOf(broker))];
  const { params } = client;
  deniedClient.params = params;
  params.cluster_id = (await client.asRoot('rest GET /v3/clusters')).data[0].cluster_id;
  params.broker_id = (await client.asRoot('rest GET /brokers')).brokers[0];
  const allowed = sets.flatMap((set, at) =>
    set.split(',').flatMap((one) => (one ? aclOf(users[at]!, one) : [])),
  );
  const denied = ['ALL TOPIC *', 'ALL GROUP *', 'ALL CLUSTER'].map((one) =>
    aclOf('*', one, 'DENY', DENIED_HOST),
  );
  await client.asRoot(`rest POST ${CLUSTER}/acls:batch`, { data: [...allowed, ...denied] });
  await client.asRoot(`rest PUT ${CLUSTER}/broker-configs/:name`, { value: 'producer' });
  await client.asRoot(createInstance.route, createInstance.body);
  await restore();
  await client.asRoot('registry POST /contexts/.staging/subjects/:subject/versions', { schema: SCHEMA });
  await client.asRoot(`${CONSOLE}produce`, {
    topic: 'orders',
    lines: '{"key":"k","value":"paid"}\n'.repeat(2),
  });
  for (const [topic, key, value] of [
    [STATUS_TOPIC, 'status-connector-shop', { state: 'FAILED', trace: 'worker-trace', worker_id: 'w' }],
    [CONFIG_TOPIC, 'connector-shop', { properties: {} }],
  ]) {
    await client.asRoot(`${CONSOLE}topic/create`, { topic, configs: { 'cleanup.policy': 'compact' } });
    await client.asRoot(`${CONSOLE}produce`, {
      topic,
      lines: JSON.stringify({ key, value: JSON.stringify(value) }),
    });
  }
  params.guid = (await client.asRoot('registry GET /subjects/:subject/versions/:version')).guid;
});

afterAll(async () => {
  client.close();
  deniedClient.close();
  await broker.stop();
});

function outcomeOf({ reveals, status: expected }: Sample, { status, text }: Reply): string {
  if (status === 403) return 'denied';
  if (reveals !== undefined && !text.includes(reveals) && (status < 300 || status === 404)) return 'denied';
  return (expected === undefined ? status < 300 : status === expected) ? 'allowed' : `${status} ${text}`;
}

async function attempt(sender: RouteClient, set: readonly string[], sample: Sample): Promise<string> {
  const user = userWith(set);
  for (const request of sample.after ?? []) await sender.send(user, request);
  const outcome = outcomeOf(sample, await sender.send(user, sample));
  if (sample.route.includes(' /consumers/')) await sender.send(user, { route: `rest DELETE ${INSTANCE}` });
  return outcome;
}

async function check(sample: Sample): Promise<void> {
  expect((await client.send(null, sample)).status).toBe(401);
  for (const lacks of sample.requires)
    expect({ lacks, outcome: await attempt(client, allExcept(lacks), sample) }).toEqual({
      lacks,
      outcome: 'denied',
    });
  for (const has of sufficientFor(sample)) {
    if (sample.createsTopic) await client.asRoot(`${CONSOLE}topic/delete`, { topic: 'orders' });
    const fromDeniedHost = await from(DENIED_HOST, () => attempt(deniedClient, has, sample));
    const outcome = await attempt(client, has, sample);
    if (sample.createsTopic || (/delete/i.test(sample.route) && sample.writes)) await restore();
    expect({ has, outcome, fromDeniedHost }).toEqual({
      has,
      outcome: 'allowed',
      fromDeniedHost: has.length === 0 ? 'allowed' : 'denied',
    });
  }
}

test('every route has a row, and every row a route', () => {
  expect(new Set(samples.map(({ route }) => route))).toEqual(new Set(tableRoutes));
});

describe('reading', () => {
  beforeAll(async () => {
    await client.asRoot(`rest POST ${INSTANCE}/subscription`, { topics: ['orders'] });
    await client.asRoot(`rest GET ${INSTANCE}/records`);
    const { data } = await client.asRoot(`rest GET ${CLUSTER}/consumer-groups/billing/consumers`);
    client.params.consumer_id = data[0].consumer_id;
  });
  afterAll(() => client.asRoot(`rest DELETE ${INSTANCE}/subscription`));
  test.each(samples.filter(({ writes }) => !writes))('$route requires $requires', check);
});

describe('writing', () => {
  test.each(samples.filter(({ writes }) => writes))('$route requires $requires', check);
});

describe('with admin.token and a read-only console', () => {
  let guarded: Broker;
  let sender: RouteClient;
  beforeAll(async () => {
    const config = { 'console.mode': 'read-only', 'admin.token': 'token' };
    guarded = await Broker.start({ adminPort: 0, testControls: true, config });
    sender = new RouteClient(portsOf(guarded));
  });
  afterAll(() => guarded.stop().finally(() => sender.close()));

  test('the console rejects exactly the requests that write', async () => {
    const all = samples.filter(({ route }) => route.startsWith(CONSOLE));
    const rejected = [];
    for (const sample of all)
      if ((await sender.send(null, sample)).text.includes('"code":"read-only"')) rejected.push(sample);
    expect(rejected).toEqual(all.filter(({ writes }) => writes));
  });

  test('only probes need no token, and test controls also need the same machine', async () => {
    const statuses: Record<string, number[]> = {};
    for (const { method, path } of adminRoutes) {
      const route = `admin ${method} ${path.replace('*command', 'unknown').replace('*path', '/unknown')}`;
      const other = new RouteClient(sender.ports);
      const send = async (one: RouteClient, token: string) =>
        (await one.send(null, { route, headers: { authorization: `Bearer ${token}` } })).status;
      statuses[`${method} ${path}`] = [
        await send(sender, 'token'),
        await send(sender, 'wrong'),
        await from('192.0.2.1', () => send(other, 'token')),
      ];
      other.close();
    }
    // With the token, with a wrong one, and with the token from another machine.
    expect(statuses).toEqual({
      'GET /livez': [200, 200, 200],
      'GET /readyz': [200, 200, 200],
      'GET /healthz': [200, 200, 200],
      'GET /syncz': [200, 200, 200],
      'GET /metrics': [200, 401, 200],
      'GET /version': [200, 401, 200],
      'GET /': [200, 401, 200],
      'GET /test/time': [200, 401, 403],
      'POST /test/time': [200, 401, 403],
      'GET /test/faults': [200, 401, 403],
      'POST /test/faults': [200, 401, 403],
      'GET /test/snapshots': [200, 401, 403],
      'POST /test/snapshots': [200, 401, 403],
      'POST /test/*command': [400, 401, 403],
      'GET *path': [404, 401, 404],
    });
  });
});
