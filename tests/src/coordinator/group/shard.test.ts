import { encodeConsumerProtocolSubscription, encodeGroupRecord, zeroUuid } from '../../../../protocol';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { groupKinds } from '../../../../src/coordinator/group/all/coordinator';
import { ClassicGroup } from '../../../../src/coordinator/group/classic/group';
import { ClassicMember } from '../../../../src/coordinator/group/classic/member';
import { groupRecord } from '../../../../src/coordinator/group/classic/records';
import { allowsMixedGroups } from '../../../../src/coordinator/group/consumer/migrate';
import { deleteGroup, expireGroup, tombstonesOf } from '../../../../src/coordinator/group/expiry';
import { offsetRecord } from '../../../../src/coordinator/group/offset-records';
import { commitOffsets, deleteOffsets } from '../../../../src/coordinator/group/offsets';
import { GroupShard } from '../../../../src/coordinator/group/shard';
import type { MachineRecord, Outcome } from '../../../../src/replicated/machine';
import { SeededRandom } from '../../../sim/random';
import { MachineReplicas } from '../../replicated/machine-replicas';
import { groupContext } from './group-context';

const groupIds = ['g', 'h', 'i'];
const topics = ['t', 'u'];
const producers = [
  { producerId: 1, producerEpoch: 0 } as const,
  { producerId: 2, producerEpoch: 0 } as const,
];

/** A generation as a coordinator writes it, with up to three members. */
function generation(groupId: string, random: SeededRandom, nowMs: number): MachineRecord {
  const group = new ClassicGroup(groupId, nowMs);
  group.generationId = random.below(100);
  for (const memberId of ['a', 'b', 'c'].slice(random.below(4))) {
    const identity = { memberId, groupInstanceId: null, clientId: memberId, clientHost: '/h' };
    const metadata = encodeConsumerProtocolSubscription({ topics: [random.pick(topics)] });
    const timeouts = { sessionTimeoutMs: 10_000 + random.below(9), rebalanceTimeoutMs: 60_000 };
    const member = new ClassicMember(identity, timeouts, [{ name: 'range', metadata }]);
    member.assignment = Buffer.from(`part ${random.below(9)}`);
    group.add(member, 'consumer');
    group.protocolName = 'range';
  }
  return groupRecord(group);
}

function operation(
  shard: GroupShard,
  random: SeededRandom,
  nowMs: number,
): Omit<Outcome<unknown>, 'response'> {
  const groupId = random.pick(groupIds);
  const name = random.pick(topics);
  switch (random.below(12)) {
    case 0:
      return deleteGroup(shard, groupId);
    case 1:
      return { records: expireGroup(shard, groupId, 20, nowMs) };
    case 2:
      return { records: tombstonesOf(shard, [{ name, id: zeroUuid }], 3) };
    case 3:
      return deleteOffsets(shard, { groupId, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] });
    case 4:
    case 5:
      return { records: [generation(groupId, random, nowMs)] };
    case 6:
    case 7: {
      const end = { isCommit: random.chance(0.7), coordinatorEpoch: 1, transactionVersion: 1 };
      return { records: [], end: { ...random.pick(producers), ...end } };
    }
    default: {
      const group = shard.groups.get(groupId) as ClassicGroup | undefined;
      const members = [...(group?.members.keys() ?? [])];
      const memberId = members.length === 0 ? '' : random.pick(members);
      const generationId = members.length === 0 ? -1 : group!.generationId;
      const partitions = Array.from({ length: random.between(1, 3) }, (_, partitionIndex) => ({
        partitionIndex,
        committedOffset: random.below(1_000),
        committedLeaderEpoch: random.below(5),
        committedMetadata: random.pick([null, 'words']),
      }));
      const request = {
        groupId,
        generationId,
        memberId,
        groupInstanceId: null,
        retentionTimeMs: random.pick([-1, -1, 30]),
        canMissGroup: true,
        topics: [
          {
            name,
            topicId: random.pick([zeroUuid, `11111111-1111-4111-8111-11111111111${name === 't' ? 1 : 2}`]),
            partitions,
          },
        ],
        ...(random.chance(0.4) ? { transaction: random.pick(producers) } : {}),
      };
      return commitOffsets(shard.context, shard, request, nowMs);
    }
  }
}

const stateOf = ({ groups, offsets, pendingOffsets }: GroupShard) => ({
  groups: ([...groups.values()] as ClassicGroup[]).map((group) => ({
    groupId: group.groupId,
    state: group.state,
    stateTimestampMs: group.stateTimestampMs,
    protocol: [group.protocolType, group.protocolName],
    generationId: group.generationId,
    leaderId: group.leaderId,
    subscribedTopics: group.subscribedTopics,
    members: [...group.members.values()].map((member) => ({ ...member, session: null })),
  })),
  offsets: [...offsets.groups()],
  pendingOffsets: [...pendingOffsets.all()],
  pendingGroups: groupIds.filter((groupId) => pendingOffsets.hasGroup(groupId)),
});

// A coordinator answers from what it has applied. What was lost with its leadership must not come back when it leads
// again, and every follower must have what the next coordinator needs.
test.each([1, 2, 3])('all replicas have the groups of the committed log (seed %i)', (seed) => {
  const newMachine = (): GroupShard => new GroupShard(groupContext(), groupKinds);
  const extraCount = ({ context }: GroupShard): number => context.deadlines.count;
  const replicas = new MachineReplicas(seed, { newMachine, stateOf, operation, extraCount });
  replicas.run(10);
  expect(Math.min(replicas.lostCount, replicas.keptCount)).toBeGreaterThan(10);
});

