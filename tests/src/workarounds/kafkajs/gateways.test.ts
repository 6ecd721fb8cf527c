import { ApiVersionsRequest, ApiVersionsResponse } from '../../../../protocol';
import { MemoryClient } from '../../../support/memory-client';
import type { MovingCluster } from '../../../support/moving-cluster';
import { connectToGateway, OldClient, threeLeaders } from './old-client';

const TRUE_LEADERS = [1, 2, 3];

/** The gateways that this broker names for many client ids. */
async function gatewayIdsAt(cluster: MovingCluster, nodeId: number): Promise<number[]> {
  const connection = await OldClient.connect(cluster, nodeId);
  const gatewayIds = [];
  for (let at = 0; at < 20; at++) {
    connection.client.clientId = `client-${at}`;
    const leaderIds = new Set(await connection.leaderIds());
    expect(leaderIds.size).toBe(1);
    gatewayIds.push(...leaderIds);
  }
  return gatewayIds;
}

const distinct = (ids: readonly number[]): number[] => [...new Set(ids)].sort();

test('the brokers agree on one gateway for each client, and only the clients of a stopped broker move', async () => {
  const cluster = await threeLeaders();
  const before = await gatewayIdsAt(cluster, 1);
  expect([distinct(before), await gatewayIdsAt(cluster, 2)]).toEqual([[1, 2, 3], before]);
  await cluster.stop(3);
  const after = await gatewayIdsAt(cluster, 1);
  expect(distinct(after)).toEqual([1, 2]);
  expect(after.map((id, at) => (before[at] === 3 ? 3 : id))).toEqual(before);
});

test('other versions, other greetings and a list of all topics show the true leaders', async () => {
  const cluster = await threeLeaders();
  const connection = await OldClient.connect(cluster, 1);
  const seen = [
    await connection.leaderIds(5),
    await connection.leaderIds(7),
    await connection.leaderIds(6, null),
  ];
  await connection.begin(ApiVersionsRequest, ApiVersionsResponse, 0, {})();
  expect([...seen, await connection.leaderIds()]).toEqual(Array(4).fill(TRUE_LEADERS));
});

test('no response names several leaders while the brokers notice a crash', async () => {
  const cluster = await threeLeaders();
  const connections = [await OldClient.connect(cluster, 1), await OldClient.connect(cluster, 2)];
  cluster.crash(3);
  const counts = [];
  for (let round = 0; round < 40; round++) {
    for (const connection of connections) counts.push(distinct(await connection.leaderIds()).length);
    await cluster.pass(25);
  }
  expect(distinct(counts)).toEqual([1]);
});

test('a broker that cannot reach another one is no gateway', async () => {
  const cluster = await threeLeaders();
  cluster.cut(2, [3]);
  await cluster.pass(1_000);
  for (const nodeId of [1, 2]) expect(distinct(await gatewayIdsAt(cluster, nodeId))).toEqual([1]);
});

test('the true leaders are named if no broker reaches all others', async () => {
  const cluster = await threeLeaders({ nodeIds: [1, 2, 3, 4, 5] });
  const connection = await OldClient.connect(cluster, 1);
  cluster.cut(4, [1, 2]);
  cluster.cut(5, [3]);
  await cluster.pass(1_000);
  expect(await connection.leaderIds()).toEqual(await connection.leaderIds(7));
});

test('a broker that is nearly full is no gateway', async () => {
  const cluster = await threeLeaders({ config: { 'max.connections': '20' } });
  const [, fullId] = await connectToGateway(cluster);
  for (let count = 0; count < 17; count++)
    await MemoryClient.connect(cluster.world, 9092, `10.0.0.${fullId}`);
  const otherId = (fullId % 3) + 1;
  await gatewayIdsAt(cluster, otherId);
  expect(await gatewayIdsAt(cluster, otherId)).not.toContain(fullId);
});

test('a listed client id gets the true leaders, and is reported if it produces', async () => {
  const cluster = await threeLeaders();
  const connection = await OldClient.connect(cluster, 1);
  const leaderCountsWith = async (ids: string): Promise<number[]> => {
    await cluster.set('brokers', { 'kafkajs.direct.client.ids': ids });
    await cluster.pass(100);
    const counts = [];
    for (const clientId of ['worker', 'shop']) {
      connection.client.clientId = clientId;
      counts.push(distinct(await connection.leaderIds()).length);
    }
    return counts;
  };
  const reportedIds = async (): Promise<unknown[]> => {
    await connection.write('a');
    const broker = cluster.broker(1).services;
    return broker.problems
      .current({ sees: () => true, seesTopic: () => true })
      .map(({ clientId, code }) => `${clientId} ${code}`);
  };
  expect([await leaderCountsWith('other, worker'), await reportedIds()]).toEqual([[3, 1], []]);
  expect([await leaderCountsWith('*'), await reportedIds()]).toEqual([
    [3, 3],
    ['shop producer-without-gateway'],
  ]);
  expect(await leaderCountsWith('')).toEqual([1, 1]);
});
