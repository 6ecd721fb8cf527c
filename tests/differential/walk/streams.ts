/**
 * Moves of groups whose tasks the broker assigns (KIP-1071). As in groups of the consumer protocol, no request waits
 * for another. The topics of an application exist before it starts, and stay as they are: Kafka would notice a change
 * some time later. No member asks for the instance id of one that is there: Kafka then takes the tasks of that one.
 */
import type { Move, Reply, StreamsGroup, StreamsMember, World } from './world';

const GROUPS_MAX = 2;
const MEMBERS_MAX = 5;
const LEAVES = -1;
const LEFT_FOR_A_WHILE = -2;

const nothing = 'activeTasks: [], standbyTasks: [], warmupTasks: []';

async function found(world: World): Promise<void> {
  if (world.streamsGroups.length >= GROUPS_MAX) return remove(world);
  const { random } = world;
  const topic = world.fresh('s');
  const name = `~${world.fresh('sg')}`;
  const taskCount = random.between(1, 6);
  const hasState = random.chance(0.7);
  const own = [`~${topic}-words`, ...(hasState ? [`~${topic}-counts`] : [])];
  const topics = [`~${topic}`, ...own].map((one) => `{ name: ${one}, numPartitions: ${taskCount} }`);
  await world.request(`a CreateTopics v7 { topics: [${topics.join(', ')}] }`);
  const settings = [
    '{ name: streams.assignment.interval.ms, value: 0 }',
    '{ name: streams.session.timeout.ms, value: 60000 }',
    '{ name: streams.initial.rebalance.delay.ms, value: 0 }',
    `{ name: streams.num.standby.replicas, value: ${random.below(3)} }`,
  ];
  await world.request(
    `a IncrementalAlterConfigs v1 { resources: [{ resourceType: 32, resourceName: ${name}, configs: [${settings.join(', ')}] }] }`,
  );
  await world.request(`a DescribeGroups v5 { groups: [${name}] } until groups[0].errorCode = 0`);
  const counts = hasState ? `, stateChangelogTopics: [{ name: ~${topic}-counts }]` : '';
  const parts = [
    `{ subtopologyId: "0", sourceTopics: [~${topic}], repartitionSinkTopics: [~${topic}-words] }`,
    `{ subtopologyId: "1", repartitionSourceTopics: [{ name: ~${topic}-words }]${counts} }`,
  ];
  const group: StreamsGroup = {
    name,
    topic,
    taskCount,
    members: [],
    topology: `topology: { subtopologies: [${parts.join(' ')}] }`,
  };
  world.streamsGroups.push(group);
  await join(world, group);
}

const busyGroup = (world: World): StreamsGroup | null =>
  world.pick(world.streamsGroups.filter(({ members }) => members.length > 0));

