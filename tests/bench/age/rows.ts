/** The measured operations. A row that begins with the name of an API covers that API. */
import { zeroUuid } from '../../../protocol';
import { PartitionScan } from '../../../src/partition/verify/partition-scan';
import { RUN_LENGTH } from '../../../storage/store/manifest';
import { elapse } from '../../support/memory-client';
import {
  cases,
  classicJoin,
  classicMember,
  commonValues,
  consumerJoin,
  initProducer,
  producerOf,
  streamsJoin,
  subtopology,
} from '../scaling/cases';
import { buildRequest, type Leaf } from '../scaling/requests';
import { apiNamed } from '../scaling/target';
import {
  AGED_TOPIC,
  batchAt,
  COMPACTED_TOPIC,
  checkpoint,
  commit,
  createTopics,
  LONG_TOPIC,
  produce,
  registerSchema,
  shareOffsets,
} from './state';
import { PROBLEM_ROUND, type Subject, TASKS, type Task } from './subject';

interface Setup {
  readonly target: Subject;
  /** An id that no earlier request has used. */
  readonly id: string;
  readonly path: string;
}

/** Prepares an operation, and returns the part that is measured. That resolves with the response, if there is one. */
export type Row = (setup: Setup) => Promise<() => Promise<unknown>>;

type Fields = Readonly<Record<string, unknown>>;
type Case = Fields | ((setup: Setup) => Fields | Promise<Fields>);

function valueOfLeaf(subject: Subject, { kind, name }: Leaf): unknown {
  if (name in commonValues) return commonValues[name];
  if (kind === 'records') return batchAt(subject.machine.brokerTime.nowMs());
  if (kind === 'uuid') return name === 'topicId' ? subject.replica(AGED_TOPIC).topicId : zeroUuid;
  const byKind: Fields = { bool: false, bytes: Buffer.alloc(32, 1), string: AGED_TOPIC };
  return byKind[kind] ?? 0;
}

/** A request of the newest version, with one element in each array. */
function requestRow(name: string, entry: Case): Row {
  const api = apiNamed(name.split(' ')[0]!);
  const version = api.served[1];
  return async (setup) => {
    const fields = typeof entry === 'function' ? await entry(setup) : entry;
    const body = buildRequest({ api, version, path: '' }, 1, fields, (leaf) =>
      valueOfLeaf(setup.target, leaf),
    );
    return () => setup.target.send(api.name, version, body);
  };
}

/** Sends a request that creates what the measured one names in `field`. */
const after =
  (name: string, version: number, bodyOf: (id: string) => object, field: string): Case =>
  async ({ id, target }) => {
    await target.succeed(name, version, [bodyOf(id)]);
    return { [field]: /^group(Ids|sNames)$/.test(field) ? [id] : id };
  };

const afterCommit = (field: string): Case => after('OffsetCommit', 8, (id) => commit(id, AGED_TOPIC), field);
const afterShare = (field: string): Case =>
  after('AlterShareGroupOffsets', 0, (id) => shareOffsets(id, AGED_TOPIC), field);
const withShareState: Case = async ({ id, target }) => {
  await (await requestRow('InitializeShareGroupState', { groupId: id })({ id, target, path: '' }))();
  return { groupId: id };
};

const withToken: Case = async ({ target }) => {
  const { hmac } = await target.send<Fields>('CreateDelegationToken', 2, { renewers: [], maxLifetimeMs: -1 });
  return { hmac, renewPeriodMs: -1, expiryTimePeriodMs: -1 };
};

const fetchOne = { ...cases.Fetch, sessionEpoch: -1, 'topics.partitions.partitionMaxBytes': 1 };
const listOffsets = (name: string, timestamp: number) => ({
  'topics.name': name,
  'topics.partitions.timestamp': timestamp,
});

