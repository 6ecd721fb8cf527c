// The simulated network has no TLS, so SASL_PLAINTEXT is the stronger protocol here.
import { CreateAclsRequest, CreateAclsResponse } from '../../../protocol';
import { encodeHello, LINK_CLIENT_ID, linkFormats } from '../../../src/cluster/hello';
import { Endpoint } from '../../sim/network';
import { ruleOf } from '../../support/acls';
import { ClusterWorld } from '../../support/cluster-world';
import { MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { logIn } from '../../support/sasl';
import { PLAIN } from '../../support/secured-listener';

const [CONTROLLER, INTERNAL] = [9093, 9094];
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required';
const jaas = (user: string): string =>
  `${PLAIN} username="${user}" password="SECRET" user_broker="SECRET" user_third="SECRET" user_alice="a";`;

const weakController = {
  listeners: `PLAINTEXT://:9092,CONTROLLER://:${CONTROLLER},INTERNAL://:${INTERNAL}`,
  'controller.listener.names': 'CONTROLLER',
  'inter.broker.listener.name': 'INTERNAL',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.internal.plain.sasl.jaas.config': jaas('broker'),
};
const saslController = {
  listeners: `PLAINTEXT://:9092,CONTROLLER://:${CONTROLLER}`,
  'controller.listener.names': 'CONTROLLER',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'listener.name.controller.plain.sasl.jaas.config': jaas('broker'),
};
const openAuthorizer = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
  'super.users': 'User:broker;User:ANONYMOUS',
};
const nodeIds = [1, 2, 3];

let writes: jest.SpyInstance;
beforeEach(() => {
  writes = jest.spyOn(Endpoint.prototype, 'write');
  const sent = new Map<number, string>();
  writes.mockImplementation(function (this: Endpoint, buffers: Uint8Array[], written: () => void) {
    const port = Math.min(this.localPort, this.remotePort);
    sent.set(port, (sent.get(port) ?? '') + Buffer.concat(buffers).toString('latin1'));
    write.call(this, buffers, written);
  });
  portsWith = (text) => [...sent.keys()].filter((port) => port !== 9092 && sent.get(port)!.includes(text));
});
afterEach(() => writes.mockRestore());
const { write } = Endpoint.prototype;
/** The listeners, other than that of clients, whose connections have carried `text`. */
let portsWith: (text: string) => number[];

const linesOf = (cluster: ClusterWorld, nodeId: number, text: string): string[] =>
  cluster.node(nodeId).lines.filter((line) => line.includes(text));

async function replicate(cluster: MovingCluster, text: string): Promise<void> {
  await cluster.eventually(() => cluster.leaders.length === 1);
  await cluster.write(text);
  const endOf = (nodeId: number) => cluster.replicaOn(nodeId)?.highWatermark;
  await cluster.eventually(() =>
    cluster.partition.replicas.every((id) => endOf(id) === endOf(cluster.leaders[0]!)),
  );
}

/** Sends the hello of an unknown node 7, which names port 7777 of broker 2's machine as its address. */
async function sendHello(cluster: ClusterWorld, port: number, user: 'alice' | null): Promise<MemoryClient> {
  const client = await MemoryClient.connect(cluster.world, port, '10.0.0.1');
  client.clientId = LINK_CLIENT_ID;
  if (user !== null) await logIn(cluster.world, client, { mechanism: 'PLAIN', user, password: 'a' });
  const identity = { nodeId: 7, incarnation: 'x', bootId: 'y' };
  client.sendBytes(
    encodeHello({
      ...identity,
      formats: linkFormats,
      clusterId: null,
      link: 1,
      host: '10.0.0.2',
      port: 7777,
    }),
  );
  await cluster.pass(100);
  return client;
}

describe('with a controller listener that is weaker than the inter-broker listener', () => {
  test('records use only the inter-broker listener, also after a failover and for a new disk', async () => {
    const cluster = await MovingCluster.with([nodeIds], { nodeIds, config: weakController });
    await replicate(cluster, 'CARD 1');
    cluster.wipe(1);
    await cluster.eventually(() => cluster.leaders.length === 1, 100);
    await cluster.until(cluster.launch(1));
    await replicate(cluster, 'CARD 2');
    expect(portsWith('CARD')).toEqual([INTERNAL]);
    expect(nodeIds.flatMap((nodeId) => linesOf(cluster, nodeId, 'ecords '))).toEqual([]);
    // That listener takes links only from processes that came to the controller listener first.
    expect((await sendHello(cluster, INTERNAL, 'alice')).isClosed).toBe(true);
  });

  test('the bound port is used if peers cannot reach the advertised address', async () => {
    const config = {
      ...weakController,
      'advertised.listeners': `PLAINTEXT://:9092,INTERNAL://localhost:${INTERNAL}`,
    };
    const cluster = await MovingCluster.with([nodeIds], { nodeIds, config });
    await replicate(cluster, 'CARD');
    expect(portsWith('CARD')).toEqual([INTERNAL]);
  });

  test('a broker that rejects the login gets no records, and the log says why', async () => {
    const other = {
      'listener.name.internal.plain.sasl.jaas.config': jaas('third').replace('user_broker', 'user_b'),
    };
    const configOf = (nodeId: number) => (nodeId === 3 ? other : {});
    const cluster = await MovingCluster.with([nodeIds], { nodeIds, config: weakController, configOf });
    await cluster.write('CARD');
    await cluster.pass(3_000);
    expect(cluster.replicaOn(3)?.highWatermark ?? 0).toBe(0);
    expect(linesOf(cluster, 1, 'No records are replicated to node 3')).toEqual([
      expect.stringContaining(`10.0.0.3:${INTERNAL}: Authentication failed`),
    ]);
    await cluster.stop(3);
    await cluster.until(cluster.launch(3, weakController));
    await replicate(cluster, 'CARD');
    expect(portsWith('CARD')).toEqual([INTERNAL]);
  });

  test('a peer that accepts links only at the controller listener gets records there, with a warning', async () => {
    const configOf = (nodeId: number) => (nodeId === 3 ? { 'inter.broker.listener.name': 'PLAINTEXT' } : {});
    const cluster = await MovingCluster.with([nodeIds], { nodeIds, config: weakController, configOf });
    await replicate(cluster, 'BEFORE');
    const warning = 'Records to node 3 travel over CONTROLLER (PLAINTEXT) instead of INTERNAL';
    expect(linesOf(cluster, 1, warning)).toHaveLength(1);
    await cluster.stop(3);
    await cluster.until(cluster.launch(3, weakController));
    await replicate(cluster, 'AFTER');
    expect(portsWith('AFTER')).toEqual([INTERNAL]);
  });

  test('brokers without a controller listener replicate beside a dedicated controller', async () => {
    const configOf = (nodeId: number) =>
      nodeId === 1
        ? { 'process.roles': 'controller', listeners: `CONTROLLER://:${CONTROLLER}` }
        : { 'process.roles': 'broker', listeners: `PLAINTEXT://:9092,INTERNAL://:${INTERNAL}` };
    const config = { ...weakController, 'controller.quorum.voters': `1@10.0.0.1:${CONTROLLER}` };
    const cluster = await MovingCluster.with([[2, 3]], { nodeIds, config, configOf });
    await replicate(cluster, 'CARD 1');
    cluster.crash(2, 'process');
    await cluster.eventually(() => cluster.leaders.includes(3), 1_000);
    await cluster.until(cluster.launch(2));
    await replicate(cluster, 'CARD 2');
    expect(portsWith('CARD')).toEqual([INTERNAL]);
  });
});

