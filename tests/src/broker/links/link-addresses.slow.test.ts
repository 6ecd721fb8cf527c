// The simulated network has no TLS: link-matrix.slow.test.ts covers that.
import { encodeHello, linkFormats } from '../../../../src/cluster/hello';
import { type AdminSource, syncState } from '../../../../src/services/admin/admin';
import type { StopObstacle } from '../../../../src/telemetry/reports';
import { ClusterWorld } from '../../../support/cluster-world';
import { loginOf, type Settings } from '../../../support/link-security';
import { MemoryClient } from '../../../support/memory-client';
import { MovingCluster } from '../../../support/moving-cluster';

const config = {
  'controller.quorum.voters': '1@10.0.0.1:9093',
  'controller.listener.names': 'CONTROLLER',
  'inter.broker.listener.name': 'INNER',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INNER:SASL_PLAINTEXT',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  ...loginOf('controller', 'PLAIN'),
  ...loginOf('inner', 'PLAIN'),
};

/** Node 1 is a dedicated controller, and the others are only brokers. */
const dedicated = (nodeIds: number[], ofBroker: (nodeId: number) => Settings) => ({
  nodeIds,
  config,
  configOf: (nodeId: number): Settings =>
    nodeId === 1
      ? { 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' }
      : { 'process.roles': 'broker', listeners: 'PLAINTEXT://:9092,INNER://:9094', ...ofBroker(nodeId) },
});

const faultsAt = (cluster: ClusterWorld, nodeId: number): string[] =>
  cluster
    .broker(nodeId)
    .services.linkFaults()
    .map(({ fromId, toId }) => `${fromId}>${toId}`);

/** The status of `/syncz` on a node, and whether the links allow it to stop. */
async function signalsOf(cluster: ClusterWorld, nodeId: number): Promise<[number, boolean]> {
  const broker = cluster.broker(nodeId);
  const { status } = await cluster.until(syncState({ brokers: () => [broker] } as unknown as AdminSource));
  const obstacles = await cluster.until(
    new Promise<StopObstacle[]>((resolve) => broker.services.stopCheck.check(nodeId, resolve)),
  );
  return [status, !obstacles.some(({ isLinkFault }) => isLinkFault)];
}

const acceptingController = (account: string): Settings => ({
  'listener.name.inner.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${account} user_controller="controller-secret";`,
});

test.each([
  ['has its own user', {}, false],
  [
    'has its own SCRAM user',
    { ...loginOf('inner', 'SCRAM-SHA-256'), 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256' },
    false,
  ],
  ["has no login, and accepts the controller's", acceptingController(''), false],
  ["has a wrong login, and accepts the controller's", acceptingController('username="x" password="y"'), true],
])('brokers replicate if the inter-broker listener %s', async (_name, settings, hasFailedLogins) => {
  const cluster = await MovingCluster.with(
    [[2, 3]],
    dedicated([1, 2, 3], () => settings),
  );
  await cluster.write('one');
  await cluster.eventually(() => [2, 3].every((id) => cluster.replicaOn(id)!.highWatermark === 1));
  expect(cluster.running.some(({ lines }) => /Authentication failed/.test(lines.join()))).toBe(
    hasFailedLogins,
  );
  expect(faultsAt(cluster, 2)).toEqual([]);
});

test('rejected logins are reported everywhere, and make only the suspect unready', async () => {
  const wrong = loginOf('inner', 'PLAIN', 'inner', 'wrong');
  const cluster = new ClusterWorld(dedicated([1, 2, 3, 4], (nodeId) => (nodeId === 4 ? wrong : {})));
  await cluster.start();
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 4);
  expect(faultsAt(cluster, 2)).toEqual(['2>4', '3>4']);
  expect(await signalsOf(cluster, 2)).toEqual([200, false]);
  expect(await signalsOf(cluster, 4)).toEqual([503, true]);
  // With one other broker, nothing tells which of the two is wrong.
  await cluster.stop(3);
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 2);
  for (const nodeId of [2, 4]) expect(await signalsOf(cluster, nodeId)).toEqual([503, false]);
  await cluster.stop(4);
  await cluster.until(cluster.launch(4, loginOf('inner', 'PLAIN')));
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 0);
  expect(await signalsOf(cluster, 2)).toEqual([200, true]);
});

test('a voter that cannot log in, and so cannot start, is named by the others', async () => {
  const { 'controller.quorum.voters': _, ...common } = config;
  const cluster = new ClusterWorld({
    config: { ...common, listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093,INNER://:9094' },
  });
  await cluster.start();
  await cluster.stop(3);
  const [jaas] = Object.values(acceptingController('username="controller" password="wrong"'));
  void cluster.launch(3, { 'listener.name.controller.plain.sasl.jaas.config': jaas! });
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 2);
  expect(cluster.broker(1).services.linkFaults()[0]!.message).toMatch(
    /^Node 3 cannot open a link to node 1: Authentication failed/,
  );
  expect(await signalsOf(cluster, 1)).toEqual([200, false]);
  cluster.crash(3, 'process');
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 0);
});

