/** Reads and changes the offsets of share groups (KIP-932). */
import {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
  ErrorCode,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check, ResponseError } from '../errors';

const offsets = { request: DescribeShareGroupOffsetsRequest, response: DescribeShareGroupOffsetsResponse };
const deletion = { request: DeleteShareGroupOffsetsRequest, response: DeleteShareGroupOffsetsResponse };
const moves = { request: AlterShareGroupOffsetsRequest, response: AlterShareGroupOffsetsResponse };

export interface ShareOffset {
  readonly topic: string;
  readonly partition: number;
  /** All records before this one are done. */
  readonly offset: number;
  readonly leaderEpoch: number;
  /** Records that are not done yet; null: not known. */
  readonly lag: number | null;
}

/** Partitions that the group has begun to read. */
export const shareOffsets = async (cluster: Cluster, group: string): Promise<readonly ShareOffset[]> =>
  (await sharePartitions(cluster, group)).filter(({ offset }) => offset >= 0);

/** Includes partitions that the group has not read yet, with offset -1. */
export async function sharePartitions(cluster: Cluster, group: string): Promise<readonly ShareOffset[]> {
  return cluster.retrying(async () => {
    const connection = await cluster.coordinator(group);
    const response = await connection.send(offsets, { groups: [{ groupId: group, topics: null }] });
    const { errorCode, errorMessage, topics } = response.groups[0]!;
    check(errorCode, `Group ${group}`, errorMessage);
    return topics.flatMap(({ partitions, topicName: topic }) =>
      partitions
        .filter((one) => one.errorCode === ErrorCode.NONE)
        .map(({ lag, leaderEpoch, partitionIndex: partition, startOffset }) => ({
          topic,
          partition,
          offset: Number(startOffset),
          leaderEpoch,
          lag: lag < 0 ? null : Number(lag),
        })),
    );
  });
}

/** @throws ResponseError  for the group as a whole, or for the first rejected partition */
export async function moveShareGroup(
  cluster: Cluster,
  group: string,
  offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): Promise<void> {
  const names = [...new Set(offsets.map(({ topic }) => topic))];
  await cluster.retrying(async () => {
    const connection = await cluster.coordinator(group);
    const response = await connection.send(moves, {
      groupId: group,
      topics: names.map((topicName) => ({
        topicName,
        partitions: offsets
          .filter(({ topic }) => topic === topicName)
          .map(({ offset, partition }) => ({ partitionIndex: partition, startOffset: offset })),
      })),
    });
    check(response.errorCode, `Group ${group}`, response.errorMessage);
    for (const { partitions, topicName } of response.responses) {
      for (const { errorCode, errorMessage, partitionIndex } of partitions)
        check(errorCode, `Group ${group}, topic ${topicName}, partition ${partitionIndex}`, errorMessage);
    }
  });
}

/**
 * Deletes the group's state for these topics.
 *
 * @returns The topics that were rejected.
 * @throws ResponseError  for the group as a whole
 */
export function deleteShareOffsets(
  cluster: Cluster,
  group: string,
  topics: readonly string[],
): Promise<ReadonlyMap<string, ResponseError>> {
  return cluster.retrying(async () => {
    const connection = await cluster.coordinator(group);
    const response = await connection.send(deletion, {
      groupId: group,
      topics: topics.map((topicName) => ({ topicName })),
    });
    check(response.errorCode, `Group ${group}`, response.errorMessage);
    const refused = response.responses.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
    return new Map(
      refused.map(({ errorCode, errorMessage, topicName }) => [
        topicName,
        new ResponseError(errorCode, `Group ${group}, topic ${topicName}`, errorMessage),
      ]),
    );
  });
}