// A coordinator that lost something of a generation would write it without that part at the next change.
test('a group that was read from the log writes the same record again', () => {
  const random = new SeededRandom(1);
  for (let count = 0; count < 20; count++) {
    const shard = new GroupShard(groupContext(), groupKinds);
    const record = generation('g', random, count);
    shard.replay(record, 0, -1);
    expect(groupRecord(shard.groups.get('g') as ClassicGroup)).toEqual(record);
  }
});

// A consumer may go back on purpose, so the order of the commits counts, not that of the offsets or of the ends.
test.each([
  [1, 2],
  [2, 1],
])('of two open transactions the later commit wins, also if they end in the order %i, %i', (...ends) => {
  const shard = new GroupShard(groupContext(), groupKinds);
  const committed = {
    topicId: zeroUuid,
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: 0,
    expireTimestampMs: -1,
  };
  shard.replay(offsetRecord('g', 't', 0, { ...committed, offset: 50 }), 5, 1);
  shard.replay(offsetRecord('g', 't', 0, { ...committed, offset: 40 }), 6, 2);
  for (const producerId of ends) shard.endTransaction(producerId, true);
  expect(shard.offsets.group('g')!.get('t')!.get(0)).toMatchObject({ offset: 40 });
});

// Kafka stores any int64 that a client sends, and an import copies it.
test.each(['offset', 'commitTimestamp', 'expireTimestamp'])(
  'a stored %s beyond 53 bits does not keep the other groups from loading',
  (field) => {
    const shard = new GroupShard(groupContext(), groupKinds);
    const value = {
      offset: 1,
      metadata: '',
      commitTimestamp: 1,
      expireTimestamp: 1,
      [field]: 2n ** 63n - 1n,
    };
    for (const [at, group] of groupIds.entries())
      shard.replay(encodeGroupRecord('OffsetCommit', { group, topic: 't', partition: 0 }, value, 1), at, -1);
    expect(Object.values(shard.offsets.group('g')!.get('t')!.get(0)!)).toContain(Number.MAX_SAFE_INTEGER);
  },
);

test('an offset can be committed with the longest retention time', () => {
  const shard = new GroupShard(groupContext(), groupKinds);
  const partitions = [
    { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: '' },
  ];
  const request = {
    groupId: 'g',
    generationId: -1,
    memberId: '',
    groupInstanceId: null,
    retentionTimeMs: Number.MAX_SAFE_INTEGER,
    canMissGroup: false,
    topics: [{ name: 't', topicId: zeroUuid, partitions }],
  };
  shard.replay(commitOffsets(shard.context, shard, request, 1_000).records[0]!, 0, -1);
  expect(shard.offsets.group('g')!.get('t')!.get(0)).toMatchObject({
    offset: 7,
    expireTimestampMs: Number.MAX_SAFE_INTEGER,
  });
});

describe('a stored group with a member', () => {
  function stored(metadata = encodeConsumerProtocolSubscription({ topics: ['t'] })): MachineRecord {
    const group = new ClassicGroup('g', 0);
    const identity = { memberId: 'a', groupInstanceId: null, clientId: 'a', clientHost: '/h' };
    const timeouts = { sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 60_000 };
    group.add(new ClassicMember(identity, timeouts, [{ name: 'range', metadata }]), 'consumer');
    group.protocolName = 'range';
    group.generationId = 7;
    return groupRecord(group);
  }

  function replayed(
    fencedLeaderEpoch: number,
    epochs: readonly (number | null)[],
    record = stored(),
  ): GroupShard {
    const shard = new GroupShard({ ...groupContext(), fencedLeaderEpoch }, groupKinds);
    for (const [offset, epoch] of epochs.entries()) {
      if (epoch !== null) shard.beginBatch(epoch);
      shard.replay(record, offset, -1);
      shard.endBatch();
    }
    return shard;
  }

  // null stands for a record that this leader applies before it is in a batch.
  test.each<[number, (number | null)[], boolean]>([
    [0, [0], false],
    [3, [3], true],
    [3, [4], false],
    [3, [3, 4], false],
    [3, [null], false],
    [3, [3, null], false],
  ])('with the fenced epoch %d and records of the epochs %j is rewound: %s', (fenced, epochs, isRewound) => {
    const shard = replayed(fenced, epochs);
    shard.lead();
    expect([shard.rewoundGroupIds.has('g'), shard.context.deadlines.count]).toEqual([
      isRewound,
      isRewound ? 0 : 1,
    ]);
    shard.reset();
    expect(shard.rewoundGroupIds.size).toBe(0);
  });

  test('is evicted into an empty next generation, which a second rewind leaves alone', () => {
    const shard = replayed(3, [3]);
    shard.beginBatch(3);
    for (const record of shard.evictionRecords('g')) shard.replay(record, 1, -1);
    expect(shard.groups.get('g')).toMatchObject({
      generationId: 8,
      protocolType: 'consumer',
      state: 'Empty',
    });
    expect(shard.rewoundGroupIds.size).toBe(0);
  });

  test('loads even if its subscription is malformed', () => {
    expect(replayed(0, [1], stored(Buffer.of(0))).groups.get('g')?.memberCount).toBe(1);
  });
});

test.each([
  ['upgrade', true],
  ['downgrade', true],
  ['disabled', false],
])('the migration policy %s allows groups with both protocols: %s', (policy, expected) => {
  const config = defaultBrokerConfig({ 'group.consumer.migration.policy': policy });
  expect(allowsMixedGroups({ ...groupContext(), config })).toBe(expected);
});
