// From Kafka's metadata records and folders to the plan of an import.
import { encodeMetadataRecord as encode } from '../../../../../protocol';
import { defaultBrokerConfig } from '../../../../../src/config/broker-config';
import { planFirstStart } from '../../../../../src/migration/kafka-dir/import/first-start';
import { type PlanOptions, planImport } from '../../../../../src/migration/kafka-dir/import/plan';
import { KraftMetadata } from '../../../../../src/migration/kafka-dir/kraft-metadata';
import { readLogDirectory } from '../../../../../src/migration/kafka-dir/log-directory';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import { createWorld, SimulatedMachine } from '../../../../sim/host';
import {
  acl,
  batch,
  CLUSTER_ID,
  checkpoint,
  type Files,
  kraftNode,
  marker,
  partition,
  recordBatch,
  snapshot,
  topicIdOf,
  topicRecords,
  zooKeeperNode,
} from '../support/kafka-files';
import { create, warn, warnings } from '../support/work';

const config = defaultBrokerConfig();
const { random } = new SimulatedMachine(createWorld(1)).host;
const topicId = topicIdOf('t');
const ofType = (type: number): Buffer => Buffer.from([1, type, 0]);
const [BEGIN, END, ABORT] = [23, 24, 25].map(ofType) as [Buffer, Buffer, Buffer];
const change = (fields: object): Buffer =>
  encode('PartitionChangeRecord', { topicId, partitionId: 0, ...fields });
const setting = (resourceType: number, resourceName: string, name: string, value: string | null): Buffer =>
  encode('ConfigRecord', { resourceType, resourceName, name, value });
const folder = (topic = 't', index = 0): Files => partition(topic, index, { 0: [] });
const log = (offset: number, ...batches: Buffer[]): Files => ({
  [`__cluster_metadata-0/${segmentName(offset)}`]: Buffer.concat(batches),
});
const replay = async (records: Buffer[], ...more: Files[]) =>
  KraftMetadata.read((await readLogDirectory(create(kraftNode(records), ...more))).metadata!, warn);
const plan = (nodes: Files[][], merged: PlanOptions['merged'] = { nodeId: null }) =>
  planImport({ directories: nodes.map((parts) => create(...parts)), merged, config, random, warn });
const [a, b, t] = [topicRecords('a'), topicRecords('b'), topicRecords('t')];

