import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  DescribeProducersRequest,
  DescribeProducersResponse,
  DescribeQuorumRequest,
  DescribeQuorumResponse,
  ElectLeadersRequest,
  ElectLeadersResponse,
  ErrorCode,
  errorName,
  FetchRequest,
  FetchResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
  zeroUuid,
} from '../../../protocol';
import { batchPositions, recordsOf } from '../../../protocol/batch';
import { encodeHello, linkFormats } from '../../../src/cluster/hello';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { ClusterWorld, type ClusterWorldOptions } from '../../support/cluster-world';
import { textBatch } from '../../support/fixtures';
import { MemoryClient } from '../../support/memory-client';

async function started(options: ClusterWorldOptions = {}): Promise<ClusterWorld> {
  const cluster = new ClusterWorld(options);
  await cluster.start();
  return cluster;
}

async function create(cluster: ClusterWorld, via: number, name: string, numPartitions = 3): Promise<string> {
  const { topics } = await cluster.request(via, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name, numPartitions, replicationFactor: 3, assignments: [], configs: [] }],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  return errorName(topics[0]!.errorCode);
}

async function produce(
  cluster: ClusterWorld,
  via: number,
  name: string,
  index: number,
  text: string,
): Promise<string> {
  const { responses } = await cluster.request(via, ProduceRequest, ProduceResponse, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name, partitionData: [{ index, records: textBatch(text) }] }],
  });
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
  return errorCode === 0 ? `at ${baseOffset}` : errorName(errorCode);
}

