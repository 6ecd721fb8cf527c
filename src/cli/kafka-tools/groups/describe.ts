/** `kafka-consumer-groups --describe`: offsets and lag, members, or states. */

import {
  describeConsumerGroup,
  type GroupDescription,
  type MemberDescription,
} from '../../../client/admin/group-descriptions';
import { committedOffsets } from '../../../client/admin/groups';
import { partitionLags } from '../../../client/admin/lag';
import { comparePartitions, type TopicPartition } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { wrapped } from '../java/errors';
import { padded, type Terminal } from '../shell/terminal';
import { chosenGroups, type GroupsArgs, printError } from './options';

export async function describeGroups(
  cluster: Cluster,
  options: GroupsArgs,
  terminal: Terminal,
): Promise<void> {
  const groups: GroupDescription[] = [];
  for (const name of [...(await chosenGroups(cluster, options))].sort()) {
    try {
      groups.push(await describeConsumerGroup(cluster, name));
    } catch (error) {
      throw wrapped(error);
    }
  }
  const isVerbose = options.has('verbose');
  for (const group of groups) {
    if (options.has('members')) await printMembers(group, isVerbose, terminal);
    else if (options.has('state')) await printState(cluster, group, isVerbose, terminal);
    else await printPositions(cluster, group, isVerbose, terminal);
  }
}

/** Prints the notice for the group's state, if any. false: there is nothing more to print. */
async function tellState({ group, state }: GroupDescription, terminal: Terminal): Promise<boolean> {
  if (state === 'Dead') {
    await printError(terminal, `Consumer group '${group}' does not exist.`);
    return false;
  }
  if (state === 'Empty') terminal.tell(`\nConsumer group '${group}' has no active members.\n`);
  else if (state !== 'Stable') terminal.tell(`\nWarning: Consumer group '${group}' is rebalancing.\n`);
  return true;
}

const widest = (least: number, args: readonly string[]): number =>
  Math.max(least, ...args.map(({ length }) => length));

const orDash = (value: string | number | null | undefined): string | number => value ?? '-';

type Row = TopicPartition & { readonly member: MemberDescription | null };

async function printPositions(
  cluster: Cluster,
  description: GroupDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { group, members } = description;
  const committed = await committedOffsets(cluster, group);
  const rows = rowsOf(members, committed);
  if (!(await tellState(description, terminal)) || rows.length === 0) return;
  const lags = await partitionLags(cluster, rows, committed);
  const cells = lags.map(({ endOffset, lag, leaderEpoch, offset, partition, topic }, at) => {
    const { member } = rows[at]!;
    return [
      group,
      topic,
      partition,
      ...(isVerbose ? [orDash(leaderEpoch)] : []),
      orDash(offset),
      orDash(endOffset),
      orDash(lag),
      orDash(member?.memberId),
      orDash(member?.host),
      orDash(member?.clientId),
    ];
  });
  const head = [
    'GROUP',
    'TOPIC',
    'PARTITION',
    ...(isVerbose ? ['LEADER-EPOCH'] : []),
    'CURRENT-OFFSET',
    'LOG-END-OFFSET',
    'LAG',
    'CONSUMER-ID',
    'HOST',
    'CLIENT-ID',
  ];
  const present = members.filter((member) => rows.some((row) => row.member === member));
  const widths = [
    widest(15, [group]),
    widest(
      15,
      rows.map(({ topic }) => topic),
    ),
    10,
    15,
    15,
    15,
    ...(isVerbose ? [15] : []),
    widest(
      15,
      present.map(({ memberId }) => memberId),
    ),
    widest(
      15,
      present.map(({ host }) => host),
    ),
  ];
  await terminal.print(`${[head, ...cells].map((row) => `\n${padded(row, widths)}`).join('')}\n`);
}

/** The members' partitions, busiest member first, then those with a committed offset but no member. */
function rowsOf(members: readonly MemberDescription[], committed: readonly TopicPartition[]): readonly Row[] {
  const byCount = [...members].sort((left, right) => countOf(right) - countOf(left));
  const held = byCount.flatMap((member) =>
    member.assigned
      .flatMap(({ partitions, topic }) => partitions.map((partition) => ({ topic, partition, member })))
      .sort(comparePartitions),
  );
  const isHeld = ({ partition, topic }: TopicPartition): boolean =>
    held.some((one) => one.topic === topic && one.partition === partition);
  const free = committed.filter((one) => !isHeld(one));
  return [...held, ...free.map(({ partition, topic }) => ({ topic, partition, member: null }))];
}

