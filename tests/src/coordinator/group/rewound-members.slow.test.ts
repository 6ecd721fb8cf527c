import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  encodeConsumerProtocolSubscription,
  errorName,
  HeartbeatRequest,
  HeartbeatResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../../../protocol';
import { type IdFloors, NO_FLOORS } from '../../../../src/host/id-floors';
import { clockEpoch } from '../../../../src/partition/raft/recovered';
import { commitOffsets, committedOffsets, Member, startGroupBroker } from '../../../support/groups';
import { elapse } from '../../../support/memory-client';
import { type SimulatedBroker, startOn } from '../../../support/simulated-broker';
import { joiningStreams } from '../../../support/streams-members';
import { createTopic, someTimeMs } from '../../../support/topics';

const groupId = 'g';
const config = { 'offsets.topic.num.partitions': '1', 'share.coordinator.state.topic.num.partitions': '1' };
const REWOUND: IdFloors = { ...NO_FLOORS, leaderEpoch: clockEpoch(someTimeMs), fencedLeaderEpoch: 1 };
const restoredDaysAgo = (days: number): IdFloors => ({
  ...REWOUND,
  leaderEpoch: clockEpoch(someTimeMs - days * 86_400_000),
});

interface Identity {
  readonly memberId: string;
  readonly memberEpoch: number;
}
/** Epoch 0 joins. */
type Heartbeat = (
  broker: SimulatedBroker,
  member: Identity,
) => Promise<{ errorCode: number; memberId: string | null; memberEpoch: number }>;

const classic =
  (groupInstanceId: string | null): Heartbeat =>
  async (broker, member) => {
    if (member.memberEpoch === 0) {
      const { generationId, memberId } = await (
        await Member.connect(broker, groupId, { groupInstanceId })
      ).alone();
      return { errorCode: ErrorCode.NONE, memberId, memberEpoch: generationId };
    }
    const request = { groupId, groupInstanceId, memberId: member.memberId, generationId: member.memberEpoch };
    return { ...member, ...(await broker.request(HeartbeatRequest, HeartbeatResponse, 4, request)) };
  };

const consumer =
  (instanceId: string | null): Heartbeat =>
  (broker, member) =>
    broker.request(ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, 1, {
      ...member,
      groupId,
      instanceId,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
    });

const HEARTBEATS: Readonly<Record<string, Heartbeat>> = {
  classic: classic(null),
  'static classic': classic('instance'),
  consumer: consumer(null),
  'static consumer': consumer('instance'),
  share: (broker, member) =>
    broker.request(ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, 1, {
      ...member,
      groupId,
      subscribedTopicNames: ['t'],
    }),
  streams: (broker, member) =>
    broker.request(StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, 0, {
      ...member,
      groupId,
      endpointInformationEpoch: 0,
      ...(member.memberEpoch === 0 && joiningStreams('t', groupId)),
    }),
};

async function start(): Promise<SimulatedBroker> {
  const broker = await startGroupBroker(config);
  await createTopic(broker, 't');
  return broker;
}

async function restart({ machine, world }: SimulatedBroker, idFloors?: IdFloors): Promise<SimulatedBroker> {
  machine.crash('process');
  machine.host = { ...machine.host, idFloors };
  const broker = await startOn(world, machine, config);
  await elapse(world, 1_000);
  return broker;
}

async function join(broker: SimulatedBroker, kind: string, name = 'member'): Promise<Identity> {
  const { errorCode, memberEpoch, memberId } = await HEARTBEATS[kind]!(broker, {
    memberId: name,
    memberEpoch: 0,
  });
  expect(errorName(errorCode)).toBe('NONE');
  return { memberId: memberId!, memberEpoch };
}

const heartbeat = async (broker: SimulatedBroker, kind: string, member: Identity): Promise<string> =>
  errorName((await HEARTBEATS[kind]!(broker, member)).errorCode);

async function commitAsMember(broker: SimulatedBroker, version: number): Promise<string> {
  const { topics } = await broker.request(OffsetCommitRequest, OffsetCommitResponse, version, {
    groupId,
    memberId: 'member',
    generationIdOrMemberEpoch: 5,
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 9, committedMetadata: '' }] }],
  });
  return errorName(topics[0]!.partitions[0]!.errorCode);
}

