/** `kafka-streams-groups --describe`: lag, members with their tasks, or states. */

import { committedOffsets } from '../../../client/admin/groups';
import { partitionLagsFromStart } from '../../../client/admin/lag';
import { partitionsOf, type StreamsDescription } from '../../../client/admin/streams-groups';
import type { Cluster } from '../../../client/cluster';
import { printError } from '../groups/options';
import { padded, type Terminal } from '../shell/terminal';
import { chosenGroups, described, type StreamsArgs } from './options';

type Tasks = StreamsDescription['members'][number]['assignment'];

export async function describeGroups(
  cluster: Cluster,
  options: StreamsArgs,
  terminal: Terminal,
): Promise<void> {
  const isVerbose = options.has('verbose');
  for (const name of await chosenGroups(cluster, options)) {
    const group = await described(cluster, name);
    if (options.has('members')) await printMembers(group, isVerbose, terminal);
    else if (options.has('state')) await printState(cluster, group, isVerbose, terminal);
    else await printPositions(cluster, group, isVerbose, terminal);
  }
}

async function tellState({ groupId, groupState }: StreamsDescription, terminal: Terminal): Promise<void> {
  if (groupState === 'Empty') await printError(terminal, `Streams group '${groupId}' has no active members.`);
}

/** The leading columns are as wide as their widest cell, but no narrower than `least`. */
const print = (
  terminal: Terminal,
  rows: readonly (readonly (string | number)[])[],
  least: readonly number[],
): Promise<boolean> => {
  const widths = least.map((width) => Math.abs(width));
  for (const [at, width] of least.entries())
    if (width > 0) widths[at] = Math.max(width, ...rows.slice(1).map((row) => String(row[at]).length));
  return terminal.print(rows.map((row) => `${padded(row, widths)}\n`).join(''));
};

function tasksText(assignment: Tasks, prefix = ''): string {
  const text = (role: string, tasks: Tasks['activeTasks']): string =>
    tasks.length === 0
      ? ''
      : `${prefix}${role}: ${tasks
          .map(({ partitions, subtopologyId }) => `${subtopologyId}:[${partitions.join()}]; `)
          .join('')}`;
  const { activeTasks, standbyTasks, warmupTasks } = assignment;
  return text('ACTIVE', activeTasks) + text('STANDBY', standbyTasks) + text('WARMUP', warmupTasks);
}

async function printMembers(
  group: StreamsDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { assignmentEpoch, groupId, members, topology } = group;
  if (members.length === 0) return;
  if (!isVerbose) {
    const rows = members.map(({ assignment, clientId, memberId, processId }) => [
      groupId,
      memberId,
      processId,
      clientId,
      tasksText(assignment),
    ]);
    await print(
      terminal,
      [['GROUP', 'MEMBER', 'PROCESS', 'CLIENT-ID', 'ASSIGNMENTS'], ...rows],
      [15, 15, 15, 15],
    );
    return;
  }
  // Kafka omits the space before the member.
  const cells = (topologyEpoch: string | number, memberId: string, width: number): string =>
    `${String(topologyEpoch).padEnd(15)}${memberId.padEnd(width)}`;
  const width = Math.max(15, ...members.map(({ memberId }) => memberId.length));
  const rows = members.map((member) => [
    groupId,
    assignmentEpoch,
    cells(topology?.epoch ?? 0, member.memberId, width),
    member.isClassic ? 'classic' : 'streams',
    member.memberEpoch,
    member.processId,
    member.clientId,
    tasksText(member.assignment) + tasksText(member.targetAssignment, 'TARGET-'),
  ]);
  const head = [
    'GROUP',
    'TARGET-ASSIGNMENT-EPOCH',
    cells('TOPOLOGY-EPOCH', 'MEMBER', width),
    'MEMBER-PROTOCOL',
    'MEMBER-EPOCH',
    'PROCESS',
    'CLIENT-ID',
    'ASSIGNMENTS',
  ];
  await print(terminal, [head, ...rows], [15, -25, 0, -15, -15, 15, 15]);
}

async function printState(
  cluster: Cluster,
  group: StreamsDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { assignmentEpoch, assignorName, groupEpoch, groupId, groupState, members } = group;
  await tellState(group, terminal);
  const { host, port } = group.coordinator;
  const { brokers } = await cluster.describe([]);
  const id = brokers.find((broker) => broker.host === host && broker.port === port)?.id ?? -1;
  const head = [
    'GROUP',
    'COORDINATOR (ID)',
    'ASSIGNOR',
    'STATE',
    ...(isVerbose ? ['GROUP-EPOCH', 'TARGET-ASSIGNMENT-EPOCH'] : []),
    '#MEMBERS',
  ];
  const row = [
    groupId,
    `${host}:${port} (${id})`,
    assignorName ?? '',
    groupState,
    ...(isVerbose ? [groupEpoch, assignmentEpoch] : []),
    members.length,
  ];
  await print(terminal, [head, row], [15, 25, 15, -25, ...(isVerbose ? [-15, -25] : [])]);
}

/** Prints the lag of the active tasks' input. Without a committed offset, the whole log counts as lag. */
async function printPositions(
  cluster: Cluster,
  group: StreamsDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { groupId, members } = group;
  if (members.length === 0) return;
  const partitions = members
    .flatMap(({ assignment }) => partitionsOf(group, assignment.activeTasks))
    .flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition })));
  const lags = await partitionLagsFromStart(cluster, partitions, await committedOffsets(cluster, groupId));
  const rows = lags.map(({ endOffset, lag, leaderEpoch, offset, partition, topic }) => [
    groupId,
    topic,
    partition,
    // Kafka pads the last column only in this table.
    ...(isVerbose ? [offset ?? '-', leaderEpoch ?? '-', endOffset!, String(lag).padEnd(15)] : [lag!]),
  ]);
  const head = [
    'GROUP',
    'TOPIC',
    'PARTITION',
    ...(isVerbose ? ['CURRENT-OFFSET', 'LEADER-EPOCH', 'LOG-END-OFFSET', 'OFFSET-LAG     '] : ['OFFSET-LAG']),
  ];
  await print(terminal, [head, ...rows], [15, 15, -10, ...(isVerbose ? [-15, -15, -15] : [])]);
}