async function leaderOf(cluster: ClusterWorld, via: number, name: string, index: number): Promise<number> {
  const { topics } = await cluster.request(via, MetadataRequest, MetadataResponse, 9, {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  return topics[0]!.partitions.find(({ partitionIndex }) => partitionIndex === index)?.leaderId ?? -1;
}

async function values(cluster: ClusterWorld, via: number, topic: string, partition: number): Promise<string> {
  const { responses } = await cluster.request(via, FetchRequest, FetchResponse, 11, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
  });
  const { errorCode, records } = responses[0]!.partitions[0]!;
  if (errorCode !== 0) return errorName(errorCode);
  const found = [...batchPositions(records!)].flatMap((at) => [...recordsOf(records!, at)]);
  return found.map(({ value }) => String(value)).join(' ');
}

test('three empty brokers found one cluster and describe it alike', async () => {
  const cluster = await started();
  const responses = [];
  for (const nodeId of [1, 2, 3]) {
    const { brokers, clusterId } = await cluster.request(nodeId, MetadataRequest, MetadataResponse, 9, {
      topics: [],
      allowAutoTopicCreation: false,
    });
    responses.push({ clusterId, brokers });
  }
  expect(responses[0]!.brokers).toEqual(
    [1, 2, 3].map((nodeId) => ({ nodeId, host: `10.0.0.${nodeId}`, port: 9092, rack: null })),
  );
  expect(responses[1]).toEqual(responses[0]);
  expect(responses[2]).toEqual(responses[0]);
});

// A client may create a topic through one broker and write to it through another one at once.
test('once its creation is answered, all brokers know a topic', async () => {
  const cluster = await started();
  for (let round = 0; round < 12; round++) {
    const [via, ...others] = [1, 2, 3].map((nodeId) => ((nodeId + round) % 3) + 1);
    expect(await create(cluster, via!, `t${round}`, 2)).toBe('NONE');
    for (const [index, other] of others.entries()) {
      const leaderId = await leaderOf(cluster, other, `t${round}`, index);
      expect(await produce(cluster, leaderId, `t${round}`, index, 'a=1')).toBe('at 0');
    }
  }
});

// The next controller must know the topic, whether or not the first one had written it.
test.each([0, 1, 2, 3, 4, 6, 8])(
  'a topic is created once when the controller dies %d ms after the request',
  async (delayMs) => {
    const cluster = await started();
    const { controllerId } = cluster.broker(1).services.metadata;
    const via = (controllerId % 3) + 1;
    const response = create(cluster, via, 't');
    await cluster.pass(delayMs);
    cluster.crash(controllerId);
    expect(await response).toBe('NONE');
    expect(await create(cluster, via, 't')).toBe('TOPIC_ALREADY_EXISTS');
  },
);

// It has written the topic, but cannot know whether another voter has.
test('after a controller has lost its quorum, the next one answers whether a topic was created', async () => {
  const cluster = await started();
  const { controllerId } = cluster.broker(1).services.metadata;
  const others = [1, 2, 3].filter((nodeId) => nodeId !== controllerId);
  const response = create(cluster, controllerId, 't');
  for (const nodeId of others) cluster.world.network.block(`10.0.0.${controllerId}`, `10.0.0.${nodeId}`);
  await cluster.pass(2_000);
  cluster.world.network.heal();
  expect(await response).toBe('NONE');
});

test('a controller that was replaced while it was suspended refuses nothing by what it remembers', async () => {
  const cluster = await started();
  expect(await create(cluster, 1, 't')).toBe('NONE');
  const { controllerId } = cluster.broker(1).services.metadata;
  const others = [1, 2, 3].filter((nodeId) => nodeId !== controllerId);
  const { network, scheduler } = cluster.world;
  cluster.node(controllerId).machine.disk.lifetime.freezeUntil(scheduler.nowMs + 2_000);
  for (const nodeId of others) network.block(`10.0.0.${nodeId}`, `10.0.0.${controllerId}`);
  await cluster.pass(1_000);
  const { responses } = await cluster.request(others[0]!, DeleteTopicsRequest, DeleteTopicsResponse, 4, {
    topicNames: ['t'],
    timeoutMs: 500,
  });
  expect(errorName(responses[0]!.errorCode)).toBe('NONE');
  const response = create(cluster, controllerId, 't');
  await cluster.pass(2_000);
  network.heal();
  expect(await response).toBe('NONE');
});

// Hundreds of elections at once take longer than an election timeout: candidates that
// retry would start them all again.
test('after the loss of a broker each of its partitions has one election, won by the next assigned replica', async () => {
  const cluster = await started();
  expect(await create(cluster, 1, 't', 300)).toBe('NONE');
  cluster.crash(1);
  const standing = (): string[] =>
    [2, 3].flatMap((nodeId) =>
      [...cluster.broker(nodeId).services.partitions.all()]
        .filter(({ isReady, topicName }) => isReady && topicName === 't')
        .map(({ leaderEpoch, replicas }) => {
          const inOrder = replicas.find((id) => id !== 1) === nodeId;
          return `${replicas[0] === 1 ? 'moved' : 'stayed'}, epoch ${leaderEpoch}, ${inOrder ? 'in order' : 'out of order'}`;
        }),
    );
  await cluster.untilTrue(() => standing().length === 300);
  const counts = new Map<string, number>();
  for (const message of standing()) counts.set(message, (counts.get(message) ?? 0) + 1);
  expect(Object.fromEntries(counts)).toEqual({
    'moved, epoch 2, in order': 100,
    'stayed, epoch 1, in order': 200,
  });
});

test('a topic that is deleted while its replicas are being opened leaves no replica', async () => {
  const cluster = await started();
  const created = create(cluster, 1, 't', 200);
  const { metadata, partitions } = cluster.broker(2).services;
  await cluster.untilTrue(() => metadata.image.topicsByName.has('t'));
  await cluster.request(2, DeleteTopicsRequest, DeleteTopicsResponse, 5, {
    topicNames: ['t'],
    timeoutMs: 30_000,
  });
  await cluster.until(created);
  await cluster.pass(1_000);
  expect([...partitions.all()].filter(({ topicName }) => topicName === 't')).toEqual([]);
});

test('acknowledged records survive their leader, which catches up after its return', async () => {
  const cluster = await started();
  await create(cluster, 1, 't', 1);
  const first = await leaderOf(cluster, 1, 't', 0);
  expect(await produce(cluster, first, 't', 0, 'one two')).toBe('at 0');
  cluster.crash(first);
  const witness = (first % 3) + 1;
  let second = -1;
  while (second < 0 || second === first) {
    await cluster.pass(5);
    second = await leaderOf(cluster, witness, 't', 0);
  }
  expect(await produce(cluster, second, 't', 0, 'three')).toBe('at 2');
  expect(await values(cluster, second, 't', 0)).toBe('one two three');

  await cluster.until(cluster.launch(first));
  const partition = () => {
    const { metadata, partitions } = cluster.broker(first).services;
    return partitions.get(metadata.image.topicsByName.get('t')!.id, 0)!;
  };
  await cluster.untilTrue(() => partition().highWatermark === 3);
});

// Each node extends its silence limit by its own experience. All must grant votes, so without this rule
// the longest limit would decide.
test('a suspended broker is replaced after the shortest silence limit among the others', async () => {
  const cluster = await started();
  expect(await create(cluster, 1, 'orders', 1)).toBe('NONE');
  const first = await leaderOf(cluster, 1, 'orders', 0);
  const others = [1, 2, 3].filter((nodeId) => nodeId !== first);
  const { network, scheduler } = cluster.world;
  network.block(`10.0.0.${first}`, `10.0.0.${others[0]}`);
  await cluster.pass(400);
  network.heal();
  await cluster.pass(1_000);
  expect(await produce(cluster, first, 'orders', 0, 'one')).toBe('at 0');

  cluster.node(first).machine.disk.lifetime.freezeUntil(scheduler.nowMs + 10_000);
  const leads = (nodeId: number): boolean => {
    const { metadata, partitions } = cluster.broker(nodeId).services;
    return partitions.get(metadata.image.topicsByName.get('orders')!.id, 0)!.isLeader;
  };
  await cluster.untilTrue(() => others.some(leads), 450);
});

test('a fourth and a fifth broker join the cluster and lead partitions', async () => {
  const cluster = await started({ nodeIds: [1, 2, 3, 4, 5] });
  expect(await create(cluster, 5, 't', 5)).toBe('NONE');
  for (let index = 0; index < 5; index++) {
    const leaderId = await leaderOf(cluster, 4, 't', index);
    const elsewhere = (leaderId % 5) + 1;
    expect(await produce(cluster, leaderId, 't', index, 'a')).toBe('at 0');
    expect(await produce(cluster, elsewhere, 't', index, 'a')).toBe('NOT_LEADER_OR_FOLLOWER');
  }
});

// The operator would look for damage that does not exist.
test('deleting a topic before all its partitions have leaders is no error', async () => {
  const cluster = await started();
  const { metadata } = cluster.broker(1).services;
  for (const name of ['a', 'b', 'c', 'd']) {
    const topic = { name, numPartitions: 3, replicationFactor: 3, assignments: [], configs: [] };
    const request = { topics: [topic], validateOnly: false, isAutomatic: false, timeoutMs: 1_000 };
    metadata.createTopics(request, () => {});
    metadata.deleteTopics({ topics: [{ name, topicId: zeroUuid }], timeoutMs: 1_000 }, () => {});
    await cluster.pass(20);
  }
  const lines = cluster.running.flatMap((node) => node.lines);
  expect(lines.filter((line) => line.startsWith('error'))).toEqual([]);
});

const highWatermark = (cluster: ClusterWorld, nodeId: number, name: string): number => {
  const { metadata, partitions } = cluster.broker(nodeId).services;
  const topic = metadata.image.topicsByName.get(name);
  return topic === undefined ? -1 : (partitions.get(topic.id, 0)?.highWatermark ?? -1);
};

// With its disk it has lost its votes and entries: it is another replica, and must
// not count before it is complete.
test('a broker with an empty disk under its old id is rebuilt from the others', async () => {
  const cluster = await started();
  await create(cluster, 1, 't', 1);
  const leaderId = await leaderOf(cluster, 1, 't', 0);
  await produce(cluster, leaderId, 't', 0, 'one two');
  const wiped = (leaderId % 3) + 1;
  cluster.wipe(wiped);
  await cluster.until(cluster.launch(wiped));
  await cluster.untilTrue(() => highWatermark(cluster, wiped, 't') === 2);
  // Once the old replica has left the membership, the new one forms a majority with one
  // other: the third node may go.
  const third = [1, 2, 3].find((nodeId) => nodeId !== wiped && nodeId !== leaderId)!;
  await cluster.untilTrue(() => {
    const { metadata, partitions } = cluster.broker(leaderId).services;
    const replica = partitions.get(metadata.image.topicsByName.get('t')!.id, 0) as PartitionReplica;
    return replica.membership.members.length === 3 && replica.inSyncReplicas.includes(wiped);
  });
  cluster.crash(third);
  await cluster.pass(500);
  expect(await produce(cluster, await leaderOf(cluster, wiped, 't', 0), 't', 0, 'three')).toBe('at 2');
});

test('a stopping broker transfers its leaderships first', async () => {
  const cluster = await started();
  await create(cluster, 1, 't', 6);
  await cluster.stop(2);
  const leaders = new Set<number>();
  for (let index = 0; index < 6; index++) leaders.add(await leaderOf(cluster, 1, 't', index));
  expect([...leaders].sort()).toEqual([1, 3]);
  const { brokers } = await cluster.request(3, MetadataRequest, MetadataResponse, 9, {
    topics: [],
    allowAutoTopicCreation: false,
  });
  expect(brokers.map(({ nodeId }) => nodeId)).toEqual([1, 3]);
});

test('a stopping broker disconnects its clients although its disk hangs', async () => {
  const cluster = await started();
  const client = await MemoryClient.connect(cluster.world, 9092, '10.0.0.3');
  cluster.node(3).machine.disk.faults.isStalled = true;
  void cluster.broker(3).stop();
  await cluster.pass(7_000);
  expect(client.isClosed).toBe(true);
  cluster.crash(3, 'process');
});

// A topic that is created with fewer replicas would keep them.
test('a topic gets all its replicas right after the first start, and while a broker is down', async () => {
  for (let seed = 1; seed <= 5; seed++) {
    const cluster = new ClusterWorld({ seed });
    const all = Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId)));
    await cluster.untilTrue(() => cluster.running.length > 0);
    const via = cluster.running[0]!.nodeId;
    expect(await create(cluster, via, 'first')).toBe('NONE');
    await cluster.until(all);
    await cluster.stop(3);
    expect(await create(cluster, 1, 'second')).toBe('NONE');
    const { topicsByName } = cluster.broker(1).services.metadata.image;
    for (const name of ['first', 'second'])
      for (const { replicas } of topicsByName.get(name)!.partitions) expect(replicas).toHaveLength(3);
  }
});

