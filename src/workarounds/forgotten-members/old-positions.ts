/**
 * @platformatic/kafka repeats a rejected commit as soon as it has joined again. That position is from before the data went back in
 * time, and would make the group skip records. An error would end the application's stream, so the position is acknowledged
 * and left out. If it was valid after all, the group at worst gets some records twice.
 */
import { ErrorCode, type OffsetCommitRequest } from '../../../protocol';
import type { Handled, RequestContext } from '../../handlers/common/handler';
import { topicAtArrival } from '../../handlers/common/topics';
import { mapResponse } from '../workaround';

export interface Committed {
  readonly topics: readonly { readonly partitions: readonly { readonly errorCode: number }[] }[];
}
type Topic = OffsetCommitRequest['topics'][number];

/**
 * That library names itself only on its first connection. Those that always do drop their old positions themselves, and
 * an application of theirs that seeks may rightly commit records of an earlier leader epoch.
 */
export const mayRepeatCommits = ({ connection }: RequestContext): boolean =>
  [undefined, 'platformatic-kafka'].includes(connection.client?.software?.name);

/** Passes to `commit` only the positions that do not name an earlier leader epoch. */
export function withoutOldPositions(
  request: OffsetCommitRequest,
  context: RequestContext,
  commit: (rest: OffsetCommitRequest) => Handled<Committed>,
): Handled<Committed> {
  const rest: Topic[] = [];
  const leftOut: Committed['topics'][number][] = [];
  for (const named of request.topics) {
    const topicId = topicAtArrival(context, named)?.id;
    const { old = [], other = [] } = Object.groupBy(named.partitions, (position) =>
      topicId !== undefined &&
      position.committedLeaderEpoch >= 0 &&
      position.committedLeaderEpoch <
        context.broker.metadata.leadership(topicId, position.partitionIndex).leaderEpoch
        ? 'old'
        : 'other',
    );
    if (other.length > 0) rest.push({ ...named, partitions: other });
    const partitions = old.map(({ partitionIndex }) => ({ partitionIndex, errorCode: ErrorCode.NONE }));
    if (partitions.length > 0) leftOut.push({ ...named, partitions });
  }
  return mapResponse(commit({ ...request, topics: rest }), (response) => ({
    ...response,
    topics: [...response.topics, ...leftOut],
  }));
}
