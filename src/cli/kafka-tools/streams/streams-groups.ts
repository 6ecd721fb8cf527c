/** `kafka-streams-groups`: Kafka Streams applications whose tasks the broker assigns. */

import type { Cluster } from '../../../client/cluster';
import { excludeScenarios, filterOf, printError } from '../groups/options';
import { deletePositions } from '../groups/positions';
import { sentenceOf, traceText } from '../java/errors';
import { adminSettings } from '../shell/client-settings';
import { adminOf, awaitAdmin } from '../shell/connect';
import { exclude, require, UsageError } from '../shell/options';
import { padded, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { deleteGroups, inputPartitions } from './delete';
import { describeGroups } from './describe';
import { type StreamsArgs, type StreamsOption, streamsGroups, streamsOptions } from './options';
import { resetOffsets } from './reset';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;

export const streamsGroupsTool: Tool = {
  about: 'This tool helps to list, describe, delete and manage the offsets of streams groups.',
  options: streamsOptions,
  run: async (options: StreamsArgs, terminal) => {
    require(options, 'bootstrap-server');
    check(options);
    if (actions.filter((action) => options.has(action)).length !== 1)
      throw new UsageError(
        'Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.',
      );
    let cluster: Cluster | null = null;
    try {
      const settings = await adminSettings(options, terminal, ['request.timeout.ms']);
      cluster = await adminOf(options.text('bootstrap-server')!, settings);
      const call = options.has('list') ? 'listGroups' : 'describeStreamsGroups(api=FIND_COORDINATOR)';
      await awaitAdmin(cluster, terminal, call, options.whole('timeout', 64) ?? 30_000);
      await act(cluster, options, terminal);
      return 0;
    } catch (error) {
      if (error instanceof UsageError) throw error;
      await printError(terminal, `Executing streams group command failed due to ${sentenceOf(error)}`);
      terminal.tell(traceText(error));
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

const named = (...options: readonly StreamsOption[]): string =>
  options.map((option) => `[${option}]`).join(', ');

function check(options: StreamsArgs): void {
  const hasGroups = options.has('group') || options.has('all-groups');
  const demandGroups = (action: StreamsOption): void => {
    if (!hasGroups)
      throw new UsageError(`Option [${action}] takes one of these options: ${named('all-groups', 'group')}`);
  };
  if (options.has('describe')) {
    demandGroups('describe');
    checkDescribe(options);
  }
  if (options.has('delete')) {
    demandGroups('delete');
    if (options.has('input-topic') || options.has('all-input-topics'))
      throw new UsageError(
        'Kafka Streams does not support topic-specific offset deletion from a streams group.',
      );
  }
  if (options.has('delete-offsets')) checkDeleteOffsets(options);
  if (options.has('reset-offsets')) {
    if (options.has('dry-run') === options.has('execute'))
      throw new UsageError(
        options.has('execute')
          ? 'Option [reset-offsets] only accepts one of [execute] and [dry-run]'
          : 'Option [reset-offsets] takes the option: [execute] or [dry-run]',
      );
    demandGroups('reset-offsets');
    excludeScenarios(options);
  }
  checkInternalTopics(options);
  if ((options.has('dry-run') || options.has('execute')) && !options.has('reset-offsets'))
    throw new UsageError('Only Option [reset-offsets] accepts [execute] or [dry-run]');
  exclude(options, 'list', 'members', 'offsets');
  exclude(options, 'group', 'all-groups', 'list');
  exclude(options, 'input-topic', 'list', 'describe', 'delete');
}

function checkDescribe(options: StreamsArgs): void {
  const parts = (['members', 'offsets', 'state'] as const).filter((part) => options.has(part));
  if (parts.length > 1)
    throw new UsageError(
      `Option [describe] takes at most one of these options: ${named('members', 'offsets', 'state', 'topology')}`,
    );
  if (options.text('state') !== null)
    throw new UsageError('Option [describe] does not take a value for [state]');
}

function checkDeleteOffsets(options: StreamsArgs): void {
  if (!options.has('group') || !(options.has('input-topic') || options.has('all-input-topics')))
    throw new UsageError(
      `Option [delete-offsets] takes the [group] and one of these options: ${named('all-input-topics', 'input-topic')}`,
    );
  const groups = options.texts('group');
  if (groups.length > 1)
    throw new UsageError(
      `Option [delete-offsets] supports only one [group] at a time, but found: [${groups.join(', ')}]`,
    );
}

function checkInternalTopics(options: StreamsArgs): void {
  const isReset = options.has('reset-offsets');
  if (options.has('delete-all-internal-topics')) {
    if (!isReset && !options.has('delete'))
      throw new UsageError(
        `Option [delete-all-internal-topics] takes one of these options: ${named('delete', 'reset-offsets')}`,
      );
    if (isReset && !options.has('execute'))
      throw new UsageError(
        'Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used.',
      );
  } else if (options.has('delete-internal-topic') && !(isReset && options.has('execute')))
    throw new UsageError('Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.');
}

async function act(cluster: Cluster, options: StreamsArgs, terminal: Terminal): Promise<void> {
  if (options.has('list')) await list(cluster, options, terminal);
  else if (options.has('describe')) await describeGroups(cluster, options, terminal);
  else if (options.has('delete')) await deleteGroups(cluster, options, terminal);
  else if (options.has('reset-offsets')) await resetOffsets(cluster, options, terminal);
  else {
    const group = options.text('group')!;
    const chosen = options.has('all-input-topics')
      ? { partitions: await inputPartitions(cluster, group), words: [] }
      : { words: options.texts('input-topic') };
    await deletePositions(cluster, group, chosen, terminal);
  }
}

const states: readonly string[] = ['Empty', 'NotReady', 'Stable', 'Assigning', 'Reconciling', 'Dead'];

async function list(cluster: Cluster, options: StreamsArgs, terminal: Terminal): Promise<void> {
  const inStates = filterOf('state', options.text('state'), states);
  const groups = await streamsGroups(cluster);
  if (!options.has('state')) {
    await terminal.print(groups.map(({ group }) => `${group}\n`).join(''));
    return;
  }
  const rows = groups
    .filter(({ state }) => inStates?.has(state) ?? true)
    .map(({ group, state }) => [group, state]);
  const widths = [Math.max(15, ...rows.map(([group]) => group!.length))];
  await terminal.print([['GROUP', 'STATE'], ...rows].map((row) => `${padded(row, widths)}\n`).join(''));
}
