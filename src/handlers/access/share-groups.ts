/** Authorization of the share group APIs, including those for offsets. */
import {
  type AlterShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
  ErrorCode,
  errorOf,
  type InputOf,
  type ShareGroupDescribeResponse,
  zeroUuid,
} from '../../../protocol';
import { Operation, Resource } from '../../security/authorizer/actions';
import { HIDDEN_TOPICS, toSubscribe } from './consumer-groups';
import { each } from './each';
import { all, answering, changed, type Guard, onGroup, whole } from './guard';

type Described = InputOf<typeof ShareGroupDescribeResponse>;
type Offsets = InputOf<typeof DescribeShareGroupOffsetsResponse>;

const { describe, read } = Operation;

export const shareGroupHeartbeatGuard = all(onGroup(read), toSubscribe);

/** The handlers authorize the topics, because a session may hold topics from earlier requests. */
export const shareSessionGuard = whole(({ groupId }: { readonly groupId: string | null }) =>
  groupId === null ? null : [read, Resource.group, groupId],
);

/** A group that reads a topic which the client may not see is shown without its members. */
const withoutHiddenTopics = answering((response: Described, { permissions }) => ({
  ...response,
  groups: response.groups.map((group) => {
    const isSeen = group.members
      .flatMap(({ assignment }) => assignment.topicPartitions)
      .every(({ topicName }) => permissions.sees(describe, Resource.topic, topicName));
    if (isSeen) return group;
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    return { ...group, errorCode, errorMessage: HIDDEN_TOPICS, members: [] };
  }),
}));

export const shareGroupDescribeGuard = all(
  withoutHiddenTopics,
  each('groupIds', 'groups', () => (groupId: string) => [describe, Resource.group, groupId]),
);

const topicRefusal = {
  errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: errorOf(ErrorCode.TOPIC_AUTHORIZATION_FAILED)!.description,
};

const refused = { startOffset: -1, leaderEpoch: 0, lag: -1, ...topicRefusal };

/** Topics that the client may not describe are omitted when it lists all, and rejected when it names them. */
const withoutHiddenOffsets: Guard<DescribeShareGroupOffsetsRequest, Offsets> = (handler) => ({
  ...handler,
  handle(request, context) {
    const isNamed = new Set(
      request.groups.filter(({ topics }) => topics !== null).map(({ groupId }) => groupId),
    );
    return changed(handler.handle(request, context), (response) => ({
      ...response,
      groups: response.groups.map((group) => ({
        ...group,
        topics: group.topics.flatMap((topic): Offsets['groups'][number]['topics'] => {
          if (context.permissions.sees(describe, Resource.topic, topic.topicName)) return [topic];
          if (!isNamed.has(group.groupId)) return [];
          const partitions = topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, ...refused }));
          return [{ ...topic, topicId: zeroUuid, partitions }];
        }),
      })),
    }));
  },
});

export const shareOffsetsGuard = all(
  withoutHiddenOffsets,
  each('groups', 'groups', () => ({ groupId }: { readonly groupId: string }) => [
    describe,
    Resource.group,
    groupId,
  ]),
);

/** A topic that the client may not read fails individually, and without its id, which would reveal that it exists. */
function toChangeTopics<Topic extends { readonly topicName: string }>(
  refusalOf: (topic: Topic) => object,
): Guard {
  const refusingTopics: Guard<{ readonly topics: readonly Topic[] }> = (handler) => ({
    ...handler,
    errorResponse(request, errorCode, context) {
      if (errorCode !== topicRefusal.errorCode) return handler.errorResponse(request, errorCode, context);
      const responses = request.topics.map((topic) => ({
        topicName: topic.topicName,
        topicId: zeroUuid,
        ...refusalOf(topic),
      }));
      return { errorCode: ErrorCode.NONE, errorMessage: null, responses };
    },
  });
  return all(
    each('topics', 'responses', () => (topic: Topic) => [read, Resource.topic, topic.topicName]),
    refusingTopics,
  );
}

export const alterShareOffsetsGuard = all(
  onGroup(read),
  toChangeTopics(({ partitions }: AlterShareGroupOffsetsRequest['topics'][number]) => ({
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...topicRefusal })),
  })),
);

export const deleteShareOffsetsGuard = all(
  onGroup(Operation.delete),
  toChangeTopics(() => topicRefusal),
);
