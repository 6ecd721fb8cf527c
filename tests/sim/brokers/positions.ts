/** The committed position of a group in a partition, checked against the commits of its members. */
import { OffsetFetchRequest, OffsetFetchResponse } from '../../../protocol';
import { accept, type SimulatedClient } from './client';

/** From this version on there is an error for the whole group. */
const WHOLE_GROUP_VERSION = 2;
/** From this version on, positions that an open transaction may change can be refused (KIP-447). */
const STABLE_VERSION = 7;

export interface Share {
  readonly topicName: string;
  readonly index: number;
}

export const registerOf = (groupId: string, { topicName, index }: Share): string =>
  `${groupId} ${topicName}-${index}`;

export function parseRegister(register: string): { readonly groupId: string; readonly share: Share } {
  const [, groupId, topicName, index] = /^(.+) (.+)-(\d+)$/.exec(register)!;
  return { groupId: groupId!, share: { topicName: topicName!, index: Number(index) } };
}

/**
 * @param requireStable  Required for groups that commit positions in transactions.
 * @returns -1: none.
 * @throws LostError, ResponseError
 */
export async function committedPosition(
  client: SimulatedClient,
  groupId: string,
  share: Share,
  requireStable: boolean,
): Promise<number> {
  const { topicName, index } = share;
  const exchange = { request: OffsetFetchRequest, response: OffsetFetchResponse };
  const { topicId } = await client.steadyView(topicName);
  const node = await client.coordinatorOf(groupId);
  const { commits, world } = client.scene;
  const requestedMs = world.scheduler.nowMs;
  const topics = [{ name: topicName, topicId, partitionIndexes: [index] }];
  // When all positions are asked for, Kafka leaves out those that only an open transaction has. A client that
  // needs a stable position names its partition.
  const groups = [{ groupId, topics: requireStable ? topics : null }];
  const body = { groupId, topics, groups, requireStable };
  const versionMin = requireStable ? STABLE_VERSION : WHOLE_GROUP_VERSION;
  const response = await client.request(node, exchange, body, { versionMin });
  const group = response.groups[0] ?? response;
  accept(group.errorCode, `OffsetFetch of ${groupId}`);
  const topic = group.topics.find(
    (each) => each.name === topicName || ('topicId' in each && each.topicId === topicId),
  );
  const found = topic?.partitions.find(({ partitionIndex }) => partitionIndex === index);
  if (found !== undefined) accept(found.errorCode, `OffsetFetch of ${topicName}-${index}`);
  const stored = { offset: found?.committedOffset ?? -1, metadata: found?.metadata ?? '' };
  commits.check(registerOf(groupId, share), stored, requestedMs);
  return stored.offset;
}
