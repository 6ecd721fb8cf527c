import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  errorName,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../../protocol';
import type { Connection } from '../../../../src/server/connection';
import { committedOffsets, Member } from '../../../support/groups';
import type { SimulatedBroker } from '../../../support/simulated-broker';
import { joiningStreams } from '../../../support/streams-members';
import { createTopic } from '../../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../../support/transactions';
import { owning } from './subscriptions';

describe('the requests of a forgotten member', () => {
  let broker: SimulatedBroker;
  beforeEach(async () => {
    broker = await startTransactionBroker();
    await createTopic(broker, 't');
    for (const connection of broker.broker.services.counters.connections)
      (connection as Connection).info.wasEvictedByTest = true;
  });

  async function commit(generationIdOrMemberEpoch: number, memberId = '', name = 't'): Promise<string> {
    const { topics } = await broker.request(OffsetCommitRequest, OffsetCommitResponse, 9, {
      groupId: 'g',
      memberId,
      generationIdOrMemberEpoch,
      topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }],
    });
    return errorName(topics[0]!.partitions[0]!.errorCode);
  }

  const join = (memberId: string) =>
    broker.request(JoinGroupRequest, JoinGroupResponse, 5, {
      groupId: 'g',
      memberId,
      groupInstanceId: null,
      protocolType: 'consumer',
      protocols: [{ name: 'range', ...owning('t') }],
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
    });

  const streamsHeartbeat = (memberEpoch: number) =>
    broker.request(StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, 0, {
      groupId: 'g',
      memberId: 'm',
      endpointInformationEpoch: 0,
      ...(memberEpoch === 0 ? joiningStreams('t', 'g') : {}),
      memberEpoch,
    });

  test('it cannot commit without a generation until it has joined again', async () => {
    expect([await commit(0, 'old'), await commit(-1)]).toEqual(['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID']);
    expect(await commit(-1, '', 'missing')).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    const { memberId } = await join((await join('')).memberId);
    await broker.request(LeaveGroupRequest, LeaveGroupResponse, 1, { groupId: 'g', memberId });
    expect(await commit(-1)).toBe('NONE');
  });

  test('a commit with a generation is left to the coordinator', async () => {
    const member = await (await Member.connect(broker, 'g')).alone();
    await commit(1, 'old');
    expect([await commit(0, member.memberId), await commit(1, member.memberId)]).toEqual([
      'ILLEGAL_GENERATION',
      'NONE',
    ]);
  });

  test('a commit without a generation that a group rejects does not make it a former member', async () => {
    const { memberId } = await (await Member.connect(broker, 'g')).alone();
    expect(await commit(-1)).toBe('UNKNOWN_MEMBER_ID');
    await broker.request(LeaveGroupRequest, LeaveGroupResponse, 1, { groupId: 'g', memberId });
    expect(await commit(-1)).toBe('NONE');
  });

  test.each([
    [0, 'UNKNOWN_MEMBER_ID'],
    [-1, 'NONE'],
  ])(
    'after a rejected transactional commit with generation %d, a commit without one gets %s',
    async (generationId, expected) => {
      const { memberId } = await (await Member.connect(broker, 'g')).alone();
      const writer = new TransactionalWriter(broker, 'id');
      await writer.init();
      const { topics } = await broker.request(TxnOffsetCommitRequest, TxnOffsetCommitResponse, 5, {
        transactionalId: writer.transactionalId,
        producerId: writer.producerId,
        producerEpoch: writer.producerEpoch,
        groupId: 'g',
        generationIdOrMemberEpoch: generationId,
        memberId: 'old',
        topics: [
          { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] },
        ],
      });
      await broker.request(LeaveGroupRequest, LeaveGroupResponse, 1, { groupId: 'g', memberId });
      expect([errorName(topics[0]!.partitions[0]!.errorCode), await commit(-1)]).toEqual([
        'UNKNOWN_MEMBER_ID',
        expected,
      ]);
    },
  );

  test('a join that still claims partitions is rejected once more', async () => {
    expect(
      [await join('old'), await join(''), await join('')].map(({ errorCode }) => errorName(errorCode)),
    ).toEqual(['UNKNOWN_MEMBER_ID', 'REBALANCE_IN_PROGRESS', 'MEMBER_ID_REQUIRED']);
  });

  test('after a rejected commit, Kafka Streams must retry a heartbeat, but may join', async () => {
    await commit(1, 'm');
    expect(
      [await streamsHeartbeat(1), await streamsHeartbeat(0)].map(({ errorCode }) => errorName(errorCode)),
    ).toEqual(['COORDINATOR_LOAD_IN_PROGRESS', 'NONE']);
  });

  describe('after it has joined again', () => {
    /** Commits offset 5 of `t` with that epoch, and offset 6 of `u`, by default without one. */
    async function commitAsStream(
      committedLeaderEpoch: number,
      error = 'NONE',
      epochOfU = -1,
    ): Promise<string[]> {
      const position = { partitionIndex: 0, committedMetadata: '' };
      const { topics } = await broker.request(OffsetCommitRequest, OffsetCommitResponse, 9, {
        groupId: 'g',
        memberId: 'm',
        generationIdOrMemberEpoch: memberEpoch,
        topics: [
          { name: 't', partitions: [{ ...position, committedOffset: 5, committedLeaderEpoch }] },
          { name: 'u', partitions: [{ ...position, committedOffset: 6, committedLeaderEpoch: epochOfU }] },
        ],
      });
      const codes = topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [name, errorName(one.errorCode)]),
      );
      expect(Object.fromEntries(codes)).toEqual({ t: error, u: error });
      // This also reads the offsets, so a commit that is to be repeated must not get here.
      return error === 'NONE' ? committedOffsets(broker, 'g') : [];
    }
    let memberEpoch: number;
    let leaderEpoch: number;

    async function rejoin(isRejected: boolean): Promise<void> {
      await createTopic(broker, 'u');
      const { metadata } = broker.broker.services;
      ({ leaderEpoch } = metadata.leadership(metadata.image.topicsByName.get('t')!.id, 0));
      expect(leaderEpoch).toBeGreaterThan(0);
      if (isRejected) await commit(1, 'old');
      ({ memberEpoch } = await streamsHeartbeat(0));
    }

    test('a position of an earlier leader epoch is stored only once it has read the offsets', async () => {
      await rejoin(true);
      expect(await commitAsStream(leaderEpoch - 1)).toEqual(['u-0: 6']);
      expect(await commitAsStream(leaderEpoch - 1)).toEqual(['t-0: 5', 'u-0: 6']);
    });

    test.each([
      ['platformatic-kafka', ['u-0: 6']],
      ['apache-kafka-java', ['t-0: 5', 'u-0: 6']],
      ['librdkafka', ['t-0: 5', 'u-0: 6']],
    ])('if %s seeks to old records without reading the offsets, it stores %j', async (name, expected) => {
      const software = { clientSoftwareName: name, clientSoftwareVersion: '1' };
      await broker.request(ApiVersionsRequest, ApiVersionsResponse, 3, software);
      await rejoin(true);
      expect(await commitAsStream(leaderEpoch - 1)).toEqual(expected);
    });

    test('a position of the present leader epoch is postponed once, and then stored', async () => {
      await rejoin(true);
      await commitAsStream(leaderEpoch, 'COORDINATOR_LOAD_IN_PROGRESS');
      expect(await commitAsStream(leaderEpoch)).toEqual(['t-0: 5', 'u-0: 6']);
    });

    test('it reads the restored offsets while a commit is postponed', async () => {
      await rejoin(true);
      await commitAsStream(leaderEpoch, 'COORDINATOR_LOAD_IN_PROGRESS');
      expect(await committedOffsets(broker, 'g')).toEqual([]);
      expect(await commitAsStream(leaderEpoch)).toEqual(['t-0: 5', 'u-0: 6']);
    });

    test('beside an old position, one of the present leader epoch is stored at once', async () => {
      await rejoin(true);
      expect(await commitAsStream(leaderEpoch - 1, 'NONE', leaderEpoch)).toEqual(['u-0: 6']);
    });

    test('nothing is postponed for a client that names no leader epoch', async () => {
      await rejoin(true);
      expect(await commitAsStream(-1)).toEqual(['t-0: 5', 'u-0: 6']);
    });

    test('nothing is postponed once it has read the offsets', async () => {
      await rejoin(true);
      await committedOffsets(broker, 'g');
      expect(await commitAsStream(leaderEpoch)).toEqual(['t-0: 5', 'u-0: 6']);
    });

    test('a member that was never rejected may commit any position', async () => {
      await rejoin(false);
      expect(await commitAsStream(leaderEpoch - 1)).toEqual(['t-0: 5', 'u-0: 6']);
    });
  });

  test('it can fetch offsets with its old member id', async () => {
    await streamsHeartbeat(0);
    const { groups } = await broker.request(OffsetFetchRequest, OffsetFetchResponse, 9, {
      groups: [{ groupId: 'g', memberId: 'old', memberEpoch: 7, topics: null }],
    });
    expect(errorName(groups[0]!.errorCode)).toBe('NONE');
  });
});
