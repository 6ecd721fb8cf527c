/**
 * After UNKNOWN_MEMBER_ID a consumer forgets its member id. Some clients, such as kafkajs, then join on another connection,
 * and cannot be told from a new consumer. After REBALANCE_IN_PROGRESS they first try to join with the old id.
 */
import { ErrorCode, type HeartbeatResponse, type OffsetCommitResponse } from '../../../protocol';

const replaced = <Result extends { readonly errorCode: number }>(result: Result): Result =>
  result.errorCode === ErrorCode.UNKNOWN_MEMBER_ID
    ? { ...result, errorCode: ErrorCode.REBALANCE_IN_PROGRESS }
    : result;

/** For the responses to Heartbeat, SyncGroup and OffsetCommit. */
export function asRebalance(response: HeartbeatResponse | OffsetCommitResponse): object {
  if (!('topics' in response)) return replaced(response);
  const topics = response.topics.map((topic) => ({ ...topic, partitions: topic.partitions.map(replaced) }));
  return { ...response, topics };
}
