/**
 * Moves of groups whose partitions the broker assigns (KIP-848). No request waits for another, so members take
 * turns as the seed says: late, early, with all that they own or without. Each group has a topic of its own,
 * which stays as it is: Kafka would notice a change some time later. No member joins without topics: Kafka may assign
 * partitions to it.
 */
import type { ConsumerGroup, ConsumerMember, Move, Reply, World } from './world';

const GROUPS_MAX = 3;
const MEMBERS_MAX = 4;
const LEAVES = -1;
const LEFT_FOR_A_WHILE = -2;

const textOf = (values: readonly unknown[]): string => `[${values.join(' ')}]`;

async function found(world: World): Promise<void> {
  if (world.consumerGroups.length >= GROUPS_MAX) return remove(world);
  const { random } = world;
  const topic = world.fresh('c');
  const name = `~${world.fresh('cg')}`;
  const partitionCount = random.between(1, 7);
  await world.request(
    `a CreateTopics v7 { topics: [{ name: ~${topic}, numPartitions: ${partitionCount} }] } keep ${topic} = topics[0].topicId`,
  );
  // Without a pause between two assignments, and with sessions that outlast the walk.
  const settings =
    '{ name: consumer.assignment.interval.ms, value: 0 }, { name: consumer.session.timeout.ms, value: 60000 }';
  await world.request(
    `a IncrementalAlterConfigs v1 { resources: [{ resourceType: 32, resourceName: ${name}, configs: [${settings}] }] }`,
  );
  await world.request(`a DescribeGroups v5 { groups: [${name}] } until groups[0].errorCode = 0`);
  // With a tie of votes, Kafka begins a new epoch with each heartbeat.
  const assignor = random.pick(['range', 'uniform']);
  const group: ConsumerGroup = { name, topic, partitionCount, assignor, members: [] };
  world.consumerGroups.push(group);
  await join(world, group);
}

const busyGroup = (world: World): ConsumerGroup | null =>
  world.pick(world.consumerGroups.filter(({ members }) => members.length > 0));

async function join(world: World, group: ConsumerGroup): Promise<void> {
  const { random } = world;
  const id = world.freshMember('cm', group.members);
  const known = random.chance(0.3) ? world.pick(group.members) : null;
  const instance = known?.instance ?? (random.chance(0.3) ? `i-${id}` : null);
  const subscription = random.pick([
    `subscribedTopicNames: [~${group.topic}]`,
    `subscribedTopicNames: [~${group.topic}]`,
    `subscribedTopicNames: [~${group.topic} ~missing]`,
    '',
  ]);
  const member: ConsumerMember = { id, instance, epoch: 0, owned: [] };
  const response = await beat(world, group, member, [
    'rebalanceTimeoutMs: 60000',
    subscription,
    random.pick([`serverAssignor: ${group.assignor}`, '', world.mostly('', ['serverAssignor: sticky'])]),
    random.pick(['rackId: r', '', '']),
    world.mostly('topicPartitions: []', ['']),
  ]);
  if (!response.isWell) return;
  // A static member takes the place of the one before.
  const replaced = group.members.findIndex((other) => instance !== null && other.instance === instance);
  if (replaced >= 0) group.members.splice(replaced, 1);
  group.members.push(member);
}

/** Sends a heartbeat, and does what the answer says. */
async function beat(
  world: World,
  group: ConsumerGroup,
  member: ConsumerMember,
  fields: readonly string[],
  epoch: number = member.epoch,
): Promise<Reply> {
  const instance = member.instance === null ? '' : `instanceId: ${member.instance}`;
  const all = [
    `groupId: ${group.name}`,
    `memberId: ${member.id}`,
    `memberEpoch: ${epoch}`,
    instance,
    ...fields,
  ];
  const response = await world.request(
    `a ConsumerGroupHeartbeat v1 { ${all.filter((field) => field !== '').join(', ')} }`,
  );
  if (!response.isWell) return response;
  const memberEpoch = response.at('memberEpoch') as number;
  if (memberEpoch >= 0) member.epoch = memberEpoch;
  if (response.at('assignment') !== null) {
    member.owned = (response.at('assignment.topicPartitions[0].partitions') as number[] | undefined) ?? [];
  }
  return response;
}

const ownedField = ({ topic }: ConsumerGroup, partitions: readonly number[]): string =>
  partitions.length === 0
    ? 'topicPartitions: []'
    : `topicPartitions: [{ topicId: $${topic}, partitions: ${textOf(partitions)} }]`;

