/** `kafka-share-groups`: groups whose members share partitions. */
import type { Cluster } from '../../../client/cluster';
import { RefusedError } from '../../../client/errors';
import { deleteGroup } from '../../../client/groups';
import {
  deleteShareOffsets,
  moveShareGroup,
  shareOffsets,
  sharePartitions,
} from '../../../client/share-groups';
import { filterOf, printError } from '../groups/options';
import { csvOf, partitionsNamed, planOf, tableOf as planTable } from '../groups/reset';
import { exceptionText, JavaError, sentenceOf, traceText } from '../java/errors';
import { adminOf, awaitAdmin, readSettings } from '../shell/connect';
import { type Given, UsageError } from '../shell/options';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { describeGroups, tableOf } from './describe';
import { checkOptions, chosenGroups, type ShareGiven, shareGroups, shareOptions } from './options';

export const shareGroupsTool: Tool = {
  about: 'This tool helps to list, describe, reset and delete share groups.',
  options: shareOptions,
  run: async (given: ShareGiven, terminal) => {
    checkOptions(given);
    let cluster: Cluster | null = null;
    try {
      const settings = await readSettings(given.text('command-config'));
      cluster = await adminOf(given.text('bootstrap-server')!, settings);
      const call = given.has('list') ? 'listGroups' : 'describeShareGroups(api=FIND_COORDINATOR)';
      await awaitAdmin(cluster, terminal, call, given.whole('timeout', 64) ?? 30_000);
      if (given.has('list')) await list(cluster, given, terminal);
      else if (given.has('describe')) await describeGroups(cluster, given, terminal);
      else if (given.has('delete')) await deleteGroups(cluster, given, terminal);
      else if (given.has('reset-offsets')) await resetOffsets(cluster, given, terminal);
      else await deleteOffsets(cluster, given, terminal);
    } catch (error) {
      if (error instanceof UsageError) throw error;
      await printError(terminal, `Executing share group command failed due to ${sentenceOf(error)}`);
      terminal.tell(traceText(error));
    } finally {
      await cluster?.close();
    }
    // Kafka's tool ends with 0 after a failure, too.
    return 0;
  },
};

async function list(cluster: Cluster, given: ShareGiven, terminal: Terminal): Promise<void> {
  const inStates = filterOf('state', given.text('state'), ['Stable', 'Dead', 'Empty']);
  const rows = (await shareGroups(cluster))
    .filter(({ state }) => inStates?.has(state) ?? true)
    .map(({ group, state }) => [group, state]);
  if (given.has('state')) await terminal.print(tableOf({ GROUP: 15, STATE: 0 }, rows).trimStart());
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

async function deleteGroups(cluster: Cluster, given: ShareGiven, terminal: Terminal): Promise<void> {
  const states = await statesOf(cluster);
  const deleted: string[] = [];
  const failures: string[] = [];
  for (const group of await chosenGroups(cluster, given)) {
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

/** A group that does not exist is made by its new positions. */
async function resetOffsets(cluster: Cluster, given: ShareGiven, terminal: Terminal): Promise<void> {
  const group = given.text('group')!;
  if (((await statesOf(cluster)).get(group) ?? 'Empty') !== 'Empty')
    throw new UsageError(`Share group '${group}' is not empty.`);
  const partitions = given.has('all-topics')
    ? await sharePartitions(cluster, group)
    : await partitionsNamed(cluster, given.texts('topic'));
  const moves = await planOf(cluster, group, partitions, given as Given, terminal, shareOffsets);
  if (given.has('execute')) await moveShareGroup(cluster, group, moves);
  const plans = [[group, moves]] as const;
  await terminal.print(given.has('export') ? csvOf(plans, given as Given) : planTable(plans));
}

async function deleteOffsets(cluster: Cluster, given: ShareGiven, terminal: Terminal): Promise<void> {
  const topics = [...new Set(given.texts('topic'))].sort();
  const errors = await deleteShareOffsets(cluster, given.text('group')!, topics).catch(
    async (error: unknown) => {
      if (!(error instanceof RefusedError)) throw error;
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
