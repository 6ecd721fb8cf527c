// The shared paths for sending, fetching and looking up offsets, with responses that a healthy broker rarely gives.
import { ErrorCode } from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { planTrim } from '../../../src/client/admin/trim';
import { Cluster } from '../../../src/client/cluster';
import { fetchPartition } from '../../../src/client/consume/fetch-batches';
import { Reader } from '../../../src/client/consume/reader';
import { sendBatch } from '../../../src/client/produce/send-batch';
import { firstRecordFinder, measureLags } from '../../../src/client/status/unread';
import { type Script, scriptedBroker } from '../../support/scripted-broker';

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});

const at = { topic: 't', partition: 0 };
const records = buildBatch({ records: [{ key: null, value: null, timestamp: 0 }] });

/** Topic `t` has three partitions, and the last has no leader. */
async function clusterWith(scripts: Readonly<Record<number, Script>>): Promise<Cluster> {
  const node = { nodeId: 1, host: '127.0.0.1', port: 0 };
  const partitions = [1, 1, -1].map((leaderId, partitionIndex) => ({
    errorCode: 0,
    partitionIndex,
    leaderId,
    replicaNodes: [1],
    isrNodes: [1],
    offlineReplicas: [],
  }));
  const metadata = {
    brokers: [node],
    clusterId: 'c',
    controllerId: 1,
    topics: [{ name: 't', errorCode: 0, partitions }],
  };
  const broker = await scriptedBroker({ 3: () => metadata, ...scripts });
  node.port = broker.port;
  const cluster = new Cluster({ bootstrap: [node], clientId: 'test', timeoutMs: 10_000 });
  open.push(cluster, broker);
  return cluster;
}

const fetched = (errorCode: number, throttleTimeMs = 0, batches: Buffer | null = null) => ({
  throttleTimeMs,
  errorCode: 0,
  responses: [
    {
      topic: 't',
      partitions: [
        {
          partitionIndex: 0,
          errorCode,
          highWatermark: 1,
          lastStableOffset: 1,
          abortedTransactions: null,
          records: batches,
        },
      ],
    },
  ],
});

test('a batch is retried while another partition has no leader, and a missing partition is an error', async () => {
  const codes = [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.NONE];
  const cluster = await clusterWith({
    0: () => ({
      responses: [
        {
          name: 't',
          partitionResponses: [{ index: 0, errorCode: codes.shift(), baseOffset: 7, recordErrors: [] }],
        },
      ],
    }),
  });
  expect(await sendBatch(cluster, { ...at, records })).toMatchObject({
    errorCode: 0,
    baseOffset: 7,
    isRetry: true,
  });
  await expect(sendBatch(cluster, { ...at, partition: 3, records })).rejects.toThrow(
    'UNKNOWN_TOPIC_OR_PARTITION',
  );
});

test.each([
  ['without partitions', { ...fetched(0, 1), responses: [] }, 'throttled'],
  ['without records', fetched(0, 1), 'throttled'],
  ['with records', fetched(0, 1, records), expect.objectContaining({ records })],
])('a throttled response %s is not taken for the end of the log', async (_, response, expected) => {
  const connection = await (await clusterWith({ 1: () => response })).any();
  const options = { isCommittedOnly: false, waitMs: 0, sizeBytesMax: 1 };
  expect(await fetchPartition(connection, { ...at, offset: 0 }, options)).toEqual(expected);
});

test.each(['OFFSET_NOT_AVAILABLE', 'REPLICA_NOT_AVAILABLE'] as const)(
  'a reader continues after %s',
  async (name) => {
    const responses = [fetched(ErrorCode[name]), fetched(0, 0, records)];
    const cluster = await clusterWith({ 1: () => responses.shift() });
    const reader = new Reader(cluster, [{ ...at, offset: 0, endOffset: null }], {
      isolation: 'read_committed',
      waitMs: 0,
    });
    expect([await reader.poll(), await reader.poll()]).toMatchObject([[], [{ offset: 0 }]]);
  },
);

test.each([
  ['denied', fetched(ErrorCode.TOPIC_AUTHORIZATION_FAILED)],
  ['throttled', fetched(0, 1)],
  ['disconnected', 'close'],
])('after one fetch is %s, each lag is the distance to the end', async (_, response) => {
  const respond = jest.fn(() => response);
  const logs = [0, 1].map((partition) => ({
    topic: 't',
    partition,
    startOffset: 0,
    endOffset: 1,
    offset: 0,
  }));
  const lags = await measureLags(logs, logs, firstRecordFinder(await clusterWith({ 1: respond })));
  expect([...lags.values()]).toMatchObject([{ lag: 1 }, { lag: 1 }]);
  expect(respond).toHaveBeenCalledTimes(1);
});

test('a trim keeps a record that arrives just after its time was looked up', async () => {
  let endOffset = 5;
  const cluster = await clusterWith({
    2: ({ topics }: { topics: { partitions: { timestamp: number }[] }[] }) => {
      const timestamp = Number(topics[0]!.partitions[0]!.timestamp);
      if (timestamp >= 0) endOffset++;
      const offset = timestamp >= 0 ? -1 : timestamp === -1 ? endOffset : 0;
      return { topics: [{ name: 't', partitions: [{ partitionIndex: 0, errorCode: 0, offset }] }] };
    },
  });
  const topic = (await cluster.describe(['t'])).topics[0]!;
  expect(await planTrim(cluster, topic, { kind: 'time', timestampMs: 1 }, [0])).toMatchObject([
    { startOffset: 5 },
  ]);
});
