import {
  AddRaftVoterRequest,
  AddRaftVoterResponse,
  DescribeClusterRequest,
  DescribeClusterResponse,
  ErrorCode,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
} from '../../../protocol';
import { decodeReply, MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker({ 'broker.rack': 'r1' });
});

const request = (version: number, endpointType = 1, includeClusterAuthorizedOperations = false) =>
  broker.request(DescribeClusterRequest, DescribeClusterResponse, version, {
    includeClusterAuthorizedOperations,
    endpointType,
  });

test('every version returns cluster id, controller and brokers', async () => {
  for (const version of servedVersions(60)) {
    expect(await request(version)).toMatchObject({
      errorCode: 0,
      clusterId: broker.broker.clusterId,
      controllerId: 1,
      brokers: [{ brokerId: 1, host: '127.0.0.1', port: 9092, rack: 'r1' }],
      clusterAuthorizedOperations: -(2 ** 31),
    });
  }
  expect((await request(0, 1, true)).clusterAuthorizedOperations).toBe(8096);
});

test('rejects a report query that is not an object, or has more than 64 KiB', async () => {
  const errorOf = async (query: unknown): Promise<number> => {
    const body = {
      includeClusterAuthorizedOperations: false,
      reportQuery: Buffer.from(JSON.stringify(query)),
    };
    return (await broker.request(DescribeClusterRequest, DescribeClusterResponse, 2, body)).errorCode;
  };
  expect(await errorOf({ name: 'events', group: 'g'.repeat(32_767) })).toBe(ErrorCode.NONE);
  expect(await errorOf({ name: 'events', group: 'g'.repeat(65_536) })).toBe(ErrorCode.INVALID_REQUEST);
  expect(await errorOf('events')).toBe(ErrorCode.INVALID_REQUEST);
});

test('refuses controller endpoints and unknown endpoint types', async () => {
  expect(await request(1, 2)).toMatchObject({
    errorCode: ErrorCode.MISMATCHED_ENDPOINT_TYPE,
    endpointType: 1,
    brokers: [],
  });
  expect(await request(1, 7)).toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_ENDPOINT_TYPE, brokers: [] });
});

test('the cluster id survives a restart', async () => {
  const { clusterId } = await request(2);
  broker = await broker.restart('power');
  expect((await request(2)).clusterId).toBe(clusterId);
});

test("a controller's listener names the voters, the other controllers and the leader", async () => {
  const configOf = (nodeId: number) => ({
    'controller.listener.names': 'CONTROLLER',
    ...(nodeId <= 2 ? { 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' } : {}),
    ...(nodeId > 2 ? { listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093' } : {}),
  });
  const cluster = await MovingCluster.with([[4, 5]], { configOf });
  const controllers = async () => {
    const client = await MemoryClient.connect(cluster.world, 9093, '10.0.0.1');
    client.send(DescribeClusterRequest, 2, { includeClusterAuthorizedOperations: false, endpointType: 2 });
    await cluster.eventually(() => client.frames.length > 0);
    const response = decodeReply(DescribeClusterResponse, 2, client.frames[0]!);
    expect(response).toMatchObject({
      errorCode: 0,
      endpointType: 2,
      controllerId: cluster.metadata.controllerId,
    });
    return response.brokers.map(({ brokerId, host, port }) => `${brokerId}@${host}:${port}`);
  };
  const at = (...nodeIds: number[]) => nodeIds.map((nodeId) => `${nodeId}@10.0.0.${nodeId}:9093`);
  expect(await controllers()).toEqual(at(1, 2, 3));
  await cluster.request(4, AddRaftVoterRequest, AddRaftVoterResponse, 0, {
    ...cluster.voter(5),
    timeoutMs: 5_000,
    listeners: [],
  });
  for (const nodeId of [2, 3])
    await cluster.request(4, RemoveRaftVoterRequest, RemoveRaftVoterResponse, 0, cluster.voter(nodeId));
  expect(await controllers()).toEqual(at(1, 2, 5));
});
