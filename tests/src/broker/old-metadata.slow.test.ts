/** Broker 1 leads and coordinates everything, but has no link to the controller, node 9. */

import {
  AlterConfigsRequest,
  AlterConfigsResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  CreateAclsRequest,
  CreateAclsResponse,
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteGroupsRequest,
  DeleteGroupsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  ElectLeadersRequest,
  ElectLeadersResponse,
  ErrorCode,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  OffsetCommitRequest,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ProduceRequest,
  ProduceResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
  zeroUuid,
} from '../../../protocol';
import { writeMarkersCall } from '../../../src/broker/coordinators';
import { Relay } from '../../../src/cluster/relay';
import { ResourceType } from '../../../src/config/config-entry';
import { Operation, Resource } from '../../../src/security/authorizer/actions';
import { brokerFamilies } from '../../../src/services/admin/metrics/broker-metrics';
import { expositionOf } from '../../../src/services/admin/metrics/exposition';
import type { SimulatedMachine } from '../../sim/host';
import { Lifetime } from '../../sim/scheduler';
import { ClusterWorld } from '../../support/cluster-world';
import { alterConfigs } from '../../support/configs';
import { restoreSnapshot, takeSnapshot } from '../../support/disk-snapshots';
import { commitOffsets, committedOffsets } from '../../support/groups';
import { decodeReply, elapseUntil, MemoryClient } from '../../support/memory-client';
import { heldTexts, ShareMember } from '../../support/share-groups';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { joiningStreams } from '../../support/streams-members';
import { batch, produceTo } from '../../support/topics';
import { committedValues, TransactionalWriter } from '../../support/transactions';

type Settings = Readonly<Record<string, string>>;

const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state', '__share_group_state'];

class LaggingCluster extends ClusterWorld {
  static async with(
    config: Settings = {},
    ofController: Settings = {},
    coordinatorIds = [1, 2, 3],
  ): Promise<LaggingCluster> {
    const cluster = new LaggingCluster({
      nodeIds: [9, 1, 2, 3],
      configOf: (nodeId) => (nodeId === 9 ? ofController : {}),
      config: {
        'controller.quorum.voters': '9@10.0.0.9:9093',
        // Broker 1 stays fit, as it does when no broker has a controller.
        'broker.session.timeout.ms': '3600000',
        'auto.leader.rebalance.enable': 'false',
        'cluster.balance': 'false',
        'log.initial.task.delay.ms': '0',
        'log.retention.check.interval.ms': '2000',
        'log.cleaner.backoff.ms': '500',
        'group.share.assignment.interval.ms': '0',
        'group.consumer.assignment.interval.ms': '0',
        ...config,
      },
    });
    await cluster.start();
    for (const name of INTERNAL_TOPICS) await cluster.create(name, coordinatorIds);
    return cluster;
  }

  /** The part of a single broker that the helpers of tests use. */
  at(nodeId: number): SimulatedBroker {
    const request: SimulatedBroker['request'] = (...sent) => this.request(nodeId, ...sent);
    const connect = () => MemoryClient.connect(this.world, 9092, `10.0.0.${nodeId}`);
    return { world: this.world, request, connect } as SimulatedBroker;
  }

  /** Runs `change`, which broker 1 hears of but does not get. */
  async miss(change: () => Promise<unknown>): Promise<void> {
    this.world.network.block('10.0.0.1', '10.0.0.9');
    await this.pass(1_000);
    await change();
  }

  async heal(): Promise<void> {
    this.world.network.heal();
    await this.pass(6_000);
  }

  async create(name: string, brokerIds: number[], settings: Settings = {}): Promise<void> {
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const { topics } = await this.request(2, CreateTopicsRequest, CreateTopicsResponse, 7, {
      topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }],
      timeoutMs: 10_000,
    });
    expect(topics[0]!.errorMessage).toBeNull();
  }

  async delete(name: string): Promise<void> {
    const request = { topics: [{ name, topicId: zeroUuid }], timeoutMs: 10_000 };
    const { responses } = await this.request(2, DeleteTopicsRequest, DeleteTopicsResponse, 6, request);
    expect(responses[0]!.errorMessage).toBeNull();
  }

  async configure(type: number, name: string, settings: Settings): Promise<void> {
    expect(await alterConfigs(this.at(2), type, name, settings)).toBe(ErrorCode.NONE);
  }

  /** Makes broker 2 the coordinator for the time of `work`, and then broker 1 again. */
  async coordinateElsewhere(topic: string, work: () => Promise<void>): Promise<void> {
    for (const other of [2, 3]) this.world.network.block('10.0.0.1', `10.0.0.${other}`);
    await this.pass(2_000);
    await work();
    for (const other of [2, 3]) {
      this.world.network.heal('10.0.0.1', `10.0.0.${other}`);
      this.world.network.heal(`10.0.0.${other}`, '10.0.0.1');
    }
    await this.pass(4_000);
    const request = { electionType: 0, topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 5_000 };
    await this.request(2, ElectLeadersRequest, ElectLeadersResponse, 2, request);
    await this.pass(500);
    expect(this.replica(1, topic).isReady).toBe(true);
  }

  replica(nodeId: number, topic: string) {
    return this.broker(nodeId)
      .upkeep.replicas()
      .find(({ topicName }) => topicName === topic)!;
  }

  /** A producer whose requests go to the broker in `route`. */
  async writer() {
    const route = { nodeId: 1 };
    const request: SimulatedBroker['request'] = (...sent) => this.request(route.nodeId, ...sent);
    const writer = new TransactionalWriter({ ...this.at(1), request }, 'app');
    expect(await writer.init()).toBe('NONE');
    return (nodeId: number): TransactionalWriter => {
      route.nodeId = nodeId;
      return writer;
    };
  }
}

