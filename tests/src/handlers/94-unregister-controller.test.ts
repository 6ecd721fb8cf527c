import {
  errorName,
  MetadataRequest,
  MetadataResponse,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
  UnregisterControllerRequest,
  UnregisterControllerResponse,
} from '../../../protocol';
import { MovingCluster } from '../../support/moving-cluster';

const configOf = (nodeId: number) => ({
  'controller.listener.names': 'CONTROLLER',
  ...(nodeId <= 3
    ? { 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' }
    : { 'process.roles': 'broker' }),
});

test('controllers get no replicas, and clients hear neither of them nor of a dead broker', async () => {
  const cluster = await MovingCluster.with([[4, 5]], { configOf });
  const shown = async () => {
    const { brokers, controllerId, topics } = await cluster.request(4, MetadataRequest, MetadataResponse, 9, {
      topics: [{ name: 'new' }],
      allowAutoTopicCreation: true,
    });
    const { offlineReplicas, replicaNodes } = topics[0]!.partitions[0]!;
    const brokerIds = brokers.map(({ nodeId }) => nodeId);
    expect(brokerIds).toContain(controllerId);
    return [brokerIds, [...replicaNodes].sort(), offlineReplicas];
  };
  expect(await shown()).toEqual([[4, 5], [4, 5], []]);
  expect(await cluster.move([1, 4])).toBe('INVALID_REPLICA_ASSIGNMENT');
  cluster.crash(5);
  await cluster.pass(1_000);
  expect(await shown()).toEqual([[4], [4, 5], [5]]);
});

test('a controller is forgotten when it has no vote and is down', async () => {
  const cluster = await MovingCluster.with([[4, 5]], { configOf });
  const unregister = async (controllerId: number) =>
    errorName(
      (
        await cluster.request(4, UnregisterControllerRequest, UnregisterControllerResponse, 0, {
          controllerId,
        })
      ).errorCode,
    );
  expect([await unregister(9), await unregister(4)]).toEqual(Array(2).fill('CONTROLLER_ID_NOT_REGISTERED'));
  expect(await unregister(3)).toBe('INVALID_REQUEST');
  await cluster.request(4, RemoveRaftVoterRequest, RemoveRaftVoterResponse, 0, cluster.voter(3));
  expect(await unregister(3)).toBe('INVALID_REQUEST');
  await cluster.stop(3);
  await cluster.pass(500);
  expect(await unregister(3)).toBe('NONE');
  expect([...cluster.metadata.image.nodes.keys()].sort()).toEqual([1, 2, 4, 5]);
});
