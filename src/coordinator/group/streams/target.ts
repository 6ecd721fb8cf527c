/** The target assignment of a streams group for its current epoch. */

import { ResourceType } from '../../../config/config-entry';
import { groupConfigValue } from '../../../config/group-config';
import { listElements } from '../../../config/keys';
import { configsOf } from '../../../metadata/image';
import type { MachineRecord } from '../../../replicated/machine';
import { logEvent } from '../../../telemetry/events';
import { counted } from '../../../text/counted';
import type { GroupContext } from '../context';
import { groupSetting } from '../modern/settings';
import { changedTargets, inAssignorOrder } from '../modern/target';
import type { ConfiguredTopology } from './configure';
import type { StreamsGroup } from './group';
import type { StreamsMember } from './member';
import { targetEpochRecord, targetRecord } from './records';
import type { Offsets } from './soft-state';
import { assignSticky } from './sticky';
import { sameTargetTasks, type TargetTasks } from './tasks';

/** The only supported assignor: other names in `group.streams.assignors` are classes that cannot run here. */
export const ASSIGNOR = 'sticky';

const STANDBY_COUNT = 'num.standby.replicas';
const TAGS = 'rack.aware.assignment.tags';

/** The settings that affect task assignment, as stored with the group epoch. */
export function assignmentConfigs(context: GroupContext, groupId: string): ReadonlyMap<string, string> {
  const configs = new Map([
    [STANDBY_COUNT, String(groupSetting(context, groupId, 'streams.num.standby.replicas'))],
  ]);
  const own = configsOf(context.image(), ResourceType.group, groupId);
  const tags = listElements(groupConfigValue('streams.rack.aware.assignment.tags', own, context.config));
  if (tags.length > 0) configs.set(TAGS, tags.join());
  return configs;
}

export const sameConfigs = (one: ReadonlyMap<string, string>, other: ReadonlyMap<string, string>): boolean =>
  one.size === other.size && [...one].every(([key, value]) => other.get(key) === value);

/** Required client tags that this member lacks. */
export const missingTags = (
  { clientTags }: StreamsMember,
  configs: ReadonlyMap<string, string>,
): readonly string[] => listElements(configs.get(TAGS) ?? '').filter((tag) => !clientTags.has(tag));

export interface AssignedEpoch {
  readonly epoch: number;
  /** Offsets from the triggering heartbeat, which are not in the group's state yet. */
  readonly reported: { readonly memberId: string; readonly state: Offsets } | null;
  readonly configs: ReadonlyMap<string, string>;
  readonly topology: ConfiguredTopology;
}

/** Computes the targets of all members. Only those that differ are written. No task runs before all topics exist. */
export function newTargets(
  context: GroupContext,
  group: StreamsGroup,
  members: ReadonlyMap<string, StreamsMember>,
  { configs, epoch, reported, topology }: AssignedEpoch,
  nowMs: number,
): { readonly targets: ReadonlyMap<string, TargetTasks>; readonly records: readonly MachineRecord[] } {
  const { groupId } = group;
  const ordered = inAssignorOrder(members);
  const targets =
    topology.trouble === null
      ? assignSticky({
          members: ordered.map(({ assigned, memberId, processId }) => ({
            memberId,
            processId,
            assigned,
            stateOffsets:
              reported?.memberId === memberId ? reported.state : group.softState.offsetsOf(memberId).state,
          })),
          subtopologies: topology.subtopologies,
          standbyCount: Number(configs.get(STANDBY_COUNT) ?? 0),
        })
      : new Map<string, TargetTasks>();
  const records = changedTargets(group, ordered, targets, sameTargetTasks).map(([memberId, target]) =>
    targetRecord(groupId, memberId, target),
  );
  records.push(targetEpochRecord(groupId, epoch, nowMs));
  logEvent(
    context.logger,
    'info',
    { kind: 'group-stable', group: groupId, epoch },
    `Group ${groupId}: epoch ${epoch}, assigned by ${ASSIGNOR} to ${counted(members.size, 'member')}.`,
  );
  return { targets, records };
}
