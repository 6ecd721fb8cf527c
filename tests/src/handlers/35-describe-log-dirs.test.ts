import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
} from '../../../protocol';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', { partitions: 2 });
  await createTopic(broker, 'u');
});

function describe(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[] | null,
  version = 5,
) {
  return broker.request(DescribeLogDirsRequest, DescribeLogDirsResponse, version, {
    topics:
      topics === null
        ? null
        : topics.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })),
  });
}

test('every version returns the directory and the sizes of the requested partitions', async () => {
  const records = batch(['a', 'b']);
  await produceTo(broker, 't', records);
  broker.machine.disk.faults.spaceSizeBytes = 1_000_000_000;
  for (const version of servedVersions(35)) {
    const { errorCode, results } = await describe([{ topic: 't', partitions: [0, 1] }], version);
    const size = { offsetLag: 0, isFutureKey: false };
    expect(errorCode).toBe(0);
    expect(results).toEqual([
      {
        errorCode: 0,
        logDir: '/simulated',
        topics: [
          {
            name: 't',
            partitions: [
              { partitionIndex: 0, partitionSize: records.length, ...size },
              { partitionIndex: 1, partitionSize: 0, ...size },
            ],
          },
        ],
        totalBytes: version < 4 ? -1 : 1_000_000_000,
        usableBytes: version < 4 ? -1 : 1_000_000_000 - broker.machine.disk.usedSizeBytes(),
        isCordoned: false,
      },
    ]);
  }
});

test('null requests all partitions; unknown and repeated ones are left out', async () => {
  const names = async (topics: Parameters<typeof describe>[0]): Promise<string[]> =>
    (await describe(topics)).results[0]!.topics.map(
      ({ name, partitions }) => `${name}:${partitions.map(({ partitionIndex }) => partitionIndex).join()}`,
    );
  expect(await names(null)).toEqual(['t:0,1', 'u:0']);
  expect(await names([])).toEqual([]);
  expect(await names([{ topic: 't', partitions: [] }])).toEqual([]);
  expect(
    await names([
      { topic: 't', partitions: [1, 9, 1] },
      { topic: 'nope', partitions: [0] },
      { topic: 't', partitions: [1, 0] },
    ]),
  ).toEqual(['t:1,0']);
});

test('a volume of unknown size has -1', async () => {
  expect((await describe([])).results[0]).toMatchObject({ totalBytes: -1, usableBytes: -1 });
});

test('a segment without records counts until the next retention check, although its file remains longer', async () => {
  const records = batch(['a', 'b']);
  await produceTo(broker, 'u', records);
  const size = async () =>
    (await describe([{ topic: 'u', partitions: [0] }])).results[0]!.topics[0]!.partitions[0]!.partitionSize;
  const topics = [{ name: 'u', partitions: [{ partitionIndex: 0, offset: 2 }] }];
  await broker.request(DeleteRecordsRequest, DeleteRecordsResponse, 2, { topics, timeoutMs: 1_000 });
  expect(await size()).toBe(records.length);
  await elapse(broker.world, 31_000);
  expect(await size()).toBe(0);
});
