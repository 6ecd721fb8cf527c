/** Replica placement and leadership: reassignments, leader elections and log directories. */
import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  AlterReplicaLogDirsRequest,
  AlterReplicaLogDirsResponse,
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
  ElectLeadersRequest,
  ElectLeadersResponse,
  ErrorCode,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
  type ValueOf,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import type { ClientConnection } from '../connection';
import { check, ResponseError } from '../errors';
import { byTopic, comparePartitions, partitionName, type TopicPartition } from './offsets';

export interface Assignment extends TopicPartition {
  readonly replicas: readonly number[];
}

export interface Reassignment extends Assignment {
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

export interface PartitionResult extends TopicPartition {
  readonly error: ResponseError | null;
}

const resultOf = (partition: TopicPartition, errorCode: number, message: string | null): PartitionResult => ({
  ...partition,
  error:
    errorCode === ErrorCode.NONE
      ? null
      : new ResponseError(errorCode, `Partition ${partitionName(partition)}`, message),
});

/** The reassignments in progress, sorted. @throws ResponseError */
export async function listReassignments(cluster: Cluster): Promise<readonly Reassignment[]> {
  const { errorCode, errorMessage, topics } = await (await cluster.any()).send(
    { request: ListPartitionReassignmentsRequest, response: ListPartitionReassignmentsResponse },
    {},
  );
  check(errorCode, 'Reassignments', errorMessage);
  return topics
    .flatMap(({ name, partitions }) =>
      partitions.map(({ addingReplicas: adding, partitionIndex, removingReplicas: removing, replicas }) => ({
        topic: name,
        partition: partitionIndex,
        replicas,
        adding,
        removing,
      })),
    )
    .sort(comparePartitions);
}

/** Starts reassignments, or cancels those whose `replicas` is null. The results are sorted. */
export async function alterReassignments(
  cluster: Cluster,
  targets: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
  allowReplicationFactorChange = true,
): Promise<readonly PartitionResult[]> {
  const { timeoutMs } = cluster;
  const connection = await cluster.any();
  const exchange = {
    request: AlterPartitionReassignmentsRequest,
    response: AlterPartitionReassignmentsResponse,
  };
  if (!allowReplicationFactorChange && connection.versionOf(exchange) === 0)
    check(
      ErrorCode.UNSUPPORTED_VERSION,
      'Reassignments',
      'The broker cannot forbid a change of the replication factor',
    );
  const topics = [...byTopic(targets)].map(([name, own]) => ({
    name,
    partitions: own.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }));
  const response = await connection.send(
    exchange,
    { timeoutMs, allowReplicationFactorChange, topics },
    timeoutMs,
  );
  const results =
    response.errorCode === ErrorCode.NONE
      ? response.responses.flatMap(({ name, partitions }) =>
          partitions.map(({ errorCode, errorMessage, partitionIndex }) =>
            resultOf({ topic: name, partition: partitionIndex }, errorCode, errorMessage),
          ),
        )
      : targets.map((target) => resultOf(target, response.errorCode, response.errorMessage));
  return results.sort(comparePartitions);
}

/** @param partitions  null: all that need an election. @throws ResponseError */
export async function electLeaders(
  cluster: Cluster,
  type: 'PREFERRED' | 'UNCLEAN',
  partitions: readonly TopicPartition[] | null,
): Promise<readonly PartitionResult[]> {
  const { timeoutMs } = cluster;
  const topicPartitions =
    partitions &&
    [...byTopic(partitions)].map(([topic, own]) => ({
      topic,
      partitions: own.map(({ partition }) => partition),
    }));
  const { errorCode, replicaElectionResults } = await (await cluster.any()).send(
    { request: ElectLeadersRequest, response: ElectLeadersResponse },
    { electionType: type === 'PREFERRED' ? 0 : 1, topicPartitions, timeoutMs },
    timeoutMs,
  );
  check(errorCode, 'Leader election');
  return replicaElectionResults
    .flatMap(({ partitionResult, topic }) =>
      partitionResult.map((one) =>
        resultOf({ topic, partition: one.partitionId }, one.errorCode, one.errorMessage),
      ),
    )
    .sort(comparePartitions);
}

export type LogDir = ValueOf<typeof DescribeLogDirsResponse>['results'][number];

/** @throws ResponseError */
export async function describeLogDirs(cluster: Cluster, brokerId: number): Promise<readonly LogDir[]> {
  return describeLogDirsAt(await cluster.broker(brokerId), brokerId);
}

/** @throws ResponseError */
export async function describeLogDirsAt(
  connection: ClientConnection,
  brokerId: number,
): Promise<readonly LogDir[]> {
  const { errorCode, results } = await connection.send(
    { request: DescribeLogDirsRequest, response: DescribeLogDirsResponse },
    { topics: null },
  );
  check(errorCode, `Broker ${brokerId}`);
  return results;
}

/** Starts to move a replica to another log directory of its broker. @throws ResponseError */
export async function alterLogDir(
  cluster: Cluster,
  brokerId: number,
  { partition, topic }: TopicPartition,
  path: string,
): Promise<void> {
  const { results } = await (await cluster.broker(brokerId)).send(
    { request: AlterReplicaLogDirsRequest, response: AlterReplicaLogDirsResponse },
    { dirs: [{ path, topics: [{ name: topic, partitions: [partition] }] }] },
  );
  for (const { errorCode } of results.flatMap(({ partitions }) => partitions))
    check(errorCode, `Log directory ${path} of broker ${brokerId}`);
}
