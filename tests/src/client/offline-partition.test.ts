import { ErrorCode, type ProduceRequest, type ValueOf, zeroUuid } from '../../../protocol';
import { Cluster } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { Producer } from '../../../src/client/produce/producer';
import { scriptedBroker } from '../../support/scripted-broker';
import { closeLogs, record, serveLogs } from './scripted-logs';

type State = 'led' | 'electing' | 'offline';

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
  await closeLogs();
});

/** An election ends after the first Metadata request. */
async function startProducer(states: State[], partition: number | null = null): Promise<Producer> {
  const node = { nodeId: 1, host: '127.0.0.1', port: 0 };
  let requests = 0;
  const broker = await scriptedBroker({
    0: ({ topicData }: ValueOf<typeof ProduceRequest>) => {
      const { index } = topicData[0]!.partitionData[0]!;
      return { responses: [{ name: 't', partitionResponses: [{ index, errorCode: 0, baseOffset: 0 }] }] };
    },
    3: () => {
      const isFirst = requests++ === 0;
      const partitions = states.map((state, partitionIndex) => ({
        errorCode: 0,
        partitionIndex,
        leaderId: state === 'offline' || (state === 'electing' && isFirst) ? -1 : 1,
        replicaNodes: [state === 'offline' ? 2 : 1],
        isrNodes: [],
        offlineReplicas: state === 'offline' ? [2] : [],
      }));
      return { brokers: [node], topics: [{ name: 't', topicId: zeroUuid, errorCode: 0, partitions }] };
    },
  });
  node.port = broker.port;
  const cluster = new Cluster({ bootstrap: [node], clientId: 'test', timeoutMs: 10_000 });
  open.push(cluster, broker);
  const options = { topic: 't', acks: 1, compression: 0, partition, allowAutoTopicCreation: false } as const;
  const producer = new Producer(cluster, options);
  await producer.start();
  return producer;
}

async function placement(producer: Producer): Promise<number[]> {
  const partitions: number[] = [];
  while (partitions.length < 6) partitions.push((await producer.write([record(1, null)]))[0]!.partition);
  return partitions;
}

test.each<[State[], number | null, number[]]>([
  [['led', 'led', 'led'], null, [0, 1, 2, 0, 1, 2]],
  [['electing', 'led', 'electing'], null, [0, 1, 2, 0, 1, 2]],
  [['offline', 'led', 'led'], null, [1, 2, 1, 2, 1, 2]],
  [['offline', 'led', 'led'], 1, [1, 1, 1, 1, 1, 1]],
])('with the partitions %j and the choice %j, keyless records go to %j', async (states, chosen, expected) => {
  expect(await placement(await startProducer(states, chosen))).toEqual(expected);
});

test('keyless records go to a partition again when it has returned', async () => {
  const states: State[] = ['offline', 'led', 'led'];
  const producer = await startProducer(states);
  states[0] = 'led';
  expect(await placement(producer)).toEqual([0, 1, 2, 0, 1, 2]);
});

test('a reader checks an offset that is out of range without the leaders of other partitions', async () => {
  const errors = { 'Fetch t': ErrorCode.OFFSET_OUT_OF_RANGE };
  const { cluster } = await serveLogs({ t: [null, [1]] }, { errors });
  const position = { topic: 't', partition: 1, offset: 0, endOffset: null };
  const reader = new Reader(cluster, [position], { isolation: 'read_uncommitted', waitMs: 0 });
  await expect(reader.poll()).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});
