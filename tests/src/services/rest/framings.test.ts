import { ErrorCode } from '../../../../protocol';
import { type Acl, createAcls } from '../../../../src/client/admin/acls';
import { Cluster } from '../../../../src/client/cluster';
import { ResponseError } from '../../../../src/client/errors';
import { Broker } from '../../../../src/embedded';
import { withRegistry } from '../../../../src/services/rest/formats';
import { TopicFramings } from '../../../../src/services/rest/framings';

test.each([null, { framing: 'apicurio' } as const])(
  'the result %j is shared for five seconds',
  async (result) => {
    let [nowMs, reads] = [0, 0];
    const framings = new TopicFramings(() => nowMs);
    const get = () =>
      framings.get('t', 'value', async () => {
        reads++;
        return result;
      });
    expect(await Promise.all([get(), get()])).toEqual([result, result]);
    nowMs = 4_999;
    await get();
    expect(reads).toBe(1);
    nowMs = 5_000;
    await get();
    expect(reads).toBe(2);
  },
);

test('a failed read fails only its own request, and is not remembered', async () => {
  const framings = new TopicFramings(() => 0);
  const fail = () => framings.get('t', 'value', () => Promise.reject('busy')).catch(String);
  const succeed = () => framings.get('t', 'value', async () => null);
  expect(await Promise.all([fail(), succeed()])).toEqual(['busy', null]);
  expect([await succeed(), await fail()]).toEqual([null, null]);
});

test("a producer without the Read permission writes the topic's framing, and still cannot read", async () => {
  const value = Buffer.from('00000000000000000102', 'hex');
  const broker = await Broker.start({
    registry: true,
    rest: true,
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
    seed: [
      { id: 1, subject: 't-value', schema: '"int"' },
      { topic: 't', value },
    ],
  });
  const cluster = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port: broker.port }],
    clientId: 'test',
    timeoutMs: 30_000,
  });
  try {
    const acl: Acl = {
      principal: 'User:ANONYMOUS',
      operation: 'WRITE',
      resourceType: 'TOPIC',
      name: 't',
      host: '*',
      patternType: 'LITERAL',
      permission: 'ALLOW',
    };
    await createAcls(cluster, [acl]);
    const { clusterId } = await cluster.describe([]);
    const response = await fetch(`${broker.restUrl}/v3/clusters/${clusterId}/topics/t/records`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"value":{"data":2}}',
    });
    expect(await response.json()).toMatchObject({ error_code: 200, value: { size: value.length } });
    expect((await fetch(`${broker.restUrl}/topics/t/records?format=binary`)).status).toBe(403);
  } finally {
    cluster.destroy();
    await broker.stop();
  }
});

test('the 2,000 most recently read framings are remembered', async () => {
  let [nowMs, reads] = [0, 0];
  const framings = new TopicFramings(() => nowMs);
  const read = async () => {
    reads++;
    return null;
  };
  const readsFor = async (...topics: number[]) => {
    reads = 0;
    for (const topic of topics) await framings.get(`${topic}`, 'value', read);
    return reads;
  };
  await readsFor(1_000);
  nowMs = 5_000;
  await readsFor(...Array(2_000).keys());
  expect([await readsFor(0), await readsFor(2_000), await readsFor(1, 1_000), await readsFor(0)]).toEqual([
    0, 1, 0, 1,
  ]);
});

describe('the framing of a request', () => {
  let broker: Broker;
  beforeAll(async () => {
    broker = await Broker.start({
      registry: true,
      rest: true,
      seed: [
        ...['t-key', 't-value'].map((subject) => ({ id: 1, subject, schema: '"int"' })),
        { topic: 't', value: Buffer.from('00000000000000000102', 'hex') },
      ],
    });
  });
  afterAll(() => broker.stop());

  async function post(path: string, type: string, body: object): Promise<unknown> {
    const headers = { 'content-type': `application/${type}` };
    return (
      await fetch(broker.restUrl + path, { method: 'POST', headers, body: JSON.stringify(body) })
    ).json();
  }
  const refused = (message: string) => ({ message: expect.stringContaining(message) });

  test.each<[object, object]>([
    [
      { key: { data: 1 }, value: { data: 1 } },
      { key: { size: 6 }, value: { size: 10 } },
    ],
    [
      { key: { data: 1, framing: 'confluent-guid' }, value: { data: 1, framing: 'apicurio-header' } },
      { key: { size: 18 }, value: { size: 1 } },
    ],
    [
      { key: { data: null }, value: { data: null } },
      { key: { size: 0 }, value: { size: 0 } },
    ],
    [{ value: { data: 1, framing: 'other' } }, refused('value.framing must be one of')],
    [{ value: { data: 1, framing: 'apicurio-json' } }, refused('value: the framing apicurio-json')],
  ])('v3 responds to %j with %j', async (body, expected) => {
    expect(await post(`/v3/clusters/${broker.clusterId}/topics/t/records`, 'json', body)).toMatchObject(
      expected,
    );
  });

  test.each<[string, object, object]>([
    ['json', { key_framing: 'apicurio' }, refused('A framing needs a format that has a schema')],
    ['json', { value_framing: 'apicurio' }, refused('A framing needs a format that has a schema')],
    ['avro', { value_framing: 'apicurio', value_schema_id: 1 }, { offsets: [{ error: null }] }],
  ])('v2 responds to %s and %j with %j', async (format, fields, expected) => {
    expect(
      await post('/topics/t', `vnd.kafka.${format}.v2+json`, { ...fields, records: [{ value: 1 }] }),
    ).toMatchObject(expected);
  });
});

test.each([new Error('bug'), new ResponseError(ErrorCode.NOT_LEADER_OR_FOLLOWER, 't-0')])(
  '"%s" during a look-up is not blamed on the registry',
  async (error) => {
    await expect(withRegistry({} as never, () => Promise.reject(error))).rejects.toBe(error);
  },
);