describe('with SASL at the controller listener', () => {
  test('a broker joins without a vote, and no address from a hello is dialled', async () => {
    const cluster = await MovingCluster.with([[4, 1, 2]], { nodeIds: [1, 2, 3, 4], config: saslController });
    await replicate(cluster, 'one');
    const accept = jest.fn(() => null);
    cluster.node(2).machine.host.network.listen({ host: '', port: 7777 }, accept, () => {});
    expect((await sendHello(cluster, CONTROLLER, 'alice')).isClosed).toBe(false);
    await cluster.pass(2_000);
    expect(accept).not.toHaveBeenCalled();
  });

  test('SCRAM works before there is any metadata, and the password is never sent', async () => {
    const config = {
      ...saslController,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
      'sasl.mechanism.controller.protocol': 'SCRAM-SHA-256',
      'listener.name.controller.scram-sha-256.sasl.jaas.config': `${SCRAM} username="broker" password="SECRET";`,
    };
    const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2], config });
    await replicate(cluster, 'one');
    expect(portsWith('n=broker')).toEqual([CONTROLLER]);
    expect(portsWith('SECRET')).toEqual([]);
  });

  test('a broker that has not loaded its ACLs accepts links only from super users', async () => {
    const cluster = new ClusterWorld({ config: { ...saslController, ...openAuthorizer } });
    void cluster.launch(1);
    await cluster.pass(500);
    expect((await sendHello(cluster, CONTROLLER, 'alice')).isClosed).toBe(true);
    expect(linesOf(cluster, 1, 'Rejecting a link of User:alice')).toHaveLength(1);
  });

  test('a link is closed when its principal loses ClusterAction', async () => {
    const cluster = new ClusterWorld({ config: { ...saslController, ...openAuthorizer } });
    await cluster.start();
    const link = await sendHello(cluster, CONTROLLER, 'alice');
    expect(link.isClosed).toBe(false);
    const creations = [ruleOf('allow broker all cluster kafka-cluster')];
    await cluster.request(1, CreateAclsRequest, CreateAclsResponse, 3, { creations });
    await cluster.pass(10);
    expect(link.isClosed).toBe(true);
    expect(linesOf(cluster, 1, 'Closing the link of User:alice')).toHaveLength(1);
  });
});

test.each([
  ['the controller listener', saslController],
  ['the inter-broker listener', weakController],
])(
  'with SASL on %s, look-ups of 2 s and a round trip of 300 ms, a cluster forms and fails over',
  async (_, config) => {
    const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4], config });
    const { network } = cluster.world;
    network.faults.delayMs = 150;
    for (const nodeId of [1, 2, 3, 4]) network.lookupMs.set(`10.0.0.${nodeId}`, 2_000);
    await cluster.start();
    const isLinked = (nodeId: number): boolean =>
      [...cluster.broker(nodeId).peers!.peers()].filter((peer) => peer.hearsUs && !peer.withholdsRecords)
        .length === 3;
    await cluster.untilTrue(() => [1, 2, 3, 4].every(isLinked), 30_000);
    await cluster.pass(2_000);
    expect(nodeIds.flatMap((nodeId) => linesOf(cluster, nodeId, 'Lost node'))).toEqual([]);
    const { metadata } = cluster.broker(4).services;
    const { controllerId } = metadata;
    cluster.crash(controllerId);
    await cluster.untilTrue(() => ![-1, controllerId].includes(metadata.controllerId));
    await cluster.until(cluster.launch(controllerId));
  },
);

test('a starting broker that is no super user itself accepts links from other users', async () => {
  const cluster = new ClusterWorld({
    config: { ...saslController, ...openAuthorizer, 'super.users': 'User:admin' },
  });
  void cluster.launch(1);
  await cluster.pass(500);
  expect((await sendHello(cluster, CONTROLLER, 'alice')).isClosed).toBe(false);
});
