// Adding a variable that the original image ignores changes no setting, in every compose file of the container suite.
import { readdirSync, readFileSync } from 'node:fs';
import { KEYS_WITH_EMPTY_VALUE } from '../../../../src/config/empty-values';
import { readEnvironment } from '../../../../src/config/environment/environment';
import { brokersOf, FOLDER, ignoredBy, sourcesOf, type Variables } from './compose-brokers';

test.each(readdirSync(FOLDER))(
  'a leftover variable changes no setting of a file for the %s image',
  (image) => {
    const brokers = brokersOf(image);
    expect(brokers).not.toEqual([]);
    const changes = brokers.flatMap(({ name, variables, volumes }) => {
      const settingsWith = (more: Variables): string =>
        JSON.stringify(
          [...readEnvironment(sourcesOf({ ...more, ...variables }, volumes), null).settings].sort(),
        );
      const expected = settingsWith({});
      return Object.entries(ignoredBy(image, variables))
        .filter(([variable, value]) => settingsWith({ [variable]: value }) !== expected)
        .map(([variable]) => `${name}: ${variable}`);
    });
    expect(changes).toEqual([]);
  },
);

const KRAFT: Variables = {
  KAFKA_NODE_ID: '1',
  KAFKA_PROCESS_ROLES: 'broker,controller',
  KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
  KAFKA_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
};

test('an ignored variable is reported with the reason', () => {
  const variables = {
    ...KRAFT,
    KAFKA_CFG_NUM_PARTITIONS: '3',
    KAFKA_LOG_RETENTION_MS: '',
    KAFKA_NO_SUCH: '1',
  };
  expect(readEnvironment(sourcesOf(variables), null)).toMatchObject({
    unknown: ['KAFKA_NO_SUCH'],
    warnings: [
      expect.stringMatching(
        /^KAFKA_CFG_NUM_PARTITIONS is ignored, as in the apache image.* KAFKA_NUM_PARTITIONS$/,
      ),
      'Ignoring variables that are empty: KAFKA_LOG_RETENTION_MS',
    ],
  });
});

test.each([
  [
    { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://h_{HOSTNAME_COMMAND}:9092', HOSTNAME_COMMAND: 'hostname' },
    ['advertised.listeners', 'PLAINTEXT://h1:9092'],
  ],
  [
    { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://h:_{PORT_COMMAND}', PORT_COMMAND: 'port' },
    ['advertised.listeners', 'PLAINTEXT://h:1'],
  ],
  [{ KAFKA_NODE_ID: '', BROKER_ID_COMMAND: 'id' }, ['broker.id', '1']],
])('with KRaft, the command that completes an essential setting in %j still runs', (variables, setting) => {
  expect([...readEnvironment(sourcesOf({ ...KRAFT, ...variables }), null).settings]).toContainEqual(setting);
});

test.each([
  ['INSIDE', 'bitnami'],
  ['PLAINTEXT', 'confluent'],
])('with ZooKeeper and a protocol map only in CFG, a listener named %s selects %s', (name, dialect) => {
  const variables = {
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `${name}://kafka:9092`,
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: `${name}:PLAINTEXT`,
  };
  expect(readEnvironment(sourcesOf(variables), null).dialect).toBe(dialect);
});

test('a file that suits two images loses the variables of neither', () => {
  const { settings } = readEnvironment(
    sourcesOf({
      ALLOW_PLAINTEXT_LISTENER: 'yes',
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092',
      KAFKA_LOG_RETENTION_MS: '-1',
      KAFKA_CFG_COMPRESSION_TYPE: 'lz4',
    }),
    null,
  );
  expect([settings.get('log.retention.ms'), settings.get('compression.type')]).toEqual(['-1', 'lz4']);
});

test.each([
  [{ KAFKA_CFG_NUM_PARTITIONS: '3' }, ['/bitnami'], '/bitnami/kafka/data'],
  [{ KAFKA_CFG_NUM_PARTITIONS: '3' }, ['/tmp/kafka-logs', '/var/lib/kafka/data'], '/var/lib/kafka/data'],
  [{ KAFKA_CFG_LOG_DIRS: '/data' }, [], '/data'],
  [{ HOSTNAME_COMMAND: 'hostname' }, ['/kafka'], '/kafka/kafka-logs'],
])(
  'with the leftover %j and the volumes %j, the data of an earlier release is found in %s',
  (leftover, volumes, directory) => {
    const directoryWith = (files: readonly string[]) =>
      readEnvironment(sourcesOf({ ...KRAFT, ...leftover }, volumes, files), null).settings.get('log.dirs');
    expect(directoryWith([`${directory}/identity`])).toBe(directory);
    expect(directoryWith([])).not.toBe(directory);
  },
);

test.each([
  ['KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM', 'ssl.endpoint.identification.algorithm', KRAFT],
  [
    'KAFKA_LISTENER_NAME_CONTROLLER_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM',
    'listener.name.controller.ssl.endpoint.identification.algorithm',
    KRAFT,
  ],
  ['KAFKA_CFG_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM', 'ssl.endpoint.identification.algorithm', {}],
  ['KAFKA_LOG_CLEANUP_POLICY', 'log.cleanup.policy', KRAFT],
])('an empty %s is applied', (variable, setting, others) => {
  expect(readEnvironment(sourcesOf({ ...others, [variable]: '' }), null).settings.get(setting)).toBe('');
});

test("the image's configure script keeps the same empty values", () => {
  const [, patterns] = /^ +(.*)\) ;;$/m.exec(readFileSync('docker/configure', 'utf8'))!;
  expect(patterns!.replace('*', '').split(' | ')).toEqual(KEYS_WITH_EMPTY_VALUE);
});
