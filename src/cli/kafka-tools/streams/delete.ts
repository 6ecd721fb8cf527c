/** `kafka-streams-groups`: deletes groups and an application's internal topics. */

import { committedOffsets, deleteGroup } from '../../../client/admin/groups';
import type { TopicPartition } from '../../../client/admin/offsets';
import { deleteTopics } from '../../../client/admin/topics';
import type { Cluster } from '../../../client/cluster';
import { printError } from '../groups/options';
import { exceptionText, illegal, JavaError } from '../java/errors';
import type { Terminal } from '../shell/terminal';
import {
  chosenGroups,
  described,
  describedInside,
  inputTopics,
  type StreamsArgs,
  streamsGroups,
} from './options';

const INTERNAL =
  /(-changelog|-repartition|-subscription-registration-topic|-subscription-response-topic|.-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$/;

/** The application's internal topics, which must also have internal names. */
export async function internalTopics(
  cluster: Cluster,
  group: string,
  terminal: Terminal,
): Promise<readonly string[]> {
  const description = await described(cluster, group);
  const inputs = inputTopics(description);
  const own = (description.topology?.subtopologies ?? [])
    .flatMap((part) => [...part.repartitionSourceTopics, ...part.stateChangelogTopics])
    .map(({ name }) => name)
    .filter((name) => !inputs.has(name));
  const internal: string[] = [];
  for (const topic of own) {
    if (topic.startsWith(`${group}-`) && INTERNAL.test(topic)) internal.push(topic);
    else
      await printError(
        terminal,
        `The internal topic '${topic}' is not inferred as internal and thus will not be deleted with the group '${group}'.`,
      );
  }
  return internal;
}

const quoted = (names: readonly string[]): string => `'${names.join("', '")}'`;

export async function deleteGroups(
  cluster: Cluster,
  options: StreamsArgs,
  terminal: Terminal,
): Promise<void> {
  const known = new Map((await streamsGroups(cluster)).map((group) => [group.group, group.state]));
  const failed = new Map<string, unknown>();
  const deleted: string[] = [];
  const topics = new Map<string, readonly string[]>();
  for (const group of new Set(await chosenGroups(cluster, options))) {
    const state = known.get(group);
    if (state === undefined)
      failed.set(group, illegal(`Group '${group}' does not exist or is not a streams group.`));
    else if (state !== 'Empty')
      failed.set(
        group,
        new JavaError(
          'org.apache.kafka.common.errors.GroupNotEmptyException',
          `Streams group '${group}' is not EMPTY.`,
        ),
      );
    else {
      if (options.has('delete-all-internal-topics')) {
        const internal = await internalTopics(cluster, group, terminal);
        if (internal.length > 0) topics.set(group, internal);
      }
      const { error } = await deleteGroup(cluster, group);
      if (error === null) deleted.push(group);
      else failed.set(group, error);
    }
  }
  const unfinished = new Map<string, unknown>();
  for (const group of deleted) {
    const results = await deleteTopics(cluster, topics.get(group) ?? []);
    for (const { error, name } of results) {
      if (error === null) continue;
      await terminal.print(`Failed to delete internal topic: ${name}\n`);
      unfinished.set(group, error);
    }
  }
  if (failed.size === 0)
    await terminal.print(`Deletion of requested streams groups (${quoted(deleted)}) was successful.\n`);
  else {
    await printError(terminal, 'Deletion of some streams groups failed:');
    for (const [group, error] of failed)
      await terminal.print(`* Group '${group}' could not be deleted due to: ${exceptionText(error)}\n`);
    if (deleted.length > 0)
      await terminal.print(`\nThese streams groups were deleted successfully: ${quoted(deleted)}.\n`);
  }
  if (topics.size === 0 || deleted.length === 0) return;
  if (unfinished.size === 0) {
    const whole = quoted(deleted.filter((group) => topics.has(group)));
    await terminal.print(
      `Deletion of associated internal topics of the streams groups (${whole}) was successful.\n`,
    );
    return;
  }
  await terminal.print('Deletion of some associated internal topics failed:\n');
  for (const [group, error] of unfinished)
    await terminal.print(
      `* Internal topics of the streams group '${group}' could not be deleted due to: ${exceptionText(error)}\n`,
    );
}

/** The partitions of the application's input topics that have a committed offset. */
export async function inputPartitions(cluster: Cluster, group: string): Promise<readonly TopicPartition[]> {
  const inputs = inputTopics(await describedInside(cluster, group));
  return (await committedOffsets(cluster, group))
    .filter(({ topic }) => inputs.has(topic))
    .map(({ partition, topic }) => ({ topic, partition }));
}
