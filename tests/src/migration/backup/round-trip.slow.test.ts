// Everything that a client can observe, before a backup and after its restore.
import * as protocol from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { alterConfigs, describeConfigs } from '../../../../src/client/admin/configs';
import { commitOffsets, committedOffsets, listGroups } from '../../../../src/client/admin/groups';
import { setPassword } from '../../../../src/client/admin/passwords';
import { moveShareGroup, sharePartitions } from '../../../../src/client/admin/share-groups';
import { createToken, describeTokens } from '../../../../src/client/admin/tokens';
import { deleteRecords, deleteTopics } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { sendBatch } from '../../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../../src/client/produce/transaction-session';
import { clientSecurity } from '../../../../src/client/security';
import { ResourceType } from '../../../../src/config/config-entry';
import { PartitionReader } from '../../../../src/migration/common/partition-reader';
import { useSites } from '../../../support/backup-sites';
import { readCommitted } from '../../../support/read-committed';
import { SequencedProducer } from '../../../support/surviving-clients';
import { Members } from '../../../support/surviving-members';

const { run, start } = useSites();
type Site = Awaited<ReturnType<typeof start>>;

/** Only for a single node, since the nodes of one process have one listener each. */
const sasl = {
  listeners: 'PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
  'delegation.token.secret.key': 'key',
};
const config = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS;User:alice',
  'offsets.topic.num.partitions': 2,
  'share.coordinator.state.topic.num.partitions': 2,
};
const SETTINGS = [
  { type: ResourceType.topic, name: 'orders', key: 'retention.ms', value: '-1' },
  { type: ResourceType.broker, name: '', key: 'log.retention.bytes', value: '123456789' },
  { type: ResourceType.broker, name: '1', key: 'log.cleaner.threads', value: '2' },
  { type: ResourceType.group, name: 'workers', key: 'share.auto.offset.reset', value: 'earliest' },
] as const;
const ANY = 1;
const SOME_TIME_MS = Date.UTC(2025, 5, 1);

async function fillTopics({ broker, cluster, create, read, write }: Site, nodes: number): Promise<void> {
  await create('orders', 3, nodes);
  await create('table', 1, 1, 'compact');
  for (const topic of ['emptied', 'deleted']) await create(topic);
  for (const { key, value, ...resource } of SETTINGS)
    await alterConfigs(cluster, resource, [{ operation: 'set', key, value }]);
  const headers = [{ key: 'header', value: Buffer.from('value') }];
  const records = [0, 1, 2].map((at) => ({ timestamp: SOME_TIME_MS + at, key: null, value: null, headers }));
  await sendBatch(cluster, { topic: 'orders', partition: 0, records: buildBatch({ records }) });
  for (const topic of ['orders', 'table', 'emptied', 'deleted']) await write(topic, ['a', 'b', 'c']);
  await broker.test.compact('table');
  // The start of `orders` lies inside a batch.
  for (const [name, offset] of [
    ['orders', 1],
    ['emptied', 3],
  ] as const)
    await deleteRecords(cluster, await cluster.topic(name), new Map([[0, offset]]));
  await deleteTopics(cluster, ['deleted']);
  for (const value of ['aborted', 'committed']) {
    const at = { topic: 'orders', partition: 1 };
    const session = await TransactionSession.open(cluster, 'writer', 600_000);
    await session.include(at);
    await new SequencedProducer(session).send(cluster, at, 'key', value);
    if (value === 'committed') await session.commit();
  }
  expect(await read('orders', 1)).toEqual(['committed']);
}

/** The login succeeds only with the salt and the keys that were stored for the password. */
async function asAlice<T>({ broker }: Site, work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const settings = new Map([
    ['security.protocol', 'SASL_PLAINTEXT'],
    ['sasl.mechanism', 'SCRAM-SHA-256'],
  ]);
  const security = await clientSecurity(settings, null, { user: 'alice', password: 'secret' });
  const cluster = new Cluster({
    bootstrap: [broker.listeners[1]!],
    clientId: 'test',
    timeoutMs: 30_000,
    ...security,
  });
  return work(cluster).finally(() => cluster.close());
}

