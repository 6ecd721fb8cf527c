import {
  CreateAclsRequest,
  CreateAclsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../../protocol';
import { MemoryClient } from '../../../support/memory-client';
import { MovingCluster } from '../../../support/moving-cluster';
import { logIn } from '../../../support/sasl';
import { createToken, tokenSettings } from '../../../support/tokens';

const SASL_PORT = 9094;

/** Broker 1 is the controller, and a resource without ACLs is open to everyone. */
async function start(config = {}): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([[1, 2, 3]], {
    nodeIds: [1, 2, 3],
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
      ...config,
    },
  });
  await cluster.eventually(() => cluster.metadata.controllerId === 1);
  expect(await cluster.write('first')).toBe('NONE');
  return cluster;
}

const isOutdated = (cluster: MovingCluster, nodeId: number): boolean =>
  cluster.broker(nodeId).services.fitness.isOutdated;

test('a broker that is cut off fails a DeleteTopics that waits for the current ACLs', async () => {
  const cluster = await start();
  cluster.cut(3, [1, 2]);
  const { responses } = await cluster.request(3, DeleteTopicsRequest, DeleteTopicsResponse, 5, {
    topicNames: ['t'],
    timeoutMs: 30_000,
  });
  expect(errorName(responses[0]!.errorCode)).toBe('NOT_CONTROLLER');
});

const TOPIC = { resourceType: 2, resourceName: 't' };
const CLUSTER = { resourceType: 4, resourceName: 'kafka-cluster' };
const [ALL, CLUSTER_ACTION] = [2, 9];

async function allowAt(
  cluster: MovingCluster,
  nodeId: number,
  acls: readonly (readonly [resource: typeof TOPIC, principal: string, operation: number])[],
): Promise<string> {
  const literalGrant = { resourcePatternType: 3, host: '*', permissionType: 3 };
  const { results } = await cluster.request(nodeId, CreateAclsRequest, CreateAclsResponse, 3, {
    creations: acls.map(([resource, principal, operation]) => ({
      ...resource,
      ...literalGrant,
      principal,
      operation,
    })),
  });
  return errorName(results[0]!.errorCode);
}

async function setAt(
  cluster: MovingCluster,
  nodeId: number,
  resource: typeof TOPIC,
  name: string,
  value: string,
) {
  const exchange = [IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1] as const;
  const { responses } = await cluster.request(nodeId, ...exchange, {
    resources: [{ ...resource, configs: [{ name, value, configOperation: 0 }] }],
    validateOnly: false,
  });
  return errorName(responses[0]!.errorCode);
}

const creationOf = (name: string) => ({
  topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 30_000,
});

async function createAt(cluster: MovingCluster, nodeId: number, name: string): Promise<string> {
  const { topics } = await cluster.request(
    nodeId,
    CreateTopicsRequest,
    CreateTopicsResponse,
    7,
    creationOf(name),
  );
  return errorName(topics[0]!.errorCode);
}

describe.each([false, true])(
  'a right that is revoked while a broker is cut off (it knows: %s)',
  (isKnown) => {
    test.each<[string, (cluster: MovingCluster) => Promise<string>]>([
      ['a topic', (cluster) => setAt(cluster, 3, TOPIC, 'retention.ms', '1')],
      [
        'the brokers',
        (cluster) => setAt(cluster, 3, { resourceType: 4, resourceName: '' }, 'log.retention.ms', '1'),
      ],
      ['the ACLs', (cluster) => allowAt(cluster, 3, [[CLUSTER, 'User:ANONYMOUS', ALL]])],
    ])('does not change %s when the cut heals', async (_what, change) => {
      const cluster = await start();
      cluster.cut(3, [1, 2]);
      if (isKnown) await cluster.eventually(() => isOutdated(cluster, 3));
      // Once a resource has an ACL, only the rights that are named remain.
      const remaining = [[TOPIC, 'User:other', ALL] as const, [CLUSTER, 'User:*', CLUSTER_ACTION] as const];
      expect(await allowAt(cluster, 1, remaining)).toBe('NONE');
      cluster.node(1).machine.host.monotonic.after(5_000, () => cluster.world.network.heal());
      expect(await change(cluster)).toMatch(/^(TOPIC|CLUSTER)_AUTHORIZATION_FAILED$/);
    });
  },
);

