/** Controller operation that restarts a partition whose replicas have all lost their disks. */
import { ErrorCode } from '../../../protocol';
import { refused } from '../api-error';
import { ELECTIONS_UNHEARD_MAX } from '../strays';
import { AS_CREATED, originOf, partitionRecord } from '../transitions';
import type { Result } from '../types';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';

export interface PartitionRestart {
  readonly topicId: string;
  readonly index: number;
  /** The partition epoch (see `Transition`) at which all replicas were found empty. */
  readonly epoch: number;
  /** The highest leader epoch that the replicas know. */
  readonly leaderEpoch: number;
}

/** The empty replicas become the first voters of a new Raft group. Logs of the old one become strays. */
export function restartPartition(
  { image }: Pick<ControllerState, 'image'>,
  { topicId, index, epoch, leaderEpoch }: PartitionRestart,
  { highestEpoch }: Pick<ControllerContext, 'highestEpoch'>,
): ControllerOutcome<Result> {
  const reject = (errorCode: ErrorCode, message: string) => ({
    records: [],
    response: refused(errorCode, message),
  });
  const topic = image.topicsById.get(topicId);
  const partition = topic?.partitions[index];
  if (topic === undefined || partition === undefined)
    return reject(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'The topic was deleted.');
  const { transition = AS_CREATED } = partition;
  const origin = originOf(partition);
  if (transition.epoch !== epoch || !origin.every((nodeId) => image.brokers.has(nodeId)))
    return reject(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, 'The replicas changed during the election.');
  const { floor, permit } = transition;
  const knownEpoch = Math.max(
    leaderEpoch,
    partition.epochFloor,
    highestEpoch(topic),
    floor?.term ?? 0,
    permit?.term ?? 0,
  );
  const record = partitionRecord(topicId, {
    ...partition,
    voters: origin.map((nodeId) => ({ nodeId, incarnation: image.brokers.get(nodeId)!.incarnation })),
    epochFloor: knownEpoch + ELECTIONS_UNHEARD_MAX,
    isRestarted: true,
    transition: { ...transition, epoch: epoch + 1, floor: null, permit: null },
  });
  return { records: [record], response: { errorCode: ErrorCode.NONE, errorMessage: null } };
}
