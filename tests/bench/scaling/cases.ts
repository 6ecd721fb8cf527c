/** What the schemas do not say: the values that take a request of each API past validation, to its real work. */
import type { InitProducerIdResponse, JoinGroupResponse } from '../../../protocol';
import type { Target } from './target';

/** Values by the path of their field. */
type Fixed = Readonly<Record<string, unknown>>;

export interface Setup {
  readonly target: Pick<Target, 'send'>;
  /** An id that no earlier request has used. */
  readonly id: string;
  /** The large array. */
  readonly path: string;
}

type Case = Fixed | ((setup: Setup) => Fixed | Promise<Fixed>);

export const WIDE_TOPIC = 'wide';

export const initProducer = (transactionalId: string) => ({
  transactionalId,
  transactionTimeoutMs: 900_000,
  producerId: -1,
  producerEpoch: -1,
});

export const classicJoin = (groupId: string, metadata = Buffer.alloc(0)) => ({
  groupId,
  memberId: '',
  sessionTimeoutMs: 1_800_000,
  rebalanceTimeoutMs: 60_000,
  protocolType: 'connect',
  protocols: [{ name: 'range', metadata }],
});

export const consumerJoin = (groupId: string, subscribedTopicNames: readonly string[]) => ({
  groupId,
  memberId: 'member',
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames,
  topicPartitions: [],
});

export const subtopology = (subtopologyId: string, fields: object) => ({
  subtopologyId,
  sourceTopics: [],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
  ...fields,
});

export const streamsJoin = (groupId: string, subtopologies: readonly object[]) => ({
  groupId,
  memberId: 'member',
  memberEpoch: 0,
  endpointInformationEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  processId: 'process',
  topology: { epoch: 0, subtopologies },
  activeTasks: [],
  standbyTasks: [],
  warmupTasks: [],
  shutdownApplication: false,
});

export async function producerOf({ id, target }: Setup) {
  const { producerEpoch, producerId } = (await target.send<InitProducerIdResponse>(
    'InitProducerId',
    4,
    initProducer(id),
  ))!;
  return { transactionalId: id, producerId, producerEpoch };
}

export async function classicMember({ id, target }: Setup): Promise<Fixed> {
  const { generationId, memberId } = (await target.send<JoinGroupResponse>('JoinGroup', 3, classicJoin(id)))!;
  return { groupId: id, generationId, memberId };
}

async function consumerHeartbeat({ id, path, target }: Setup): Promise<Fixed> {
  const join = { ...consumerJoin(id, [WIDE_TOPIC]), subscribedTopicRegex: null, serverAssignor: null };
  if (path === 'subscribedTopicNames') return join;
  const joined = await target.send<{ memberEpoch: number }>('ConsumerGroupHeartbeat', 1, join);
  return { ...join, memberEpoch: joined!.memberEpoch };
}

async function streamsHeartbeat({ id, path, target }: Setup): Promise<Fixed> {
  const inner = 'topology.subtopologies';
  const join = {
    ...streamsJoin(id, [subtopology(WIDE_TOPIC, { sourceTopics: [WIDE_TOPIC] })]),
    taskOffsets: null,
    taskEndOffsets: null,
    [`${inner}.sourceTopics`]: ['t0'],
    [`${inner}.sourceTopicRegex`]: [],
    [`${inner}.stateChangelogTopics`]: [],
    [`${inner}.stateChangelogTopics.partitions`]: 0,
    [`${inner}.repartitionSourceTopics`]: [],
    // Too many partitions to be created: the broker's topics stay as they are.
    [`${inner}.repartitionSourceTopics.partitions`]: 20_000,
    [`${inner}.stateChangelogTopics.replicationFactor`]: -2,
    [`${inner}.copartitionGroups`]: [],
    [`${inner}.copartitionGroups.sourceTopics`]: [0],
    [`${inner}.copartitionGroups.sourceTopicRegex`]: [],
    [`${inner}.copartitionGroups.repartitionSourceTopics`]: [],
  };
  if (path.startsWith('topology')) return join;
  const joined = await target.send<{ memberEpoch: number }>('StreamsGroupHeartbeat', 0, join);
  return { ...join, memberEpoch: joined!.memberEpoch, topology: null };
}

/** Opens a share session, unless the request itself is to open it. */
async function shareSession({ id, path, target }: Setup, mayOpen: boolean): Promise<Fixed> {
  const member = {
    groupId: 'shares',
    memberId: Buffer.from(id.padEnd(16)).toString('base64url'),
    forgottenTopicsData: [],
  };
  if (mayOpen && /^topics(\.partitions)?$/.test(path))
    return { ...member, shareSessionEpoch: 0, 'topics.partitions.acknowledgementBatches': [] };
  const open = {
    ...member,
    shareSessionEpoch: 0,
    maxWaitMs: 0,
    minBytes: 0,
    maxRecords: 1,
    batchSize: 1,
    topics: [],
  };
  await target.send('ShareFetch', 1, open);
  return { ...member, shareSessionEpoch: 1 };
}

const newGroup = ({ id }: Setup): Fixed => ({ groupId: id });