test('one broker with data becomes a cluster of three', async () => {
  const cluster = new ClusterWorld();
  await cluster.until(cluster.launch(1, { 'controller.quorum.voters': '' }));
  await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name: 'old', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 30_000,
    validateOnly: false,
  });
  await produce(cluster, 1, 'old', 0, 'kept');
  const { clusterId } = cluster.broker(1);
  await cluster.stop(1);

  await cluster.start();
  expect([1, 2, 3].map((nodeId) => cluster.broker(nodeId).clusterId)).toEqual([
    clusterId,
    clusterId,
    clusterId,
  ]);
  expect(await values(cluster, 1, 'old', 0)).toBe('kept');
  expect(await create(cluster, 3, 'new', 3)).toBe('NONE');
  // All three are voters of the metadata log soon: the first one may go.
  await cluster.untilTrue(
    () => cluster.broker(1).services.partitions.get(METADATA_TOPIC_ID, 0)!.inSyncReplicas.length === 3,
  );
  cluster.crash(1);
  await cluster.pass(1_000);
  expect(await create(cluster, 2, 'later', 1)).toBe('NONE');
});

test('a broker of another cluster is refused with a log line', async () => {
  const cluster = new ClusterWorld();
  await cluster.until(cluster.launch(3, { 'controller.quorum.voters': '' }));
  await cluster.stop(3);
  await cluster.until(cluster.launch(1, { 'controller.quorum.voters': '' }));
  await cluster.stop(1);
  void cluster.launch(1);
  void cluster.launch(3);
  await cluster.pass(2_000);
  const message = cluster.node(1).lines.filter((line) => line.includes('cluster'));
  expect(message.join('\n')).toMatch(
    /Refusing a link from node 3: node 3 belongs to cluster \S+, node 1 to \S+/,
  );
});

