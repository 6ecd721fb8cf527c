import {
  ErrorCode,
  StreamsGroupDescribeRequest,
  StreamsGroupDescribeResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../protocol';
import { startGroupBroker } from '../../support/groups';
import { servedVersions } from '../../support/simulated-broker';
import { joiningStreams } from '../../support/streams-members';
import { createTopic } from '../../support/topics';

test('every version: the topology, and each member with its tasks', async () => {
  const broker = await startGroupBroker({ 'group.streams.initial.rebalance.delay.ms': '0' });
  await createTopic(broker, 't', { partitions: 2 });
  await createTopic(broker, 'g-counts-changelog', { partitions: 2 });
  await broker.request(StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, 1, {
    groupId: 'g',
    memberId: 'm',
    memberEpoch: 0,
    endpointInformationEpoch: 0,
    userEndpoint: { host: 'h', port: 65_000 },
    taskOffsets: [{ subtopologyId: '0', partition: 1, offset: 7 }],
    ...joiningStreams('t', 'g'),
  });
  for (const version of servedVersions(89)) {
    const { groups } = await broker.request(
      StreamsGroupDescribeRequest,
      StreamsGroupDescribeResponse,
      version,
      {
        groupIds: ['g', 'missing'],
        includeAuthorizedOperations: false,
        includeTopologyDescription: version > 0,
      },
    );
    const tasks = {
      activeTasks: [{ subtopologyId: '0', partitions: [0, 1] }],
      standbyTasks: [],
      warmupTasks: [],
    };
    expect(groups[0]).toMatchObject({
      errorCode: 0,
      groupState: 'Stable',
      topology: {
        epoch: 0,
        subtopologies: [
          { sourceTopics: ['t'], stateChangelogTopics: [{ name: 'g-counts-changelog', partitions: 2 }] },
        ],
      },
      members: [
        {
          memberId: 'm',
          userEndpoint: { host: 'h', port: 65_000 },
          taskOffsets: [{ subtopologyId: '0', partition: 1, offset: 7 }],
          assignment: tasks,
          targetAssignment: tasks,
          isClassic: false,
        },
      ],
      assignorName: version > 0 ? 'sticky' : null,
      topologyDescriptionStatus: version > 0 ? 1 : 0,
    });
    expect(groups[1]).toMatchObject({ errorCode: ErrorCode.GROUP_ID_NOT_FOUND, members: [] });
  }
});
