import { ErrorCode } from '../../../../protocol';
import { partitionsOf } from '../modern/owned';
import type { StreamsGroup } from './group';
import type { Offsets } from './soft-state';
import { ASSIGNOR } from './target';
import { byRole, eachTask, NO_TASKS } from './tasks';
import { bySubtopologyId } from './topology';
import type { DescribedStreamsGroup, DescribedTopology, InternalTopic, TaskOffset, TopicInfo } from './types';

export function describeGroup(group: StreamsGroup): DescribedStreamsGroup {
  const { assignmentEpoch, groupId, members, softState, state: groupState, stored, targets } = group;
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    groupId,
    groupState,
    groupEpoch: stored.epoch,
    assignmentEpoch,
    assignorName: ASSIGNOR,
    topology: describedTopology(group),
    members: [...members.values()].map((member) => ({
      ...member,
      clientTags: [...member.clientTags].map(([key, value]) => ({ key, value })),
      taskOffsets: listed(softState.offsetsOf(member.memberId).state),
      taskEndOffsets: listed(softState.offsetsOf(member.memberId).end),
      assignment: byRole((role) => partitionsOf(member.assigned[role])),
      targetAssignment: targets.get(member.memberId) ?? NO_TASKS,
    })),
  };
}

/** Includes partition counts once all topics exist; until then, the topology as the members sent it. */
function describedTopology({ softState, topology }: StreamsGroup): DescribedTopology | null {
  if (topology === null) return null;
  const configured = softState.configured?.topology;
  const subtopologies =
    configured?.trouble === null
      ? [...configured.subtopologies.values()].map((subtopology) => ({
          ...subtopology,
          stateChangelogTopics: subtopology.stateChangelogTopics.map(infoOf),
          repartitionSourceTopics: subtopology.repartitionSourceTopics.map(infoOf),
        }))
      : [...topology.subtopologies].sort(bySubtopologyId);
  return {
    epoch: topology.epoch,
    subtopologies: subtopologies.map((subtopology) => ({
      subtopologyId: subtopology.subtopologyId,
      sourceTopics: [...subtopology.sourceTopics].sort(),
      repartitionSinkTopics: [...subtopology.repartitionSinkTopics].sort(),
      stateChangelogTopics: [...subtopology.stateChangelogTopics].sort(byName),
      repartitionSourceTopics: [...subtopology.repartitionSourceTopics].sort(byName),
    })),
  };
}

const infoOf = ({ name, partitionCount, replicationFactor, topicConfigs }: InternalTopic): TopicInfo => ({
  name,
  partitions: partitionCount,
  replicationFactor,
  topicConfigs: [...topicConfigs],
});

const byName = (one: TopicInfo, other: TopicInfo): number => (one.name < other.name ? -1 : 1);

function listed(offsets: Offsets): readonly TaskOffset[] {
  const tasks: TaskOffset[] = [];
  eachTask(offsets, (subtopologyId, partition, offset) => tasks.push({ subtopologyId, partition, offset }));
  return tasks.sort((one, other) => bySubtopologyId(one, other) || one.partition - other.partition);
}
