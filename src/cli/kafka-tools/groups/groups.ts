/** `kafka-consumer-groups`: lists, describes, deletes and resets groups. */

import { deleteGroup } from '../../../client/admin/groups';
import type { Cluster } from '../../../client/cluster';
import { compilePattern } from '../../../text/regex/re2';
import { exceptionText, JavaError, sentenceOf, traceText, wrapped } from '../java/errors';
import { adminSettings } from '../shell/client-settings';
import { adminOf, awaitAdmin } from '../shell/connect';
import { exclude, require, UsageError } from '../shell/options';
import { padded, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { describeGroups } from './describe';
import {
  chosenGroups,
  consumerGroups,
  excludeScenarios,
  filterOf,
  type GroupsArgs,
  type GroupsOption,
  groupOptions,
  printError,
} from './options';
import { deletePositions } from './positions';
import { resetOffsets } from './reset';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'] as const;

export const consumerGroupsTool: Tool = {
  about: 'This tool helps to list, describe, delete and manage the offsets of consumer groups.',
  options: groupOptions,
  run: async (options: GroupsArgs, terminal) => {
    if (!options.has('validate-regex')) require(options, 'bootstrap-server');
    check(options, terminal);
    if (actions.filter((action) => options.has(action)).length !== 1)
      throw new UsageError(
        `Command must include exactly one action: ${actions.map((action) => `--${action}`).join(', ')}`,
      );
    if (options.has('validate-regex')) return validateRegex(options.text('validate-regex')!, terminal);
    let cluster: Cluster | null = null;
    try {
      const settings = await adminSettings(options, terminal, ['request.timeout.ms']);
      const timeoutMs = options.whole('timeout', 64) ?? 30_000;
      const servers = options.text('bootstrap-server')!;
      cluster = await adminOf(servers, settings);
      await awaitGroups(cluster, options, terminal, timeoutMs);
      await act(cluster, options, terminal);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      await printError(terminal, `Executing consumer group command failed due to ${sentenceOf(error)}`);
      terminal.tell(traceText(error));
    } finally {
      await cluster?.close();
    }
    // Kafka's tool exits with 0 after a failure too.
    return 0;
  },
};

/** Kafka's tool names the failed call, which depends on the action. */
async function awaitGroups(
  cluster: Cluster,
  options: GroupsArgs,
  terminal: Terminal,
  timeoutMs: number,
): Promise<void> {
  try {
    await awaitAdmin(cluster, terminal, 'describeConsumerGroups(api=FIND_COORDINATOR)', timeoutMs);
  } catch (error) {
    if (!options.has('list') && !options.has('all-groups')) throw wrapped(error);
    const failure = 'org.apache.kafka.common.KafkaException: Failed to find brokers to send ListGroups';
    throw new JavaError('java.lang.RuntimeException', `java.util.concurrent.ExecutionException: ${failure}`);
  }
}

const named = (...options: readonly GroupsOption[]): string =>
  options.map((option) => `[${option}]`).join(', ');

function check(options: GroupsArgs, terminal: Terminal): void {
  const hasGroups = options.has('group') || options.has('all-groups');
  for (const action of ['describe', 'delete', 'reset-offsets'] as const) {
    if (action === 'reset-offsets' && options.has(action)) checkExecution(options, terminal);
    if (options.has(action) && !hasGroups)
      throw new UsageError(`Option [${action}] takes one of these options: ${named('group', 'all-groups')}`);
  }
  if (options.has('describe')) {
    const parts = (['members', 'offsets', 'state'] as const).filter((part) => options.has(part));
    if (parts.length > 1)
      throw new UsageError(
        `Option [describe] takes at most one of these options: ${named('members', 'offsets', 'state')}`,
      );
    if (options.text('state') !== null)
      throw new UsageError('Option [describe] does not take a value for [state]');
  }
  if (options.has('delete') && options.has('topic'))
    throw new UsageError(
      'The consumer does not support topic-specific offset deletion from a consumer group.',
    );
  if (options.has('delete-offsets') && !(options.has('group') && options.has('topic')))
    throw new UsageError(`Option [delete-offsets] takes the following options: ${named('group', 'topic')}`);
  if (options.has('reset-offsets')) {
    excludeScenarios(options);
  }
  exclude(options, 'group', 'all-groups', 'list');
  exclude(options, 'topic', 'list', 'describe');
}

function checkExecution(options: GroupsArgs, terminal: Terminal): void {
  if (options.has('dry-run') && options.has('execute'))
    throw new UsageError('Option [reset-offsets] only accepts one of [execute] and [dry-run]');
  if (!options.has('dry-run') && !options.has('execute'))
    terminal.tell('WARN: No action will be performed as the --execute option is missing.\n');
}

async function validateRegex(pattern: string, terminal: Terminal): Promise<number> {
  // Subscriptions have RE2's syntax, not Java's.
  const compiled = compilePattern(pattern);
  const reason =
    typeof compiled === 'string' ? compiled.replace(/^error parsing regexp: |: `.*`$/gs, '') : null;
  const result = reason === null ? 'valid' : `invalid: ${reason}`;
  await terminal.print(`The regular expression \`${pattern}\` is ${result}.\n`);
  return 0;
}

async function act(cluster: Cluster, options: GroupsArgs, terminal: Terminal): Promise<void> {
  if (options.has('list')) await list(cluster, options, terminal);
  else if (options.has('describe')) await describeGroups(cluster, options, terminal);
  else if (options.has('delete')) await remove(cluster, options, terminal);
  else if (options.has('reset-offsets')) await resetOffsets(cluster, options, terminal);
  else await deletePositions(cluster, options.text('group')!, { words: options.texts('topic') }, terminal);
}

const states: readonly string[] = [
  'Empty',
  'Assigning',
  'Reconciling',
  'Dead',
  'Stable',
  'PreparingRebalance',
  'CompletingRebalance',
];
const types: readonly string[] = ['Consumer', 'Classic'];

const TYPES: Readonly<Record<string, string>> = { classic: 'Classic', consumer: 'Consumer' };

async function list(cluster: Cluster, options: GroupsArgs, terminal: Terminal): Promise<void> {
  const inStates = filterOf('state', options.text('state'), states);
  const ofTypes = filterOf('types', options.text('type'), types);
  const groups = (await consumerGroups(cluster)).map(({ group, state, type }) => ({
    GROUP: group,
    TYPE: TYPES[type] ?? 'Unknown',
    STATE: state,
  }));
  if (!options.has('state') && !options.has('type')) {
    await terminal.print(groups.map(({ GROUP }) => `${GROUP}\n`).join(''));
    return;
  }
  const shown = groups.filter(
    ({ STATE, TYPE }) => (inStates?.has(STATE) ?? true) && (ofTypes?.has(TYPE) ?? true),
  );
  const columns = (['GROUP', 'TYPE', 'STATE'] as const).filter(
    (column) => column === 'GROUP' || options.has(column === 'TYPE' ? 'type' : 'state'),
  );
  const widths = [Math.max(15, ...shown.map(({ GROUP }) => GROUP.length)) + 10, 20, 20];
  const rows = [columns, ...shown.map((group) => columns.map((column) => group[column]))];
  await terminal.print(rows.map((row) => `${padded(row, widths)}\n`).join(''));
}

async function remove(cluster: Cluster, options: GroupsArgs, terminal: Terminal): Promise<void> {
  const results = [];
  for (const group of await chosenGroups(cluster, options)) results.push(await deleteGroup(cluster, group));
  const failed = results.filter(({ error }) => error !== null);
  const deleted = results
    .filter(({ error }) => error === null)
    .map(({ name }) => `'${name}'`)
    .join(', ');
  if (failed.length === 0) {
    await terminal.print(`Deletion of requested consumer groups (${deleted}) was successful.\n`);
    return;
  }
  await printError(terminal, 'Deletion of some consumer groups failed:');
  for (const { error, name } of failed)
    await terminal.print(`* Group '${name}' could not be deleted due to: ${exceptionText(error)}\n`);
  if (deleted !== '') await terminal.print(`\nThese consumer groups were deleted successfully: ${deleted}\n`);
}
