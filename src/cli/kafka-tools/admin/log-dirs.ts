/** `kafka-log-dirs`: the size of each replica, as JSON. */

import { describeLogDirs } from '../../../client/admin/replicas';
import type { Cluster } from '../../../client/cluster';
import { ResponseError } from '../../../client/errors';
import { exceptionOf, TerseError } from '../java/errors';
import { parseInteger } from '../java/numbers';
import { exitCodeOf, serverOptions, withAdmin } from '../shell/admin';
import { flag, type ParsedOptions, require, text } from '../shell/options';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';

const options = {
  ...serverOptions,
  describe: flag('REQUIRED: describe the log directories'),
  'topic-list': text('topic,...', 'Only these topics; default: all'),
  'broker-list': text('id,...', 'Only these brokers; default: all'),
} as const;

type LogDirsArgs = ParsedOptions<keyof typeof options>;

export const logDirsTool: Tool = {
  about: 'This tool helps to query log directory usage on the specified brokers.',
  options,
  run: (options: LogDirsArgs, terminal) => {
    require(options, 'bootstrap-server', 'describe');
    return exitCodeOf(terminal, () =>
      withAdmin(options, terminal, 'listNodes', (cluster) => describe(cluster, options, terminal)),
    );
  },
};

async function describe(cluster: Cluster, options: LogDirsArgs, terminal: Terminal): Promise<void> {
  const listOf = (option: 'topic-list' | 'broker-list'): readonly string[] =>
    (options.text(option) ?? '')
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  const topics = new Set(listOf('topic-list'));
  const wanted = [...new Set(listOf('broker-list').map(parseInteger))];
  const known = (await cluster.describe([])).brokers.map(({ id }) => id).sort((left, right) => left - right);
  const unknown = wanted.filter((id) => !known.includes(id));
  if (unknown.length > 0)
    throw new TerseError(
      `ERROR: The given brokers do not exist from --broker-list: ${unknown.join()}. Current existent brokers: ${known.join()}`,
    );
  const ids = known.filter((id) => wanted.length === 0 || wanted.includes(id));
  await terminal.print('Querying brokers for log directories information\n');
  // The keys are in the order in which Kafka's tool prints them.
  const brokers = await Promise.all(
    ids.map(async (broker) => ({
      broker,
      logDirs: (await describeLogDirs(cluster, broker)).map(({ errorCode, logDir, topics: all }) => ({
        partitions: all
          .filter(({ name }) => topics.size === 0 || topics.has(name))
          .flatMap(({ name, partitions }) =>
            partitions.map(({ isFutureKey, offsetLag, partitionIndex, partitionSize }) => ({
              partition: `${name}-${partitionIndex}`,
              size: partitionSize,
              offsetLag,
              isFuture: isFutureKey,
            })),
          ),
        error: errorCode === 0 ? null : exceptionOf(new ResponseError(errorCode, logDir)),
        logDir,
      })),
    })),
  );
  await terminal.print(
    `Received log directory information from brokers ${ids.join()}\n${JSON.stringify({ brokers, version: 1 })}\n`,
  );
}
