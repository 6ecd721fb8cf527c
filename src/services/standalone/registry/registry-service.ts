/** The schema registry alone, in place of Confluent's. */

import { MemoryBudget } from '../../../config/memory-limits';
import { heapLimitBytes, nodeMemoryPlan } from '../../../host/node/heap';
import { nextTurn } from '../../../http/next-turn';
import { SchemaLoader } from '../../../schema/formats/loader';
import type { Logger } from '../../../telemetry/logger';
import { registryApi } from '../../in-broker/registry-api';
import { openSchemaThreads } from '../../in-broker/task-runner';
import { Registry } from '../../registry/registry';
import { RegistryError, RegistryErrorCode } from '../../registry/state/errors';
import type { RegistryLimits } from '../../registry/state/limits';
import { COMPATIBILITY_LEVELS } from '../../registry/state/types';
import { clusterFactoryOf } from '../common/kafka-connection';
import { type Endpoint, Listeners, urlOf } from '../common/listeners';
import type { Service } from '../common/service';
import type { Settings } from '../common/settings';
import { Election, type ElectionOptions } from './election';
import { withForwarding } from './forwarding';
import { KafkaStore } from './kafka-store';

const BOOTSTRAP_KEY = 'kafkastore.bootstrap.servers';

/** @throws RefusedSettingError */
export async function createRegistryService(settings: Settings, logger: Logger): Promise<Service> {
  if (settings.text('kafkastore.connection.url') !== null && settings.text(BOOTSTRAP_KEY) === null)
    settings.refuse(
      'kafkastore.connection.url',
      `ZooKeeper is not supported; set ${settings.nameOf(BOOTSTRAP_KEY)}`,
    );
  const connect = await clusterFactoryOf(settings, [BOOTSTRAP_KEY], ['kafkastore.']);
  const timeoutMs = settings.integer(['kafkastore.timeout.ms'], 10_000);
  const topicOptions = {
    topic: settings.text('kafkastore.topic') ?? '_schemas',
    replicationFactor: settings.integer(['kafkastore.topic.replication.factor'], 3),
    isValidated: !settings.boolean('kafkastore.topic.skip.validation', false),
  };
  const registrySettings = {
    compatibilityLevel: settings.choice(
      ['schema.compatibility.level', 'avro.compatibility.level'],
      COMPATIBILITY_LEVELS,
      'BACKWARD',
    ),
    isStrict: settings.boolean('compatibility.strict', false),
    isModeMutable: settings.boolean('mode.mutability', true),
    validatesNewSchemas: settings.boolean('schema.validate.new.schemas', true),
  };
  const limits = limitsOf(settings, logger, (): number => store.state.sizeBytes);
  const electionOptions = electionOptionsOf(settings);
  const { isEligible } = electionOptions;
  const preferred = settings.choice(
    ['inter.instance.protocol', 'schema.registry.inter.instance.protocol'],
    ['http', 'https'],
    'https',
  );
  const hostPort = settings.integer(['host.port'], 0, 1, 65_535);
  const listeners = new Listeners('registry', 8081, settings, logger);
  const election = new Election(connect, electionOptions, logger);
  const checkMayWrite = async (): Promise<void> => {
    const role = await election.role();
    if (role.kind === 'reader') throw new RegistryError(RegistryErrorCode.NO_LEADER, role.reason);
    if (!isEligible)
      throw new RegistryError(RegistryErrorCode.FORWARDING_FAILED, 'This registry is not eligible to write');
  };
  const store = new KafkaStore(
    connect({ clientId: 'pyralog-registry', timeoutMs }),
    { ...topicOptions, limits },
    checkMayWrite,
    logger,
  );
  const memory = nodeMemoryPlan();
  const threads = openSchemaThreads(memory);
  const registry = new Registry({
    store,
    settings: registrySettings,
    runOnWorker: threads.runJob,
    runTask: threads.runTask,
    cacheBytes: memory.cacheBytes,
    loader: new SchemaLoader(nextTurn),
    nowMs: () => performance.now(),
  });
  const api = registryApi(registry, () => store.clusterId, logger);
  const forwarding = {
    isEligible,
    // The writer may wait for its own election, and then reads, writes and reads again.
    timeoutMs: 3 * timeoutMs,
    role: () => election.role(),
    tls: () => listeners.tls?.settings ?? null,
  };
  return {
    get urls() {
      return listeners.endpoints.map(urlOf);
    },
    async start() {
      await store.load();
      await listeners.open((scheme) => withForwarding(api, { ...forwarding, scheme }));
      const { endpoints, hostName } = listeners;
      const own: Endpoint = endpoints.find(({ scheme }) => scheme === preferred) ?? endpoints[0]!;
      election.start(urlOf({ scheme: own.scheme, host: hostName, port: hostPort || own.port }));
    },
    async stop() {
      await listeners.close();
      store.close();
      threads.close();
      await election.stop();
    },
  };
}

function limitsOf(settings: Settings, logger: Logger, usedBytes: () => number): RegistryLimits {
  const key = 'max.registry.memory.bytes';
  const configured = settings.integer([key], -1, -1, Number.MAX_SAFE_INTEGER);
  // Unlike in a broker, the schemas have the heap to themselves.
  const bytes = configured < 0 ? Math.floor(heapLimitBytes() / 4) : configured;
  const host = { monotonic: { nowMs: () => performance.now() } };
  return {
    subjectsMax: settings.integer(['registry.subjects.max'], 100_000, 0),
    contextsMax: settings.integer(['registry.contexts.max'], 1_000, 0),
    memory: new MemoryBudget({ config: { int: () => bytes }, host, logger }).table(key, usedBytes),
  };
}

function electionOptionsOf(settings: Settings): ElectionOptions {
  const sessionTimeoutMs = settings.integer(['kafkagroup.session.timeout.ms'], 10_000);
  const intervalKey = 'kafkagroup.heartbeat.interval.ms';
  return {
    groupId: settings.text('schema.registry.group.id', 'group.id') ?? 'schema-registry',
    isEligible:
      settings.choice(['leader.eligibility', 'master.eligibility'], ['true', 'false'], 'true') === 'true',
    sessionTimeoutMs,
    heartbeatIntervalMs: settings.integer(
      [intervalKey],
      Math.ceil(sessionTimeoutMs / 10),
      1,
      sessionTimeoutMs - 1,
    ),
  };
}
