import {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
  CreateTopicsRequest,
  CreateTopicsResponse,
  DescribeClusterRequest,
  DescribeClusterResponse,
  errorName,
  FetchRequest,
  FetchResponse,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import type { BrokerMetadata } from '../../../src/metadata/log/metadata';
import { brokerFamilies } from '../../../src/services/admin/metrics/broker-metrics';
import { expositionOf } from '../../../src/services/admin/metrics/exposition';
import { noDiskFaults } from '../../sim/disk/faults';
import { MovingCluster } from '../../support/moving-cluster';

const nodeIds = [1, 2, 3];

/** Broker 1 is the controller, and preferred leaders are restored every second. */
async function start(replicas: number[], config = {}, ids = nodeIds): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([replicas], {
    nodeIds: ids,
    config: { 'leader.imbalance.check.interval.seconds': '1', ...config },
  });
  await cluster.eventually(() => cluster.metadata.controllerId === 1 && cluster.leaders[0] === replicas[0]);
  expect(await cluster.write('first')).toBe('NONE');
  return cluster;
}

/** No other broker can become the controller. */
const startWithOneVoter = (replicas: number[]): Promise<MovingCluster> =>
  start(replicas, { 'controller.quorum.voters': '1@10.0.0.1:9093' });

const fitnessOf = (cluster: MovingCluster, nodeId: number) => cluster.broker(nodeId).services.fitness;
const reasons = (cluster: MovingCluster) =>
  cluster.running.map(({ nodeId }) => fitnessOf(cluster, nodeId).reason);

async function describeAt(cluster: MovingCluster, nodeId: number, name = 't'): Promise<string> {
  const { brokers, topics } = await cluster.request(nodeId, MetadataRequest, MetadataResponse, 9, {
    topics: [{ name }],
  });
  const { errorCode, partitions } = topics[0]!;
  return `${partitions[0]?.leaderId ?? errorName(errorCode)} of ${brokers.map((broker) => broker.nodeId)}`;
}

/** Returns the brokers that get a replica. */
async function createAt(cluster: MovingCluster, nodeId: number, name: string): Promise<number[]> {
  const { topics } = await cluster.request(nodeId, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name, numPartitions: 3, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 2_000,
  });
  expect(errorName(topics[0]!.errorCode)).toBe('NONE');
  const { partitions } = cluster.broker(nodeId).services.metadata.image.topicsByName.get(name)!;
  return [...new Set(partitions.flatMap(({ replicas }) => replicas))].sort();
}

test('no leadership returns to a preferred leader that has a broken link to another replica', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.crash(1);
  await cluster.eventually(() => cluster.broker(3).services.metadata.controllerId === 2);
  cluster.world.network.block('10.0.0.1', '10.0.0.3');
  await cluster.until(cluster.launch(1));
  await cluster.pass(4_500);
  expect(reasons(cluster)).toEqual([null, null, null]);
  expect(await describeAt(cluster, 3)).toBe('2 of 1,2,3');
});

test('a leader with a lasting broken link hands over once, to the replica that reaches both ends', async () => {
  const cluster = await start([2, 3, 1]);
  const { leaderEpoch } = cluster.replicaOn(2)!;
  cluster.cut(2, [3]);
  await cluster.pass(2_500);
  expect(cluster.leaders).toEqual([2]);
  await cluster.pass(5_000);
  expect(cluster.replicaOn(3)).toMatchObject({ leaderId: 1, leaderEpoch: leaderEpoch + 1 });
  cluster.world.network.heal();
  await cluster.eventually(() => cluster.leaders[0] === 2, 20_000);
});

const diskFaults = {
  'disk-full': { spaceSizeBytes: 1 },
  'disk-failed': { writeErrorRate: 1, syncErrorRate: 1 },
  'disk-stalled': { isStalled: true },
} as const;
const faultNames = Object.keys(diskFaults) as (keyof typeof diskFaults)[];

async function breakDisks(
  cluster: MovingCluster,
  fault: keyof typeof diskFaults,
  ...ids: number[]
): Promise<void> {
  for (const nodeId of ids) {
    const { disk } = cluster.node(nodeId).machine;
    Object.assign(
      disk.faults,
      fault === 'disk-full' ? { spaceSizeBytes: disk.usedSizeBytes() + 1 } : diskFaults[fault],
    );
  }
  await cluster.write('second');
  await cluster.eventually(() => ids.every((nodeId) => fitnessOf(cluster, nodeId).reason === fault));
  await cluster.pass(2_000);
}

