/**
 * Moves of consumer groups. Their results are deterministic: each waiting request is known to wait before the
 * next one is sent, a leader leaves only when one member remains, and sessions outlast the walk.
 */
import type { Group, Member, Move, World } from './world';

const GROUPS_MAX = 4;
const MEMBERS_MAX = 3;
const PATIENCE = 'sessionTimeoutMs: 600000, rebalanceTimeoutMs: 600000';

const protocolsOf = ({ topic }: Group): string =>
  `protocols: [{ name: range, metadata: subscription(${topic.name}) }, { name: sticky, metadata: subscription(${topic.name}) }]`;

const instanceOf = ({ instance }: Member): string =>
  instance === null ? '' : `, groupInstanceId: ${instance}`;

/** Static members need versions with a group instance id. */
const versionFor = (world: World, api: string, { instance }: Member, least: number): string =>
  world.version(api, instance === null ? 0 : least);

async function found(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  if (world.groups.length >= GROUPS_MAX) return removeGroup(world);
  const name = `~${world.fresh('g')}`;
  await world.request(`a DescribeGroups v5 { groups: [${name}] } until groups[0].errorCode = 0`);
  const group: Group = { name, topic, members: [], generation: '', committed: new Set() };
  world.groups.push(group);
  await join(world, group);
}

async function newMember(world: World, group: Group): Promise<Member | null> {
  const name = world.fresh('m');
  const instance = world.random.chance(0.3) ? `i-${name}` : null;
  const member: Member = { client: name, id: '""', instance };
  if (instance !== null) return member;
  const response = await world.request(
    `${name} JoinGroup ${world.version('JoinGroup', 4)} { groupId: ${group.name}, memberId: "", ${PATIENCE}, ${protocolsOf(group)} } keep ${name} = memberId`,
  );
  member.id = `$${name}`;
  return response.at('errorCode') === 79 ? member : null;
}

async function join(world: World, group: Group): Promise<void> {
  const member = await newMember(world, group);
  if (member !== null) await rebalance(world, group, member);
}

/** All members join, `first` before the others, and get an assignment from the leader. */
async function rebalance(world: World, group: Group, first: Member): Promise<void> {
  const joining = [first, ...group.members.filter((member) => member !== first)];
  if (!group.members.includes(first)) group.members.push(first);
  group.generation = world.fresh('n');
  for (const [at, member] of joining.entries()) {
    const keepId = member.id === '""' ? `; keep ${member.client} = memberId` : '';
    await world.request(
      `${member.client} JoinGroup ${versionFor(world, 'JoinGroup', member, 5)} { groupId: ${group.name}, memberId: ${member.id}${instanceOf(member)}, ${PATIENCE}, ${protocolsOf(group)} } later; keep ${group.generation} = generationId${keepId}`,
    );
    if (at === 0 && joining.length > 1) {
      await world.request(
        `a DescribeGroups v5 { groups: [${group.name}] } until groups[0].groupState = PreparingRebalance`,
      );
    }
  }
  for (const member of joining) {
    await world.request(`${member.client} receive`);
    if (member.id === '""') member.id = `$${member.client}`;
  }
  await divide(world, group);
}

async function divide(world: World, group: Group): Promise<void> {
  const [leader, ...others] = group.members;
  const sync = (member: Member, rest: string): Promise<unknown> =>
    world.request(
      `${member.client} SyncGroup ${versionFor(world, 'SyncGroup', member, 3)} { groupId: ${group.name}, generationId: $${group.generation}, memberId: ${member.id}${instanceOf(member)}, protocolType: consumer, protocolName: range${rest}`,
    );
  for (const member of others) await sync(member, ' } later');
  const parts = group.members.map(
    ({ id }, at) => `{ memberId: ${id}, assignment: assignment(${group.topic.name}/${at}) }`,
  );
  await sync(leader!, `, assignments: [${parts.slice(0, world.mostly(9, [0])).join(', ')}] }`);
  for (const { client } of others) await world.request(`${client} receive`);
}

const withMembers = (world: World): Group | null =>
  world.pick(world.groups.filter(({ members }) => members.length > 0));

async function joinMore(world: World): Promise<void> {
  const group = world.pick(world.groups.filter(({ members }) => members.length < MEMBERS_MAX));
  if (group !== null) await join(world, group);
}

async function joinAgain(world: World): Promise<void> {
  const group = withMembers(world);
  if (group !== null) await rebalance(world, group, group.members[0]!);
}

/** A static member returns without its member id, which causes no rebalance. */
async function comeBack(world: World): Promise<void> {
  const group = world.pick(world.groups.filter(({ members }) => members.some(({ instance }) => instance)));
  if (group === null) return;
  const member = world.random.pick(group.members.filter(({ instance }) => instance));
  const [old, id] = [member.id, world.fresh('m')];
  await world.request(
    `${member.client} JoinGroup ${world.version('JoinGroup', 5)} { groupId: ${group.name}, memberId: ""${instanceOf(member)}, ${PATIENCE}, ${protocolsOf(group)} } keep ${id} = memberId; keep ${group.generation} = generationId`,
  );
  member.id = `$${id}`;
  await beatAs(world, group, member, old);
}

