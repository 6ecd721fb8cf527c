/** `kafka-streams-groups`: applications of Kafka Streams whose tasks the broker assigns. */
import type { Cluster } from '../../../client/cluster';
import { excludeScenarios, filterOf, printError } from '../groups/options';
import { deletePositions } from '../groups/positions';
import { sentenceOf, traceText } from '../java/errors';
import { adminOf, awaitAdmin, readSettings } from '../shell/connect';
import { exclude, require, UsageError } from '../shell/options';
import { padded, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { deleteGroups, inputPartitions } from './delete';
import { describeGroups } from './describe';
import { type StreamsGiven, type StreamsOption, streamsGroups, streamsOptions } from './options';
import { resetOffsets } from './reset';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;

export const streamsGroupsTool: Tool = {
  about: 'This tool helps to list, describe, delete and manage the offsets of streams groups.',
  options: streamsOptions,
  run: async (given: StreamsGiven, terminal) => {
    require(given, 'bootstrap-server');
    check(given);
    if (actions.filter((action) => given.has(action)).length !== 1)
      throw new UsageError(
        'Command must include exactly one action: --list, --describe, --delete, --reset-offsets, or --delete-offsets.',
      );
    let cluster: Cluster | null = null;
    try {
      const settings = await readSettings(given.text('command-config'));
      cluster = await adminOf(given.text('bootstrap-server')!, settings);
      const call = given.has('list') ? 'listGroups' : 'describeStreamsGroups(api=FIND_COORDINATOR)';
      await awaitAdmin(cluster, terminal, call, given.whole('timeout', 64) ?? 30_000);
      await act(cluster, given, terminal);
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

function check(given: StreamsGiven): void {
  const hasGroups = given.has('group') || given.has('all-groups');
  const demandGroups = (action: StreamsOption): void => {
    if (!hasGroups)
      throw new UsageError(`Option [${action}] takes one of these options: ${named('all-groups', 'group')}`);
  };
  if (given.has('describe')) {
    demandGroups('describe');
    checkDescribe(given);
  }
  if (given.has('delete')) {
    demandGroups('delete');
    if (given.has('input-topic') || given.has('all-input-topics'))
      throw new UsageError(
        'Kafka Streams does not support topic-specific offset deletion from a streams group.',
      );
  }
  if (given.has('delete-offsets')) checkDeleteOffsets(given);
  if (given.has('reset-offsets')) {
    if (given.has('dry-run') === given.has('execute'))
      throw new UsageError(
        given.has('execute')
          ? 'Option [reset-offsets] only accepts one of [execute] and [dry-run]'
          : 'Option [reset-offsets] takes the option: [execute] or [dry-run]',
      );
    demandGroups('reset-offsets');
    excludeScenarios(given);
  }
  checkInternalTopics(given);
  if ((given.has('dry-run') || given.has('execute')) && !given.has('reset-offsets'))
    throw new UsageError('Only Option [reset-offsets] accepts [execute] or [dry-run]');
  exclude(given, 'list', 'members', 'offsets');
  exclude(given, 'group', 'all-groups', 'list');
  exclude(given, 'input-topic', 'list', 'describe', 'delete');
}

function checkDescribe(given: StreamsGiven): void {
  const parts = (['members', 'offsets', 'state'] as const).filter((part) => given.has(part));
  if (parts.length > 1)
    throw new UsageError(
      `Option [describe] takes at most one of these options: ${named('members', 'offsets', 'state', 'topology')}`,
    );
  if (given.text('state') !== null)
    throw new UsageError('Option [describe] does not take a value for [state]');
}

function checkDeleteOffsets(given: StreamsGiven): void {
  if (!given.has('group') || !(given.has('input-topic') || given.has('all-input-topics')))
    throw new UsageError(
      `Option [delete-offsets] takes the [group] and one of these options: ${named('all-input-topics', 'input-topic')}`,
    );
  const groups = given.texts('group');
  if (groups.length > 1)
    throw new UsageError(
      `Option [delete-offsets] supports only one [group] at a time, but found: [${groups.join(', ')}]`,
    );
}

function checkInternalTopics(given: StreamsGiven): void {
  const isReset = given.has('reset-offsets');
  if (given.has('delete-all-internal-topics')) {
    if (!isReset && !given.has('delete'))
      throw new UsageError(
        `Option [delete-all-internal-topics] takes one of these options: ${named('delete', 'reset-offsets')}`,
      );
    if (isReset && !given.has('execute'))
      throw new UsageError(
        'Option [delete-all-internal-topics] takes [execute] when [reset-offsets] is used.',
      );
  } else if (given.has('delete-internal-topic') && !(isReset && given.has('execute')))
    throw new UsageError('Option [delete-internal-topic] takes [reset-offsets] when [execute] is used.');
}

async function act(cluster: Cluster, given: StreamsGiven, terminal: Terminal): Promise<void> {
  if (given.has('list')) await list(cluster, given, terminal);
  else if (given.has('describe')) await describeGroups(cluster, given, terminal);
  else if (given.has('delete')) await deleteGroups(cluster, given, terminal);
  else if (given.has('reset-offsets')) await resetOffsets(cluster, given, terminal);
  else {
    const group = given.text('group')!;
    const chosen = given.has('all-input-topics')
      ? { partitions: await inputPartitions(cluster, group), words: [] }
      : { words: given.texts('input-topic') };
    await deletePositions(cluster, group, chosen, terminal);
  }
}

const states: readonly string[] = ['Empty', 'NotReady', 'Stable', 'Assigning', 'Reconciling', 'Dead'];

async function list(cluster: Cluster, given: StreamsGiven, terminal: Terminal): Promise<void> {
  const inStates = filterOf('state', given.text('state'), states);
  const groups = await streamsGroups(cluster);
  if (!given.has('state')) {
    await terminal.print(groups.map(({ group }) => `${group}\n`).join(''));
    return;
  }
  const rows = groups
    .filter(({ state }) => inStates?.has(state) ?? true)
    .map(({ group, state }) => [group, state]);
  const widths = [Math.max(15, ...rows.map(([group]) => group!.length))];
  await terminal.print([['GROUP', 'STATE'], ...rows].map((row) => `${padded(row, widths)}\n`).join(''));
}
