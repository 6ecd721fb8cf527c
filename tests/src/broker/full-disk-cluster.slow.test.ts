import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
  zeroUuid,
} from '../../../protocol';
import { ClusterWorld } from '../../support/cluster-world';
import { batch } from '../../support/topics';

const VOLUME_SIZE_BYTES = 10_000_000;
const value = Buffer.alloc(90_000, 'v');
const BROKERS = [1, 2, 3];

let cluster: ClusterWorld;
beforeEach(async () => {
  cluster = new ClusterWorld();
  for (const nodeId of BROKERS) setVolume(nodeId, VOLUME_SIZE_BYTES);
  await cluster.start();
  for (const name of ['t', 'other']) expect(await create(name)).toBe('NONE');
});

function setVolume(nodeId: number, sizeBytes: number): void {
  cluster.node(nodeId).machine.disk.faults.spaceSizeBytes = sizeBytes;
}

const usedBytes = (nodeId: number): number => cluster.node(nodeId).machine.disk.usedSizeBytes();

function freeableBytes(nodeId: number): number {
  const files = cluster.node(nodeId).machine.disk.files();
  const permanent = files.filter(([path]) => /^(?:journal-|reserve)/.test(path));
  return permanent.reduce((sizeBytes, [, file]) => sizeBytes - file.sizeBytes, usedBytes(nodeId));
}

/** Next offset after the last record that the broker has. */
function endOf(nodeId: number, name: string): number {
  const { metadata, partitions } = cluster.broker(nodeId).services;
  const { id } = metadata.image.topicsByName.get(name)!;
  return partitions.get(id, 0)!.endOffset;
}

async function create(name: string): Promise<string> {
  const assignments = [{ partitionIndex: 0, brokerIds: BROKERS }];
  const { topics } = await cluster.request(1, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
    timeoutMs: 30_000,
  });
  return errorName(topics[0]!.errorCode);
}

async function leaderOf(name: string): Promise<number> {
  for (let count = 0; ; count++) {
    expect(count).toBeLessThan(100);
    const via = cluster.running[0]!.nodeId;
    const { topics } = await cluster.request(via, MetadataRequest, MetadataResponse, 9, {
      topics: [{ name }],
      allowAutoTopicCreation: false,
    });
    const { leaderId } = topics[0]!.partitions[0]!;
    if (leaderId >= 0) return leaderId;
    await cluster.pass(100);
  }
}

async function produce(name: string): Promise<string> {
  const { responses } = await cluster.request(await leaderOf(name), ProduceRequest, ProduceResponse, 9, {
    acks: -1,
    timeoutMs: 5_000,
    topicData: [{ name, partitionData: [{ index: 0, records: batch([{ value }]) }] }],
  });
  return errorName(responses[0]!.partitionResponses[0]!.errorCode);
}

/** Writes until no broker takes a record any more; returns the number of records. */
async function fill(name: string): Promise<number> {
  for (let count = 0, refusals = 0; ;) {
    const response = await produce(name);
    if (response === 'NONE') count++;
    else if (++refusals > 2) return count;
    else await cluster.pass(1000);
  }
}

async function deleteTopic(name: string): Promise<string> {
  const { responses } = await cluster.request(2, DeleteTopicsRequest, DeleteTopicsResponse, 6, {
    topics: [{ name, topicId: zeroUuid }],
    timeoutMs: 5_000,
  });
  return errorName(responses[0]!.errorCode);
}

async function deleteRecords(name: string): Promise<string> {
  const response = await cluster.request(
    await leaderOf(name),
    DeleteRecordsRequest,
    DeleteRecordsResponse,
    2,
    {
      topics: [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }],
      timeoutMs: 5_000,
    },
  );
  return errorName(response.topics[0]!.partitions[0]!.errorCode);
}

