/** Lists, describes and changes topics. */

import { DescribeConfigsRequest, DescribeConfigsResponse, ErrorCode } from '../../../../protocol';
import { withoutDownBrokers } from '../../../client/admin/partition-health';
import { gatherReports, joined } from '../../../client/admin/reports';
import { alterTopic, createPartitions, createTopic, deleteTopics } from '../../../client/admin/topics';
import { applyTrim, planTrim } from '../../../client/admin/trim';
import { deletionRefusalOf } from '../../../client/cdc/source-topics';
import { check, ResponseError } from '../../../client/errors';
import { compacts } from '../../../config/topic-config';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { Operation } from '../../../security/authorizer/actions';
import { mergeClients } from '../../../telemetry/merge-clients';
import { counted } from '../../../text/counted';
import type { Calls, TopicClient, TopicDetail, TopicOutline, TopicSummary } from './api';
import type { Change } from './common-api';
import { connectOptionsOf } from './connect-access';
import { type Context, changedBy, seesCluster, seesTopic } from './context';
import { creationDenial, topicDenials } from './denials';
import { ConsoleError, invalid } from './errors';
import { groupSummaries } from './group-list';
import { Input, isName } from './input';
import { isBrokerUp, leadershipOf } from './leadership';
import { logRanges, partitionsOf } from './ranges';
import type { Verb } from './shown-commands';

const DYNAMIC_TOPIC_CONFIG = 1;
const TOPIC_RESOURCE = 2;

export async function listTopics(_input: Input, context: Context): Promise<Calls['topics']['response']> {
  await context.memory.reserveListing('topics');
  const gathered = await gatherReports(context.cluster, 'partitions', {});
  const { config, metadata } = context.broker.services;
  const topics = new Map<string, TopicSummary>();
  for (const { configs, id, isInternal, name, partitions } of [...metadata.image.topicsByName.values()]) {
    if (context.isSliceOver()) await context.pause();
    if (!seesTopic(context, name)) continue;
    const unhealthy = partitions
      .map((partition) => leadershipOf(context, id, partition))
      .filter(({ isUnderReplicated, leaderId }) => leaderId < 0 || isUnderReplicated);
    topics.set(name, {
      topic: name,
      isInternal: isInternal || name === SCHEMAS_TOPIC_NAME,
      partitions: partitions.length,
      replicationFactor: partitions[0]?.replicas.length ?? 0,
      offsetSpan: 0,
      sizeBytes: 0,
      lastWriteMs: null,
      isCompacted: compacts(config, configs) && seesTopic(context, name, Operation.describeConfigs),
      unhealthyPartitions: unhealthy.length,
      unknownPartitions: partitions.length,
    });
  }
  for (const [topic, , startOffset, endOffset, , sizeBytes, lastWriteMs] of joined(gathered)) {
    const summary = topics.get(topic);
    if (summary === undefined) continue;
    summary.unknownPartitions = Math.max(0, summary.unknownPartitions - 1);
    summary.offsetSpan += endOffset - startOffset;
    summary.sizeBytes += sizeBytes;
    if (endOffset > startOffset && lastWriteMs >= 0)
      summary.lastWriteMs = Math.max(summary.lastWriteMs ?? 0, lastWriteMs);
  }
  return {
    topics: [...topics.values()].sort((left, right) => (left.topic < right.topic ? -1 : 1)),
    creationDenial: creationDenial(context),
    missingBrokers: gathered.missingBrokers,
  };
}

const needsDeletePolicy = (topic: string): string =>
  `To empty ${topic}, its cleanup.policy must include delete, as in compact,delete`;

export async function outlineTopic(input: Input, context: Context): Promise<TopicOutline> {
  const topic = input.name('topic');
  const { errorCode, id, isInternal, partitions } = (await context.cluster.describe([topic])).topics[0]!;
  check(errorCode, `Topic ${topic}`);
  return {
    isInternal: isInternal || topic === SCHEMAS_TOPIC_NAME,
    partitionCount: partitions.length,
    topicId: id,
    denials: topicDenials(context, topic),
  };
}

export async function describeTopic(input: Input, context: Context): Promise<TopicDetail> {
  const { cluster } = context;
  const topic = input.name('topic');
  const { errorCode, id, isInternal, partitions } = (await cluster.describe([topic])).topics[0]!;
  check(errorCode, `Topic ${topic}`);
  const [gathered, clientReports, { groups }] = await Promise.all([
    gatherReports(cluster, 'partitions', { topic }),
    gatherReports(cluster, 'clients', { topic }),
    groupSummaries(context, { topic }),
  ]);
  const logs = new Map(joined(gathered).map((report) => [report[1], report]));
  const clients = mergeClients(joined(clientReports));
  const clientsThat = (direction: 'writes' | 'reads'): TopicClient[] | null =>
    seesCluster(context)
      ? clients.flatMap(({ address, clientId, principal, [direction]: traffic }) =>
          traffic
            .filter((one) => one.topic === topic)
            .map(({ bytes, lastAtMs }) => ({ clientId, principal, address, bytes, lastAtMs })),
        )
      : null;
  const configs = seesTopic(context, topic, Operation.describeConfigs)
    ? await configsOf(topic, context)
    : null;
  const policy = configs?.find(({ name }) => name === 'cleanup.policy')?.value ?? 'delete';
  const denials = topicDenials(context, topic);
  if (policy.includes('compact') && !policy.includes('delete')) denials.empty ??= needsDeletePolicy(topic);
  return {
    topic,
    topicId: id,
    denials,
    isInternal: isInternal || topic === SCHEMAS_TOPIC_NAME,
    partitions: partitions.map((described) => {
      const { index, replicas } = described;
      const { inSyncReplicas, leaderId } = withoutDownBrokers(described, (nodeId) =>
        isBrokerUp(context, nodeId),
      );
      const [, , startOffset = null, endOffset = null, , sizeBytes = null] = logs.get(index) ?? [];
      return {
        partition: index,
        leader: leaderId < 0 ? null : leaderId,
        replicas: [...replicas],
        inSyncReplicas: [...inSyncReplicas],
        startOffset,
        endOffset,
        sizeBytes,
      };
    }),
    configs,
    writers: clientsThat('writes'),
    readers: clientsThat('reads'),
    groups: groups
      .filter(({ topics }) => topics.includes(topic))
      .map(({ group, isLagEstimate, lag, uncommitted }) => ({
        group,
        lag,
        isLagEstimate,
        ...(uncommitted && { uncommitted }),
      })),
    missingBrokers: gathered.missingBrokers,
  };
}

