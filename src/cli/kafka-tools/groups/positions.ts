/** `--delete-offsets` of the group tools. */
import { ErrorCode } from '../../../../protocol';
import { deleteOffsets } from '../../../client/admin/group-descriptions';
import type { TopicPartition } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { ResponseError } from '../../../client/errors';
import { exceptionText, sentenceOf } from '../java/errors';
import { padded, type Terminal } from '../shell/terminal';
import { partitionsIn, printError } from './options';

interface Chosen {
  readonly partitions?: readonly TopicPartition[];
  /** Topic arguments as given, optionally with partitions. */
  readonly words: readonly string[];
}

export async function deletePositions(
  cluster: Cluster,
  group: string,
  chosen: Chosen,
  terminal: Terminal,
): Promise<void> {
  const rows: (TopicPartition & { readonly error: unknown })[] = [];
  const partitions = [...(chosen.partitions ?? [])];
  for (const word of new Set(chosen.words)) {
    if (word.includes(':')) {
      partitions.push(...partitionsIn(word));
      continue;
    }
    const [topic] = (await cluster.describe([word])).topics;
    if (topic!.errorCode === ErrorCode.NONE)
      partitions.push(...topic!.partitions.map(({ index }) => ({ topic: word, partition: index })));
    else
      rows.push({ topic: word, partition: -1, error: new ResponseError(topic!.errorCode, `Topic ${word}`) });
  }
  try {
    const results = await deleteOffsets(cluster, group, partitions);
    rows.push(...results);
    // Here Kafka's tool omits topics that do not exist.
    if (results.some(({ error }) => error !== null))
      await printError(terminal, 'Encountered some partition-level error, see the follow-up details.');
    else await terminal.print(`Request succeeded for deleting offsets from group ${group}.\n`);
  } catch (error) {
    await printError(terminal, sentenceOf(error));
    rows.push(...partitions.map((partition) => ({ ...partition, error })));
  }
  const table = rows
    .sort((left, right) => (left.topic + left.partition < right.topic + right.partition ? -1 : 1))
    .map(({ error, partition, topic }) => [
      topic,
      partition < 0 ? '-' : partition,
      error === null ? 'Successful' : `Error: ${exceptionText(error)}`,
    ]);
  const widths = [Math.max(15, ...rows.map(({ topic }) => topic.length)), 10, 15];
  const text = [['TOPIC', 'PARTITION', 'STATUS'], ...table].map((row) => `\n${padded(row, widths)}`).join('');
  await terminal.print(`${text}\n`);
}