test('any broker can return leadership to the preferred replica on request', async () => {
  const cluster = await started();
  await create(cluster, 1, 't', 3);
  await cluster.stop(2);
  await cluster.until(cluster.launch(2));
  const { replicaElectionResults } = await cluster.request(1, ElectLeadersRequest, ElectLeadersResponse, 2, {
    electionType: 0,
    topicPartitions: null,
    timeoutMs: 10_000,
  });
  const [{ partitionResult } = { partitionResult: [] }] = replicaElectionResults;
  expect(partitionResult.map(({ errorCode }) => errorName(errorCode))).toEqual(['NONE']);
  const leaders = await Promise.all([0, 1, 2].map(async (index) => leaderOf(cluster, 3, 't', index)));
  expect([...leaders].sort()).toEqual([1, 2, 3]);
});

// In a thousand simultaneous elections every partition would be without a leader for a second.
test('of many returning leaderships, partitions with writes move first', async () => {
  const cluster = await started();
  await create(cluster, 1, 'rest', 300);
  await create(cluster, 1, 't', 3);
  await cluster.stop(2);
  await cluster.until(cluster.launch(2));
  for (const index of [0, 1, 2]) {
    const leaderId = await leaderOf(cluster, 1, 't', index);
    expect(await produce(cluster, leaderId, 't', index, 'a=1')).toBe('at 0');
  }
  const response = cluster.request(1, ElectLeadersRequest, ElectLeadersResponse, 2, {
    electionType: 0,
    topicPartitions: null,
    timeoutMs: 10_000,
  });
  const ledBy2 = (name: string): number =>
    [...cluster.broker(2).services.partitions.all()].filter(
      ({ isLeader, topicName }) => isLeader && topicName === name,
    ).length;
  expect([ledBy2('rest'), ledBy2('t')]).toEqual([0, 0]);
  await cluster.untilTrue(() => ledBy2('t') === 1);
  expect(ledBy2('rest')).toBe(0);
  const { replicaElectionResults } = await response;
  const codes = replicaElectionResults.flatMap(({ partitionResult }) =>
    partitionResult.map(({ errorCode }) => errorName(errorCode)),
  );
  expect(codes).toEqual(new Array(101).fill('NONE'));
  expect(ledBy2('rest')).toBe(100);
});

