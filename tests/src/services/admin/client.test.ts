// In-process clients of broker 1, in a cluster of three with an authorizer whose brokers authenticate to each other.
import { randomBytes } from 'node:crypto';
import { apiByKey, ErrorCode, ProduceRequest, ProduceResponse } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { type RunningBroker, startBroker } from '../../../../src/broker/broker';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { alterQuotas } from '../../../../src/client/admin/quotas';
import { createTopics } from '../../../../src/client/admin/topics';
import type { Cluster } from '../../../../src/client/cluster';
import { Reader } from '../../../../src/client/consume/reader';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { nodeHost } from '../../../../src/host/node/host';
import { brokerCaller, type Caller, thisBroker } from '../../../../src/security/principal';
import { clientFor } from '../../../../src/services/admin/client';
import { MemoryDisk } from '../../../../storage';
import { ruleOf } from '../../../support/acls';
import { lineLogger } from '../../../support/fixtures';
import { freePorts } from '../../../support/ports';
import { PLAIN } from '../../../support/secured-listener';
import { waitUntil } from '../../../support/wait';

const brokers: RunningBroker[] = [];
const logs: string[][] = [[], [], []];
const clients: Cluster[] = [];

function clientOf(caller: Caller): Cluster {
  clients.push(clientFor(brokers[0]!, caller, { clientId: 'test', timeoutMs: 20_000 }));
  return clients.at(-1)!;
}

const user = (name: string, clientAddress = '192.0.2.1') =>
  clientOf({ principal: { type: 'User', name }, clientAddress });

async function send(client: Cluster, nodeId: number, apiKey: number, body: object): Promise<unknown> {
  return (await client.broker(nodeId)).send(apiByKey(apiKey)!, body);
}

/** Broker N leads partition N - 1 of each topic. Sends no Metadata for the topic, so that the leader decides. */
async function produce(client: Cluster, nodeId: number, name: string, value = Buffer.from('value')) {
  const records = buildBatch({ records: [{ key: null, value, timestamp: Date.now(), headers: [] }] });
  const { responses, throttleTimeMs } = await (await client.broker(nodeId)).send(
    { request: ProduceRequest, response: ProduceResponse, versionMax: 12 },
    { acks: -1, timeoutMs: 10_000, topicData: [{ name, partitionData: [{ index: nodeId - 1, records }] }] },
  );
  return { ...responses[0]!.partitionResponses[0]!, throttleTimeMs };
}

beforeAll(async () => {
  const ports = await freePorts(3);
  const start = (port: number, index: number) =>
    startBroker({
      host: nodeHost(new MemoryDisk((run) => void setImmediate(run))),
      logger: lineLogger(logs[index]),
      config: defaultBrokerConfig({
        'node.id': String(index + 1),
        listeners: `BROKERS://127.0.0.1:${port}`,
        'inter.broker.listener.name': 'BROKERS',
        'listener.security.protocol.map': 'BROKERS:SASL_PLAINTEXT',
        'controller.quorum.voters': ports.map((each, at) => `${at + 1}@127.0.0.1:${each}`).join(),
        'sasl.enabled.mechanisms': 'PLAIN',
        'sasl.mechanism.inter.broker.protocol': 'PLAIN',
        'listener.name.brokers.plain.sasl.jaas.config': `${PLAIN} username="broker" password="p" user_broker="p";`,
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:broker',
        'delegation.token.secret.key': 'secret',
        'max.connections.per.ip.overrides': '192.0.2.99:0',
        'offsets.topic.num.partitions': '3',
        'journal.file.bytes': '1048576',
        // A busy test machine must not look like a lost broker.
        'cluster.silence.limit.ms': '20000',
      }),
    });
  brokers.push(...(await Promise.all(ports.map(start))));
  const admin = clientOf(brokerCaller);
  const layout = { partitions: -1, replicationFactor: -1, configs: [], assignments: [[1], [2], [3]] };
  await admin.retrying(async () => {
    await waitUntil('three brokers', async () => (await admin.describe([])).brokers.length === 3);
    await createTopics(admin, [
      { name: 'allowed', ...layout },
      { name: 'denied', ...layout },
    ]);
  });
  await alterQuotas(admin, [{ type: 'user', name: 'slow' }], [['producer_byte_rate', 1_000]]);
  const creations = [
    ...['alice all topic allowed', 'slow all topic allowed', 'alice all group g*'].map((rule) =>
      ruleOf(`allow ${rule}`),
    ),
    { ...ruleOf('deny alice all topic allowed'), host: '192.0.2.66' },
  ];
  await send(admin, 1, 30, { creations });
  for (const { nodeId } of brokers) {
    const alice = user('alice');
    await waitUntil('the ACLs', async () => (await produce(alice, nodeId, 'allowed')).errorCode === 0);
  }
}, 120_000);

afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));
afterAll(() => Promise.all(brokers.map((broker) => broker.stop())));

const openConnections = (nodeId: number): number => {
  const { opened, closed } = brokers[nodeId - 1]!.services.counters.listeners.get('in-process')!;
  return opened - closed;
};

