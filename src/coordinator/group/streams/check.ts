/** Heartbeat validation that does not depend on the group's state. */
import { ErrorCode } from '../../../../protocol';
import { LEAVE_GROUP_EPOCH, LEAVE_GROUP_STATIC_EPOCH } from '../modern/epochs';
import { GroupError } from '../modern/group-error';
import type { StreamsHeartbeat, Topology } from './types';

export function checkHeartbeat(request: StreamsHeartbeat): GroupError | null {
  const wrong = whatIsWrong(request);
  if (wrong !== null) return new GroupError(ErrorCode.INVALID_REQUEST, wrong);
  const unfit = request.topology === null ? null : whatIsUnfit(request.topology);
  return unfit === null ? null : new GroupError(ErrorCode.STREAMS_INVALID_TOPOLOGY, unfit);
}

function whatIsWrong(request: StreamsHeartbeat): string | null {
  const { groupId, instanceId, memberEpoch, memberId, rackId, topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0) === true)
    return 'Regular expressions for source topics are not supported.';
  if (memberId.trim() === '') return 'The member id is empty.';
  if (groupId.trim() === '') return 'The group id is empty.';
  if (instanceId !== null && instanceId.trim() === '') return 'The instance id must be null or non-empty.';
  if (rackId !== null && rackId.trim() === '') return 'The rack id must be null or non-empty.';
  if (memberEpoch < LEAVE_GROUP_STATIC_EPOCH)
    return `The member epoch ${memberEpoch} is invalid: 0 joins, ${LEAVE_GROUP_EPOCH} and ${LEAVE_GROUP_STATIC_EPOCH} leave.`;
  if (memberEpoch === LEAVE_GROUP_STATIC_EPOCH && instanceId === null)
    return `Member epoch ${LEAVE_GROUP_STATIC_EPOCH} is only for static members, but the instance id is null.`;
  const reported = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  if (memberEpoch === 0) {
    if (request.rebalanceTimeoutMs === -1) return 'A joining member must set its rebalance timeout.';
    if (reported.some((tasks) => tasks?.length !== 0)) return 'A joining member must send empty task lists.';
    if (topology === null) return 'A joining member must send its topology.';
  } else if (topology !== null) return 'A topology can only be sent when joining.';
  return reported.includes(null) && reported.some((tasks) => tasks !== null)
    ? 'Active, standby and warmup tasks must be null together.'
    : null;
}

function whatIsUnfit({ epoch, subtopologies }: Topology): string | null {
  if (epoch < 0) return `The epoch ${epoch} of the topology is negative.`;
  const ids = new Set(subtopologies.map(({ subtopologyId }) => subtopologyId));
  if (ids.size < subtopologies.length) return 'Two subtopologies have the same id.';
  for (const subtopology of subtopologies) {
    const { copartitionGroups, repartitionSourceTopics, sourceTopics, stateChangelogTopics } = subtopology;
    const sized = stateChangelogTopics.find(({ partitions }) => partitions !== 0);
    if (sized !== undefined) {
      return `Changelog topic ${sized.name} must have an undefined partition count, but it is set to ${sized.partitions}.`;
    }
    const negative = repartitionSourceTopics.find(({ partitions }) => partitions < 0);
    if (negative !== undefined) return `Repartition topic ${negative.name} has a negative partition count.`;
    const isOutside = copartitionGroups.some(
      (group) =>
        group.sourceTopics.some((at) => sourceTopics[at] === undefined) ||
        group.repartitionSourceTopics.some((at) => repartitionSourceTopics[at] === undefined),
    );
    if (isOutside) return `Subtopology ${subtopology.subtopologyId} joins topics that it does not read.`;
  }
  return null;
}