describe('the metadata log', () => {
  test.each<[string, Buffer[], string[]]>([
    ['a finished transaction', [BEGIN, ...a, END, ...b], ['a', 'b']],
    ['an aborted transaction', [BEGIN, ...a, ABORT, ...b], ['b']],
    ['an open transaction', [...a, BEGIN, ...b], ['a']],
    ['an end without a beginning', [END, ...a], ['a']],
    ['records about nodes', [...[0, 1, 7, 8, 17, 20, 27, 28, 29].map(ofType), ...a], ['a']],
  ])('may have %s', async (_title, records, names) => {
    expect([...(await replay(records)).topics.values()].map(({ name }) => name)).toEqual(names);
  });

  test.each<[string, Buffer[], Files]>([
    ['is not a metadata record', [Buffer.from([1, 20])], {}],
    ['is not a metadata record', [], log(0, recordBatch(0, [{ key: BEGIN, value: null }]))],
    ['names the unknown topic id', [change({})], {}],
    ['changes an unknown partition', [...t, change({ partitionId: 1 })], {}],
    ['offsets 2 to 2 are missing', t, log(3)],
    ['is incomplete', [], { [Object.keys(snapshot(2, 1, []))[0]!]: '' }],
  ])('is rejected with "%s"', async (message, records, files) => {
    await expect(replay(records, files)).rejects.toThrow(message);
  });

  test('is not read below its snapshot, and may end with a torn write', async () => {
    const metadata = await replay(
      [],
      log(0, Buffer.from('damaged')),
      snapshot(4, 2, a),
      log(4, recordBatch(4, b, { leaderEpoch: 3 }), Buffer.from('torn')),
    );
    expect([metadata.endOffset, metadata.epoch, warnings]).toEqual([
      6,
      3,
      [expect.stringContaining('unfinished write')],
    ]);
    expect(await replay(b, snapshot(2, 5, a))).toMatchObject({ endOffset: 2, epoch: 5 });
  });

  test.each<[object[], object]>([
    [[], {}],
    [[{ isr: [2] }], { isr: [2] }],
    [[{ replicas: [2, 1] }], { replicas: [2, 1] }],
    [[{ leader: -1 }, { leader: 2 }], { leader: 2, leaderEpoch: 9 }],
    [[{ eligibleLeaderReplicas: [2], lastKnownElr: [1] }, {}], { eligible: [2], lastKnownEligible: [1] }],
  ])('applies the partition changes %j', async (changes, expected) => {
    const { topics } = await replay([...topicRecords('t', {}, [1, 2]), ...changes.map(change)]);
    expect(topics.get(topicId)!.partitions.get(0)).toEqual({
      replicas: [1, 2],
      isr: [1, 2],
      eligible: [],
      lastKnownEligible: [],
      leader: 1,
      leaderEpoch: 7,
      ...expected,
    });
  });

  test('forgets deleted settings, and those of a deleted topic', async () => {
    const { configs } = await replay([
      ...topicRecords('t', { old: '1' }),
      encode('RemoveTopicRecord', { topicId }),
      ...topicRecords('t', { kept: '1', gone: '1' }),
      setting(2, 't', 'gone', null),
    ]);
    expect([...configs.values()].flatMap(({ values }) => [...values.keys()])).toEqual(['kept']);
  });

  const key = Buffer.alloc(32);
  const quota = (entityName: string, remove: boolean) =>
    encode('ClientQuotaRecord', {
      entity: [{ entityType: 'user', entityName }],
      key: 'producer_byte_rate',
      value: 1,
      remove,
    });
  test.each<[string, (id: number) => Buffer, Buffer]>([
    ['acl', acl, encode('RemoveAccessControlEntryRecord', { id: topicIdOf('acl1') })],
    ['quota', (id) => quota(`u${id}`, false), quota('u1', true)],
    [
      'scram-credential',
      (mechanism) =>
        encode('UserScramCredentialRecord', {
          name: 'u',
          mechanism,
          salt: key,
          storedKey: key,
          serverKey: key,
          iterations: 4096,
        }),
      encode('RemoveUserScramCredentialRecord', { name: 'u', mechanism: 1 }),
    ],
    [
      'token',
      (id) =>
        encode('DelegationTokenRecord', {
          tokenId: `t${id}`,
          owner: 'User:u',
          requester: 'User:u',
          renewers: [],
          issueTimestamp: 1,
          maxTimestamp: 2,
          expirationTimestamp: 2,
        }),
      encode('RemoveDelegationTokenRecord', { tokenId: 't1' }),
    ],
  ])('keeps the %s that was not removed', async (kind, add, removal) => {
    const { records } = await plan([[kraftNode([add(1), add(2), removal])]]);
    expect(records).toMatchObject([
      kind === 'scram-credential' ? { kind, credential: { decoyKey: expect.any(Buffer) } } : { kind },
    ]);
  });
});

test.each<[RegExp, Files[][]]>([
  [/belongs to cluster/, [[zooKeeperNode(1)], [{ 'meta.properties': 'broker.id=2\ncluster.id=other' }]]],
  [
    /same replica of broker 1/,
    [
      [zooKeeperNode(1), folder()],
      [zooKeeperNode(1), folder()],
    ],
  ],
  [/has no records in __cluster_metadata-0/, [[zooKeeperNode(1)], [kraftNode([], 2), log(0)]]],
  [/metadata log is invalid: Topic name/, [[kraftNode(topicRecords('a/b'))]]],
  [/Topic t is incomplete/, [[kraftNode([t[0]!])]]],
  [
    /Topic t is incomplete/,
    [[kraftNode([...t, encode('TopicRecord', { name: 't', topicId: topicIdOf('a') }), a[1]!]), folder()]],
  ],
  [/no valid record of t-0/, [[kraftNode(topicRecords('t', {}, [1, 1]))]]],
  [
    /no valid record of t-0/,
    [
      [
        kraftNode([
          t[0]!,
          encode(
            'PartitionRecord',
            { topicId, partitionId: 1, replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [] },
            0,
          ),
        ]),
      ],
    ],
  ],
  [/Its folder is missing/, [[kraftNode(t)]]],
  [/no complete copy of t-0/, [[kraftNode([...t, change({ replicas: [], isr: [] })]), folder()]]],
  [/cannot be named/, [[zooKeeperNode(1), folder('..')]]],
  [
    /do not have one topic id/,
    [[zooKeeperNode(1), folder(), { 't-1/partition.metadata': folder('a')['a-0/partition.metadata']! }]],
  ],
  [
    /do not have one topic id/,
    [
      [
        zooKeeperNode(1),
        folder('a'),
        folder('b'),
        { 't-0/partition.metadata': folder('a')['a-0/partition.metadata']! },
      ],
    ],
  ],
])('a plan is refused with %s', async (message, nodes) => {
  await expect(plan(nodes)).rejects.toThrow(message);
});