test('a broker joins through a second controller listener, and an unusable third does not stop the start', async () => {
  const options = dedicated([1, 2], () => ({}));
  const ofController = {
    listeners: 'OLD://:9095,CONTROLLER://:9093,BROKEN://:9096',
    'controller.listener.names': 'OLD,CONTROLLER,BROKEN',
    'controller.quorum.voters': '1@10.0.0.1:9095',
    'listener.security.protocol.map': `${config['listener.security.protocol.map']},OLD:PLAINTEXT,BROKEN:SSL`,
  };
  const cluster = new ClusterWorld(options);
  await cluster.until(Promise.all([cluster.launch(1, ofController), cluster.launch(2)]));
  expect(cluster.node(1).lines.join()).toContain(
    'Controller listener BROKEN stays closed: Listener BROKEN uses TLS but has no certificate',
  );
});

test('a broker that the controller rejects after a restart is named by the other brokers', async () => {
  const cluster = new ClusterWorld(dedicated([1, 2, 3], () => ({})));
  await cluster.start();
  await cluster.stop(3);
  void cluster.launch(3, loginOf('controller', 'PLAIN', 'controller', 'wrong'));
  await cluster.untilTrue(() => faultsAt(cluster, 2).length > 0);
  expect(faultsAt(cluster, 2)).toEqual(['3>1']);
});

test.each<[string, Settings]>([
  ['no authorizer', {}],
  [
    'ClusterAction for anonymous clients',
    {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:controller;User:ANONYMOUS',
    },
  ],
])(
  'with %s, a PLAINTEXT inter-broker port admits only nodes that have logged in to a voter',
  async (_, settings) => {
    const plain = { ...settings, 'inter.broker.listener.name': 'PLAINTEXT' };
    const cluster = await MovingCluster.with(
      [[2, 3]],
      dedicated([1, 2, 3], () => plain),
    );
    const { self } = cluster.broker(3).peers!;
    await cluster.stop(3);
    // A rejected hello makes the broker ask the voters, so each is sent twice.
    for (const nodeId of [7, 7, 3, 3]) {
      const client = await MemoryClient.connect(cluster.world, 9092, '10.0.0.2');
      client.sendBytes(
        encodeHello({
          ...self,
          nodeId,
          bootId: 'other',
          formats: linkFormats,
          clusterId: null,
          link: 1,
          host: '',
          port: 0,
        }),
      );
      await cluster.pass(100);
      expect(client.isClosed).toBe(true);
    }
    await cluster.until(cluster.launch(3));
    await cluster.write('one');
    await cluster.eventually(() => [2, 3].every((id) => cluster.replicaOn(id)!.highWatermark === 1));
    expect(faultsAt(cluster, 2)).toEqual([]);
  },
);

/** Starts a node on whose machine port 9095 is in use. */
function launchBesidePort(cluster: ClusterWorld, nodeId: number, settings: Settings = {}) {
  const started = cluster.launch(nodeId, settings);
  cluster.node(nodeId).machine.host.network.listen(
    { host: '', port: 9095 },
    () => null,
    () => {},
  );
  return started;
}

test.each<[string, Settings, string]>([
  ['has a port that is in use', {}, 'Port in use'],
  [
    'has no usable mechanism',
    { 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTRA:SASL_PLAINTEXT' },
    'Listener EXTRA',
  ],
  ['has the port of the registry', { 'registry.port': '9095' }, 'registry.port is 9095 too'],
  ['has the port of the HTTP API', { 'rest.port': '9095' }, 'rest.port is 9095 too'],
])('a node starts without a controller listener that %s', async (_, settings, reason) => {
  const cluster = new ClusterWorld({
    nodeIds: [1],
    config: {
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093,EXTRA://:9095',
      'controller.listener.names': 'CONTROLLER,EXTRA',
      ...settings,
    },
  });
  await cluster.until(launchBesidePort(cluster, 1));
  expect(cluster.node(1).lines.join()).toContain(`Controller listener EXTRA stays closed: ${reason}`);
});

test("a wrong password is logged once, without the failures of the controller listener's settings", async () => {
  const cluster = new ClusterWorld(
    dedicated([1, 2, 3], (nodeId) => ({
      ...loginOf('inner', 'SCRAM-SHA-256', 'inner', `password-${nodeId}`),
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    })),
  );
  await cluster.start();
  await cluster.untilTrue(() => faultsAt(cluster, 1).length === 2);
  expect(cluster.node(2).lines.filter((line) => line.includes('The link to node 3'))).toEqual([
    expect.stringContaining('invalid credentials'),
  ]);
});

test('a node does not start without its first-named controller listener', async () => {
  const cluster = new ClusterWorld(dedicated([1], () => ({})));
  const started = launchBesidePort(cluster, 1, {
    listeners: 'OLD://:9093,CONTROLLER://:9095',
    'controller.listener.names': 'CONTROLLER,OLD',
    'listener.security.protocol.map': `${config['listener.security.protocol.map']},OLD:PLAINTEXT`,
  });
  await expect(cluster.until(started)).rejects.toThrow('Port in use');
});
