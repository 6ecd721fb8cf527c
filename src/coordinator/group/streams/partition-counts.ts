/** Derives the partition counts of an application's internal topics from its source topics. */
import { ErrorCode } from '../../../../protocol';
import { GroupError } from '../modern/group-error';
import { readTopics } from './topology';
import type { Subtopology, Topology } from './types';

type Counts = ReadonlyMap<string, number>;
/** Returns a topic's partition count; undefined if the topic does not exist. */
type Existing = (topic: string) => number | undefined;

const invalid = (message: string): GroupError => new GroupError(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);

/** Unlike a spread into `Math.max`, it takes any number of counts. */
export const largest = (counts: readonly number[]): number =>
  counts.reduce((most, count) => Math.max(most, count), 0);

/** Each pass over the topology resolves at least one level of repartitioning. This limits passes times size. */
const STEPS_MAX = 2_000_000;

/** All source topics must exist. Returns an error message if the partition counts are incompatible. */
export function decidePartitionCounts(topology: Topology, existing: Existing): Counts | string | GroupError {
  const counts = repartitionCounts(topology.subtopologies, existing);
  if (counts instanceof GroupError) return counts;
  const countOf = (topic: string): number | undefined => existing(topic) ?? counts.get(topic);
  const wrong = copartition(topology.subtopologies, countOf, counts);
  if (wrong !== null) return wrong;
  for (const subtopology of topology.subtopologies) {
    const read = readTopics(subtopology).map((topic) => countOf(topic)!);
    if (read.length === 0) return invalid(`Subtopology ${subtopology.subtopologyId} reads no topic.`);
    const count = largest(read);
    for (const { name } of subtopology.stateChangelogTopics) counts.set(name, count);
  }
  return counts;
}

/** A repartition topic without a count of its own gets that of the largest topic which the writer reads. */
function repartitionCounts(
  subtopologies: readonly Subtopology[],
  existing: Existing,
): Map<string, number> | GroupError {
  const counts = new Map<string, number>();
  for (const { name, partitions } of subtopologies.flatMap((one) => one.repartitionSourceTopics)) {
    if (partitions !== 0) counts.set(name, partitions);
  }
  let isAnyLeft = true;
  let steps = 0;
  while (isAnyLeft) {
    isAnyLeft = false;
    const before = counts.size;
    for (const { repartitionSinkTopics, repartitionSourceTopics, sourceTopics } of subtopologies) {
      steps += 1 + repartitionSinkTopics.length + repartitionSourceTopics.length + sourceTopics.length;
      const sinks = repartitionSinkTopics.filter((sink) => !counts.has(sink));
      if (sinks.length === 0) continue;
      const count = largest([
        ...repartitionSourceTopics.map(({ name }) => counts.get(name) ?? 0),
        ...sourceTopics.map((name) => existing(name) ?? 0),
      ]);
      if (count === 0) isAnyLeft = true;
      else for (const sink of sinks) counts.set(sink, count);
    }
    if (isAnyLeft && steps > STEPS_MAX)
      return invalid(
        `The chain of repartition topics is too long: it takes more than ${STEPS_MAX} steps to resolve.`,
      );
    if (isAnyLeft && counts.size === before) {
      return invalid(
        'Partition counts of repartition topics cannot be computed: the topology may have a loop of them.',
      );
    }
  }
  const unwritten = subtopologies
    .flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics)
    .find(({ name }) => !counts.has(name));
  if (unwritten === undefined) return counts;
  return invalid(`The repartition topic ${unwritten.name} is read, but no subtopology writes it.`);
}

/** Co-partitioned topics must have equal partition counts. Returns an error message if they do not. */
function copartition(
  subtopologies: readonly Subtopology[],
  countOf: (topic: string) => number | undefined,
  counts: Map<string, number>,
): string | null {
  const internal = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics);
  const fixed = new Set(internal.filter(({ partitions }) => partitions !== 0).map(({ name }) => name));
  const fixedCounts = new Set([...fixed].map((topic) => countOf(topic)!));
  const isInternal = new Set(internal.map(({ name }) => name));
  for (const { copartitionGroups, repartitionSourceTopics, sourceTopics } of subtopologies) {
    for (const group of copartitionGroups) {
      const joined = new Set([
        ...group.sourceTopics.map((at) => sourceTopics[at]!),
        ...group.repartitionSourceTopics.map((at) => repartitionSourceTopics[at]!.name),
      ]);
      if (joined.size === 0) continue;
      const ours = [...joined].filter((topic) => isInternal.has(topic));
      const others = [...joined].filter((topic) => !isInternal.has(topic));
      // Kafka compares all fixed topics of the topology where no other kind is joined.
      const wanted = others.length > 0 ? new Set(others.map((topic) => countOf(topic)!)) : fixedCounts;
      if (wanted.size > 1) return unequal(others.length > 0 ? others : ours, countOf);
      const [same] = wanted;
      const count = same ?? largest(ours.map((topic) => countOf(topic)!));
      for (const topic of ours) {
        if (fixed.has(topic) && countOf(topic) !== count) {
          return `Number of partitions [${countOf(topic)}] of repartition topic [${topic}] doesn't match number of partitions [${count}] of the source topic.`;
        }
        counts.set(topic, count);
      }
    }
  }
  return null;
}

function unequal(topics: readonly string[], countOf: (topic: string) => number | undefined): string {
  const counted = [...topics].sort().map((topic) => `${topic}=${countOf(topic)}`);
  return `Following topics do not have the same number of partitions: [{${counted.join(', ')}}]`;
}
