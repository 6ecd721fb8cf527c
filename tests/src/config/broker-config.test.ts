import { defaultBrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { brokerKeyRows } from '../../../src/config/broker-keys';
import { ruleText } from '../../../src/config/rules';
import { DEFAULT_MEMORY_PLAN, TOTAL_BYTES_MIN } from '../../../src/host/memory-plan';
import { readOracle, testOracle } from '../../oracle/vectors';

const load = (file: Record<string, string>, overrides: Record<string, string> = {}) =>
  loadBrokerConfig({ file: new Map(Object.entries(file)), overrides: new Map(Object.entries(overrides)) });

test('accepts a KRaft server.properties file, without the controller listener for clients', () => {
  const { config, warnings } = load({
    'process.roles': 'broker,controller',
    'node.id': '3',
    'controller.quorum.voters': '3@localhost:9093',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
    'advertised.listeners': 'PLAINTEXT://kafka.example:19092',
    'log.dirs': '/tmp/kraft-combined-logs',
    'made.up.key': 'x',
  });
  expect(config).toMatchObject({
    nodeId: 3,
    logDir: '/tmp/kraft-combined-logs',
    listeners: [{ name: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '', port: 9092 }],
    advertisedListeners: [{ name: 'PLAINTEXT', host: 'kafka.example', port: 19092 }],
    clampReplicationFactor: false,
  });
  expect(warnings).toEqual(['Unknown configuration key made.up.key is ignored.']);
});

test('errors have key, value and range', () => {
  const { errors } = load({
    'num.partitions': 'many',
    'log.segment.bytes': '10',
    'auto.create.topics.enable': 'maybe',
    'log.cleanup.policy': 'delete,shrink',
    'compression.type': 'brotli',
    'log.retention.bytes': '99999999999999999999',
    'compression.gzip.level': '0',
  });
  expect(errors).toEqual([
    'Invalid value many for configuration num.partitions: Not a number of type INT',
    'Invalid value 10 for configuration log.segment.bytes: Value must be at least 14',
    'Invalid value maybe for configuration auto.create.topics.enable: Expected value to be either true or false',
    'Invalid value delete,shrink for configuration log.cleanup.policy: String must be one of: compact, delete',
    'Invalid value brotli for configuration compression.type: String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer',
    'Invalid value 99999999999999999999 for configuration log.retention.bytes: Not a number of type LONG',
    'Invalid value 0 for configuration compression.gzip.level: Value must be at least 1',
  ]);
});

test('refuses several data directories and invalid listeners', () => {
  const { errors } = load({
    'log.dirs': '/a,/b',
    listeners: 'PLAINTEXT://:99999,nonsense',
  });
  expect(errors).toEqual([
    'log.dirs=/a,/b: only one data directory is supported, 2 are named.',
    'Invalid value PLAINTEXT://:99999 for configuration listeners: expected NAME://host:port with a port from 0 to 65535',
    'Invalid value nonsense for configuration listeners: expected NAME://host:port with a port from 0 to 65535',
  ]);
});

test('a wildcard address cannot be advertised', () => {
  const { errors } = load({ 'log.dirs': '/a', 'advertised.listeners': 'PLAINTEXT://0.0.0.0:9092' });
  expect(errors).toEqual([
    'Invalid value PLAINTEXT://0.0.0.0:9092 for configuration advertised.listeners: clients cannot connect to a wildcard address',
  ]);
});

test('overrides replace values of the file; a start without a file uses the sample values', () => {
  expect(load({ 'num.partitions': '3' }, { 'num.partitions': '5' }).config?.numPartitions).toBe(5);
  const config = defaultBrokerConfig();
  expect(config).toMatchObject({
    nodeId: 1,
    logDir: './data',
    clampReplicationFactor: true,
    advertisedListeners: null,
  });
  expect(config.value('group.initial.rebalance.delay.ms')).toBe('0');
  expect(load({}).config?.value('offsets.topic.replication.factor')).toBe('3');
  expect(() => defaultBrokerConfig({ 'num.partitions': '0' })).toThrow('num.partitions');
});

test('node.id and broker.id of one source agree, and an override replaces both', () => {
  expect(load({ 'node.id': '5', 'broker.id': '0' }).errors).toEqual([
    'broker.id=0 conflicts with node.id=5: both set the broker id and must be equal',
  ]);
  expect(load({ 'broker.id': '0' }, { 'node.id': '5' }).config?.nodeId).toBe(5);
  expect(defaultBrokerConfig({ 'broker.id': '7' }).nodeId).toBe(7);
});

test('without a file log.dir names the directory', () => {
  expect(defaultBrokerConfig({ 'log.dir': '/data' }).logDir).toBe('/data');
});

test('a protection that is not served refuses the start and says so in one line', () => {
  const { errors } = load({
    'principal.builder.class': 'com.example.Names',
    'create.topic.policy.class.name': 'com.example.Policy',
    'client.quota.callback.class': 'com.example.Quotas',
  });
  expect(errors).toEqual([
    'principal.builder.class=com.example.Names, create.topic.policy.class.name=com.example.Policy, client.quota.callback.class=com.example.Quotas: Java classes cannot be loaded. Remove the setting only if you do not rely on it.',
  ]);
  const harmless = {
    'authorizer.class.name': 'none',
    // They would protect listeners that are not there.
    'sasl.enabled.mechanisms': 'PLAIN',
  };
  expect(load(harmless).errors).toBeNull();
});

test('the passwords of first users are not repeated', () => {
  expect(
    load({
      listeners: 'SASL_PLAINTEXT://:9092',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'initial.scram.users': 'SCRAM-SHA-256=[name=ann,pass=secret]',
    }).errors,
  ).toEqual([
    'Invalid value for configuration initial.scram.users: expected name, salt, iterations, password, saltedpassword, separated by commas',
  ]);
});

test('the configuration reports the settings that have no effect', () => {
  const { warnings, withoutEffect } = load({
    'num.io.threads': '8',
    'num.partitions': '3',
    'zookeeper.connect': 'zoo:2181',
    'listener.name.plaintext.max.connections': '10',
    'listener.name.plaintext.num.network.threads': '2',
  });
  expect(withoutEffect).toEqual(['num.io.threads', 'listener.name.plaintext.num.network.threads']);
  expect(warnings).toEqual([
    'zookeeper.connect=zoo:2181 connects no brokers: this one is a cluster of its own. To form a cluster, list the brokers in controller.quorum.voters.',
  ]);
});

test.each(['kafka.security.authorizer.AclAuthorizer', 'kafka.security.auth.SimpleAclAuthorizer'])(
  '%s selects the standard authorizer, with a warning',
  (name) => {
    const { config, warnings } = load({ 'authorizer.class.name': name });
    expect(config!.value('authorizer.class.name')).toBe(
      'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    );
    expect(warnings).toEqual([expect.stringContaining('ACLs in ZooKeeper are not read')]);
  },
);

/** `differences.md` lists these. */
const ownDefaults: Readonly<Record<string, string>> = { 'default.replication.factor': '3' };

testOracle('the table has every broker key of Kafka with its type and default', () => {
  const info = JSON.parse(readOracle('broker-configs.json')) as {
    name: string;
    type: string;
    default: string | null;
    validValues: string | null;
    updateMode: string;
  }[];
  expect(
    brokerKeyRows.map(([name, type, value, rule, mode]) => [name, type, value, ruleText(rule), mode]),
  ).toEqual(
    info.map((fact) => [
      fact.name,
      fact.type,
      ownDefaults[fact.name] ?? fact.default,
      fact.validValues ?? '',
      fact.updateMode,
    ]),
  );
});

test.each([
  [{}, 32],
  [{ 'journal.file.bytes': String(48 << 20) }, 24],
  [{ 'journal.file.bytes': String(1 << 20) }, 16],
  [{ 'journal.file.bytes': String(1 << 20), 'journal.lazy.bytes': String(64 << 20) }, 64],
])('with %j, unwritten batches may take %d MiB', (settings, mib) => {
  expect(defaultBrokerConfig(settings).journal.lazySizeBytesMax).toBe(mib << 20);
});

test('only a broker without peers blocks the event loop on its disk', () => {
  const alone = { 'node.id': '1', 'disk.blocking.ms': '3' };
  const voters = '1@one:9093,2@two:9093,3@three:9093';
  expect(load(alone).config!.journal.blockingMsMax).toBe(3);
  expect(load({ ...alone, 'controller.quorum.voters': voters }).config!.journal.blockingMsMax).toBe(0);
});

test.each([
  [{}, 837],
  [{ 'registry.port': '-1' }, 837],
  [{ 'registry.port': '0' }, 821],
  [{ 'registry.port': '8081', 'rest.port': '8082' }, 805],
])('with 960 file descriptors and %j, max.connections is %d', (settings: object, expected) => {
  const overrides = new Map<string, string>(Object.entries(settings));
  const { config } = loadBrokerConfig({ file: null, overrides, descriptorCount: 960 });
  expect(config!.int('max.connections')).toBe(expected);
});

test.each([
  [-1, [null]],
  [0, []],
  [TOTAL_BYTES_MIN - 1, []],
  [TOTAL_BYTES_MIN, [TOTAL_BYTES_MIN]],
])('total.memory.bytes=%d is planned as %j, or else refused', (value, expected) => {
  const planned: (number | null)[] = [];
  const { errors } = loadBrokerConfig({
    file: null,
    overrides: new Map([['total.memory.bytes', `${value}`]]),
    memory(totalBytes) {
      planned.push(totalBytes);
      return DEFAULT_MEMORY_PLAN;
    },
  });
  expect([planned, errors === null]).toEqual([expected, expected.length > 0]);
});

test.each([
  ['log.retention.ms', [true, false, true]],
  ['log.roll.ms', [false, false, true]],
  ['socket.receive.buffer.bytes', [true, false, true]],
  ['socket.send.buffer.bytes', [true, false, true]],
])('%s may be -1, 0 and 1: %j', (key, expected) => {
  const isValid = (value: string) =>
    loadBrokerConfig({ file: null, overrides: new Map([[key, value]]) }).errors === null;
  expect(['-1', '0', '1'].map(isValid)).toEqual(expected);
});

test.each([
  ['controller.quorum.bootstrap.servers', 'one:9093', false],
  ['controller.quorum.voters', '1@one:9093', false],
  ['controller.quorum.voters', '1@one:9093,2@two:9093,3@three:9093', true],
])('without a file, %s=%s gives topics up to three replicas, and balances: %s', (key, value, balances) => {
  const overrides = new Map([
    [key, value],
    ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
    ['controller.listener.names', 'CONTROLLER'],
  ]);
  const config = loadBrokerConfig({ file: null, overrides }).config!;
  expect([config.int('default.replication.factor'), config.clampReplicationFactor]).toEqual([3, true]);
  expect(config.int('transaction.state.log.min.isr')).toBe(2);
  expect(config.bool('cluster.balance')).toBe(balances);
});
