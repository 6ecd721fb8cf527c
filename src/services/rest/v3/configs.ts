/** v3: the settings of a topic, of a broker, and of all brokers. */
import {
  alterConfigs,
  type Config,
  type ConfigChange,
  ConfigSource,
  DEFAULT_CONFIG,
  describeConfigs,
  type Resource,
  ResourceType,
} from '../../../client/admin/configs';
import { ResponseError } from '../../../client/errors';
import { NO_CONTENT, type RestRoute, respond } from '../routing/route';
import { listTopics } from '../topic-info';
import { findBroker } from './cluster';
import {
  bodyOf,
  type ClusterCall,
  clusterRoute,
  describeBrokers,
  found,
  listResponse,
  resource,
  streamedListResponse,
} from './resources';

/** What has the settings. */
interface Owner {
  readonly resource: Resource;
  readonly path: readonly (string | number)[];
  /** The start of a setting's resource name. */
  readonly prefix: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Gone, or hidden from the caller. */
const isOmitted = (error: unknown): boolean =>
  error instanceof ResponseError &&
  /^(?:UNKNOWN_TOPIC_OR_PARTITION|TOPIC_AUTHORIZATION_FAILED)$/.test(error.code);

const byName = (left: Config, right: Config): number => (left.name < right.name ? -1 : 1);

/** @param allOwnersOf  For the path with a hyphen in place of the owner. */
function routesOf(
  path: string,
  kind: string,
  ownerOf: (call: ClusterCall) => Promise<Owner>,
  allOwnersOf: ((call: ClusterCall) => Promise<readonly Owner[]>) | null = null,
): readonly RestRoute[] {
  const configJson = (call: ClusterCall, owner: Owner, config: Config): unknown => ({
    ...resource(call, kind, [...owner.path, config.name], `${owner.prefix}=${config.name}`),
    ...owner.fields,
    name: config.name,
    value: config.value,
    is_default: config.source === DEFAULT_CONFIG,
    is_read_only: config.isReadOnly,
    is_sensitive: config.isSensitive,
    source: ConfigSource[config.source] ?? 'UNKNOWN',
    synonyms: config.synonyms.map(({ name, source, value }) => ({
      name,
      value,
      source: ConfigSource[source] ?? 'UNKNOWN',
    })),
  });
  const describe = async ({ cluster }: ClusterCall, owner: Owner): Promise<readonly Config[]> =>
    (await cluster.retrying(() => describeConfigs(cluster, [owner.resource])))[0]!;
  const find = async (call: ClusterCall, owner: Owner): Promise<Config> =>
    found(
      (await describe(call, owner)).find(({ name }) => name === call.params.name),
      `The setting ${call.params.name}`,
    );
  const change = async (call: ClusterCall, operation: 'set' | 'delete', value: string | null) => {
    const owner = await ownerOf(call);
    // Only a topic lists all the settings that it can have.
    if (owner.resource.type === ResourceType.topic) await find(call, owner);
    await alterConfigs(call.cluster, owner.resource, [{ operation, key: call.params.name!, value }]);
    return NO_CONTENT;
  };
  const listAll = async (call: ClusterCall) => {
    const owners = await allOwnersOf!(call);
    const partOf = (owner: Owner): Promise<readonly unknown[]> =>
      call.clients
        .use(call.caller, ({ cluster }) => describe({ ...call, cluster }, owner))
        .then(
          (configs) => configs.toSorted(byName).map((config) => configJson(call, owner, config)),
          (error) => (isOmitted(error) ? [] : Promise.reject(error)),
        );
    // Before the headers, so that a missing permission on the cluster has its status.
    const first = owners.length === 0 ? [] : await partOf(owners[0]!);
    async function* parts(): AsyncGenerator<readonly unknown[]> {
      yield first;
      for (const owner of owners.slice(1)) yield await partOf(owner);
    }
    return streamedListResponse(call, kind, parts());
  };
  return [
    ...(allOwnersOf === null ? [] : [clusterRoute('GET', path.replace(/:\w+/, '-'), listAll)]),
    clusterRoute('GET', path, async (call) => {
      const owner = await ownerOf(call);
      const configs = (await describe(call, owner)).toSorted(byName);
      return listResponse(call, kind, configs, (config) => configJson(call, owner, config));
    }),
    clusterRoute('POST', `${path}:alter`, async (call) => {
      const body = bodyOf(call, ['data', 'validate_only']);
      const changes = (body.objects('data', ['name', 'value', 'operation']) ?? body.missing('data')).map(
        (entry): ConfigChange => ({
          operation: entry.choice('operation', ['set', 'delete']) ?? 'set',
          key: entry.name('name') ?? entry.missing('name'),
          value: entry.name('value'),
        }),
      );
      await alterConfigs(
        call.cluster,
        (await ownerOf(call)).resource,
        changes,
        body.boolean('validate_only') ?? false,
      );
      return NO_CONTENT;
    }),
    clusterRoute('GET', `${path}/:name`, async (call) => {
      const owner = await ownerOf(call);
      return respond(call, configJson(call, owner, await find(call, owner)));
    }),
    clusterRoute('PUT', `${path}/:name`, (call) =>
      change(call, 'set', bodyOf(call, ['value']).name('value')),
    ),
    clusterRoute('DELETE', `${path}/:name`, (call) => change(call, 'delete', null)),
  ];
}

const topicOwner = (name: string): Owner => ({
  resource: { type: ResourceType.topic, name },
  path: ['topics', name, 'configs'],
  prefix: `topic=${name}/config`,
  fields: { topic_name: name },
});

const brokerOwner = ({ id }: { readonly id: number }): Owner => ({
  resource: { type: ResourceType.broker, name: String(id) },
  path: ['brokers', id, 'configs'],
  prefix: `broker=${id}/config`,
  fields: { broker_id: id },
});

export const configRoutes: readonly RestRoute[] = [
  ...routesOf(
    '/topics/:topic_name/configs',
    'KafkaTopicConfig',
    async ({ params }) => topicOwner(params.topic_name!),
    async ({ cluster, request }) =>
      (await listTopics(cluster, request.memory)).map(({ name }) => topicOwner(name)),
  ),
  ...routesOf(
    '/brokers/:broker_id/configs',
    'KafkaBrokerConfig',
    async (call) => brokerOwner(await findBroker(call)),
    async ({ cluster }) =>
      (await describeBrokers(cluster)).brokers.toSorted((left, right) => left.id - right.id).map(brokerOwner),
  ),
  ...routesOf('/broker-configs', 'KafkaClusterConfig', async () => ({
    resource: { type: ResourceType.broker, name: '' },
    path: ['broker-configs'],
    prefix: 'broker-config',
    fields: { config_type: 'BROKER' },
  })),
];
