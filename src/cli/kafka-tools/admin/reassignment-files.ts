/** The JSON files of `kafka-reassign-partitions`. */
import { comparePartitions, partitionName, type TopicPartition } from '../../../client/admin/offsets';
import type { Assignment } from '../../../client/admin/replicas';
import { commandFailure, duplicatesOf, JsonValue } from '../shell/input-files';

export const ANY_LOG_DIR = 'any';

export interface Target extends Assignment {
  /** One per replica. */
  readonly logDirs: readonly string[];
}

/** Sorted by partition. @throws JavaError */
export async function readTargets(file: string): Promise<readonly Target[]> {
  const json = await JsonValue.read(file);
  const targets = json
    .get('partitions')
    .items()
    .map((item) => {
      const partition = item.topicPartition();
      const replicas = item
        .get('replicas')
        .items()
        .map((id) => id.integer());
      const logDirs = item.has('log_dirs')
        ? item
            .get('log_dirs')
            .items()
            .map((path) => path.string())
        : replicas.map(() => ANY_LOG_DIR);
      if (logDirs.length !== replicas.length)
        throw json.error(
          `Size of replicas list [${replicas.join(', ')}] is different from size of log dirs list [${logDirs.join(', ')}]` +
            ` for partition ${partitionName(partition)}`,
        );
      return { ...partition, replicas, logDirs };
    });
  return targets.sort(comparePartitions);
}

/** @throws JavaError  unless the targets can be executed */
export function checkTargets(targets: readonly Target[]): void {
  if (targets.length === 0) throw commandFailure('Partition reassignment list cannot be empty');
  if (targets.some(({ replicas }) => replicas.length === 0))
    throw commandFailure('Partition replica list cannot be empty');
  const partitions = duplicatesOf(targets.map(partitionName));
  if (partitions.length > 0)
    throw commandFailure(`Partition reassignment contains duplicate topic partitions: ${partitions.join()}`);
  const replicas = targets
    .filter((target) => duplicatesOf(target.replicas).length > 0)
    .map(
      (target) =>
        `${partitionName(target)} contains multiple entries for ${duplicatesOf(target.replicas).join()}`,
    );
  if (replicas.length > 0)
    throw commandFailure(`Partition replica lists may not contain duplicate entries: ${replicas.join('. ')}`);
}

/** @throws JavaError */
export async function readTopics(file: string): Promise<readonly string[]> {
  const json = await JsonValue.read(file);
  const topics = json
    .get('topics')
    .items()
    .map((item) => item.get('topic').string());
  const duplicates = duplicatesOf(topics);
  if (duplicates.length > 0)
    throw json.error(`List of topics to reassign contains duplicate entries: [${duplicates.join(', ')}]`);
  return topics;
}

/** @param logDirOf  undefined: the directory is unknown, or any will do. */
export const reassignmentJson = (
  assignments: readonly Assignment[],
  logDirOf: (partition: TopicPartition, brokerId: number) => string | undefined = () => undefined,
): string =>
  JSON.stringify({
    version: 1,
    partitions: assignments.toSorted(comparePartitions).map(({ partition, replicas, topic }) => ({
      topic,
      partition,
      replicas,
      log_dirs: replicas.map((id) => logDirOf({ topic, partition }, id) ?? ANY_LOG_DIR),
    })),
  });
