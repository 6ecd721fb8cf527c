/** How many tasks a topology has with the topics that exist, and which topics the broker must create for it. */
import { ErrorCode } from '../../../../protocol';
import type { MetadataImage } from '../../../metadata/types';
import { GroupError } from '../modern/group-error';
import { decidePartitionCounts, largest } from './partition-counts';
import { bySubtopologyId, readTopics } from './topology';
import {
  type InternalTopic,
  type StatusDetail,
  StreamsStatus,
  type Subtopology,
  type TopicInfo,
  type Topology,
} from './types';

export interface ConfiguredSubtopology {
  readonly subtopologyId: string;
  readonly taskCount: number;
  readonly isStateful: boolean;
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly repartitionSourceTopics: readonly InternalTopic[];
  readonly stateChangelogTopics: readonly InternalTopic[];
}

export interface ConfiguredTopology {
  /** By id, in order; empty where source topics are missing or do not fit. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology>;
  /** Why no task can run; null if all topics are ready. */
  readonly trouble: StatusDetail | null;
  readonly missingTopics: readonly InternalTopic[];
}

export const troubled = (statusCode: StreamsStatus, statusDetail: string): ConfiguredTopology => ({
  subtopologies: new Map(),
  trouble: { statusCode, statusDetail },
  missingTopics: [],
});

/** Each subtopology has a task for each partition that it reads, so a small topology can ask for millions. */
const TASKS_MAX = 100_000;
const SHOWN_MAX = 3;

function summary(names: readonly string[]): string {
  const others = names.length - SHOWN_MAX;
  const shown = names.slice(0, SHOWN_MAX).join(', ');
  return others > 0 ? `${shown} and ${others} additional topics` : shown;
}

/** Rejects a topology that is invalid regardless of which topics exist. */
export function configureTopics(
  topology: Topology,
  { topicsByName }: Pick<MetadataImage, 'topicsByName'>,
): ConfiguredTopology | GroupError {
  const sources = new Set(topology.subtopologies.flatMap(({ sourceTopics }) => sourceTopics));
  const missing = [...sources].filter((name) => !topicsByName.has(name)).sort();
  if (missing.length > 0) {
    return troubled(StreamsStatus.missingSourceTopics, `Source topics ${summary(missing)} are missing.`);
  }
  const existing = (name: string): number | undefined => topicsByName.get(name)?.partitions.length;
  const decided = decidePartitionCounts(topology, existing);
  if (decided instanceof GroupError) return decided;
  if (typeof decided === 'string') return troubled(StreamsStatus.incorrectlyPartitionedTopics, decided);

  const subtopologies = [...topology.subtopologies]
    .sort(bySubtopologyId)
    .map((subtopology) => configured(subtopology, (name) => existing(name) ?? decided.get(name)!, decided));
  const missingByName = new Map<string, InternalTopic>();
  for (const { repartitionSourceTopics, stateChangelogTopics } of subtopologies) {
    for (const topic of [...repartitionSourceTopics, ...stateChangelogTopics]) {
      const found = existing(topic.name);
      if (found === undefined) {
        if (!missingByName.has(topic.name)) missingByName.set(topic.name, topic);
      } else if (found !== topic.partitionCount) {
        return troubled(
          StreamsStatus.incorrectlyPartitionedTopics,
          `Existing topic ${topic.name} has different number of partitions: expected ${topic.partitionCount}, found ${found}`,
        );
      }
    }
  }
  const taskCount = subtopologies.reduce((sum, subtopology) => sum + subtopology.taskCount, 0);
  if (taskCount > TASKS_MAX) {
    const message = `The topology has ${taskCount} tasks; the limit is ${TASKS_MAX}.`;
    return new GroupError(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
  }
  const missingTopics = [...missingByName.values()];
  const names = missingTopics.map(({ name }) => name);
  return {
    subtopologies: new Map(subtopologies.map((subtopology) => [subtopology.subtopologyId, subtopology])),
    trouble:
      names.length === 0
        ? null
        : {
            statusCode: StreamsStatus.missingInternalTopics,
            statusDetail: `Internal topics are missing: ${summary(names)}`,
          },
    missingTopics,
  };
}

function configured(
  subtopology: Subtopology,
  countOf: (topic: string) => number,
  decided: ReadonlyMap<string, number>,
): ConfiguredSubtopology {
  const internal = ({ name, partitions, replicationFactor, topicConfigs }: TopicInfo): InternalTopic => ({
    name,
    partitionCount: partitions === 0 ? decided.get(name)! : partitions,
    replicationFactor,
    topicConfigs: topicConfigs ?? [],
  });
  return {
    subtopologyId: subtopology.subtopologyId,
    taskCount: largest(readTopics(subtopology).map(countOf)),
    isStateful: subtopology.stateChangelogTopics.length > 0,
    sourceTopics: subtopology.sourceTopics,
    repartitionSinkTopics: subtopology.repartitionSinkTopics,
    repartitionSourceTopics: subtopology.repartitionSourceTopics.map(internal),
    stateChangelogTopics: subtopology.stateChangelogTopics.map(internal),
  };
}