test('a follower whose disk is full learns of the last commit', async () => {
  const cluster = await start([1, 2, 3]);
  await breakDisks(cluster, 'disk-full', 3);
  expect(await cluster.write('third')).toBe('NONE');
  await cluster.pass(1_000);
  Object.assign(cluster.node(3).machine.disk.faults, noDiskFaults());
  await cluster.eventually(() => cluster.replicaOn(3)!.highWatermark === 3);
});

test.each(faultNames)('%s: the broker gives up its roles, says why, and gets nothing back', async (fault) => {
  const cluster = await start([1, 2, 3]);
  await breakDisks(cluster, fault, 1);
  const { leaderEpoch, leaderId } = cluster.replicaOn(2)!;
  await cluster.pass(3_000);
  expect(cluster.replicaOn(2)!.leaderEpoch).toBe(leaderEpoch);
  expect(await cluster.write('third')).toBe('NONE');
  expect(cluster.broker(2).services.metadata.controllerId).toBeGreaterThan(1);
  expect(await createAt(cluster, 3, 'new')).toEqual([2, 3]);
  for (const nodeId of nodeIds)
    expect(await describeAt(cluster, nodeId)).toBe(
      `${leaderId} of ${fault === 'disk-full' ? '1,2,3' : '2,3'}`,
    );

  expect(cluster.broker(1).notReadyReason()).toMatch(/^the disk /);
  expect(fitnessOf(cluster, 1).shouldBeAvoided).toBe(true);
  expect(cluster.node(1).lines.filter((line) => line.includes('This broker is unfit'))).toHaveLength(1);
  expect(
    [...expositionOf(brokerFamilies(cluster.broker(1)))].join('').match(/^pyralog_broker_unfit.* 1$/gm),
  ).toEqual([`pyralog_broker_unfit{reason="${fault}"} 1`]);
  const { report } = await cluster.request(2, DescribeClusterRequest, DescribeClusterResponse, 2, {
    includeClusterAuthorizedOperations: false,
    reportQuery: Buffer.from('{"name":"unfit"}'),
  });
  expect(JSON.parse(String(report))).toEqual([
    { id: 1, reason: fault, message: `Broker 1 is unfit: it has a ${fault.slice('disk-'.length)} disk` },
  ]);

  Object.assign(cluster.node(1).machine.disk.faults, noDiskFaults());
  if (fault === 'disk-failed') {
    cluster.crash(1);
    await cluster.until(cluster.launch(1));
  }
  await cluster.eventually(() => cluster.leaders[0] === 1);
  expect(await cluster.read()).toMatch(/^first .*third$/);
});

test.each(faultNames)('%s: a consumer that stays with the former leader is sent away', async (fault) => {
  const cluster = await start([1, 2, 3]);
  await breakDisks(cluster, fault, 1);
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1_000 }] }];
  const errors: string[] = [];
  for (const nodeId of nodeIds) {
    await cluster.greet(nodeId);
    const request = { maxWaitMs: 0, minBytes: 0, topics };
    const { responses } = await cluster.request(nodeId, FetchRequest, FetchResponse, 11, request);
    errors.push(errorName(responses[0]!.partitions[0]!.errorCode));
  }
  expect(errors).toEqual(['NOT_LEADER_OR_FOLLOWER', 'NONE', 'NONE']);
});

test.each(['full disk', 'crash'])(
  'a session without news is sent to the replica in its rack when that has recovered from a %s',
  async (fault) => {
    const selector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';
    const cluster = await MovingCluster.with([nodeIds, nodeIds], {
      nodeIds,
      configOf: (nodeId) => ({ 'broker.rack': `rack-${nodeId}`, 'replica.selector.class': selector }),
    });
    await cluster.pass(1_000);
    if (fault === 'crash') cluster.crash(3);
    else await breakDisks(cluster, 'disk-full', 3);
    await cluster.pass(2_000);
    await cluster.greet(1);
    const session = { sessionId: 0, sessionEpoch: 0 };
    const preferred = async (): Promise<number[]> => {
      const partitions = [{ partition: 1, fetchOffset: 0, partitionMaxBytes: 1_000 }];
      const topics = session.sessionEpoch === 0 ? [{ topic: 't', partitions }] : [];
      const request = { ...session, maxWaitMs: 0, minBytes: 1, rackId: 'rack-3', topics };
      const { responses, sessionId } = await cluster.request(1, FetchRequest, FetchResponse, 11, request);
      Object.assign(session, { sessionId, sessionEpoch: session.sessionEpoch + 1 });
      return responses.flatMap((topic) => topic.partitions.map((one) => one.preferredReadReplica));
    };
    expect([await preferred(), await preferred()]).toEqual([[-1], []]);
    if (fault === 'crash') await cluster.until(cluster.launch(3));
    else Object.assign(cluster.node(3).machine.disk.faults, noDiskFaults());
    const leader = cluster.broker(1).services.partitions.get(cluster.topic.id, 1)!;
    const isEligible = () =>
      leader.caughtUpReplicas.includes(3) && fitnessOf(cluster, 1).reasonOf(3) === null;
    for (let waitedMs = 0; waitedMs < 30_000 && !isEligible(); waitedMs += 50) {
      await preferred();
      await cluster.pass(50);
    }
    expect(await preferred()).toEqual([3]);
  },
);