async function callRegistry({ broker }: Site, request: string, body?: object): Promise<unknown> {
  const [method, path] = request.split(' ') as [string, string];
  const response = await fetch(`${broker.registryUrl}${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('alice:secret')}`, 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  });
  const result: unknown = await response.json();
  expect({ request, result, status: response.status }).toMatchObject({ status: 200 });
  return result;
}

async function fillRegistry(site: Site): Promise<void> {
  const record = (name: string, type: string) =>
    JSON.stringify({ type: 'record', name, fields: [{ name: 'field', type }] });
  await callRegistry(site, 'PUT /config', { compatibility: 'FULL' });
  await callRegistry(site, 'PUT /config/orders-value', { compatibility: 'NONE' });
  await callRegistry(site, 'POST /subjects/item/versions', { schema: record('Item', 'long') });
  await callRegistry(site, 'POST /subjects/orders-value/versions', { schema: '"long"' });
  await callRegistry(site, 'POST /subjects/orders-value/versions', {
    schema: record('Order', 'Item'),
    references: [{ name: 'Item', subject: 'item', version: 1 }],
  });
  await callRegistry(site, 'DELETE /subjects/orders-value/versions/1');
  await callRegistry(site, 'PUT /mode/item', { mode: 'READONLY' });
}

const REGISTRY_PATHS = [
  '/schemas',
  '/schemas?deleted=true',
  '/config',
  '/config/orders-value',
  '/mode/item',
  '/subjects/item/versions/1/referencedby',
];

async function fillOtherState({ cluster }: Site): Promise<void> {
  await commitOffsets(cluster, 'readers', [
    { topic: 'orders', partition: 0, offset: 2, metadata: 'note' },
    { topic: 'table', partition: 0, offset: 3 },
  ]);
  await moveShareGroup(cluster, 'workers', [{ topic: 'orders', partition: 0, offset: 4 }]);
  await setPassword(cluster, 'alice', 'secret', ['SCRAM-SHA-256']);
  const connection = await cluster.any();
  await connection.send(
    { request: protocol.CreateAclsRequest, response: protocol.CreateAclsResponse },
    {
      creations: [
        {
          resourceType: 2,
          resourceName: 'ord',
          resourcePatternType: 4,
          principal: 'User:alice',
          host: '*',
          operation: 3,
          permissionType: 3,
        },
      ],
    },
  );
  await connection.send(
    { request: protocol.AlterClientQuotasRequest, response: protocol.AlterClientQuotasResponse },
    {
      entries: [
        {
          entity: [{ entityType: 'user', entityName: 'alice' }],
          ops: [{ key: 'producer_byte_rate', value: 1234, remove: false }],
        },
      ],
      validateOnly: false,
    },
  );
}

async function observePartition(cluster: Cluster, topic: string, partition: number) {
  const { endOffset, records, startOffset } = await readCommitted(cluster, { topic, partition });
  const reader = new PartitionReader(cluster, { topic, partition });
  const bytes: string[] = [];
  for await (const { batches } of reader.read(startOffset, endOffset))
    bytes.push(...batches.map((batch) => batch.toString('hex')));
  return { startOffset, endOffset, records, bytes, offsetByTime: await reader.offsetAt(SOME_TIME_MS + 2) };
}