async function stay(world: World): Promise<void> {
  const group = busyGroup(world);
  if (group === null) return;
  const { random } = world;
  const member = random.pick(group.members);
  const fields = random.chance(0.6) ? [ownedField(group, member.owned)] : [];
  if (random.chance(0.1)) fields.push(`serverAssignor: ${group.assignor}`);
  if (random.chance(0.1)) {
    fields.push(
      `subscribedTopicNames: ${random.pick(['[]', `[~${group.topic}]`, `[~${group.topic} ~missing]`])}`,
    );
  }
  if (random.chance(0.1)) fields.push(`rebalanceTimeoutMs: ${random.pick([50_000, 60_000])}`);
  const epoch = world.mostly(member.epoch, [member.epoch + 1, member.epoch - 1, 1], 0.08);
  const response = await beat(world, group, member, fields, epoch);
  const isOut = [22, 25, 82, 110].includes(response.at('errorCode') as number);
  if (isOut) Object.assign(member, { epoch: 0, owned: [] });
}

/** Also a member that was fenced, which is in the group as long as its session. */
async function comeBack(world: World): Promise<void> {
  const group = busyGroup(world);
  if (group === null) return;
  const member = world.random.pick(group.members);
  member.owned = [];
  const subscription = `subscribedTopicNames: [~${group.topic}]`;
  await beat(world, group, member, ['rebalanceTimeoutMs: 60000', subscription, 'topicPartitions: []'], 0);
}

async function leave(world: World): Promise<void> {
  const group = busyGroup(world);
  if (group === null) return;
  const member = world.random.pick(group.members);
  const isForAWhile = member.instance !== null && world.random.chance(0.6);
  const response = await beat(world, group, member, [], isForAWhile ? LEFT_FOR_A_WHILE : LEAVES);
  if (response.isWell && !isForAWhile) group.members.splice(group.members.indexOf(member), 1);
}

async function commit(world: World): Promise<void> {
  const group = world.pick(world.consumerGroups);
  if (group === null) return;
  const member = world.pick(group.members);
  const epoch = member === null ? -1 : world.mostly(member.epoch, [member.epoch - 1, member.epoch + 1, -1]);
  const id = member === null ? '""' : world.mostly(member.id, ['nobody', '""'], 0.05);
  const index = world.random.below(group.partitionCount);
  const partition = `{ partitionIndex: ${index}, committedOffset: ${world.random.below(50)} }`;
  const version = world.version('OffsetCommit', world.random.pick([9, 9, 7]), 9);
  await world.request(
    `a OffsetCommit ${version} { groupId: ${group.name}, memberId: ${id}, generationIdOrMemberEpoch: ${epoch}, topics: [{ name: ~${group.topic}, partitions: [${partition}] }] }`,
  );
}

async function look(world: World): Promise<void> {
  const group = world.pick(world.consumerGroups);
  if (group === null) return;
  const { name, topic } = group;
  const member = world.pick(group.members);
  const who =
    member === null || world.random.chance(0.3)
      ? 'memberId: null, memberEpoch: -1'
      : `memberId: ${member.id}, memberEpoch: ${world.mostly(member.epoch, [member.epoch + 1])}`;
  const step = world.random.pick([
    `ConsumerGroupDescribe ${world.version('ConsumerGroupDescribe')} { groupIds: [${name}] }`,
    `ConsumerGroupDescribe ${world.version('ConsumerGroupDescribe')} { groupIds: [${name}] }`,
    `ConsumerGroupDescribe v1 { groupIds: [${name}], includeAuthorizedOperations: true }`,
    `DescribeGroups ${world.version('DescribeGroups')} { groups: [${name}] }`,
    `ListGroups ${world.version('ListGroups', 4)} { statesFilter: [${world.random.pick(['Stable', 'Reconciling', 'Assigning'])}] } mine`,
    `ListGroups v5 { typesFilter: [consumer] } mine`,
    `OffsetFetch v9 { groups: [{ groupId: ${name}, ${who}, topics: null }] }`,
    `OffsetDelete v0 { groupId: ${name}, topics: [{ name: ~${topic}, partitions: [{ partitionIndex: 0 }] }] }`,
  ]);
  await world.request(`a ${step}`);
}

async function joinMore(world: World): Promise<void> {
  const group = world.pick(world.consumerGroups.filter(({ members }) => members.length < MEMBERS_MAX));
  if (group !== null) await join(world, group);
}

async function remove(world: World): Promise<void> {
  const group = world.pick(world.consumerGroups);
  if (group === null) return;
  const response = await world.request(
    `a DeleteGroups ${world.version('DeleteGroups')} { groupsNames: [${group.name}] }`,
  );
  if (response.isWell) world.consumerGroups.splice(world.consumerGroups.indexOf(group), 1);
}

export const consumerMoves: readonly Move[] = [
  { weight: 2, go: found },
  { weight: 4, go: joinMore },
  { weight: 12, go: stay },
  { weight: 1, go: comeBack },
  { weight: 2, go: leave },
  { weight: 3, go: commit },
  { weight: 5, go: look },
];