test.each(faultNames.flatMap((fault) => [2, 3].map((nodeId) => [fault, nodeId] as const)))(
  '%s on broker %d: the other of two replicas continues alone',
  async (fault, nodeId) => {
    const cluster = await start([2, 3]);
    await breakDisks(cluster, fault, nodeId);
    // A full disk blocks the partition only when a batch arrives, whose producer has to retry.
    if (fault === 'disk-full') await cluster.write('retried');
    expect(await cluster.write('third')).toBe('NONE');
    expect(cluster.leaders).toEqual([5 - nodeId]);
  },
);

test.each(faultNames)('%s on all brokers: they keep their leaders and their clients', async (fault) => {
  const cluster = await start([1, 2, 3]);
  await breakDisks(cluster, fault, ...nodeIds);
  expect(nodeIds.filter((nodeId) => fitnessOf(cluster, nodeId).shouldBeAvoided)).toEqual([]);
  expect(await describeAt(cluster, 2)).toMatch(/^\d of 1,2,3$/);
  expect(await cluster.read()).toMatch(/^first/);
});

test('an error in the segment of one replica lets the other of two continue alone', async () => {
  const cluster = await start([2, 3]);
  cluster.node(3).machine.disk.faults.failNext.push({ operation: 'write', path: /^logs/, code: 'EIO' });
  await cluster.write('x'.repeat(400_000));
  expect(reasons(cluster)).toEqual([null, null, 'disk-failed']);
  expect(await cluster.write('third')).toBe('NONE');
});

test('a broker without a link to the controller hands over, and leads again when the link is back', async () => {
  const cluster = await startWithOneVoter([2, 1, 3]);
  cluster.cut(2, [1]);
  await cluster.pass(5_000);
  expect(reasons(cluster)).toEqual([null, 'isolated', null]);
  expect(cluster.broker(2).notReadyReason()).toBe('this broker is cut off from the controller');
  for (const nodeId of nodeIds) expect(await describeAt(cluster, nodeId)).toBe('3 of 1,3');
  expect(await describeAt(cluster, 2, 'unknown')).toBe('LEADER_NOT_AVAILABLE of 1,3');
  await cluster.pass(6_000);
  cluster.world.network.heal();
  await cluster.eventually(() => cluster.leaders[0] === 2, 20_000);
  expect(reasons(cluster)).toEqual([null, null, null]);
});

test('a fenced broker stays listed while it has the only replica of a partition', async () => {
  const cluster = await startWithOneVoter([2]);
  cluster.cut(2, [1]);
  await cluster.eventually(() => cluster.metadata.image.brokers.get(2)!.isFenced, 20_000);
  for (const nodeId of nodeIds) expect(await describeAt(cluster, nodeId)).toBe('2 of 1,2,3');
  expect(await cluster.write('second')).toBe('NONE');
});

test('a broker names leaders that it cannot reach, until no broker reaches them', async () => {
  const cluster = await start([3]);
  cluster.cut(2, [3]);
  await cluster.pass(5_000);
  expect(reasons(cluster)).toEqual([null, null, null]);
  expect(await describeAt(cluster, 2)).toBe('3 of 1,2,3');
  expect(await createAt(cluster, 2, 'new')).toEqual(nodeIds);
  cluster.crash(3);
  await cluster.pass(1_000);
  expect(await describeAt(cluster, 2)).toBe('-1 of 1,2');
  await cluster.until(cluster.launch(3));
  await cluster.pass(1_000);
  expect(await describeAt(cluster, 2)).toBe('3 of 1,2,3');
});

