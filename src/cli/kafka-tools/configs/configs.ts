/** `kafka-configs`: shows and changes settings of topics, brokers, groups, users and others. */

import {
  alterConfigs,
  type Config,
  type ConfigChange,
  ConfigSource,
  describeConfigs,
  listConfigured,
  ResourceType,
} from '../../../client/admin/configs';
import { listGroups } from '../../../client/admin/groups';
import type { Cluster } from '../../../client/cluster';
import { illegal, JavaError, sentenceOf, traceText, wrapped } from '../java/errors';
import { adminSettings } from '../shell/client-settings';
import { adminOf, awaitAdmin, bootstrapWithoutZookeeper, maxWaitOf, readSettings } from '../shell/connect';
import { OptionError, UsageError } from '../shell/options';
import { withoutSecrets } from '../shell/secrets';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { isBeforeStart, stageUser } from './before-start';
import {
  type ConfigsArgs,
  type ConfigType,
  checkActions,
  configOptions,
  type Entity,
  entitiesOf,
  settingsIn,
} from './options';
import { alterClientConfigs, describeClientConfigs } from './quotas';

export const configsTool: Tool = {
  about:
    'This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, client-metrics or group',
  options: configOptions,
  run: async (options: ConfigsArgs, terminal) => {
    let cluster: Cluster | null = null;
    try {
      checkActions(options);
      const entities = entitiesOf(options);
      if (
        options.has('zookeeper') &&
        !options.has('bootstrap-server') &&
        options.has('alter') &&
        isBeforeStart()
      ) {
        await stageUser(entities, await changesOf(options));
        // A broker that has started meanwhile may have read the file too early.
        if (isBeforeStart()) {
          terminal.tell(
            'Kafka no longer uses ZooKeeper: the user is created when this broker founds its cluster\n',
          );
          await terminal.print(`Completed updating config for user ${entities[0]!.name}.\n`);
          return 0;
        }
      }
      const controllers = options.text('bootstrap-controller');
      const servers = controllers ?? options.text('bootstrap-server') ?? bootstrapWithoutZookeeper(terminal);
      const settings = await adminSettings(options, terminal);
      cluster = await adminOf(servers, settings, controllers !== null);
      if (options.has('alter')) {
        const changes = await changesOf(options);
        await awaitAdmin(cluster, terminal, 'incrementalAlterConfigs', maxWaitOf(settings));
        await alter(cluster, entities, changes, terminal);
      } else {
        await awaitAdmin(cluster, terminal, 'describeConfigs', maxWaitOf(settings));
        await describe(cluster, entities, options.has('all'), terminal);
      }
      return 0;
    } catch (error) {
      if (error instanceof UsageError || error instanceof OptionError) throw error;
      if (isPlain(error)) terminal.tell(`${sentenceOf(error)}\n`);
      else {
        terminal.tell(
          `Error while executing config command with args '${withoutSecrets(options.words).join(' ')}'\n`,
        );
        terminal.tell(traceText(error));
      }
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

/** These usage errors are printed as a plain message. */
const isPlain = (error: unknown): boolean =>
  error instanceof JavaError && /IllegalArgument|InvalidConfiguration/.test(error.exception);

const resourceTypes: Readonly<Partial<Record<ConfigType, (typeof ResourceType)[keyof typeof ResourceType]>>> =
  {
    topics: ResourceType.topic,
    brokers: ResourceType.broker,
    'broker-loggers': ResourceType.brokerLogger,
    'client-metrics': ResourceType.clientMetrics,
    groups: ResourceType.group,
  };

/** The singular form, as in `topic orders`. */
const singular = (type: ConfigType): string => type.slice(0, -1);

async function changesOf(options: ConfigsArgs): Promise<readonly ConfigChange[]> {
  const args = options.text('add-config');
  const added = args === null ? await readSettings(options.text('add-config-file')) : settingsIn(args);
  const wrong = [...added.keys()].find((key) => !/^[$a-zA-Z0-9._-]*$/.test(key));
  if (wrong !== undefined) throw illegal(`Invalid character found for config key: ${wrong}`);
  const deleted = options.texts('delete-config').flatMap((list) => list.split(','));
  return [
    ...[...added].map(([key, value]) => ({ operation: 'set', key, value }) as const),
    ...deleted.map((key) => ({ operation: 'delete', key: key.trim(), value: '' }) as const),
  ];
}

async function alter(
  cluster: Cluster,
  entities: readonly Entity[],
  changes: readonly ConfigChange[],
  terminal: Terminal,
): Promise<void> {
  const [{ name = '', type }] = entities as [Entity];
  const resourceType = resourceTypes[type];
  if (resourceType === undefined) await alterClientConfigs(cluster, entities, changes);
  else {
    if (type === 'broker-loggers') await checkLoggers(cluster, name, changes);
    try {
      await alterConfigs(cluster, { type: resourceType, name }, changes);
    } catch (error) {
      throw wrapped(error);
    }
  }
  await terminal.print(
    name === ''
      ? `Completed updating default config for ${type} in the cluster.\n`
      : `Completed updating config for ${singular(type)} ${name}.\n`,
  );
}

async function checkLoggers(cluster: Cluster, name: string, changes: readonly ConfigChange[]): Promise<void> {
  const [loggers] = await describeConfigs(cluster, [{ type: ResourceType.brokerLogger, name }]);
  const unknown = changes.filter(({ key }) => !loggers!.some((logger) => logger.name === key));
  if (unknown.length > 0)
    throw new JavaError(
      'org.apache.kafka.common.errors.InvalidConfigurationException',
      `Invalid broker logger(s): ${unknown.map(({ key }) => key).join(',')}`,
    );
}

async function describe(
  cluster: Cluster,
  entities: readonly Entity[],
  isAll: boolean,
  terminal: Terminal,
): Promise<void> {
  const [{ name, type }] = entities as [Entity];
  const resourceType = resourceTypes[type];
  if (resourceType === undefined) {
    await describeClientConfigs(cluster, entities, terminal);
    return;
  }
  // Controllers cannot list topics or groups, and do not count brokers among their nodes.
  const known = cluster.usesControllers && name !== undefined ? [name] : await namesOf(cluster, type);
  if (name && !known.includes(name)) {
    await terminal.print(`The ${singular(type)} '${name}' doesn't exist and doesn't have dynamic config.\n`);
    return;
  }
  for (const one of name === undefined ? known : [name]) {
    const [configs] = await describeConfigs(cluster, [{ type: resourceType, name: one }]);
    const shown = configs!
      .filter(({ source }) => isAll || isDynamic(type, one, source))
      .sort((left, right) => (left.name < right.name ? -1 : 1));
    const head =
      one === ''
        ? `Default configs for ${type} in the cluster are:`
        : `${isAll ? 'All' : 'Dynamic'} configs for ${singular(type)} ${one} are:`;
    await terminal.print(`${[head, ...shown.map(lineOf)].join('\n')}\n`);
  }
}

/** The existing entities; for brokers, the defaults too. */
async function namesOf(cluster: Cluster, type: ConfigType): Promise<readonly string[]> {
  if (type === 'topics') return (await cluster.describe(null)).topics.map(({ name }) => name).sort();
  if (type === 'client-metrics') return listConfigured(cluster, ResourceType.clientMetrics);
  if (type === 'groups') {
    const groups = (await listGroups(cluster)).map(({ group }) => group);
    return [...new Set([...groups, ...(await listConfigured(cluster, ResourceType.group))])].sort();
  }
  const { brokers } = await cluster.describe([]);
  const ids = brokers.map(({ id }) => String(id));
  return type === 'brokers' ? [...ids, ''] : ids;
}

/** Whether a value was set for this entity, rather than as a default or in a file. */
function isDynamic(type: ConfigType, name: string, source: number): boolean {
  const sources: Readonly<Partial<Record<ConfigType, string>>> = {
    topics: 'DYNAMIC_TOPIC_CONFIG',
    brokers: name === '' ? 'DYNAMIC_DEFAULT_BROKER_CONFIG' : 'DYNAMIC_BROKER_CONFIG',
    'client-metrics': 'DYNAMIC_CLIENT_METRICS_CONFIG',
    groups: 'DYNAMIC_GROUP_CONFIG',
  };
  return sources[type] === undefined || ConfigSource[source] === sources[type];
}

function lineOf({ isSensitive, name, synonyms, value }: Config): string {
  const others = synonyms.map((one) => `${ConfigSource[one.source]}:${one.name}=${one.value}`).join(', ');
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${others}}`;
}
