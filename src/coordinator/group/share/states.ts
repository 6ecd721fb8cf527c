/** Sends state requests for several share partitions at once. */
import { ErrorCode } from '../../../../protocol';
import { inOrder } from '../../../base/in-order';
import type {
  SharePartitionId,
  ShareStates,
  StateCall,
  StateCalls,
  StateResult,
} from '../../share-state/types';
import type { Assignment } from '../assignors/assignment';

export interface RequestedState<Call extends StateCall> extends SharePartitionId {
  readonly asked: StateCalls[Call]['asked'];
}

/** One result per partition, in order. */
export function requestAll<Call extends StateCall>(
  states: ShareStates,
  call: Call,
  topicPartitions: readonly RequestedState<Call>[],
  done: (responses: readonly StateResult<Call>[]) => void,
): void {
  inOrder(
    topicPartitions,
    ({ asked, groupId, partition, topicId }, onResponse: (response: StateResult<Call>) => void) =>
      states.request(call, { groupId, topicId, partition }, asked, onResponse),
    done,
  );
}

/** The partitions whose requests succeeded, by topic. */
export function succeeded(
  topicPartitions: readonly SharePartitionId[],
  responses: readonly StateResult<StateCall>[],
): Assignment {
  const topics = new Map<string, number[]>();
  for (const [at, { partition, topicId }] of topicPartitions.entries()) {
    if (responses[at]!.errorCode !== ErrorCode.NONE) continue;
    topics.set(topicId, [...(topics.get(topicId) ?? []), partition]);
  }
  return topics;
}
