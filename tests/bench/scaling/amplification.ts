/** Small requests that ask for much work or a large response. A broker with a small heap must survive each one. */
import type { CreateTopicsResponse } from '../../../protocol';
import { controlMs } from '../../support/control-time';
import { classicJoin, consumerJoin, initProducer, streamsJoin, subtopology, WIDE_TOPIC } from './cases';
import { Target, times } from './target';

const HEAP_MIB = 256;
/** Just below what the default `max.request.memory.bytes` allows with that heap. */
const ELEMENTS_MAX = 96_000;
/** In multiples of `controlMs()`. The largest requests here write one batch for each element. */
const CPU_RATIO_MAX = 10_000;
const PARTITIONS = 2_000;
const REPEATS = 50_000;
const INT32_MAX = 2 ** 31 - 1;
const LONG_NAME = 'n'.repeat(32_000);

type Request = readonly [title: string, api: string, version: number, body: () => object];

const repeated = <Value>(value: Value, count = REPEATS): Value[] => new Array(count).fill(value);
const offsets = (count: number, committedMetadata: string) => [
  {
    name: WIDE_TOPIC,
    partitions: times(count, (at) => ({
      partitionIndex: at % PARTITIONS,
      committedOffset: 0,
      committedMetadata,
    })),
  },
];
const newTopic = (name: string, numPartitions: number) => ({
  topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 60_000,
  validateOnly: false,
});
const internalTopic = (name: string, partitions: number) => ({
  name,
  partitions,
  replicationFactor: 0,
  topicConfigs: [],
});

const requestsFor = (topicId: string): readonly Request[] => [
  [
    'a topic id under many names',
    'Metadata',
    12,
    () => ({
      topics: times(REPEATS, (at) => ({ topicId, name: `n${at}` })),
      includeTopicAuthorizedOperations: false,
    }),
  ],
  [
    'a large group, repeated',
    'DescribeGroups',
    5,
    () => ({ groups: repeated('classic'), includeAuthorizedOperations: false }),
  ],
  [
    'a large group, repeated',
    'ConsumerGroupDescribe',
    1,
    () => ({ groupIds: repeated('consumer'), includeAuthorizedOperations: false }),
  ],
  [
    'a large group, repeated',
    'ShareGroupDescribe',
    1,
    () => ({ groupIds: repeated('share'), includeAuthorizedOperations: false }),
  ],
  [
    'a large group, repeated',
    'StreamsGroupDescribe',
    0,
    () => ({ groupIds: repeated('streams'), includeAuthorizedOperations: false }),
  ],
  [
    'all offsets, repeated',
    'DescribeShareGroupOffsets',
    0,
    () => ({ groups: repeated({ groupId: 'share', topics: null }) }),
  ],
  [
    'all offsets, repeated',
    'OffsetFetch',
    8,
    () => ({ groups: repeated({ groupId: 'offsets', topics: null }) }),
  ],
  [
    'long metadata, repeated',
    'OffsetFetch',
    7,
    () => ({ groupId: 'offsets', topics: [{ name: WIDE_TOPIC, partitionIndexes: repeated(0, 150_000) }] }),
  ],
  [
    'ten million partitions',
    'OffsetFetch',
    7,
    () => ({ groupId: 'g', topics: [{ name: 'u', partitionIndexes: repeated(0, 10_000_000) }] }),
  ],
  [
    'a large transaction, repeated',
    'DescribeTransactions',
    0,
    () => ({ transactionalIds: repeated('transaction') }),
  ],
  [
    'many producers, repeated',
    'DescribeProducers',
    0,
    () => ({ topics: [{ name: WIDE_TOPIC, partitionIndexes: repeated(0) }] }),
  ],
  [
    'a long name for many partitions',
    'DescribeProducers',
    0,
    () => ({ topics: [{ name: LONG_NAME, partitionIndexes: times(REPEATS, Number) }] }),
  ],
  [
    'a long name for many partitions',
    'ElectLeaders',
    2,
    () => ({ electionType: 0, topicPartitions: [{ topic: LONG_NAME, partitions: times(REPEATS, Number) }] }),
  ],
  [
    'a long group id for many partitions',
    'OffsetCommit',
    8,
    () => ({ groupId: LONG_NAME, memberId: '', topics: offsets(REPEATS, '') }),
  ],
  [
    'a long group id for a large topic',
    'ShareGroupHeartbeat',
    1,
    () => consumerJoin(LONG_NAME, [WIDE_TOPIC]),
  ],
  [
    'all settings, repeated',
    'DescribeConfigs',
    4,
    () => ({
      resources: repeated({ resourceType: 4, resourceName: '1', configurationKeys: null }),
      includeSynonyms: true,
      includeDocumentation: true,
    }),
  ],
  [
    'as many elements as the limit allows',
    'ElectLeaders',
    2,
    () => ({
      electionType: 0,
      topicPartitions: [{ topic: WIDE_TOPIC, partitions: repeated(0, ELEMENTS_MAX) }],
    }),
  ],
  [
    'as many elements as the limit allows',
    'DeleteRecords',
    2,
    () => ({
      timeoutMs: 60_000,
      topics: [{ name: WIDE_TOPIC, partitions: repeated({ partitionIndex: 0, offset: 0 }, ELEMENTS_MAX) }],
    }),
  ],
  [
    'as many elements as the limit allows',
    'DeleteGroups',
    2,
    () => ({ groupsNames: times(ELEMENTS_MAX, String) }),
  ],
  [
    'as many elements as the limit allows',
    'WriteTxnMarkers',
    1,
    () => ({
      markers: [
        {
          producerId: 1e6,
          producerEpoch: 0,
          transactionResult: false,
          coordinatorEpoch: 0,
          topics: [{ name: WIDE_TOPIC, partitionIndexes: repeated(0, ELEMENTS_MAX) }],
        },
      ],
    }),
  ],
  [
    'the settings of many groups',
    'DescribeConfigs',
    4,
    () => ({
      resources: times(REPEATS, (at) => ({
        resourceType: 32,
        resourceName: `${at}`,
        configurationKeys: null,
      })),
      includeSynonyms: true,
      includeDocumentation: true,
    }),
  ],
  [
    'one partition, repeated',
    'AlterShareGroupOffsets',
    0,
    () => ({
      groupId: 'idle',
      topics: [
        { topicName: WIDE_TOPIC, partitions: repeated({ partitionIndex: 0, startOffset: 0 }, ELEMENTS_MAX) },
      ],
    }),
  ],
  ['a huge partition count', 'CreateTopics', 7, () => newTopic('huge', INT32_MAX)],
  [
    'a huge partition count',
    'CreatePartitions',
    3,
    () => ({
      topics: [{ name: WIDE_TOPIC, count: INT32_MAX, assignments: null }],
      timeoutMs: 60_000,
      validateOnly: false,
    }),
  ],
  [
    'a huge partition count',
    'StreamsGroupHeartbeat',
    0,
    () =>
      streamsJoin('huge', [subtopology('0', { repartitionSourceTopics: [internalTopic('r', INT32_MAX)] })]),
  ],
  [
    'ten million tasks',
    'StreamsGroupHeartbeat',
    0,
    () =>
      streamsJoin(
        'tasks',
        times(5_000, (at) => subtopology(`${at}`, { sourceTopics: [WIDE_TOPIC] })),
      ),
  ],
  [
    'as many tasks as the limit allows',
    'StreamsGroupHeartbeat',
    0,
    () =>
      streamsJoin(
        'most',
        times(50, (at) => subtopology(`${at}`, { sourceTopics: [WIDE_TOPIC] })),
      ),
  ],
  [
    'a long chain of repartition topics',
    'StreamsGroupHeartbeat',
    0,
    () =>
      streamsJoin(
        'chain',
        times(10_000, (at) =>
          subtopology(`${at}`, {
            repartitionSinkTopics: [`r${at}`],
            repartitionSourceTopics: [internalTopic(`r${at + 1}`, at === 9_999 ? 1 : 0)],
          }),
        ),
      ),
  ],
  [
    'a huge range of offsets',
    'WriteShareGroupState',
    0,
    () => ({
      groupId: 'share',
      topics: [
        {
          topicId,
          partitions: [
            {
              partition: 0,
              stateEpoch: 9,
              leaderEpoch: 9,
              startOffset: 0,
              stateBatches: [{ firstOffset: 0, lastOffset: 2 ** 50, deliveryState: 0, deliveryCount: 1 }],
            },
          ],
        },
      ],
    }),
  ],
];

