/** Fills each table until the broker rejects more, and compares its live heap with the limit that it has reached. */
import type { CreateTopicsResponse } from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { classicJoin, consumerJoin, initProducer, streamsJoin, subtopology, WIDE_TOPIC } from './cases';
import { AUTHORIZER, outcomeOf, Target, times } from './target';

const LIMIT_BYTES = 16 * 2 ** 20;
/** Existing clients may exceed a limit by a quarter, and compiled code and caches take some memory too. */
const LIVE_BYTES_MAX = 1.5 * LIMIT_BYTES;
/** Batches that are not in segment files yet take heap too, but belong to no table. */
const SMALL_TAIL = 'journal.lazy.bytes=1048576';
const PARTITIONS = 200;
const PIPELINED_MIN = 10;
const REQUESTS_MAX = 100_000;

interface Table {
  readonly title: string;
  readonly limit: string;
  readonly api: string;
  readonly version: number;
  body(id: string, at: number, topicId: string): object;
  /** The error of requests that the broker accepts, if not NONE. */
  readonly accepted?: string;
}

const names = (id: string, count = 200): string[] => times(count, (at) => `${id}-${at}`);
const newTopics = (topicNames: readonly string[], numPartitions: number) => ({
  topics: topicNames.map((name) => ({
    name,
    numPartitions,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  })),
  timeoutMs: 60_000,
  validateOnly: false,
});
const partitions = <Fields>(fields: Fields) =>
  times(PARTITIONS, (at) => ({ partitionIndex: at, partition: at, index: at, ...fields }));
const table = (title: string, limit: string, api: string, version: number, body: Table['body']): Table => ({
  title,
  limit: `max.${limit}.memory.bytes`,
  api,
  version,
  body,
});
const commit = (groupId: string, count: number) => ({
  groupId,
  memberId: '',
  topics: [
    {
      name: WIDE_TOPIC,
      partitions: partitions({ committedOffset: 1, committedMetadata: '' }).slice(0, count),
    },
  ],
});

const tables: readonly Table[] = [
  table('topics', 'topic', 'CreateTopics', 7, (id) => newTopics(names(id, 50), 1)),
  table('partitions', 'topic', 'CreateTopics', 7, (id) => newTopics([id], 50)),
  table('ACLs', 'metadata', 'CreateAcls', 3, (id) => ({
    creations: names(id).map((name) => ({
      resourceType: 2,
      resourceName: name,
      resourcePatternType: 3,
      principal: `User:${name}`,
      host: '10.0.0.0/8',
      operation: 3,
      permissionType: 3,
    })),
  })),
  table('SCRAM users', 'metadata', 'AlterUserScramCredentials', 0, (id) => ({
    deletions: [],
    upsertions: names(id).map((name) => ({
      name,
      mechanism: 1,
      iterations: 4096,
      salt: Buffer.alloc(24),
      saltedPassword: Buffer.alloc(32),
    })),
  })),
  table('quotas', 'metadata', 'AlterClientQuotas', 1, (id) => ({
    validateOnly: false,
    entries: names(id).map((entityName) => ({
      entity: [{ entityType: 'user', entityName }],
      ops: [{ key: 'producer_byte_rate', value: 1e9, remove: false }],
    })),
  })),
  table('group configs', 'metadata', 'IncrementalAlterConfigs', 1, (id) => ({
    validateOnly: false,
    resources: names(id).map((resourceName) => ({
      resourceType: 32,
      resourceName,
      configs: [{ name: 'consumer.session.timeout.ms', configOperation: 0, value: '50000' }],
    })),
  })),
  table('delegation tokens', 'metadata', 'CreateDelegationToken', 2, (id) => ({
    maxLifetimeMs: -1,
    renewers: names(id).map((principalName) => ({ principalType: 'User', principalName })),
  })),
  table('offsets', 'group', 'OffsetCommit', 8, (id) => commit(id, PARTITIONS)),
  table('long group ids', 'group', 'OffsetCommit', 8, (id) => commit(id.padEnd(10_000, '€'), 1)),
  table('classic members', 'group', 'JoinGroup', 3, (id) => ({
    ...classicJoin(id),
    protocols: names(id, 50).map((name) => ({ name, metadata: Buffer.alloc(1) })),
  })),
  {
    ...table('pending member ids', 'group', 'JoinGroup', 4, () => classicJoin('g')),
    accepted: 'MEMBER_ID_REQUIRED',
  },
  table('consumer groups', 'group', 'ConsumerGroupHeartbeat', 1, (id) => consumerJoin(id, [WIDE_TOPIC])),
  table('subscriptions', 'group', 'ShareGroupHeartbeat', 1, (id) => consumerJoin(id, names(id, 1_000))),
  table('streams groups', 'group', 'StreamsGroupHeartbeat', 0, (id) =>
    streamsJoin(id, [subtopology('0', { sourceTopics: [WIDE_TOPIC] })]),
  ),
  table('producers', 'producer', 'Produce', 9, (_id, producerId) => {
    const records = buildBatch({
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
      records: [{ timestamp: Date.now(), key: null, value: null }],
    });
    return {
      acks: 1,
      timeoutMs: 60_000,
      topicData: [{ name: WIDE_TOPIC, partitionData: partitions({ records }) }],
    };
  }),
  table('transactional ids', 'transaction', 'InitProducerId', 4, (id) =>
    initProducer(id.padEnd(10_000, '€')),
  ),
  table('share partitions', 'share.state', 'InitializeShareGroupState', 0, (groupId, _at, topicId) => ({
    groupId,
    topics: [{ topicId, partitions: partitions({ stateEpoch: 1, startOffset: 0 }) }],
  })),
  table('share sessions', 'share.session', 'ShareFetch', 1, (id, _at, topicId) => ({
    groupId: 'shared',
    memberId: Buffer.from(id.padEnd(16)).toString('base64url'),
    shareSessionEpoch: 0,
    maxWaitMs: 0,
    minBytes: 0,
    maxRecords: 1,
    batchSize: 1,
    topics: [{ topicId, partitions: partitions({ acknowledgementBatches: [] }) }],
    forgottenTopicsData: [],
  })),
];

