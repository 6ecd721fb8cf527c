// End offsets and consumer lag, against a scripted broker.

import { ErrorCode } from '../../../../protocol';
import { partitionLags, partitionLagsFromStart } from '../../../../src/client/admin/lag';
import { earliestTimestamp } from '../../../../src/client/admin/offsets';
import { Cluster } from '../../../../src/client/cluster';
import { describeGroupLag } from '../../../../src/client/status/group-lag';
import { type Script, scriptedBroker } from '../../../support/scripted-broker';

const open: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});

const START_OFFSET = 3;
const END_OFFSET = 10;
/** Partition leaders by topic. */
const leaders: Readonly<Record<string, readonly number[]>> = { t: [1, 1, 1], offline: [-1] };

interface ListOffsets {
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly timestamp: number }[];
  }[];
}

async function clusterWith(scripts: Readonly<Record<number, Script>> = {}): Promise<Cluster> {
  const node = { nodeId: 1, host: '127.0.0.1', port: 0 };
  const broker = await scriptedBroker({
    2: ({ topics }: ListOffsets) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          errorCode: 0,
          offset: Number(timestamp) === earliestTimestamp ? START_OFFSET : END_OFFSET,
        })),
      })),
    }),
    3: ({ topics }: { readonly topics: readonly { readonly name: string }[] }) => ({
      brokers: [node],
      clusterId: 'c',
      controllerId: 1,
      topics: topics.map(({ name }) => ({
        name,
        errorCode: name in leaders ? 0 : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        partitions: (leaders[name] ?? []).map((leaderId, partitionIndex) => ({
          errorCode: 0,
          partitionIndex,
          leaderId,
          replicaNodes: [1],
          isrNodes: [1],
          offlineReplicas: [],
        })),
      })),
    }),
    10: () => ({
      errorCode: 0,
      errorMessage: null,
      ...node,
      coordinators: [{ key: 'g', ...node, errorCode: 0, errorMessage: null }],
    }),
    ...scripts,
  });
  node.port = broker.port;
  const cluster = new Cluster({ bootstrap: [node], clientId: 'test', timeoutMs: 10_000 });
  open.push(cluster, broker);
  return cluster;
}

const committed = (topic: string, offset: number, leaderEpoch = -1) => [
  { topic, partition: 0, offset, leaderEpoch, metadata: null },
];

describe('partitionLags', () => {
  test.each([
    { name: 'the distance to the end offset', topic: 't', offset: 4, endOffset: 10, lag: 6 },
    { name: 'a negative lag beyond the end', topic: 't', offset: 12, endOffset: 10, lag: -2 },
    { name: 'no lag without a committed offset', topic: 't', offset: null, endOffset: 10, lag: null },
    { name: 'no lag for a deleted topic', topic: 'deleted', offset: 4, endOffset: null, lag: null },
    { name: 'no lag without a leader', topic: 'offline', offset: 4, endOffset: null, lag: null },
  ])('reports $name', async ({ endOffset, lag, offset, topic }) => {
    const offsets = offset === null ? [] : committed(topic, offset);
    expect(await partitionLags(await clusterWith(), [{ topic, partition: 0 }], offsets)).toEqual([
      { topic, partition: 0, offset, leaderEpoch: null, endOffset, lag },
    ]);
  });

  test('asks again if a new leader does not know the end offset yet', async () => {
    const errors = [ErrorCode.OFFSET_NOT_AVAILABLE];
    const partition = () => ({ partitionIndex: 0, errorCode: errors.pop() ?? 0, offset: END_OFFSET });
    const cluster = await clusterWith({ 2: () => ({ topics: [{ name: 't', partitions: [partition()] }] }) });
    const offsets = committed('t', 4);
    expect(await partitionLags(cluster, offsets, offsets)).toMatchObject([{ lag: 6 }]);
  });
});

describe('partitionLagsFromStart', () => {
  test('counts from the log start offset where nothing is committed, and keeps the order', async () => {
    const partitions = [1, 0].map((partition) => ({ topic: 't', partition }));
    expect(await partitionLagsFromStart(await clusterWith(), partitions, committed('t', 8, 5))).toEqual([
      { topic: 't', partition: 1, offset: null, leaderEpoch: null, endOffset: 10, lag: 7 },
      { topic: 't', partition: 0, offset: 8, leaderEpoch: 5, endOffset: 10, lag: 2 },
    ]);
  });

  test('rejects a partition that does not exist', async () => {
    const lags = partitionLagsFromStart(await clusterWith(), [{ topic: 't', partition: 7 }], []);
    await expect(lags).rejects.toThrow('The partitions "t-7" do not exist');
  });
});

