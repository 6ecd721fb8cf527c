/** Maps endpoints to partitions, so that members can query each other for state that they do not host. */
import type { MetadataImage } from '../../../metadata/types';
import type { Owned } from '../modern/owned';
import type { ConfiguredTopology } from './configure';
import type { StreamsMember } from './member';
import type { EndpointPartitions } from './types';

export function endpointsOf(
  members: Iterable<StreamsMember>,
  topology: ConfiguredTopology,
  { topicsByName }: MetadataImage,
): readonly EndpointPartitions[] {
  const partitionsOf = (...all: readonly Owned[]): EndpointPartitions['activePartitions'] => {
    const tasks = new Map<string, Set<number>>();
    for (const [subtopologyId, partitions] of all.flatMap((owned) => [...owned])) {
      const known = tasks.get(subtopologyId) ?? new Set<number>();
      for (const partition of partitions.keys()) known.add(partition);
      tasks.set(subtopologyId, known);
    }
    return [...tasks].flatMap(([subtopologyId, numbers]) => {
      const subtopology = topology.subtopologies.get(subtopologyId);
      if (subtopology === undefined) return [];
      const { repartitionSourceTopics, sourceTopics } = subtopology;
      const topics = [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
      return topics.flatMap((topic) => {
        const count = topicsByName.get(topic)?.partitions.length ?? 0;
        const partitions = [...numbers].filter((partition) => partition < count).sort((a, b) => a - b);
        return partitions.length === 0 ? [] : [{ topic, partitions }];
      });
    });
  };
  return [...members].flatMap(({ assigned, userEndpoint }) =>
    userEndpoint === null
      ? []
      : [
          {
            userEndpoint,
            activePartitions: partitionsOf(assigned.active),
            standbyPartitions: partitionsOf(assigned.standby, assigned.warmup),
          },
        ],
  );
}
