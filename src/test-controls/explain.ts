/** Explains in plain text what is waiting for what, from the state of the brokers and their history. */
import { ErrorCode } from '../../protocol';
import type { RunningBroker } from '../broker/broker';
import type { Cluster } from '../client/cluster';
import { ResponseError } from '../client/errors';
import { describeAnyGroup } from '../client/group-descriptions';
import { type CommittedOffset, committedOffsets } from '../client/groups';
import { latestTimestamp, listOffsets } from '../client/offsets';
import { sharePartitions } from '../client/share-groups';
import type { DescribedTransaction } from '../coordinator/transaction/types';
import type { PartitionReplica } from '../partition/replica/partition';
import { controlClient } from './common/control-client';
import { counted } from './counted';
import type { History } from './history';

export interface ExplainContext {
  readonly brokers: readonly RunningBroker[];
  readonly history: History;
  readonly nowMs: number;
}

const timeText = (ms: number): string => new Date(ms).toISOString();

const withHistory = (lines: readonly string[], { history }: ExplainContext, subject: string): string[] => {
  const events = history.about(subject);
  return [...lines, ...(events.length === 0 ? ['the log of the broker does not mention it'] : events)];
};

const replicasOf = ({ brokers }: ExplainContext): PartitionReplica[] =>
  brokers.flatMap(({ upkeep }) => upkeep.replicas());

export function explainTopic(context: ExplainContext, topic: string): readonly string[] {
  const image = context.brokers[0]!.services.metadata.image.topicsByName.get(topic);
  if (image === undefined) return withHistory([`there is no topic ${topic}`], context, topic);
  const replicas = replicasOf(context).filter(({ topicName }) => topicName === topic);
  const lines = Array.from(image.partitions.keys(), (index) => {
    const leader = replicas.find((replica) => replica.index === index && replica.isLeader && replica.isReady);
    if (leader === undefined) return [`${topic}-${index}: no broker of this process leads it`];
    return explainPartition(leader, context.nowMs);
  });
  return withHistory(lines.flat(), context, topic);
}

function explainPartition(leader: PartitionReplica, nowMs: number): string[] {
  const { endOffset, highWatermark, lastStableOffset, log, name, startOffset } = leader;
  const sizeBytes = log.segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  const lines = [
    `${name}: offsets ${startOffset} to ${endOffset} in ${counted(log.segments.length, 'segment')}, ${sizeBytes} bytes`,
  ];
  if (startOffset > 0)
    lines.push(
      `${name}: ${startOffset === endOffset ? 'all records' : `the records below offset ${startOffset}`} were deleted, by retention or DeleteRecords`,
    );
  if (leader.isQuarantined)
    lines.push(`${name}: its log is corrupt; only records before the corruption can be read`);
  if (highWatermark < endOffset) {
    const late = leader.replicas.filter((id) => !leader.caughtUpReplicas.includes(id));
    const who = late.length === 0 ? 'a majority of the replicas' : `replicas ${late.join(', ')}`;
    lines.push(`${name}: ${endOffset - highWatermark} records wait until ${who} have copied them`);
  }
  if (lastStableOffset < highWatermark) {
    const open = [...leader.describeProducers()].find(
      ({ transactionStartOffset }) => transactionStartOffset === lastStableOffset,
    );
    const whose = open === undefined ? '' : ` of producer ${open.producerId}`;
    lines.push(
      `${name}: read_committed consumers are blocked at offset ${lastStableOffset}, where an open transaction${whose} begins`,
    );
  }
  return [...lines, ...whatIsKept(leader, nowMs)];
}

function whatIsKept({ config, log, name, startOffset }: PartitionReplica, nowMs: number): string[] {
  const { cleanupPolicies, retentionBytes, retentionMs } = config;
  const lines: string[] = [];
  if (cleanupPolicies.compact)
    lines.push(`${name}: compacted up to offset ${log.cleanedOffset}; the newest segment is never compacted`);
  const oldest = log.segments.find(({ nextOffset }) => nextOffset > startOffset);
  if (!cleanupPolicies.delete || oldest === undefined) return lines;
  if (retentionMs < 0) lines.push(`${name}: records are kept forever (retention.ms=-1)`);
  else if (oldest.maxTimestamp >= 0) {
    const dueMs = oldest.maxTimestamp + retentionMs;
    const when = dueMs <= nowMs ? 'with the next check' : `after ${timeText(dueMs)}`;
    lines.push(`${name}: records below ${oldest.nextOffset} go ${when} (retention.ms=${retentionMs})`);
  }
  if (retentionBytes >= 0) lines.push(`${name}: at least ${retentionBytes} bytes are kept (retention.bytes)`);
  return lines;
}

export async function explainGroup(context: ExplainContext, group: string): Promise<readonly string[]> {
  const cluster = controlClient(context.brokers, 10_000);
  try {
    return withHistory(await groupLines(cluster, group, context), context, group);
  } finally {
    cluster.close();
  }
}