const groupsOf = ({ broker }: SimulatedBroker): string[] =>
  Array.from(broker.services.groups.views(), ({ state, type }) => `${type} ${state}`);

describe.each(Object.keys(HEARTBEATS))('a %s member', (kind) => {
  test('must join again after a rewind, and only once', async () => {
    let broker = await start();
    const old = await join(broker, kind);
    broker = await restart(broker, REWOUND);
    expect(groupsOf(broker)).toEqual([`${kind.replace('static ', '')} Empty`]);
    expect(await heartbeat(broker, kind, old)).toBe('UNKNOWN_MEMBER_ID');
    const member = await join(broker, kind);
    // A node that starts later takes a higher floor from its clock.
    broker = await restart(broker, { ...REWOUND, leaderEpoch: REWOUND.leaderEpoch + 60 });
    expect(await heartbeat(broker, kind, member)).toBe('NONE');
  });

  test('of a group that the data lacks gets no fatal error, even from a node without floors', async () => {
    const member = { memberId: 'member', memberEpoch: 5 };
    const broker = await restart(await start(), REWOUND);
    expect(await heartbeat(broker, kind, member)).toBe('UNKNOWN_MEMBER_ID');
    expect(await heartbeat(await restart(broker), kind, member)).toBe('UNKNOWN_MEMBER_ID');
  });
});

test.each(['consumer', 'share', 'streams'])(
  'the removal of all members of a %s group is stored',
  async (kind) => {
    const broker = await start();
    for (const name of ['a', 'b', 'c']) await join(broker, kind, name);
    expect(groupsOf(await restart(await restart(broker, REWOUND)))).toEqual([`${kind} Empty`]);
  },
);

test('the floors of an import, or of an earlier release, remove no member', async () => {
  const broker = await start();
  const member = await join(broker, 'consumer');
  expect(
    await heartbeat(await restart(broker, { ...REWOUND, fencedLeaderEpoch: 0 }), 'consumer', member),
  ).toBe('NONE');
});

test('a group is not served until its log accepts the removal of the members', async () => {
  let broker = await start();
  const member = await join(broker, 'consumer');
  const limitBatches = (value: string) =>
    broker.request(IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1, {
      resources: [
        {
          resourceType: 2,
          resourceName: '__consumer_offsets',
          configs: [{ name: 'max.message.bytes', value, configOperation: 0 }],
        },
      ],
      validateOnly: false,
    });
  await limitBatches('1');
  broker = await restart(broker, REWOUND);
  expect(await heartbeat(broker, 'consumer', member)).toBe('NOT_COORDINATOR');
  await limitBatches('100000');
  expect(await heartbeat(broker, 'consumer', member)).toBe('UNKNOWN_MEMBER_ID');
});

describe('offsets', () => {
  async function rewound(kind: string) {
    const broker = await start();
    await commitOffsets(broker, groupId, 't', { 0: 3 });
    const member = await join(broker, kind);
    return { broker: await restart(broker, REWOUND), member };
  }
  const commitWithoutGeneration = async (broker: SimulatedBroker, group = groupId): Promise<string> =>
    errorName((await commitOffsets(broker, group, 't', { 0: 9 }))[0]!);

  test.each(['classic', 'consumer', 'streams'])(
    'a rejected %s member cannot commit its position, but a tool can',
    async (kind) => {
      const { broker, member } = await rewound(kind);
      await heartbeat(broker, kind, member);
      expect(await commitWithoutGeneration(broker)).toBe('UNKNOWN_MEMBER_ID');
      expect(await committedOffsets(broker, groupId)).toEqual(['t-0: 3']);
      expect(await commitWithoutGeneration(broker, 'other')).toBe('NONE');
      await broker.reconnect('10.0.0.9');
      expect(await commitWithoutGeneration(broker)).toBe('NONE');
    },
  );

  test.each([
    [8, 'ILLEGAL_GENERATION'],
    [9, 'UNKNOWN_MEMBER_ID'],
  ])(
    'OffsetCommit v%d to a lost group gets %s, which blocks commits for a minute',
    async (version, expected) => {
      const broker = await restart(await start(), REWOUND);
      expect(await commitAsMember(broker, version)).toBe(expected);
      expect(await commitWithoutGeneration(broker)).toBe('UNKNOWN_MEMBER_ID');
      await elapse(broker.world, 60_000);
      expect(await commitWithoutGeneration(broker)).toBe('NONE');
    },
  );

  test("a forgotten member may read them, and gets Kafka's responses once it has joined again", async () => {
    const { broker, member } = await rewound('consumer');
    const fetch = async (): Promise<string> => {
      const { groups } = await broker.request(OffsetFetchRequest, OffsetFetchResponse, 9, {
        groups: [{ ...member, groupId, topics: null }],
      });
      return errorName(groups[0]!.errorCode);
    };
    await heartbeat(broker, 'consumer', member);
    expect(await fetch()).toBe('NONE');
    await join(broker, 'consumer');
    expect(await fetch()).toBe('STALE_MEMBER_EPOCH');
    await heartbeat(broker, 'consumer', { ...member, memberEpoch: -1 });
    expect(await heartbeat(broker, 'consumer', member)).toBe('UNKNOWN_MEMBER_ID');
    expect(await commitWithoutGeneration(broker)).toBe('NONE');
  });

  test('a new member of the wrong type still gets a fatal error', async () => {
    const { broker } = await rewound('consumer');
    expect(await heartbeat(broker, 'share', { memberId: 'new', memberEpoch: 0 })).toBe('GROUP_ID_NOT_FOUND');
  });
});

