/** The part of `kafka-reassign-partitions` that moves replicas between the log directories of one broker. */
import { ErrorCode } from '../../../../protocol';
import { comparePartitions, partitionName, type TopicPartition } from '../../../client/admin/offsets';
import { alterLogDir, describeLogDirs } from '../../../client/admin/replicas';
import { type Cluster, pause } from '../../../client/cluster';
import { ResponseError } from '../../../client/errors';
import { TerseError } from '../java/errors';
import { commandFailure } from '../shell/input-files';
import type { Terminal } from '../shell/terminal';
import { ANY_LOG_DIR, type Target } from './reassignment-files';

export interface LogDirMove extends TopicPartition {
  readonly brokerId: number;
  readonly path: string;
}

const replicaName = (partition: TopicPartition, brokerId: number): string =>
  `${partitionName(partition)}-${brokerId}`;

/** The replicas for which the file names a directory, sorted by broker. */
export const logDirMovesOf = (targets: readonly Target[]): readonly LogDirMove[] =>
  targets
    .flatMap(({ logDirs, partition, replicas, topic }) =>
      replicas.map((brokerId, at) => ({ topic, partition, brokerId, path: logDirs[at]! })),
    )
    .filter(({ path }) => path !== ANY_LOG_DIR)
    .sort((left, right) => left.brokerId - right.brokerId || comparePartitions(left, right));

type LogDirOf = (partition: TopicPartition, brokerId: number) => string | undefined;

export interface Locations {
  readonly current: LogDirOf;
  /** The directory that a replica is being copied to. */
  readonly future: LogDirOf;
}

/** Queries only the brokers that are up. */
export async function locateReplicas(cluster: Cluster, brokerIds: readonly number[]): Promise<Locations> {
  const [current, future] = [new Map<string, string>(), new Map<string, string>()];
  const { brokers } = await cluster.describe([]);
  for (const { id } of brokers.filter((broker) => brokerIds.includes(broker.id)))
    for (const { logDir, topics } of await describeLogDirs(cluster, id))
      for (const { name: topic, partitions } of topics)
        for (const { isFutureKey, partitionIndex: partition } of partitions)
          (isFutureKey ? future : current).set(replicaName({ topic, partition }, id), logDir);
  return {
    current: (partition, id) => current.get(replicaName(partition, id)),
    future: (partition, id) => future.get(replicaName(partition, id)),
  };
}

export function logDirMoveStatus(move: LogDirMove, locations: Locations): { isDone: boolean; text: string } {
  const { brokerId, path } = move;
  const [current, future] = [locations.current(move, brokerId), locations.future(move, brokerId)];
  const partition = `Partition ${partitionName(move)}`;
  const reassignment = `Reassignment of replica ${replicaName(move, brokerId)}`;
  if (current === undefined)
    return {
      isDone: false,
      text: `${partition} is not found in any live log dir on broker ${brokerId}. There is likely an offline log directory on the broker.`,
    };
  if (future === path) return { isDone: false, text: `${reassignment} is still in progress.` };
  if (future !== undefined)
    return {
      isDone: false,
      text: `${partition} on broker ${brokerId} is being moved to log dir ${future} instead of ${path}.`,
    };
  if (current === path) return { isDone: true, text: `${reassignment} completed successfully.` };
  return {
    isDone: true,
    text: `${partition} on broker ${brokerId} is not being moved from log dir ${current} to ${path}.`,
  };
}

/** A replica that has just been assigned to a broker does not exist there yet. */
const notYetCodes: readonly number[] = [
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
];

export async function startLogDirMoves(
  cluster: Cluster,
  moves: readonly LogDirMove[],
  timeoutMs: number,
  terminal: Terminal,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (const pending = new Set(moves); ; await pause(100)) {
    for (const move of pending) {
      const { brokerId, path } = move;
      try {
        await alterLogDir(cluster, brokerId, move, path);
      } catch (error) {
        if (error instanceof ResponseError && notYetCodes.includes(error.errorCode)) continue;
        throw commandFailure(`Failed to alter dir for ${replicaName(move, brokerId)}`, error);
      }
      pending.delete(move);
      await terminal.print(
        `Successfully started moving log directory to ${path} for replica ${partitionName(move)} with broker ${brokerId} \n`,
      );
    }
    if (pending.size === 0) return;
    if (performance.now() < deadlineMs) continue;
    const names = [...pending].map((move) => replicaName(move, move.brokerId));
    throw new TerseError(
      `Timed out before log directory move${names.length === 1 ? '' : 's'} could be started for: ${names.join()}`,
    );
  }
}