async function leave(world: World): Promise<void> {
  const group = withMembers(world);
  if (group === null) return;
  const { members } = group;
  const member = members.length <= 2 ? world.random.pick(members) : members[members.length - 1]!;
  // A static member can be identified by its instance id alone.
  const id = member.instance !== null && world.random.chance(0.5) ? '""' : member.id;
  await world.request(
    `${member.client} LeaveGroup ${versionFor(world, 'LeaveGroup', member, 3)} { groupId: ${group.name}, memberId: ${member.id}, members: [{ memberId: ${id}${instanceOf(member)} }] }`,
  );
  members.splice(members.indexOf(member), 1);
  if (members.length === 0) return;
  await beat(world, group);
  await rebalance(world, group, members[0]!);
}

async function beat(world: World, known: Group | null = null): Promise<void> {
  const group = known ?? withMembers(world);
  if (group === null) return;
  const member = world.random.pick(group.members);
  await beatAs(world, group, member, world.mostly(member.id, ['nobody', '""']));
}

async function beatAs(world: World, group: Group, member: Member, id: string): Promise<void> {
  const generation = world.mostly(`$${group.generation}`, ['99', '-1']);
  await world.request(
    `${member.client} Heartbeat ${versionFor(world, 'Heartbeat', member, 3)} { groupId: ${group.name}, generationId: ${generation}, memberId: ${id}${instanceOf(member)} }`,
  );
}

async function commit(world: World): Promise<void> {
  const group = world.pick(world.groups);
  const topic = world.pick(world.topics);
  if (group === null || topic === null) return;
  const { random } = world;
  const member = world.pick(group.members);
  const who =
    member === null
      ? 'memberId: "", generationIdOrMemberEpoch: -1'
      : `memberId: ${world.mostly(member.id, ['nobody', '""'], 0.08)}, generationIdOrMemberEpoch: ${world.mostly(`$${group.generation}`, ['99'], 0.05)}${instanceOf(member)}`;
  const partitions = world.pickSome(topic.partitions).map(({ index }) => {
    const metadata = random.pick(['note', '""', 'null', 'repeat(x 4097)', 'note', 'note']);
    const epoch = random.pick(['-1', '3']);
    return `{ partitionIndex: ${world.mostly(index, [9], 0.04)}, committedOffset: ${random.below(50)}, committedLeaderEpoch: ${epoch}, committedMetadata: ${metadata} }`;
  });
  const version =
    member === null ? world.version('OffsetCommit') : versionFor(world, 'OffsetCommit', member, 7);
  group.committed.add(topic);
  await world.request(
    `a OffsetCommit ${version} { groupId: ${group.name}, ${who}, topics: [{ name: ${topic.name}, partitions: [${partitions.join(', ')}] }] }`,
  );
}

async function look(world: World): Promise<void> {
  const group = world.pick(world.groups);
  const topic = world.pick(world.topics);
  if (group === null || topic === null) return;
  const name = world.mostly(group.name, ['~missing', '""'], 0.08);
  const partitions = topic.partitions.map(({ index }) => index).join(' ');
  const topics = `[{ name: ${topic.name}, partitionIndexes: [${partitions}] }]`;
  const step = world.random.pick([
    `OffsetFetch ${world.version('OffsetFetch', 1, 7)} { groupId: ${name}, topics: ${topics} }`,
    `OffsetFetch ${world.version('OffsetFetch', 8)} { groups: [{ groupId: ${name}, topics: ${topics} }] }`,
    `OffsetFetch ${world.version('OffsetFetch', 8, 9)} { groups: [{ groupId: ${name}, topics: null }], requireStable: true }`,
    `DescribeGroups ${world.version('DescribeGroups')} { groups: [${name}] }`,
    `ListGroups ${world.version('ListGroups')} { } mine`,
    `ListGroups ${world.version('ListGroups', 4)} { statesFilter: [${world.random.pick(['Stable', 'Empty', 'Dead'])}] } mine`,
    `FindCoordinator ${world.version('FindCoordinator')} { key: ${name}, coordinatorKeys: [${name}] }`,
  ]);
  await world.request(`a ${step}`);
}

async function forgetOffsets(world: World): Promise<void> {
  const group = world.pick(world.groups);
  const topic = world.pick(world.topics);
  if (group === null || topic === null) return;
  const { index } = world.random.pick(topic.partitions);
  await world.request(
    `a OffsetDelete v0 { groupId: ${group.name}, topics: [{ name: ${topic.name}, partitions: [{ partitionIndex: ${index} }] }] }`,
  );
}

async function removeGroup(world: World): Promise<void> {
  const group = world.pick(world.groups);
  if (group === null) return;
  const response = await world.request(
    `a DeleteGroups ${world.version('DeleteGroups')} { groupsNames: [${group.name}] }`,
  );
  if (response.isWell) world.groups.splice(world.groups.indexOf(group), 1);
}

export const groupMoves: readonly Move[] = [
  { weight: 3, go: found },
  { weight: 2, go: joinMore },
  { weight: 1, go: joinAgain },
  { weight: 2, go: comeBack },
  { weight: 2, go: leave },
  { weight: 5, go: (world) => beat(world) },
  { weight: 8, go: commit },
  { weight: 10, go: look },
  { weight: 1, go: forgetOffsets },
  { weight: 1, go: removeGroup },
];