async function configsOf(topic: string, { cluster }: Context): Promise<TopicDetail['configs']> {
  const { results } = await (await cluster.any()).send(
    { request: DescribeConfigsRequest, response: DescribeConfigsResponse },
    {
      resources: [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configurationKeys: null }],
      includeSynonyms: false,
      includeDocumentation: true,
    },
  );
  if (results[0]!.errorCode !== ErrorCode.NONE) return null;
  return results[0]!.configs
    .map(({ configSource, documentation, name, value }) => ({
      name,
      value,
      documentation,
      isDefault: configSource !== DYNAMIC_TOPIC_CONFIG,
    }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
}

function configsIn(input: Input): [key: string, value: string | null][] {
  return Object.entries(new Input(input.fields.configs ?? {}, 'configs').fields).map(([key, value]) => {
    if (!isName(key) || (value !== null && !isName(value)))
      throw invalid('configs: expected strings as values');
    return [key, value];
  });
}

const changed = (
  context: Context,
  topic: string,
  verb: Verb<'topic'>,
  ...options: (string | number)[]
): Change => changedBy(context, `topic ${verb}`, [topic], options, { topic });

export async function addTopic(input: Input, context: Context): Promise<Change> {
  const name = input.name('topic');
  const partitions = input.integer('partitions', { min: 1, otherwise: -1 });
  const replicationFactor = input.integer('replicationFactor', { min: 1, max: 32_767, otherwise: -1 });
  const configs = configsIn(input).flatMap(([key, value]) => (value === null ? [] : [[key, value] as const]));
  await createTopic(context.cluster, { name, partitions, replicationFactor, configs }, false);
  const options = [
    partitions < 0 ? [] : ['--partitions', partitions],
    replicationFactor < 0 ? [] : ['--replicas', replicationFactor],
    configs.flatMap(([key, value]) => ['--config', `${key}=${value}`]),
  ];
  const { size } = context.broker.services.metadata.image.brokers;
  const note = `It has ${counted(size, 'replica')} instead of ${replicationFactor}, because the cluster has only ${counted(size, 'broker')}.`;
  return {
    ...changed(context, name, 'create', ...options.flat()),
    ...(replicationFactor > size && { note }),
  };
}

export async function changeTopic(input: Input, context: Context): Promise<Change> {
  const topic = input.name('topic');
  const configs = configsIn(input);
  const total = input.integer('partitions', { min: 1, otherwise: 0 });
  if (configs.length === 0 && total === 0) throw invalid('Specify configs or partitions');
  const changes: Change[] = [];
  if (configs.length > 0) {
    await alterTopic(
      context.cluster,
      topic,
      configs.map(([key, value]) => ({ operation: value === null ? 'delete' : 'set', key, value })),
    );
    changes.push(
      changed(
        context,
        topic,
        'alter',
        ...configs.flatMap(([key, value]) =>
          value === null ? ['--delete', key] : ['--set', `${key}=${value}`],
        ),
      ),
    );
  }
  if (total > 0) {
    await createPartitions(context.cluster, topic, total);
    changes.push(changed(context, topic, 'add-partitions', '--total', total));
  }
  return { command: changes.map(({ command }) => command).join(' && ') };
}

export async function emptyTopic(input: Input, context: Context): Promise<Change> {
  const problems: string[] = [];
  await logRanges(context, await partitionsOf(context, input.name('topic'), null), problems);
  if (problems.length > 0) throw new ConsoleError('conflict', `${problems[0]}. Nothing was deleted`);
  const topic = await context.cluster.topic(input.name('topic'));
  const plan = await planTrim(context.cluster, topic, { kind: 'end', minus: 0 });
  const results = await applyTrim(context.cluster, topic, plan);
  const change = results.some(({ error }) => error === null)
    ? changed(context, topic.name, 'trim', '--to', 'end')
    : null;
  if (
    results.some(
      ({ error }) => error instanceof ResponseError && error.errorCode === ErrorCode.POLICY_VIOLATION,
    )
  )
    throw invalid(needsDeletePolicy(topic.name));
  const error = results.find((result) => result.error !== null)?.error;
  if (!error) return change!;
  throw change === null
    ? error
    : new ConsoleError('unavailable', `Only some partitions were emptied. ${error.message}`);
}

export async function removeTopic(input: Input, context: Context): Promise<Change> {
  const topic = input.name('topic');
  const refusal = await deletionRefusalOf(context.cluster, [topic], connectOptionsOf(context));
  if (refusal !== null) throw new ConsoleError('conflict', refusal);
  const { error } = (await deleteTopics(context.cluster, [topic]))[0]!;
  if (error !== null) throw error;
  return changed(context, topic, 'delete');
}
