/** The topology of an application: subtopologies that read, write and keep topics. */
import type { Subtopology, Topology } from './types';

/** Names of all topics that the application needs to run. */
export function requiredTopics({ subtopologies }: Topology): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { repartitionSourceTopics, sourceTopics, stateChangelogTopics } of subtopologies) {
    for (const name of sourceTopics) names.add(name);
    for (const { name } of repartitionSourceTopics) names.add(name);
    for (const { name } of stateChangelogTopics) names.add(name);
  }
  return names;
}

/** Topics whose records a subtopology reads. Its tasks have the numbers of their partitions. */
export const readTopics = ({ repartitionSourceTopics, sourceTopics }: Subtopology): readonly string[] => [
  ...sourceTopics,
  ...repartitionSourceTopics.map(({ name }) => name),
];

/** The subtopology that reads each topic. */
export const readersOf = ({ subtopologies }: Topology): ReadonlyMap<string, string> =>
  new Map(
    subtopologies.flatMap((subtopology) =>
      readTopics(subtopology).map((topic) => [topic, subtopology.subtopologyId] as const),
    ),
  );

export const bySubtopologyId = (
  one: { readonly subtopologyId: string },
  other: { readonly subtopologyId: string },
): number => (one.subtopologyId < other.subtopologyId ? -1 : one.subtopologyId > other.subtopologyId ? 1 : 0);

/** Ignores the order of subtopologies, but not the order of topics. */
export function sameTopology(one: Topology, other: Topology): boolean {
  const textOf = ({ epoch, subtopologies }: Topology): string =>
    JSON.stringify([epoch, ...[...subtopologies].sort(bySubtopologyId)]);
  return textOf(one) === textOf(other);
}
