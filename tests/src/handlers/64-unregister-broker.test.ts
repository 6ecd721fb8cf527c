import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DescribeClusterRequest,
  DescribeClusterResponse,
  errorName,
  UnregisterBrokerRequest,
  UnregisterBrokerResponse,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { startSimulatedBroker } from '../../support/simulated-broker';

test('an unknown broker and one that is alive are refused', async () => {
  const broker = await startSimulatedBroker();
  const unregister = async (brokerId: number) => {
    const response = await broker.request(UnregisterBrokerRequest, UnregisterBrokerResponse, 0, { brokerId });
    return `${errorName(response.errorCode)}: ${response.errorMessage}`;
  };
  expect(await unregister(9)).toBe('BROKER_ID_NOT_REGISTERED: No broker 9 is registered.');
  expect(await unregister(-1)).toMatch(/^BROKER_ID_NOT_REGISTERED/);
  expect(await unregister(1)).toMatch(/^INVALID_REQUEST: Broker 1 is alive/);
  expect(broker.broker.services.metadata.image.brokers.has(1)).toBe(true);
});

describe('a broker that is gone', () => {
  let cluster: ClusterWorld;
  let count = 0;
  const unregister = async (brokerId: number) =>
    errorName(
      (await cluster.request(2, UnregisterBrokerRequest, UnregisterBrokerResponse, 0, { brokerId }))
        .errorCode,
    );
  const createWithFour = async () => {
    const topic = {
      name: `t${count++}`,
      numPartitions: 1,
      replicationFactor: 4,
      assignments: [],
      configs: [],
    };
    const request = { topics: [topic], timeoutMs: 30_000, validateOnly: false };
    const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, request);
    return errorName(topics[0]!.errorCode);
  };
  /** Fenced ones too. */
  const registered = async (via: number) => {
    const request = { includeClusterAuthorizedOperations: false, includeFencedBrokers: true };
    const { brokers } = await cluster.request(
      via,
      DescribeClusterRequest,
      DescribeClusterResponse,
      2,
      request,
    );
    return brokers.map(({ brokerId }) => brokerId);
  };

  beforeEach(async () => {
    cluster = new ClusterWorld({
      nodeIds: [1, 2, 3, 4],
      config: { 'replication.factor.clamp': 'false' },
    });
    await cluster.start();
  });

  test('is removed once it is missed, gets no replicas, and may come back', async () => {
    expect(await createWithFour()).toBe('NONE');
    expect(await unregister(4)).toBe('INVALID_REQUEST');
    cluster.crash(4);
    await cluster.pass(1_000);
    expect(await registered(1)).toEqual([1, 2, 3, 4]);
    expect(await unregister(4)).toBe('NONE');
    expect(await registered(3)).toEqual([1, 2, 3]);
    expect(await createWithFour()).toBe('INVALID_REPLICATION_FACTOR');
    expect(await unregister(4)).toBe('BROKER_ID_NOT_REGISTERED');

    for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
    await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId))));
    expect(await registered(2)).toEqual([1, 2, 3]);
    await cluster.until(cluster.launch(4));
    expect(await registered(4)).toEqual([1, 2, 3, 4]);
    expect(await createWithFour()).toBe('NONE');
    const isWhole = (): boolean => {
      const { metadata } = cluster.broker(1).services;
      const { id } = metadata.image.topicsByName.get('t0')!;
      return metadata.leadership(id, 0).inSyncReplicas.length === 4;
    };
    await cluster.untilTrue(isWhole);
    expect(isWhole()).toBe(true);
  });

  test('that was only cut off registers again', async () => {
    const { network } = cluster.world;
    for (const nodeId of [1, 2, 3]) network.block('10.0.0.4', `10.0.0.${nodeId}`);
    await cluster.pass(12_000);
    expect(await unregister(4)).toBe('NONE');
    network.heal();
    await cluster.untilTrue(() => cluster.broker(2).services.metadata.image.brokers.has(4), 30_000);
    expect(await registered(2)).toEqual([1, 2, 3, 4]);
    expect(await createWithFour()).toBe('NONE');
  });
});
