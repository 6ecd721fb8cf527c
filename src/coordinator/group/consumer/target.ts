/** The target assignment of a consumer group for its current epoch. */

import type { BrokerConfig } from '../../../config/broker-config';
import { consumerAssignors } from '../../../config/built-in-classes';
import { listElements } from '../../../config/keys';
import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import { counted } from '../../../text/counted';
import { type Assignment, sameAssignment } from '../assignors/assignment';
import { assignors } from '../assignors/assignors';
import { inHashOrder, stringHash } from '../assignors/hash-order';
import type { GroupContext } from '../context';
import { changedTargets, inAssignorOrder } from '../modern/target';
import { sameNames, topicIdsOf } from '../modern/topics';
import type { ConsumerGroup } from './group';
import type { ConsumerMember } from './member';
import { targetEpochRecord, targetRecord } from './records';

/**
 * The assignors in `group.consumer.assignors`, which may be given as Kafka's class names. Other classes
 * cannot run here.
 */
export function servedAssignors(config: BrokerConfig): readonly string[] {
  const names = listElements(config.value('group.consumer.assignors')!).flatMap(
    (name) => consumerAssignors.get(name) ?? [],
  );
  return names.length === 0 ? ['uniform'] : names;
}

/** The assignor that most members request, else the broker's first. */
export function assignorOf({ config }: GroupContext, members: ReadonlyMap<string, ConsumerMember>): string {
  const votes = new Map<string, number>();
  for (const { serverAssignor } of members.values()) {
    if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1);
  }
  let preferred: string | null = null;
  for (const name of inHashOrder(votes.keys(), stringHash)) {
    if (preferred === null || votes.get(name)! > votes.get(preferred)!) preferred = name;
  }
  return preferred ?? servedAssignors(config)[0]!;
}

/** Computes the targets of all members. Only those that differ are written. */
export function newTargets(
  context: GroupContext,
  group: ConsumerGroup,
  members: ReadonlyMap<string, ConsumerMember>,
  epoch: number,
  nowMs: number,
): { readonly targets: ReadonlyMap<string, Assignment>; readonly records: readonly MachineRecord[] } {
  const image = context.image();
  const ordered = inAssignorOrder(members);
  const topicIds = new Map<string, readonly string[]>();
  const idsOf = (member: ConsumerMember): readonly string[] => {
    const names = group.topicNamesOf(member);
    const key = names.join('\n');
    const known = topicIds.get(key) ?? [...topicIdsOf(names, image)];
    topicIds.set(key, known);
    return known;
  };
  const name = assignorOf(context, members);
  const assigned = assignors.get(name)!({
    members: ordered.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      topicIds: idsOf(member),
      assigned: group.targetOf(member),
    })),
    isAlike: areAlike(ordered),
    partitionCountOf: (topicId) => image.topicsById.get(topicId)!.partitions.length,
  });
  const records = changedTargets(group, ordered, assigned, sameAssignment).map(([memberId, target]) =>
    targetRecord(group.groupId, memberId, target),
  );
  records.push(targetEpochRecord(group.groupId, epoch, nowMs));
  logEvent(
    context.logger,
    'info',
    { kind: 'group-stable', group: group.groupId, epoch },
    `Group ${group.groupId}: epoch ${epoch}, assigned by ${name} to ${counted(members.size, 'member')}.`,
  );
  return { targets: assigned, records };
}

/**
 * As in Kafka, a member that subscribes to both names and a regular expression counts as different from all
 * others.
 */
function areAlike([first, ...others]: readonly ConsumerMember[]): boolean {
  const { subscribedTopicNames: names, subscribedTopicRegex: pattern } = first!;
  if (pattern !== '' && names.length > 0) return false;
  return others.every(
    ({ subscribedTopicNames, subscribedTopicRegex }) =>
      subscribedTopicRegex === pattern && sameNames(subscribedTopicNames, names),
  );
}
