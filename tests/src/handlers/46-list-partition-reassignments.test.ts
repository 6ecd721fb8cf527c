import { ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse } from '../../../protocol';
import { MovingCluster } from '../../support/moving-cluster';
import { startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

test('lists nothing while nothing moves', async () => {
  const broker = await startSimulatedBroker();
  await createTopic(broker, 't');
  const topics = [
    { name: 't', partitionIndexes: [0, 9] },
    { name: 'nope', partitionIndexes: [0] },
  ];
  for (const requested of [null, [], topics]) {
    expect(
      await broker.request(ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, 0, {
        topics: requested,
        timeoutMs: 1_000,
      }),
    ).toEqual({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, topics: [] });
  }
});

test('lists a move until it is over', async () => {
  const cluster = await MovingCluster.with([
    [1, 2],
    [1, 2],
  ]);
  const list = async (topics: { name: string; partitionIndexes: number[] }[] | null) =>
    (
      await cluster.request(3, ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, 0, {
        topics,
      })
    ).topics;
  cluster.crash(4);
  await cluster.move([4, 2]);
  const moves = [
    {
      name: 't',
      partitions: [{ partitionIndex: 0, replicas: [4, 2, 1], addingReplicas: [4], removingReplicas: [1] }],
    },
  ];
  expect(await list(null)).toEqual(moves);
  expect(await list([{ name: 't', partitionIndexes: [0, 1, 2] }])).toEqual(moves);
  expect(await list([{ name: 't', partitionIndexes: [1] }])).toEqual([]);
  await cluster.until(cluster.launch(4));
  await cluster.settled();
  expect(await list(null)).toEqual([]);
});
