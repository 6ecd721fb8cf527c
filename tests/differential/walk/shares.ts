/**
 * Moves of a share group (KIP-932) on one partition. Acknowledgements go by themselves: beside a fetch, it is open
 * whether the fetch sees them. No lock ends within a walk.
 */
import type { Move, ShareGroup, ShareMember, World } from './world';

const RENEW = 4;

async function groupOf(world: World): Promise<ShareGroup> {
  if (world.shareGroup !== null) return world.shareGroup;
  await world.request(
    'x CreateTopics v7 { topics: [{ name: ~q1, numPartitions: 1 }] } keep q1 = topics[0].topicId',
  );
  const settings = [
    '{ name: share.assignment.interval.ms, value: 0 }',
    '{ name: share.auto.offset.reset, value: earliest }',
    '{ name: share.record.lock.duration.ms, value: 60000 }',
    '{ name: share.session.timeout.ms, value: 60000 }',
    '{ name: share.partition.max.record.locks, value: 100 }',
    `{ name: share.delivery.count.limit, value: ${world.random.between(2, 6)} }`,
  ];
  await world.request(
    `x IncrementalAlterConfigs v1 { resources: [{ resourceType: 32, resourceName: ~g, configs: [${settings.join(', ')}] }] }`,
  );
  const members = ['a', 'b', 'c'].map((id) => ({ id, sessionEpoch: 0, held: [] }));
  for (const { id } of members) {
    await world.request(
      `${id} ShareGroupHeartbeat v1 { groupId: ~g, memberId: ${id}, subscribedTopicNames: [~q1] } until assignment.topicPartitions[0].partitions[0] = 0`,
    );
  }
  world.shareGroup = { members };
  await produce(world);
  // The first fetch waits until the state of the partition is read.
  await fetch(world, 5_000);
  return world.shareGroup;
}

const sessionOf = (member: ShareMember): string =>
  `groupId: ~g, memberId: ${member.id}, shareSessionEpoch: ${member.sessionEpoch++}`;

async function produce(world: World): Promise<void> {
  await groupOf(world);
  const values = Array.from({ length: world.random.between(1, 8) }, () => world.fresh('v'));
  await world.request(
    `x Produce v9 { acks: -1, timeoutMs: 10000, topicData: [{ name: ~q1, partitionData: [{ index: 0, records: batch(${values.join(' ')}) }] }] }`,
  );
}

async function fetch(world: World, waitMs = 50): Promise<void> {
  const { random } = world;
  const member = random.pick((await groupOf(world)).members);
  const version = world.version('ShareFetch');
  const fields = [
    sessionOf(member),
    `maxWaitMs: ${waitMs}, minBytes: 1, maxBytes: 1000000`,
    `maxRecords: ${random.pick([1, 3, 10, 500])}, batchSize: ${random.pick([2, 500])}`,
    ...(version === 'v1' ? [] : [`shareAcquireMode: ${random.below(2)}`]),
    'topics: [{ topicId: $q1, partitions: [{ partitionIndex: 0 }] }]',
  ];
  const response = await world.request(`${member.id} ShareFetch ${version} { ${fields.join(', ')} }`);
  member.held.push(
    ...((response.at('responses[0].partitions[0].acquiredRecords') ?? []) as ShareMember['held']),
  );
}

/** Of a range that the member holds, or of its beginning; sometimes another member tries it. */
async function acknowledge(world: World): Promise<void> {
  const { random } = world;
  const members = (await groupOf(world)).members.filter(({ sessionEpoch }) => sessionEpoch > 0);
  const holder = world.pick(members.filter(({ held }) => held.length > 0));
  if (holder === null) return;
  const member = world.mostly(holder, members);
  const at = random.below(holder.held.length);
  const { firstOffset, lastOffset: lastHeld } = holder.held[at]!;
  const lastOffset = random.chance(0.7) ? lastHeld : random.between(firstOffset, lastHeld);
  const isRenewal = random.chance(0.1);
  const length = random.chance(0.6) ? 1 : lastOffset - firstOffset + 1;
  const types = Array.from({ length }, () => (isRenewal ? RENEW : random.pick([0, 1, 1, 2, 2, 2, 2, 3])));
  const batch = `{ firstOffset: ${firstOffset}, lastOffset: ${lastOffset}, acknowledgeTypes: [${types.join(' ')}] }`;
  const fields = [
    sessionOf(member),
    ...(isRenewal ? ['isRenewAck: true'] : []),
    `topics: [{ topicId: $q1, partitions: [{ partitionIndex: 0, acknowledgementBatches: [${batch}] }] }]`,
  ];
  const version = world.version('ShareAcknowledge', isRenewal ? 2 : 1);
  const response = await world.request(`${member.id} ShareAcknowledge ${version} { ${fields.join(', ')} }`);
  if (!response.isWell || isRenewal) return;
  const rest = lastOffset < lastHeld ? [{ firstOffset: lastOffset + 1, lastOffset: lastHeld }] : [];
  holder.held.splice(at, 1, ...rest);
}

async function look(world: World): Promise<void> {
  await groupOf(world);
  const version = world.version('DescribeShareGroupOffsets');
  await world.request(`x DescribeShareGroupOffsets ${version} { groups: [{ groupId: ~g, topics: null }] }`);
}

export const shareMoves: readonly Move[] = [
  { weight: 3, go: produce },
  { weight: 6, go: fetch },
  { weight: 9, go: acknowledge },
  { weight: 2, go: look },
];