test('a Produce request can be retried if its coordinator knows only some of its topics', async () => {
  const cluster = await LaggingCluster.with();
  await cluster.create('t', [2]);
  const { producerEpoch, producerId } = (await cluster.writer())(2);
  await cluster.miss(() => cluster.create('u', [2]));
  const records = batch(['a'], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
  const topicData = ['t', 'u'].map((name) => ({ name, partitionData: [{ index: 0, records }] }));
  const request = { transactionalId: 'app', acks: -1, timeoutMs: 5_000, topicData };
  const produce = async (): Promise<string[]> => {
    const { responses } = await cluster.request(2, ProduceRequest, ProduceResponse, 12, request);
    return responses.map(({ partitionResponses }) => errorName(partitionResponses[0]!.errorCode));
  };
  expect(await produce()).toEqual(['NOT_ENOUGH_REPLICAS', 'UNKNOWN_TOPIC_OR_PARTITION']);
  await cluster.heal();
  expect(await produce()).toEqual(['NONE', 'NONE']);
});

test('a partition that appears while its request waits for the coordinator takes no batch outside the transaction', async () => {
  const cluster = await LaggingCluster.with({}, {}, [1]);
  await cluster.create('t', [2]);
  const writer = await cluster.writer();
  const { producerEpoch, producerId } = writer(2);
  const records = batch(['a'], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
  const topicData = ['t', 'u'].map((name) => ({ name, partitionData: [{ index: 0, records }] }));
  const client = await cluster.at(2).connect();
  const produce = async (meanwhile = async () => {}): Promise<string[]> => {
    client.send(ProduceRequest, 12, { transactionalId: 'app', acks: -1, timeoutMs: 5_000, topicData });
    await meanwhile();
    await elapseUntil(cluster.world, () => client.frames.length > 0);
    const { responses } = decodeReply(ProduceResponse, 12, client.frames.pop()!);
    return responses.map(({ partitionResponses }) => errorName(partitionResponses[0]!.errorCode));
  };
  cluster.node(1).machine.disk.lifetime.freezeUntil(cluster.world.scheduler.nowMs + 150);
  expect(await produce(() => cluster.create('u', [2]))).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION']);
  expect(await produce()).toEqual(['NONE', 'NONE']);
  expect(await writer(1).end(true)).toBe('NONE');
  expect(await committedValues(cluster.at(2), 'u')).toBe('a | 2');
});

describe('a topic that is new to the broker', () => {
  const [ALLOW, DENY, LITERAL] = [3, 2, 3];
  const authorizer = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  };

  /** Everyone may do everything, except for `operation` on the topic u and on the cluster. */
  async function denying(operation: number, coordinatorIds = [3]): Promise<LaggingCluster> {
    const cluster = await LaggingCluster.with(authorizer, {}, coordinatorIds);
    await deny(cluster, operation);
    await cluster.pass(1_000);
    return cluster;
  }

  async function deny(cluster: LaggingCluster, operation: number): Promise<void> {
    const everyone = { resourcePatternType: LITERAL, principal: 'User:*', host: '*' };
    const creations = [
      { ...everyone, resourceType: Resource.topic, resourceName: 'u' },
      { ...everyone, resourceType: Resource.cluster, resourceName: 'kafka-cluster' },
    ].flatMap((resource) => [
      { ...resource, operation: Operation.all, permissionType: ALLOW },
      { ...resource, operation, permissionType: DENY },
    ]);
    const { results } = await cluster.request(2, CreateAclsRequest, CreateAclsResponse, 3, { creations });
    expect(results.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0, 0]);
  }

  const idOf = (cluster: LaggingCluster, name: string): string | undefined =>
    cluster.broker(2).services.metadata.image.topicsByName.get(name)?.id;

  test.each([
    ['id', 'UNKNOWN_TOPIC_ID'],
    ['name', 'UNKNOWN_TOPIC_OR_PARTITION'],
  ])('is not deleted by its %s without permission', async (key, error) => {
    const cluster = await denying(Operation.delete);
    await cluster.miss(() => cluster.create('u', [2]));
    const topicId = idOf(cluster, 'u')!;
    const topic = key === 'id' ? { name: null, topicId } : { name: 'u', topicId: zeroUuid };
    const client = await cluster.at(1).connect();
    client.send(DeleteTopicsRequest, 6, { topics: [topic], timeoutMs: 30_000 });
    await cluster.pass(50);
    await cluster.heal();
    const { responses } = decodeReply(DeleteTopicsResponse, 6, client.frames[0]!);
    expect([errorName(responses[0]!.errorCode), idOf(cluster, 'u')]).toEqual([error, topicId]);
  });

  const timeoutMs = 30_000;
  const settings = { resourceType: ResourceType.topic, resourceName: 'u' };
  const configs = [{ name: 'retention.ms', value: '1', configOperation: 0 }];
  const alteration = { resources: [{ ...settings, configs }], validateOnly: false };
  const growth = { topics: [{ name: 'u', count: 2, assignments: null }], timeoutMs, validateOnly: false };

  /** Each sends a change of the topic u to broker 1, and returns the result for the topic. */
  describe.each<[string, number, (broker: SimulatedBroker) => Promise<{ errorCode: number } | undefined>]>([
    [
      'DeleteTopics',
      Operation.delete,
      async ({ request }) =>
        (await request(DeleteTopicsRequest, DeleteTopicsResponse, 5, { topicNames: ['u'], timeoutMs }))
          .responses[0],
    ],
    [
      'CreatePartitions',
      Operation.alter,
      async ({ request }) =>
        (await request(CreatePartitionsRequest, CreatePartitionsResponse, 3, growth)).results[0],
    ],
    [
      'AlterConfigs',
      Operation.alterConfigs,
      async ({ request }) =>
        (await request(AlterConfigsRequest, AlterConfigsResponse, 2, alteration)).responses[0],
    ],
    [
      'IncrementalAlterConfigs',
      Operation.alterConfigs,
      async ({ request }) =>
        (await request(IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1, alteration))
          .responses[0],
    ],
  ])('%s', (api, operation, change) => {
    // A deletion may have meant the predecessor, so its client has to ask again.
    const retry = api === 'DeleteTopics' ? 'NOT_CONTROLLER' : null;

    test.each([
      ['changes it for a client that has the permission', 'none', false, 'NONE'],
      ['uses the ACLs that came with it', 'none', true, 'TOPIC_AUTHORIZATION_FAILED'],
      ['finds it although the broker has its predecessor', 'deleted', false, retry ?? 'NONE'],
      ['does not take it for its predecessor', 'deleted', true, 'TOPIC_AUTHORIZATION_FAILED'],
    ])('%s', async (_name, predecessor, isDenied, error) => {
      const cluster = await LaggingCluster.with(authorizer, {}, [3]);
      if (predecessor === 'deleted') await cluster.create('u', [2]);
      await cluster.miss(async () => {
        if (predecessor === 'deleted') await cluster.delete('u');
        if (isDenied) await deny(cluster, operation);
        await cluster.create('u', [2]);
      });
      const topic = () => cluster.broker(2).services.metadata.image.topicsByName.get('u');
      const before = topic();
      cluster.world.scheduler.after(50, new Lifetime(), () => cluster.world.network.heal());
      const result = await change(cluster.at(1));
      await cluster.pass(1_000);
      expect([errorName(result!.errorCode), topic() === before]).toEqual([error, error !== 'NONE']);
    });

    test('does not change one that replaces its predecessor after the broker has caught up', async () => {
      const cluster = await LaggingCluster.with(authorizer, {}, [3]);
      await cluster.create('u', [2]);
      await cluster.pass(500);
      const client = await cluster.at(1).connect();
      const { network } = cluster.world;
      const request = (async (type, responseType, version, body) => {
        // The controller gets the request to catch up after 80 ms, and the change after 160 ms.
        network.shape('10.0.0.1', '10.0.0.9', { delayMs: 80, bytesPerSecond: 1e9 });
        client.send(type, version, body);
        await cluster.pass(95);
        // Their responses would wait for broker 1.
        (await cluster.at(2).connect()).send(DeleteTopicsRequest, 5, { topicNames: ['u'], timeoutMs });
        await cluster.pass(20);
        const topics = [{ name: 'u', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
        (await cluster.at(2).connect()).send(CreateTopicsRequest, 7, { topics, timeoutMs });
        await cluster.pass(20);
        await elapseUntil(cluster.world, () => client.frames.length > 0);
        return decodeReply(responseType, version, client.frames[0]!);
      }) as SimulatedBroker['request'];
      const result = await change({ ...cluster.at(1), request });
      expect([errorName(result!.errorCode), idOf(cluster, 'u')]).toEqual([
        retry ?? 'UNKNOWN_TOPIC_OR_PARTITION',
        expect.any(String),
      ]);
    });
  });

  test('has no offsets for a client without permission if it appears while OffsetFetch waits', async () => {
    const cluster = await denying(Operation.describe, [1, 2, 3]);
    await cluster.create('t', [1]);
    await cluster.miss(() => cluster.create('u', [2]));
    const [committer, client] = [await cluster.at(1).connect(), await cluster.at(1).connect()];
    // A request with repetitions is handled twice, and its first pass waits for this commit.
    for (const nodeId of [2, 3])
      cluster.node(nodeId).machine.disk.faults.stuckUntilMs = cluster.world.scheduler.nowMs + 3_000;
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }];
    committer.send(OffsetCommitRequest, 8, {
      groupId: 'g',
      memberId: '',
      topics: [{ name: 't', partitions }],
    });
    await cluster.pass(5);
    const groups = [{ groupId: 'g', topics: [{ topicId: idOf(cluster, 'u')!, partitionIndexes: [0, 0] }] }];
    client.send(OffsetFetchRequest, 10, { groups, requireStable: false });
    await cluster.pass(20);
    expect([committer.frames.length, client.frames.length]).toEqual([0, 0]);
    await cluster.heal();
    const { topics } = decodeReply(OffsetFetchResponse, 10, client.frames[0]!).groups[0]!;
    expect(errorName(topics[0]!.partitions[0]!.errorCode)).toBe('UNKNOWN_TOPIC_ID');
  });

  test('takes no batch of a producer before the first one, whose topic id the guard did not know', async () => {
    const cluster = await denying(Operation.delete);
    const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
    const topics = [{ name: 'u', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    await cluster.miss(() =>
      cluster.request(2, CreateTopicsRequest, CreateTopicsResponse, 7, { topics, timeoutMs: 300 }),
    );
    const send = async (baseSequence: number): Promise<string> => {
      const records = batch(['a'], { producerId: 5, producerEpoch: 0, baseSequence });
      const topicData = [{ topicId: idOf(cluster, 'u')!, partitionData: [{ index: 0, records }] }];
      const { responses } = await cluster.request(1, ProduceRequest, ProduceResponse, 13, {
        transactionalId: null,
        acks: -1,
        timeoutMs,
        topicData,
      });
      return errorName(responses[0]!.partitionResponses[0]!.errorCode);
    };
    expect(await send(0)).toBe('UNKNOWN_TOPIC_ID');
    cluster.world.network.heal();
    await cluster.pass(2_000);
    await produceTo(cluster.at(1), 'u', batch(['other']));
    // A new leader rejects such a batch once in any case, and an empty partition always does.
    expect([await send(1), await send(1)]).not.toContain('NONE');
    expect([await send(0), await send(1)]).toEqual(['NONE', 'NONE']);
  });

  test('takes no record without permission if it appears while the request waits', async () => {
    const cluster = await denying(Operation.write);
    await cluster.create('t', [1]);
    const writer = new TransactionalWriter(cluster.at(3), 'app');
    expect(await writer.init()).toBe('NONE');
    const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
    const topics = [{ name: 'u', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    await cluster.miss(() =>
      cluster.request(2, CreateTopicsRequest, CreateTopicsResponse, 7, { topics, timeoutMs: 300 }),
    );
    const { producerEpoch, producerId } = writer;
    const transactional = batch(['a'], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
    const topicData = [
      { topicId: idOf(cluster, 't')!, partitionData: [{ index: 0, records: transactional }] },
      { topicId: idOf(cluster, 'u')!, partitionData: [{ index: 0, records: batch(['b']) }] },
    ];
    const request = { transactionalId: 'app', acks: -1, timeoutMs: 5_000, topicData };
    const client = await cluster.at(1).connect();
    cluster.node(3).machine.disk.lifetime.freezeUntil(cluster.world.scheduler.nowMs + 3_000);
    client.send(ProduceRequest, 13, request);
    await cluster.pass(20);
    await cluster.heal();
    const repeated = await cluster.request(1, ProduceRequest, ProduceResponse, 13, request);
    const errors = [decodeReply(ProduceResponse, 13, client.frames[0]!), repeated].map(({ responses }) =>
      errorName(responses[1]!.partitionResponses[0]!.errorCode),
    );
    expect(errors).toEqual(['UNKNOWN_TOPIC_ID', 'TOPIC_AUTHORIZATION_FAILED']);
    expect(cluster.replica(1, 'u').endOffset).toBe(0);
  });
});

describe('markers', () => {
  test.each([
    ['created', 0, (cluster: LaggingCluster) => cluster.create('u', [2, 3])],
    [
      'enlarged',
      1,
      (cluster: LaggingCluster) =>
        cluster.request(2, CreatePartitionsRequest, CreatePartitionsResponse, 3, {
          topics: [{ name: 'u', count: 2, assignments: [{ brokerIds: [2] }] }],
          timeoutMs: 10_000,
          validateOnly: false,
        }),
    ],
    ['recreated', 0, (cluster: LaggingCluster) => cluster.delete('u').then(() => cluster.create('u', [2]))],
    ['created after a known deletion', 0, (cluster: LaggingCluster) => cluster.create('u', [2])],
  ])('a commit reaches a topic that was %s while its coordinator was behind', async (kind, index, change) => {
    const cluster = await LaggingCluster.with();
    if (kind !== 'created') await cluster.create('u', [1]);
    if (kind.endsWith('deletion')) await cluster.delete('u');
    const writerAt = await cluster.writer();
    await cluster.miss(() => change(cluster));
    await cluster.coordinateElsewhere('__transaction_state', async () => {
      expect(await writerAt(2).write('u', 'a', index)).toBe('NONE');
    });
    expect(await writerAt(1).commit()).toBe('NONE');
    await cluster.pass(3_000);
    await cluster.heal();
    expect(await committedValues(cluster.at(2), 'u', index)).toBe('a | 2');
  });

  test('a leader that has missed a deletion does not acknowledge a marker for that name', async () => {
    const cluster = await LaggingCluster.with();
    for (const name of ['t', 'u']) await cluster.create(name, [1]);
    await cluster.miss(() => cluster.delete('u').then(() => cluster.create('u', [2])));
    const topics = ['t', 'u'].map((name) => ({ name, partitionIndexes: [0] }));
    const marker = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 0, transactionVersion: 2 };
    const request = { markers: [{ ...marker, transactionResult: true, topics }], leaderEpochs: {} };
    const responded: string[] = [];
    const peers = cluster.broker(2).peers!;
    // Broker 2 has its own relay, so this one only sends, as another process.
    const sender = { self: { ...peers.self, bootId: 'other' }, request: peers.request.bind(peers) };
    const relay = new Relay(
      { ...sender, onRequest() {}, peer: peers.peer.bind(peers) },
      { nextHopTo: (id) => id },
    );
    writeMarkersCall.send(relay, 1, request, 1_000, (_error, response) =>
      responded.push(...response!.markers[0]!.topics.map(({ name }) => name)),
    );
    await cluster.pass(100);
    expect(responded).toEqual(['t']);
  });

  test('without a controller, transactions end in known and in deleted topics', async () => {
    const cluster = await LaggingCluster.with();
    for (const name of ['t', 'u', 'other']) await cluster.create(name, [1, 2]);
    const writer = (await cluster.writer())(1);
    expect([await writer.write('t', 'a'), await writer.write('u', 'a')]).toEqual(['NONE', 'NONE']);
    await cluster.delete('u');
    await cluster.miss(async () => expect(await writer.commit()).toBe('NONE'));
    await cluster.delete('other');
    expect([await writer.write('t', 'b'), await writer.commit()]).toEqual(['NONE', 'NONE']);
    await cluster.pass(100);
    expect(await committedValues(cluster.at(1), 't')).toBe('a b | 4');
  });

  test('a restored only voter does not take a topic that is newer than its copy for deleted', async () => {
    const cluster = await LaggingCluster.with({}, {}, [1, 9, 2]);
    await cluster.stop(9);
    const snapshot = takeSnapshot(cluster, 9);
    await cluster.until(cluster.launch(9));
    await cluster.create('u', [2]);
    const writerAt = await cluster.writer();
    expect(await writerAt(2).write('u', 'a')).toBe('NONE');
    await cluster.stop(9);
    await restoreSnapshot(cluster, 9, snapshot);
    await cluster.until(cluster.launch(9));
    await cluster.pass(3_000);
    cluster.replica(1, '__transaction_state').transferLeadership(9);
    await cluster.pass(1_000);
    expect(await writerAt(9).commit()).toBe('NONE');
    await cluster.pass(3_000);
    cluster.replica(9, '__transaction_state').transferLeadership(1);
    await cluster.pass(1_000);
    expect(await committedValues(cluster.at(2), 'u')).toBe('a | 2');
  });

  test('the controller confirms a deletion that is no longer remembered', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.create('t', [1]);
    await cluster.create('u', [1]);
    const writer = (await cluster.writer())(1);
    expect(await writer.write('u', 'a')).toBe('NONE');
    await cluster.delete('u');
    for (let count = 0; count < 100; count++) {
      await cluster.create(`other-${count}`, [2]);
      await cluster.delete(`other-${count}`);
    }
    expect([await writer.commit(), await writer.write('t', 'b')]).toEqual(['NONE', 'NONE']);
  });
});

describe('logs', () => {
  const segmentOf = (key: string): Buffer => batch([{ key: Buffer.from(key), value: Buffer.alloc(600_000) }]);
  const small = { 'segment.bytes': '1048576' };

  test.each([
    ['retention', { ...small, 'retention.bytes': '1' }, { 'retention.bytes': '-1' }, {}],
    ['compaction', { ...small, 'cleanup.policy': 'compact' }, { 'cleanup.policy': 'delete' }, {}],
    ['the size cap', small, { 'cleanup.policy': 'compact' }, { 'log.total.retention.bytes': '1048576' }],
  ])('%s waits for a setting that the leader has missed', async (_name, before, after, config) => {
    const cluster = await LaggingCluster.with(config);
    await cluster.create('t', [1, 2, 3], before);
    await cluster.create('unchanged', [1], before);
    await cluster.miss(() =>
      cluster.configure(ResourceType.topic, 't', { ...after, 'min.compaction.lag.ms': String(2 ** 50) }),
    );
    for (const topic of ['t', 'unchanged'])
      for (let count = 0; count < 4; count++) await produceTo(cluster.at(1), topic, segmentOf('k'));
    const isWhole = (topic: string): boolean => {
      const { cleanedOffset, endOffset, startOffset } = cluster.replica(1, topic).log;
      return endOffset === 4 && startOffset === 0 && cleanedOffset === 0;
    };
    await cluster.pass(5_000);
    await cluster.heal();
    expect([isWhole('t'), isWhole('unchanged')]).toEqual([true, false]);
  });

  const pause = ({ world }: LaggingCluster, machine: SimulatedMachine): void =>
    machine.disk.lifetime.freezeUntil(world.scheduler.nowMs + 20_000);
  const cutOff = ({ world }: LaggingCluster): void => {
    for (const other of [2, 3, 9]) world.network.block('10.0.0.1', `10.0.0.${other}`);
  };

  test.each([
    ['was paused', pause],
    ['hears no other node', cutOff],
  ])(
    'a broker that %s keeps the records of its only replica until it has heard the others',
    async (_name, fault) => {
      const cluster = await LaggingCluster.with();
      for (const topic of ['t', 'unchanged']) {
        await cluster.create(topic, [1], { 'retention.ms': '15000' });
        const timestamp = cluster.node(1).machine.host.brokerTime.nowMs();
        await produceTo(cluster.at(1), topic, batch([{ value: Buffer.from('v'), timestamp }]));
      }
      fault(cluster, cluster.node(1).machine);
      await cluster.pass(1_000);
      await cluster.configure(ResourceType.topic, 't', { 'retention.ms': '-1' });
      await cluster.pass(22_000);
      await cluster.heal();
      expect(['t', 'unchanged'].map((topic) => cluster.replica(1, topic).log.startOffset)).toEqual([0, 1]);
    },
  );

  test('the only controller applies retention while all other nodes are down', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.create('t', [9], { ...small, 'retention.bytes': '1' });
    for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
    await cluster.pass(5_000);
    for (let count = 0; count < 4; count++) await produceTo(cluster.at(9), 't', segmentOf('k'));
    await cluster.pass(5_000);
    expect(cluster.replica(9, 't').log.startOffset).toBeGreaterThan(0);
  });

  /** Each topic has a record that expires in 15 s. */
  async function expiringIn(cluster: LaggingCluster, replicas: number[]): Promise<() => number[]> {
    const [leaderId] = replicas as [number];
    for (const topic of ['t', 'unchanged']) {
      await cluster.create(topic, replicas, { 'retention.ms': '15000' });
      const timestamp = cluster.node(1).machine.host.brokerTime.nowMs();
      await produceTo(cluster.at(leaderId), topic, batch([{ value: Buffer.from('v'), timestamp }]));
    }
    return () => ['t', 'unchanged'].map((topic) => cluster.replica(leaderId, topic).log.startOffset);
  }
  const isSuspended = (cluster: LaggingCluster, nodeId: number): boolean =>
    /^pyralog_deletions_suspended 1$/m.test(
      [...expositionOf(brokerFamilies(cluster.broker(nodeId)))].join(''),
    );

  test('two brokers that are cut off together keep their records, and say so', async () => {
    const cluster = await LaggingCluster.with();
    const starts = await expiringIn(cluster, [1, 3, 2]);
    for (const one of [1, 3])
      for (const other of [2, 9]) cluster.world.network.block(`10.0.0.${one}`, `10.0.0.${other}`);
    await cluster.pass(1_000);
    await cluster.configure(ResourceType.topic, 't', { 'retention.ms': '-1' });
    await cluster.pass(22_000);
    expect([starts(), isSuspended(cluster, 1), isSuspended(cluster, 2)]).toEqual([[0, 0], true, false]);
    await cluster.heal();
    expect([starts(), isSuspended(cluster, 1)]).toEqual([[0, 1], false]);
    // A retention check that runs while the broker catches up logs that reason too.
    const lines = cluster.node(1).lines.filter((line) => !line.endsWith('other nodes have newer metadata'));
    expect(lines.filter((line) => /suspended retention|confirmed again/.test(line))).toEqual([
      expect.stringMatching(/^warn .* nor these brokers, which may have newer settings: (2, 9|9, 2)/),
      expect.stringMatching(/^info /),
    ]);
  });

  test('retention continues while only a dedicated controller is away', async () => {
    const cluster = await LaggingCluster.with(
      {},
      {
        'process.roles': 'controller',
        listeners: 'CONTROLLER://:9093',
        'controller.listener.names': 'CONTROLLER',
      },
    );
    const starts = await expiringIn(cluster, [1, 2, 3]);
    cluster.crash(9);
    await cluster.pass(22_000);
    expect(starts()).toEqual([1, 1]);
    expect(cluster.node(1).lines.join()).not.toContain('suspended retention');
  });

  test('a full disk ends the wait for a confirmation', async () => {
    const cluster = await LaggingCluster.with();
    const starts = await expiringIn(cluster, [1]);
    cutOff(cluster);
    await cluster.pass(22_000);
    expect(starts()).toEqual([0, 0]);
    const { disk } = cluster.node(1).machine;
    disk.faults.spaceSizeBytes = disk.usedSizeBytes();
    cluster.broker(1).upkeep.assumeDiskFull();
    await cluster.pass(3_000);
    expect(starts()).toEqual([1, 1]);
    expect(cluster.node(1).lines.join()).toContain('with its last known settings');
  });

  test('an only voter that was restored deletes nothing, even after the others have left', async () => {
    const cluster = await LaggingCluster.with({ 'broker.session.timeout.ms': '9000' });
    const starts = await expiringIn(cluster, [9]);
    await cluster.stop(9);
    const snapshot = takeSnapshot(cluster, 9);
    await cluster.until(cluster.launch(9));
    await cluster.configure(ResourceType.topic, 't', { 'retention.ms': '-1' });
    await cluster.stop(9);
    await restoreSnapshot(cluster, 9, snapshot);
    await cluster.until(cluster.launch(9));
    await cluster.pass(22_000);
    expect([starts(), [9, 1].map((id) => isSuspended(cluster, id))]).toEqual([
      [0, 0],
      [true, true],
    ]);
    for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
    await cluster.pass(10_000);
    expect(starts()).toEqual([0, 0]);
    expect(cluster.node(9).lines.join()).toContain("these nodes reject the controller's metadata");
  });

  test('producers do not expire by a setting that the leader has missed', async () => {
    const cluster = await LaggingCluster.with({
      'producer.id.expiration.ms': '1000',
      'producer.id.expiration.check.interval.ms': '1000',
    });
    await cluster.create('t', [1, 2, 3]);
    const writer = (await cluster.writer())(1);
    await cluster.miss(() =>
      cluster.configure(ResourceType.broker, '', { 'producer.id.expiration.ms': '2000000000' }),
    );
    expect([await writer.write('t', 'a'), await writer.commit()]).toEqual(['NONE', 'NONE']);
    await cluster.pass(5_000);
    expect(cluster.replica(1, 't').producers.expiredCount).toBe(0);
  });
});

describe('groups', () => {
  const fetchOffset = async (cluster: LaggingCluster, name: string): Promise<number | string> => {
    const { groups } = await cluster.request(1, OffsetFetchRequest, OffsetFetchResponse, 8, {
      groups: [{ groupId: 'g', topics: [{ name, partitionIndexes: [0] }] }],
    });
    return groups[0]!.topics[0]?.partitions[0]?.committedOffset ?? errorName(groups[0]!.errorCode);
  };

  test('the offsets of a recreated topic wait, and those of other topics are served', async () => {
    const cluster = await LaggingCluster.with();
    for (const name of ['t', 'u']) await cluster.create(name, [2]);
    await cluster.miss(() => cluster.delete('u').then(() => cluster.create('u', [2])));
    await cluster.coordinateElsewhere('__consumer_offsets', async () => {
      expect(await commitOffsets(cluster.at(2), 'g', 'u', { 0: 5 })).toEqual([0]);
    });
    expect(await fetchOffset(cluster, 'u')).toBe('COORDINATOR_LOAD_IN_PROGRESS');
    expect(await commitOffsets(cluster.at(1), 'g', 'u', { 0: 6 })).toEqual([
      ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    ]);
    expect(await commitOffsets(cluster.at(1), 'g', 't', { 0: 7 })).toEqual([0]);
    expect(await fetchOffset(cluster, 't')).toBe(7);
    await cluster.heal();
    expect(await committedOffsets(cluster.at(1), 'g')).toEqual(['t-0: 7', 'u-0: 5']);
  });

  test('an offset in a transaction is not stored for a deleted topic if the image arrives during its verification', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.create('u', [2]);
    const writerAt = await cluster.writer();
    cluster.replica(1, '__transaction_state').transferLeadership(2);
    await cluster.miss(() => cluster.delete('u').then(() => cluster.create('u', [2])));
    const peers = cluster.broker(1).peers!;
    const send = peers.request.bind(peers);
    peers.request = (...sent) => {
      if (!sent[2].includes('transaction.add-partitions')) return send(...sent);
      peers.request = send;
      cluster.world.network.heal();
      cluster.node(1).machine.host.monotonic.after(4_000, () => send(...sent));
    };
    const commitOffset = () => writerAt(1).commitOffset('g', 'u', 5);
    const first = await commitOffset();
    expect(first === 'COORDINATOR_LOAD_IN_PROGRESS' ? await commitOffset() : first).toBe('NONE');
    expect(await writerAt(2).commit()).toBe('NONE');
    await cluster.pass(100);
    expect(await fetchOffset(cluster, 'u')).toBe(5);
  });

  test('a broker that restarts does not report old changes as new ones', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.create('u', [2]);
    await cluster.delete('u');
    await cluster.create('u', [2]);
    await cluster.miss(async () => {
      // This adds metadata that concerns no topic.
      await cluster.stop(3);
      await cluster.until(cluster.launch(3, { 'broker.rack': 'other' }));
      await cluster.stop(3);
      await cluster.until(cluster.launch(3));
    });
    expect(await commitOffsets(cluster.at(1), 'g', 'u', { 0: 5 })).toEqual([0]);
    expect(await committedOffsets(cluster.at(1), 'g')).toEqual(['u-0: 5']);
  });

  test('offsets expire only when the coordinator is current', async () => {
    const cluster = await LaggingCluster.with({
      'offsets.retention.minutes': '1',
      'offsets.retention.check.interval.ms': '1000',
    });
    await cluster.create('t', [2]);
    await commitOffsets(cluster.at(1), 'g', 't', { 0: 7 });
    await cluster.miss(() => cluster.create('u', [2]));
    await cluster.pass(62_000);
    expect(await fetchOffset(cluster, 't')).toBe(7);
    await cluster.heal();
    expect(await fetchOffset(cluster, 't')).toBe(-1);
  });

  test('members keep the partitions of a topic that their new coordinator lacks', async () => {
    const cluster = await LaggingCluster.with();
    const beat = (nodeId: number, groupId: string, body: object) =>
      cluster.request(nodeId, ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, 1, {
        groupId,
        memberId: 'm',
        memberEpoch: 0,
        ...body,
      });
    const subscriptions = {
      named: { subscribedTopicNames: ['u'] },
      matching: { subscribedTopicRegex: 'u+' },
    };
    const epochs = new Map<string, number>();
    await cluster.miss(() => cluster.create('u', [2]));
    await cluster.coordinateElsewhere('__consumer_offsets', async () => {
      for (const [groupId, subscription] of Object.entries(subscriptions)) {
        const joined = await beat(2, groupId, {
          ...subscription,
          rebalanceTimeoutMs: 1,
          topicPartitions: [],
        });
        await cluster.pass(100);
        epochs.set(groupId, (await beat(2, groupId, { memberEpoch: joined.memberEpoch })).memberEpoch);
      }
      epochs.set('g', (await ShareMember.join(cluster.at(2), 'm', ['u'])).memberEpoch);
    });
    await cluster.pass(10_000);
    for (const groupId of ['named', 'matching', 'matching']) {
      const memberEpoch = epochs.get(groupId)!;
      expect(await beat(1, groupId, { memberEpoch })).toMatchObject({
        errorCode: 0,
        memberEpoch,
        assignment: null,
      });
      await cluster.pass(100);
    }
    const sharing = await ShareMember.connect(cluster.at(1), 'm');
    sharing.memberEpoch = epochs.get('g')!;
    expect(await sharing.beat({})).toMatchObject({
      errorCode: 0,
      memberEpoch: epochs.get('g'),
      assignment: null,
    });
  });

  test('a streams application is not told that its topic is missing', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.miss(() => cluster.create('u', [2]));
    const { errorCode } = await cluster.request(
      1,
      StreamsGroupHeartbeatRequest,
      StreamsGroupHeartbeatResponse,
      0,
      {
        groupId: 'app',
        memberId: 'm',
        memberEpoch: 0,
        endpointInformationEpoch: 0,
        ...joiningStreams('u', 'app'),
      },
    );
    expect(errorName(errorCode)).toBe('COORDINATOR_LOAD_IN_PROGRESS');
  });

  test('a share group starts where its newest setting says, and is not deleted by an old image', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.create('t', [1]);
    await produceTo(cluster.at(1), 't', batch(['a']));
    const member = await ShareMember.join(cluster.at(1), 'm');
    const idle = await ShareMember.join(cluster.at(1), 'm', ['t'], 'idle');
    await idle.beat({ memberEpoch: -1 });
    const topicId = cluster.replica(1, 't').topicId;
    await cluster.miss(() =>
      cluster.configure(ResourceType.group, 'g', { 'share.auto.offset.reset': 'earliest' }),
    );
    await member.send(topicId, { maxWaitMs: 100 })();
    const { results } = await cluster.request(1, DeleteGroupsRequest, DeleteGroupsResponse, 2, {
      groupsNames: ['idle'],
    });
    expect(errorName(results[0]!.errorCode)).toBe('COORDINATOR_LOAD_IN_PROGRESS');
    await cluster.heal();
    expect(heldTexts(await member.fetch(topicId, { maxWaitMs: 1_000 }))).toEqual(['0:a']);
  });

  test('a share coordinator does not deny a partition that it has not heard of', async () => {
    const cluster = await LaggingCluster.with();
    await cluster.miss(() => cluster.create('u', [2]));
    const place = { groupId: 'g', topicId: cluster.replica(2, 'u').topicId, partition: 0 };
    const errors: string[] = [];
    const { shareStates } = cluster.broker(1).services;
    shareStates.request('summarize', place, null, ({ errorCode }) => errors.push(errorName(errorCode)));
    expect(errors).toEqual(['COORDINATOR_LOAD_IN_PROGRESS']);
  });
});

test('a controller that is still starting stops waiting for a leader when the topic is deleted', async () => {
  const cluster = await LaggingCluster.with();
  await cluster.create('u', [1]);
  for (const nodeId of [3, 9]) cluster.crash(nodeId);
  cluster.world.network.block('10.0.0.9', '10.0.0.3');
  // With this pause, broker 1 repeats its request before the controller has finished its start.
  await cluster.pass(1_100);
  const { metadata } = cluster.broker(1).services;
  const topicId = metadata.image.topicsByName.get('u')!.id;
  // The last partition gets no leader.
  const topics = [{ name: 'u', count: 3, assignments: [[1], [3]] }];
  const events: string[] = [];
  metadata.createPartitions({ topics, timeoutMs: 120_000, validateOnly: false }, () =>
    events.push('enlarged'),
  );
  const started = cluster.launch(9).then(() => events.push('started'));
  await cluster.untilTrue(() => metadata.image.topicsById.get(topicId)!.partitions.length === 3);
  expect(events).toEqual([]);
  await cluster.delete('u');
  await cluster.until(started);
  await cluster.pass(1_000);
  expect(events).toEqual(['enlarged', 'started']);
});