async function groupLines(cluster: Cluster, group: string, context: ExplainContext): Promise<string[]> {
  const described = await describeAnyGroup(cluster, group).catch((error: unknown) => {
    if (error instanceof ResponseError) return null;
    throw error;
  });
  const isShared = described?.type === 'share';
  const positions = isShared ? [] : await committedOffsets(cluster, group);
  // Older Kafka releases report a nonexistent group as Dead.
  const isThere = described !== null && described.state !== 'Dead';
  if (!isThere && positions.length === 0) return [`there is no group ${group}`];
  const members = described?.members ?? [];
  const lines = [`${group}: ${described?.state ?? 'Empty'}, ${counted(members.length, 'member')}`];
  for (const { assigned, clientId, host, memberId } of members) {
    const what = assigned.flatMap(({ partitions, topic }) => partitions.map((index) => `${topic}-${index}`));
    lines.push(`${memberId} (${clientId} at ${host}) reads ${what.join(', ') || 'nothing'}`);
  }
  if (isShared) return [...lines, ...(await shareLines(cluster, group, context))];
  const replicas = replicasOf(context);
  const readerOf = ({ partition, topic }: CommittedOffset): string | undefined =>
    members.find(({ assigned }) =>
      assigned.some((one) => one.topic === topic && one.partitions.includes(partition)),
    )?.memberId;
  for (const position of positions) {
    const [topic] = (await cluster.describe([position.topic])).topics;
    if (topic === undefined || topic.errorCode !== ErrorCode.NONE) {
      lines.push(
        `${position.topic}-${position.partition}: the topic is gone, its position ${position.offset} stays`,
      );
      continue;
    }
    const end = (await listOffsets(cluster, topic, latestTimestamp, [position.partition])).get(
      position.partition,
    )!;
    const behind = end - position.offset;
    const reader = readerOf(position) ?? null;
    const leader = replicas.find(
      ({ index, isLeader, topicName }) =>
        isLeader && topicName === position.topic && index === position.partition,
    );
    const isHeld = behind > 0 && leader?.lastStableOffset === position.offset;
    const why =
      behind === 0
        ? 'at the end'
        : `${behind} behind${reader === null ? ', and no member reads it' : ''}${isHeld ? ', at an open transaction' : ''}`;
    lines.push(`${position.topic}-${position.partition}: committed ${position.offset} of ${end}, ${why}`);
  }
  return lines;
}

/** The progress of a share group, and the members that hold the records it is waiting for. */
async function shareLines(cluster: Cluster, groupId: string, { brokers }: ExplainContext): Promise<string[]> {
  const lines: string[] = [];
  for (const { lag, offset, partition, topic } of await sharePartitions(cluster, groupId)) {
    const name = `${topic}-${partition}`;
    if (offset < 0)
      lines.push(`${name}: nothing is settled yet; share.auto.offset.reset says where the group begins`);
    else if (lag !== null) lines.push(`${name}: ${counted(lag, 'record')} not settled`);
    for (const { services } of brokers) {
      const topicId = services.metadata.image.topicsByName.get(topic)?.id ?? '';
      const served = services.shares.find({ groupId, topicId, partition });
      if (served === undefined || served.share === null) continue;
      const { limits, share } = served;
      for (const [memberId, count] of share.holders())
        lines.push(`${name}: ${memberId} holds ${counted(count, 'record')}`);
      if (!share.canAcquire(limits))
        lines.push(
          `${name}: no member gets more until offset ${share.startOffset} is settled (share.partition.max.record.locks=${limits.recordLocksMax})`,
        );
    }
  }
  return lines;
}

export async function explainTransaction(context: ExplainContext, id: string): Promise<readonly string[]> {
  const responses = await Promise.all(
    context.brokers.map(
      ({ services }) =>
        new Promise<DescribedTransaction>((done) =>
          services.transactions.describe([id], ([transaction]) => done(transaction!)),
        ),
    ),
  );
  const found = responses.find(({ errorCode }) => errorCode === ErrorCode.NONE);
  if (found === undefined) return withHistory([`there is no transactional id ${id}`], context, id);
  const { producerEpoch, producerId, startTimeMs, state, timeoutMs, topics } = found;
  const lines = [`${id}: ${state}, producer ${producerId} in epoch ${producerEpoch}`];
  if (startTimeMs >= 0)
    lines.push(
      `${id}: open since ${timeText(startTimeMs)}; it is aborted at ${timeText(startTimeMs + timeoutMs)} if the producer does not end it`,
    );
  for (const { partitions, topic } of topics)
    for (const index of partitions) lines.push(`${id}: blocks read_committed consumers of ${topic}-${index}`);
  return withHistory(lines, context, id);
}

const TOPICS_SHOWN = 10;

export async function explainDisk({ brokers }: ExplainContext): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const { notReadyReason, services, upkeep } of brokers) {
    const { nodeId } = services;
    const { totalBytes, usableBytes } = await new Promise<{ totalBytes: number; usableBytes: number }>(
      (done) =>
        services.host.disk.space((_error, space) => done(space ?? { totalBytes: -1, usableBytes: -1 })),
    );
    lines.push(`broker ${nodeId}: ${usableBytes} of ${totalBytes} bytes are free`);
    const problem = notReadyReason();
    if (problem !== null) lines.push(`broker ${nodeId}: ${problem}`);
    const sizes = new Map<string, number>();
    for (const { log, topicName } of upkeep.replicas())
      for (const { sizeBytes } of log.segments) sizes.set(topicName, (sizes.get(topicName) ?? 0) + sizeBytes);
    const largest = [...sizes].sort((left, right) => right[1] - left[1]).slice(0, TOPICS_SHOWN);
    for (const [topic, sizeBytes] of largest)
      lines.push(`broker ${nodeId}: ${topic} takes ${sizeBytes} bytes`);
  }
  return lines;
}