async function setRetention(name: string, value: string | null): Promise<string> {
  const configs = [{ name: 'retention.ms', configOperation: value === null ? 1 : 0, value }];
  const { responses } = await cluster.request(
    3,
    IncrementalAlterConfigsRequest,
    IncrementalAlterConfigsResponse,
    1,
    {
      resources: [{ resourceType: 2, resourceName: name, configs }],
      validateOnly: false,
    },
  );
  return errorName(responses[0]!.errorCode);
}

test('on full disks whatever frees space does so on all brokers, time after time', async () => {
  const ways = [() => deleteRecords('t'), () => setRetention('t', '1'), () => deleteTopic('t')];
  for (const makeRoom of ways) {
    const sizeBytes = (await fill('t')) * value.length;
    expect(sizeBytes).toBeGreaterThan(VOLUME_SIZE_BYTES / 4);
    // A disk whose journal has one more file is full some records earlier.
    expect(Math.min(...BROKERS.map(freeableBytes))).toBeGreaterThan(sizeBytes * 0.7);
    expect(await makeRoom()).toBe('NONE');
    await cluster.pass(3_000);
    expect(Math.max(...BROKERS.map(freeableBytes))).toBeLessThan(sizeBytes * 0.1);
    expect(await produce('other')).toBe('NONE');
    if (makeRoom === ways[1]) expect(await setRetention('t', null)).toBe('NONE');
  }
});

test.each([
  [3, 1, 1],
  [1, 1.2, 3],
  [1.1, 1, 1.2],
])('records can be deleted when volumes of the relative sizes %d, %d and %d fill up', async (...sizes) => {
  for (const nodeId of BROKERS) setVolume(nodeId, sizes[nodeId - 1]! * VOLUME_SIZE_BYTES);
  await fill('t');
  expect(await produce('t')).toBe('KAFKA_STORAGE_ERROR');
  expect(await deleteRecords('t')).toBe('NONE');
  await cluster.untilTrue(() =>
    BROKERS.every((id) =>
      BROKERS.every((other) => cluster.broker(id).services.fitness.reasonOf(other) === null),
    ),
  );
  expect(await produce('t')).toBe('NONE');
});

test('retention frees the disk of a follower that has fallen far behind', async () => {
  for (const nodeId of [1, 2]) setVolume(nodeId, 3 * VOLUME_SIZE_BYTES);
  for (let count = 0; count < 120; count++) if ((await produce('t')) !== 'NONE') await cluster.pass(1_000);
  expect(cluster.broker(3).services.fitness.reason).toBe('disk-full');
  expect(await setRetention('t', '1')).toBe('NONE');
  await cluster.untilTrue(
    () => endOf(3, 't') === endOf(1, 't') && cluster.broker(3).services.fitness.reason === null,
  );
  expect(usedBytes(3)).toBeLessThan(0.6 * VOLUME_SIZE_BYTES);
});

test('while one disk is full the others take records, and give them to it when it has space again', async () => {
  const leaderId = await leaderOf('t');
  for (const nodeId of BROKERS) if (nodeId !== leaderId) setVolume(nodeId, 3 * VOLUME_SIZE_BYTES);
  const count = await fill('t');
  expect(count * value.length).toBeGreaterThan(2 * VOLUME_SIZE_BYTES);
  for (const nodeId of BROKERS) setVolume(nodeId, 4 * VOLUME_SIZE_BYTES);
  await cluster.pass(5_000);
  const ends = BROKERS.map((nodeId) => endOf(nodeId, 't'));
  // A record may be kept although the client heard of an error.
  expect(ends[0]).toBeGreaterThanOrEqual(count);
  expect(ends).toEqual(Array(3).fill(ends[0]));
});

test('brokers with full disks stop in order, and serve their records after the next start', async () => {
  await fill('t');
  for (const nodeId of BROKERS) await cluster.stop(nodeId);
  await cluster.start();
  expect(await leaderOf('t')).toBeGreaterThan(0);
  expect(await deleteTopic('t')).toBe('NONE');
  await cluster.pass(3_000);
  expect(await produce('other')).toBe('NONE');
});