test('a broker that reaches no other disconnects a client that keeps requesting a leader', async () => {
  const cluster = await start([2, 1, 3]);
  cluster.cut(2, [1, 3]);
  await cluster.pass(4_000);
  for (const waitMs of [500, 500]) {
    expect(await describeAt(cluster, 2)).toBe('-1 of 1,2,3');
    await cluster.pass(waitMs);
  }
  await expect(describeAt(cluster, 2)).rejects.toThrow('the connection was closed');
});

test('a broker that is cut off during a hand-over stops naming itself as the leader', async () => {
  const cluster = await start([2, 1, 3]);
  await cluster.pass(500);
  cluster.cut(2, [1, 3]);
  expect(cluster.replicaOn(2)!.membership.transferLeadership(1)).toBe(true);
  await cluster.pass(1_000);
  expect(await describeAt(cluster, 2)).toBe('-1 of 1,2,3');
});

test('a broker that reaches no other disconnects a client that keeps requesting a coordinator', async () => {
  const cluster = await start([2, 1, 3], { 'offsets.topic.num.partitions': '1' });
  const find = async (): Promise<string> =>
    errorName(
      (await cluster.request(2, FindCoordinatorRequest, FindCoordinatorResponse, 3, { key: 'g' })).errorCode,
    );
  expect(await find()).toBe('NONE');
  cluster.cut(2, [1, 3]);
  await cluster.pass(4_000);
  expect(await find()).toBe('COORDINATOR_NOT_AVAILABLE');
  await cluster.pass(1_000);
  await expect(find()).rejects.toThrow('the connection was closed');
});

async function producerIdAt(cluster: MovingCluster, nodeId: number): Promise<string> {
  let outcome = 'pending';
  cluster.broker(nodeId).services.metadata.allocateProducerId(({ errorCode }) => {
    outcome = errorName(errorCode);
  });
  await cluster.pass(8_000);
  return outcome;
}

test('a change that a controller with a stalled disk could not commit goes to the next one', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.cut(1, [2]);
  cluster.node(1).machine.disk.faults.isStalled = true;
  expect(await producerIdAt(cluster, 3)).toBe('NONE');
});

// Unlike producer ids, a quota must reach the image of each broker that has passed the request on.
test('a former controller with a stalled disk does not hold up the change of a quota', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.cut(1, [2]);
  cluster.node(1).machine.disk.faults.isStalled = true;
  const ops = [{ key: 'producer_byte_rate', value: 1_000, remove: false }];
  const entries = [{ entity: [{ entityType: 'user', entityName: 'u' }], ops }];
  const { scheduler } = cluster.world;
  const beganMs = scheduler.nowMs;
  const response = await cluster.request(3, AlterClientQuotasRequest, AlterClientQuotasResponse, 1, {
    entries,
    validateOnly: false,
  });
  expect(errorName(response.entries[0]!.errorCode)).toBe('NONE');
  expect(scheduler.nowMs - beganMs).toBeLessThan(8_000);
});

test('a broker with a stalled disk gets producer ids', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.node(3).machine.disk.faults.isStalled = true;
  expect(await producerIdAt(cluster, 3)).toBe('NONE');
});

test('an isolated broker does not keep a client waiting for a producer id', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.cut(3, [1, 2]);
  expect(await producerIdAt(cluster, 3)).toBe('COORDINATOR_LOAD_IN_PROGRESS');
});

test('a broker that is cut off fails a pending CreateTopics, and disconnects clients that wait for its start', async () => {
  const cluster = await startWithOneVoter([1, 2, 3]);
  cluster.cut(2, [1]);
  const { topics } = await cluster.request(2, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 30_000,
  });
  expect(errorName(topics[0]!.errorCode)).toBe('NOT_CONTROLLER');
  cluster.crash(2);
  const started = cluster.launch(2);
  await cluster.pass(1_000);
  await expect(describeAt(cluster, 2)).rejects.toThrow();
  expect(cluster.node(2).client!.isClosed).toBe(true);
  cluster.world.network.heal();
  expect((await cluster.until(started)).notReadyReason()).toBeNull();
});

test('a broker that starts without any link disconnects its clients', async () => {
  const cluster = await start([1, 2, 3]);
  cluster.cut(2, [1, 3]);
  cluster.crash(2);
  const started = cluster.launch(2);
  await cluster.pass(1_000);
  await expect(describeAt(cluster, 2)).rejects.toThrow();
  expect(cluster.node(2).client!.isClosed).toBe(true);
  cluster.world.network.heal();
  expect((await cluster.until(started)).notReadyReason()).toBeNull();
});