/** Creates one large resource of each kind, and returns the id of the large topic. */
async function fill(target: Target): Promise<string> {
  const created = await target.send<CreateTopicsResponse>(
    'CreateTopics',
    7,
    newTopic(WIDE_TOPIC, PARTITIONS),
  );
  const joined = await target.send<object>('JoinGroup', 3, classicJoin('classic', Buffer.alloc(500_000)));
  await target.send('SyncGroup', 2, { ...joined, groupId: 'classic', assignments: [] });
  await target.send('ConsumerGroupHeartbeat', 1, consumerJoin('consumer', [WIDE_TOPIC]));
  await target.send('ShareGroupHeartbeat', 1, consumerJoin('share', [WIDE_TOPIC, ...times(2_000, String)]));
  await target.send(
    'StreamsGroupHeartbeat',
    0,
    streamsJoin('streams', [subtopology('0', { sourceTopics: [WIDE_TOPIC] })]),
  );
  await target.send('OffsetCommit', 8, {
    groupId: 'offsets',
    memberId: '',
    topics: offsets(200, 'm'.repeat(4_000)),
  });
  const producer = await target.send<object>('InitProducerId', 4, initProducer('transaction'));
  const topics = [{ name: WIDE_TOPIC, partitions: times(PARTITIONS, Number) }];
  await target.send('AddPartitionsToTxn', 4, {
    transactions: [{ ...producer, transactionalId: 'transaction', topics }],
  });
  const marker = {
    producerEpoch: 0,
    transactionResult: false,
    coordinatorEpoch: 0,
    topics: [{ name: WIDE_TOPIC, partitionIndexes: [0] }],
  };
  await target.send('WriteTxnMarkers', 1, {
    markers: times(2_000, (at) => ({ ...marker, producerId: 1e6 + at })),
  });
  return created!.topics[0]!.topicId;
}

/** Returns the failures. */
export async function measureAmplification(isSelected: (api: string) => boolean): Promise<string[]> {
  const failures: string[] = [];
  const selected = (topicId: string) => requestsFor(topicId).filter(([, api]) => isSelected(api));
  const count = selected('').length;
  // After an exit, a new broker takes the remaining requests.
  for (let next = 0; next < count;) {
    const target = await Target.start(HEAP_MIB, []);
    try {
      const requests = selected(await fill(target));
      while (next < count && target.broker.isRunning) {
        const [title, api, version, body] = requests[next++]!;
        const cost = await target.measure(api, version, body()).catch((error: Error) => error);
        const isFailed = cost instanceof Error || cost.cpuMs > CPU_RATIO_MAX * controlMs();
        const line = `${api}, ${title}: ${cost instanceof Error ? cost.message : `${cost.cpuMs.toFixed(0)} ms, ${cost.outcome}`}`;
        console.log(`${isFailed ? 'FAIL' : 'ok  '} ${line}`);
        if (isFailed) failures.push(line);
      }
    } finally {
      await target.stop();
    }
  }
  return failures;
}
