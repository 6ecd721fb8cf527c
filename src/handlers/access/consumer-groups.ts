/** Authorization of the consumer group protocol APIs. */
import {
  type ConsumerGroupDescribeResponse,
  type ConsumerGroupHeartbeatRequest,
  ErrorCode,
  type InputOf,
} from '../../../protocol';
import { Operation, Resource } from '../../security/authorizer/actions';
import { each } from './each';
import { all, answering, checking, errorFor, onGroup } from './guard';

type Described = InputOf<typeof ConsumerGroupDescribeResponse>;

const { describe, read } = Operation;

/** The subscription is rejected if the member may not describe one of its topics. */
export const toSubscribe = checking(
  ({ subscribedTopicNames }: ConsumerGroupHeartbeatRequest, context) =>
    (subscribedTopicNames ?? [])
      .map((name) => errorFor(context, [describe, Resource.topic, name]))
      .find((errorCode) => errorCode !== ErrorCode.NONE) ?? ErrorCode.NONE,
);

export const consumerGroupHeartbeatGuard = all(onGroup(read), toSubscribe);

export const HIDDEN_TOPICS =
  'The group has described topic(s) that the client is not authorized to describe.';

/** A group that reads a topic which the client may not see is shown without its members. */
const withoutHiddenTopics = answering((response: Described, { permissions }) => ({
  ...response,
  groups: response.groups.map((group) => {
    const isSeen = group.members
      .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
      .flatMap(({ topicPartitions }) => topicPartitions)
      .every(({ topicName }) => permissions.sees(describe, Resource.topic, topicName));
    if (isSeen) return group;
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    return { ...group, errorCode, errorMessage: HIDDEN_TOPICS, members: [] };
  }),
}));

export const consumerGroupDescribeGuard = all(
  withoutHiddenTopics,
  each('groupIds', 'groups', () => (groupId: string) => [describe, Resource.group, groupId]),
);
