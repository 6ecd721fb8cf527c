/** `kafka-topics`: creates, lists, describes, alters and deletes topics. */

import { ErrorCode } from '../../../../protocol';
import { createPartitions, createTopics, deleteTopics } from '../../../client/admin/topics';
import type { Cluster } from '../../../client/cluster';
import type { ResponseError } from '../../../client/errors';
import { illegal, JavaError, sentenceOf, traceText } from '../java/errors';
import { adminSettings } from '../shell/client-settings';
import { adminOf, awaitAdmin, bootstrapWithoutZookeeper, maxWaitOf } from '../shell/connect';
import { exclude, require, UsageError } from '../shell/options';
import { logLine, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { describeTopics } from './describe';
import { existing, type TopicsOption as Name, namesOf, type TopicsArgs, topicsOptions } from './names';

const actions = ['list', 'describe', 'create', 'alter', 'delete'] as const;

const SOURCE = 'org.apache.kafka.tools.TopicCommand';

export const topicsTool: Tool = {
  about: 'This tool helps to create, delete, describe, or change a topic.',
  options: topicsOptions,
  run: async (options: TopicsArgs, terminal) => {
    if (actions.filter((action) => options.has(action)).length !== 1)
      throw new UsageError(
        'Command must include exactly one action: --list, --describe, --create, --alter or --delete',
      );
    if (options.has('delete-config'))
      terminal.tell('delete-config has no effect since Kafka 4.0: kafka-configs removes settings\n');
    check(options, terminal);
    const servers = options.text('bootstrap-server') ?? bootstrapWithoutZookeeper(terminal);
    let cluster: Cluster;
    let maxWaitMs: number;
    try {
      const settings = await adminSettings(options, terminal);
      cluster = await adminOf(servers, settings);
      maxWaitMs = maxWaitOf(settings);
    } catch (error) {
      terminal.tell(`${sentenceOf(error)}\n${traceText(error)}`);
      return 1;
    }
    try {
      const call = options.has('create') ? 'createTopics' : 'listTopics';
      await awaitAdmin(cluster, terminal, call, maxWaitMs);
      await act(cluster, options, terminal);
      return 0;
    } catch (error) {
      await terminal.print(`Error while executing topic command : ${sentenceOf(error)}\n`);
      terminal.tell(logLine('ERROR', traceText(error).trimEnd(), SOURCE));
      return 1;
    } finally {
      await cluster.close();
    }
  },
};

function check(options: TopicsArgs, terminal: Terminal): void {
  if (!options.has('bootstrap-server') && !options.has('zookeeper'))
    throw new UsageError('--bootstrap-server must be specified');
  if (options.has('describe') && options.has('if-exists')) {
    if (!options.has('topic') && !options.has('topic-id'))
      throw new UsageError('--topic or --topic-id is required to describe a topic');
    if (options.has('topic') && options.has('topic-id'))
      terminal.tell('Only the topic id is used when both --topic and --topic-id are given\n');
  }
  if (!options.has('list') && !options.has('describe')) require(options, 'topic');
  if (options.has('alter')) {
    if (options.has('config') && options.has('bootstrap-server'))
      throw new UsageError(
        'Option combination "[[bootstrap-server], [config]]" can\'t be used with option "[alter]"' +
          ' (To alter topic configurations, the kafka-configs tool can be used.)',
      );
    require(options, 'partitions');
  }
  const only = (option: Name, ...allowed: readonly Name[]): void =>
    exclude(options, option, ...actions.filter((action) => !allowed.includes(action)));
  only('config', 'alter', 'create');
  only('partitions', 'alter', 'create');
  only('replication-factor', 'create');
  only('replica-assignment', 'alter', 'create');
  if (options.has('create')) exclude(options, 'replica-assignment', 'partitions', 'replication-factor');
  const reports: readonly Name[] = [
    'under-replicated-partitions',
    'under-min-isr-partitions',
    'at-min-isr-partitions',
    'unavailable-partitions',
  ];
  for (const report of reports) {
    only(report, 'describe');
    exclude(options, report, 'topics-with-overrides');
  }
  only('topics-with-overrides', 'describe');
  only('if-exists', 'alter', 'delete', 'describe');
  only('if-not-exists', 'create');
  only('exclude-internal', 'list', 'describe');
}

async function act(cluster: Cluster, options: TopicsArgs, terminal: Terminal): Promise<void> {
  if (options.has('create')) await create(cluster, options, terminal);
  else if (options.has('list')) await terminal.print(`${(await namesOf(cluster, options)).join('\n')}\n`);
  else if (options.has('describe')) await describeTopics(cluster, options, terminal);
  else if (options.has('alter')) await alter(cluster, options);
  else {
    const names = await existing(cluster, options);
    if (names.length > 0) refuseFirst(await deleteTopics(cluster, names));
  }
}

function refuseFirst(results: readonly { readonly error: ResponseError | null }[]): void {
  for (const { error } of results) if (error !== null) throw error;
}

async function create(cluster: Cluster, options: TopicsArgs, terminal: Terminal): Promise<void> {
  const name = options.text('topic')!;
  const partitions = options.whole('partitions');
  const replicationFactor = options.whole('replication-factor');
  const assignments = assignmentOf(options.text('replica-assignment'));
  const configs = options.texts('config').map((word): readonly [string, string] => {
    const parts = word.split(/\s*=\s*/);
    if (parts.length !== 2)
      throw illegal(
        'requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".',
      );
    return [parts[0]!.trim(), parts[1]!.trim()];
  });
  if (/[._]/.test(name))
    await terminal.print(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide." +
        ' To avoid issues it is best to use either, but not both.\n',
    );
  if (replicationFactor !== null && (replicationFactor > 32_767 || replicationFactor < 1))
    throw illegal('The replication factor must be between 1 and 32767 inclusive');
  if (partitions !== null && partitions < 1) throw illegal('The partitions must be greater than 0');
  const results = await cluster.retrying(() =>
    createTopics(cluster, [
      {
        name,
        partitions: partitions ?? -1,
        replicationFactor: replicationFactor ?? -1,
        configs,
        assignments,
      },
    ]),
  );
  const { error } = results[0]!;
  if (error?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && options.has('if-not-exists')) return;
  if (error !== null) throw error;
  await terminal.print(`Created topic ${name}.\n`);
}

/** `0:1,1:2`: the brokers of each partition. @throws JavaError */
function assignmentOf(message: string | null): readonly (readonly number[])[] {
  if (!message) return [];
  const partitions = message.split(',').map((brokers) =>
    brokers.split(':').map((word) => {
      if (!/^[+-]?\d+$/.test(word.trim()))
        throw new JavaError('java.lang.NumberFormatException', `For input string: "${word.trim()}"`);
      return Number(word);
    }),
  );
  for (const [at, brokers] of partitions.entries()) {
    const twice = brokers.filter((broker, index) => brokers.indexOf(broker) !== index);
    if (twice.length > 0)
      throw new JavaError(
        'org.apache.kafka.server.common.AdminCommandFailedException',
        `Partition replica lists may not contain duplicate entries: ${[...new Set(twice)].join(',')}`,
      );
    if (brokers.length !== partitions[0]!.length)
      throw new JavaError(
        'org.apache.kafka.server.common.AdminOperationException',
        `Partition ${at} has different replication factor: [${brokers.join(', ')}]`,
      );
  }
  return partitions;
}

async function alter(cluster: Cluster, options: TopicsArgs): Promise<void> {
  const total = options.whole('partitions')!;
  const assignment = assignmentOf(options.text('replica-assignment'));
  for (const name of await existing(cluster, options)) {
    const { partitions } = await cluster.topic(name, false, []);
    const own = assignment.length === 0 ? null : assignment.slice(partitions.length);
    await createPartitions(cluster, name, total, own);
  }
}
