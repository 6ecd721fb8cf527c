/** `kafka-groups`: the groups of all types. */

import { type ListedGroup, listGroups } from '../../client/admin/groups';
import type { Cluster } from '../../client/cluster';
import { exceptionText, illegal, sentenceOf, traceText } from './java/errors';
import { adminSettings } from './shell/client-settings';
import { adminOf, awaitAdmin } from './shell/connect';
import { exclude, flag, type ParsedOptions, text, UsageError } from './shell/options';
import { padded, type Terminal } from './shell/terminal';
import type { Tool } from './shell/tool';

const options = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
  list: flag('List the groups'),
  'group-type': text('type', 'Only groups of this type: classic, consumer, share or streams'),
  protocol: text('protocol', 'Only groups of this protocol'),
  consumer: flag('Only consumer groups, of any type'),
  share: flag('Only share groups'),
  streams: flag('Only streams groups'),
} as const;

type AllArgs = ParsedOptions<keyof typeof options>;

const types: Readonly<Record<string, string>> = {
  classic: 'Classic',
  consumer: 'Consumer',
  share: 'Share',
  streams: 'Streams',
};
const MAX_WAIT_MS = 30_000;

export const allGroupsTool: Tool = {
  about: 'This tool helps to list groups of all types.',
  options,
  run: async (options: AllArgs, terminal) => {
    if (!options.has('bootstrap-server'))
      throw new UsageError('Missing required option(s) [bootstrap-server]');
    if (!options.has('list')) throw new UsageError('Command must include exactly one action: --list.');
    const type = options.text('group-type')?.toLowerCase();
    if (type !== undefined && !Object.hasOwn(types, type)) {
      const error = illegal('--group-type must be a valid group type.');
      terminal.tell(`${sentenceOf(error)}\n${exceptionText(error)}\n`);
      return 1;
    }
    exclude(options, 'consumer', 'group-type', 'protocol', 'share', 'streams');
    exclude(options, 'share', 'consumer', 'group-type', 'protocol', 'streams');
    exclude(options, 'streams', 'consumer', 'group-type', 'protocol', 'share');
    let cluster: Cluster | null = null;
    try {
      cluster = await adminOf(
        options.text('bootstrap-server')!,
        await adminSettings(options, terminal, ['request.timeout.ms']),
      );
      await awaitAdmin(cluster, terminal, 'listGroups', MAX_WAIT_MS);
      await print((await listGroups(cluster)).filter(filterOf(options, type)), terminal);
      return 0;
    } catch (error) {
      await terminal.print(`Error while executing groups command : ${sentenceOf(error)}\n`);
      terminal.tell(traceText(error));
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

function filterOf(options: AllArgs, chosen: string | undefined): (group: ListedGroup) => boolean {
  const wanted = options.text('protocol');
  if (chosen !== undefined || wanted !== null)
    return ({ protocol, type }) =>
      (chosen === undefined || type === chosen) && (wanted === null || protocol === wanted);
  if (options.has('consumer'))
    return ({ protocol, type }) => protocol === 'consumer' || protocol === '' || type === 'consumer';
  const own = (['share', 'streams'] as const).find((type) => options.has(type));
  return ({ type }) => own === undefined || type === own;
}

async function print(groups: readonly ListedGroup[], terminal: Terminal): Promise<void> {
  const rows = groups.map(({ group, protocol, type }) => [group, types[type] ?? '', protocol]);
  const widths = Array(3).fill(Math.max(20, ...rows.flat().map((cell) => cell.length)));
  const lines = [
    padded(['GROUP', 'TYPE', 'PROTOCOL'], widths),
    ...rows.map((row) => `${padded(row, widths)} `),
  ];
  await terminal.print(lines.map((line) => `${line}\n`).join(''));
}
