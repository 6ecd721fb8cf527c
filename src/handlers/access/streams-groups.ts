/** Authorization of the streams group APIs. */
import {
  ErrorCode,
  type InputOf,
  type StreamsGroupDescribeResponse,
  type StreamsGroupHeartbeatRequest,
} from '../../../protocol';
import { Operation, Resource } from '../../security/authorizer/actions';
import { each } from './each';
import { all, answering, checking, errorFor, onGroup } from './guard';

type Described = InputOf<typeof StreamsGroupDescribeResponse>;
type Subtopology = NonNullable<StreamsGroupHeartbeatRequest['topology']>['subtopologies'][number];

const { describe, read } = Operation;

const topicsOf = (
  subtopology: Pick<
    Subtopology,
    'repartitionSinkTopics' | 'repartitionSourceTopics' | 'sourceTopics' | 'stateChangelogTopics'
  >,
): readonly string[] => [
  ...subtopology.sourceTopics,
  ...subtopology.repartitionSinkTopics,
  ...subtopology.repartitionSourceTopics.map(({ name }) => name),
  ...subtopology.stateChangelogTopics.map(({ name }) => name),
];

/** The topology is rejected if the member may not describe one of its topics. */
const toRun = checking(
  ({ topology }: StreamsGroupHeartbeatRequest, context) =>
    (topology?.subtopologies ?? [])
      .flatMap(topicsOf)
      .map((name) => errorFor(context, [describe, Resource.topic, name]))
      .find((errorCode) => errorCode !== ErrorCode.NONE) ?? ErrorCode.NONE,
);

export const streamsGroupHeartbeatGuard = all(onGroup(read), toRun);

const HIDDEN_TOPICS = 'The described group uses topics that the client is not authorized to describe.';

/** A group that uses a topic which the client may not see is shown without its topology and members. */
const withoutHiddenTopics = answering((response: Described, { permissions }) => ({
  ...response,
  groups: response.groups.map((group) => {
    const isSeen = (group.topology?.subtopologies ?? [])
      .flatMap(topicsOf)
      .every((name) => permissions.sees(describe, Resource.topic, name));
    if (isSeen) return group;
    return {
      errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      errorMessage: HIDDEN_TOPICS,
      groupId: group.groupId,
      groupState: '',
      groupEpoch: 0,
      assignmentEpoch: 0,
      members: [],
    };
  }),
}));

export const streamsGroupDescribeGuard = all(
  withoutHiddenTopics,
  each('groupIds', 'groups', () => (groupId: string) => [describe, Resource.group, groupId]),
);
