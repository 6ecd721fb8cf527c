/** The HTTP API alone, in place of Confluent's REST Proxy. All requests reach Kafka as the proxy's own principal. */
import { nodeCodecs } from '../../../../protocol/batch';
import { RegistryClient } from '../../../client/registry/registry-client';
import { listElements } from '../../../config/keys';
import { nodeMemoryPlan } from '../../../host/node/heap';
import { everyRight } from '../../../security/authorizer/permissions';
import type { Logger } from '../../../telemetry/logger';
import { openSchemaThreads } from '../../in-broker/task-runner';
import { createRestApi, type RestApi } from '../../rest/api';
import { defaultRestSettings as defaults, type RestSettings } from '../../rest/context';
import { awaitKafka, clusterFactoryOf } from '../common/kafka-connection';
import { type Endpoint, Listeners, urlOf } from '../common/listeners';
import type { Service } from '../common/service';
import type { Settings } from '../common/settings';
import { registryOptionsOf } from './registry-connection';
import { RemoteSchemas } from './remote-schemas';

const BOOTSTRAP_KEYS: readonly string[] = ['bootstrap.servers', 'client.bootstrap.servers'];

/** @throws RefusedSettingError */
export async function createProxyService(settings: Settings, logger: Logger): Promise<Service> {
  if (settings.text('zookeeper.connect') !== null && settings.text(...BOOTSTRAP_KEYS) === null)
    settings.refuse(
      'zookeeper.connect',
      `ZooKeeper is not supported; set ${settings.nameOf(BOOTSTRAP_KEYS[0]!)}`,
    );
  const connect = await clusterFactoryOf(
    settings,
    BOOTSTRAP_KEYS,
    ['client.', 'producer.', 'consumer.', 'admin.'],
    ['security.protocol', 'sasl.mechanism', 'sasl.jaas.config'],
  );
  const restSettings = restSettingsOf(settings);
  const advertised = advertisedUrlsOf(settings);
  const registry = new RegistryClient(await registryOptionsOf(settings));
  const memory = nodeMemoryPlan();
  const schemas = new RemoteSchemas(registry, memory.cacheBytes);
  const listeners = new Listeners('rest', 8082, settings, logger);
  const probe = connect({ clientId: 'pyralog-rest', timeoutMs: restSettings.brokerTimeoutMs });
  const threads = openSchemaThreads(memory);
  // One API for all listeners, so that a consumer instance can be reached through each of them.
  const api = createRestApi({
    settings: restSettings,
    scheme: listeners.endpoints[0]!.scheme,
    clientFor: (_caller, options) => connect(options),
    schemasFor: () => schemas,
    runTask: threads.runTask,
    codecs: nodeCodecs(),
    peers: null,
    memory: listeners.memory,
    permissionsOf: () => everyRight,
    nowMs: Date.now,
    onError: (error) => logger.error({ error: (error as Error).stack }, 'Unexpected error in the HTTP API'),
  });
  const apiOf = (scheme: Endpoint['scheme']): RestApi => {
    // Without an advertised listener, URLs in responses have the request's Host, which the client can certainly reach.
    const advertisedUrl = advertised.find((url) => url.startsWith(`${scheme}:`)) ?? advertised[0] ?? null;
    const listener = { scheme, advertisedUrl };
    return { ...api, handle: (request, client) => api.handle(request, { ...client, listener }) };
  };
  return {
    get urls() {
      return listeners.endpoints.map(urlOf);
    },
    async start() {
      await awaitKafka(logger, () => probe.describe([]));
      probe.destroy();
      await listeners.open(apiOf);
    },
    async stop() {
      probe.destroy();
      await listeners.close();
      await api.close();
      threads.close();
      registry.close();
    },
  };
}

function restSettingsOf(settings: Settings): RestSettings {
  const autoCommitKeys = ['consumer.enable.auto.commit', 'consumer.auto.commit.enable'];
  return {
    ...defaults,
    isV2Enabled: settings.boolean('api.v2.enable', true),
    isV3Enabled: settings.boolean('api.v3.enable', true),
    readSizeBytesMax: settings.integer(['consumer.request.max.bytes'], defaults.readSizeBytesMax),
    consumersMax: settings.integer(['rest.consumers.max'], defaults.consumersMax, 0),
    instanceTimeoutMs: settings.integer(['consumer.instance.timeout.ms'], defaults.instanceTimeoutMs),
    readTimeoutMs: settings.integer(['consumer.request.timeout.ms'], defaults.readTimeoutMs),
    brokerTimeoutMs: settings.integer(['client.request.timeout.ms'], defaults.brokerTimeoutMs),
    autoOffsetReset: settings.choice(
      ['consumer.auto.offset.reset'],
      ['earliest', 'latest', 'none'],
      'latest',
    ),
    isAutoCommit: settings.choice(autoCommitKeys, ['true', 'false'], 'true') === 'true',
    isolation: settings.choice(
      ['consumer.isolation.level'],
      ['read_uncommitted', 'read_committed'],
      defaults.isolation,
    ),
  };
}

function advertisedUrlsOf(settings: Settings): readonly string[] {
  const key = 'advertised.listeners';
  return listElements(settings.text(key) ?? '').map((url) =>
    /^https?:\/\//.test(url) && URL.canParse(url)
      ? url.replace(/\/$/, '')
      : settings.refuse(key, `expected http:// or https:// URLs, not ${url}`),
  );
}
