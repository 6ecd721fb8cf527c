import {
  ErrorCode,
  type InputOf,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
} from '../../protocol';
import { isMoving } from '../metadata/transitions';
import type { Handler } from './handler';

type Response = InputOf<typeof ListPartitionReassignmentsResponse>;

/**
 * ListPartitionReassignments: v0.
 *
 * Behaviour: lists the partitions whose replicas are moving. Unknown topics and partitions are left out.
 */
export const listPartitionReassignments: Handler<ListPartitionReassignmentsRequest, Response> = {
  apiKey: 46,
  handle(request, { broker }) {
    const { topicsByName } = broker.metadata.image;
    const requested = request.topics?.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.flatMap((index) => topicsByName.get(name)?.partitions[index] ?? []),
    })) ?? [...topicsByName.values()];
    const topics = requested
      .map(({ name, partitions }) => ({
        name,
        partitions: partitions.filter(isMoving).map(({ index, replicas, transition }) => ({
          partitionIndex: index,
          replicas,
          addingReplicas: transition!.adding,
          removingReplicas: transition!.removing,
        })),
      }))
      .filter(({ partitions }) => partitions.length > 0);
    return { response: { errorCode: ErrorCode.NONE, errorMessage: null, topics } };
  },
  errorResponse: (_request, errorCode) => ({ errorCode, errorMessage: null, topics: [] }),
};