test.each([
  [{ isr: [1], eligibleLeaderReplicas: [2], lastKnownElr: [3] }, '1, 2'],
  [{ isr: [], lastKnownElr: [3] }, '3'],
  [{ isr: [] }, '1, 2, 3'],
  [{ isr: [2, 4] }, '2'],
  [{ replicas: [3], isr: [1] }, '3'],
])('after %j the complete replicas are on brokers %s', async (fields, ids) => {
  await expect(plan([[kraftNode([...topicRecords('t', {}, [1, 2, 3]), change(fields)], 9)]])).rejects.toThrow(
    `are on broker ${ids}.`,
  );
});

test.each([[[0, 1]], [[1, 0]]])(
  'the longer metadata log and the highest epoch and watermark count, in the order %j',
  async (order) => {
    const records = topicRecords('t', {}, [1, 2]);
    const nodes: Files[][] = [
      [
        kraftNode(records),
        folder('stray'),
        {
          't-0/leader-epoch-checkpoint': checkpoint('9 0'),
          'replication-offset-checkpoint': checkpoint('t 0 4'),
        },
      ],
      [
        kraftNode([...records, encode('ProducerIdsRecord', { brokerId: 1, nextProducerId: 70 })], 2),
        partition('t', 0, { 0: [batch([0])] }),
      ],
    ];
    expect(await plan(order.map((at) => nodes[at]!))).toMatchObject({
      nextProducerId: 70,
      usesZooKeeper: false,
      topics: [{ partitions: [{ leaderEpoch: 9, highWatermark: 4, replicas: [1], source: { nodeId: 2 } }] }],
    });
    expect(warnings).toEqual(["Skipping 1 folder that Kafka's metadata does not list: stray-0"]);
  },
);

test.each([
  [[], null, 5],
  [[5], null, 5],
  [[5, 6], null, 1],
  [[5], 0, 0],
])('with replicas %j and the option %s, the merged broker has id %i', async (replicas, nodeId, expected) => {
  const nodes =
    replicas.length === 0
      ? [[kraftNode([END], 5)]]
      : [[kraftNode([END], 9)], [kraftNode(topicRecords('t', {}, replicas), 5), folder()]];
  expect([(await plan(nodes, { nodeId })).nodes, warnings]).toMatchObject([
    [{ nodeId: expected, isVoter: true }],
    [],
  ]);
});

test.each([
  [[], '1 true,2 true'],
  [[2], '1 false,2 true'],
  [[1, 2, 3], '1 true,2 true'],
  [[4, 3, 2, 1], 'also has node 3, 4.'],
])('nodes 1 and 2 with the static quorum %j give: %s', async (voterIds, expected) => {
  const quorum = {
    '__cluster_metadata-0/quorum-state': JSON.stringify(voterIds.map((voterId) => ({ voterId }))),
  };
  const result = plan(
    [2, 1].map((id) => [kraftNode([END], id), quorum]),
    null,
  );
  expect(
    await result.then(
      ({ nodes }) => nodes.map(({ isVoter, nodeId }) => `${nodeId} ${isVoter}`).join(),
      String,
    ),
  ).toContain(expected);
});

