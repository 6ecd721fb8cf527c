/** The formatters that Kafka had before 4.0: one line `KEY::VALUE` per record, which older scripts parse. */
import { decodeGroupRecord, decodeTransactionRecord } from '../../../../protocol';
import { transactionStates } from '../../../client/consume/coordinator-json';
import type { ReadRecord } from '../../../client/consume/reader';

/** null: the record is skipped. The second part is null for a tombstone. */
type Describe = (key: Buffer, value: Buffer | null) => readonly [key: string, value: string | null] | null;

const textFormat =
  (describe: Describe) =>
  ({ key, value }: Pick<ReadRecord, 'key' | 'value'>): Buffer => {
    const parts = key === null ? null : describe(key, value);
    return Buffer.from(parts === null ? '' : `${parts[0]}::${parts[1] ?? 'NULL'}\n`);
  };

/** As Scala prints its objects and options. */
const objectText = (name: string, fields: Readonly<Record<string, unknown>>): string =>
  `${name}(${Object.entries(fields)
    .map(([field, value]) => `${field}=${value}`)
    .join(', ')})`;
const optionText = (value: unknown, none: unknown): string => (value === none ? 'None' : `Some(${value})`);

const offset: Describe = (keyBytes, valueBytes) => {
  const record = decodeGroupRecord(keyBytes, valueBytes);
  if (record?.name !== 'OffsetCommit' && record?.name !== 'LegacyOffsetCommit') return null;
  const { key } = record;
  const value = record.value && { leaderEpoch: -1, expireTimestamp: -1, ...record.value };
  return [
    `[${key.group},${key.topic},${key.partition}]`,
    value &&
      objectText('OffsetAndMetadata', {
        offset: value.offset,
        leaderEpoch: value.leaderEpoch === -1 ? 'Optional.empty' : `Optional[${value.leaderEpoch}]`,
        metadata: value.metadata,
        commitTimestamp: value.commitTimestamp,
        expireTimestamp: optionText(value.expireTimestamp, -1),
      }),
  ];
};

const group: Describe = (keyBytes, valueBytes) => {
  const record = decodeGroupRecord(keyBytes, valueBytes);
  if (record?.name !== 'GroupMetadata') return null;
  const { key, value } = record;
  if (value === null) return [key.group, null];
  const members = value.members.map((member) => {
    const text = objectText('MemberMetadata', {
      memberId: member.memberId,
      groupInstanceId: optionText(member.groupInstanceId, null),
      clientId: member.clientId,
      clientHost: member.clientHost,
      sessionTimeoutMs: member.sessionTimeout,
      rebalanceTimeoutMs: member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
      supportedProtocols: `List(${value.protocol})`,
    });
    return `${member.memberId} -> ${text}`;
  });
  return [
    key.group,
    objectText('GroupMetadata', {
      groupId: key.group,
      generation: value.generation,
      protocolType: optionText(value.protocolType, ''),
      currentState: members.length === 0 ? 'Empty' : 'Stable',
      members: `HashMap(${members.join(', ')})`,
    }),
  ];
};

const transaction: Describe = (keyBytes, valueBytes) => {
  const record = decodeTransactionRecord(keyBytes, valueBytes);
  if (record === null) return null;
  const { key, value } = record;
  const partitions = (value?.transactionPartitions ?? []).flatMap(({ partitionIds, topic }) =>
    partitionIds.map((partition) => `${topic}-${partition}`),
  );
  return [
    key.transactionalId,
    value &&
      objectText('TransactionMetadata', {
        transactionalId: key.transactionalId,
        producerId: value.producerId,
        producerEpoch: value.producerEpoch,
        txnTimeoutMs: value.transactionTimeoutMs,
        state: transactionStates[value.transactionStatus],
        pendingState: 'None',
        topicPartitions: `HashSet(${partitions.join(', ')})`,
        txnStartTimestamp: value.transactionStartTimestampMs,
        txnLastUpdateTimestamp: value.transactionLastUpdateTimestampMs,
      }),
  ];
};

export const textFormats = {
  OffsetsMessageFormatter: textFormat(offset),
  GroupMetadataMessageFormatter: textFormat(group),
  TransactionLogMessageFormatter: textFormat(transaction),
} as const;