const countOf = ({ assigned }: MemberDescription): number =>
  assigned.reduce((sum, { partitions }) => sum + partitions.length, 0);

async function printMembers(
  description: GroupDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { group, members } = description;
  if (!(await tellState(description, terminal))) return;
  const hasInstances = members.some(({ instanceId }) => instanceId !== null);
  const hasUpgrades = isVerbose && members.some(({ isUpgraded }) => isUpgraded !== null);
  const head = [
    'GROUP',
    'CONSUMER-ID',
    ...(hasInstances ? ['GROUP-INSTANCE-ID'] : []),
    'HOST',
    'CLIENT-ID',
    '#PARTITIONS',
    ...(isVerbose ? ['CURRENT-EPOCH', 'CURRENT-ASSIGNMENT', 'TARGET-EPOCH', 'TARGET-ASSIGNMENT'] : ['']),
    ...(hasUpgrades ? ['UPGRADED'] : []),
  ];
  const rows = members.map((member) => [
    group,
    member.memberId,
    ...(hasInstances ? [member.instanceId ?? ''] : []),
    member.host,
    member.clientId,
    countOf(member),
    ...(isVerbose ? assignmentCells(description, member) : ['']),
    ...(hasUpgrades ? [orDash(member.isUpgraded === null ? null : String(member.isUpgraded))] : []),
  ]);
  const column = (name: string, least: number): number => {
    const at = head.indexOf(name);
    return widest(
      least,
      rows.map((row) => String(row[at])),
    );
  };
  const widths = [
    column('GROUP', 15),
    column('CONSUMER-ID', 15),
    ...(hasInstances ? [column('GROUP-INSTANCE-ID', 17)] : []),
    column('HOST', 15),
    column('CLIENT-ID', 15),
    15,
    ...(isVerbose ? [15, column('CURRENT-ASSIGNMENT', 20), 15, column('TARGET-ASSIGNMENT', 20)] : []),
  ];
  await terminal.print(`\n${[head, ...rows].map((row) => `${padded(row, widths)}\n`).join('')}`);
}

function assignmentCells({ targetEpoch }: GroupDescription, member: MemberDescription): readonly string[] {
  const text = (assignment: MemberDescription['assigned'] | null): string =>
    assignment === null || assignment.length === 0
      ? '-'
      : [...assignment]
          .sort((left, right) => (left.topic < right.topic ? -1 : 1))
          .map(({ partitions, topic }) => `${topic}:${[...partitions].sort((a, b) => a - b).join(',')}`)
          .join(';');
  return [
    String(orDash(member.epoch)),
    text(member.assigned),
    String(orDash(member.target === null ? null : targetEpoch)),
    text(member.target),
  ];
}

async function printState(
  cluster: Cluster,
  description: GroupDescription,
  isVerbose: boolean,
  terminal: Terminal,
): Promise<void> {
  const { assignor, epoch, group, members, state, targetEpoch } = description;
  if (!(await tellState(description, terminal))) return;
  const { host, port } = description.coordinator;
  const { brokers } = await cluster.describe([]);
  const id = brokers.find((broker) => broker.host === host && broker.port === port)?.id ?? -1;
  const coordinator = `${host}:${port}  (${id})`;
  const head = [
    'GROUP',
    'COORDINATOR (ID)',
    'ASSIGNMENT-STRATEGY',
    'STATE',
    ...(isVerbose ? ['GROUP-EPOCH', 'TARGET-ASSIGNMENT-EPOCH'] : []),
    '#MEMBERS',
  ];
  const row = [
    group,
    coordinator,
    assignor || '-',
    state,
    ...(isVerbose ? [orDash(epoch), orDash(targetEpoch)] : []),
    members.length,
  ];
  const widths = [widest(15, [group]), widest(25, [coordinator]), 20, 20, ...(isVerbose ? [15, 25] : [])];
  await terminal.print(`\n${padded(head, widths)}\n${padded(row, widths)}\n`);
}
