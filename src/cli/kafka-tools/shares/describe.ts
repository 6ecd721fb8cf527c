/** `kafka-share-groups --describe`: start offsets with lag, members, or states. */

import { describeShareGroup, type GroupDescription } from '../../../client/admin/group-descriptions';
import { comparePartitions } from '../../../client/admin/offsets';
import { sharePartitions } from '../../../client/admin/share-groups';
import type { Cluster } from '../../../client/cluster';
import { wrapped } from '../java/errors';
import { padded, type Terminal } from '../shell/terminal';
import { chosenGroups, type ShareArgs } from './options';

type Row = readonly (string | number)[];

/** Minimum width of each column, by heading. */
type Columns = Readonly<Record<string, number>>;

const verboseHeads: readonly string[] = ['LEADER-EPOCH', 'MEMBER-EPOCH', 'GROUP-EPOCH', 'ASSIGNMENT-EPOCH'];

export function tableOf(columns: Columns, rows: readonly Row[], isVerbose = false): string {
  const heads = Object.keys(columns);
  const isShown = (_: unknown, at: number): boolean => isVerbose || !verboseHeads.includes(heads[at]!);
  const widths = Object.values(columns)
    .map((least, at) => rows.reduce((width, row) => Math.max(width, String(row[at]).length), least))
    .filter(isShown)
    .slice(0, -1);
  return `${[heads, ...rows].map((row) => `\n${padded(row.filter(isShown), widths)}`).join('')}\n`;
}

export async function describeGroups(
  cluster: Cluster,
  options: ShareArgs,
  terminal: Terminal,
): Promise<void> {
  const names = await chosenGroups(cluster, options);
  const groups = await Promise.all(names.map((name) => describeShareGroup(cluster, name))).catch(
    (error: unknown) => {
      throw wrapped(error);
    },
  );
  const isVerbose = options.has('verbose');
  for (const group of groups) {
    if (group.state === 'Empty' && (options.has('members') || options.has('state')))
      terminal.tell(`\nShare group '${group.group}' has no active members.\n`);
    if (options.has('members')) await terminal.print(membersText(group, isVerbose));
    else if (options.has('state')) await terminal.print(await stateText(cluster, group, isVerbose));
    else await terminal.print(await offsetsText(cluster, group.group, isVerbose));
  }
}

function membersText({ group, members }: GroupDescription, isVerbose: boolean): string {
  if (members.length === 0) return '';
  const rows = members
    .toSorted((left, right) => (left.memberId < right.memberId ? -1 : 1))
    .map(({ assigned, clientId, epoch, host, memberId }) => {
      const count = assigned.reduce((sum, { partitions }) => sum + partitions.length, 0);
      const topics = assigned.map(
        ({ partitions, topic }) => `${topic}:${partitions.toSorted((left, right) => left - right).join()}`,
      );
      return [group, memberId, host, clientId, count, epoch!, topics.sort().join(';')];
    });
  const columns = {
    GROUP: 15,
    'CONSUMER-ID': 15,
    HOST: 15,
    'CLIENT-ID': 15,
    '#PARTITIONS': 12,
    'MEMBER-EPOCH': 13,
    ASSIGNMENT: 0,
  };
  return tableOf(columns, rows, isVerbose);
}

async function stateText(cluster: Cluster, described: GroupDescription, isVerbose: boolean): Promise<string> {
  const { epoch, group, members, state, targetEpoch } = described;
  const { host, port } = described.coordinator;
  const { brokers } = await cluster.describe([]);
  const id = brokers.find((broker) => broker.host === host && broker.port === port)?.id ?? -1;
  const columns = {
    GROUP: 15,
    'COORDINATOR (ID)': 25,
    STATE: 15,
    'GROUP-EPOCH': 12,
    'ASSIGNMENT-EPOCH': 17,
    '#MEMBERS': 0,
  };
  const row = [group, `${host}:${port}  (${id})`, state, epoch!, targetEpoch!, members.length];
  return tableOf(columns, [row], isVerbose);
}

async function offsetsText(cluster: Cluster, group: string, isVerbose: boolean): Promise<string> {
  const rows = (await sharePartitions(cluster, group))
    .toSorted(comparePartitions)
    .map(({ lag, leaderEpoch, offset, partition, topic }) => [
      group,
      topic,
      partition,
      ...(offset < 0 ? ['-', '-', '-'] : [leaderEpoch, offset, lag ?? '-']),
    ]);
  if (rows.length === 0) return `\nShare group '${group}' has no offset information.\n`;
  const columns = { GROUP: 15, TOPIC: 15, PARTITION: 10, 'LEADER-EPOCH': 13, 'START-OFFSET': 13, LAG: 0 };
  return tableOf(columns, rows, isVerbose);
}