const requests: Readonly<Record<string, Case>> = {
  ...cases,
  'Produce by a new producer': async ({ target }) => {
    const { producerId } = await target.send<{ producerId: number }>('InitProducerId', 4, {
      ...initProducer(''),
      transactionalId: null,
    });
    const records = batchAt(target.machine.brokerTime.nowMs(), {
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
    });
    return { transactionalId: null, 'topicData.partitionData.records': records };
  },
  Fetch: fetchOne,
  'Fetch read_committed': { ...fetchOne, isolationLevel: 1 },
  'Fetch with an old epoch': { ...fetchOne, 'topics.partitions.lastFetchedEpoch': 1 },
  'Fetch in a long segment': ({ target }) => {
    const { endOffset, topicId } = target.replica(LONG_TOPIC);
    return { ...fetchOne, 'topics.topicId': topicId, 'topics.partitions.fetchOffset': endOffset - 100 };
  },
  'ListOffsets earliest': listOffsets(AGED_TOPIC, -2),
  'ListOffsets largest timestamp': listOffsets(AGED_TOPIC, -3),
  'ListOffsets by timestamp': ({ target }) => listOffsets(AGED_TOPIC, target.machine.brokerTime.nowMs() + 1),
  'ListOffsets in a long segment': ({ target }) =>
    listOffsets(LONG_TOPIC, target.replica(LONG_TOPIC).endOffset - 1),
  OffsetForLeaderEpoch: { 'topics.partitions.leaderEpoch': 1 },
  'Metadata of all topics': { topics: null },
  Heartbeat: classicMember,
  JoinGroup: ({ id }) => ({ ...classicJoin(id), groupInstanceId: 'static' }),
  LeaveGroup: async (setup) => ({
    groupId: setup.id,
    'members.memberId': (await classicMember(setup)).memberId,
  }),
  DeleteGroups: afterCommit('groupsNames'),
  OffsetDelete: afterCommit('groupId'),
  ApiVersions: { clusterId: null, nodeId: -1 },
  CreateTopics: ({ id }) => ({ 'topics.name': id, 'topics.assignments': [], 'topics.configs': [] }),
  DeleteTopics: async ({ id, target }) => {
    await createTopics(target, [id]);
    return { topics: [{ name: id, topicId: zeroUuid }] };
  },
  DeleteRecords: async ({ target }) => {
    await target.succeed('Produce', 11, [produce('t0', batchAt(0))]);
    return { 'topics.name': 't0', 'topics.partitions.offset': -1 };
  },
  InitProducerId: ({ id }) => initProducer(id),
  AddOffsetsToTxn: producerOf,
  EndTxn: async (setup) => {
    const producer = await producerOf(setup);
    await setup.target.succeed('AddOffsetsToTxn', 3, [{ ...producer, groupId: AGED_TOPIC }]);
    return producer;
  },
  // An open transaction would keep the offsets topic from being compacted.
  TxnOffsetCommit: async (setup) => {
    const request = { ...initProducer(setup.id), transactionTimeoutMs: 1 };
    const producer = await setup.target.send<Fields>('InitProducerId', 4, request);
    return { ...producer, transactionalId: setup.id, groupId: setup.id, memberId: '' };
  },
  'ListTransactions in progress': { ...cases.ListTransactions, stateFilters: ['PrepareCommit'] },
  AlterReplicaLogDirs: ({ target }) => ({ 'dirs.path': target.machine.host.disk.location }),
  DescribeProducers: { 'topics.name': LONG_TOPIC },
  'DescribeProducers of the aged partition': {},
  DescribeAcls: { resourceTypeFilter: 2 },
  RenewDelegationToken: withToken,
  ExpireDelegationToken: withToken,
  DescribeClientQuotas: { 'components.entityType': 'user' },
  DescribeUserScramCredentials: { users: null },
  AlterUserScramCredentials: { deletions: [] },
  DescribeQuorum: { 'topics.topicName': '__cluster_metadata' },
  UpdateFeatures: {
    validateOnly: true,
    'featureUpdates.feature': 'group.version',
    'featureUpdates.maxVersionLevel': 1,
  },
  DescribeCluster: { endpointType: 1, reportQuery: undefined },
  UnregisterBroker: { brokerId: 9 },
  UnregisterController: { controllerId: 9 },
  RemoveRaftVoter: {},
  GetTelemetrySubscriptions: {},
  PushTelemetry: async ({ target }) => ({
    ...(await target.send<Fields>('GetTelemetrySubscriptions', 0, { clientInstanceId: zeroUuid })),
    metrics: Buffer.alloc(0),
  }),
  ConsumerGroupDescribe: after(
    'ConsumerGroupHeartbeat',
    1,
    (id) => consumerJoin(id, [AGED_TOPIC]),
    'groupIds',
  ),
  StreamsGroupDescribe: after(
    'StreamsGroupHeartbeat',
    0,
    (id) => streamsJoin(id, [subtopology('0', { sourceTopics: [AGED_TOPIC] })]),
    'groupIds',
  ),
  ShareGroupDescribe: afterShare('groupIds'),
  DescribeShareGroupOffsets: afterShare('groups.groupId'),
  DeleteShareGroupOffsets: afterShare('groupId'),
  ReadShareGroupState: withShareState,
  ReadShareGroupStateSummary: withShareState,
  WriteShareGroupState: withShareState,
  DeleteShareGroupState: withShareState,
  ShareFetch: openShareSession,
  ShareAcknowledge: async (setup) => {
    const session = await openShareSession(setup);
    await (await requestRow('ShareFetch', session)(setup))();
    return { groupId: session.groupId, memberId: session.memberId, shareSessionEpoch: 1 };
  },
};