async function join(world: World, group: StreamsGroup): Promise<void> {
  const { random } = world;
  const id = world.freshMember('sm', group.members);
  const known = random.chance(0.3) ? world.pick(group.members.filter(({ isAway }) => isAway)) : null;
  const instance = known?.instance ?? (random.chance(0.3) ? `i-${id}` : null);
  const process = known?.process ?? `p${random.below(3)}`;
  const member: StreamsMember = {
    id,
    instance,
    process,
    epoch: 0,
    endpointsEpoch: 0,
    tasks: nothing,
    isAway: false,
  };
  const response = await beat(world, group, member, [
    'rebalanceTimeoutMs: 60000',
    `processId: ${process}`,
    nothing,
    group.topology,
    random.pick(['rackId: r', '', '']),
    random.pick([`userEndpoint: { host: h, port: ${random.between(1, 9)} }`, '']),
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
  group: StreamsGroup,
  member: StreamsMember,
  fields: readonly string[],
  epoch: number = member.epoch,
): Promise<Reply> {
  const all = [
    `groupId: ${group.name}`,
    `memberId: ${member.id}`,
    `memberEpoch: ${epoch}`,
    `endpointInformationEpoch: ${member.endpointsEpoch}`,
    member.instance === null ? '' : `instanceId: ${member.instance}`,
    ...fields,
  ];
  const response = await world.request(
    `a StreamsGroupHeartbeat v1 { ${all.filter((field) => field !== '').join(', ')} }`,
  );
  if (!response.isWell) return response;
  const memberEpoch = response.at('memberEpoch') as number;
  if (memberEpoch >= 0) member.epoch = memberEpoch;
  member.isAway = memberEpoch === LEFT_FOR_A_WHILE;
  member.endpointsEpoch = response.at('endpointInformationEpoch') as number;
  if (response.at('activeTasks') !== null) {
    const listed = (role: string): string => {
      const tasks = response.at(role) as readonly { subtopologyId: string; partitions: readonly number[] }[];
      const each = tasks.map(
        ({ partitions, subtopologyId }) =>
          `{ subtopologyId: "${subtopologyId}", partitions: [${partitions.join(' ')}] }`,
      );
      return `${role}: [${each.join(' ')}]`;
    };
    member.tasks = ['activeTasks', 'standbyTasks', 'warmupTasks'].map(listed).join(', ');
  }
  return response;
}

async function stay(world: World): Promise<void> {
  const group = busyGroup(world);
  if (group === null) return;
  const { random } = world;
  const member = random.pick(group.members);
  const fields = random.chance(0.7) ? [member.tasks] : [];
  if (random.chance(0.1)) fields.push(`rebalanceTimeoutMs: ${random.pick([50_000, 60_000])}`);
  if (random.chance(0.1)) {
    // A process of its own: Kafka loses track of a standby task that two members of one process have.
    member.process = `p${random.below(3)}-${member.id}`;
    fields.push(`processId: ${member.process}`);
  }
  if (random.chance(0.2)) {
    const partition = random.below(group.taskCount);
    fields.push(`taskOffsets: [{ subtopologyId: "1", partition: ${partition}, offset: ${random.below(9)} }]`);
  }
  const epoch = world.mostly(member.epoch, [member.epoch + 1, member.epoch - 1, 1], 0.08);
  const response = await beat(world, group, member, fields, epoch);
  const isOut = [22, 25, 82, 110].includes(response.at('errorCode') as number);
  if (isOut) Object.assign(member, { epoch: 0, tasks: nothing });
}

/** Also a member that was fenced, which is in the group as long as its session. */
async function comeBack(world: World): Promise<void> {
  const group = busyGroup(world);
  if (group === null) return;
  const member = world.random.pick(group.members);
  member.tasks = nothing;
  const fields = ['rebalanceTimeoutMs: 60000', `processId: ${member.process}`, nothing, group.topology];
  await beat(world, group, member, fields, 0);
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
  const group = world.pick(world.streamsGroups);
  if (group === null) return;
  const member = world.pick(group.members);
  const epoch = member === null ? -1 : world.mostly(member.epoch, [member.epoch - 1, member.epoch + 1, -1]);
  const id = member === null ? '""' : world.mostly(member.id, ['nobody', '""'], 0.05);
  const partition = `{ partitionIndex: ${world.random.below(group.taskCount)}, committedOffset: ${world.random.below(50)} }`;
  const topic = world.mostly(`~${group.topic}`, [`~${group.topic}-words`]);
  await world.request(
    `a OffsetCommit v9 { groupId: ${group.name}, memberId: ${id}, generationIdOrMemberEpoch: ${epoch}, topics: [{ name: ${topic}, partitions: [${partition}] }] }`,
  );
}

async function look(world: World): Promise<void> {
  const group = world.pick(world.streamsGroups);
  if (group === null) return;
  const { name, topic } = group;
  const step = world.random.pick([
    `StreamsGroupDescribe ${world.version('StreamsGroupDescribe')} { groupIds: [${name}] }`,
    `StreamsGroupDescribe ${world.version('StreamsGroupDescribe')} { groupIds: [${name}] }`,
    `DescribeGroups ${world.version('DescribeGroups')} { groups: [${name}] }`,
    `ListGroups ${world.version('ListGroups', 4)} { statesFilter: [${world.random.pick(['Stable', 'Reconciling', 'Assigning'])}] } mine`,
    `ListGroups v5 { typesFilter: [streams] } mine`,
    `OffsetFetch v9 { groups: [{ groupId: ${name}, memberId: null, memberEpoch: -1, topics: null }] }`,
    `OffsetDelete v0 { groupId: ${name}, topics: [{ name: ~${topic}, partitions: [{ partitionIndex: 0 }] }] }`,
  ]);
  await world.request(`a ${step}`);
}

async function joinMore(world: World): Promise<void> {
  const group = world.pick(world.streamsGroups.filter(({ members }) => members.length < MEMBERS_MAX));
  if (group !== null) await join(world, group);
}

async function remove(world: World): Promise<void> {
  const group = world.pick(world.streamsGroups);
  if (group === null) return;
  const response = await world.request(`a DeleteGroups v2 { groupsNames: [${group.name}] }`);
  if (response.isWell) world.streamsGroups.splice(world.streamsGroups.indexOf(group), 1);
}

export const streamsMoves: readonly Move[] = [
  { weight: 2, go: found },
  { weight: 4, go: joinMore },
  { weight: 16, go: stay },
  { weight: 1, go: comeBack },
  { weight: 2, go: leave },
  { weight: 3, go: commit },
  { weight: 5, go: look },
];
