/** v3: topics. */

import { ErrorCode } from '../../../../protocol';
import { authorizedOperations } from '../../../client/admin/acls';
import { createPartitions, createTopic, deleteTopics, type NewTopic } from '../../../client/admin/topics';
import type { Topic } from '../../../client/cluster';
import { check } from '../../../client/errors';
import type { ApiResponse } from '../../../http/api';
import { JsonNumber } from '../../../schema/json';
import { RestError, RestErrorCode } from '../errors';
import { type Fields, INT32_MAX, integerOf } from '../fields';
import { NO_CONTENT, type RestRoute, respond } from '../routing/route';
import { describeTopic, listTopics } from '../topic-info';
import {
  bodyOf,
  type ClusterCall,
  clusterRoute,
  link,
  listResponse,
  resource,
  type Scope,
  urlOf,
} from './resources';

const CREATE_FIELDS: readonly string[] = [
  'topic_name',
  'partitions_count',
  'replication_factor',
  'replicas_assignments',
  'configs',
  'validate_only',
];

const summaryJson = (scope: Scope, name: string, partitions: number, factor: number) => ({
  ...resource(scope, 'KafkaTopic', ['topics', name], `topic=${name}`),
  topic_name: name,
  is_internal: false,
  replication_factor: factor,
  partitions_count: partitions,
  partitions: link(scope, 'topics', name, 'partitions'),
  configs: link(scope, 'topics', name, 'configs'),
  partition_reassignments: link(scope, 'topics', name, 'partitions', '-', 'reassignment'),
  authorized_operations: [],
});

type Operations = Awaited<ReturnType<typeof authorizedOperations>> | null;

const topicJson = (
  scope: Scope,
  { isInternal, name, partitions }: Topic,
  operations: Operations = null,
): unknown => ({
  ...summaryJson(scope, name, partitions.length, partitions[0]?.replicas.length ?? 0),
  is_internal: isInternal,
  authorized_operations: operations?.get(name) ?? [],
});

/** null unless the query asks for them. REST Proxy spells the parameter differently for the list. */
async function operationsOf(
  { cluster, query }: ClusterCall,
  topics: readonly string[] | null,
): Promise<Operations> {
  const isWanted =
    query.boolean('include_authorized_operations') ?? query.boolean('includeAuthorizedOperations');
  return isWanted ? cluster.retrying(() => authorizedOperations(cluster, topics)) : null;
}

/** From an object whose keys are the partitions' numbers. */
function assignmentsOf(body: Fields): readonly (readonly number[])[] {
  const fields = body.object('replicas_assignments', null);
  return (fields?.names ?? []).map(
    (_name, partition) =>
      fields!.list(String(partition), (id, path) =>
        integerOf(id instanceof JsonNumber ? id.text : '', path, 0, INT32_MAX),
      ) ?? fields!.missing(String(partition)),
  );
}

async function create(call: ClusterCall): Promise<ApiResponse> {
  const body = bodyOf(call, CREATE_FIELDS);
  const name = body.text('topic_name') ?? '';
  if (!/^(?!\.{1,2}$)[\w.-]{1,249}$/.test(name)) {
    const message = 'topic_name must have 1 to 249 letters, digits, dots, underscores or hyphens';
    throw new RestError(RestErrorCode.INVALID_PAYLOAD, message);
  }
  const topic: NewTopic = {
    name,
    partitions: body.integer('partitions_count', -INT32_MAX) ?? -1,
    replicationFactor: body.integer('replication_factor', -32_768, 32_767) ?? -1,
    assignments: assignmentsOf(body),
    configs: (body.objects('configs', ['name', 'value']) ?? []).map((config) => [
      config.name('name') ?? config.missing('name'),
      config.name('value') ?? config.missing('value'),
    ]),
  };
  const isDryRun = body.boolean('validate_only') ?? false;
  const { partitions, replicationFactor } = await createTopic(call.cluster, topic, isDryRun);
  const response = respond(
    call,
    summaryJson(call, name, partitions, replicationFactor),
    isDryRun ? 200 : 201,
  );
  return { ...response, headers: { ...response.headers, location: urlOf(call, ['topics', name]) } };
}

async function addPartitions(call: ClusterCall): Promise<ApiResponse> {
  const { cluster, params } = call;
  const body = bodyOf(call, ['partitions_count']);
  const count = body.integer('partitions_count', -INT32_MAX) ?? body.missing('partitions_count');
  await createPartitions(cluster, params.topic_name!, count);
  const topic = await cluster.retrying(async () => {
    const described = await describeTopic(cluster, params.topic_name!);
    // The broker may not have learned of the change yet.
    if (described.partitions.length < count) check(ErrorCode.LEADER_NOT_AVAILABLE, `Topic ${described.name}`);
    return described;
  });
  return respond(call, topicJson(call, topic));
}

export const topicRoutes: readonly RestRoute[] = [
  clusterRoute('GET', '/topics', async (call) => {
    await call.request.memory.reserveListing('topics');
    const operations = await operationsOf(call, null);
    return listResponse(call, 'KafkaTopic', await listTopics(call.cluster, call.request.memory), (topic) =>
      topicJson(call, topic, operations),
    );
  }),
  clusterRoute('POST', '/topics', create),
  clusterRoute('GET', '/topics/:topic_name', async (call) => {
    const topic = await describeTopic(call.cluster, call.params.topic_name!);
    return respond(call, topicJson(call, topic, await operationsOf(call, [topic.name])));
  }),
  clusterRoute('PATCH', '/topics/:topic_name', addPartitions),
  clusterRoute('DELETE', '/topics/:topic_name', async ({ cluster, params }) => {
    const [result] = await deleteTopics(cluster, [params.topic_name!]);
    if (result!.error !== null) throw result!.error;
    return NO_CONTENT;
  }),
];