test.each([
  ['a restart', 'GROUP_ID_NOT_FOUND', undefined],
  ['six days on restored data', 'UNKNOWN_MEMBER_ID', restoredDaysAgo(6)],
  ['eight days on restored data', 'GROUP_ID_NOT_FOUND', restoredDaysAgo(8)],
  ["a test's reset", 'UNKNOWN_MEMBER_ID', { ...REWOUND, leaderEpoch: 1 }],
])('after %s, a member of a missing group gets %s', async (_name, expected, floors) => {
  const broker = await restart(await start(), floors);
  expect(await heartbeat(broker, 'consumer', { memberId: 'member', memberEpoch: 5 })).toBe(expected);
});

test.each([
  ['claims its partitions after a rewind', REWOUND, ['t'], 'REBALANCE_IN_PROGRESS'],
  ['claims none', REWOUND, [], 'MEMBER_ID_REQUIRED'],
  ['claims its partitions after a restart', undefined, ['t'], 'MEMBER_ID_REQUIRED'],
])('a rejected classic member that joins again and %s', async (_name, floors, owned, expected) => {
  const ownedPartitions = owned.map((topic) => ({ topic, partitions: [0] }));
  const metadata = encodeConsumerProtocolSubscription({ topics: ['t'], userData: null, ownedPartitions }, 1);
  const member = await Member.connect(await restart(await start(), floors), groupId, {
    protocols: [{ name: 'cooperative-sticky', metadata }],
  });
  const errors: string[] = [];
  for (const memberId of ['old', 'old', '', '']) {
    member.memberId = memberId;
    errors.push(errorName((await member.beginJoin().value()).errorCode));
  }
  expect(errors).toEqual(['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID', expected, 'MEMBER_ID_REQUIRED']);
});

test('a streams member whose commit was rejected gets time to leave before its heartbeat is rejected', async () => {
  const broker = await restart(await start(), REWOUND);
  const send = (memberEpoch: number) => heartbeat(broker, 'streams', { memberId: 'member', memberEpoch });
  await commitAsMember(broker, 9);
  expect(await send(5)).toBe('COORDINATOR_LOAD_IN_PROGRESS');
  await elapse(broker.world, 10_000);
  expect([await send(5), await send(5)]).toEqual(['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID']);
  await commitAsMember(broker, 9);
  expect(await send(-1)).toBe('UNKNOWN_MEMBER_ID');
  await commitAsMember(broker, 9);
  expect(await send((await join(broker, 'streams')).memberEpoch)).toBe('NONE');
});

test.each(['consumer', 'share', 'streams'])(
  'the removal of all members of a %s group takes one epoch',
  async (kind) => {
    const broker = await start();
    await join(broker, kind, 'a');
    await elapse(broker.world, 5_000, 50);
    const { memberEpoch } = await join(broker, kind, 'b');
    const rewound = await restart(broker, REWOUND);
    // The join takes another epoch, which a streams group assigns only after its initial delay.
    expect((await join(rewound, kind, 'c')).memberEpoch).toBe(memberEpoch + (kind === 'streams' ? 1 : 2));
  },
);