test('unmerged nodes keep their own settings, and use their first directory with partitions', async () => {
  const records = [...t, setting(4, '1', 'log.retention.ms', '5'), setting(4, '2', 'log.retention.ms', '6')];
  const planned = await plan(
    [[kraftNode(records)], [kraftNode(records), folder()], [kraftNode(records, 2)]],
    null,
  );
  expect(planned.nodes.map(({ directory }) => directory)).toEqual(
    planned.sources.slice(1).map(({ path }) => path),
  );
  expect(planned.records).toMatchObject([
    { resourceName: '1', value: '5' },
    { resourceName: '2', value: '6' },
  ]);
});

test.each<[number, string[], string, string, RegExp]>([
  [4, [''], 'log.retention.ms', '5', /^kept$/],
  [4, [''], 'log.retention.ms', 'x', /^\w+Error: all brokers/],
  [4, ['1', '2'], 'message.max.bytes', 'x', /^Skipping .* of broker 1: .*x/],
  [4, ['1'], 'message.max.bytes', '5', /other brokers do not have that value$/],
  [4, [''], 'ssl.key.password', 'secret', /of all brokers: it cannot be set here$/],
  [32, ['g'], 'consumer.session.timeout.ms', '50000', /^kept$/],
  [32, ['g'], 'unknown', '1', /^Skipping .* of group g/],
  [16, ['m'], 'interval.ms', '1000', /^kept$/],
  [16, ['m'], 'interval.ms', 'x', /^Skipping .* of client metrics m/],
  [8, ['1'], 'root', 'INFO', /type 8 are not supported$/],
  [2, ['t'], 'segment.ms', 'x', /^Skipping .* of topic t[^\n]*$/],
  ...['cleanup.policy', 'retention.bytes', 'min.compaction.lag.ms'].map(
    (key): [number, string[], string, string, RegExp] => [2, ['t'], key, 'x', /^\w+Error: topic t/],
  ),
])('resources of type %i named %j with %s=%s give %s', async (type, names, key, value, expected) => {
  const records = [...topicRecords('t', {}, [1, 2]), ...names.map((name) => setting(type, name, key, value))];
  const result = await plan([[kraftNode(records), folder()]]).then(
    (planned) => planned.records.map(() => 'kept'),
    (error) => [String(error)],
  );
  expect([...warnings, ...result].join('\n')).toMatch(expected);
});

test('with ZooKeeper, leaders alternate, epochs get a margin, and only internal topics keep their usual settings', async () => {
  const planned = await plan(
    [
      [
        {
          'meta.properties': 'broker.id=1',
          't-0/leader-epoch-checkpoint': checkpoint('4 0'),
          't-1/x': '',
          'u-0/x': '',
        },
      ],
      [
        zooKeeperNode(2),
        folder(),
        folder('t', 1),
        folder('__consumer_offsets'),
        { 'cleaner-offset-checkpoint': checkpoint('__consumer_offsets 0 0') },
      ],
    ],
    null,
  );
  expect(planned).toMatchObject({
    clusterId: CLUSTER_ID,
    nextProducerId: 0,
    usesZooKeeper: true,
    topics: [
      {
        id: topicId,
        partitions: [
          { replicas: [1, 2], leaderEpoch: 104 },
          { replicas: [2, 1], leaderEpoch: 99 },
        ],
      },
      { id: expect.any(String) },
      {},
    ],
  });
  expect(
    planned.topics.map(({ configs }) => `${configs.get('cleanup.policy')} ${configs.get('retention.ms')}`),
  ).toEqual(['delete -1', 'delete -1', 'compact undefined']);
  expect(warnings).toEqual([expect.stringMatching(/No topic is compacted.$/)]);
});

