/** `kafka-share-groups`: administers share groups. */

import { deleteGroup } from '../../../client/admin/groups';
import { deleteShareOffsets, shareOffsets, sharePartitions } from '../../../client/admin/share-groups';
import type { Cluster } from '../../../client/cluster';
import { applyOffsetReset } from '../../../client/consume/reset-offsets';
import { ResponseError } from '../../../client/errors';
import { filterOf, printError } from '../groups/options';
import { csvOf, partitionsNamed, planOf, tableOf as planTable } from '../groups/reset';
import { exceptionText, JavaError, sentenceOf, traceText } from '../java/errors';
import { adminSettings } from '../shell/client-settings';
import { adminOf, awaitAdmin } from '../shell/connect';
import { type ParsedOptions, UsageError } from '../shell/options';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { describeGroups, tableOf } from './describe';
import { checkOptions, chosenGroups, type ShareArgs, shareGroups, shareOptions } from './options';

export const shareGroupsTool: Tool = {
  about: 'This tool helps to list, describe, reset and delete share groups.',
  options: shareOptions,
  run: async (options: ShareArgs, terminal) => {
    checkOptions(options);
    let cluster: Cluster | null = null;
    try {
      const settings = await adminSettings(options, terminal, ['request.timeout.ms']);
      cluster = await adminOf(options.text('bootstrap-server')!, settings);
      const call = options.has('list') ? 'listGroups' : 'describeShareGroups(api=FIND_COORDINATOR)';
      await awaitAdmin(cluster, terminal, call, options.whole('timeout', 64) ?? 30_000);
      if (options.has('list')) await list(cluster, options, terminal);
      else if (options.has('describe')) await describeGroups(cluster, options, terminal);
      else if (options.has('delete')) await deleteGroups(cluster, options, terminal);
      else if (options.has('reset-offsets')) await resetOffsets(cluster, options, terminal);
      else await deleteOffsets(cluster, options, terminal);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      await printError(terminal, `Executing share group command failed due to ${sentenceOf(error)}`);
      terminal.tell(traceText(error));
    } finally {
      await cluster?.close();
    }
    // Kafka's tool exits with 0 after a failure too.
    return 0;
  },
};

async function list(cluster: Cluster, options: ShareArgs, terminal: Terminal): Promise<void> {
  const inStates = filterOf('state', options.text('state'), ['Stable', 'Dead', 'Empty']);
  const rows = (await shareGroups(cluster))
    .filter(({ state }) => inStates?.has(state) ?? true)
    .map(({ group, state }) => [group, state]);
  if (options.has('state')) await terminal.print(tableOf({ GROUP: 15, STATE: 0 }, rows).trimStart());
  else await terminal.print(rows.map(([group]) => `${group}\n`).join(''));
}

const statesOf = async (cluster: Cluster): Promise<ReadonlyMap<string, string>> =>
  new Map((await shareGroups(cluster)).map(({ group, state }) => [group, state]));

function whyKept(group: string, state: string | undefined): JavaError | null {
  if (state === 'Empty') return null;
  const errors = 'org.apache.kafka.common.errors';
  return state === undefined
    ? new JavaError(`${errors}.GroupIdNotFoundException`, `Group '${group}' is not a share group.`)
    : new JavaError(`${errors}.GroupNotEmptyException`, `Share group '${group}' is not EMPTY.`);
}

async function deleteGroups(cluster: Cluster, options: ShareArgs, terminal: Terminal): Promise<void> {
  const states = await statesOf(cluster);
  const deleted: string[] = [];
  const failures: string[] = [];
  for (const group of await chosenGroups(cluster, options)) {
    const error = whyKept(group, states.get(group)) ?? (await deleteGroup(cluster, group)).error;
    if (error === null) deleted.push(`'${group}'`);
    else failures.push(`* Group '${group}' could not be deleted due to: ${exceptionText(error)}`);
  }
  if (failures.length === 0) {
    await terminal.print(`Deletion of requested share groups (${deleted.join(', ')}) was successful.\n`);
    return;
  }
  await printError(terminal, ['Deletion of some share groups failed:', ...failures].join('\n'));
  if (deleted.length > 0)
    await terminal.print(`\nThese share groups were deleted successfully: ${deleted.join(', ')}\n`);
}

/** Setting the new offsets creates a group that does not exist. */
async function resetOffsets(cluster: Cluster, options: ShareArgs, terminal: Terminal): Promise<void> {
  const group = options.text('group')!;
  if (((await statesOf(cluster)).get(group) ?? 'Empty') !== 'Empty')
    throw new UsageError(`Share group '${group}' is not empty.`);
  const partitions = options.has('all-topics')
    ? await sharePartitions(cluster, group)
    : await partitionsNamed(cluster, options.texts('topic'));
  const moves = await planOf(cluster, group, partitions, options as ParsedOptions, terminal, shareOffsets);
  if (options.has('execute')) await applyOffsetReset(cluster, { group, isShareGroup: true, moves });
  const plans = [[group, moves]] as const;
  await terminal.print(options.has('export') ? csvOf(plans, options as ParsedOptions) : planTable(plans));
}

async function deleteOffsets(cluster: Cluster, options: ShareArgs, terminal: Terminal): Promise<void> {
  const topics = [...new Set(options.texts('topic'))].sort();
  const errors = await deleteShareOffsets(cluster, options.text('group')!, topics).catch(
    async (error: unknown) => {
      if (!(error instanceof ResponseError)) throw error;
      await printError(terminal, sentenceOf(error));
      return new Map(topics.map((topic) => [topic, error]));
    },
  );
  const rows = topics.map((topic) => [
    topic,
    errors.has(topic) ? `Error: ${sentenceOf(errors.get(topic))}` : 'Successful',
  ]);
  await terminal.print(tableOf({ TOPIC: 15, STATUS: 0 }, rows));
}