/** Leaves out what a restore changes on purpose: leaders, epochs, producers, transactions, members and the coordinators' logs. */
async function observe(site: Site) {
  const { cluster } = site;
  const { brokers, clusterId, topics } = await cluster.describe(null);
  const partitions: Record<string, unknown> = {};
  for (const { id, name, partitions: all } of topics) {
    for (const { index, replicas } of all)
      partitions[`${name}-${index}`] = {
        id,
        replicas,
        ...(!name.startsWith('__') && (await observePartition(cluster, name, index))),
      };
  }
  const settings: Record<string, unknown> = {};
  for (const { name, type } of [
    ...SETTINGS,
    ...topics.map(({ name }) => ({ type: ResourceType.topic, name })),
  ]) {
    const [configs] = await describeConfigs(cluster, [{ type, name }]);
    // The static settings of a broker include its directory and ports.
    settings[`${type} ${name}`] = configs!.filter(
      (one) => type !== ResourceType.broker || SETTINGS.some(({ key }) => key === one.name),
    );
  }
  const connection = await cluster.any();
  const { finalizedFeatures } = await connection.send(
    { request: protocol.ApiVersionsRequest, response: protocol.ApiVersionsResponse },
    { clientSoftwareName: 'test', clientSoftwareVersion: '1' },
  );
  const { results: users } = await connection.send(
    {
      request: protocol.DescribeUserScramCredentialsRequest,
      response: protocol.DescribeUserScramCredentialsResponse,
    },
    { users: null },
  );
  const { resources: acls } = await connection.send(
    { request: protocol.DescribeAclsRequest, response: protocol.DescribeAclsResponse },
    {
      resourceTypeFilter: ANY,
      resourceNameFilter: null,
      patternTypeFilter: ANY,
      principalFilter: null,
      hostFilter: null,
      operation: ANY,
      permissionType: ANY,
    },
  );
  const { entries: quotas } = await connection.send(
    { request: protocol.DescribeClientQuotasRequest, response: protocol.DescribeClientQuotasResponse },
    { components: [], strict: false },
  );
  return {
    clusterId,
    brokerIds: brokers.map(({ id }) => id),
    finalizedFeatures: new Set(finalizedFeatures),
    partitions,
    settings,
    users,
    acls,
    quotas,
    offsets: await committedOffsets(cluster, 'readers'),
    shareOffsets: await sharePartitions(cluster, 'workers'),
    groups: new Set(
      (await listGroups(cluster)).map((group) => ({ ...group, state: null, coordinator: null })),
    ),
    tokens: brokers.length === 1 ? await asAlice(site, (alice) => describeTokens(alice, [])) : [],
    registry: await Promise.all(REGISTRY_PATHS.map((path) => callRegistry(site, `GET ${path}`))),
  };
}

test.each([
  ['a cluster', 3],
  ['a cluster', 1],
  ['a directory', 1],
])('the backup of %s with %d nodes restores all but the members of groups', async (kind, nodes) => {
  const options = {
    registry: true,
    ...(nodes === 1 ? { config: { ...config, ...sasl } } : { config, nodes }),
  };
  const original = await start('data', options);
  const members = new Members();
  await fillTopics(original, nodes);
  await fillOtherState(original);
  await fillRegistry(original);
  if (nodes === 1) await asAlice(original, (alice) => createToken(alice, null, ['User:bob'], -1));
  await members.join(original.cluster);
  const before = await observe(original);
  expect(before).toMatchObject({
    users: [{}],
    acls: [{}],
    quotas: [{}],
    offsets: [{}, {}],
    shareOffsets: [{}],
    tokens: nodes === 1 ? [{}] : [],
  });
  expect(before.registry.slice(0, 2)).toMatchObject([{ length: 2 }, { length: 3 }]);
  expect(before.groups.size).toBe(6);

  const output =
    (await run(kind === 'a cluster' ? `backup @backup -b ${original.address}` : 'backup @data @backup')) +
    (await run('restore @backup @new'));
  expect(output).toContain('Restart consumers without a group');
  // Warnings begin with an exclamation mark.
  expect(output).not.toMatch(/^(?:!|exit)/m);
  await original.stop();
  const restored = await start('new', options);

  await members.expect(restored.cluster, 'UNKNOWN_MEMBER_ID');
  expect(await observe(restored)).toEqual(before);
});