describe.each([
  { where: 'the local broker', nodeId: 1 },
  { where: 'another broker', nodeId: 2 },
])('on $where', ({ nodeId }) => {
  test('the caller writes and reads a large record of an allowed topic', async () => {
    const alice = user('alice');
    const value = randomBytes(900_000);
    const { errorCode, baseOffset } = await produce(alice, nodeId, 'allowed', value);
    expect(errorCode).toBe(ErrorCode.NONE);
    const position = { topic: 'allowed', partition: nodeId - 1, offset: Number(baseOffset), endOffset: null };
    const [record] = await new Reader(alice, [position], {
      isolation: 'read_committed',
      waitMs: 5_000,
    }).poll();
    expect(value.equals(record!.value!)).toBe(true);
  });

  test('a denied topic gets TOPIC_AUTHORIZATION_FAILED, and the log names the caller', async () => {
    const { errorCode } = await produce(user('alice'), nodeId, 'denied');
    expect(errorCode).toBe(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    expect(logs[nodeId - 1]!.join('\n')).toContain(
      'Principal = User:alice is Denied operation = WRITE from host = 192.0.2.1 on resource = Topic:LITERAL:denied',
    );
  });

  test.each(['192.0.2.66', '::ffff:192.0.2.66'])('a host ACL applies to the address %s', async (address) => {
    const { errorCode } = await produce(user('alice', address), nodeId, 'allowed');
    expect(errorCode).toBe(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  });

  test("the broker's own principal is exempt from ACLs, but a caller with its name is not", async () => {
    expect((await produce(clientOf(brokerCaller), nodeId, 'denied')).errorCode).toBe(ErrorCode.NONE);
    const namesake = clientOf({ ...brokerCaller, principal: { ...thisBroker } });
    expect((await produce(namesake, nodeId, 'denied')).errorCode).toBe(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  });

  test('quotas are charged to the caller', async () => {
    const value = Buffer.alloc(50_000);
    expect((await produce(user('slow'), nodeId, 'allowed', value)).throttleTimeMs).toBeGreaterThan(0);
    expect((await produce(user('alice'), nodeId, 'allowed', value)).throttleTimeMs).toBe(0);
  });

  test('a caller gets no delegation token', async () => {
    expect(await send(user('alice'), nodeId, 38, { renewers: [], maxLifetimeMs: -1 })).toMatchObject({
      errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
    });
  });

  test('the client notices when the broker closes its connection', async () => {
    const connection = await user('alice').broker(nodeId);
    // As in Kafka, a failed Produce with acks 0 closes the connection.
    const topicData = [{ name: 'denied', partitionData: [{ index: nodeId - 1, records: Buffer.alloc(0) }] }];
    const exchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
    await expect(connection.send(exchange, { acks: 0, timeoutMs: 0, topicData })).rejects.toMatchObject({
      code: 'CLOSED',
    });
  });
});

test('closing a client releases its connection on another broker', async () => {
  const alice = user('alice');
  await alice.broker(3);
  await waitUntil('one connection', () => openConnections(3) === 1);
  await alice.close();
  await waitUntil('no connection', () => openConnections(3) === 0);
  expect(openConnections(3)).toBe(0);
});

test('a caller without an IP address is rejected, because no host ACL would match it', async () => {
  await expect(user('alice', '').describe([])).rejects.toMatchObject({
    message: 'Cannot reach broker 1: the caller\'s address "" is not an IP address',
  });
});

test("connection limits apply to the caller's address", async () => {
  await expect(user('alice', '192.0.2.99').describe([])).rejects.toMatchObject({ code: 'CLOSED' });
  expect(logs[0]!.join('\n')).toContain('Refusing a connection from 192.0.2.99');
});

test('group coordinators on all brokers serve the caller within its permissions', async () => {
  const alice = user('alice');
  const offsets = [{ topic: 'allowed', partition: 0, offset: 1 }];
  const coordinators = new Set<string>();
  for (const group of ['g0', 'g1', 'g2']) {
    await commitOffsets(alice, group, offsets);
    expect(await committedOffsets(alice, group)).toMatchObject(offsets);
    coordinators.add((await alice.coordinator(group)).address.host);
  }
  expect(coordinators.size).toBeGreaterThan(1);
  await expect(commitOffsets(alice, 'other', offsets)).rejects.toMatchObject({
    code: 'GROUP_AUTHORIZATION_FAILED',
  });
});

test('a broker that stops closes forwarded connections and accepts no in-process client', async () => {
  const connection = await user('alice').broker(3);
  await brokers[2]!.stop();
  await waitUntil('the closed connection', () => !connection.isOpen);
  const late = clientFor(brokers[2]!, brokerCaller, { clientId: 'test', timeoutMs: 1_000 });
  await expect(late.describe([])).rejects.toMatchObject({
    code: 'UNREACHABLE',
    message: 'Cannot reach broker 3: this broker is stopping',
  });
});

test('a client that takes turns lets other work run between its requests', async () => {
  const client = clientFor(brokers[0]!, brokerCaller, {
    clientId: 'test',
    timeoutMs: 20_000,
    takesTurns: true,
  });
  clients.push(client);
  await client.describe([]);
  let hasTurned = false;
  setImmediate(() => {
    hasTurned = true;
  });
  await client.describe([]);
  expect(hasTurned).toBe(true);
});