test('a follower refuses writes and names the leader and its address; it knows the producers', async () => {
  const cluster = new ClusterWorld();
  await cluster.start();
  const assignments = [{ partitionIndex: 0, brokerIds: [2, 3, 1] }];
  const topic = { name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  const create = { topics: [topic], timeoutMs: 30_000, validateOnly: false };
  await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, create);
  const partitionData = [{ index: 0, records: textBatch('a=1') }];
  const write = { acks: -1, timeoutMs: 5_000, topicData: [{ name: 't', partitionData }] };
  const { nodeEndpoints, responses } = await cluster.request(1, ProduceRequest, ProduceResponse, 10, write);
  expect(responses[0]!.partitionResponses).toMatchObject([{ errorCode: 6, currentLeader: { leaderId: 2 } }]);
  expect(nodeEndpoints).toMatchObject([{ nodeId: 2, host: '10.0.0.2' }]);
  const describe = { topics: [{ name: 't', partitionIndexes: [0] }] };
  const { topics } = await cluster.request(
    1,
    DescribeProducersRequest,
    DescribeProducersResponse,
    0,
    describe,
  );
  expect(topics[0]!.partitions).toMatchObject([{ errorCode: 0 }]);
});

test('every broker describes the metadata quorum like its leader', async () => {
  const cluster = await started({ nodeIds: [1, 2, 3, 4] });
  cluster.crash(3);
  await cluster.pass(400);
  const quorums = [];
  for (const nodeId of [1, 2, 4]) {
    const { topics } = await cluster.request(nodeId, DescribeQuorumRequest, DescribeQuorumResponse, 2, {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    });
    const { currentVoters, leaderId, observers } = topics[0]!.partitions[0]!;
    const shown = (replica: (typeof observers)[number]) =>
      `${replica.replicaId}${replica.lastFetchTimestamp < 0 ? ' is away' : ''}`;
    quorums.push({ leaderId, voters: currentVoters.map(shown), observers: observers.map(shown) });
  }
  expect(quorums[0]).toEqual({ leaderId: 1, voters: ['1', '2', '3 is away'], observers: ['4'] });
  expect(quorums[1]).toEqual(quorums[0]);
  expect(quorums[2]).toEqual(quorums[0]);
});

// KIP-392: the leader names the replica, and the consumer reads there from then on.
test('a consumer is directed to the replica in its rack, which serves it', async () => {
  const cluster = await started({
    config: { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' },
    configOf: (nodeId) => ({ 'broker.rack': `rack ${nodeId}` }),
  });
  await create(cluster, 1, 't', 1);
  const leaderId = await leaderOf(cluster, 1, 't', 0);
  await produce(cluster, leaderId, 't', 0, 'near');
  const near = (leaderId % 3) + 1;
  const fetch = async (nodeId: number) => {
    const { responses } = await cluster.request(nodeId, FetchRequest, FetchResponse, 11, {
      maxWaitMs: 1_000,
      minBytes: 1,
      rackId: `rack ${near}`,
      topics: [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }],
    });
    const { preferredReadReplica, records } = responses[0]!.partitions[0]!;
    return { preferredReadReplica, hasRecords: records!.length > 0 };
  };
  expect(await fetch(leaderId)).toEqual({ preferredReadReplica: near, hasRecords: false });
  expect(await fetch(near)).toEqual({ preferredReadReplica: -1, hasRecords: true });
});

