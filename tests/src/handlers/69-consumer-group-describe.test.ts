import {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
} from '../../../protocol';
import { Member, startGroupBroker } from '../../support/groups';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';

const describeGroups = async (broker: SimulatedBroker, version: number, groupIds: readonly string[]) =>
  (
    await broker.request(ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, version, {
      groupIds,
      includeAuthorizedOperations: true,
    })
  ).groups;

test('every version describes members with what they have and are to have', async () => {
  const broker = await startGroupBroker();
  const topicId = await createTopic(broker, 't', { partitions: 2 });
  const { memberEpoch } = await broker.request(
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    1,
    {
      groupId: 'g',
      memberId: 'm',
      memberEpoch: 0,
      instanceId: 'i',
      rackId: 'r',
      rebalanceTimeoutMs: 10_000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
    },
  );
  const partitions = { topicPartitions: [{ topicId, topicName: 't', partitions: [0, 1] }] };
  for (const version of servedVersions(69)) {
    expect(await describeGroups(broker, version, ['g'])).toEqual([
      {
        errorCode: 0,
        errorMessage: null,
        groupId: 'g',
        groupState: 'Stable',
        groupEpoch: memberEpoch,
        assignmentEpoch: memberEpoch,
        assignorName: 'uniform',
        members: [
          {
            memberId: 'm',
            instanceId: 'i',
            rackId: 'r',
            memberEpoch,
            clientId: 'memory',
            clientHost: '/192.0.2.1',
            subscribedTopicNames: ['t'],
            subscribedTopicRegex: '',
            assignment: partitions,
            targetAssignment: partitions,
            memberType: version >= 1 ? 1 : -1,
          },
        ],
        authorizedOperations: 3400,
      },
    ]);
  }
});

test('other groups are not found', async () => {
  const broker = await startGroupBroker();
  await (await Member.connect(broker, 'classic')).alone();
  const notFound = (groupId: string) => ({
    errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    errorMessage: expect.stringContaining(groupId),
    groupId,
    members: [],
    authorizedOperations: -(2 ** 31),
  });
  expect(await describeGroups(broker, 1, ['classic', 'nobody'])).toMatchObject([
    notFound('classic'),
    notFound('nobody'),
  ]);
});

test('while the consumer protocol is off, every group gets UNSUPPORTED_VERSION', async () => {
  const broker = await startGroupBroker({ 'group.coordinator.rebalance.protocols': 'classic' });
  expect(await describeGroups(broker, 1, ['g'])).toMatchObject([
    { groupId: 'g', errorCode: ErrorCode.UNSUPPORTED_VERSION },
  ]);
});
