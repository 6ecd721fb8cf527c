/** `kafka-streams-groups --reset-offsets`: makes an application reprocess or skip input. */
import { ErrorCode } from '../../../../protocol';
import { committedOffsets } from '../../../client/admin/groups';
import { partitionKey, type TopicPartition } from '../../../client/admin/offsets';
import { deleteTopics } from '../../../client/admin/topics';
import type { Cluster } from '../../../client/cluster';
import { applyOffsetReset } from '../../../client/consume/reset-offsets';
import { ResponseError } from '../../../client/errors';
import { partitionsIn, printError } from '../groups/options';
import { csvOf, type Move, type Plans, planOf } from '../groups/reset';
import { sentenceOf } from '../java/errors';
import { UsageError } from '../shell/options';
import { padded, type Terminal } from '../shell/terminal';
import { inputPartitions, internalTopics } from './delete';
import { chosenGroups, describedInside, type StreamsArgs } from './options';

export async function resetOffsets(
  cluster: Cluster,
  options: StreamsArgs,
  terminal: Terminal,
): Promise<void> {
  const plans: (readonly [string, readonly Move[]])[] = [];
  for (const group of await chosenGroups(cluster, options)) {
    const { groupState } = await describedInside(cluster, group);
    if (groupState !== 'Empty') {
      await printError(
        terminal,
        `Assignments can only be reset if the group '${group}' is inactive, but the current state is ${groupState}.`,
      );
      plans.push([group, []]);
      continue;
    }
    const partitions = await scopeOf(cluster, group, options, terminal);
    const moves = await planOf(cluster, group, partitions, options, terminal);
    plans.push([group, moves]);
    if (!options.has('execute')) continue;
    await applyOffsetReset(cluster, { group, isShareGroup: false, moves });
    await deleteInternal(cluster, group, options, terminal);
  }
  await terminal.print(options.has('export') ? csvOf(plans, options) : tableOf(plans));
}

function tableOf(plans: Plans): string {
  if (plans.length === 0) return '\n';
  const rows = plans.flatMap(([group, moves]) =>
    moves.map(({ offset, partition, topic }) => [group, topic, partition, offset]),
  );
  const all = [['GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET'], ...rows];
  return `${all.map((row) => `\n${padded(row, [30, 30, 10, 15])}`).join('')}\n`;
}

async function scopeOf(
  cluster: Cluster,
  group: string,
  options: StreamsArgs,
  terminal: Terminal,
): Promise<readonly TopicPartition[]> {
  if (options.has('all-input-topics')) return inputPartitions(cluster, group);
  const words = options.texts('input-topic');
  if (words.length === 0 && !options.has('from-file'))
    throw new UsageError('One of the reset scopes should be defined: --all-input-topics, --input-topic.');
  const partitions: TopicPartition[] = [];
  for (const word of words) {
    if (word.includes(':')) partitions.push(...partitionsIn(word));
    else
      partitions.push(
        ...(await cluster.topic(word, false, [])).partitions.map(({ index }) => ({
          topic: word,
          partition: index,
        })),
      );
  }
  const known = new Set((await committedOffsets(cluster, group)).map(partitionKey));
  if (partitions.every((partition) => known.has(partitionKey(partition)))) return partitions;
  await printError(terminal, `One or more topics are not part of the group '${group}'.`);
  return [];
}

async function deleteInternal(
  cluster: Cluster,
  group: string,
  options: StreamsArgs,
  terminal: Terminal,
): Promise<void> {
  const topics = options.has('delete-all-internal-topics')
    ? await internalTopics(cluster, group, terminal)
    : options.texts('delete-internal-topic');
  const failure = (await deleteTopics(cluster, topics)).find(({ error }) => error !== null)?.error;
  if (failure === undefined) return;
  const isMissing =
    failure instanceof ResponseError && failure.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const reason = isMissing ? 'because the topics do not exist.' : `due to ${sentenceOf(failure)}`;
  await printError(terminal, `Deleting internal topics for group '${group}' failed ${reason}`);
}
