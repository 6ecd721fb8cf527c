import { AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, ErrorCode } from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', { partitions: 2 });
});

test('accepts only the present directory of a replica', async () => {
  const { location } = broker.broker.services.host.disk;
  for (const version of servedVersions(34)) {
    const response = await broker.request(AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, version, {
      dirs: [
        {
          path: location,
          topics: [
            { name: 't', partitions: [0, 9] },
            { name: 'nope', partitions: [0] },
          ],
        },
        { path: `${location}/`, topics: [{ name: 't', partitions: [1] }] },
        {
          path: '/elsewhere',
          topics: [
            { name: 'nope', partitions: [1] },
            { name: 'other', partitions: [] },
          ],
        },
      ],
    });
    expect(response.results).toEqual([
      {
        topicName: 't',
        partitions: [
          { partitionIndex: 0, errorCode: 0 },
          { partitionIndex: 9, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
          { partitionIndex: 1, errorCode: ErrorCode.LOG_DIR_NOT_FOUND },
        ],
      },
      {
        topicName: 'nope',
        partitions: [
          { partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
          { partitionIndex: 1, errorCode: ErrorCode.LOG_DIR_NOT_FOUND },
        ],
      },
    ]);
  }
});

test('a cordoned directory accepts no replica', async () => {
  broker = await broker.restart('process', { 'cordoned.log.dirs': '*' });
  const { results } = await broker.request(AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, 2, {
    dirs: [{ path: broker.broker.services.host.disk.location, topics: [{ name: 't', partitions: [0] }] }],
  });
  expect(results[0]!.partitions).toEqual([
    { partitionIndex: 0, errorCode: ErrorCode.INVALID_REPLICA_ASSIGNMENT },
  ]);
});