describe('describeGroupLag', () => {
  const topicId = '00000000-0000-0000-0000-000000000001';
  const member = (memberId: string, partitions: readonly number[]) => {
    const assignment = { topicPartitions: [{ topicId, topicName: 't', partitions }] };
    const client = { clientId: 'c', clientHost: '/127.0.0.1', subscribedTopicNames: ['t'] };
    return { memberId, memberEpoch: 1, ...client, assignment, targetAssignment: assignment };
  };
  const described = (errorCode: number, members: readonly object[]) => () => {
    const epochs = { groupEpoch: 1, assignmentEpoch: 1 };
    return {
      groups: [{ errorCode, groupId: 'g', groupState: 'Stable', ...epochs, assignorName: 'a', members }],
    };
  };
  /** OffsetFetch response from pairs of partition and offset. */
  const fetched = (offsets: readonly (readonly [number, number])[]) => () => {
    const partitions = offsets.map(([partitionIndex, committedOffset]) => {
      return { partitionIndex, committedOffset, metadata: '', errorCode: 0 };
    });
    return { groups: [{ groupId: 'g', errorCode: 0, topics: [{ name: 't', partitions }] }] };
  };
  const notDescribed = () => {
    const protocol = { protocolType: '', protocolData: '' };
    return {
      groups: [
        { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, groupId: 'g', groupState: '', ...protocol, members: [] },
      ],
    };
  };

  test('covers committed and assigned partitions in order, and never reports a negative lag', async () => {
    const cluster = await clusterWith({
      9: fetched([
        [2, 12],
        [1, 4],
      ]),
      69: described(0, [member('m', [1, 0])]),
    });
    expect(await describeGroupLag(cluster, 'g')).toMatchObject({
      state: 'Stable',
      assignor: 'a',
      totalLag: 6,
      partitions: [
        { partition: 0, offset: null, lag: null, members: [{ memberId: 'm' }] },
        { partition: 1, offset: 4, lag: 6, members: [{ memberId: 'm' }] },
        { partition: 2, offset: 12, lag: 0, members: [] },
      ],
    });
  });

  test('takes the lag of a share group from the broker, and lists all members of a partition', async () => {
    const partitions = [{ partitionIndex: 0, startOffset: 4, leaderEpoch: 0, lag: 2, errorCode: 0 }];
    const cluster = await clusterWith({
      77: described(0, [member('m', [0]), member('n', [0])]),
      90: () => ({
        groups: [{ groupId: 'g', errorCode: 0, topics: [{ topicName: 't', topicId, partitions }] }],
      }),
    });
    expect((await describeGroupLag(cluster, 'g')).partitions).toMatchObject([
      { offset: 4, endOffset: 10, lag: 2, members: [{ memberId: 'm' }, { memberId: 'n' }] },
    ]);
  });

  test('describes a classic group on a broker whose consumer protocol is not enabled', async () => {
    const group = { errorCode: 0, groupId: 'g', groupState: 'Empty', protocolType: '', protocolData: '' };
    const cluster = await clusterWith({
      9: fetched([[0, 9]]),
      15: () => ({ groups: [{ ...group, members: [] }] }),
      69: described(ErrorCode.UNSUPPORTED_VERSION, []),
    });
    expect(await describeGroupLag(cluster, 'g')).toMatchObject({ state: 'Empty', totalLag: 1 });
  });

  test('takes the state from ListGroups if the group cannot be described', async () => {
    const groups = [{ groupId: 'g', protocolType: 'x', groupState: 'Empty', groupType: 'future' }];
    const cluster = await clusterWith({
      9: fetched([[0, 9]]),
      15: notDescribed,
      16: () => ({ errorCode: 0, groups }),
    });
    expect(await describeGroupLag(cluster, 'g')).toMatchObject({ state: 'Empty', members: [], totalLag: 1 });
  });

  test('rejects a group that is not listed and has no offsets', async () => {
    const cluster = await clusterWith({
      9: fetched([]),
      15: notDescribed,
      16: () => ({ errorCode: 0, groups: [] }),
    });
    await expect(describeGroupLag(cluster, 'g')).rejects.toMatchObject({
      errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    });
  });

  test.each([
    ['a group', described(0, [])],
    ['an unknown group', described(ErrorCode.GROUP_ID_NOT_FOUND, [])],
  ])('reads %s without listing the others', async (_name, description) => {
    const list = jest.fn(() => ({ errorCode: 0, groups: [] }));
    const cluster = await clusterWith({ 9: fetched([]), 15: notDescribed, 16: list, 69: description });
    await describeGroupLag(cluster, 'g').catch((error) => expect(error.code).toBe('GROUP_ID_NOT_FOUND'));
    expect(list).not.toHaveBeenCalled();
  });
});