test('a broker starts although it sent its registration through one with a stalled disk', async () => {
  const cluster = await start([1, 2, 5], {}, [1, 2, 3, 4, 5]);
  await breakDisks(cluster, 'disk-stalled', 5);
  cluster.cut(1, [2, 3, 4]);
  cluster.crash(1);
  await cluster.eventually(() => cluster.metadata.image.brokers.get(1)!.isFenced, 20_000);
  expect(cluster.broker(5).services.metadata.image.endOffset).toBeLessThan(cluster.metadata.image.endOffset);
  void cluster.launch(1);
  await cluster.pass(2_000);
  cluster.world.network.heal();
  await cluster.pass(5_000);
  expect(cluster.node(1).broker?.notReadyReason()).toBeNull();
});

test('a new topic gets leaders although three brokers have no links to each other', async () => {
  const cluster = await start([1, 2, 3], {}, [1, 2, 3, 4, 5]);
  cluster.cut(3, [4, 5]);
  cluster.cut(4, [5]);
  await cluster.pass(2_000);
  const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name: 'new', numPartitions: 10, replicationFactor: 3, assignments: [], configs: [] }],
    timeoutMs: 5_000,
  });
  expect(errorName(topics[0]!.errorCode)).toBe('NONE');
});

test('CreateTopics does not wait for a broker whose full disk cannot store the term of a new controller', async () => {
  const cluster = await start([2, 3, 4], {}, [1, 2, 3, 4]);
  cluster.node(4).machine.disk.faults.spaceSizeBytes = 0;
  await cluster.write('x'.repeat(400_000));
  // Broker 4 misses an entry, so it has to reject the first append of the next controller.
  cluster.cut(4, [1]);
  await cluster.pass(1_000);
  await createAt(cluster, 1, 'missed');
  await cluster.stop(1);
  await cluster.pass(2_000);
  expect(await createAt(cluster, 2, 'new')).toEqual([2, 3]);
  expect(fitnessOf(cluster, 4).isOutdated).toBe(true);
});

test('a broker registers again after a late registration of its previous process', async () => {
  const cluster = await start([1, 2, 3]);
  const registered = () => cluster.metadata.image.brokers.get(3)!;
  const previous = registered();
  cluster.wipe(3);
  await cluster.until(cluster.launch(3));
  const { incarnation } = registered();
  for (const late of [previous, { ...registered(), rack: 'previous' }]) {
    await cluster.pass(1_000);
    const result = new Promise((resolve) => (cluster.metadata as BrokerMetadata).register(late, resolve));
    expect(await cluster.until(result)).toMatchObject({ refused: null });
    await cluster.pass(1_000);
    expect(registered()).toMatchObject({ incarnation, rack: null });
  }
  expect(await cluster.until(cluster.broker(3).replicasBehind())).toEqual([]);
});

test('brokers stay fit while the whole cluster has no controller', async () => {
  const cluster = await start([3, 4, 5], {}, [1, 2, 3, 4, 5]);
  cluster.crash(1);
  cluster.crash(2);
  await cluster.pass(12_000);
  expect(reasons(cluster)).toEqual([null, null, null]);
  expect(cluster.leaders).toEqual([3]);
  expect(await cluster.write('second')).toBe('NONE');
});

test('a fit leader that reaches no majority of working disks hands over', async () => {
  const cluster = await start([5, 4, 3, 2, 1], {}, [1, 2, 3, 4, 5]);
  cluster.cut(5, [2, 3]);
  await breakDisks(cluster, 'disk-stalled', 4);
  expect(await cluster.write('third')).toBe('NONE');
});

test.each([
  ['leader', 1],
  ['follower', 3],
])(
  'a %s with a stalled disk keeps little more than queued.request.bytes in memory',
  async (_role, nodeId) => {
    const cluster = await start([1, 2, 3], { 'queued.request.bytes': String(1 << 20) });
    const { faults } = cluster.node(nodeId).machine.disk;
    await cluster.pass(100);
    faults.isStalled = true;
    for (let count = 0; count < 12; count++) await cluster.write('x'.repeat(400_000));
    // The first record, three that reach the limit, and at most two more around the change of leader.
    expect(cluster.replicaOn(nodeId)!.endOffset).toBeLessThanOrEqual(6);
    expect(cluster.replicaOn(2)!.endOffset).toBeGreaterThan(6);
    faults.isStalled = false;
    await cluster.eventually(() => cluster.replicaOn(nodeId)!.endOffset === cluster.replicaOn(2)!.endOffset);
  },
);