describe('with ZooKeeper, compaction is inferred', () => {
  /** Each record is `key=value`, or a value without a key. */
  const records = (offset: number, ...texts: string[]): Buffer =>
    recordBatch(
      offset,
      texts.map((text) => {
        const [key, value] = text.split('=').map((part) => Buffer.from(part));
        return value === undefined ? key! : { key: key!, value };
      }),
    );
  const topic = (name: string, ...texts: string[]): Files =>
    partition(name, 0, { 0: [records(0, ...texts), marker(texts.length, 1, true)], 5000: [] });
  const CONNECTOR = 'connector-a="connector.class"';
  const STATUS = 'status-task-a="worker_id"';
  const cleaned = { 'cleaner-offset-checkpoint': checkpoint('t 0 0') };

  test.each<[string, Files[], string | undefined]>([
    ['for the topic of a registry', [folder('_schemas')], '_schemas'],
    [
      'from one connector among other keys of Connect',
      [topic('t', 'task-a=1', CONNECTOR, 'commit-a=1')],
      't',
    ],
    ['not if another key follows', [topic('t', CONNECTOR, 'other=1')], undefined],
    ['not without evidence', [topic('s', 'status-task-a=1'), topic('t', '["a",{}]=1')], undefined],
    [
      'not for one of two unrelated empty topics',
      [topic('t', CONNECTOR), folder('a-status'), folder('other-status')],
      't',
    ],
    [
      'not for a second status topic',
      [topic('t', CONNECTOR), topic('s', STATUS), folder('a-status')],
      's, t',
    ],
    [
      'for a related empty topic without a worker',
      [topic('a-status', STATUS), folder('a-offsets'), folder('b-configs')],
      'a-offsets, a-status',
    ],
    [
      'not for a topic that is only partly empty',
      [topic('t', CONNECTOR), topic('offsets', 'x'), folder('offsets', 1)],
      't',
    ],
    ['from one cleaned partition', [cleaned, topic('t', 'k=1'), folder('t', 1)], 't'],
    [
      'despite records without keys in older segments',
      [cleaned, partition('t', 0, { 0: [records(0, 'x')], 1: [records(1, 'k=1')] })],
      't',
    ],
    [
      'not after a recent record without a key',
      [cleaned, topic('t', 'k=1', 'x', 'k=2'), partition('t', 1, { 0: [records(0, 'k=1')] })],
      undefined,
    ],
    ['from at most 1,000 records', [cleaned, topic('t', ...Array(1_000).fill('k=1'), 'x')], 't'],
  ])('%s', async (_title, parts, expected) => {
    const { topics } = await plan([[zooKeeperNode(1), ...parts]]);
    const held = topics.filter(({ configs }) => Number(configs.get('min.compaction.lag.ms')) === 2 ** 63);
    expect(held.map(({ name }) => name).sort()).toEqual(expected?.split(', ') ?? []);
    expect(/Compacted: (.*)\.$/.exec(warnings[0]!)?.[1]).toBe(expected);
  });
});

describe('a first start', () => {
  const authorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
  const open = { ...authorizer, 'allow.everyone.if.no.acl.found': 'true' };
  const quota = encode('ClientQuotaRecord', {
    entity: [{ entityType: 'user', entityName: 'u' }],
    key: 'producer_byte_rate',
    value: 1,
    remove: false,
  });
  const start = (files: Files, settings: Record<string, string>) =>
    planFirstStart(create(files), defaultBrokerConfig(settings), { warn, progress() {} }).then(
      () => warnings.join(),
      String,
    );

  test.each<[Record<string, string>, RegExp, Files]>([
    [{}, /^$/, kraftNode([quota])],
    [{}, /The cluster has ACLs, but this node has no authorizer/, kraftNode([acl(1)])],
    [open, /^$/, kraftNode([acl(1)])],
    [open, /Error: .*ZooKeeper/, zooKeeperNode(1)],
    [{ 'cluster.id': 'mine' }, /^Using the configured cluster.id=mine/, kraftNode([END])],
    [{ 'cluster.id': 'mine' }, /compacted\.$/, { 'meta.properties': 'broker.id=1' }],
    [
      { 'node.id': '1', 'controller.quorum.voters': '1@a:1,2@b:1,3@c:1' },
      /this node is one of a cluster/,
      kraftNode([END]),
    ],
  ])('with %j reports %s', async (settings, expected, files) => {
    expect(await start(files, settings)).toMatch(expected);
  });

  test('reads metadata.log.dir', async () => {
    expect(
      await start({ ...kraftNode([]), ...log(0) }, { 'metadata.log.dir': create(kraftNode([END])) }),
    ).toBe('');
  });
});
