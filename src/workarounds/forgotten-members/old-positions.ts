/**
 * @platformatic/kafka repeats a rejected commit as soon as it has joined again. That position is from before the data went back in
 * time, and would make the group skip records. A rejection would end the application's stream, so the position is acknowledged
 * and left out. If it was valid after all, the group at worst gets some records twice.
 *
 * The library may also have fetched new records at its old position before it learned anything. A stream that never reads the
 * group's offsets needs that commit, so it is only postponed: one that does read them gets the restored ones first.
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

/** The library gives each position the leader epoch that it knew when it fetched the record. */
function ageOf(
  named: Topic,
  position: Topic['partitions'][number],
  context: RequestContext,
): 'old' | 'new' | 'unknown' {
  const topicId = topicAtArrival(context, named)?.id;
  if (topicId === undefined || position.committedLeaderEpoch < 0) return 'unknown';
  const { leaderEpoch } = context.broker.metadata.leadership(topicId, position.partitionIndex);
  return position.committedLeaderEpoch < leaderEpoch ? 'old' : 'new';
}

/** A commit with an old position cannot be postponed, because its repetition would no longer be filtered. */
export function isWorthPostponing({ topics }: OffsetCommitRequest, context: RequestContext): boolean {
  const ages = topics.flatMap((named) => named.partitions.map((position) => ageOf(named, position, context)));
  return ages.includes('new') && !ages.includes('old');
}

/** Passes to `commit` only the positions that do not name an earlier leader epoch. */
export function withoutOldPositions(
  request: OffsetCommitRequest,
  context: RequestContext,
  commit: (rest: OffsetCommitRequest) => Handled<Committed>,
): Handled<Committed> {
  const rest: Topic[] = [];
  const leftOut: Committed['topics'][number][] = [];
  for (const named of request.topics) {
    const { old = [], other = [] } = Object.groupBy(named.partitions, (position) =>
      ageOf(named, position, context) === 'old' ? 'old' : 'other',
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
