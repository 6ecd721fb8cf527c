/** Records of classic groups in `__consumer_offsets`, in the versions that Kafka writes and its tools read. */
import { encodeGroupRecord } from '../../../../protocol';
import type { MachineRecord } from '../../../replicated/machine';
import type { ClassicGroup } from './group';
import { EMPTY_ASSIGNMENT, metadataOf } from './member';

const FLEXIBLE_VERSION = 4;

/** A generation with its members and assignments; without `assignments`, their current ones. */
export function groupRecord(
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Buffer> | null = null,
): MachineRecord {
  const { lastTimeout, protocolName } = group;
  return encodeGroupRecord(
    'GroupMetadata',
    { group: group.groupId },
    {
      protocolType: group.protocolType ?? '',
      generation: group.generationId,
      protocol: protocolName,
      leader: group.leaderId,
      currentStateTimestamp: group.stateTimestampMs,
      members: [...group.members.values()].map((member) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        rebalanceTimeout: member.rebalanceTimeoutMs,
        sessionTimeout: member.sessionTimeoutMs,
        subscription: metadataOf(member, protocolName!),
        assignment:
          assignments === null ? member.assignment : (assignments.get(member.memberId) ?? EMPTY_ASSIGNMENT),
      })),
      lastTimeout,
    },
    lastTimeout === null ? undefined : FLEXIBLE_VERSION,
  );
}

/** A new group that has had no generation yet. */
export function newGroupRecord({ groupId, stateTimestampMs }: ClassicGroup): MachineRecord {
  return encodeGroupRecord(
    'GroupMetadata',
    { group: groupId },
    {
      protocolType: '',
      generation: 0,
      protocol: null,
      leader: null,
      currentStateTimestamp: stateTimestampMs,
      members: [],
    },
  );
}
