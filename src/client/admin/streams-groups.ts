/** Administration of streams groups. */
import {
  ErrorCode,
  StreamsGroupDescribeRequest,
  StreamsGroupDescribeResponse,
  type ValueOf,
} from '../../../protocol';
import type { Address, ClientConnection } from '../connection';
import { check } from '../errors';

type Described = ValueOf<typeof StreamsGroupDescribeResponse>['groups'][number];

export interface StreamsDescription extends Described {
  readonly coordinator: Address;
}

export type TaskIds = Described['members'][number]['assignment']['activeTasks'];

const api = { request: StreamsGroupDescribeRequest, response: StreamsGroupDescribeResponse };

/** null: the broker does not support streams groups. @throws ResponseError  also if the group does not exist */
export async function describeStreamsGroup(
  connection: ClientConnection,
  group: string,
): Promise<StreamsDescription | null> {
  if (connection.versionOf(api) === null) return null;
  const response = await connection.send(api, { groupIds: [group], includeAuthorizedOperations: false });
  const found = response.groups[0]!;
  if (found.errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
  check(found.errorCode, `Group ${group}`, found.errorMessage);
  return { ...found, coordinator: connection.address };
}

/** Topics whose records the tasks of each subtopology read. */
export const topicsRead = ({ topology }: Described): ReadonlyMap<string, readonly string[]> =>
  new Map(
    (topology?.subtopologies ?? []).map(({ repartitionSourceTopics, sourceTopics, subtopologyId }) => [
      subtopologyId,
      [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)],
    ]),
  );

/** Partitions that these tasks read. */
export const partitionsOf = (
  group: Described,
  tasks: TaskIds,
): readonly { readonly topic: string; readonly partitions: readonly number[] }[] => {
  const topics = topicsRead(group);
  return tasks.flatMap(({ partitions, subtopologyId }) =>
    (topics.get(subtopologyId) ?? []).map((topic) => ({ topic, partitions })),
  );
};
