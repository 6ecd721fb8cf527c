/** Broker keys that only Pyralog has. */
import { type BrokerKeyRow, listElements } from './keys';
import { ownTopicRows } from './own-topic-keys';
import { any, atLeast, between, looselyOneOf, nonEmpty, oneOf } from './rules';

export const DRAINED_BROKERS = 'cluster.drained.brokers';

export const ALLOWED_URLS = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

export const drainedBrokers = (value: string | null): readonly number[] =>
  listElements(value ?? '').map(Number);

/** YAML reads `on` and `off` as Booleans, so they may arrive as `true` and `false`. */
const consoleModes = looselyOneOf(['auto', 'on', 'read-only', 'off'], {
  true: 'on',
  yes: 'on',
  false: 'off',
  no: 'off',
  readonly: 'read-only',
  read_only: 'read-only',
});

export const ownKeys = [
  // Id of a new data directory. Kafka sets it with its format tool.
  ['cluster.id', 'STRING', null, nonEmpty, 'read-only'],
  // Unlike cluster.id, it can be added to a cluster whose id is unknown.
  ['initial.cluster.id', 'STRING', null, nonEmpty, 'read-only'],
  ['cluster.founding.node.id', 'INT', '-1', atLeast(-1), 'read-only'],
  ['cluster.founding.nodes', 'INT', '1', atLeast(0), 'read-only'],
  ['cluster.third.voter.enable', 'BOOLEAN', 'false', any, 'read-only'],
  // The Kafka release whose API versions and features are offered to clients. null: the newest.
  [
    'as.version',
    'STRING',
    null,
    oneOf(
      '2.8',
      '3.0',
      '3.1',
      '3.2',
      '3.3',
      '3.4',
      '3.5',
      '3.6',
      '3.7',
      '3.8',
      '3.9',
      '4.0',
      '4.1',
      '4.2',
      '4.3',
      '4.4',
    ),
    'read-only',
  ],
  // See client-timing.ts.
  ['client.timing', 'STRING', 'kafka', oneOf('fast', 'kafka'), 'read-only'],
  // SCRAM users of a new cluster (first-users.ts). Kafka adds them with its format tool.
  ['initial.scram.users', 'PASSWORD', null, any, 'read-only'],
  ['initial.controllers', 'LIST', '', any, 'read-only'],
  ['initial.feature.levels', 'LIST', '', any, 'read-only'],
  // The JAAS file. Named after the Java system property, and also read from KAFKA_OPTS.
  ['java.security.auth.login.config', 'STRING', null, any, 'read-only'],
  // The allowed JWKS URLs. In Kafka it is a Java system property, so it is also read from KAFKA_OPTS.
  [ALLOWED_URLS, 'LIST', '', any, 'read-only'],
  // Kafka's authorizer reads these two, which its own list of keys lacks.
  ['super.users', 'STRING', '', any, 'read-only'],
  ['allow.everyone.if.no.acl.found', 'BOOLEAN', 'false', any, 'read-only'],
  // See direct-networks.ts.
  ['advertised.direct.networks', 'LIST', '', any, 'read-only'],
  // -1 disables the admin port.
  ['admin.port', 'INT', '-1', between(-1, 65535), 'read-only'],
  ['admin.host', 'STRING', '', any, 'read-only'],
  ['admin.allowed.hosts', 'LIST', '', any, 'read-only'],
  ['admin.metrics.empty.group.offsets', 'INT', '2147483647', atLeast(0), 'cluster-wide'],
  ['admin.token', 'PASSWORD', null, any, 'read-only'],
  ['admin.security.protocol', 'STRING', 'PLAINTEXT', oneOf('PLAINTEXT', 'SSL'), 'read-only'],
  ['admin.security.listener', 'STRING', '', any, 'read-only'],
  // See services/admin/console-policy.ts.
  ['console.mode', 'STRING', 'auto', consoleModes, 'read-only'],
  ['console.base.path', 'STRING', '', any, 'read-only'],
  // It may contain a password.
  ['console.connect.url', 'PASSWORD', null, any, 'read-only'],
  ['console.trusted.proxies', 'LIST', '', any, 'read-only'],
  // -1 disables the schema registry or the HTTP API. null: the host of the client listeners.
  ['registry.port', 'INT', '-1', between(-1, 65535), 'read-only'],
  ['registry.host', 'STRING', null, any, 'read-only'],
  ['registry.topic.replication.factor', 'SHORT', '3', atLeast(1), 'read-only'],
  [
    'registry.compatibility.level',
    'STRING',
    'BACKWARD',
    oneOf(
      'NONE',
      'BACKWARD',
      'BACKWARD_TRANSITIVE',
      'FORWARD',
      'FORWARD_TRANSITIVE',
      'FULL',
      'FULL_TRANSITIVE',
    ),
    'read-only',
  ],
  ['registry.compatibility.strict', 'BOOLEAN', 'false', any, 'read-only'],
  ['registry.mode.mutability', 'BOOLEAN', 'true', any, 'read-only'],
  ['registry.subjects.max', 'INT', '100000', atLeast(0), 'cluster-wide'],
  ['registry.contexts.max', 'INT', '1000', atLeast(0), 'cluster-wide'],
  ['rest.port', 'INT', '-1', between(-1, 65535), 'read-only'],
  ['rest.host', 'STRING', null, any, 'read-only'],
  ['rest.advertised.url', 'STRING', null, any, 'read-only'],
  ['rest.consumers.max', 'INT', '256', atLeast(0), 'read-only'],
  ['rest.consumer.instance.timeout.ms', 'INT', '300000', atLeast(1), 'read-only'],
  ['ignore.foreign.data', 'BOOLEAN', 'false', any, 'read-only'],
  ['replication.factor.clamp', 'BOOLEAN', 'false', any, 'read-only'],
  // See http/security.
  ['registry.security.listener', 'STRING', '', any, 'read-only'],
  [
    'registry.security.protocol',
    'STRING',
    null,
    oneOf('PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'),
    'read-only',
  ],
  ['rest.security.listener', 'STRING', '', any, 'read-only'],
  [
    'rest.security.protocol',
    'STRING',
    null,
    oneOf('PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'),
    'read-only',
  ],
  ['http.security.listener', 'STRING', '', any, 'read-only'],
  ['http.allowed.hosts', 'LIST', '', any, 'read-only'],
  ['http.cors.allowed.origins', 'LIST', '', any, 'read-only'],
  ['http.cors.allowed.methods', 'LIST', 'GET,HEAD,POST,PUT,PATCH,DELETE', any, 'read-only'],
  ['http.cors.allowed.headers', 'LIST', 'Accept,Authorization,Content-Type,Last-Event-ID', any, 'read-only'],
  ['authentication.timeout.ms', 'INT', '60000', atLeast(1), 'read-only'],
  ['authentication.pending.bytes', 'LONG', '67108864', atLeast(1048576), 'read-only'],
  ['telemetry.client.bytes', 'LONG', '4194304', atLeast(16384), 'read-only'],
  ['telemetry.total.bytes', 'LONG', '67108864', atLeast(16384), 'read-only'],
  ['socket.incomplete.request.bytes', 'LONG', '268435456', atLeast(1048576), 'read-only'],
  ['socket.unsent.response.bytes', 'LONG', '268435456', atLeast(1048576), 'read-only'],
  ['queued.request.bytes', 'LONG', '134217728', atLeast(1048576), 'read-only'],
  // Decompressed size of a batch that a client sends. -1: see host/memory-plan.ts.
  ['max.decompressed.batch.bytes', 'INT', '-1', atLeast(-1), 'cluster-wide'],
  ['max.incremental.fetch.session.partitions', 'INT', '500000', atLeast(0), 'read-only'],
  ['max.describe.configs.entries', 'INT', '1000000', atLeast(1000), 'read-only'],
  // -1: the limit of the container, or the memory of the machine.
  ['total.memory.bytes', 'LONG', '-1', atLeast(-1), 'read-only'],
  // See memory-limits.ts. -1: the table shares the memory budget.
  ['max.group.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.metadata.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.producer.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.request.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.share.session.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.registry.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.share.state.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.topic.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  ['max.transaction.memory.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  // Early expiry spares what was used within these times.
  ['producer.id.expiration.min.ms', 'INT', '600000', atLeast(1000), 'read-only'],
  ['transactional.id.expiration.min.ms', 'INT', '3600000', atLeast(1000), 'read-only'],
  ['disk.blocking.ms', 'INT', '1', atLeast(0), 'read-only'],
  ['journal.file.bytes', 'INT', '67108864', atLeast(1048576), 'read-only'],
  ['journal.bypass.bytes', 'INT', '102400', atLeast(4096), 'read-only'],
  ['journal.lazy.bytes', 'INT', '33554432', atLeast(1048576), 'read-only'],
  // Large batches that are kept in memory for fetches. -1: see host/memory-plan.ts.
  ['journal.recent.bytes', 'LONG', '-1', atLeast(-1), 'read-only'],
  // Records that were read for consumers but not yet sent. Above this limit, fetch responses are shortened.
  ['fetch.unsent.bytes', 'LONG', '134217728', atLeast(1048576), 'read-only'],
  ['journal.spare.bytes', 'LONG', '4294967296', atLeast(0), 'read-only'],
  // Between brokers: heartbeat interval, timeout after which a silent broker counts as down, and send queue
  // size in bytes.
  ['cluster.heartbeat.interval.ms', 'INT', '50', atLeast(10), 'read-only'],
  ['cluster.silence.limit.ms', 'INT', '250', atLeast(50), 'read-only'],
  ['cluster.unsent.bytes', 'LONG', '268435456', atLeast(1048576), 'read-only'],
  ['disk.stall.timeout.ms', 'INT', '5000', atLeast(500), 'read-only'],
  // The controller moves replicas to balance the brokers, and off brokers that are down or drained.
  ['cluster.balance', 'BOOLEAN', 'false', any, 'cluster-wide'],
  ['cluster.balance.interval.ms', 'INT', '30000', atLeast(100), 'cluster-wide'],
  ['cluster.balance.moves', 'INT', '8', atLeast(1), 'cluster-wide'],
  ['cluster.replace.after.ms', 'LONG', '900000', atLeast(-1), 'cluster-wide'],
  [DRAINED_BROKERS, 'LIST', '', any, 'cluster-wide'],
  ['explain.silenced.codes', 'LIST', '', any, 'cluster-wide'],
  ['kafkajs.direct.client.ids', 'LIST', '', any, 'cluster-wide'],
  // Bytes per second that a broker sends to new replicas while clients write to it. -1: no limit.
  ['cluster.move.rate', 'LONG', '67108864', atLeast(-1), 'cluster-wide'],
  // The pause between two background comparisons of all replicas. -1: none.
  ['cluster.verify.interval.ms', 'INT', '3600000', atLeast(-1), 'read-only'],
  // Bytes per second that the background scan reads. -1: by the size of the logs. 0: no scan.
  ['cluster.verify.rate', 'LONG', '-1', atLeast(-1), 'read-only'],
  // For use while a cluster migrates to or from TLS.
  ['cluster.tls.optional', 'BOOLEAN', 'false', any, 'read-only'],
  // Sum over all partitions of a broker. Above it the oldest closed segments are deleted. -1: no limit.
  ['log.total.retention.bytes', 'LONG', '-1', atLeast(-1), 'cluster-wide'],
  [
    'log.total.retention.order',
    'STRING',
    'unlimited-last',
    looselyOneOf(['unlimited-last', 'age']),
    'cluster-wide',
  ],
  ...ownTopicRows.map(
    ([name, type, defaultValue, rule]): BrokerKeyRow => [name, type, defaultValue, rule, 'cluster-wide'],
  ),
] as const satisfies readonly BrokerKeyRow[];