async function fill({ accepted = 'NONE', api, body, limit, title, version }: Table): Promise<string[]> {
  const target = await Target.start(256, [...AUTHORIZER, SMALL_TAIL, `${limit}=${LIMIT_BYTES}`]);
  try {
    const created = await target.send<CreateTopicsResponse>(
      'CreateTopics',
      7,
      newTopics([WIDE_TOPIC], PARTITIONS),
    );
    const { topicId } = created!.topics[0]!;
    await target.send('AlterShareGroupOffsets', 0, {
      groupId: 'shared',
      topics: [{ topicName: WIDE_TOPIC, partitions: partitions({ startOffset: 0 }) }],
    });
    const beforeBytes = await target.liveBytes();
    let count = 0;
    let batchSize = 0;
    let outcome = accepted;
    for (; outcome === accepted && count < REQUESTS_MAX; count += batchSize) {
      // Few requests beyond the limit, and few round trips where each one adds little.
      batchSize = Math.max(PIPELINED_MIN, Math.floor(count / 20));
      const bodies = times(batchSize, (at) => body(`id-${count + at}`, count + at, topicId));
      outcome = outcomeOf((await target.sendAll(api, version, bodies)).at(-1));
    }
    const liveBytes = (await target.liveBytes()) - beforeBytes;
    const isFailed =
      liveBytes > LIVE_BYTES_MAX || !target.broker.log().includes(`${limit} is ${LIMIT_BYTES}`);
    const line = `${title}: ${outcome} after ${count} requests; the heap grew by ${(liveBytes / LIMIT_BYTES).toFixed(2)} × ${limit}`;
    console.log(`${isFailed ? 'FAIL' : 'ok  '} ${line}`);
    return isFailed ? [line] : [];
  } finally {
    await target.stop();
  }
}

/** Returns the failures. */
export async function measureTables(isSelected: (api: string) => boolean): Promise<string[]> {
  const failures: string[] = [];
  for (const one of tables.filter(({ api }) => isSelected(api))) failures.push(...(await fill(one)));
  return failures;
}
