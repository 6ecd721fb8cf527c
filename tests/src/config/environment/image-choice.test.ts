// Adding a variable that the original image ignores changes no setting, in every compose file of the container suite.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { KEYS_WITH_EMPTY_VALUE } from '../../../../src/config/empty-values';
import { readEnvironment } from '../../../../src/config/environment/environment';
import type { ContainerSources } from '../../../../src/config/environment/variables';

const FOLDER = 'compat-tests/containers/compose';

type Variables = Readonly<Record<string, string>>;

const sourcesOf = (
  variables: Variables,
  volumes: readonly string[] = [],
  files: readonly string[] = [],
): ContainerSources => ({
  variables: new Map(Object.entries(variables)),
  file: (path) => (files.includes(path) ? Buffer.alloc(0) : null),
  isVolume: (path) => volumes.includes(path),
  findHost: (names) => names[0] ?? null,
  run: () => '1',
});

interface Service {
  readonly image?: string;
  readonly environment?: Readonly<Record<string, unknown>> | readonly string[];
  readonly volumes?: readonly unknown[];
}

/** The services that have settings which a broker cannot do without. Other files keep the meaning that any sign gives them. */
function brokersOf(image: string): { name: string; variables: Variables; volumes: string[] }[] {
  return readdirSync(join(FOLDER, image))
    .filter((file) => file.endsWith('.yml'))
    .flatMap((file) => {
      const { services } = parse(readFileSync(join(FOLDER, image, file), 'utf8'), { merge: true });
      return Object.entries<Service>(services).flatMap(([service, { environment = {}, volumes = [] }]) => {
        const pairs = Array.isArray(environment)
          ? environment.map((line) => line.split(/=(.*)/s))
          : Object.entries(environment);
        const variables = Object.fromEntries(pairs.map(([name, value]) => [name, `${value ?? ''}`]));
        const isBroker = Object.keys(variables).some((name) =>
          /(?:PROCESS_ROLES|NODE_ROLE|^KAFKA_(?:CFG_)?ZOOKEEPER_CONNECT)$/.test(name),
        );
        const mountPoints = volumes.map((volume) => `${volume}`.split(':')[1] ?? '');
        return isBroker ? { name: `${file} ${service}`, variables, volumes: mountPoints } : [];
      });
    });
}

const OF_BITNAMI: Variables = {
  KAFKA_CFG_AUTO_CREATE_TOPICS_ENABLE: 'false',
  KAFKA_CFG_LOG_RETENTION_MS: '1',
  KAFKA_CFG_LOG_DIRS: '/elsewhere',
  KAFKA_CFG_NODE_ID: '77',
  KAFKA_CFG_PROCESS_ROLES: 'controller',
  KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://elsewhere:1',
  KAFKA_CFG_ZOOKEEPER_CONNECT: 'elsewhere:2181',
  KAFKA_ENABLE_KRAFT: 'yes',
  KAFKA_KRAFT_CLUSTER_ID: 'abcdefghijklmnopqrstuv',
  BITNAMI_DEBUG: 'true',
};
const OF_DEBEZIUM: Variables = { NODE_ROLE: 'controller', ZOOKEEPER_CONNECT: 'elsewhere:2181' };
const OF_CONFLUENT: Variables = { CONFLUENT_METRICS_ENABLE: 'false' };
/** With ZooKeeper, these make a file valid for another image too. */
const IGNORED_WITH_KRAFT: Variables = {
  ALLOW_PLAINTEXT_LISTENER: 'yes',
  HOSTNAME_COMMAND: 'hostname',
  BROKER_ID_COMMAND: 'echo 77',
  ADVERTISED_HOST: 'elsewhere',
};
const OF_APACHE: Variables = { KAFKA_LOG_RETENTION_MS: '1', KAFKA_MIN_INSYNC_REPLICAS: '7' };

function ignoredBy(image: string, variables: Variables): Variables {
  if (image === 'debezium') return { ...OF_BITNAMI, ...OF_CONFLUENT };
  if (image !== 'bitnami')
    return {
      ...OF_BITNAMI,
      ...OF_DEBEZIUM,
      ...OF_CONFLUENT,
      ...('KAFKA_PROCESS_ROLES' in variables ? IGNORED_WITH_KRAFT : {}),
    };
  const usesPrefix = 'KAFKA_CFG_PROCESS_ROLES' in variables || 'KAFKA_CFG_ZOOKEEPER_CONNECT' in variables;
  return usesPrefix
    ? { ...OF_DEBEZIUM, ...OF_CONFLUENT, ...OF_APACHE, HOSTNAME_COMMAND: 'hostname' }
    : OF_CONFLUENT;
}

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