/** Requests the metadata of a topic, which creates it. */
async function describeAt(cluster: MovingCluster, nodeId: number, name: string): Promise<string> {
  const { topics } = await cluster.request(nodeId, MetadataRequest, MetadataResponse, 9, {
    topics: [{ name }],
    allowAutoTopicCreation: true,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  });
  return errorName(topics[0]!.errorCode);
}

/** Cuts broker 3 off for a moment, and meanwhile revokes the right to create the topic `new`. */
async function revokeDuringShortCut(cluster: MovingCluster): Promise<void> {
  cluster.cut(3, [1, 2]);
  const remaining = [
    [{ ...TOPIC, resourceName: 'new' }, 'User:other', ALL] as const,
    [CLUSTER, 'User:*', CLUSTER_ACTION] as const,
  ];
  expect(await allowAt(cluster, 1, remaining)).toBe('NONE');
  cluster.node(1).machine.host.monotonic.after(200, () => cluster.world.network.heal());
}

test('a right that is revoked during a short cut creates no topic', async () => {
  const cluster = await start();
  await revokeDuringShortCut(cluster);
  expect(await createAt(cluster, 3, 'new')).toBe('TOPIC_AUTHORIZATION_FAILED');
});

test('a right that is revoked during a short cut creates no topic automatically', async () => {
  const cluster = await start();
  await revokeDuringShortCut(cluster);
  expect(await describeAt(cluster, 3, 'new')).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  await cluster.eventually(() => !cluster.broker(3).services.mayLackGrants());
  expect(await describeAt(cluster, 3, 'new')).toBe('TOPIC_AUTHORIZATION_FAILED');
  expect(await describeAt(cluster, 3, 'allowed')).toBe('NONE');
  expect([...cluster.metadata.image.topicsByName.keys()].sort()).toEqual(['allowed', 't']);
});

test('a broker that stays cut off sends a client that needs a new topic to another broker', async () => {
  const cluster = await start();
  cluster.cut(3, [1, 2]);
  const { monotonic } = cluster.node(3).machine.host;
  const startMs = monotonic.nowMs();
  expect(await describeAt(cluster, 3, 'new')).toBe('LEADER_NOT_AVAILABLE');
  // The wait for the controller would time out after five simulated seconds.
  expect(monotonic.nowMs() - startMs).toBeLessThan(5_000);
});

test('a right that is revoked while a broker is cut off creates no token for another owner', async () => {
  const cluster = await start({
    ...tokenSettings,
    listeners: `PLAINTEXT://:9092,SASL_PLAINTEXT://:${SASL_PORT},CONTROLLER://:9093`,
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map':
      'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  });
  const alice = await MemoryClient.connect(cluster.world, SASL_PORT, '10.0.0.3');
  await logIn(cluster.world, alice, { mechanism: 'PLAIN', user: 'alice', password: 'secret' });
  const createForCarol = async () =>
    errorName((await createToken(cluster, alice, { owner: 'carol' })).errorCode);
  expect(await createForCarol()).toBe('NONE');
  cluster.cut(3, [1, 2]);
  const carol = { resourceType: 7, resourceName: 'User:carol' };
  expect(await allowAt(cluster, 1, [[carol, 'User:other', ALL]])).toBe('NONE');
  cluster.node(1).machine.host.monotonic.after(200, () => cluster.world.network.heal());
  expect(await createForCarol()).toBe('DELEGATION_TOKEN_AUTHORIZATION_FAILED');
});

test('a broker with a full disk creates topics while other changes are on their way to it', async () => {
  const cluster = await start();
  const { disk } = cluster.node(3).machine;
  disk.faults.spaceSizeBytes = disk.usedSizeBytes() + 1;
  await cluster.write('second');
  await cluster.eventually(() => cluster.broker(3).services.fitness.shouldBeAvoided);
  const client = await MemoryClient.connect(cluster.world, 9092, '10.0.0.1');
  const names = Array.from({ length: 200 }, (_, at) => `other-${at}`);
  for (const name of names) client.send(CreateTopicsRequest, 7, creationOf(name));
  const errors: string[] = [];
  for (let at = 0; at < 20; at++) errors.push(await createAt(cluster, 3, `new-${at}`));
  expect(errors).toEqual(Array(20).fill('NONE'));
});

test('a broker with ACLs that is cut off still changes its log level', async () => {
  const cluster = await start();
  cluster.cut(3, [1, 2]);
  await cluster.eventually(() => isOutdated(cluster, 3));
  expect(await setAt(cluster, 3, { resourceType: 8, resourceName: '3' }, 'root', 'INFO')).toBe('NONE');
});
