import { readFileSync } from 'node:fs';
import { CONFLUENT_FILE, SAMPLE_FILE } from '../../../../src/config/environment/base-files';
import { readEnvironment } from '../../../../src/config/environment/environment';
import { GENERATED_MARK, GENERATED_VARIABLE } from '../../../../src/config/environment/generated-file';
import { propertyValue } from '../../../../src/text/property-value';
import { brokersOf, containerOf, type Variables } from './compose-brokers';

const NODE = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092', KAFKA_NUM_PARTITIONS: '2' };
const LAUNCHED = { ...NODE, [GENERATED_VARIABLE]: CONFLUENT_FILE };
const VOLUME = '/var/lib/kafka/data';
const USERS = 'initial.scram.users';

function read(
  variables: Variables,
  files: Readonly<Record<string, string>>,
  data: Record<string, number> = {},
) {
  const container = containerOf(variables, { data });
  const all = new Map(
    Object.entries({ [SAMPLE_FILE]: readFileSync('docker/config/server.properties', 'utf8'), ...files }),
  );
  const file = (path: string) => (all.has(path) ? Buffer.from(all.get(path)!) : container.file(path));
  return readEnvironment({ ...container, file }, null);
}

const generated = (...lines: string[]) => ({ [CONFLUENT_FILE]: [GENERATED_MARK, ...lines].join('\n') });

test("the image's scripts know the mark of a generated file", () => {
  expect(readFileSync('docker/start-files/own/changes.sh', 'utf8')).toContain(`'${GENERATED_MARK}'`);
});

test.each([
  ['a generated file that the last step names', LAUNCHED, generated('num.partitions=3'), '3'],
  ['a generated file that no step names', NODE, generated('num.partitions=3'), '2'],
  ["a user's own file", LAUNCHED, { [CONFLUENT_FILE]: 'num.partitions=3' }, '2'],
])('only the first of these overrides a variable: %s', (_which, variables, files, partitions) => {
  expect(read(variables, files).settings.get('num.partitions')).toBe(partitions);
});

test.each(['apache', 'bitnami', 'confluent', 'debezium', 'wurstmeister'])(
  'an unedited generated file changes no setting in the compose files for %s',
  (image) => {
    const brokers = brokersOf(image);
    expect(brokers).not.toEqual([]);
    for (const { name, variables } of brokers) {
      const { settings } = read(variables, {});
      const file = generated(...[...settings].map(([key, value]) => `${key}=${propertyValue(value)}`));
      const launched = read({ ...variables, [GENERATED_VARIABLE]: CONFLUENT_FILE }, file);
      expect([name, launched.settings]).toEqual([name, settings]);
    }
  },
);

test.each(['apache', 'bitnami', 'confluent', 'debezium', 'wurstmeister'])(
  "what Bitnami's kafka-env.sh exports changes nothing in the compose files for %s",
  (image) => {
    const script = readFileSync('docker/start-files/bitnami/kafka-env.sh', 'utf8');
    const exported = script.slice(script.indexOf('\nexport ')).split(/\s+/);
    const paths = [...script.matchAll(/\{(\w+):=(.*?)\}/g)]
      .filter(([, name]) => exported.includes(name!))
      .map(([, name, value]) => [name, value]);
    expect(paths).toContainEqual(['KAFKA_CONF_FILE', '/opt/bitnami/kafka/config/server.properties']);
    const outcome = (variables: Variables) => {
      const { dialect, settings, unknown, warnings } = read(variables, {});
      return { dialect, settings, unknown, warnings };
    };
    for (const { variables: own } of brokersOf(image))
      for (const variables of [own, { ...own, ALLOW_PLAINTEXT_LISTENER: 'yes' }])
        expect(outcome({ ...Object.fromEntries(paths), ...variables })).toEqual(outcome(variables));
  },
);

test('the next file is generated from the edits before the first one, and from nothing that is stale', () => {
  const files = {
    ...generated('broker.rack=stale'),
    [`${CONFLUENT_FILE}.original`]: 'log.retention.hours=1',
  };
  const { settings } = read(NODE, files);
  expect([settings.get('broker.rack'), settings.get('log.retention.hours')]).toEqual([undefined, '1']);
});

test.each([
  ['no data', {}, '/edited'],
  ['data in the volume', { [VOLUME]: 1 }, VOLUME],
  ['data in both', { [VOLUME]: 1, '/edited': 1 }, '/edited'],
])('an edited log.dirs leaves no data behind: %s', (_where, data, directory) => {
  expect(read(LAUNCHED, generated('log.dirs=/edited'), data).settings.get('log.dirs')).toBe(directory);
});

describe('the users of kafka-storage format', () => {
  const formatted = (directory: string) => ({
    [`${directory}/meta.properties`]: `${USERS}=SCRAM-SHA-512=[name=app,password=a]`,
  });

  test.each(['/tmp/kafka-logs', '/tmp/kraft-combined-logs', '/bitnami/kafka/data'])(
    'apply from %s, while the data goes to the volume',
    (directory) => {
      const { settings } = read(NODE, formatted(directory));
      expect([settings.get('log.dirs'), settings.get(USERS)]).toEqual([
        VOLUME,
        'SCRAM-SHA-512=[name=app,password=a]',
      ]);
    },
  );

  test('do not apply from another directory than the one that a variable names', () => {
    expect(read({ ...NODE, KAFKA_LOG_DIRS: VOLUME }, formatted('/tmp/kafka-logs')).settings.has(USERS)).toBe(
      false,
    );
  });

  test("apply from the sample's directory if a variable names that of the original sample", () => {
    const variables = { ...NODE, KAFKA_LOG_DIRS: '/tmp/kraft-combined-logs' };
    expect(read(variables, formatted(VOLUME)).settings.get(USERS)).toContain('name=app');
  });

  test('are added to those of the variables', () => {
    const variables = { ...NODE, KAFKA_INITIAL_SCRAM_USERS: 'SCRAM-SHA-512=[name=admin,password=b]' };
    expect(read(variables, formatted(VOLUME)).settings.get(USERS)).toMatch(/name=admin.*;.*name=app/);
  });
});
