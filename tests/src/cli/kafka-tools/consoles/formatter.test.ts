import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type EncodedRecord, encodeGroupRecord, encodeTransactionRecord } from '../../../../../protocol';
import { formatOf } from '../../../../../src/cli/kafka-tools/consoles/formatter';
import { Properties } from '../../../../../src/cli/kafka-tools/consoles/properties';
import type { ReadRecord } from '../../../../../src/client/consume/reader';

const formatted = (className: string, record: EncodedRecord): string =>
  formatOf(className, new Properties(new Map()), () => {})(record as ReadRecord).toString();

// Each line has a formatter, a key and a value in hex, and what that class of Kafka 4.4.0 printed for them.
test('the records of the coordinators are printed as by the formatters of Kafka', () => {
  const recorded = readFileSync(join(__dirname, 'formatted-by-kafka.txt'), 'utf8').trimEnd().split('\n');
  const printed = recorded.map((line) => {
    const [name, key, value] = line.split(' ') as [string, string, string];
    const record = {
      key: Buffer.from(key, 'hex'),
      value: value === 'null' ? null : Buffer.from(value, 'hex'),
    };
    return `${name} ${key} ${value} ${formatted(`org.apache.kafka.tools.consumer.${name}`, record)}`.trimEnd();
  });
  expect(printed).toEqual(recorded);
});

const offsetKey = { group: 'g', topic: 't', partition: 2 };
const member = {
  memberId: 'm',
  clientId: 'c',
  clientHost: '/h',
  rebalanceTimeout: 6,
  sessionTimeout: 5,
  subscription: Buffer.alloc(0),
  assignment: Buffer.alloc(0),
};
const groupValue = {
  protocolType: 'consumer',
  generation: 1,
  protocol: 'range',
  leader: 'm',
  members: [member],
};
const transactionValue = {
  producerId: 7,
  producerEpoch: 1,
  transactionTimeoutMs: 60,
  transactionStatus: 1,
  transactionPartitions: [{ topic: 't', partitionIds: [0, 1] }],
  transactionLastUpdateTimestampMs: 9,
  transactionStartTimestampMs: 8,
};

test.each([
  [
    'group.GroupMetadataManager$OffsetsMessageFormatter',
    encodeGroupRecord('OffsetCommit', offsetKey, {
      offset: 3,
      leaderEpoch: 1,
      metadata: '',
      commitTimestamp: 9,
    }),
    '[g,t,2]::OffsetAndMetadata(offset=3, leaderEpoch=Optional[1], metadata=, commitTimestamp=9, expireTimestamp=None)\n',
  ],
  [
    'GroupMetadataManager$OffsetsMessageFormatter',
    encodeGroupRecord('OffsetCommit', offsetKey, null),
    '[g,t,2]::NULL\n',
  ],
  [
    'group.GroupMetadataManager$GroupMetadataMessageFormatter',
    encodeGroupRecord('OffsetCommit', offsetKey, null),
    '',
  ],
  [
    'group.GroupMetadataManager$GroupMetadataMessageFormatter',
    encodeGroupRecord('GroupMetadata', { group: 'g' }, groupValue),
    'g::GroupMetadata(groupId=g, generation=1, protocolType=Some(consumer), currentState=Stable, members=HashMap(m -> MemberMetadata(memberId=m, groupInstanceId=None, clientId=c, clientHost=/h, sessionTimeoutMs=5, rebalanceTimeoutMs=6, supportedProtocols=List(range))))\n',
  ],
  [
    'transaction.TransactionLog$TransactionLogMessageFormatter',
    encodeTransactionRecord('TransactionLog', { transactionalId: 'x' }, transactionValue),
    'x::TransactionMetadata(transactionalId=x, producerId=7, producerEpoch=1, txnTimeoutMs=60, state=Ongoing, pendingState=None, topicPartitions=HashSet(t-0, t-1), txnStartTimestamp=8, txnLastUpdateTimestamp=9)\n',
  ],
])('kafka.coordinator.%s prints the text of Kafka 3 (case %#)', (name, record, expected) => {
  expect(formatted(`kafka.coordinator.${name}`, record)).toBe(expected);
});
