/** `kafka-delete-records`: deletes the records before the offsets listed in a file. */

import { ErrorCode } from '../../../protocol';
import { partitionName } from '../../client/admin/offsets';
import { deleteRecords } from '../../client/admin/topics';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import { exceptionText, sentenceOf, traceText } from './java/errors';
import { adminSettings } from './shell/client-settings';
import { adminOf, awaitAdmin, maxWaitOf } from './shell/connect';
import { commandFailure, duplicatesOf, JsonValue } from './shell/input-files';
import { OptionError, type ParsedOptions, require, text, UsageError } from './shell/options';
import type { Terminal } from './shell/terminal';
import type { Tool } from './shell/tool';

const options = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
  'offset-json-file': text(
    'file',
    'REQUIRED: {"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}; -1 deletes all',
  ),
} as const;

export const deleteRecordsTool: Tool = {
  about: 'This tool helps to delete records of the given partitions down to the specified offset.',
  options,
  run: async (parsed: ParsedOptions<keyof typeof options>, terminal) => {
    require(parsed, 'bootstrap-server', 'offset-json-file');
    let cluster: Cluster | null = null;
    try {
      const settings = await adminSettings(parsed, terminal);
      cluster = await adminOf(parsed.text('bootstrap-server')!, settings);
      const wanted = await wantedOf(parsed.text('offset-json-file')!);
      await awaitAdmin(cluster, terminal, 'deleteRecords(api=METADATA)', maxWaitOf(settings));
      await remove(cluster, wanted, terminal);
      return 0;
    } catch (error) {
      if (error instanceof UsageError || error instanceof OptionError) throw error;
      terminal.tell(`${sentenceOf(error)}\n${traceText(error)}`);
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

interface Wanted {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** @throws JavaError */
async function wantedOf(file: string): Promise<readonly Wanted[]> {
  const json = await JsonValue.read(file);
  if (!json.has('partitions')) throw json.error('Missing partitions field');
  const wanted = json
    .get('partitions')
    .items()
    .map((item) => ({ ...item.topicPartition(), offset: item.get('offset').integer(64) }));
  const duplicates = duplicatesOf(wanted.map(partitionName));
  if (duplicates.length > 0)
    throw commandFailure(`Offset json file contains duplicate topic partitions: ${duplicates.join()}`);
  return wanted;
}

async function remove(cluster: Cluster, wanted: readonly Wanted[], terminal: Terminal): Promise<void> {
  await terminal.print('Executing records delete operation\n');
  const lines: string[] = [];
  const failed = ({ partition, topic }: Wanted, error: unknown): unknown =>
    lines.push(`partition: ${topic}-${partition}\terror: ${exceptionText(error)}\n`);
  for (const name of new Set(wanted.map(({ topic }) => topic))) {
    const own = wanted.filter(({ topic }) => topic === name);
    const [topic] = (await cluster.describe([name])).topics;
    const known = own.filter(({ partition }) => topic!.partitions.some(({ index }) => index === partition));
    for (const one of own)
      if (!known.includes(one))
        failed(
          one,
          new ResponseError(topic!.errorCode || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `Topic ${name}`),
        );
    const offsets = new Map(known.map(({ offset, partition }) => [partition, offset]));
    for (const { error, partition, startOffset } of await deleteRecords(cluster, topic!, offsets)) {
      if (error === null) lines.push(`partition: ${name}-${partition}\tlow_watermark: ${startOffset}\n`);
      else failed(known.find((one) => one.partition === partition)!, error);
    }
  }
  await terminal.print(`Records delete operation completed:\n${lines.join('')}`);
}