test('a follower sends a consumer that takes it for the leader there, instead of resetting its offset', async () => {
  const cluster = await started();
  await create(cluster, 1, 't', 1);
  const leaderId = await leaderOf(cluster, 1, 't', 0);
  await produce(cluster, leaderId, 't', 0, 'a');
  await cluster.pass(1_000);
  const followerId = (leaderId % 3) + 1;
  await cluster.greet(followerId);
  const errorOf = async (nodeId: number, fetchOffset: number, rackId = '') => {
    const { responses } = await cluster.request(nodeId, FetchRequest, FetchResponse, 11, {
      maxWaitMs: 0,
      minBytes: 1,
      rackId,
      topics: [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }],
    });
    return responses[0]!.partitions[0]!.errorCode;
  };
  for (const offset of [0, 1]) expect(await errorOf(followerId, offset)).toBe(ErrorCode.NONE);
  for (const offset of [-1, 2]) {
    expect(await errorOf(followerId, offset)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect(await errorOf(followerId, offset, 'a rack')).toBe(ErrorCode.OFFSET_OUT_OF_RANGE);
    expect(await errorOf(leaderId, offset)).toBe(ErrorCode.OFFSET_OUT_OF_RANGE);
  }
});

test.each([
  ['with the next batch', {}, 19],
  [
    'at once if consumers are directed to them',
    { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' },
    20,
  ],
])('followers of a busy partition learn a commit %s', async (_, config, highWatermark) => {
  const cluster = await started({ config });
  await create(cluster, 1, 't', 1);
  const leaderId = await leaderOf(cluster, 1, 't', 0);
  for (let count = 0; count < 20; count++) {
    await produce(cluster, leaderId, 't', 0, 'a=1');
    await cluster.pass(20);
  }
  const replicas = cluster.broker((leaderId % 3) + 1).upkeep.replicas();
  expect(replicas.find(({ name }) => name === 't-0')!.highWatermark).toBe(highWatermark);
});

// A firewall may open the port for clients and close the one for brokers.
test('links between brokers are accepted only on the announced port', async () => {
  const cluster = await started();
  const hello = encodeHello({
    nodeId: 9,
    incarnation: 'x',
    bootId: 'y',
    formats: linkFormats,
    link: 1,
    host: '',
    port: 1,
    clusterId: cluster.broker(1).clusterId,
  });
  const greet = async (port: number): Promise<number> => {
    const client = await MemoryClient.connect(cluster.world, port, '10.0.0.1');
    client.sendBytes(hello);
    await cluster.pass(50);
    return client.frames.length;
  };
  expect(await greet(9092)).toBe(0);
  expect(await greet(9093)).toBe(1);
});

test('a broker that joins while the disk of the controller is full waits until there is space', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2, 3, 4] });
  await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId))));
  expect(await create(cluster, 1, 'large', 1)).toBe('NONE');
  const disks = [1, 2, 3].map((nodeId) => cluster.node(nodeId).machine.disk);
  for (const disk of disks) disk.faults.spaceSizeBytes = disk.usedSizeBytes();
  const leaderId = await leaderOf(cluster, 1, 'large', 0);
  const large = `k=${'x'.repeat(300_000)}`;
  expect(await produce(cluster, leaderId, 'large', 0, large)).toBe('KAFKA_STORAGE_ERROR');
  const joining = cluster.launch(4);
  joining.catch(() => {});
  await cluster.pass(3_000);
  expect(cluster.node(4).broker === null).toBe(true);
  for (const disk of disks) disk.faults.spaceSizeBytes += 100_000_000;
  await cluster.until(joining);
  // Registrations may take what a full disk has in reserve, topics may not: they wait for its next look.
  const responses = [await create(cluster, 4, 'taken', 1)];
  while (responses.at(-1) === 'KAFKA_STORAGE_ERROR' && responses.length < 20) {
    await cluster.pass(500);
    responses.push(await create(cluster, 4, 'taken', 1));
  }
  expect(responses.at(-1)).toBe('NONE');
});

test('settings of a broker can be changed through it, whichever broker is the controller', async () => {
  const cluster = await started();
  const alter = async (via: number, broker: number): Promise<string> => {
    const configs = [{ name: 'log.retention.ms', configOperation: 0, value: '99000000' }];
    const { responses } = await cluster.request(
      via,
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      { resources: [{ resourceType: 4, resourceName: String(broker), configs }], validateOnly: false },
    );
    return errorName(responses[0]!.errorCode);
  };
  expect([await alter(1, 1), await alter(2, 2), await alter(3, 3)]).toEqual(['NONE', 'NONE', 'NONE']);
  expect(await alter(1, 2)).toBe('INVALID_REQUEST');
});
