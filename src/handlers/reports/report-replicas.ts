/** Explains in plain text the state of the replicas on this broker. */

import type { DiskSpace } from '../../../storage';
import { isOlderThanDefault } from '../../config/retention-settings';
import { PartitionReplica } from '../../partition/replica/partition';
import { Operation, Resource } from '../../security/authorizer/actions';
import type { Reports } from '../../telemetry/reports';
import { counted } from '../../text/counted';
import type { RequestContext } from '../common/handler';
import { allTopics, findVisibleTopic } from '../common/topics';

const TOPICS_SHOWN = 10;
const ABORTED_MAX = 20_000;

const timeText = (ms: number): string => new Date(Math.min(ms, 8.64e15)).toISOString();

/** The replicas here of one topic, or of all, that the client may describe. */
export function visibleReplicas(topic: string | undefined, context: RequestContext): PartitionReplica[] {
  const { broker, permissions } = context;
  const topics = topic === undefined ? allTopics(context) : [findVisibleTopic(context, topic) ?? []].flat();
  return topics
    .filter(({ name }) => permissions.sees(Operation.describe, Resource.topic, name))
    .flatMap(({ id, partitions }) => partitions.map(({ index }) => broker.partitions.get(id, index)))
    .filter((partition) => partition instanceof PartitionReplica);
}

export const ledReplicas = (topic: string | undefined, context: RequestContext): PartitionReplica[] =>
  visibleReplicas(topic, context).filter(({ isLeader, isReady }) => isLeader && isReady);

export function reportTransactions(
  { endOffset = 0, partition, startOffset = 0, topic = '' }: Reports['transactions']['query'],
  context: RequestContext,
): Reports['transactions']['report'] {
  if (!context.permissions.sees(Operation.read, Resource.topic, topic)) return null;
  const leader = ledReplicas(topic, context).find(({ index }) => index === partition);
  const aborted = leader?.producers.abortedBetween(startOffset, endOffset) ?? [];
  if (leader === undefined || aborted.length > ABORTED_MAX) return null;
  return {
    highWatermark: leader.highWatermark,
    open: [...leader.describeProducers()]
      .filter(({ transactionStartOffset }) => transactionStartOffset >= 0)
      .map(({ producerId, transactionStartOffset }) => [producerId, transactionStartOffset]),
    aborted: aborted.map(({ firstOffset, lastOffset, producerId }) => [producerId, firstOffset, lastOffset]),
  };
}

export function explainTopic(topic: string, context: RequestContext): Reports['explain-topic']['report'] {
  const nowMs = context.broker.host.brokerTime.nowMs();
  const seesConfigs = context.permissions.sees(Operation.describeConfigs, Resource.topic, topic);
  return ledReplicas(topic, context).map((leader) => [
    leader.index,
    [...explainPartition(leader), ...(seesConfigs ? whatIsKept(leader, nowMs) : [])],
  ]);
}

function explainPartition(leader: PartitionReplica): string[] {
  const { endOffset, highWatermark, lastStableOffset, log, name, startOffset } = leader;
  const kept = log.segments.filter((one) => one.nextOffset > startOffset || one.baseOffset >= startOffset);
  const sizeOf = (segments: typeof log.segments): number =>
    segments.reduce((sum, one) => sum + one.sizeBytes, 0);
  const deletedBytes = sizeOf(log.segments) - sizeOf(kept);
  const lines = [
    `${name}: offsets ${startOffset} to ${endOffset} in ${counted(kept.length, 'segment')}, ${sizeOf(kept)} bytes`,
  ];
  if (startOffset > 0)
    lines.push(
      `${name}: ${startOffset === endOffset ? 'all records' : `the records below offset ${startOffset}`} were deleted, by retention or DeleteRecords`,
    );
  if (deletedBytes > 0)
    lines.push(`${name}: deleted segments take ${deletedBytes} bytes until file.delete.delay.ms has passed`);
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
  return lines;
}

function whatIsKept(
  { config, log, name, startOffset, topicName }: PartitionReplica,
  nowMs: number,
): string[] {
  const { cleanupPolicies, retentionBytes, retentionMs } = config;
  const lines: string[] = [];
  if (cleanupPolicies.compact)
    lines.push(`${name}: compacted up to offset ${log.cleanedOffset}; the newest segment is never compacted`);
  const oldest = log.segments.find(({ nextOffset }) => nextOffset > startOffset);
  if (!cleanupPolicies.delete || oldest === undefined) return lines;
  if (retentionMs < 0) {
    // That release stored its guess exactly like a user's setting, and only for a record that was old.
    const mayBeGuess =
      config.unlimitedRetention === 'own' && isOlderThanDefault(oldest.firstTimestamp, nowMs);
    const hint = `. If you did not set that, release 0.8.0 did when it loaded old records. To delete what the broker's retention deletes, run: pyralog topic alter ${topicName} --delete retention.ms`;
    lines.push(`${name}: records are kept forever (retention.ms=-1)${mayBeGuess ? hint : ''}`);
  } else if (oldest.maxTimestamp >= 0) {
    const dueMs = oldest.maxTimestamp + retentionMs;
    const when = dueMs <= nowMs ? 'with the next check' : `after ${timeText(dueMs)}`;
    lines.push(`${name}: records below ${oldest.nextOffset} go ${when} (retention.ms=${retentionMs})`);
  }
  if (retentionBytes >= 0) lines.push(`${name}: at least ${retentionBytes} bytes are kept (retention.bytes)`);
  return lines;
}

/** The members that hold the records for which a share group is waiting. */
export function explainShares(groupId: string, context: RequestContext): Reports['explain-shares']['report'] {
  if (!context.permissions.sees(Operation.describe, Resource.group, groupId)) return [];
  return ledReplicas(undefined, context).flatMap(({ index: partition, name, topicId, topicName }) => {
    const served = context.broker.shares.find({ groupId, topicId, partition });
    if (served === undefined || served.share === null) return [];
    const { limits, share } = served;
    const lines = [...share.holders()].map(
      ([memberId, count]) => `${name}: ${memberId} holds ${counted(count, 'record')}`,
    );
    if (!share.canAcquire(limits))
      lines.push(
        `${name}: no member gets more until offset ${share.startOffset} is settled (share.partition.max.record.locks=${limits.recordLocksMax})`,
      );
    return [[topicName, partition, lines]];
  });
}

export function explainDisk({ totalBytes, usableBytes }: DiskSpace, context: RequestContext): string[] {
  const { diskProblem, nodeId } = context.broker;
  const sizes = new Map<string, number>();
  for (const { sizeBytes, topicName } of visibleReplicas(undefined, context))
    sizes.set(topicName, (sizes.get(topicName) ?? 0) + sizeBytes);
  const largest = [...sizes].sort((left, right) => right[1] - left[1]).slice(0, TOPICS_SHOWN);
  return [
    `${usableBytes} of ${totalBytes} bytes are free`,
    diskProblem() ?? [],
    largest.map(([topic, sizeBytes]) => `${topic} takes ${sizeBytes} bytes`),
  ]
    .flat()
    .map((line) => `broker ${nodeId}: ${line}`);
}