/** By API name. An API with an array in its request and no entry here fails the run. */
export const cases: Readonly<Record<string, Case>> = {
  Produce: { transactionalId: null },
  Fetch: { sessionEpoch: 0, replicaState: { replicaId: -1, replicaEpoch: -1 }, forgottenTopicsData: [] },
  ListOffsets: {},
  Metadata: {},
  OffsetCommit: ({ id }) => ({ groupId: id, memberId: '' }),
  OffsetFetch: { 'groups.memberId': null, 'groups.memberEpoch': -1 },
  FindCoordinator: {},
  JoinGroup: ({ id }) => ({ ...classicJoin(id), groupInstanceId: 'static' }),
  LeaveGroup: classicMember,
  SyncGroup: async (setup) => ({
    ...(await classicMember(setup)),
    protocolType: 'connect',
    protocolName: 'range',
  }),
  DescribeGroups: {},
  ListGroups: {},
  CreateTopics: ({ id, path }) => ({
    validateOnly: true,
    ...(path === 'topics' ? {} : { 'topics.name': id }),
    ...(path.includes('assignments') ? { 'topics.numPartitions': -1, 'topics.replicationFactor': -1 } : {}),
    'topics.assignments': [],
    'topics.assignments.brokerIds': [1],
    'topics.configs': [],
  }),
  DeleteRecords: {},
  OffsetForLeaderEpoch: {},
  AddPartitionsToTxn: async (setup) => {
    const { producerEpoch, producerId, transactionalId } = await producerOf(setup);
    return {
      ...(setup.path === 'transactions' ? {} : { 'transactions.transactionalId': transactionalId }),
      'transactions.producerId': producerId,
      'transactions.producerEpoch': producerEpoch,
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
    };
  },
  WriteTxnMarkers: {},
  TxnOffsetCommit: async (setup) => ({ ...(await producerOf(setup)), groupId: setup.id, memberId: '' }),
  CreateAcls: ({ id }) => ({ 'creations.resourceType': 7, 'creations.principal': `User:${id}` }),
  DeleteAcls: {
    'filters.resourceTypeFilter': 7,
    'filters.principalFilter': null,
    'filters.hostFilter': null,
  },
  DescribeConfigs: { 'resources.configurationKeys': ['retention.ms'] },
  AlterConfigs: { validateOnly: true, 'resources.configs': [{ name: 'retention.ms', value: '1000' }] },
  AlterReplicaLogDirs: {},
  DescribeLogDirs: {},
  CreatePartitions: { validateOnly: true, 'topics.count': 2, 'topics.assignments': null },
  CreateDelegationToken: { ownerPrincipalType: null, ownerPrincipalName: null, maxLifetimeMs: -1 },
  DescribeDelegationToken: {},
  DeleteGroups: {},
  ElectLeaders: {},
  IncrementalAlterConfigs: {
    validateOnly: true,
    'resources.configs': [{ name: 'retention.ms', configOperation: 0, value: '1000' }],
  },
  AlterPartitionReassignments: { 'topics.partitions.replicas': [1] },
  ListPartitionReassignments: {},
  OffsetDelete: {},
  DescribeClientQuotas: {},
  AlterClientQuotas: {
    'entries.entity.entityType': 'user',
    'entries.ops': [{ key: 'producer_byte_rate', value: 1e9, remove: false }],
  },
  DescribeUserScramCredentials: {},
  AlterUserScramCredentials: { deletions: [], upsertions: [] },
  DescribeQuorum: {},
  UpdateFeatures: { validateOnly: true },
  DescribeProducers: {},
  DescribeTransactions: {},
  ListTransactions: { transactionalIdPattern: null, stateFilters: [], producerIdFilters: [] },
  ConsumerGroupHeartbeat: consumerHeartbeat,
  ConsumerGroupDescribe: {},
  ListConfigResources: {},
  DescribeTopicPartitions: { cursor: null },
  ShareGroupHeartbeat: newGroup,
  ShareGroupDescribe: {},
  ShareFetch: (setup) => shareSession(setup, true),
  ShareAcknowledge: (setup) => shareSession(setup, false),
  AddRaftVoter: {},
  InitializeShareGroupState: {},
  ReadShareGroupState: {},
  WriteShareGroupState: {},
  DeleteShareGroupState: {},
  ReadShareGroupStateSummary: {},
  StreamsGroupHeartbeat: streamsHeartbeat,
  StreamsGroupDescribe: {},
  DescribeShareGroupOffsets: {},
  AlterShareGroupOffsets: { groupId: 'shares' },
  DeleteShareGroupOffsets: { groupId: 'shares' },
  StreamsGroupTopologyDescriptionUpdate: {},
  DeleteTopics: ({ path }) => (path === 'topics' ? { 'topics.name': null } : {}),
};

/** Values by field name, in all APIs. Other numbers are 0, and other strings are names of resources. */
export const commonValues: Fixed = {
  acks: 1,
  timeoutMs: 60_000,
  replicaId: -1,
  clusterId: null,
  maxBytes: 1 << 20,
  partitionMaxBytes: 1 << 20,
  maxRecords: 100,
  batchSize: 100,
  currentLeaderEpoch: -1,
  lastFetchedEpoch: -1,
  timestamp: -1,
  generationIdOrMemberEpoch: -1,
  groupInstanceId: null,
  instanceId: null,
  committedMetadata: '',
  committedLeaderEpoch: -1,
  numPartitions: 1,
  replicationFactor: 1,
  resourceType: 2,
  resourcePatternType: 3,
  patternTypeFilter: 3,
  host: '*',
  operation: 3,
  permissionType: 3,
  principalType: 'User',
  mechanism: 1,
  iterations: 4096,
  durationFilter: -1,
  responsePartitionLimit: 2_000,
  acknowledgeTypes: 1,
  resourceTypes: 2,
  upgradeType: 1,
};