async function openShareSession({ id, target }: Setup): Promise<Fields> {
  await target.succeed('AlterShareGroupOffsets', 0, [shareOffsets(id, AGED_TOPIC)]);
  return {
    groupId: id,
    memberId: Buffer.from(id.padEnd(16)).toString('base64url'),
    maxWaitMs: 1_000,
    minBytes: 1,
    maxBytes: 1,
    forgottenTopicsData: [],
    'topics.partitions.acknowledgementBatches': [],
  };
}

/** A checkpoint encodes the segments after the last whole chunk. This makes their number the same at every age. */
async function fillLastChunk(target: Subject): Promise<void> {
  const { log } = target.replica(AGED_TOPIC);
  while (log.segments.length % RUN_LENGTH !== 0) {
    log.roll();
    await target.succeed('Produce', 11, [produce(AGED_TOPIC, batchAt(target.machine.brokerTime.nowMs()))]);
  }
}

const plain =
  (run: (setup: Setup) => Promise<unknown>): Row =>
  async (setup) =>
  () =>
    run(setup);

export const rows: Readonly<Record<string, Row>> = {
  ...Object.fromEntries(Object.entries(requests).map(([name, entry]) => [name, requestRow(name, entry)])),
  'Produce to a new segment': plain(({ target }) => {
    target.replica(AGED_TOPIC).log.roll();
    return target.send('Produce', 11, produce(AGED_TOPIC, batchAt(target.machine.brokerTime.nowMs())));
  }),
  SaslHandshake: plain(({ target }) => target.logIn()),
  SaslAuthenticate: plain(({ target }) => target.logIn()),
  'schema registration': plain(({ id, target }) => registerSchema(target, id)),
  'schema deletion': async ({ id, target }) => {
    await registerSchema(target, id);
    return () =>
      target.until(target.registry.write({ kind: 'delete-subject', subject: id, isPermanent: false }));
  },
  ...Object.fromEntries(
    Object.keys(TASKS).map((task) => [task, plain(({ target }) => target.runTask(task as Task))]),
  ),
  [PROBLEM_ROUND]: async ({ id, target }) => {
    // The rounds continue only while a client may have a problem.
    await target.succeed('InitProducerId', 4, [initProducer(id)]);
    return () => target.runTask(PROBLEM_ROUND);
  },
  'compaction of a small topic': async ({ target }) => {
    await fillLastChunk(target);
    await target.succeed('Produce', 11, [produce(COMPACTED_TOPIC, batchAt(0))]);
    return () =>
      target.until(new Promise<void>((done) => target.broker.upkeep.compact(COMPACTED_TOPIC, done)));
  },
  checkpoint: async ({ target }) => {
    await fillLastChunk(target);
    await target.succeed('Produce', 11, [produce(AGED_TOPIC, batchAt(target.machine.brokerTime.nowMs()))]);
    return () => checkpoint(target);
  },
  'scan step': async ({ target }) => {
    const replica = target.replica(AGED_TOPIC);
    await target.succeed('Produce', 11, [produce(AGED_TOPIC, batchAt(target.machine.brokerTime.nowMs()))]);
    await checkpoint(target);
    const scan = new PartitionScan(target.broker.services, replica, { fromIndex: replica.log.lastIndex });
    return () => target.until(new Promise<void>((done) => scan.step(false, () => done())));
  },
  // The step does not divide the registry's poll of 10 s, or rounding would decide how many polls there are.
  'idle for ten minutes': plain(({ target }) => elapse(target.world, 600_000, 6_000)),
};

/** The rows that a single broker can only respond to with an error. Any other error fails the run. */
export const expectedErrors: Readonly<Record<string, string>> = {
  AddRaftVoter: 'INVALID_REQUEST',
  RemoveRaftVoter: 'INVALID_REQUEST',
  ElectLeaders: 'ELECTION_NOT_NEEDED',
  StreamsGroupTopologyDescriptionUpdate: 'UNSUPPORTED_VERSION',
  UnregisterBroker: 'BROKER_ID_NOT_REGISTERED',
  UnregisterController: 'CONTROLLER_ID_NOT_REGISTERED',
};
